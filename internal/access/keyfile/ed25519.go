package keyfile

import (
	"crypto/ed25519"
	"crypto/subtle"

	"github.com/risknet/risknet/internal/problem"
)

// agentSeed stands in the secret half of a key that an agent holds. So the released functions that take an
// ed25519.PrivateKey work with such a key too.
const agentSeed = "risknet: the key is in ssh-agent"

// OpenEd25519 is like [Open], for a signing key. Only [Sign] can sign with every such key.
func OpenEd25519(path string) (ed25519.PrivateKey, error) {
	signer, err := Open(path)
	if err != nil {
		return nil, err
	}
	if key, ok := signer.(ed25519.PrivateKey); ok {
		return key, nil
	}
	public, ok := signer.Public().(ed25519.PublicKey)
	if !ok {
		return nil, problem.Errorf("%s contains no Ed25519 key; create one with: openssl genpkey -algorithm ed25519", path)
	}
	return append([]byte(agentSeed), public...), nil
}

// Sign is ed25519.Sign for a key that may be in an agent.
func Sign(key ed25519.PrivateKey, message []byte) ([]byte, error) {
	if subtle.ConstantTimeCompare(key.Seed(), []byte(agentSeed)) == 0 {
		return ed25519.Sign(key, message), nil
	}
	return agentKey{key.Public()}.SignMessage(nil, message, nil)
}
