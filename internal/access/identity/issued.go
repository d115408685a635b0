package identity

import (
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/risknet/risknet/internal/sys/durable"
)

// IssuedDir returns the directory, next to the CA certificate, that holds a copy of every issued
// certificate. The copies are needed to revoke a certificate after its holder has left.
func IssuedDir(caFile string) string { return filepath.Join(filepath.Dir(caFile), "issued") }

// SaveIssued writes a copy of a certificate into [IssuedDir].
func SaveIssued(caFile string, cert *x509.Certificate) error {
	dir := IssuedDir(caFile)
	id, err := FromCertificate(cert)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	// The first line lets people search the copies by name and date.
	content := fmt.Appendf(nil, "%s until %s\n", id, cert.NotAfter.UTC().Format(time.DateOnly))
	content = append(content, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert.Raw})...)
	return durable.ReplaceFile(filepath.Join(dir, fmt.Sprintf("%x.pem", FingerprintOf(cert))), content)
}
