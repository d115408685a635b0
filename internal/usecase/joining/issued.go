package joining

import (
	"crypto/x509"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/risknet/risknet/internal/sys/durable"
	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/risk"
)

// IssuedDir returns the directory, next to the CA certificate, that holds a copy of every issued
// certificate. The copies are needed to revoke an institution's certificates when it leaves the
// network.
func IssuedDir(caFile string) string { return filepath.Join(filepath.Dir(caFile), "issued") }

// SaveIssued writes a copy of a certificate into [IssuedDir].
func SaveIssued(caFile string, cert *x509.Certificate) error {
	dir := IssuedDir(caFile)
	id, err := node.IdentityOf(cert)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	// The first line lets people search the copies by name and date.
	content := append([]byte(fmt.Sprintf("%s until %s\n", id, cert.NotAfter.UTC().Format(time.DateOnly))), PEM(cert)...)
	return durable.ReplaceFile(filepath.Join(dir, risk.Hash(node.FingerprintOf(cert)).String()+".pem"), content)
}
