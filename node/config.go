package node

import "github.com/risknet/risknet/node/config"

// These aliases re-export the types of package config.
type (
	// Config is the whole configuration file.
	Config         = config.Config
	ListenConfig   = config.Listen
	TLSConfig      = config.TLS
	StaleConfig    = config.Stale
	DiskConfig     = config.Disk
	JournalConfig  = config.Journal
	RaftConfig     = config.Raft
	LimitsConfig   = config.Limits
	LogConfig      = config.Log
	DynamicsConfig = config.Velocity // counters of recent payments
	RedisConfig    = config.Redis
	WordsConfig    = config.Words // custom values of payment fields
)

// ExampleConfig is a sample configuration file that documents every setting.
var ExampleConfig = config.Example

// DefaultConfig returns the defaults of all settings.
func DefaultConfig() Config { return config.Default() }

// LoadConfig reads a configuration file, and applies the environment variables.
func LoadConfig(path string) (Config, error) { return config.Load(path) }
