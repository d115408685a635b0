// Package config reads and validates a node's configuration file. The user manual is generated from
// the comments on the settings.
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
	"github.com/risknet/risknet/internal/problem/readiness"
	"github.com/risknet/risknet/internal/settings"
	"github.com/risknet/risknet/risk"
)

// Config is a node's configuration, read from one YAML file. Unknown keys are rejected, and file
// paths are relative to the file. Each key can be overridden by an environment variable, such as
// RISKNET_NODE_STALE_MAX_AGE for stale.max_age.
//
// docs/reference/settings.md and example.yaml are generated from the field comments.
type Config struct {
	// The node's name, such as n1. It appears in logs and in `cluster status`.
	Name string `yaml:"name"`
	// The node's id, 32 hex digits, as registered in the ledger.
	ID string `yaml:"id"`
	// The network's id, 64 hex digits. It is the hash of the command that created the network. The
	// node rejects a data directory that belongs to another network.
	Network string `yaml:"network"`
	// Directory for the node's state, the ledger and the Raft log. No other program may write to it.
	Data string `yaml:"data"`
	// Directory in which the node records the size of its data. The node uses this record to detect
	// an old or copied data directory. The anchor directory must therefore be outside `data`, and
	// must never be backed up together with it.
	Anchor string `yaml:"anchor"`
	// File containing the keys that hash identifiers into tokens. It must have mode 0600. Each line is
	// "EPOCH HEX": the key's number, then the key. The hub provides the keys.
	TokenKeys string `yaml:"token_keys"`
	// File containing the Ed25519 key (PEM, PKCS#8) that signs the node's checkpoints. A checkpoint
	// is the size and hash of the ledger.
	LogKey string `yaml:"log_key"`
	// File of signed commands that create a new network. Only the first node needs it. The node
	// waits until all nodes listed in the commands have confirmed that they have no data. Then it
	// applies the commands, writes FILE.done next to the file, and ignores the file from then on.
	Founding string `yaml:"founding"`
	// Other institutions (guests) whose programs may use this node as their own. Write each as
	// `NAME=ID`, where ID is its reporter id, so that the node applies the guest's stage and purposes.
	// Without a valid id, the node refuses that guest and raises an alarm. The node always serves its own
	// institution and the hub.
	Serves []string `yaml:"serves"`
	// The reporter id (32 hex digits) of the institution that runs this node. The node uses it to
	// determine whether the institution is live, that is, fully onboarded. Until the institution is
	// live, responses contain `"unenforced": true`. The command line shows this as `"enforced":
	// false`. If the id is missing, the node raises an alarm. The node never sends the id to anyone.
	Reporter string `yaml:"reporter"`
	// Names of the certificates that may change exceptions, own lists, own rules and the brake, and decide on
	// holds, escrows and tasks, as passed to `risknet ca issue --name`. Set it on each of your nodes. It
	// replaces the [default editors](../desk/exceptions.md): `profile`, `desk`, your institution's name and
	// the hub's signers.
	Editors []string `yaml:"editors,omitempty"`
	// Names of your institution's certificates that may respond to holds, and record an escrow's orders and
	// payments, as a [settlement system](../integrate/settlement.md). Editors may do so too. Set it on each
	// of your nodes.
	SettlementSystems []string `yaml:"settlement_systems"`
	// Names of your institution's certificates that may read all its decisions and outcomes from this
	// node, such as the certificate for [risknet-export](../integrate/warehouse.md). Like editors, they
	// may also make backups and search decisions. If it is empty, the feed is disabled.
	FeedReaders []string `yaml:"feed_readers,omitempty"`
	// Enables gRPC reflection. Leave it off in production.
	Development bool `yaml:"development"`
	// Unix socket that a test network uses to disconnect this node. Leave it empty in production.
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

// Velocity: velocity counters (指标). The node tracks the payments that it has checked, so that a
// rule can count, for example, a payer's payments in the last hour.
type Velocity struct {
	// Limits the memory for velocity counters, which take up to twice this many bytes as payments
	// arrive, besides habits and the deduplication table. With 0, all of these may grow to half of
	// the memory beyond 1 GiB, unless you change `dynamics.subjects`.
	Bytes int64 `yaml:"bytes"`
	// 0 disables counting, so rules see all payment counts as zero. Any other non-default value sizes
	// the counters' memory at 1,600 bytes per subject, provided that `dynamics.bytes` is 0.
	Subjects int `yaml:"subjects"`
	// Number of payments in the deduplication table, which ensures that a payment counts only once if
	// it is checked again within a day. A payment uses 100 bytes. 0 means one for every 60 bytes of
	// `dynamics.bytes`, or by default a thirty-second of the node's memory.
	Payments int `yaml:"payments"`
	// Number of habits (spending profiles) that never give way to other counters, in addition to
	// `dynamics.subjects`. A habit holds the usual amounts of one identifier in one currency, and uses
	// 56 bytes. 0 means a thirty-second of the node's memory. Habits also use what the other counters
	// leave free.
	Habits int `yaml:"habits"`
	// Saves the counters in `data`, with a log of the last two days' payments. If `false`, they are
	// copied from your other nodes, or filled from the stored decisions, after every restart.
	Persist bool `yaml:"persist"`
}

// Listen: the addresses that the node listens on, as host:port. All except `listen.probe` use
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
	// Disables TLS, so that any program on this machine can check whether an identifier is listed. The
	// address must then be a loopback address.
	Plain bool `yaml:"plain"`
}

// TLS: PEM files. The node reloads them when they change.
type TLS struct {
	// Certificates of the network's CA.
	CA string `yaml:"ca"`
	// This node's certificate.
	Certificate string `yaml:"certificate"`
	// The certificate's private key.
	Key string `yaml:"key"`
	// Certificates and revocation lists of the institution's own CAs, if it issues certificates to
	// its programs itself. A program with a certificate from one of these CAs may use this node on
	// behalf of the institution. The program's role is operator if the organizational unit (OU) is
	// `operator`, and member otherwise. Other nodes do not accept these certificates. Leave this
	// empty if the hub issues all certificates.
	Programs string `yaml:"programs"`
}

// Stale: how a node responds to checks after it loses contact with the leader.
type Stale struct {
	// How often the node asks the leader which entries are committed. In an idle network, this is
	// roughly the maximum age of the node's data.
	AskEvery time.Duration `yaml:"ask_every"`
	// Age at which the node's data becomes stale. The node then raises an alarm, and its advice is
	// `stale.advice` or stricter. If you leave this key out, a node that is merely cut off from the
	// leader raises the alarm, but decides normally for 24 hours. Setting it, even to 30s, limits that
	// period too. The value must be at least four times `stale.ask_every`.
	MaxAge time.Duration `yaml:"max_age"`
	// The mildest advice that a stale node returns: observe, step_up, limit, delay_settlement,
	// hold_funds or deny.
	Advice string `yaml:"advice"`

	isDefaultExplicit bool // the file or the environment sets MaxAge to its default value
}

// Backup: automatic backups.
type Backup struct {
	// Directory for this node's backups, preferably on a separate disk. The node backs up its own data
	// hourly and the shared state daily, and keeps the backups for seven days. A network's only voter
	// also backs up its changed state hourly. If it is empty, automatic backups are disabled.
	Dir string `yaml:"dir"`
}

// Disk: the disk that holds the `data` directory.
type Disk struct {
	// Minimum free disk space, in bytes. Below this value, the node stops accepting commands, because
	// a full disk would terminate the process in the middle of a write. It still serves checks. Below
	// twice this value, newly recorded checks replace the oldest.
	Reserve int64 `yaml:"reserve"`
	// How often the node scans its entire state, to detect a damaged listing before a check needs it.
	VerifyEvery time.Duration `yaml:"verify_every"`
}

// Journal: a record of the institution's past checks. If a listing changes later, the institution
// gets an alert about the affected payments. Setting either value to 0 turns the journal off.
type Journal struct {
	// How long checks and alerts are kept.
	Keep time.Duration `yaml:"keep"`
	// Approximate disk space for the journal, in bytes. It is added to `decisions.bytes`. If the
	// combined limit is exceeded, the oldest checks are deleted early.
	Bytes int64 `yaml:"bytes"`
}

// Imports: lists that the institution imports. Use the same settings on all of the institution's
// nodes.
type Imports struct {
	// Has no effect. An import of a list with unusually many recently paid subjects always stops until
	// it is confirmed.
	Stop bool `yaml:"stop"`
}

// Raft: Raft timeouts and log retention. The defaults are suitable for nodes within one country. 0
// means the default.
type Raft struct {
	// How long a follower waits for a message from the leader before it starts an election. If the
	// leader fails, commands are delayed by about twice this value.
	Heartbeat time.Duration `yaml:"heartbeat"`
	// How long a candidate without a quorum waits before it retries, excluding the time that voters
	// need to store their votes. Must be at least `raft.heartbeat`. If `raft.heartbeat` is longer than
	// this setting's default, it becomes the default.
	Election time.Duration `yaml:"election"`
	// How long a leader can be out of contact with a quorum before it steps down. Must not exceed
	// `raft.heartbeat`. 0 means the same as `raft.heartbeat`.
	Lease time.Duration `yaml:"lease"`
	// How often an idle leader resends its commit index to the followers, in case a message was
	// lost. The actual interval can be up to twice as long. Shorter values cost CPU time on every
	// node.
	CommitTimeout time.Duration `yaml:"commit_timeout"`
	// Number of log entries kept for lagging nodes. A node that falls further behind gets a
	// snapshot of the whole state.
	TrailingLogs uint64 `yaml:"trailing_logs"`
	// Amount of log, in bytes, that a leader keeps while no node is lagging. Other nodes keep up to
	// four times as much. The log is deleted one 64 MiB file at a time.
	TrailingBytes uint64 `yaml:"trailing_bytes"`
	// Number of new entries after which the log is truncated.
	SnapshotThreshold uint64 `yaml:"snapshot_threshold"`
	// How often the node checks whether the log must be truncated.
	SnapshotInterval time.Duration `yaml:"snapshot_interval"`
}

// Limits: limits for callers.
type Limits struct {
	// Maximum number of concurrent calls per connection.
	Streams uint32 `yaml:"streams"`
	// Maximum number of open connections per listener.
	Connections int `yaml:"connections"`
	// Maximum number of open connections per certificate, across all listeners.
	ConnectionsEach int `yaml:"connections_each"`
	// Maximum size of a request in bytes.
	Message int `yaml:"message"`
	// How long the node waits for the result of a submitted command.
	SubmitWait time.Duration `yaml:"submit_wait"`
	// How long a check with `min_size` may wait for the node's ledger to reach that size.
	SizeWait time.Duration `yaml:"size_wait"`
	// How long a check may be queued under load. A check that would wait longer is rejected
	// immediately (RESOURCE_EXHAUSTED), so that the other checks are served in time.
	CheckWait time.Duration `yaml:"check_wait"`
}

// Log: the node's log, which goes to standard error.
type Log struct {
	// The lowest level that is logged: debug, info, warn or error.
	Level string `yaml:"level"`
	// The log format: text or json.
	Format string `yaml:"format"`
}

// Default returns the default configuration.
func Default() Config {
	return Config{
		Data:          "data",
		Anchor:        "anchor",
		Stale:         Stale{AskEvery: 250 * time.Millisecond, MaxAge: readiness.DefaultMaxAge, Advice: risk.StepUp.String()},
		Disk:          Disk{Reserve: 1 << 30, VerifyEvery: time.Hour},
		Journal:       Journal{Keep: 30 * 24 * time.Hour, Bytes: 2 << 30},
		Decisions:     Decisions{Keep: 180 * 24 * time.Hour, Bytes: defaultDecisionBytes, Allowed: maxAllowedPerSecond},
		ResponseCodes: ResponseCodes{Allow: "00", Observe: "00", StepUp: "01", Limit: "61", DelaySettlement: "02", HoldFunds: "59", Deny: "59"},
		Raft: Raft{Heartbeat: 600 * time.Millisecond, Election: 600 * time.Millisecond,
			CommitTimeout: 50 * time.Millisecond, TrailingLogs: 8192, TrailingBytes: 128 << 20, SnapshotThreshold: 8192,
			SnapshotInterval: 2 * time.Minute},
		Limits: Limits{Streams: 256, Connections: 4096, ConnectionsEach: 512, Message: 4 << 20,
			SubmitWait: 10 * time.Second, SizeWait: 2 * time.Second, CheckWait: 10 * time.Millisecond},
		Log:      Log{Level: "info", Format: "text"},
		Dynamics: Velocity{Subjects: 32_768, Persist: true},

		SettlementSystems: []string{"settlement"},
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
	cfg.Stale.MaxAge = unsetMaxAge
	cfg.Decisions.Bytes = unsetDecisionBytes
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
	cfg.Decisions.setDefaults()
	cfg.Stale = cfg.Stale.withDefaults()
	if err := cfg.resolvePaths(filepath.Dir(path)); err != nil {
		return cfg, fmt.Errorf("config: %w", err)
	}
	return cfg, cfg.validate()
}

// YAML encodes the configuration, omitting settings that have their default value.
func (c Config) YAML() ([]byte, error) {
	defaults := Default()
	if c.Stale.isDefaultExplicit {
		defaults.Stale.MaxAge = unsetMaxAge
	}
	if c.Decisions.isDefaultExplicit {
		defaults.Decisions.Bytes = unsetDecisionBytes
	}
	return settings.Encode(c, defaults)
}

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
