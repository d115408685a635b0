package shared

import (
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/access/keyfile"
	"github.com/risknet/risknet/internal/problem"
)

// ReadAuthority reads a CA from its two files.
func ReadAuthority(ca, caKey string) (*identity.Authority, error) {
	cert, err := os.ReadFile(ca)
	if err != nil {
		return nil, problem.Errorf("ca: %w; specify the network's CA certificate", err)
	}
	if _, err := os.Stat(caKey); err != nil {
		return nil, problem.Errorf("ca-key: %w; specify the CA's private key, which the network's founder holds", err)
	}
	key, err := keyfile.Open(caKey)
	if err != nil {
		return nil, fmt.Errorf("ca-key: %w", err)
	}
	authority, err := identity.AuthorityOf(cert, key)
	if err != nil {
		return nil, problem.Errorf("%w (--ca %s, --ca-key %s); specify the network's CA certificate and its matching private key", err, ca, caKey)
	}
	return authority, nil
}

// SaveCertificateCopy saves a copy of a certificate. On failure it only prints a warning, so that a CA on a
// read-only disk can still issue certificates.
func SaveCertificateCopy(cmd *cobra.Command, caFile string, pemData []byte) {
	cert, err := parseCertificate(pemData)
	if err == nil {
		err = identity.SaveIssued(caFile, cert)
	}
	if err != nil {
		cli.Note(cmd, "warning: failed to save a copy of this certificate: %v; keep a copy yourself, because you need it to revoke the certificate when its holder leaves", err)
	}
}

// IssuedCertificate is a certificate read from identity.IssuedDir.
type IssuedCertificate struct {
	identity.Identity
	identity.Fingerprint
	cert *x509.Certificate
}

// ReadCertificateCopies returns the certificates in identity.IssuedDir, or nil if the directory does not exist.
func ReadCertificateCopies(caFile string) ([]IssuedCertificate, error) {
	files, err := os.ReadDir(identity.IssuedDir(caFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var certs []IssuedCertificate
	for _, file := range files {
		if filepath.Ext(file.Name()) != ".pem" {
			continue
		}
		cert, err := ReadCertificate(filepath.Join(identity.IssuedDir(caFile), file.Name()))
		if err != nil {
			return nil, err
		}
		id, err := identity.FromCertificate(cert)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", file.Name(), err)
		}
		certs = append(certs, IssuedCertificate{id, identity.FingerprintOf(cert), cert})
	}
	return certs, nil
}

// FilterValidCertificates returns the certificates that nodes still accept. It drops certificates
// that are expired, revoked, or signed by a replaced CA.
func FilterValidCertificates(cmd *cobra.Command, c *client.Client, certs []IssuedCertificate) ([]IssuedCertificate, error) {
	tlsConfig, err := c.Profile().TLS()
	if err != nil || len(certs) == 0 {
		return nil, err
	}
	revoked, err := c.Revocations(cmd.Context())
	if err != nil {
		return nil, err
	}
	revokedKeys := map[identity.Fingerprint]bool{}
	for _, r := range revoked {
		if len(r.Fingerprint) == len(identity.Fingerprint{}) {
			revokedKeys[identity.Fingerprint(r.Fingerprint)] = true
		}
	}
	return slices.DeleteFunc(certs, func(issued IssuedCertificate) bool {
		_, err := issued.cert.Verify(x509.VerifyOptions{
			Roots:     tlsConfig.RootCAs,
			KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny},
		})
		return revokedKeys[issued.Fingerprint] || err != nil
	}), nil
}

func ReadCertificate(file string) (*x509.Certificate, error) {
	pemData, err := os.ReadFile(file)
	if err != nil {
		return nil, problem.Errorf("%w; specify a PEM file", err)
	}
	cert, err := parseCertificate(pemData)
	if err != nil {
		return nil, fmt.Errorf("%s %w", file, err)
	}
	return cert, nil
}

func parseCertificate(pemData []byte) (*x509.Certificate, error) {
	block, _ := pem.Decode(pemData)
	if block == nil || block.Type != "CERTIFICATE" {
		return nil, problem.Errorf("contains no PEM certificate; check the file name")
	}
	return x509.ParseCertificate(block.Bytes)
}

// CertificateHolderNames returns the roles and names in the certificates, without the institution.
func CertificateHolderNames(list []IssuedCertificate) string {
	var names []string
	for _, one := range list {
		names = append(names, one.Role+" "+one.Name)
	}
	slices.Sort(names)
	return strings.Join(slices.Compact(names), ", ")
}
