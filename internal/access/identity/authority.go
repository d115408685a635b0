package identity

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"math/big"
	"net"
	"net/url"
	"strings"
	"time"
	"unicode/utf8"

	"golang.org/x/net/idna"

	"github.com/risknet/risknet/internal/problem"
)

// Authority is a network's certificate authority (CA). The founder of the network creates it once, and
// needs it again only to issue certificates.
type Authority struct {
	cert *x509.Certificate
	key  crypto.Signer
}

// NewAuthority makes a CA for a network.
func NewAuthority(network string, now time.Time) (*Authority, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	template := &x509.Certificate{
		SerialNumber:          newSerial(),
		Subject:               pkix.Name{CommonName: network + " CA", Organization: []string{network}},
		NotBefore:             now.Add(-time.Hour),
		NotAfter:              now.AddDate(10, 0, 0),
		KeyUsage:              x509.KeyUsageCertSign | x509.KeyUsageCRLSign,
		BasicConstraintsValid: true,
		IsCA:                  true,
		MaxPathLenZero:        true,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return nil, err
	}
	cert, err := x509.ParseCertificate(der)
	return &Authority{cert: cert, key: key}, err
}

func newSerial() *big.Int {
	n, _ := rand.Int(rand.Reader, new(big.Int).Lsh(big.NewInt(1), 120)) // never fails since Go 1.24
	return n
}

// Issue creates a key and its certificate, both as PEM. hosts lists the names and addresses at
// which the holder listens, and is empty for a client.
func (a *Authority) Issue(id Identity, hosts []string, now time.Time) (certPEM, keyPEM []byte, err error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, nil, err
	}
	if certPEM, err = a.Certify(key.Public(), id, hosts, now); err != nil {
		return nil, nil, err
	}
	keyPEM, err = KeyPEM(key)
	return certPEM, keyPEM, err
}

// Certify returns a certificate (PEM) for a public key. The private key stays with its holder.
func (a *Authority) Certify(public crypto.PublicKey, id Identity, hosts []string, now time.Time) ([]byte, error) {
	template := &x509.Certificate{
		SerialNumber: newSerial(),
		Subject:      pkix.Name{CommonName: id.Name, Organization: []string{id.Institution}},
		NotBefore:    now.Add(-time.Hour),
		NotAfter:     now.AddDate(1, 0, 0),
		KeyUsage:     x509.KeyUsageDigitalSignature,
		ExtKeyUsage:  []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
		URIs:         []*url.URL{id.URI()},
	}
	if len(hosts) > 0 {
		template.ExtKeyUsage = append(template.ExtKeyUsage, x509.ExtKeyUsageServerAuth)
	}
	for _, host := range hosts {
		if ip := net.ParseIP(host); ip != nil {
			template.IPAddresses = append(template.IPAddresses, ip)
			continue
		}
		name, err := dnsName(host)
		if err != nil {
			return nil, fmt.Errorf("host: %q: %w", host, err)
		}
		template.DNSNames = append(template.DNSNames, name)
	}
	der, err := x509.CreateCertificate(rand.Reader, template, a.cert, public, a.key)
	return pemBlock(pemCertificate, der), err
}

// dnsName converts a host name to the ASCII form used in DNS and certificates. For example,
// 节点.中国 becomes xn--3px729a.xn--fiqs8s.
func dnsName(host string) (string, error) {
	if !strings.ContainsFunc(host, func(r rune) bool { return r >= utf8.RuneSelf }) {
		return host, nil
	}
	return idna.Lookup.ToASCII(host)
}

// Network returns the name of the authority's network.
func (a *Authority) Network() string { return strings.Join(a.cert.Subject.Organization, " ") }

// CertificatePEM returns the CA certificate, which everybody in the network trusts.
func (a *Authority) CertificatePEM() []byte { return pemBlock(pemCertificate, a.cert.Raw) }

// KeyPEM returns the authority's private key.
func (a *Authority) KeyPEM() ([]byte, error) { return KeyPEM(a.key) }

// LoadAuthority parses the output of CertificatePEM and KeyPEM. During a CA rotation, certPEM may
// contain both the old and the new certificate. LoadAuthority uses the one that matches the key.
func LoadAuthority(certPEM, keyPEM []byte) (*Authority, error) {
	certs, err := parseCertificates(certPEM)
	if err != nil {
		return nil, fmt.Errorf("CA certificate: %w", err)
	}
	key, err := parseKey(keyPEM)
	if err != nil {
		return nil, fmt.Errorf("CA key: %w", err)
	}
	signer, ok := key.(crypto.Signer)
	if !ok {
		return nil, problem.Errorf("CA key: not an ECDSA key")
	}
	return matchAuthority(certs, signer)
}

// AuthorityOf is like LoadAuthority, for a key that may be a [crypto.MessageSigner].
func AuthorityOf(certPEM []byte, signer crypto.Signer) (*Authority, error) {
	certs, err := parseCertificates(certPEM)
	if err != nil {
		return nil, fmt.Errorf("CA certificate: %w", err)
	}
	return matchAuthority(certs, signer)
}

func matchAuthority(certs []*x509.Certificate, signer crypto.Signer) (*Authority, error) {
	public, ok := signer.Public().(*ecdsa.PublicKey)
	if !ok {
		return nil, problem.Errorf("CA key: not an ECDSA key")
	}
	for _, cert := range certs {
		if public.Equal(cert.PublicKey) {
			return &Authority{cert: cert, key: signer}, nil
		}
	}
	return nil, problem.Errorf("CA key: the key does not match the CA certificate")
}

func parseCertificates(text []byte) (certs []*x509.Certificate, err error) {
	for {
		var block *pem.Block
		if block, text = pem.Decode(text); block == nil {
			break
		}
		if block.Type != pemCertificate { // the key may be in the same file
			continue
		}
		cert, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil, err
		}
		certs = append(certs, cert)
	}
	if len(certs) == 0 {
		return nil, problem.Errorf("not a PEM certificate")
	}
	return certs, nil
}
