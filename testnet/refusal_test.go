//go:build guides

package testnet

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"crypto/sha256"
	"crypto/tls"
	"errors"
	"net"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protowire"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/risk"
)

// Each bad command gets a clear error, and leaves the ledger unchanged.
func TestBadCommandIsRefusedAndNotRecorded(t *testing.T) {
	n := start(t, 1, 1)
	member := n.author("member-1")
	commands := apiv1.NewCommandsClient(n.conn("member-1", "n1"))
	items, bodies := newListing(time.Now().Add(time.Hour), "")
	valid, err := member.Sign(&risk.Listings{}, items, bodies)
	if err != nil {
		t.Fatal(err)
	}
	corrupted := func(change func(*risk.Signed)) []byte {
		s := &risk.Signed{Header: bytes.Clone(valid.Header), Bodies: append([]risk.Body(nil), valid.Bodies...)}
		for _, sig := range valid.Signatures {
			s.Signatures = append(s.Signatures, bytes.Clone(sig))
		}
		change(s)
		return s.Encode()
	}
	resigned := func(change func(*risk.Command)) []byte {
		cmd, err := risk.DecodeCommand(valid.Header)
		if err != nil {
			t.Fatal(err)
		}
		change(cmd)
		s, err := risk.Sign(cmd, valid.Bodies, member.Keys...)
		if err != nil {
			t.Fatal(err)
		}
		return s.Encode()
	}
	unknownKey := ed25519.NewKeyFromSeed(make([]byte, 32))
	now := time.Now().UnixMilli()
	before := n.Node("n1").Head()
	for name, c := range map[string]struct {
		signed []byte
		want   string
	}{
		"nothing":         {nil, "malformed"},
		"truncated":       {valid.Encode()[:100], "malformed: command: is cut short"},
		"one byte more":   {append(valid.Encode(), 0), "unknown fields are refused"},
		"unsigned":        {corrupted(func(s *risk.Signed) { s.Signatures = nil }), "bad_signature"},
		"wrongly signed":  {corrupted(func(s *risk.Signed) { s.Signatures[0][5] ^= 1 }), "bad_signature"},
		"body swapped":    {corrupted(func(s *risk.Signed) { s.Bodies[0] = risk.NewBody([]byte("other")) }), "body_mismatch: bodies[0]"},
		"body missing":    {corrupted(func(s *risk.Signed) { s.Bodies = nil }), "body_mismatch"},
		"another network": {resigned(func(c *risk.Command) { c.Network[0] ^= 1 }), "wrong_network"},
		"too new":         {resigned(func(c *risk.Command) { c.Time, c.NotAfter = now+10*60_000, now+20*60_000 }), "too_new: time"},
		"too old":         {resigned(func(c *risk.Command) { c.Time, c.NotAfter = now-20*60_000, now-10*60_000 }), "too_old: not_after"},
		"unknown key": {func() []byte {
			cmd, _ := risk.DecodeCommand(valid.Header)
			cmd.Signers[0].Key = publicKey(unknownKey).ID()
			s, err := risk.Sign(cmd, valid.Bodies, unknownKey)
			if err != nil {
				t.Fatal(err)
			}
			return s.Encode()
		}(), "unknown_key"},
	} {
		_, err := commands.Submit(n.ctx, &apiv1.SubmitRequest{Signed: c.signed})
		if err == nil || !strings.Contains(status.Convert(err).Message(), c.want) {
			t.Errorf("%s: error is %v; it should say %q", name, err, c.want)
		}
	}
	request := &apiv1.SubmitRequest{Signed: valid.Encode()}
	request.ProtoReflect().SetUnknown(protowire.AppendVarint(protowire.AppendTag(nil, 99, protowire.VarintType), 1))
	if _, err := commands.Submit(n.ctx, request); status.Code(err) != codes.InvalidArgument {
		t.Errorf("unknown field: %v", err)
	}
	if head := n.Node("n1").Head(); head != before {
		t.Errorf("after the refused commands the ledger head is %v, want %v", head, before)
	}
}

func TestListingWithoutExpiryIsRecordedAsRefused(t *testing.T) {
	n := start(t, 1, 1)
	items, bodies := newListing(time.Time{}, "")
	receipt, err := n.author("member-1").Do(n.ctx, &risk.Listings{}, items, bodies)
	if err != nil || receipt.Outcomes[0].Refusal != "bad_expiry" {
		t.Errorf("receipt %v, %v", receipt, err)
	}
}

func TestRuleSetWithErrorIsNotPublished(t *testing.T) {
	n := start(t, 1, 1)
	author := n.author(hubName)
	before := n.Node("n1").Head()
	for name, source := range map[string]string{
		"no yaml":      "{",
		"unknown fact": "name: x\non_error: {pre: deny, in: deny, post: deny}\nrules:\n  - {id: a, phase: pre, when: payment.amout > 1, advice: deny, reason: {en: a., zh: a}, mode: on}\n",
		"empty set":    "name: x\non_error: {pre: deny, in: deny, post: deny}\nrules: []\n",
	} {
		body := risk.NewBody([]byte(source))
		items := []risk.Item{{Op: risk.ItemDocument, Commitment: body.Commit()}}
		_, err := author.Do(n.ctx, &risk.PublishRules{Hash: sha256.Sum256([]byte(source))}, items, []risk.Body{body})
		if err == nil || !strings.Contains(err.Error(), "rules:") {
			t.Errorf("%s: %v", name, err)
		}
	}
	if head := n.Node("n1").Head(); head != before {
		t.Errorf("the ledger head changed to %v", head)
	}
}

// Many callers send the same command through all nodes. The ledger must record it only once.
func TestRepeatedCommandIsAppliedOnce(t *testing.T) {
	n := start(t, 3, 3)
	items, bodies := newListing(time.Now().Add(time.Hour), "once")
	signed, err := n.author("member-1").Sign(&risk.Listings{}, items, bodies)
	if err != nil {
		t.Fatal(err)
	}
	before := n.Node(n.awaitLeader()).Head().Size
	var wait sync.WaitGroup
	leaves := make([]uint64, 20)
	for i := range leaves {
		commands := apiv1.NewCommandsClient(n.conn("member-1", n.runningNames()[i%3]))
		wait.Go(func() {
			receipt, err := commands.Submit(n.ctx, &apiv1.SubmitRequest{Signed: signed.Encode()})
			if err != nil || receipt.Result != "accepted" || !receipt.Visible {
				t.Errorf("receipt %v, %v", receipt, err)
			}
			leaves[i] = receipt.GetLeaf()
		})
	}
	wait.Wait()
	for _, leaf := range leaves {
		if leaf != leaves[0] {
			t.Errorf("the receipts name different ledger entries: %v", leaves)
		}
	}
	n.awaitEqualRoots()
	if size := n.Node("n1").Head().Size; size != before+1 {
		t.Errorf("the ledger grew from %d to %d", before, size)
	}
}

func TestErrorOfBadCheckDoesNotContainIdentifier(t *testing.T) {
	t.Parallel()
	n := startWithOptions(t, Options{Nodes: 2, Voters: 1, Tune: func(cfg *config.Config) { cfg.Limits.SizeWait = 100 * time.Millisecond }})
	own := apiv1.NewChecksClient(n.conn(hubName, "n1"))
	foreign := apiv1.NewChecksClient(n.conn("member-1", "n1"))
	card := "4111111111111112"
	ask := func(s ...*apiv1.Subject) *apiv1.CheckRequest { return &apiv1.CheckRequest{Subjects: s} }
	many := make([]*apiv1.Subject, risk.MaxSubjects+1)
	for i := range many {
		many[i] = &apiv1.Subject{Kind: "device", Value: "x"}
	}
	for name, c := range map[string]struct {
		at   apiv1.ChecksClient
		req  *apiv1.CheckRequest
		code codes.Code
		want string
	}{
		"check digit":     {own, ask(&apiv1.Subject{Kind: "card", Value: card}), codes.InvalidArgument, "subjects[0].value: this card cannot be read: it "},
		"unknown kind":    {own, ask(&apiv1.Subject{Kind: "cat", Value: "x"}), codes.InvalidArgument, "kind"},
		"too many":        {own, ask(many...), codes.InvalidArgument, "at most 16"},
		"negative amount": {own, &apiv1.CheckRequest{Payment: &apiv1.Payment{Amount: -1}}, codes.InvalidArgument, "payment.amount"},
		"raw identifier from another institution": {foreign, ask(&apiv1.Subject{Kind: "device", Value: "x"}), codes.PermissionDenied, "send tokens"},
		"old scopes":             {foreign, &apiv1.CheckRequest{Subjects: []*apiv1.Subject{{Kind: "ip", Tokens: []*apiv1.AskedToken{{Scope: &apiv1.Scope{Family: 1, Length: 32}, Token: make([]byte, 16)}}}}}, codes.FailedPrecondition, "scopes_version"},
		"min_size never reached": {own, &apiv1.CheckRequest{MinSize: 1 << 40, Subjects: many[:1]}, codes.Unavailable, "min_size"},
	} {
		_, err := c.at.Check(n.ctx, c.req)
		message := status.Convert(err).Message()
		if status.Code(err) != c.code || !strings.Contains(message, c.want) || strings.Contains(message, card) {
			t.Errorf("%s: %v; want %s and %q", name, err, c.code, c.want)
		}
	}
	if _, err := apiv1.NewTokensClient(n.conn("member-1", "n1")).Keyring(n.ctx, &apiv1.KeyringRequest{}); status.Code(err) != codes.PermissionDenied {
		t.Errorf("the token keys were given to another institution: %v", err)
	}
	if _, err := apiv1.NewPeersClient(n.conn(hubName, "n1")).ReadIndex(n.ctx, &apiv1.ReadIndexRequest{}); status.Code(err) != codes.PermissionDenied {
		t.Errorf("a client was not denied a method that is only for nodes: %v", err)
	}
}

func TestAnswerFromOldDataIsStale(t *testing.T) {
	n := start(t, 1, 1)
	checks := apiv1.NewChecksClient(n.conn(hubName, "n1"))
	answer, err := checks.Check(n.ctx, &apiv1.CheckRequest{MaxAgeMs: 1, Subjects: []*apiv1.Subject{{Kind: "device", Value: "x"}}})
	for err == nil && !answer.Stale { // retry if the data was at most 1 ms old
		answer, err = checks.Check(n.ctx, &apiv1.CheckRequest{MaxAgeMs: 1, Subjects: []*apiv1.Subject{{Kind: "device", Value: "x"}}})
	}
	if err != nil || answer.Advice != "step_up" || answer.Reasons[0].Rule != risk.ReasonStale {
		t.Errorf("answer %v, %v", answer, err)
	}
}

func TestStreamKeepsOrderOfAnswersAndErrors(t *testing.T) {
	n := start(t, 1, 1)
	stream, err := apiv1.NewChecksClient(n.conn(hubName, "n1")).CheckStream(n.ctx)
	if err != nil {
		t.Fatal(err)
	}
	for i := range 50 {
		batch := &apiv1.CheckBatchRequest{}
		for j := range 4 {
			one := &apiv1.CheckRequest{Subjects: []*apiv1.Subject{{Kind: "device", Value: "x"}}}
			if (i+j)%3 == 0 {
				one.Subjects[0].Kind = "cat"
			}
			batch.Checks = append(batch.Checks, one)
		}
		if err := stream.Send(batch); err != nil {
			t.Fatal(err)
		}
	}
	for i := range 50 {
		got, err := stream.Recv()
		if err != nil {
			t.Fatal(err)
		}
		for j, one := range got.Checks {
			if (one.Error != "") != ((i+j)%3 == 0) {
				t.Fatalf("batch %d answer %d is %v", i, j, one)
			}
		}
	}
	if err := stream.CloseSend(); err != nil {
		t.Fatal(err)
	}
}

// An exception is an institution's own advice about an identifier. It replaces the shared advice at
// that institution's nodes, appears among the reasons of the answer, and must have an end date.
func TestExceptionAppliesOnlyToItsInstitution(t *testing.T) {
	n := start(t, 2, 1)
	r := n.report("hub", "n1", risk.KindPhone, "+8613800138000")
	n.check("n2", "phone", "+8613800138000", r.Size) // an exception does not cover a listing that arrives after it
	own := n.client("member-1", "n2")
	if _, err := own.PutOverride(n.ctx, client.Exception{Kind: risk.KindPhone, Value: "+8613800138000", Advice: risk.Observe,
		Until: time.Now().Add(time.Hour), Comment: "a customer of ours, seen in person"}); err != nil {
		t.Fatal(err)
	}
	a := n.check("n2", "phone", "+8613800138000", r.Size)
	overridden := false
	for _, reason := range a.Reasons {
		overridden = overridden || reason.Rule == risk.ReasonOverride && strings.Contains(reason.Text, "seen in person")
	}
	if !a.Listed || a.Advice != "observe" || !overridden {
		t.Errorf("with the exception: %v", a)
	}
	if a := n.check("n1", "phone", "+8613800138000", r.Size); a.Advice != "step_up" {
		t.Errorf("the exception of one institution changed another's answer: %v", a)
	}
	if _, err := own.PutOverride(n.ctx, client.Exception{Kind: risk.KindPhone, Value: "+8613800138001", Advice: risk.Allow, Comment: "for ever"}); err == nil {
		t.Error("an exception without an end date was accepted")
	}
}

func TestConnectionWithoutCertificateOfNetworkIsRefused(t *testing.T) {
	n := start(t, 1, 1)
	planned := n.Plan.Nodes[0]
	otherCA, err := identity.NewAuthority("testnet", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	certPEM, keyPEM, err := otherCA.Issue(identity.Identity{Network: "testnet", Institution: "hub", Role: "node", Name: "n1"}, nil, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	forged, err := tls.X509KeyPair(certPEM, keyPEM)
	if err != nil {
		t.Fatal(err)
	}
	for name, certificate := range map[string]*tls.Certificate{"no certificate": {}, "another CA": &forged} {
		for port, address := range map[string]string{"api": planned.API, "http": planned.HTTP, "raft": planned.Raft} {
			if err := connectAndRead(n.ctx, address, certificate); !isTLSAlert(err) {
				t.Errorf("%s at %s: got %v, want a TLS alert of the node", name, port, err)
			}
		}
	}
}

// isTLSAlert reports whether the other end has refused a connection. A timeout is no refusal.
func isTLSAlert(err error) bool {
	failure, ok := errors.AsType[*net.OpError](err)
	return ok && failure.Op == "remote error"
}

// connectAndRead presents a certificate to a node. In TLS 1.3 a client learns of a refusal only when it reads.
func connectAndRead(ctx context.Context, address string, certificate *tls.Certificate) error {
	dialer := tls.Dialer{Config: &tls.Config{
		InsecureSkipVerify: true, //nolint:gosec // the server is what is tested
		// With the field Certificates, the client would withhold a certificate of a CA that the node does not name.
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return certificate, nil },
	}}
	conn, err := dialer.DialContext(ctx, "tcp", address)
	if err != nil {
		return err
	}
	defer conn.Close()
	deadline, _ := ctx.Deadline()
	if err := conn.SetDeadline(deadline); err != nil {
		return err
	}
	_, err = conn.Read(make([]byte, 1))
	return err
}

func TestDataOfOtherNetworkIsRefused(t *testing.T) {
	n := start(t, 1, 1)
	head := n.Node("n1").Head()
	if err := n.Stop(); err != nil {
		t.Fatal(err)
	}
	planned := n.Plan.Nodes[0]
	text, err := os.ReadFile(planned.Config)
	if err != nil {
		t.Fatal(err)
	}
	other := strings.Replace(string(text), n.Plan.ID.String(), strings.Repeat("ab", 32), 1)
	other = strings.Replace(other, "founding: founding.bin\n", "", 1)
	if err := os.WriteFile(planned.Config, []byte(other), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := n.Start("n1"); err == nil || !strings.Contains(err.Error(), "belongs to network "+n.Plan.ID.String()) {
		t.Errorf("started: %v", err)
	}
	if err := os.WriteFile(planned.Config, text, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := n.Start("n1"); err != nil {
		t.Fatal(err)
	}
	if got := n.Node("n1").Head(); got != head {
		t.Errorf("head %v, was %v", got, head)
	}
}
