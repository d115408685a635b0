package identity

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rsa"
	"strings"

	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
)

// supportedKeysHint is appended to errors about unsupported keys. TLS 1.3 has no other key
// types (RFC 8446, section 4.2.3), and Go does not verify larger RSA keys.
var supportedKeysHint = i18n.Textf("use ECDSA with P-256, P-384 or P-521, Ed25519, or RSA with 2,048 to 8,192 bits")

const minRSABits, maxRSABits = 2048, 8192

// validateKey returns an error if TLS would refuse a certificate with this key. The error is meant
// to follow a file name.
func validateKey(key crypto.PublicKey) error {
	switch key := key.(type) {
	case ed25519.PublicKey:
		return nil
	case *ecdsa.PublicKey:
		if key.Curve == elliptic.P256() || key.Curve == elliptic.P384() || key.Curve == elliptic.P521() {
			return nil
		}
		return problem.Errorf("uses the unsupported curve %s; %s", key.Curve.Params().Name, supportedKeysHint)
	case *rsa.PublicKey:
		if bits := key.N.BitLen(); bits > maxRSABits {
			return problem.Errorf("uses an RSA key of %d bits, which is too large; %s", bits, supportedKeysHint)
		}
		return nil
	}
	return errUnsupportedKey
}

// validateNewKey is validateKey for new certificates. It also refuses weak RSA keys.
func validateNewKey(key crypto.PublicKey) error {
	if rsa, ok := key.(*rsa.PublicKey); ok && rsa.N.BitLen() < minRSABits {
		return problem.Errorf("uses a weak RSA key of %d bits; %s", rsa.N.BitLen(), supportedKeysHint)
	}
	return validateKey(key)
}

var errUnsupportedKey = problem.Errorf("uses an unsupported key type, such as SM2 or secp256k1; %s", supportedKeysHint)

// isUnsupportedCurve reports whether package x509 failed on an unknown elliptic curve. It compares
// the text, because x509 has no error value for this case.
func isUnsupportedCurve(err error) bool {
	return err != nil && strings.Contains(err.Error(), "elliptic curve")
}
