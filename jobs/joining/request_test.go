package joining

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"strings"
	"testing"
	"time"

	"golang.org/x/text/width"

	"github.com/risknet/risknet/internal/access/identity"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

var firstWish = Wish{Kind: NewInstitution, Institution: "甲支付（上海）", Raft: "N4.example:1", API: "[2001:db8::1]:2", HTTP: "n4.example:3"}

func certified(t testing.TB, ca *identity.Authority) *Request {
	r := must(Applicant(t.TempDir()).Request(firstWish, Credentials{}))
	if err := r.Certify(ca, must(r.Grants("net", Terms{"acme", "acme-1", "member"}))); err != nil {
		t.Fatal(err)
	}
	return r
}

func newCA() *identity.Authority { return must(identity.NewAuthority("net", time.Now())) }

func TestOnlyItsOwnCertificatesFitARequest(t *testing.T) {
	ca := newCA()
	r, other := certified(t, ca), certified(t, ca)
	if err := r.verifyCertificates(ca.CertificatePEM()); err != nil {
		t.Fatal(err)
	}
	if r.verifyCertificates(newCA().CertificatePEM()) == nil {
		t.Error("another CA was accepted")
	}
	own := r.Certificates
	for _, mixed := range [][]*x509.Certificate{other.Certificates, own[:2], {own[0], own[2], own[1]}, {own[0], own[1], other.Certificates[2]}} {
		if r.Certificates = mixed; r.verifyCertificates(ca.CertificatePEM()) == nil {
			t.Error("wrong certificates were accepted")
		}
	}
}

func TestLaterRequestNeedsACurrentCertificate(t *testing.T) {
	ca := newCA()
	issue := func(ca *identity.Authority, at time.Time) tls.Certificate {
		certificate, key, _ := ca.Issue(identity.Identity{Network: "net", Institution: "acme", Role: "member", Name: "li"}, nil, at)
		return must(tls.X509KeyPair(certificate, key))
	}
	good, borrowed := issue(ca, time.Now()), issue(ca, time.Now())
	borrowed.Leaf = good.Leaf
	for name, signer := range map[string]tls.Certificate{
		"good": good, "borrowed": borrowed, "expired": issue(ca, time.Now().AddDate(-2, 0, 0)), "foreign": issue(newCA(), time.Now()),
	} {
		r, err := Applicant(t.TempDir()).Request(Wish{Kind: NewProgram, Institution: "acme", Program: "cases"}, Credentials{Signer: &signer})
		if err == nil {
			err = r.VerifySigner(ca.CertificatePEM())
		}
		if (err == nil) != (name == "good") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestFingerprintSurvivesMailAndTyping(t *testing.T) {
	r := certified(t, newCA())
	mailed := must(ParseRequest([]byte("Dear hub,\r\n" + strings.ReplaceAll(string(r.Text()), "\n", "\r\n") + "Regards")))
	typed := width.Widen.String(strings.ReplaceAll(string(r.Fingerprint()), "-", " "))
	if err := mailed.Fingerprint().Verify(typed); err != nil {
		t.Error(err)
	}
	for _, wrong := range []string{"", string(r.Fingerprint()[:34]), string(fingerprintOf(nil))} {
		if err := r.Fingerprint().Verify(wrong); err == nil || strings.Contains(err.Error(), string(r.Fingerprint()[:9])) {
			t.Errorf("%q: %v", wrong, err)
		}
	}
}

func FuzzParseRequest(f *testing.F) {
	f.Add(must(json.Marshal(certified(f, newCA()).requestBody)))
	f.Add([]byte(`{"kind":"renewal"}`))
	f.Fuzz(func(t *testing.T, body []byte) {
		r, err := ParseRequest((&Request{raw: must(json.Marshal(signedRequest{Body: body}))}).Text())
		if err != nil {
			return
		}
		for _, grant := range must(r.Grants("net", Terms{"chosen", "n", "member"})) {
			if r.Kind != NewInstitution || grant.Institution != "chosen" {
				t.Errorf("a request without a signature gets %v", grant)
			}
		}
	})
}
