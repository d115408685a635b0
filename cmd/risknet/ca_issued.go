package main

import (
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/durable"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/risk"
)

// issuedDir returns the directory, next to the CA certificate, that holds a copy of every issued
// certificate. The copies are needed to revoke an institution's certificates when it leaves the
// network.
func issuedDir(caFile string) string { return filepath.Join(filepath.Dir(caFile), "issued") }

// saveCertificateCopy saves a copy of a certificate. On failure it only prints a warning, so that a CA on a
// read-only disk can still issue certificates.
func saveCertificateCopy(cmd *cobra.Command, caFile string, pemData []byte) {
	err := writeCertificateCopy(issuedDir(caFile), pemData)
	if err != nil {
		note(cmd, "warning: failed to save a copy of this certificate: %v; keep a copy yourself, because you need it to revoke the certificate when its holder leaves", err)
	}
}

func writeCertificateCopy(dir string, pemData []byte) error {
	cert, err := parseCertificate(pemData)
	if err != nil {
		return err
	}
	id, err := node.IdentityOf(cert)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	// The first line lets people search the copies by name and date.
	content := append([]byte(fmt.Sprintf("%s until %s\n", id, cert.NotAfter.UTC().Format(time.DateOnly))), pemData...)
	return durable.ReplaceFile(filepath.Join(dir, risk.Hash(node.FingerprintOf(cert)).String()+".pem"), content)
}

// issuedCertificate is a certificate read from issuedDir.
type issuedCertificate struct {
	node.Identity
	node.Fingerprint
	cert *x509.Certificate
}

// readCertificateCopies returns the certificates in issuedDir, or nil if the directory does not exist.
func readCertificateCopies(caFile string) ([]issuedCertificate, error) {
	files, err := os.ReadDir(issuedDir(caFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var certs []issuedCertificate
	for _, file := range files {
		if filepath.Ext(file.Name()) != ".pem" {
			continue
		}
		cert, err := readCertificate(filepath.Join(issuedDir(caFile), file.Name()))
		if err != nil {
			return nil, err
		}
		id, err := node.IdentityOf(cert)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", file.Name(), err)
		}
		certs = append(certs, issuedCertificate{id, node.FingerprintOf(cert), cert})
	}
	return certs, nil
}

// filterValidCertificates returns the certificates that nodes still accept. It drops certificates
// that are expired, revoked, or signed by a replaced CA.
func filterValidCertificates(cmd *cobra.Command, c *client.Client, certs []issuedCertificate) ([]issuedCertificate, error) {
	tlsConfig, err := c.Profile().TLS()
	if err != nil || len(certs) == 0 {
		return nil, err
	}
	revoked, err := c.Revocations(cmd.Context())
	if err != nil {
		return nil, err
	}
	revokedKeys := map[node.Fingerprint]bool{}
	for _, r := range revoked {
		if len(r.Fingerprint) == len(node.Fingerprint{}) {
			revokedKeys[node.Fingerprint(r.Fingerprint)] = true
		}
	}
	return slices.DeleteFunc(certs, func(issued issuedCertificate) bool {
		_, err := issued.cert.Verify(x509.VerifyOptions{Roots: tlsConfig.RootCAs, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}})
		return revokedKeys[issued.Fingerprint] || err != nil
	}), nil
}

func readCertificate(file string) (*x509.Certificate, error) {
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
