package config

import (
	"cmp"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode"

	"github.com/hashicorp/raft"
	"pgregory.net/rapid"
)

// These configurations must stay valid, because existing nodes use them.
func TestValidConfigsAreAccepted(t *testing.T) {
	for text, setExpected := range map[string]func(*Config){
		"limits:\n  # submit_wait: 5s\n":             func(*Config) {},
		"journal: {keep: 0}":                         func(c *Config) { c.Journal.Keep = 0 },
		"journal: {keep: 8640h, bytes: 2e9}":         func(c *Config) { c.Journal = Journal{360 * 24 * time.Hour, 2_000_000_000} },
		"imports: {stop: true}":                      func(c *Config) { c.Imports.Stop = true },
		"raft: {heartbeat: 0, trailing_logs: 0}":     func(*Config) {},
		"raft: {heartbeat: 2s}":                      func(c *Config) { c.Raft.Heartbeat, c.Raft.Election = 2*time.Second, 0 },
		"raft: {heartbeat: 2s, election: 2s}":        func(c *Config) { c.Raft.Heartbeat, c.Raft.Election = 2*time.Second, 2*time.Second },
		"raft: {trailing_logs: 4}":                   func(c *Config) { c.Raft.TrailingLogs = 4 },
		"raft: {snapshot_interval: 100ms}":           func(c *Config) { c.Raft.SnapshotInterval = 100 * time.Millisecond },
		"limits: {submit_wait: 4s, streams: '12'}":   func(c *Config) { c.Limits.SubmitWait, c.Limits.Streams = 4*time.Second, 12 },
		"serves: member-2":                           func(c *Config) { c.Serves = []string{"member-2"} },
		"reporter: 12345678901234567890123456789012": func(c *Config) { c.Reporter = "12345678901234567890123456789012" },
		"development: 'true'":                        func(c *Config) { c.Development = true },
		"redis: {plain: true}":                       func(c *Config) { c.Redis.Plain = true },
		"disk: {reserve: 0, verify_every: 1s}":       func(c *Config) { c.Disk = Disk{0, time.Second} },
		"dynamics: {payments: 26e6}":                 func(c *Config) { c.Dynamics.Payments = 26_000_000 },
		"dynamics: {habits: 3_000_000}":              func(c *Config) { c.Dynamics.Habits = 3_000_000 },
		"dynamics: {persist: 'no'}":                  func(c *Config) { c.Dynamics.Persist = false },
		"dynamics: {subjects: 0}":                    func(c *Config) { c.Dynamics.Subjects = 0 },
		"log: {level: INFO}":                         func(c *Config) { c.Log.Level = "INFO" },
		"settlement_systems: [books]":                func(c *Config) { c.SettlementSystems = []string{"books"} },
		"feed_readers: [warehouse]":                  func(c *Config) { c.FeedReaders = []string{"warehouse"} },
		"decisions: {keep_allowed: 48h}":             func(c *Config) { c.Decisions.KeepAllowed = 48 * time.Hour },
		"decisions: {keep: 0, bytes: 0}":             func(c *Config) { c.Decisions.Keep, c.Decisions.Bytes = 0, 0 },
		"response_codes: {step_up: 1A, allow: 00}":   func(c *Config) { c.ResponseCodes.StepUp = "1A" },
	} {
		got, err := parse("/d/node.yaml", []byte(validConfig+text), nil)
		want, _ := parse("/d/node.yaml", []byte(validConfig), nil)
		setExpected(&want)
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s\ngot  %+v, %v\nwant %+v", text, got, err, want)
		}
	}
}

func TestInvalidConfigsAreRefused(t *testing.T) {
	for name, c := range map[string]struct{ extraText, env, wantErr string }{
		"a wait without a unit":                   {extraText: "limits: {submit_wait: 5}", wantErr: "limits.submit_wait: 5 has no unit; write 5s"},
		"a wait of 5 ns":                          {extraText: "limits: {submit_wait: 5ns}", wantErr: "limits.submit_wait: 5ns is too short; use 100ms or more"},
		"a wait without a unit in a variable":     {env: "LIMITS_SUBMIT_WAIT=5", wantErr: "RISKNET_NODE_LIMITS_SUBMIT_WAIT: limits.submit_wait: 5 has no unit; write 5s"},
		"a wait that is too short in a variable":  {env: "LIMITS_SUBMIT_WAIT=5us", wantErr: "limits.submit_wait: 5µs is too short"},
		"a max_age of eleven years":               {extraText: "stale: {max_age: 100000h}", wantErr: "stale.max_age: 100000h is too long; use 168h or less"},
		"a long ask_every":                        {extraText: "stale: {ask_every: 10s}", wantErr: "stale.max_age: 30s is too short; use 40s or more"},
		"a journal that keeps checks for 5 ms":    {extraText: "journal: {keep: 5ms}", wantErr: "journal.keep: 5ms is out of range; use 1m to 87600h, such as 720h, or 0 to disable the journal"},
		"a journal of two bytes":                  {extraText: "journal: {bytes: 2}", wantErr: "journal.bytes: 2 is too small"},
		"an import setting that is not a boolean": {extraText: "imports: {stop: maybe}", wantErr: "imports.stop"},
		"decisions kept for a minute":             {extraText: "decisions: {keep: 1m}", wantErr: "decisions.keep: 1m is out of range; use 1h to 87600h, such as 4320h, or 0 to store no decisions"},
		"a settlement system that is no name":     {extraText: "settlement_systems: ['a b']", wantErr: `settlement_systems: "a b" is not a valid certificate name`},
		"a feed reader that is no name":           {extraText: "feed_readers: ['a b']", wantErr: `feed_readers: "a b" is not a valid certificate name`},
		"too high a rate of stored allow answers": {extraText: "decisions: {allowed: 1e9}", wantErr: "decisions.allowed: 1000000000 is out of range; use 0 to 1000000"},
		"keep_allowed longer than keep":           {extraText: "decisions: {keep: 2h, keep_allowed: 3h}", wantErr: "decisions.keep_allowed: 3h is out of range; use 1h to 2h (the value of decisions.keep)"},
		"keep_allowed without keep":               {extraText: "decisions: {keep: 0, keep_allowed: 3h}", wantErr: "decisions.keep_allowed: 3h has no effect because decisions.keep is 0; remove keep_allowed"},
		"a megabyte for decisions":                {extraText: "decisions: {bytes: 1000000}", wantErr: "decisions.bytes: 1000000 is too small"},
		"a code of three digits":                  {extraText: "response_codes: {limit: 061}", wantErr: "response_codes.limit: \"061\" is not an ISO 8583 response code"},
		"no code":                                 {extraText: "response_codes: {limit: ''}", wantErr: "response_codes.limit: \"\" is not an ISO 8583 response code"},
		"the same code for deny and allow":        {extraText: "response_codes: {deny: 00}", wantErr: "response_codes.deny: \"00\" is also the code for allowed payments"},
		"dynamics.habits above the maximum":       {extraText: "dynamics: {habits: 1e12}", wantErr: "dynamics.habits: 1000000000000 is out of range; use 0 to 134217728"},
		"too many payments":                       {extraText: "dynamics: {payments: 1e12}", wantErr: "dynamics.payments: 1000000000000 is out of range; use 0 to 1073741824"},
		"a heartbeat without a unit":              {extraText: "raft: {heartbeat: 300}", wantErr: "raft.heartbeat: 300 has no unit"},
		"a lease longer than the heartbeat":       {extraText: "raft: {lease: 2s}", wantErr: "raft.lease: 2s is longer than raft.heartbeat (600ms)"},
		"an election shorter than the heartbeat":  {extraText: "raft: {heartbeat: 2s, election: 600ms}", wantErr: "raft.election: 600ms is shorter than raft.heartbeat (2s)"},
		"trailing_bytes that overflow":            {extraText: "raft: {trailing_bytes: 9223372036854775808}", wantErr: "raft.trailing_bytes: "},
		"2.5 streams":                             {extraText: "limits: {streams: 2.5}", wantErr: "limits.streams: 2.5 is not a whole number"},
		"too many streams":                        {extraText: "limits: {streams: 4294967297}", wantErr: "limits.streams: "},
		"a message too large for gRPC":            {extraText: "limits: {message: 4294967296}", wantErr: "limits.message: "},
		// The error says that YAML reads the word true as a boolean.
		"an address that is a boolean":   {extraText: "listen: {redis: true}", wantErr: "listen.redis: true is a boolean in YAML"},
		"a probe address without a port": {env: "LISTEN_PROBE=127.0.0.1", wantErr: `listen.probe: "127.0.0.1" is not host:port`},
		"a list instead of text":         {extraText: "founding: [a, b]", wantErr: "founding: expected a single value, not a list"},
		"a key with a dot":               {extraText: "limits.submit_wait: 5s", wantErr: "limits.submit_wait: keys cannot contain dots"},
		"a repeated key":                 {extraText: "name: n2", wantErr: "name: this key is set twice"},
		"a second document":              {extraText: "---\nname: n2", wantErr: "found a second YAML document"},
	} {
		t.Run(name, func(t *testing.T) {
			text := validConfig + c.extraText
			if strings.HasPrefix(c.extraText, "listen: ") {
				text = strings.Replace(validConfig, `http: "127.0.0.1:3"`, `http: "127.0.0.1:3", redis: true`, 1)
			}
			_, err := parse("/d/node.yaml", []byte(text), []string{"RISKNET_PROFILE=x", envPrefix + c.env}[:1+min(1, len(c.env))])
			if err == nil || !strings.Contains(err.Error(), c.wantErr) || strings.Contains(err.Error(), "\n") {
				t.Errorf("got  %v\nwant %s", err, c.wantErr)
			}
		})
	}
}

func TestEnvListIsCommaSeparated(t *testing.T) {
	t.Setenv("RISKNET_NODE_SERVES", "member-2,member-3")
	cfg, err := Load(writeConfig(t, validConfig+"serves: [member-4]\n"))
	if err != nil || !reflect.DeepEqual(cfg.Serves, []string{"member-2", "member-3"}) {
		t.Errorf("got serves %q, %v; want member-2 and member-3", cfg.Serves, err)
	}
}

func TestHugeConfigIsRefusedQuickly(t *testing.T) {
	keys := strings.Repeat("stale: {max_age: 3s}\n", 10_000)
	path := writeConfig(t, validConfig+keys)
	start := time.Now()
	if _, err := Load(path); err == nil || !strings.Contains(err.Error(), "is set twice") {
		t.Errorf("10,000 duplicate keys: got %v, want a duplicate key error", err)
	}
	if err := os.Truncate(path, 1<<40); err != nil {
		t.Skip(err) // the file system lacks sparse files
	}
	if _, err := Load(path); err == nil || !strings.Contains(err.Error(), "the limit is 262144") {
		t.Errorf("1 TB file: got %v, want a size error", err)
	}
	if elapsed := time.Since(start); elapsed > 10*time.Second {
		t.Errorf("took %v, want at most 10s", elapsed)
	}
}

// The raft library validates its timeouts too, but its errors do not mention our keys. So validate
// must reject everything that raft would reject.
func TestRaftAcceptsEachValidConfig(t *testing.T) {
	durations := rapid.SampledFrom([]time.Duration{0, time.Millisecond, 5 * time.Millisecond, 300 * time.Millisecond, 600 * time.Millisecond, time.Second})
	accepted := 0
	rapid.Check(t, func(t *rapid.T) {
		times := []time.Duration{durations.Draw(t, "a"), durations.Draw(t, "b"), durations.Draw(t, "c")}
		if rapid.Bool().Draw(t, "in order") {
			slices.Sort(times)
		}
		r := Raft{Lease: times[0], Heartbeat: times[1], Election: times[2], CommitTimeout: durations.Draw(t, "commit"), SnapshotInterval: durations.Draw(t, "snapshot")}
		cfg, err := parse("/d/node.yaml", []byte(validConfig), nil)
		if err != nil {
			t.Fatal(err)
		}
		cfg.Raft = r
		cfg.Raft.setDefaults()
		raftConfig := raft.DefaultConfig()
		raftConfig.LocalID = "n1"
		raftConfig.HeartbeatTimeout, raftConfig.ElectionTimeout, raftConfig.LeaderLeaseTimeout = cfg.Raft.Heartbeat, cmp.Or(cfg.Raft.Election, cfg.Raft.Heartbeat), cmp.Or(cfg.Raft.Lease, cfg.Raft.Heartbeat)
		raftConfig.CommitTimeout, raftConfig.SnapshotInterval = cfg.Raft.CommitTimeout, cfg.Raft.SnapshotInterval
		if err := cfg.validate(); err != nil {
			return
		}
		accepted++
		if err := raft.ValidateConfig(raftConfig); err != nil {
			t.Fatalf("%+v: %v", cfg.Raft, err)
		}
	})
	if accepted == 0 {
		t.Error("no configuration was accepted, so nothing was tested")
	}
}

// Config.YAML must round-trip. Joining nodes and test networks rely on this.
func FuzzConfig(f *testing.F) {
	f.Add(validConfig, "")
	f.Add(validConfig+"limits: {submit_wait: 5s}\nserves: [a, 5]\n", "STALE_MAX_AGE=7s")
	f.Add(validConfig+"data: \" a\"\nlog: {level: info+2}\n", "SERVES=[a, b]")
	f.Fuzz(func(t *testing.T, text, variable string) {
		if name, _, _ := strings.Cut(variable, "="); strings.ContainsFunc(name, func(r rune) bool { return !unicode.IsPrint(r) }) {
			return // not a valid variable name
		}
		path := filepath.Join("/d", "node.yaml")
		cfg, err := parse(path, []byte(text), []string{envPrefix + variable}[:min(1, len(variable))])
		if err != nil {
			if strings.Contains(err.Error(), "\n") {
				t.Fatalf("the error has several lines: %v", err)
			}
			return
		}
		encoded, err := cfg.YAML()
		if err != nil {
			t.Fatal(err)
		}
		if reread, err := parse(path, encoded, nil); err != nil || !reflect.DeepEqual(reread, cfg) {
			t.Fatalf("%s\nis read back as\n%+v, %v\nwant\n%+v", encoded, reread, err, cfg)
		}
	})
}
