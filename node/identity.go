package node

import (
	"crypto/ed25519"

	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/store/ledger"
)

// LoadCredentials loads the CAs, a certificate and its private key from PEM files.
func LoadCredentials(caFile, certFile, keyFile string) (*identity.Credentials, error) {
	return identity.Load(identity.Files{CA: caFile, Certificate: certFile, Key: keyFile}, rolesAllowedOnPort)
}

// loadCredentials loads the credentials from the files in a node's TLS settings.
func loadCredentials(files config.TLS) (*identity.Credentials, error) {
	return identity.Load(identity.Files{CA: files.CA, Certificate: files.Certificate, Key: files.Key, ProgramCAs: files.Programs}, rolesAllowedOnPort)
}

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
