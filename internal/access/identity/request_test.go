package identity

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"strings"
	"testing"
)

func newRequest(t testing.TB, template *x509.CertificateRequest) []byte {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	der, err := x509.CreateCertificateRequest(rand.Reader, template, key)
	if err != nil {
		t.Fatal(err)
	}
	return der
}

func TestParseRequest(t *testing.T) {
	subject := pkix.Name{CommonName: "till", Organization: []string{"acme"}, OrganizationalUnit: []string{RoleMember}}
	validRequest := newRequest(t, &x509.CertificateRequest{Subject: subject})
	twoInstitutions := subject
	twoInstitutions.Organization = []string{"acme", "hub"}
	for name, c := range map[string]struct {
		kind string
		der  []byte
		want string
	}{
		"a valid request":                     {pemRequest, validRequest, ""},
		"a request from keytool":              {pemRequestOld, validRequest, ""},
		"a request with a changed name":       {pemRequest, bytes.Replace(validRequest, []byte("till"), []byte("hub1"), 1), "has a signature that does not match its public key"},
		"a request for DNS names":             {pemRequest, newRequest(t, &x509.CertificateRequest{Subject: subject, DNSNames: []string{"n1"}}), "asks for the extension 2.5.29.17"},
		"a request for two institutions":      {pemRequest, newRequest(t, &x509.CertificateRequest{Subject: twoInstitutions}), "contains more than one organization"},
		"a truncated request":                 {pemRequest, validRequest[:40], "malformed certificate request"},
		"a private key in place of a request": {"EC PRIVATE KEY", validRequest, "contains a private key"},
	} {
		t.Run(name, func(t *testing.T) {
			got, err := ParseRequest(pemBlock(c.kind, c.der))
			if c.want != "" {
				if err == nil || !strings.Contains(err.Error(), c.want) {
					t.Errorf("got %v; want %q", err, c.want)
				}
				return
			}
			if err != nil || got.Institution != "acme" || got.Role != RoleMember || got.Name != "till" {
				t.Errorf("got %+v, %v", got, err)
			}
		})
	}
}

func FuzzRequest(f *testing.F) {
	f.Add(newRequest(f, &x509.CertificateRequest{Subject: pkix.Name{CommonName: "till"}}))
	f.Fuzz(func(t *testing.T, der []byte) {
		text := pem.EncodeToMemory(&pem.Block{Type: pemRequest, Bytes: der})
		if r, err := ParseRequest(text); err == nil && validateNewKey(r.Key) != nil {
			t.Errorf("a request with an unusable key of type %T was accepted", r.Key)
		}
	})
}
