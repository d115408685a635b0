package keyfile

import (
	"bytes"
	"crypto"
	"encoding/pem"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"unicode/utf8"

	"golang.org/x/crypto/ssh"

	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/durable"
)

const (
	passphraseEnv = "RISKNET_PASSPHRASE_FILE"
	minPassphrase = 8
)

// unlocked has the result for each encrypted text, so that a process asks once for a key.
var unlocked sync.Map

func unlock(path string, encrypted []byte) (crypto.Signer, error) {
	once, _ := unlocked.LoadOrStore(string(encrypted), sync.OnceValues(func() (crypto.Signer, error) {
		passphrase, err := readPassphrase(path, i18n.Textf("passphrase for %s: ", path))
		if err != nil {
			return nil, err
		}
		key, err := ssh.ParseRawPrivateKeyWithPassphrase(encrypted, passphrase)
		if err != nil {
			return nil, problem.Errorf("%s: the passphrase is wrong; try again", path)
		}
		return asSigner(key), nil
	}))
	return once.(func() (crypto.Signer, error))()
}

// Ask reads a passphrase from the user. Only the command line sets it. It returns nil without a terminal.
var Ask = func(i18n.Text) ([]byte, error) { return nil, nil }

func readPassphrase(path string, prompt i18n.Text) ([]byte, error) {
	if name := os.Getenv(passphraseEnv); name != "" {
		text, err := os.ReadFile(name)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", passphraseEnv, err)
		}
		return bytes.TrimRight(text, "\r\n"), nil
	}
	passphrase, err := Ask(prompt)
	if passphrase == nil && err == nil {
		err = problem.Errorf("%s needs a passphrase; use a terminal or ssh-add, or set %s to a file that contains the passphrase", path, passphraseEnv)
	}
	return passphrase, err
}

// Protect replaces a plain key by an encrypted one.
func Protect(path string) error {
	f, err := read(path)
	if err != nil {
		return err
	}
	if f.private == nil {
		return problem.Errorf("%s contains no unencrypted private key; to change a passphrase, run ssh-keygen -p", path)
	}
	passphrase, err := readPassphrase(path, i18n.Textf("new passphrase for %s: ", path))
	if err != nil {
		return err
	}
	again, err := readPassphrase(path, i18n.Textf("repeat the passphrase: "))
	if err != nil {
		return err
	}
	if utf8.RuneCount(passphrase) < minPassphrase || !bytes.Equal(passphrase, again) {
		return problem.Errorf("passphrase: both entries must match and be at least %d characters long; the key is unchanged", minPassphrase)
	}
	block, err := ssh.MarshalPrivateKeyWithPassphrase(f.private, "risknet", passphrase)
	if err != nil {
		return err
	}
	target, err := filepath.EvalSymlinks(path) // or the plain key would stay
	if err != nil {
		return err
	}
	return durable.ReplaceFile(target, pem.EncodeToMemory(block))
}
