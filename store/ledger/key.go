package ledger

import (
	"bytes"
	"crypto/ed25519"
	"errors"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/mod/sumdb/note"
)

// Signer signs checkpoints, and Verifier verifies the signatures. Both have a name.
type (
	Signer   = note.Signer
	Verifier = note.Verifier
)

// NewSigner returns a signer with an Ed25519 key. The name of the log's own key is the origin.
func NewSigner(name string, key ed25519.PrivateKey) (Signer, error) {
	if len(key) != ed25519.PrivateKeySize {
		return nil, fmt.Errorf("log key has %d bytes; an Ed25519 private key has %d", len(key), ed25519.PrivateKeySize)
	}
	// A signature with a wrong public half would reveal the key.
	if !bytes.Equal(key, ed25519.NewKeyFromSeed(key.Seed())) {
		return nil, errors.New("log key is damaged: its public half does not belong to it; restore the key file")
	}
	verifier, err := NewVerifier(name, key.Public().(ed25519.PublicKey))
	if err != nil {
		return nil, err
	}
	return signer{Verifier: verifier, key: key}, nil
}

// signer has the name and the key hash of the key's verifier.
type signer struct {
	Verifier
	key ed25519.PrivateKey
}

func (s signer) Sign(message []byte) ([]byte, error) { return ed25519.Sign(s.key, message), nil }

// VerifierKey returns a public key as text, for the settings of clients: <name>+<key hash>+<base64
// of 0x01 and the key>.
func VerifierKey(name string, key ed25519.PublicKey) (string, error) {
	if err := checkName("key name", name); err != nil {
		return "", err
	}
	text, err := note.NewEd25519VerifierKey(name, key)
	if err != nil {
		return "", fmt.Errorf("log key %s: %w", name, err)
	}
	return text, nil
}

// NewVerifier returns a verifier for the signatures of an Ed25519 key with this name.
func NewVerifier(name string, key ed25519.PublicKey) (Verifier, error) {
	text, err := VerifierKey(name, key)
	if err != nil {
		return nil, err
	}
	return ParseVerifier(text)
}

// ParseVerifier parses the text that [VerifierKey] returns.
func ParseVerifier(text string) (Verifier, error) {
	verifier, err := note.NewVerifier(text)
	if err != nil {
		return nil, fmt.Errorf("log key %q: %w; it must be <name>+<hash>+<key>, as the node prints it", text, err)
	}
	return verifier, nil
}

// checkName returns an error for origins and key names that a signed note cannot have.
func checkName(what, name string) error {
	unfit := func(r rune) bool { return r == '+' || unicode.IsSpace(r) || unicode.IsControl(r) }
	if name == "" || !utf8.ValidString(name) || strings.ContainsFunc(name, unfit) {
		return fmt.Errorf("%s %q must be UTF-8 text without spaces, control characters or a plus; use a host and path", what, name)
	}
	return nil
}
