package enrol

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/sealed"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/access/keyfile"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/node/serving"
	"github.com/risknet/risknet/risk"
)

// A production network starts with one node, run by the hub (the institution that administers the
// network). All other nodes join by invitation, including the hub's own. This way each machine
// generates its own keys, and never sees another machine's.

// CreateNetworkOptions describe the new network.
type CreateNetworkOptions struct {
	Name        string // the network's name
	Dir         string // the directory to create
	Institution string // the hub's name
	Node        string // the first node's name
	// Raft, API and HTTP are the addresses where others reach the node. The node listens there too, or on
	// ":PORT" if the host is not on this machine.
	Raft, API, HTTP string
	// Keys is the number of signing keys for the hub. Threshold is the number of keys that must
	// sign a command that affects the whole network.
	Keys, Threshold int
	Rules           []byte // the first rule set; nil for none
	Now             time.Time
}

// CreatedNetwork describes the new network and its files.
type CreatedNetwork struct {
	Network string // the network's id
	Config  string // the first node's configuration
	Profile string // the hub's client configuration
	// Payments is the directory with the TLS files for the hub's own payment system.
	Payments string
}

// lowercaseNamePattern matches valid names for a new network, its hub and its first node. The
// network's name appears in certificates and identifies the ledger.
var lowercaseNamePattern = regexp.MustCompile(`^` + dnsLabelPattern + `(\.` + dnsLabelPattern + `)*$`)

func (o *CreateNetworkOptions) validate() error {
	switch {
	case !lowercaseNamePattern.MatchString(o.Name):
		return problem.Errorf("name: %q must be lowercase letters, digits and hyphens, separated by dots, such as risk.example", o.Name)
	case !lowercaseNamePattern.MatchString(o.Institution) || !lowercaseNamePattern.MatchString(o.Node):
		return problem.Errorf("institution, node: must be lowercase letters, digits and hyphens, such as hub and n1")
	case o.Threshold < 1 || o.Keys < o.Threshold || o.Keys > risk.MaxSigners:
		return problem.Errorf("keys: cannot use %d with a threshold of %d; the threshold must be at least 1, and the number of keys must be between the threshold and %d", o.Keys, o.Threshold, risk.MaxSigners)
	}
	if err := checkAddresses(o.Raft, o.API, o.HTTP); err != nil {
		return err
	}
	err := verifyDirAbsent(o.Dir)
	if _, occupied := errors.AsType[*dirExistsError](err); occupied || isEmptyDir(o.Dir) { // only a new directory appears atomically
		return problem.Errorf("dir: %s exists; specify a new directory. If a network was created there, keep the directory: it contains the CA key and the hub's keys", o.Dir)
	}
	return err
}

// A networkWriter writes the first files of a network.
type networkWriter struct {
	CreateNetworkOptions
	dir              *stagedDir
	ca               *identity.Authority
	hubID            risk.ID // the hub's id
	salt             [16]byte
	firstNodeID      risk.ID // the first node's id
	keys             []ed25519.PrivateKey
	checkpointKey    ed25519.PrivateKey // signs checkpoints of the ledger
	tokenKey         [32]byte           // hashes identifiers, such as card numbers, into tokens
	sealingKey       []byte             // decrypts complaints
	publicSealingKey []byte
	network          risk.Hash
	foundingCommands []*risk.Signed // the first commands of the ledger
}

// CreateNetwork creates the directory of a new network, with the CA, the hub's keys and profile, the
// first node's files, and a certificate for the hub's payment system. The directory appears atomically.
func CreateNetwork(o CreateNetworkOptions) (*CreatedNetwork, error) {
	if err := o.validate(); err != nil {
		return nil, err
	}
	f := &networkWriter{CreateNetworkOptions: o}
	var err error
	if f.dir, err = newStagedDir(o.Dir); err != nil {
		return nil, err
	}
	defer f.dir.discard()
	if f.ca, err = identity.NewAuthority(o.Name, o.Now); err != nil {
		return nil, err
	}
	if f.sealingKey, f.publicSealingKey, err = sealed.NewKey(); err != nil {
		return nil, err
	}
	for _, secret := range [][]byte{f.hubID[:], f.salt[:], f.firstNodeID[:], f.tokenKey[:]} {
		_, _ = rand.Read(secret) // never fails since Go 1.24
	}
	_, f.checkpointKey, _ = ed25519.GenerateKey(rand.Reader)
	for range o.Keys {
		_, key, _ := ed25519.GenerateKey(rand.Reader)
		f.keys = append(f.keys, key)
	}
	client.SortKeys(f.keys) // the first Threshold keys are used, and the rest are spares
	for _, write := range []func() error{f.writeAuthority, f.writeFirstNode, f.writeHub, f.writeSigners, f.writePayments} {
		if err := write(); err != nil {
			return nil, err
		}
	}
	if _, err := f.dir.complete(nil); err != nil {
		return nil, err
	}
	return &CreatedNetwork{
		Network:  f.network.String(),
		Config:   filepath.Join(o.Dir, o.Node, configFile),
		Profile:  filepath.Join(o.Dir, o.Institution+".yaml"),
		Payments: filepath.Join(o.Dir, f.paymentsFolder()),
	}, nil
}

// writeAll writes files into a subdirectory of the new directory.
func (f *networkWriter) writeAll(dir string, files map[string][]byte) error {
	if err := os.MkdirAll(filepath.Join(f.dir.tempPath, dir), 0o700); err != nil {
		return fmt.Errorf("dir: %w", err)
	}
	for name, data := range files {
		if err := f.dir.write(filepath.Join(dir, name), data); err != nil {
			return err
		}
	}
	return syncDir(filepath.Join(f.dir.tempPath, dir))
}

func (f *networkWriter) writeAuthority() error {
	key, err := f.ca.KeyPEM()
	if err != nil {
		return err
	}
	return f.writeAll(".", map[string][]byte{"ca.pem": f.ca.CertificatePEM(), caKeyFile: key})
}

// issue issues a certificate of the hub. It saves a copy next to the CA, so that the certificate can be
// revoked after its holder has left.
func (f *networkWriter) issue(role, name string, hosts []string) (cert, key []byte, err error) {
	cert, key, err = f.ca.Issue(identity.Identity{Network: f.Name, Institution: f.Institution, Role: role, Name: name}, hosts, f.Now)
	if err != nil {
		return nil, nil, err
	}
	pair, err := tls.X509KeyPair(cert, key)
	if err != nil {
		return nil, nil, err
	}
	if err := identity.SaveIssued(filepath.Join(f.dir.tempPath, "ca.pem"), pair.Leaf); err != nil {
		return nil, nil, fmt.Errorf("dir: %w", err)
	}
	return cert, key, nil
}

func (f *networkWriter) ledgerName() string { return "risknet/" + f.Name }

// writeFirstNode writes the first node's directory. It contains only what that node needs.
func (f *networkWriter) writeFirstNode() error {
	var err error
	if f.foundingCommands, err = f.commands(); err != nil {
		return err
	}
	checkpointKey, err := identity.KeyPEM(f.checkpointKey)
	if err != nil {
		return err
	}
	cert, key, err := f.issue(identity.RoleNode, f.Node, hostsOf(Request{Raft: f.Raft, API: f.API, HTTP: f.HTTP}))
	if err != nil {
		return err
	}
	cfg := config.Default()
	cfg.Name, cfg.ID, cfg.Network, cfg.Reporter = f.Node, f.firstNodeID.String(), f.network.String(), f.hubID.String()
	cfg.TokenKeys, cfg.LogKey, cfg.Founding = "token.keys", "log.key", "founding.bin"
	cfg.TLS = config.TLS{CA: "ca.pem", Certificate: "tls.pem", Key: "tls.key"}
	cfg.Listen.Raft, cfg.Listen.API, cfg.Listen.HTTP = identity.ListenAddresses(isLocalHost, f.Raft, f.API, f.HTTP)
	text, err := cfg.YAML()
	if err != nil {
		return err
	}
	return f.writeAll(f.Node, map[string][]byte{
		configFile: text, "ca.pem": f.ca.CertificatePEM(), "tls.pem": cert, "tls.key": key, "log.key": checkpointKey, "founding.bin": node.FormatFounding(f.foundingCommands),
		"token.keys": node.FormatTokenKeys([]serving.TokenKey{{Epoch: 1, Secret: f.tokenKey}}),
	})
}

// commands returns the first commands of the ledger. They create the network, set its policy, add its
// first node, activate its rules and publish the hub's sealing key.
func (f *networkWriter) commands() ([]*risk.Signed, error) {
	var hubKeys []risk.PublicKey
	for _, key := range f.keys {
		hubKeys = append(hubKeys, publicKey(key))
	}
	commandParams := []risk.Params{
		&risk.FoundNetwork{Name: f.Name, Origin: f.ledgerName(), Protocol: risk.ProtocolVersion, Threshold: uint8(f.Threshold), HubKeys: hubKeys,
			HubCommitment: risk.CommitInstitution(f.salt, f.hubID, f.Institution), EpochKey: risk.CommitEpochKey(f.tokenKey)},
		&risk.SetPolicy{Policy: *risk.InitialPolicy()},
		&risk.NodeRecord{Node: f.firstNodeID, Name: f.Node, Institution: f.Institution, Raft: f.Raft, API: f.API, HTTP: f.HTTP, Suffrage: risk.Voter, LogKey: publicKey(f.checkpointKey)},
	}
	if len(f.Rules) > 0 {
		commandParams = append(commandParams, &risk.PublishRules{Hash: sha256.Sum256(f.Rules)}, &risk.ActivateRules{Version: 1})
	}
	commandParams = append(commandParams, &risk.SetSealingKey{Algorithm: risk.HPKE1, Public: f.publicSealingKey})
	var commands []*risk.Signed
	for _, params := range commandParams {
		signed, err := f.sign(params)
		if err != nil {
			return nil, err
		}
		if commands = append(commands, signed); len(commands) == 1 {
			f.network = signed.ID()
		}
	}
	return commands, nil
}

func (f *networkWriter) sign(params risk.Params) (*risk.Signed, error) {
	now := f.Now.UnixMilli()
	c := &risk.Command{Network: f.network, Author: f.hubID, Time: now, NotAfter: now + risk.MaxCommandValidityMillis, Params: params}
	var bodies []risk.Body
	if params.Kind() == risk.KindPublishRules {
		bodies = []risk.Body{risk.NewBody(f.Rules)}
		c.Items = []risk.Item{{Op: risk.ItemDocument, Commitment: bodies[0].Commit()}}
	}
	for _, key := range f.keys {
		c.Signers = append(c.Signers, risk.Signer{Reporter: f.hubID, Key: publicKey(key).ID(), Algorithm: risk.Ed25519})
	}
	return risk.Sign(c, bodies, f.keys...)
}

// writeHub writes the hub's keys and profile. The profile lists only Threshold keys. The others are
// spares.
func (f *networkWriter) writeHub() error {
	cert, key, err := f.issue(identity.RoleHub, f.Institution, nil)
	if err != nil {
		return err
	}
	outbox, err := client.OutboxOf(f.foundingCommands)
	if err != nil {
		return err
	}
	files := map[string][]byte{"tls.pem": cert, "tls.key": key, "outbox.ndjson": outbox}
	var signingKeyPaths []string
	for i, key := range f.keys {
		text, err := identity.KeyPEM(key)
		if err != nil {
			return err
		}
		name := fmt.Sprintf("signing-%d.key", i+1)
		files[name] = text
		signingKeyPaths = append(signingKeyPaths, f.Institution+"/"+name)
	}
	if err := f.writeAll(f.Institution, files); err != nil {
		return err
	}
	profile := f.profile(f.Institution+"/", signingKeyPaths[0])
	if f.Threshold > 1 {
		profile["cosigning_keys"] = signingKeyPaths[1:f.Threshold]
	}
	text, err := yaml.Marshal(profile)
	if err != nil {
		return err
	}
	if err := f.writeSealingKey("."); err != nil {
		return err
	}
	// The ledger knows institutions only by id. Each line of openings.txt gives the name for one id,
	// and the salt needed to verify that name.
	return f.writeAll(".", map[string][]byte{f.Institution + ".yaml": text,
		"openings.txt": f.openings()})
}

// writeSealingKey writes the hub's sealing key next to a profile. All of the hub's signers share this key.
func (f *networkWriter) writeSealingKey(dir string) error {
	text := pem.EncodeToMemory(keyfile.SealingBlock(f.sealingKey))
	return f.writeAll(dir, map[string][]byte{keyfile.SealingName(f.Institution): text})
}

func (f *networkWriter) openings() []byte {
	return fmt.Appendf(nil, "%s %x %s\n", f.hubID, f.salt, f.Institution)
}

func (f *networkWriter) profile(prefix, signingKey string) map[string]any {
	return map[string]any{
		"endpoint": f.API, "http": f.HTTP, "ca": "ca.pem", "certificate": prefix + "tls.pem", "key": prefix + "tls.key",
		"signing_key": signingKey, "outbox": prefix + "outbox.ndjson", "institution": f.Institution, "reporter": f.hubID.String(),
		"network": f.network.String(), "log_key": node.LogVerifier(f.ledgerName(), f.checkpointKey),
	}
}

// writeSigners writes a folder for the holder of each key. The founder moves the key into it, so that no
// signing key exists twice.
func (f *networkWriter) writeSigners() error {
	profile, err := yaml.Marshal(f.profile("", "signing.key"))
	if err != nil {
		return err
	}
	outbox, err := client.OutboxOf(f.foundingCommands)
	if err != nil {
		return err
	}
	for i := range f.keys {
		name := fmt.Sprintf("signer-%d", i+1)
		cert, key, err := f.issue(identity.RoleHub, name, nil)
		if err != nil {
			return err
		}
		err = f.writeAll(name, map[string][]byte{"profile.yaml": profile, "ca.pem": f.ca.CertificatePEM(), "tls.pem": cert, "tls.key": key,
			"openings.txt": f.openings(), "outbox.ndjson": outbox})
		if err != nil {
			return err
		}
		if err := f.writeSealingKey(name); err != nil {
			return err
		}
	}
	return nil
}

// paymentsName names the payment system's certificate and folder, as it does for a member that joins.
const paymentsName = "payments"

// paymentsFolder avoids the folders of the hub and of its node, whose names the user chooses.
func (f *networkWriter) paymentsFolder() string {
	folder := paymentsName
	for folder == f.Institution || folder == f.Node {
		folder += "-tls"
	}
	return folder
}

// writePayments writes the TLS files of the hub's payment system. Its certificate has the role member, so a
// compromised payment server gets none of the hub's permissions.
func (f *networkWriter) writePayments() error {
	cert, key, err := f.issue(identity.RoleMember, paymentsName, nil)
	if err != nil {
		return err
	}
	return f.writeAll(f.paymentsFolder(), map[string][]byte{"ca.pem": f.ca.CertificatePEM(), "tls.pem": cert, "tls.key": key})
}

func publicKey(key ed25519.PrivateKey) risk.PublicKey {
	return risk.PublicKey{Algorithm: risk.Ed25519, Bytes: [32]byte(key.Public().(ed25519.PublicKey))}
}
