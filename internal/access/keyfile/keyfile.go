// Package keyfile opens the keys that sign commands and certificates. A file has a plain key, a key with a
// passphrase in the format of OpenSSH, or the public half of a key that an ssh-agent holds.
// The package also defines the file of a sealing key, which decrypts complaints.
package keyfile

import (
	"bytes"
	"crypto"
	"crypto/ed25519"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"strings"

	"golang.org/x/crypto/ssh"

	"github.com/risknet/risknet/internal/problem"
)

// Open returns a file's key. It asks for a passphrase only if the agent does not have the key.
func Open(path string) (crypto.Signer, error) {
	f, err := read(path)
	if err != nil || f.private != nil {
		return f.private, err
	}
	inAgent := agentKey{f.public}
	err = inAgent.find()
	switch {
	case err == nil:
		return inAgent, nil
	case f.encrypted != nil:
		return unlock(path, f.encrypted)
	}
	return nil, problem.Errorf("%s contains only a public key, and %w; add the key with ssh-add, or specify the private key file", path, err)
}

// IsLocked reports whether a file's key is neither plain nor in the agent.
func IsLocked(path string) bool {
	f, err := read(path)
	return err == nil && f.private == nil && agentKey{f.public}.find() != nil
}

// Public returns the public half of a file's key, without agent or passphrase.
func Public(path string) (crypto.PublicKey, error) {
	f, err := read(path)
	return f.public, err
}

type file struct {
	public    crypto.PublicKey
	private   crypto.Signer // if it is plain
	encrypted []byte
}

// ErrNoKey means that a file cannot be read, or has none of the forms of this package.
var ErrNoKey = problem.Errorf("no key was found; specify a file created by risknet key new or ssh-keygen")

func read(path string) (file, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return file{}, fmt.Errorf("%w: %w", err, ErrNoKey)
	}
	f, err := parse(text)
	if err != nil {
		return file{}, fmt.Errorf("%s: %w", path, err)
	}
	return f, nil
}

func parse(text []byte) (file, error) {
	block, _ := pem.Decode(text)
	switch {
	case block == nil:
		public, _, _, rest, err := ssh.ParseAuthorizedKey(text)
		if err == nil && len(bytes.TrimSpace(rest)) > 0 {
			return file{}, problem.Errorf("contains several public keys; keep only the line with the right key")
		}
		return fileOfSSHKey(public, nil)
	case block.Type == "PUBLIC KEY":
		public, err := x509.ParsePKIXPublicKey(block.Bytes)
		if err != nil {
			return file{}, ErrNoKey
		}
		return file{public: public}, nil
	case block.Type == "ENCRYPTED PRIVATE KEY":
		return file{}, problem.Errorf("is encrypted in OpenSSL format; decrypt it with openssl pkey, then run risknet key protect")
	}
	key, err := ssh.ParseRawPrivateKey(text)
	if locked, ok := errors.AsType[*ssh.PassphraseMissingError](err); ok {
		return fileOfSSHKey(locked.PublicKey, text)
	}
	private := asSigner(key)
	if err != nil || private == nil {
		return file{}, ErrNoKey
	}
	return file{public: private.Public(), private: private}, nil
}

func fileOfSSHKey(key ssh.PublicKey, encrypted []byte) (file, error) {
	public, ok := key.(ssh.CryptoPublicKey)
	if !ok {
		return file{}, ErrNoKey
	}
	if strings.HasPrefix(key.Type(), "sk-") {
		return file{}, problem.Errorf("is a FIDO key, whose signatures only SSH can verify; use an ed25519 key")
	}
	return file{public: public.CryptoPublicKey(), encrypted: encrypted}, nil
}

func asSigner(key any) crypto.Signer {
	if pointer, ok := key.(*ed25519.PrivateKey); ok {
		return *pointer
	}
	signer, _ := key.(crypto.Signer)
	return signer
}
