package node

import (
	"crypto"
	"crypto/ed25519"
	"crypto/x509"
	"time"

	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/ledger"
)

// This file re-exports the certificate and TLS code of internal/access/identity, so that programs outside
// this module can use it.

// The roles that a certificate can grant. The hub is the institution that operates the
// network.
const (
	RoleNode     = identity.RoleNode
	RoleHub      = identity.RoleHub
	RoleMember   = identity.RoleMember
	RoleAuditor  = identity.RoleAuditor
	RoleOperator = identity.RoleOperator
)

type (
	// Identity describes the holder of a certificate: institution, role and name.
	Identity = identity.Identity
	// Fingerprint identifies a certificate by the hash of its public key.
	Fingerprint = identity.Fingerprint
	// Authority is a network's certificate authority.
	Authority = identity.Authority
	// CertificateRequest is a certificate signing request. It does not contain the private key.
	CertificateRequest = identity.Request
	// Credentials holds a node's certificate and key, and the CAs that verify its peers.
	Credentials = identity.Credentials
)

// IsName reports whether text is a valid name for an institution, node, program or person.
func IsName(text string) bool { return identity.IsName(text) }

// IdentityOf returns the identity in a certificate.
func IdentityOf(cert *x509.Certificate) (Identity, error) { return identity.FromCertificate(cert) }

// FingerprintOf returns a certificate's fingerprint.
func FingerprintOf(cert *x509.Certificate) Fingerprint { return identity.FingerprintOf(cert) }

// NewAuthority creates a certificate authority for a network.
func NewAuthority(network string, now time.Time) (*Authority, error) {
	return identity.NewAuthority(network, now)
}

// LoadAuthority decodes an [Authority] from its CertificatePEM and KeyPEM.
func LoadAuthority(certPEM, keyPEM []byte) (*Authority, error) {
	return identity.LoadAuthority(certPEM, keyPEM)
}

// NewCertificateRequest returns a certificate signing request in PKCS#10 PEM format.
func NewCertificateRequest(id Identity, key crypto.Signer) ([]byte, error) {
	return identity.NewRequest(id, key)
}

// ParseCertificateRequest parses a certificate signing request, and verifies its signature.
func ParseCertificateRequest(text []byte) (*CertificateRequest, error) {
	return identity.ParseRequest(text)
}

// LoadTLSKey reads the private key of a certificate.
func LoadTLSKey(file string) (crypto.Signer, error) { return identity.LoadKey(file) }

// LoadCredentials loads the CAs, a certificate and its private key from PEM files.
func LoadCredentials(caFile, certFile, keyFile string) (*Credentials, error) {
	return identity.Load(identity.Files{CA: caFile, Certificate: certFile, Key: keyFile}, rolesAllowedOnPort)
}

// loadCredentials loads the credentials from the files in a node's TLS settings.
func loadCredentials(files TLSConfig) (*Credentials, error) {
	return identity.Load(identity.Files{CA: files.CA, Certificate: files.Certificate, Key: files.Key, ProgramCAs: files.Programs}, rolesAllowedOnPort)
}

// KeyPEM encodes a private key in PKCS#8 PEM format.
func KeyPEM(key crypto.Signer) ([]byte, error) { return identity.KeyPEM(key) }

// SigningKeyPEM encodes an Ed25519 private key in PKCS#8 PEM format.
func SigningKeyPEM(key ed25519.PrivateKey) ([]byte, error) { return identity.KeyPEM(key) }

// LoadSigningKey reads an Ed25519 private key from a PKCS#8 PEM file.
func LoadSigningKey(file string) (ed25519.PrivateKey, error) { return identity.LoadSigningKey(file) }

// LogVerifier returns a node's public key as text, for verifying the ledger checkpoints that the
// node signs. The text has the format of golang.org/x/mod/sumdb/note, which client profiles use.
// origin is the ledger's name, and is the same for all nodes of a network. The result is empty if
// origin is invalid.
func LogVerifier(origin string, key ed25519.PrivateKey) string {
	text, err := ledger.VerifierKey(origin, key.Public().(ed25519.PublicKey))
	if err != nil {
		return ""
	}
	return text
}
