package identity

import (
	"crypto/x509"
	"encoding/pem"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestIsName(t *testing.T) {
	for name, want := range map[string]bool{
		"member-1": true, "acme_pay.2": true, "合利宝": true, "合利宝支付（北京）": true, "Société-Générale": true, ".": true,
		"": false, "a/hub": false, "a b": false, "a\u200bb": false, "a\x1b[2A": false, "a\xff": false, "Socie\u0301te\u0301": false, "a%2fhub": false,
	} {
		if IsName(name) != want {
			t.Errorf("IsName(%q) = %t", name, !want)
		}
	}
}

func TestCertificateHasASCIIHostName(t *testing.T) {
	ca, err := NewAuthority("net", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	id := Identity{Network: "net", Institution: "合利宝", Role: RoleNode, Name: "n1"}
	if got := id.String(); got != "risknet://net/合利宝/node/n1" {
		t.Errorf("got String() = %s, want the unescaped URI", got)
	}
	text, _, err := ca.Issue(id, []string{"节点.中国", "hub_1.example"}, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	block, _ := pem.Decode(text)
	cert, err := x509.ParseCertificate(block.Bytes)
	if err != nil {
		t.Fatal(err)
	}
	if got, err := FromCertificate(cert); err != nil || got != id || !slices.Equal(cert.DNSNames, []string{"xn--3px729a.xn--fiqs8s", "hub_1.example"}) {
		t.Errorf("the certificate has the identity %+v and the hosts %q, %v", got, cert.DNSNames, err)
	}
	if _, _, err := ca.Issue(id, []string{"节点 .中国"}, time.Now()); err == nil {
		t.Error("Issue accepted a host name with a space")
	}
}

func TestCertificateHasIdentity(t *testing.T) {
	want := Identity{Network: "net", Institution: "member", Role: RoleNode, Name: "n1"}
	if got := newNetwork(t).credentials("n1").Identity; got != want {
		t.Errorf("the certificate has the identity %+v, want %+v", got, want)
	}
}

// During a CA rotation, the CA file contains both certificates.
func TestLoadAuthorityPicksCertificateForKey(t *testing.T) {
	old, next, other := newNetwork(t).ca, newNetwork(t).ca, newNetwork(t).ca
	bundle := append(old.CertificatePEM(), next.CertificatePEM()...)
	for _, ca := range []*Authority{old, next} {
		key, err := ca.KeyPEM()
		if err != nil {
			t.Fatal(err)
		}
		if got, err := LoadAuthority(bundle, key); err != nil || !got.cert.Equal(ca.cert) {
			t.Errorf("got %+v, %v; want the CA that matches the key", got, err)
		}
	}
	key, err := other.KeyPEM()
	if err != nil {
		t.Fatal(err)
	}
	if _, err := LoadAuthority(bundle, key); err == nil || !strings.Contains(err.Error(), "the key does not match") {
		t.Errorf("the key of another CA: got %v, want a mismatch error", err)
	}
}
