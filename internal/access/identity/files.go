package identity

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"
	"time"

	"github.com/risknet/risknet/internal/problem"
)

// Files holds the paths of the PEM files for a certificate, its key, and the trusted CAs. The files
// may be replaced while a program uses them.
type Files struct {
	CA, Certificate, Key string
	// ProgramCAs is the optional file with the CAs that the institution uses for its own client
	// programs.
	ProgramCAs string
	// Prefix is prepended to setting names such as "ca" and "key" in errors.
	Prefix string
}

// Bundle is the parsed content of all [Files].
type Bundle struct {
	CAs         *x509.CertPool
	Certificate tls.Certificate

	programCAs *programCAs    // nil if Files.ProgramCAs is empty
	allCAs     *x509.CertPool // CAs plus programCAs
	versions   [4]fileVersion
}

type fileVersion struct {
	modified time.Time
	size     int64
}

func (f *Files) versions() (versions [4]fileVersion) {
	for i, file := range []string{f.CA, f.Certificate, f.Key, f.ProgramCAs} {
		if info, err := os.Stat(file); err == nil {
			versions[i] = fileVersion{info.ModTime(), info.Size()}
		}
	}
	return versions
}

// Changed reports whether any of the files has been replaced since the given bundle was read.
func (f *Files) Changed(since *Bundle) bool { return f.versions() != since.versions }

// Read reads all files. An error includes the name of the bad file.
func (f *Files) Read() (*Bundle, error) {
	b := &Bundle{CAs: x509.NewCertPool(), versions: f.versions()} // stat first, so that a change during the read is noticed
	ca, err := os.ReadFile(f.CA)
	if err != nil {
		return nil, problem.Errorf("%sca: %w; specify the network's CA certificate", f.Prefix, err)
	}
	if !b.CAs.AppendCertsFromPEM(ca) {
		return nil, problem.Errorf("%sca: %s contains no PEM certificate; specify the network's CA certificate", f.Prefix, f.CA)
	}
	if b.Certificate, err = f.ReadPair(); err != nil {
		return nil, err
	}
	return b, f.loadProgramCAs(b, ca)
}

func (f *Files) loadProgramCAs(b *Bundle, ca []byte) error {
	b.allCAs = b.CAs
	if f.ProgramCAs == "" {
		return nil
	}
	networkCAs, err := parseCertificates(ca)
	if err == nil {
		b.programCAs, err = readProgramCAs(f.ProgramCAs, networkCAs)
	}
	if err != nil {
		return fmt.Errorf("%sprograms: %w", f.Prefix, err)
	}
	b.allCAs = b.CAs.Clone()
	for _, programCA := range b.programCAs.cas {
		b.allCAs.AddCert(programCA)
	}
	return nil
}

// ReadPair reads the certificate and its key, and verifies that they belong together.
func (f *Files) ReadPair() (tls.Certificate, error) {
	cert, err := os.ReadFile(f.Certificate)
	if err != nil {
		return tls.Certificate{}, problem.Errorf("%scertificate: %w; specify the certificate's PEM file", f.Prefix, err)
	}
	key, err := os.ReadFile(f.Key)
	if err != nil {
		return tls.Certificate{}, problem.Errorf("%skey: %w; specify the PEM file with the certificate's key", f.Prefix, err)
	}
	pair, err := tls.X509KeyPair(cert, key)
	if err != nil {
		return tls.Certificate{}, f.diagnoseKeyPair(cert, key)
	}
	if err := validateKey(pair.Leaf.PublicKey); err != nil {
		return tls.Certificate{}, problem.Errorf("%scertificate: %s %w", f.Prefix, f.Certificate, err)
	}
	return pair, nil
}

// diagnoseKeyPair returns a helpful error for a certificate and key that tls.X509KeyPair has
// refused.
func (f *Files) diagnoseKeyPair(cert, key []byte) error {
	if _, err := parseCertificates(cert); isUnsupportedCurve(err) {
		return problem.Errorf("%scertificate: %s %w", f.Prefix, f.Certificate, errUnsupportedKey)
	} else if err != nil {
		return problem.Errorf("%scertificate: %s does not contain a complete PEM certificate; specify the right file, or copy it again", f.Prefix, f.Certificate)
	}
	switch {
	case bytes.Contains(key, []byte("ENCRYPTED")): // in the BEGIN line, or in a PEM header in older formats
		return problem.Errorf("%skey: %s is encrypted, but passphrases are not supported; create an unencrypted copy with: openssl pkey -in %s -out NEW", f.Prefix, f.Key, f.Key)
	case !bytes.Contains(key, []byte("PRIVATE KEY-----")):
		return problem.Errorf("%skey: %s contains no PEM private key; specify the key for the certificate %s", f.Prefix, f.Key, f.Certificate)
	}
	return problem.Errorf("%skey: %s is not the key of the certificate %s; specify a matching certificate and key", f.Prefix, f.Key, f.Certificate)
}
