package config

import (
	"cmp"
	"fmt"
	"log/slog"
	"math"
	"net"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/paths"
	"github.com/risknet/risknet/risk"
)

// maxCounterBytes is the maximum of dynamics.bytes.
const maxCounterBytes int64 = 64 << 30

// maxSubjects is the maximum of dynamics.subjects. It corresponds to 3.3 GB of memory.
const maxSubjects = 1 << 21

// maxPayments is the maximum of dynamics.payments. It corresponds to 8 GiB of memory.
const maxPayments = 1 << 30

// maxHabits is the maximum of dynamics.habits, the number of customers whose usual amounts the node
// remembers. It corresponds to 5.9 GB of memory.
const maxHabits = 1 << 27

func (c *Config) resolvePaths(dir string) error {
	return paths.Resolve(dir, map[string]*string{
		"data": &c.Data, "anchor": &c.Anchor, "backup.dir": &c.Backup.Dir, "token_keys": &c.TokenKeys, "log_key": &c.LogKey,
		"fault_control": &c.FaultControl, "founding": &c.Founding,
		"tls.ca": &c.TLS.CA, "tls.certificate": &c.TLS.Certificate, "tls.key": &c.TLS.Key, "tls.programs": &c.TLS.Programs,
	})
}

// validate returns an error for the first invalid setting.
func (c *Config) validate() error {
	for _, validateSection := range []func() error{c.validateIdentity, c.validateListen, c.validateDurations, c.validateStale, c.Raft.validate, c.Limits.validate, c.Words.validate, c.Decisions.validate, c.ResponseCodes.validate, c.validateOtherSettings} {
		if err := validateSection(); err != nil {
			return fmt.Errorf("config: %w", err)
		}
	}
	return nil
}

func (c *Config) validateIdentity() error {
	if c.Name == "" {
		return problem.Errorf("name: a node name is required, such as n1")
	}
	if _, err := risk.ParseID(c.ID); err != nil {
		return fmt.Errorf("id: %w", err)
	}
	if c.Reporter != "" {
		if _, err := risk.ParseID(c.Reporter); err != nil {
			return problem.Errorf("reporter: %w; use the reporter id that the hub registered, or omit this setting", err)
		}
	}
	if _, err := c.Guests(); err != nil {
		return err
	}
	if err := c.validateCertificateNames(); err != nil {
		return err
	}
	if _, err := risk.ParseHash(c.Network); err != nil {
		return problem.Errorf("network: %w; use the network's id, which is the hash of the command that created the network", err)
	}
	for _, file := range []struct{ key, path string }{{"token_keys", c.TokenKeys}, {"log_key", c.LogKey},
		{"tls.ca", c.TLS.CA}, {"tls.certificate", c.TLS.Certificate}, {"tls.key", c.TLS.Key}} {
		if file.path == "" {
			return problem.Errorf("%s: a file path is required", file.key)
		}
	}
	return nil
}

func (c *Config) validateListen() error {
	for _, listener := range []struct{ key, address string }{{"raft", c.Listen.Raft}, {"api", c.Listen.API}, {"http", c.Listen.HTTP}} {
		if _, _, err := net.SplitHostPort(listener.address); err != nil {
			return problem.Errorf("listen.%s: %q is not host:port", listener.key, listener.address)
		}
	}
	for _, listener := range []struct{ key, address string }{{"redis", c.Listen.Redis}, {"probe", c.Listen.Probe}} {
		if _, _, err := net.SplitHostPort(listener.address); err != nil && listener.address != "" {
			return problem.Errorf("listen.%s: %q is not host:port; omit this setting to disable the listener", listener.key, listener.address)
		}
	}
	// A listener without TLS must be reachable only from this machine.
	if host, ok := isLoopback(c.Listen.Redis); c.Redis.Plain && !ok {
		return problem.Errorf("redis.plain: %s is not a loopback address; set listen.redis to an address such as 127.0.0.1:6379, or remove redis.plain to use TLS", host)
	}
	return nil
}

// isLoopback reports whether address is a loopback address or empty.
func isLoopback(address string) (host string, ok bool) {
	if address == "" {
		return "", true
	}
	host, _, _ = net.SplitHostPort(address)
	ip := net.ParseIP(host)
	return host, ip != nil && ip.IsLoopback()
}

type durationRange struct {
	key      string
	value    time.Duration
	min, max time.Duration
}

const day, year = 24 * time.Hour, 365 * 24 * time.Hour

func (c *Config) durationRanges() []durationRange {
	return []durationRange{
		{"stale.ask_every", c.Stale.AskEvery, 10 * time.Millisecond, time.Hour},
		{"stale.max_age", c.Stale.MaxAge, time.Second, 7 * day},
		{"disk.verify_every", c.Disk.VerifyEvery, time.Second, year},
		{"raft.heartbeat", c.Raft.Heartbeat, minRaftTimeout, time.Hour},
		{"raft.election", cmp.Or(c.Raft.Election, c.Raft.Heartbeat), minRaftTimeout, time.Hour},
		{"raft.lease", cmp.Or(c.Raft.Lease, c.Raft.Heartbeat), minRaftTimeout, time.Hour},
		{"raft.commit_timeout", c.Raft.CommitTimeout, time.Millisecond, time.Hour},
		{"raft.snapshot_interval", c.Raft.SnapshotInterval, minRaftTimeout, year},
		{"limits.submit_wait", c.Limits.SubmitWait, 100 * time.Millisecond, day},
		{"limits.size_wait", c.Limits.SizeWait, time.Millisecond, day},
		{"limits.check_wait", c.Limits.CheckWait, time.Millisecond, day},
	}
}

// validateDurations rejects durations that would silently break the node. For example, a
// submit_wait of 5 ns would fail every command, and a max_age of a year would hide a lost
// connection.
func (c *Config) validateDurations() error {
	for _, d := range c.durationRanges() {
		switch {
		case d.value < d.min:
			return problem.Errorf("%s: %s is too short; use %s or more", d.key, shortDuration(d.value), shortDuration(d.min))
		case d.value > d.max:
			return problem.Errorf("%s: %s is too long; use %s or less", d.key, shortDuration(d.value), shortDuration(d.max))
		}
	}
	if keep := c.Journal.Keep; keep != 0 && (keep < minJournalKeep || keep > maxJournalKeep) {
		return problem.Errorf("journal.keep: %s is out of range; use %s to %s, such as 720h, or 0 to disable the journal", shortDuration(keep), shortDuration(minJournalKeep), shortDuration(maxJournalKeep))
	}
	return nil
}

// shortDuration formats 1h0m0s as 1h.
func shortDuration(d time.Duration) string {
	text := d.String()
	if strings.HasSuffix(text, "m0s") {
		text = strings.TrimSuffix(text, "0s")
	}
	if strings.HasSuffix(text, "h0m") {
		text = strings.TrimSuffix(text, "0m")
	}
	return text
}

func (c *Config) validateStale() error {
	if advice, err := risk.ParseAdvice(c.Stale.Advice); err != nil || advice == risk.Allow {
		return problem.Errorf("stale.advice: %q is invalid; use observe, step_up, limit, delay_settlement, hold_funds or deny", c.Stale.Advice)
	}
	if lowerBound := 4 * c.Stale.AskEvery; c.Stale.MaxAge < lowerBound {
		return problem.Errorf("stale.max_age: %s is too short; use %s or more (four times stale.ask_every)", shortDuration(c.Stale.MaxAge), shortDuration(lowerBound))
	}
	return nil
}

// minRaftTimeout is the shortest timeout that the raft library accepts.
const minRaftTimeout = 5 * time.Millisecond

// setDefaults replaces zero values with the defaults.
func (r *Raft) setDefaults() {
	d := Default().Raft
	r.Heartbeat = cmp.Or(r.Heartbeat, d.Heartbeat)
	if r.Heartbeat <= d.Election { // otherwise zero stays, and follows the heartbeat
		r.Election = cmp.Or(r.Election, d.Election)
	}
	r.CommitTimeout, r.SnapshotInterval = cmp.Or(r.CommitTimeout, d.CommitTimeout), cmp.Or(r.SnapshotInterval, d.SnapshotInterval)
	r.TrailingLogs, r.TrailingBytes = cmp.Or(r.TrailingLogs, d.TrailingLogs), cmp.Or(r.TrailingBytes, d.TrailingBytes)
	r.SnapshotThreshold = cmp.Or(r.SnapshotThreshold, d.SnapshotThreshold)
}

// validate ensures that a leader steps down before its followers can elect a successor.
func (r *Raft) validate() error {
	switch {
	case r.Lease > r.Heartbeat:
		return problem.Errorf("raft.lease: %s is longer than raft.heartbeat (%s); remove raft.lease, so that it follows raft.heartbeat", r.Lease, r.Heartbeat)
	case r.Election != 0 && r.Election < r.Heartbeat:
		return problem.Errorf("raft.election: %s is shorter than raft.heartbeat (%s); make raft.election at least as long", r.Election, r.Heartbeat)
	case r.TrailingBytes > maxTrailingBytes:
		return problem.Errorf("raft.trailing_bytes: %d is too large; use %d or less", r.TrailingBytes, uint64(maxTrailingBytes))
	}
	return nil
}

// maxTrailingBytes is the maximum of raft.trailing_bytes. A follower keeps up to four times that
// many bytes of log, and that multiplication must not overflow.
const maxTrailingBytes = 1 << 60

const (
	minJournalBytes = 1 << 20 // about 2,000 checks
	minJournalKeep  = time.Minute
	maxJournalKeep  = 10 * year
)

func (c *Config) validateOtherSettings() error {
	if err := new(slog.Level).UnmarshalText([]byte(c.Log.Level)); err != nil {
		return problem.Errorf("log.level: %q is invalid; use debug, info, warn or error", c.Log.Level)
	}
	if c.Log.Format != "text" && c.Log.Format != "json" {
		return problem.Errorf("log.format: %q is invalid; use text or json", c.Log.Format)
	}
	if c.Dynamics.Subjects < 0 || c.Dynamics.Subjects > maxSubjects {
		return problem.Errorf("dynamics.subjects: %d is out of range; use 0 to %d", c.Dynamics.Subjects, maxSubjects)
	}
	if c.Dynamics.Bytes < 0 || c.Dynamics.Bytes > maxCounterBytes {
		return problem.Errorf("dynamics.bytes: %d is out of range; use 0 to %d", c.Dynamics.Bytes, maxCounterBytes)
	}
	if c.Dynamics.Payments < 0 || c.Dynamics.Payments > maxPayments {
		return problem.Errorf("dynamics.payments: %d is out of range; use 0 to %d", c.Dynamics.Payments, maxPayments)
	}
	if c.Dynamics.Habits < 0 || c.Dynamics.Habits > maxHabits {
		return problem.Errorf("dynamics.habits: %d is out of range; use 0 to %d", c.Dynamics.Habits, maxHabits)
	}
	if c.Disk.Reserve < 0 {
		return problem.Errorf("disk.reserve: %d is negative; specify the number of bytes to keep free", c.Disk.Reserve)
	}
	if c.Journal.Bytes != 0 && c.Journal.Bytes < minJournalBytes {
		return problem.Errorf("journal.bytes: %d is too small; use %d or more, or 0 to disable the journal", c.Journal.Bytes, minJournalBytes)
	}
	if relative, err := filepath.Rel(c.Data, c.Backup.Dir); err == nil && c.Backup.Dir != "" && filepath.IsLocal(relative) {
		return problem.Errorf("backup.dir: %s is inside the data directory, and would be lost with it; choose a separate directory, preferably on another disk", c.Backup.Dir)
	}
	if relative, err := filepath.Rel(c.Data, c.Anchor); err == nil && filepath.IsLocal(relative) {
		return problem.Errorf("anchor: %s is inside the data directory; choose a separate directory, so that the node can detect when its data is replaced by an old copy", c.Anchor)
	}
	return nil
}

func (c *Config) makeDirectories() error {
	for _, dir := range []struct{ key, path string }{{"data", c.Data}, {"anchor", c.Anchor}} {
		if err := os.MkdirAll(dir.path, 0o700); err != nil {
			return problem.Errorf("config: %s: %w; choose a directory that this user can write to", dir.key, err)
		}
	}
	return nil
}

type countRange struct {
	key             string
	value, min, max int
}

func (l *Limits) countRanges() []countRange {
	return []countRange{{"streams", int(l.Streams), 1, 1 << 20}, {"connections", l.Connections, 1, math.MaxInt32},
		{"connections_each", l.ConnectionsEach, 1, math.MaxInt32}}
}

// minMessageBytes is the size of a request that carries the largest possible command.
const minMessageBytes = risk.MaxEntryBytes + 1<<10

func (l *Limits) validate() error {
	for _, limit := range l.countRanges() {
		if limit.value < limit.min || limit.value > limit.max {
			return problem.Errorf("limits.%s: %d is not a number from %d to %d; omit this setting to use the default", limit.key, limit.value, limit.min, limit.max)
		}
	}
	if l.Message < minMessageBytes {
		return problem.Errorf("limits.message: %d bytes is too small for the largest command; use %d or more", l.Message, 2*risk.MaxEntryBytes)
	}
	if l.Message > math.MaxInt32 {
		return problem.Errorf("limits.message: %d bytes exceeds the gRPC limit; use %d or less", l.Message, math.MaxInt32)
	}
	return nil
}
