package identity

import (
	"crypto"
	"crypto/ed25519"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"os"

	"github.com/risknet/risknet/internal/problem"
)

// Types of PEM blocks.
const (
	pemCertificate = "CERTIFICATE"
	pemPrivateKey  = "PRIVATE KEY" // PKCS#8
	pemPublicKey   = "PUBLIC KEY"  // PKIX
)

func pemBlock(kind string, der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der})
}

// KeyPEM encodes a private key as PKCS#8 in PEM.
func KeyPEM(key crypto.Signer) ([]byte, error) {
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return nil, err
	}
	return pemBlock(pemPrivateKey, der), nil
}

// parseKey is the inverse of KeyPEM.
func parseKey(text []byte) (any, error) {
	block, _ := pem.Decode(text)
	if block == nil || block.Type != pemPrivateKey {
		return nil, problem.Errorf("not a PEM PKCS#8 private key")
	}
	return x509.ParsePKCS8PrivateKey(block.Bytes)
}

// LoadSigningKey reads an Ed25519 private key from a PKCS#8 PEM file.
func LoadSigningKey(path string) (ed25519.PrivateKey, error) {
	der, err := readPEMFile(path, pemPrivateKey)
	if err != nil {
		return nil, err
	}
	parsed, err := x509.ParsePKCS8PrivateKey(der)
	key, ok := parsed.(ed25519.PrivateKey)
	if err != nil || !ok {
		return nil, problem.Errorf("%s contains no Ed25519 key; create one with: openssl genpkey -algorithm ed25519", path)
	}
	return key, nil
}

// LoadPublicKey reads an Ed25519 public key from a PKIX PEM file, as written by openssl pkey
// -pubout.
func LoadPublicKey(path string) (ed25519.PublicKey, error) {
	der, err := readPEMFile(path, pemPublicKey)
	if err != nil {
		return nil, err
	}
	return parseEd25519PublicKey(path, der)
}

// ParsePublicKey parses an Ed25519 public key in PEM. name is the file name to use in errors.
func ParsePublicKey(name string, text []byte) (ed25519.PublicKey, error) {
	der, err := decodePEM(name, pemPublicKey, text)
	if err != nil {
		return nil, err
	}
	return parseEd25519PublicKey(name, der)
}

func parseEd25519PublicKey(name string, der []byte) (ed25519.PublicKey, error) {
	parsed, err := x509.ParsePKIXPublicKey(der)
	key, ok := parsed.(ed25519.PublicKey)
	if err == nil && !ok || isUnsupportedCurve(err) {
		return nil, problem.Errorf("%s contains an unsupported key type; only Ed25519 keys can sign commands; create one with: risknet key new", name)
	}
	if err != nil {
		return nil, problem.Errorf("%s contains no Ed25519 public key; export one with: openssl pkey -pubout", name)
	}
	return key, nil
}

func readPEMFile(path, kind string) ([]byte, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, problem.Errorf("%s cannot be read (%w); specify a PEM file", path, errors.Unwrap(err))
	}
	return decodePEM(path, kind, text)
}

func decodePEM(name, kind string, text []byte) ([]byte, error) {
	block, _ := pem.Decode(text)
	if block == nil || block.Type != kind {
		return nil, problem.Errorf("%s contains no PEM block of type %q; specify the right file", name, kind)
	}
	return block.Bytes, nil
}
