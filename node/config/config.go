// Package config reads and validates a node's configuration file. The user manual is generated from
// the comments on the settings.
//
// This package is kept working, but is not meant for new programs. They use ask, client and api/v1,
// and the types that those three expose.
package config

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/settings"
)

// Config is a node's configuration, read from one YAML file. Unknown keys are rejected, and file
// paths are relative to the file. Each key can be overridden by an environment variable, such as
// RISKNET_NODE_STALE_MAX_AGE for stale.max_age.
//
// docs/reference/settings.md and example.yaml are generated from the field comments.
type Config struct {
	// The name of the node, such as n1. It appears in logs and in `cluster status`.
	Name string `yaml:"name"`
	// The id of the node, 32 hex digits, as registered in the ledger.
	ID string `yaml:"id"`
	// The id of the network, 64 hex digits. It is the hash of the command that founded the network.
	// The node refuses a data directory that belongs to another network.
	Network string `yaml:"network"`
	// Directory of the node's state, the ledger and the Raft log. No other program is allowed to
	// write to it.
	Data string `yaml:"data"`
	// Directory in which the node records the size of its data. The node uses this record to detect
	// an old or copied data directory. The anchor directory must therefore be outside `data`, and
	// must never be backed up together with it.
	Anchor string `yaml:"anchor"`
	// File containing the keys that hash identifiers into tokens. It must have mode 0600. Each line
	// is "EPOCH HEX": the number of a key, then the key. The hub provides the keys.
	TokenKeys string `yaml:"token_keys"`
	// File containing the Ed25519 key (PEM, PKCS#8) that signs the node's checkpoints. A checkpoint
	// is the size and hash of the ledger.
	LogKey string `yaml:"log_key"`
	// File of signed commands that create a new network. Only the first node needs it. The node
	// waits until all nodes listed in the commands have confirmed that they have no data. Then it
	// applies the commands, writes FILE.done next to the file, and ignores the file from then on.
	Founding string `yaml:"founding"`
	// Other institutions (guests) whose programs may use this node as their own. Write each as
	// `NAME=ID`, with its reporting id, so that the node applies the guest's stage and purposes. If
	// an entry is only a name, the node warns at its start. The node always serves its own
	// institution and the hub.
	Serves []string `yaml:"serves"`
	// The reporting id, 32 hex digits, of the institution that runs this node. The node uses it to
	// find out whether the institution is live, that is, fully admitted. Until the institution is
	// live, answers contain `"unenforced": true`. The command line shows this as
	// `"enforced": false`. If the id is missing, the node raises an alarm. The node does not send
	// the id to anybody.
	Reporter string `yaml:"reporter"`
	// The names in the certificates that may change exceptions and own rules, as given to
	// `risknet ca issue --name`. Set it on each of your nodes. Without it, every member, hub or
	// operator certificate of your institution may change exceptions.
	Editors []string `yaml:"editors,omitempty"`
	// The names in the certificates of your institution that may read all its decisions and outcomes
	// from this node, such as that of [risknet-export](../integrate/warehouse.md). Without it, the
	// feed is off.
	FeedReaders []string `yaml:"feed_readers,omitempty"`
	// Turns gRPC reflection on. Leave it off in production.
	Development bool `yaml:"development"`
	// Unix socket through which a test network disconnects this node. Leave it empty in production.
	FaultControl string `yaml:"fault_control"`

	Listen  Listen  `yaml:"listen"`
	TLS     TLS     `yaml:"tls"`
	Stale   Stale   `yaml:"stale"`
	Disk    Disk    `yaml:"disk"`
	Backup  Backup  `yaml:"backup"`
	Journal Journal `yaml:"journal"`
	Imports Imports `yaml:"imports"`
	Raft    Raft    `yaml:"raft"`
	Limits  Limits  `yaml:"limits"`
	Log     Log     `yaml:"log"`

	Dynamics Velocity `yaml:"dynamics"` // node.yaml calls the velocity counters "dynamics"
	Redis    Redis    `yaml:"redis"`
	Words    Words    `yaml:"words"`

	Decisions     Decisions     `yaml:"decisions"`
	ResponseCodes ResponseCodes `yaml:"response_codes"`
}

// Velocity: velocity counters (指标). The node remembers the payments that it has checked, so
// that a rule can count, for example, a payer's payments in the last hour.
type Velocity struct {
	// Memory for counts, in bytes. It is taken as payments arrive. A payment needs up to 44 bytes for each
	// counted subject, and a busy subject 8 KiB in all. 0 means a sixteenth
	// of the node's memory, unless `dynamics.subjects` is changed.
	Bytes int64 `yaml:"bytes"`
	// With 0, nothing is counted, and rules see all payment counts as zero. If `dynamics.bytes` is
	// 0, any other change gives the counts 1,600 bytes of memory for each subject.
	Subjects int `yaml:"subjects"`
	// Number of payments that the node remembers, so that a payment counts only once if it is
	// checked again within a day. A payment needs one entry for each counted subject, and an entry
	// takes 17 bytes. For an eighth as many payments, the node also remembers payer, amounts and
	// approval. With 0, the table starts at 32 times `dynamics.subjects`, and grows as needed to one entry
	// for each 45 bytes of `dynamics.bytes`.
	Payments int `yaml:"payments"`
	// Number of habits that the node remembers for half a year, in addition to `dynamics.subjects`.
	// A habit holds the usual amounts of one identifier in one currency, and needs 44 bytes. With 0,
	// the node picks the number itself. It takes an eighth of its memory, subtracts what the counts
	// and `dynamics.payments` may need, and uses the rest. If you set `dynamics.bytes`, habits get at least a
	// quarter of that eighth.
	Habits int `yaml:"habits"`
	// Saves subjects and payments in `data`, so that a restart loses at most one minute of history.
	// The files take up to a few times the memory in use. With `false`, all counts start at 0 after
	// each start.
	Persist bool `yaml:"persist"`
}

// Listen: the addresses at which the node listens, as host:port. All except `listen.probe` use
// mutual TLS.
type Listen struct {
	// Address for Raft replication. Only other nodes connect to it.
	Raft string `yaml:"raft"`
	// Address of the gRPC API, for programs and the command line.
	API string `yaml:"api"`
	// Address for HTTP: the API as JSON, health probes, metrics and the ledger.
	HTTP string `yaml:"http"`
	// Address for Redis clients (RESP). If it is empty, the port is not opened.
	Redis string `yaml:"redis"`
	// Address that serves only `/livez` and `/readyz`, over HTTP without a certificate. If
	// it is empty, the port is not opened.
	Probe string `yaml:"probe"`
}

// Redis: settings for `listen.redis`, the listener for programs that query a Redis set.
type Redis struct {
	// Turns TLS off, so that every program on this machine can find out whether an identifier is
	// listed. The address must then be a loopback address.
	Plain bool `yaml:"plain"`
}

// TLS: PEM files. The node reads them again when they change.
type TLS struct {
	// Certificates of the network's CA.
	CA string `yaml:"ca"`
	// This node's certificate.
	Certificate string `yaml:"certificate"`
	// The private key of the certificate.
	Key string `yaml:"key"`
	// Certificates and revocation lists of the institution's own CAs, if it issues certificates to
	// its programs itself. A program with a certificate from one of these CAs may use this node on
	// behalf of the institution. The program's role is operator if the organizational unit (OU) is
	// `operator`, and member otherwise. Other nodes do not accept these certificates. Leave this
	// empty if the hub issues all certificates.
	Programs string `yaml:"programs"`
}

// Stale: how a node answers after it has lost contact with the leader.
type Stale struct {
	// How often the node asks the leader which entries are committed. In an idle network, this is
	// roughly the maximum age of the node's data.
	AskEvery time.Duration `yaml:"ask_every"`
	// Age at which the node's data becomes stale. The node then reports that it is not ready, and
	// its advice is `stale.advice` or stricter. The value must be at least four times
	// `stale.ask_every`.
	MaxAge time.Duration `yaml:"max_age"`
	// The mildest advice that a stale node returns: observe, step_up, limit, delay_settlement,
	// hold_funds or deny.
	Advice string `yaml:"advice"`
}

// Backup: backups that the node makes by itself.
type Backup struct {
	// Folder for the backups of this node, best on another disk. The node saves its own data every hour
	// and the shared state once a day, and keeps them for seven days. If empty, it makes no backups.
	Dir string `yaml:"dir"`
}

// Disk: the disk that holds the `data` directory.
type Disk struct {
	// Bytes that must stay free. With less free space, the node accepts no new commands, but still
	// answers checks. A full disk would end the process in the middle of a write. With less than twice
	// as much, newly recorded checks replace the oldest.
	Reserve int64 `yaml:"reserve"`
	// How often the node reads its whole state, to find a damaged listing before a check needs it.
	VerifyEvery time.Duration `yaml:"verify_every"`
}

// Journal: a record of the institution's past checks. If a listing changes later, the institution
// gets an alert about the affected payments. Setting either value to 0 turns the journal off.
type Journal struct {
	// How long a check and an alert are kept.
	Keep time.Duration `yaml:"keep"`
	// Approximate disk space for the journal, in bytes. It is added to `decisions.bytes`. If the sum is
	// exceeded, the oldest checks are deleted early.
	Bytes int64 `yaml:"bytes"`
}

// Imports: lists that the institution imports. All nodes of the institution need the same settings.
type Imports struct {
	// Applies when a script runs `risknet list import`, and unusually many subjects of the list
	// were paid recently. With `true`, the import fails and sends nothing. With `false`, it
	// continues, and the inbox gets an entry.
	Stop bool `yaml:"stop"`
}

// Raft: timing and log of Raft. The defaults suit nodes within one country. 0 means the default.
type Raft struct {
	// How long a follower waits for a message from the leader before it starts an election. If the
	// leader fails, commands are delayed by about twice this value.
	Heartbeat time.Duration `yaml:"heartbeat"`
	// How long a candidate without a majority waits before it tries again. The time that the voters
	// need to store their votes does not count. At least `raft.heartbeat`, which it follows
	// if that is longer than the default.
	Election time.Duration `yaml:"election"`
	// How long a leader may go without hearing from a majority before it steps down. At most
	// `raft.heartbeat`. With 0, it is equal to `raft.heartbeat`.
	Lease time.Duration `yaml:"lease"`
	// How often an idle leader resends its commit index to the followers, in case a message was
	// lost. The actual interval can be up to twice as long. Shorter values cost CPU time on every
	// node.
	CommitTimeout time.Duration `yaml:"commit_timeout"`
	// Number of log entries kept for lagging nodes. A node that falls further behind gets a
	// snapshot of the whole state.
	TrailingLogs uint64 `yaml:"trailing_logs"`
	// Bytes of log that a leader keeps while no node is behind. Other nodes keep up to four times
	// as much. The log is removed in files of 64 MiB.
	TrailingBytes uint64 `yaml:"trailing_bytes"`
	// Number of new entries after which the log is truncated.
	SnapshotThreshold uint64 `yaml:"snapshot_threshold"`
	// How often the node checks whether the log must be truncated.
	SnapshotInterval time.Duration `yaml:"snapshot_interval"`
}

// Limits: limits for callers.
type Limits struct {
	// Maximum number of simultaneous calls on one connection.
	Streams uint32 `yaml:"streams"`
	// Maximum number of open connections on each listener.
	Connections int `yaml:"connections"`
	// Maximum number of open connections with one certificate, on all listeners together.
	ConnectionsEach int `yaml:"connections_each"`
	// Maximum size of a request in bytes.
	Message int `yaml:"message"`
	// How long the node waits for the result of a submitted command.
	SubmitWait time.Duration `yaml:"submit_wait"`
	// How long a check with `min_size` may wait for the node's ledger to reach that size.
	SizeWait time.Duration `yaml:"size_wait"`
	// How long a check may be queued under load. A check that would wait longer is refused at once
	// (RESOURCE_EXHAUSTED), so that the other checks are answered in time.
	CheckWait time.Duration `yaml:"check_wait"`
}

// Log: the node's log, which goes to standard error.
type Log struct {
	// The lowest level that is logged: debug, info, warn or error.
	Level string `yaml:"level"`
	// Format of the lines: text or json.
	Format string `yaml:"format"`
}

// Default returns the default configuration.
func Default() Config {
	return Config{
		Data:          "data",
		Anchor:        "anchor",
		Stale:         Stale{AskEvery: 250 * time.Millisecond, MaxAge: 30 * time.Second, Advice: risk.StepUp.String()},
		Disk:          Disk{Reserve: 1 << 30, VerifyEvery: time.Hour},
		Journal:       Journal{Keep: 30 * 24 * time.Hour, Bytes: 2 << 30},
		Decisions:     Decisions{Keep: 180 * 24 * time.Hour, Bytes: 4 << 30, Allowed: maxAllowedPerSecond},
		ResponseCodes: ResponseCodes{Allow: "00", Observe: "00", StepUp: "01", Limit: "61", DelaySettlement: "02", HoldFunds: "59", Deny: "59"},
		Raft: Raft{Heartbeat: 600 * time.Millisecond, Election: 600 * time.Millisecond,
			CommitTimeout: 50 * time.Millisecond, TrailingLogs: 8192, TrailingBytes: 128 << 20, SnapshotThreshold: 8192,
			SnapshotInterval: 2 * time.Minute},
		Limits: Limits{Streams: 256, Connections: 4096, ConnectionsEach: 512, Message: 4 << 20,
			SubmitWait: 10 * time.Second, SizeWait: 2 * time.Second, CheckWait: 10 * time.Millisecond},
		Log:      Log{Level: "info", Format: "text"},
		Dynamics: Velocity{Subjects: 32_768, Persist: true},
	}
}

const envPrefix = "RISKNET_NODE_"

// serviceLink matches the variables that Kubernetes sets for a service such as risknet-node-2.
var serviceLink = regexp.MustCompile(`^\w+_(SERVICE_HOST=|SERVICE_PORT(_\w+)?=|PORT=(tcp|udp|sctp)://|PORT_\d+_(TCP|UDP|SCTP)(_PROTO|_PORT|_ADDR)?=)`)

// Load reads a configuration file, and applies the environment variables.
func Load(path string) (Config, error) {
	cfg, err := Read(path)
	if err != nil {
		return cfg, err
	}
	return cfg, cfg.makeDirectories()
}

// Read is like [Load], but creates no directory.
func Read(path string) (Config, error) {
	data, err := settings.ReadFile(path, settings.MaxBytes)
	if err != nil {
		return Default(), problem.Errorf("config: %s: %w; specify a readable YAML file", path, err)
	}
	return parse(path, data, os.Environ())
}

// parse decodes and validates a configuration file. It writes nothing.
func parse(path string, data []byte, environment []string) (Config, error) {
	cfg := Default()
	cfg.Raft.Election = 0 // its default depends on raft.heartbeat
	if err := settings.Decode(keepLastReporter(data), &cfg); err != nil {
		return cfg, fmt.Errorf("config %s: %w", path, err)
	}
	keyByVariable := map[string]string{}
	settings.Each(cfg, func(key string, _ any) {
		keyByVariable[envPrefix+strings.ToUpper(strings.ReplaceAll(key, ".", "_"))] = key
	})
	for _, variable := range environment {
		name, value, _ := strings.Cut(variable, "=")
		if !strings.HasPrefix(name, envPrefix) || serviceLink.MatchString(variable) {
			continue
		}
		key, ok := keyByVariable[name]
		if !ok {
			return cfg, problem.Errorf("environment: %s is not a setting; use %s followed by a configuration key in uppercase, with each dot replaced by _", name, envPrefix)
		}
		if err := settings.Set(&cfg, key, value); err != nil {
			return cfg, fmt.Errorf("environment: %s: %w", name, err)
		}
	}
	cfg.Raft.setDefaults()
	if err := cfg.resolvePaths(filepath.Dir(path)); err != nil {
		return cfg, fmt.Errorf("config: %w", err)
	}
	return cfg, cfg.validate()
}

// YAML encodes the configuration, omitting settings that have their default value.
func (c Config) YAML() ([]byte, error) { return settings.Encode(c, Default()) }

// keepLastReporter removes all "reporter:" lines except the last. The first release's instructions
// told users to append this line, so files may contain duplicates.
func keepLastReporter(data []byte) []byte {
	lines, last := bytes.SplitAfter(data, []byte("\n")), -1
	for i, line := range lines {
		if !bytes.HasPrefix(line, []byte("reporter:")) {
			continue
		}
		if last >= 0 {
			lines[last] = []byte("\n") // keeps the line numbers in errors
		}
		last = i
	}
	return bytes.Join(lines, nil)
}
