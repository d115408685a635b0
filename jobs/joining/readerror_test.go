package joining

import (
	"crypto/x509"
	"os"
	"path/filepath"
	"testing"

	"github.com/risknet/risknet/internal/testkit/unreadable"
)

func TestReadErrorKeepsARenewedCertificate(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "tls.pem")
	if err := os.WriteFile(path, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	restore := unreadable.File(t, path)
	if err := new(Welcome).writeCertificate(dir, &x509.Certificate{}); err == nil {
		t.Error("the read error was ignored")
	}
	restore()
}
