package client

import (
	"crypto/ed25519"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"

	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/access/keyfile"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/settings"
	"github.com/risknet/risknet/risk"
)

// ProfileEnv names the environment variable that holds a profile's path.
const ProfileEnv = "RISKNET_PROFILE"

// Profile holds a node's address and the client's certificate and keys. It has the fields of [settings.Profile].
type Profile settings.Profile

// LoadProfile reads a profile file. The files that it refers to are opened on first use.
func LoadProfile(path string) (*Profile, error) {
	text, err := settings.ReadFile(path, settings.MaxBytes)
	if errors.Is(err, os.ErrNotExist) {
		return nil, problem.Errorf("profile: file %s does not exist; specify a profile with --profile or %s", path, ProfileEnv)
	}
	if err != nil {
		return nil, problem.Errorf("profile %s: %w; specify a readable profile", path, err)
	}
	p := &Profile{}
	if err := settings.Decode(text, p); err != nil {
		return nil, problem.Errorf("profile %s: %w", path, err)
	}
	p.resolvePaths(filepath.Dir(path))
	p.addDefaultSealingKey(filepath.Dir(path))
	if err := p.validate(); err != nil {
		return nil, problem.Errorf("profile %s: %w", path, err)
	}
	return p, nil
}

func (p *Profile) resolvePaths(dir string) {
	paths := []*string{&p.CA, &p.Certificate, &p.Key, &p.SigningKey, &p.Outbox}
	for i := range p.CosigningKeys {
		paths = append(paths, &p.CosigningKeys[i])
	}
	for i := range p.SealingKeys {
		paths = append(paths, &p.SealingKeys[i])
	}
	for _, path := range paths {
		if *path != "" && !filepath.IsAbs(*path) {
			*path = filepath.Join(dir, *path)
		}
	}
}

func (p *Profile) validate() error {
	for _, f := range []struct {
		key, value string
		hint       i18n.Text
	}{
		{"endpoint", p.Endpoint, i18n.Textf("specify the node's gRPC address as host:port")},
		{"ca", p.CA, i18n.Textf("specify the path of the network's CA certificate")},
		{"certificate", p.Certificate, i18n.Textf("specify the path of this client's certificate")},
		{"key", p.Key, i18n.Textf("specify the path of the certificate's private key")},
	} {
		if f.value == "" {
			return problem.Errorf("%s: this setting is required; %s", f.key, f.hint)
		}
	}
	for key, address := range map[string]string{"endpoint": p.Endpoint, "http": p.HTTP} {
		if _, _, err := net.SplitHostPort(address); address != "" && err != nil {
			return problem.Errorf("%s: %q is not host:port", key, address)
		}
	}
	if p.Reporter != "" {
		if _, err := risk.ParseID(p.Reporter); err != nil {
			return problem.Errorf("reporter: %w; use the reporter id under which the hub admitted your institution", err)
		}
	}
	if p.Network != "" {
		if _, err := risk.ParseHash(p.Network); err != nil {
			return problem.Errorf("network: %w; use the id of the command that created the network", err)
		}
	}
	if p.SigningKey != "" && p.Reporter == "" {
		return problem.Errorf("reporter: required; a profile with a signing_key needs a reporter id")
	}
	if p.SigningKey == "" && len(p.CosigningKeys) > 0 {
		return problem.Errorf("signing_key: required when cosigning_keys is set")
	}
	return nil
}

// ErrNoSigningKey means that a profile has no signing key, so it cannot send commands.
var ErrNoSigningKey = problem.Errorf("profile: signing_key: required; use a profile that can sign this command")

// Signers returns the reporter id and loads its signing keys. It skips keys that cannot be read,
// because many commands need only one signature. It fails if no key can be read.
// [Profile.SigningKeyErrors] reports the skipped keys.
func (p *Profile) Signers() (risk.ID, []ed25519.PrivateKey, error) {
	if p.SigningKey == "" {
		return risk.ID{}, nil, ErrNoSigningKey
	}
	reporter, err := risk.ParseID(p.Reporter)
	if err != nil {
		return risk.ID{}, nil, problem.InField("profile", problem.InField("reporter", err))
	}
	keys, keyErrors := p.signingKeys()
	if len(keys) == 0 {
		return risk.ID{}, nil, keyErrors[0]
	}
	return reporter, keys, nil
}

// SigningKeyErrors returns an error for each signing key that cannot be read.
func (p *Profile) SigningKeyErrors() []error {
	if p.SigningKey == "" {
		return nil
	}
	_, keyErrors := p.signingKeys()
	return keyErrors
}

func (p *Profile) signingKeys() (keys []ed25519.PrivateKey, keyErrors []error) {
	for i, path := range append([]string{p.SigningKey}, p.CosigningKeys...) {
		field := "signing_key"
		if i > 0 {
			field = fmt.Sprintf("cosigning_keys[%d]", i-1)
		}
		key, err := LoadSigningKey(path)
		if err != nil {
			keyErrors = append(keyErrors, fmt.Errorf("profile: %s: %w", field, err))
			continue
		}
		keys = append(keys, key)
	}
	return keys, keyErrors
}

// HubKeys returns the number of readable signing keys if the profile belongs to the hub. For other
// profiles, it returns zero.
func (p *Profile) HubKeys() int {
	if p.Role() != identity.RoleHub {
		return 0
	}
	_, keys, _ := p.Signers()
	return len(keys)
}

// Role returns the role in the profile's certificate. It is empty if the certificate cannot be read.
func (p *Profile) Role() string {
	config, err := p.TLS()
	if err != nil {
		return ""
	}
	id, _ := identity.FromCertificate(config.Certificates[0].Leaf)
	return id.Role
}

// LoadSigningKey reads an Ed25519 private key, in PEM PKCS#8 or the format of OpenSSH. A file with a public key
// stands for that key in the ssh-agent. Only this package can sign with a key from an agent.
func LoadSigningKey(path string) (ed25519.PrivateKey, error) {
	key, err := keyfile.OpenEd25519(path)
	if errors.Is(err, keyfile.ErrNoKey) {
		return identity.LoadSigningKey(path) // says what is wrong with the file
	}
	return key, err
}

// LoadPublicKey reads an Ed25519 public key in PEM PKIX format, as written by `openssl pkey
// -pubout`.
func LoadPublicKey(path string) (risk.PublicKey, error) {
	key, err := identity.LoadPublicKey(path)
	if err != nil {
		return risk.PublicKey{}, err
	}
	return PublicKeyOf(key), nil
}

// PublicKeyOf converts a key to the form that the ledger records.
func PublicKeyOf(key ed25519.PublicKey) risk.PublicKey {
	return risk.PublicKey{Algorithm: risk.Ed25519, Bytes: [ed25519.PublicKeySize]byte(key)}
}

func isEOF(err error) bool { return errors.Is(err, io.EOF) }
