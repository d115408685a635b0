package node

import (
	"crypto"
	"crypto/ed25519"
	"crypto/x509"
	"time"

	"github.com/risknet/risknet/internal/identity"
	"github.com/risknet/risknet/ledger"
)

// Package internal/identity has the certificates and TLS connections of nodes. Programs outside of this
// module can use it through the names in this file.

// Roles in certificates.
const (
	RoleNode     = identity.RoleNode
	RoleHub      = identity.RoleHub
	RoleMember   = identity.RoleMember
	RoleAuditor  = identity.RoleAuditor
	RoleOperator = identity.RoleOperator
)

type (
	// Identity is the identity in a certificate.
	Identity = identity.Identity
	// Fingerprint names a certificate by its key.
	Fingerprint = identity.Fingerprint
	// Authority is a network's certificate authority.
	Authority = identity.Authority
	// CertificateRequest is a request for a certificate. The key stays with the person who makes the
	// request.
	CertificateRequest = identity.Request
	// Credentials are a node's certificate with its key, and the CAs that vouch for peers.
	Credentials = identity.Credentials
)

// IsName reports whether a text can be the name of an institution, a node, a program or a
// person.
func IsName(text string) bool { return identity.IsName(text) }

// IdentityOf reads the identity out of a certificate.
func IdentityOf(cert *x509.Certificate) (Identity, error) { return identity.FromCertificate(cert) }

// FingerprintOf returns a certificate's fingerprint.
func FingerprintOf(cert *x509.Certificate) Fingerprint { return identity.FingerprintOf(cert) }

// NewAuthority makes a CA for a network.
func NewAuthority(network string, now time.Time) (*Authority, error) {
	return identity.NewAuthority(network, now)
}

// LoadAuthority decodes an [Authority] from its CertificatePEM and KeyPEM.
func LoadAuthority(certPEM, keyPEM []byte) (*Authority, error) {
	return identity.LoadAuthority(certPEM, keyPEM)
}

// NewCertificateRequest writes a request for a certificate as PEM PKCS#10.
func NewCertificateRequest(id Identity, key crypto.Signer) ([]byte, error) {
	return identity.NewRequest(id, key)
}

// ParseCertificateRequest reads a request, and verifies that it was made with its key.
func ParseCertificateRequest(text []byte) (*CertificateRequest, error) {
	return identity.ParseRequest(text)
}

// LoadTLSKey reads the private key of a certificate.
func LoadTLSKey(file string) (crypto.Signer, error) { return identity.LoadKey(file) }

// LoadCredentials reads PEM files.
func LoadCredentials(caFile, certFile, keyFile string) (*Credentials, error) {
	return identity.Load(identity.Files{CA: caFile, Certificate: certFile, Key: keyFile}, rolesAt)
}

// loadCredentials reads the files that a node's settings name.
func loadCredentials(files TLSConfig) (*Credentials, error) {
	return identity.Load(identity.Files{CA: files.CA, Certificate: files.Certificate, Key: files.Key, ProgramCAs: files.Programs}, rolesAt)
}

// KeyPEM writes a private key as PEM PKCS#8.
func KeyPEM(key crypto.Signer) ([]byte, error) { return identity.KeyPEM(key) }

// SigningKeyPEM writes an Ed25519 key as PEM PKCS#8.
func SigningKeyPEM(key ed25519.PrivateKey) ([]byte, error) { return identity.KeyPEM(key) }

// LoadSigningKey reads an Ed25519 private key from a file, PEM PKCS#8.
func LoadSigningKey(file string) (ed25519.PrivateKey, error) { return identity.LoadSigningKey(file) }

// LogVerifier returns the note verifier key for a node's checkpoints, in the form that profiles use. All
// nodes of a network sign under the name of its one ledger.
func LogVerifier(origin string, key ed25519.PrivateKey) string {
	text, err := ledger.VerifierKey(origin, key.Public().(ed25519.PublicKey))
	if err != nil {
		return ""
	}
	return text
}
