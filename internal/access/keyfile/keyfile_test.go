package keyfile

import (
	"crypto/ed25519"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/crypto/ssh"
	"golang.org/x/crypto/ssh/agent"
)

func write(t *testing.T, content []byte) string {
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, content, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestProtectedKeyNeedsItsPassphrase(t *testing.T) {
	t.Setenv("SSH_AUTH_SOCK", "")
	public, key, _ := ed25519.GenerateKey(nil)
	der, _ := x509.MarshalPKCS8PrivateKey(key)
	for passphrase, isRight := range map[string]bool{"一二三四五六七八\r\n": true, "another one": false} {
		path := write(t, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}))
		t.Setenv(passphraseEnv, write(t, []byte("一二三四五六七八")))
		if err := Protect(path); err != nil {
			t.Fatal(err)
		}
		t.Setenv(passphraseEnv, write(t, []byte(passphrase)))
		if got, err := Public(path); !public.Equal(got) {
			t.Errorf("no public key: %v", err)
		}
		if got, err := OpenEd25519(path); key.Equal(got) != isRight {
			t.Errorf("%q: %v", passphrase, err)
		}
	}
}

func TestAgentSignsUntilItIsLocked(t *testing.T) {
	t.Chdir(t.TempDir()) // a socket's path must be short
	t.Setenv("SSH_AUTH_SOCK", "agent")
	public, private, _ := ed25519.GenerateKey(nil)
	keyring := agent.NewKeyring()
	listener, err := net.Listen("unix", "agent")
	if err := errors.Join(err, keyring.Add(agent.AddedKey{PrivateKey: private})); err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			_ = agent.ServeAgent(keyring, conn)
		}
	}()
	line, _ := ssh.NewPublicKey(public)
	key, err := OpenEd25519(write(t, ssh.MarshalAuthorizedKey(line)))
	if err != nil {
		t.Fatal(err)
	}
	if signature, err := Sign(key, []byte("text")); !ed25519.Verify(public, []byte("text"), signature) {
		t.Errorf("no valid signature: %v", err)
	}
	_ = keyring.Lock(nil)
	if _, err := Sign(key, nil); err == nil {
		t.Error("a locked agent gives no error")
	}
	if _, err := Sign(key, make([]byte, 300<<10)); err == nil || !strings.Contains(err.Error(), "--draft FILE") {
		t.Errorf("a long text is refused with %v", err)
	}
}
