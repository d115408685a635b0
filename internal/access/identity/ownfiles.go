package identity

import (
	"crypto/tls"
	"fmt"
	"sync"
	"time"

	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
)

// CertificateEndedInChinese is the Chinese text of a [CertificateError] for an expired certificate.
const CertificateEndedInChinese = "配置文件中的证书已过期：请向清算机构申请新证书，并替换原证书和私钥"

// CertificateError reports that the client's own certificate has expired or expires soon. Nodes
// refuse expired certificates.
type CertificateError struct {
	File       string
	EndsAt     time.Time
	HasExpired bool
}

func (e *CertificateError) Error() string {
	expiry := e.EndsAt.UTC().Format(time.RFC3339)
	if e.HasExpired {
		return fmt.Sprintf("profile: certificate: %s ended at %s, so all nodes refuse it; ask the hub for a new certificate (risknet ca request) and replace the old one", e.File, expiry)
	}
	return fmt.Sprintf("profile: certificate: %s ends at %s; ask the hub for a new certificate before then (risknet ca request)", e.File, expiry)
}

// Chinese returns the Chinese text.
func (e *CertificateError) Chinese() string {
	if e.HasExpired {
		return CertificateEndedInChinese
	}
	return i18n.Textf("the profile's certificate expires on %s; ask the hub for a new certificate", e.EndsAt.UTC().Format(time.DateOnly)).Chinese()
}

// ClientTLSFiles holds a long-running client's own certificate, key and trusted CAs, and reloads them
// when the files change.
type ClientTLSFiles struct {
	Files

	mu          sync.Mutex
	current     *Bundle
	reloadError error // why the last reload failed, or nil
}

// OpenOwnFiles reads a client's own TLS files. An error includes the name of the bad file.
func OpenOwnFiles(files Files) (*ClientTLSFiles, error) {
	b, err := files.Read()
	if err != nil {
		return nil, err
	}
	return &ClientTLSFiles{Files: files, current: b}, nil
}

// Current returns the content of the files, reloading them if they have changed. It keeps the
// previous content while the new files are unusable, for example because the certificate has been
// replaced but its key has not.
func (f *ClientTLSFiles) Current() *Bundle {
	f.mu.Lock()
	defer f.mu.Unlock()
	if !f.Changed(f.current) {
		f.reloadError = nil
		return f.current
	}
	b, err := f.Read()
	if err == nil && !isSameCaller(&b.Certificate, &f.current.Certificate) {
		err = problem.Errorf("profile: certificate: %s now contains a certificate for a different identity; restart the program to use the new certificate", f.Certificate)
	}
	if f.reloadError = err; err == nil {
		f.current = b
	}
	return f.current
}

// GetCertificate returns the certificate for a handshake, or an error if the certificate has expired.
func (f *ClientTLSFiles) GetCertificate(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
	b := f.Current()
	if expiry := b.Certificate.Leaf.NotAfter; !time.Now().Before(expiry) {
		f.mu.Lock()
		defer f.mu.Unlock()
		if f.reloadError != nil {
			return nil, f.reloadError
		}
		return nil, &CertificateError{File: f.Certificate, EndsAt: expiry, HasExpired: true}
	}
	return &b.Certificate, nil
}

// isSameCaller reports whether two certificates have the same network, institution and role.
func isSameCaller(a, b *tls.Certificate) bool {
	first, _ := FromCertificate(a.Leaf)
	second, _ := FromCertificate(b.Leaf)
	first.Name = second.Name // the name may change
	return first == second
}
