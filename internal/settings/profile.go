package settings

// Profile holds a node's address and the client's certificate and keys. It is stored as a YAML
// file. Unknown keys are an error. Relative paths are relative to the file's directory.
type Profile struct {
	// Endpoint is the gRPC address of the institution's own node, as host:port.
	Endpoint string `yaml:"endpoint"`
	// HTTP is that node's address for health probes, metrics and the ledger, as host:port.
	HTTP string `yaml:"http"`
	// CA is the path of the CA certificate (PEM) that verifies the network's nodes.
	CA string `yaml:"ca"`
	// Certificate and Key are the paths of this client's TLS certificate and private key (PEM).
	Certificate string `yaml:"certificate"`
	Key         string `yaml:"key"`
	// SigningKey is the path of the Ed25519 key (PEM PKCS#8) that signs commands. Without it, the
	// profile can send checks, but not reports.
	SigningKey string `yaml:"signing_key"`
	// CosigningKeys are the paths of additional keys that sign together with SigningKey, for the same
	// Reporter. The hub, which operates the network, needs several signatures for some commands.
	CosigningKeys []string `yaml:"cosigning_keys"`
	// SealingKeys are the paths of the keys that decrypt complaints sent to the institution, newest
	// key first. Keep older keys, because they are needed to decrypt older complaints and closed days.
	// The file INSTITUTION.sealing-key in the profile's directory is used without being listed.
	SealingKeys []string `yaml:"sealing_keys"`
	// Institution is the name of the client's institution.
	Institution string `yaml:"institution"`
	// Reporter is the institution's reporter id: the pseudonym under which it reports, 32 hex digits.
	Reporter string `yaml:"reporter"`
	// LogKey is the public key that verifies the ledger checkpoints served at the HTTP address
	// above. It uses the signed-note verifier key format.
	LogKey string `yaml:"log_key"`
	// Outbox is the path of a file that records every command sent with this profile, for `risknet
	// audit monitor`. If it is empty, commands are not recorded.
	Outbox string `yaml:"outbox"`
	// Network is the network's id, 64 hex digits. It is the id of the command that created the
	// network. It is the only value that an audit trusts without proof.
	Network string `yaml:"network"`
}
