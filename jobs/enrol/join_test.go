package enrol

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/risk"
)

func TestNodeJoins(t *testing.T) {
	hub := openInvitation(t, func(o *Offer) { o.Suffrage = risk.Voter })
	o := hub.joinOptions()
	result, err := Join(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	joined, err := hub.waitForEnd()
	if err != nil || !joined.Confirmed || joined.Node != result.Node {
		t.Fatalf("inviter: got %+v (%v), want the same node, confirmed", joined, err)
	}
	if want := (Terms{Name: "n6", Institution: "member-5", Suffrage: risk.Voter}); hub.registry.terms[0] != want || result.Terms != want {
		t.Errorf("registered as %+v, joined as %+v", hub.registry.terms[0], result.Terms)
	}
	cfg, err := config.Load(result.Config)
	if err != nil {
		t.Fatal(err)
	}
	if cfg.Name != "n6" || cfg.ID != (risk.ID{9}).String() || cfg.Network != (risk.Hash{7}).String() || cfg.Listen.Raft != o.Raft || cfg.Listen.HTTP != ":7003" {
		t.Errorf("configuration: %+v", cfg)
	}
	creds, err := node.LoadCredentials(cfg.TLS.CA, cfg.TLS.Certificate, cfg.TLS.Key)
	if want := (identity.Identity{Network: "testnet", Institution: "member-5", Role: identity.RoleNode, Name: "n6"}); err != nil || creds.Identity != want {
		t.Errorf("certificate: %+v (%v)", creds, err)
	}
	logKey, err := identity.LoadSigningKey(cfg.LogKey)
	if err != nil || !slices.Equal(logKey.Public().(ed25519.PublicKey), hub.registry.joinRequests[0].LogKey.Bytes[:]) {
		t.Errorf("the registered log key is not the one on disk (%v)", err)
	}
	tokens, err := node.LoadTokenKeys(cfg.TokenKeys)
	if err != nil || len(tokens) != 1 || tokens[0].Secret != [32]byte{4} {
		t.Errorf("token keys: %v (%v)", tokens, err)
	}
}

// An institution's name may contain Chinese characters and parentheses.
func TestNonASCIINamesAreAccepted(t *testing.T) {
	want := identity.Identity{Network: "testnet", Institution: "合利宝支付（北京）", Role: identity.RoleNode, Name: "上海-1"}
	hub := openInvitation(t, func(o *Offer) { o.Name, o.Institution, o.Inviter = want.Name, want.Institution, "清算中心" })
	result, err := Join(t.Context(), hub.joinOptions())
	if err != nil {
		t.Fatal(err)
	}
	cfg, err := config.Load(result.Config)
	if err != nil || cfg.Name != want.Name {
		t.Fatalf("configuration: %+v, %v", cfg, err)
	}
	if creds, err := node.LoadCredentials(cfg.TLS.CA, cfg.TLS.Certificate, cfg.TLS.Key); err != nil || creds.Identity != want {
		t.Errorf("certificate: %+v (%v)", creds, err)
	}
}

func TestJoinedFilesAreReadableOnlyByTheirOwner(t *testing.T) {
	defer syscall.Umask(syscall.Umask(0))
	hub := openInvitation(t, nil)
	o := hub.joinOptions()
	if _, err := Join(t.Context(), o); err != nil {
		t.Fatal(err)
	}
	var names []string
	err := filepath.WalkDir(o.Dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := entry.Info()
		want := fs.FileMode(0o600)
		if entry.IsDir() {
			want = 0o700
		}
		if err == nil && info.Mode().Perm() != want {
			t.Errorf("%s has mode %o", path, info.Mode().Perm())
		}
		names = append(names, entry.Name())
		return err
	})
	if want := []string{"n6", "ca.pem", "log.key", "node.yaml", "tls.key", "tls.pem", "token.keys"}; err != nil || !slices.Equal(names, want) {
		t.Errorf("wrote %v (%v), want %v", names, err, want)
	}
}

func TestWrongSecretIsReportedAndTheRightOneStillWorks(t *testing.T) {
	hub := openInvitation(t, nil)
	o := hub.joinOptions()
	o.Token.Secret[0] ^= 1
	if _, err := Join(t.Context(), o); err == nil || !strings.Contains(err.Error(), "belongs to another invitation") {
		t.Errorf("the wrong secret: %v", err)
	}
	checkNothingWritten(t, o.Dir)
	o.Token = hub.invitation.Token()
	if _, err := Join(t.Context(), o); err != nil {
		t.Errorf("joining with the right secret: %v", err)
	}
}

func TestFifthWrongAttemptEndsTheInvitation(t *testing.T) {
	hub := openInvitation(t, nil)
	wrong := hub.joinOptions()
	wrong.Token.Secret[31] ^= 1
	for range maxWrongAttempts {
		hub.checkIsOpen()
		if _, err := Join(t.Context(), wrong); err == nil {
			t.Fatal("a wrong secret got in")
		}
	}
	if _, err := hub.waitForEnd(); !errors.Is(err, ErrAttempts) {
		t.Errorf("ended with %v", err)
	}
	if _, err := Join(t.Context(), hub.joinOptions()); err == nil || hub.registry.count() != 0 {
		t.Errorf("the right token afterwards: %v, %d registered", err, hub.registry.count())
	}
}

func TestPortScannerDoesNotCountAsAnAttempt(t *testing.T) {
	hub := openInvitation(t, nil)
	for range 2 * maxWrongAttempts {
		conn, err := tls.Dial("tcp", hub.invitation.Token().Address, inviterTLS(hub.invitation.Token().CA))
		if err != nil {
			t.Fatal(err)
		}
		conn.Close()
	}
	if _, err := Join(t.Context(), hub.joinOptions()); err != nil {
		t.Error(err)
	}
}

func TestTokenWorksOnce(t *testing.T) {
	hub := openInvitation(t, nil)
	first, second := hub.joinOptions(), hub.joinOptions()
	if _, err := Join(t.Context(), first); err != nil {
		t.Fatal(err)
	}
	if _, err := hub.waitForEnd(); err != nil {
		t.Fatal(err)
	}
	if _, err := Join(t.Context(), second); err == nil || !strings.Contains(err.Error(), "was used") || hub.registry.count() != 1 {
		t.Errorf("the second: %v, %d registered", err, hub.registry.count())
	}
	checkNothingWritten(t, second.Dir)
}

func TestInvitationExpires(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began, listener := time.Now(), newMemoryListener()
		hub := openInvitation(t, func(o *Offer) { o.Listener, o.Advertise = listener, "127.0.0.1:1" })
		<-hub.done
		if open := time.Since(began); !errors.Is(hub.err, ErrExpired) || open != 10*time.Minute {
			t.Errorf("ended after %s with %v", open, hub.err)
		}
		o := hub.joinOptions()
		o.Dial = listener.dial
		if _, err := Join(t.Context(), o); err == nil || !strings.Contains(err.Error(), "expired") {
			// The joiner may still consider the token valid. It then dials, but the listener is closed.
			if err == nil || !strings.Contains(err.Error(), "cannot connect to") {
				t.Errorf("joined afterwards: %v", err)
			}
		}
	})
}

func TestApprovalAfterTheDeadlineAdmitsNobody(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		listener := newMemoryListener()
		hub := openInvitation(t, func(o *Offer) {
			o.Listener, o.Advertise = listener, "127.0.0.1:1"
			o.Approve = func(ctx context.Context, _ Request) error {
				<-ctx.Done() // the operator answers too late
				return nil
			}
		})
		o := hub.joinOptions()
		o.Dial = listener.dial
		if _, err := Join(t.Context(), o); err == nil {
			t.Error("joined")
		}
		<-hub.done
		if !errors.Is(hub.err, ErrExpired) || hub.registry.count() != 0 {
			t.Errorf("ended with %v, %d registered", hub.err, hub.registry.count())
		}
	})
}

func TestExpiredTokenIsRefusedByTheJoiner(t *testing.T) {
	hub := openInvitation(t, nil)
	o := hub.joinOptions()
	o.Token.Expires = time.Now().Add(-time.Minute)
	if _, err := Join(t.Context(), o); err == nil || !strings.Contains(err.Error(), "expired 1m0s ago") {
		t.Error(err)
	}
	hub.checkIsOpen()
}

func TestJoinerTrustsOnlyAnInviterOfTheRightCA(t *testing.T) {
	hub := openInvitation(t, nil)
	certificate := func(ca *identity.Authority, role string) tls.Certificate {
		cert, key, err := ca.Issue(identity.Identity{Network: "testnet", Institution: "hub", Role: role, Name: "n6"}, []string{"127.0.0.1"}, time.Now())
		if err != nil {
			t.Fatal(err)
		}
		pair, err := tls.X509KeyPair(append(cert, ca.CertificatePEM()...), key)
		if err != nil {
			t.Fatal(err)
		}
		return pair
	}
	foreignLeaf := certificate(newAuthority(t), RoleInviter) // its chain will claim the real CA as issuer
	block, _ := pem.Decode(hub.authority.CertificatePEM())
	foreignLeaf.Certificate[1] = block.Bytes
	for name, c := range map[string]struct {
		cert tls.Certificate
		want string
	}{
		"another authority":               {certificate(newAuthority(t), RoleInviter), "its CA does not match the token"},
		"a foreign leaf with the real CA": {foreignLeaf, "could not be verified as the inviter"},
		"a node of the network":           {certificate(hub.authority, identity.RoleNode), `has the role "node"`},
		"an inviter without the secret":   {certificate(hub.authority, RoleInviter), "does not know this token's secret"},
	} {
		t.Run(name, func(t *testing.T) {
			o := hub.joinOptions()
			o.Token.Address = startImpostor(t, c.cert)
			if _, err := Join(t.Context(), o); err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("%v, want %q", err, c.want)
			}
			checkNothingWritten(t, o.Dir)
		})
	}
}

func TestOversizedMessageIsRefused(t *testing.T) {
	hub := openInvitation(t, nil)
	manual := hub.newJoiner(hub.invitation.Token())
	if _, err := manual.conn.Write([]byte{0xff, 0xff, 0xff, 0xff, '{'}); err != nil {
		t.Fatal(err)
	}
	if got := manual.receiveError(); !strings.Contains(got, "the limit is 32768") {
		t.Errorf("got error %q, want one about the size limit", got)
	}
	if _, err := Join(t.Context(), hub.joinOptions()); err != nil {
		t.Errorf("afterwards: %v", err)
	}
}

// sendRequest builds a valid request, applies change if it is not nil, and sends the request.
func (manual *manualJoiner) sendRequest(template *x509.CertificateRequest, change func(*requestMessage)) {
	manual.t.Helper()
	csr, err := x509.CreateCertificateRequest(rand.Reader, template, manual.keys.tls)
	if err != nil {
		manual.t.Fatal(err)
	}
	r := &requestMessage{CSR: csr, LogKey: manual.keys.logPublic(), LogSignature: ed25519.Sign(manual.keys.log, logKeyProofText(csr)),
		Raft: manual.options.Raft, API: manual.options.API, HTTP: manual.options.HTTP}
	if change != nil {
		change(r)
	}
	manual.send(r)
}

func csrFor(name string) *x509.CertificateRequest {
	return &x509.CertificateRequest{Subject: pkix.Name{CommonName: name}}
}

func TestInvalidJoinRequestIsRefused(t *testing.T) {
	hubURI := (identity.Identity{Network: "testnet", Institution: "hub", Role: identity.RoleHub, Name: "n6"}).URI()
	withHost, withURI := csrFor("n6"), csrFor("n6")
	withHost.DNSNames, withURI.URIs = []string{"n1.example"}, append(withURI.URIs, hubURI)
	for name, c := range map[string]struct {
		csr    *x509.CertificateRequest
		change func(*requestMessage)
		want   string
	}{
		"another name":            {csrFor("n1"), nil, "csr: the certificate request must contain only"},
		"a host":                  {withHost, nil, "csr: the certificate request must contain only"},
		"an identity":             {withURI, nil, "csr: the certificate request must contain only"},
		"a corrupt request":       {csrFor("n6"), func(r *requestMessage) { r.CSR[len(r.CSR)-1] ^= 1 }, "csr: the certificate request is malformed"},
		"somebody else's log key": {csrFor("n6"), func(r *requestMessage) { r.LogKey = make([]byte, 32) }, "log_key: the request is not signed"},
		"an unspecified address":  {csrFor("n6"), func(r *requestMessage) { r.Raft = "0.0.0.0:7001" }, "raft: "},
		"one address twice":       {csrFor("n6"), func(r *requestMessage) { r.HTTP = r.API }, "three different addresses"},
	} {
		t.Run(name, func(t *testing.T) {
			hub := openInvitation(t, nil)
			manual := hub.authenticatedJoiner()
			manual.sendRequest(c.csr, c.change)
			if got := manual.receiveError(); !strings.Contains(got, c.want) {
				t.Errorf("got error %q, want %q", got, c.want)
			}
			if hub.registry.count() != 0 {
				t.Error("the node was registered despite its invalid request")
			}
		})
	}
}

func TestExistingDirectoryIsRefusedBeforeTheTokenIsUsed(t *testing.T) {
	hub := openInvitation(t, nil)
	o := hub.joinOptions()
	if err := os.MkdirAll(filepath.Join(o.Dir, "data"), 0o700); err != nil {
		t.Fatal(err)
	}
	if _, err := Join(t.Context(), o); err == nil || !strings.Contains(err.Error(), o.Dir+" exists") {
		t.Error(err)
	}
	hub.checkIsOpen()
	if _, err := Join(t.Context(), hub.joinOptions()); err != nil {
		t.Errorf("with another directory: %v", err)
	}
}

func TestRefusalByTheOperatorEndsTheInvitation(t *testing.T) {
	refusal := errors.New("given up")
	hub := openInvitation(t, func(o *Offer) { o.Approve = func(context.Context, Request) error { return refusal } })
	o := hub.joinOptions()
	if _, err := Join(t.Context(), o); err == nil || !strings.Contains(err.Error(), "did not approve this node") {
		t.Errorf("the joiner: %v", err)
	}
	if _, err := hub.waitForEnd(); !errors.Is(err, refusal) || hub.registry.count() != 0 {
		t.Errorf("the inviter: %v, %d registered", err, hub.registry.count())
	}
	checkNothingWritten(t, o.Dir)
}

func TestJoinerThatDisconnectsBeforeApprovalIsNotRecorded(t *testing.T) {
	var disconnected chan struct{}
	hub := openInvitation(t, func(o *Offer) {
		disconnected = make(chan struct{})
		o.Approve = func(context.Context, Request) error { <-disconnected; return nil }
	})
	manual := hub.authenticatedJoiner()
	manual.sendRequest(csrFor("n6"), nil)
	manual.conn.Close()
	close(disconnected)
	if err := <-hub.notices; !strings.Contains(err.Error(), "the joining node disconnected") || hub.registry.count() != 0 {
		t.Errorf("got notice %v and %d registered nodes, want a disconnect and none", err, hub.registry.count())
	}
	if _, err := Join(t.Context(), hub.joinOptions()); err != nil {
		t.Errorf("joining again: %v", err)
	}
}

func TestMissingConfirmationIsReported(t *testing.T) {
	hub := openInvitation(t, nil)
	manual := hub.authenticatedJoiner()
	manual.sendRequest(csrFor("n6"), nil)
	if err := expectStatus(manual.conn, statusApproved); err != nil {
		t.Fatal(err)
	}
	manual.send(&statusMessage{Word: statusReady})
	manual.conn.Close()
	joined, err := hub.waitForEnd()
	if err != nil || joined.Confirmed || hub.registry.count() != 1 {
		t.Errorf("%+v (%v), %d registered; want one that is not confirmed", joined, err, hub.registry.count())
	}
}

func TestFailedRegistrationIsReportedToBothSides(t *testing.T) {
	hub := openInvitation(t, nil)
	hub.registry.err = errors.New("no leader")
	o := hub.joinOptions()
	if _, err := Join(t.Context(), o); err == nil || !strings.Contains(err.Error(), "no leader") || !strings.Contains(err.Error(), "--replace") {
		t.Errorf("the joiner: %v", err)
	}
	if _, err := hub.waitForEnd(); err == nil || !strings.Contains(err.Error(), "register n6: no leader") {
		t.Errorf("the inviter: %v", err)
	}
	checkNothingWritten(t, o.Dir)
}

func TestJoinerRefusesWrongCertificates(t *testing.T) {
	hub := openInvitation(t, nil)
	manual := hub.authenticatedJoiner()
	other := newAuthority(t)
	certify := func(ca *identity.Authority, id identity.Identity, hosts ...string) []byte {
		cert, err := ca.Certify(manual.keys.tls.Public(), id, hosts, time.Now())
		if err != nil {
			t.Fatal(err)
		}
		return cert
	}
	right := identity.Identity{Network: "testnet", Institution: "member-5", Role: identity.RoleNode, Name: "n6"}
	wrong := right
	wrong.Institution = "member-1"
	stolen, _, err := hub.authority.Issue(right, []string{"127.0.0.1", "n6.example"}, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	ca := hub.authority.CertificatePEM()
	for name, c := range map[string]struct {
		answer admission
		want   string
	}{
		"another CA":           {admission{CA: other.CertificatePEM(), Certificate: certify(other, right, "127.0.0.1", "n6.example")}, "the CA does not match the token"},
		"signed by another CA": {admission{CA: ca, Certificate: certify(other, right, "127.0.0.1", "n6.example")}, "signed by unknown authority"},
		"another key":          {admission{CA: ca, Certificate: stolen}, "for another key"},
		"another institution":  {admission{CA: ca, Certificate: certify(hub.authority, wrong, "127.0.0.1", "n6.example")}, "member-1"},
		"a host is missing":    {admission{CA: ca, Certificate: certify(hub.authority, right, "127.0.0.1")}, "n6.example"},
		"no certificate":       {admission{CA: ca}, "did not send valid PEM"},
		"a second CA":          {admission{CA: slices.Concat(ca, other.CertificatePEM()), Certificate: certify(hub.authority, right, "127.0.0.1", "n6.example")}, "did not send valid PEM"},
	} {
		t.Run(name, func(t *testing.T) {
			if err := manual.checkAdmission(&c.answer); err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("%v, want %q", err, c.want)
			}
		})
	}
	if err := manual.checkAdmission(&admission{CA: ca, Certificate: certify(hub.authority, right, "127.0.0.1", "n6.example")}); err != nil {
		t.Errorf("the right answer: %v", err)
	}
}

func TestInvalidOfferIsRefused(t *testing.T) {
	for name, change := range map[string]func(*Offer){
		"name: ":                 func(o *Offer) { o.Name = "n6/../hub" },
		"institution: ":          func(o *Offer) { o.Institution = "" },
		`institution: "合利宝/hub"`: func(o *Offer) { o.Institution = "合利宝/hub" },
		`institution: "合 利宝"`:    func(o *Offer) { o.Institution = "合 利宝" },
		`institution: "-hub"`:    func(o *Offer) { o.Institution = "-hub" },
		`name: "一一`:              func(o *Offer) { o.Name = strings.Repeat("一", 64) },
		"ttl: ":                  func(o *Offer) { o.TTL = 25 * time.Hour },
		"advertise: ":            func(o *Offer) { o.Advertise = "0.0.0.0:7000" },
		"suffrage: ":             func(o *Offer) { o.Suffrage = 0 },
	} {
		o := Offer{Terms: Terms{Name: "n6", Institution: "member-5", Suffrage: risk.Voter}, Network: "testnet", Inviter: "hub",
			Authority: newAuthority(t), TTL: time.Minute, Advertise: "hub.example:7000"}
		change(&o)
		if _, err := Open(o); err == nil || !strings.HasPrefix(err.Error(), name) {
			t.Errorf("%s%v", name, err)
		}
	}
}
