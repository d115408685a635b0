package identity

import (
	"crypto"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/pem"
	"fmt"
	"os"
	"strings"

	"github.com/risknet/risknet/internal/problem"
)

// Request is a parsed certificate signing request. The institution, role and name come from the
// subject's O, OU and CN, so that openssl can create requests too. Missing parts are empty.
type Request struct {
	Institution, Role, Name string
	Key                     crypto.PublicKey
	Fingerprint             Fingerprint
}

// NewRequest returns a PKCS#10 request in PEM.
func NewRequest(id Identity, key crypto.Signer) ([]byte, error) {
	subject := pkix.Name{CommonName: id.Name, Organization: []string{id.Institution}, OrganizationalUnit: []string{id.Role}}
	der, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{Subject: subject}, key)
	return pemBlock(pemRequest, der), err
}

const (
	pemRequest    = "CERTIFICATE REQUEST"
	pemRequestOld = "NEW CERTIFICATE REQUEST" // as Java's keytool writes it
)

// oidSubjectKeyID identifies the only extension allowed in a request. This extension is safe,
// because it grants no rights.
var oidSubjectKeyID = asn1.ObjectIdentifier{2, 5, 29, 14}

// ParseRequest parses a request and verifies its signature. It refuses any extension other than
// the Subject Key Identifier, so that nobody approves an extension by accident. Its errors are
// meant to follow a file name.
func ParseRequest(text []byte) (*Request, error) {
	block, _ := pem.Decode(text)
	switch {
	case block != nil && strings.HasSuffix(block.Type, pemPrivateKey):
		return nil, problem.Errorf("contains a private key, which must never be shared; create a new key and send only its request")
	case block == nil || block.Type != pemRequest && block.Type != pemRequestOld:
		return nil, problem.Errorf("contains no PEM certificate request; create one with: risknet ca request")
	}
	csr, err := x509.ParseCertificateRequest(block.Bytes)
	if isUnsupportedCurve(err) {
		return nil, errUnsupportedKey
	}
	if err != nil {
		return nil, problem.Errorf("contains a malformed certificate request; copy the file again")
	}
	if err := validateNewKey(csr.PublicKey); err != nil {
		return nil, err
	}
	if err := csr.CheckSignature(); err != nil {
		return nil, problem.Errorf("has a signature that does not match its public key; create the request again with: risknet ca request")
	}
	for _, extension := range csr.Extensions {
		if !extension.Id.Equal(oidSubjectKeyID) {
			return nil, problem.Errorf("asks for the extension %s (such as alternative names or CA rights), which is not allowed; create the request without it", extension.Id)
		}
	}
	r := &Request{Name: csr.Subject.CommonName, Key: csr.PublicKey, Fingerprint: sha256.Sum256(csr.RawSubjectPublicKeyInfo)}
	if r.Institution, err = singleValue("organization (O)", csr.Subject.Organization); err != nil {
		return nil, err
	}
	r.Role, err = singleValue("role (organizational unit, OU)", csr.Subject.OrganizationalUnit)
	return r, err
}

func singleValue(attribute string, values []string) (string, error) {
	if len(values) > 1 {
		return "", problem.Errorf("contains more than one %s: %q; specify only one", attribute, values)
	}
	return strings.Join(values, ""), nil
}

// LoadKey reads the private key of a certificate, in any of the forms that openssl writes.
func LoadKey(path string) (crypto.Signer, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, problem.Errorf("%w; specify a PEM file with a private key", err)
	}
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		key, err := x509.ParsePKCS8PrivateKey(block.Bytes)
		if signer, ok := key.(crypto.Signer); ok {
			return signer, nil
		}
		if isUnsupportedCurve(err) {
			return nil, fmt.Errorf("%s %w", path, errUnsupportedKey)
		}
		if key, err := x509.ParseECPrivateKey(block.Bytes); err == nil {
			return key, nil
		} else if isUnsupportedCurve(err) {
			return nil, fmt.Errorf("%s %w", path, errUnsupportedKey)
		}
		if key, err := x509.ParsePKCS1PrivateKey(block.Bytes); err == nil {
			return key, nil
		}
	}
	return nil, problem.Errorf("%s contains no readable PEM private key; if the key is encrypted, create an unencrypted copy with: openssl pkey -in %s -out NEW", path, path)
}
