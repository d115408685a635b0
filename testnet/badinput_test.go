//go:build guides

package testnet

import (
	"bytes"
	"crypto/ed25519"
	"crypto/sha256"
	"crypto/tls"
	"encoding/binary"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/node/serving"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// wantRefused asserts that err has the given status code and contains the text want. It also
// asserts that the ledger head of each running node still equals oldHead.
func (n *network) wantRefused(name string, err error, code codes.Code, want string, oldHead risk.Head) {
	n.t.Helper()
	if status.Code(err) != code || !strings.Contains(status.Convert(err).Message(), want) {
		n.t.Errorf("%s: %v; want %s and %q", name, err, code, want)
	}
	for _, nodeName := range n.runningNames() {
		if head := n.Node(nodeName).Head(); head != oldHead {
			n.t.Errorf("%s: the ledger of %s went from %v to %v", name, nodeName, oldHead, head)
		}
	}
}

// withUnknownField adds a field to m that no version of the API defines.
func withUnknownField[M proto.Message](m M) M {
	m.ProtoReflect().SetUnknown(protowire.AppendVarint(protowire.AppendTag(nil, 99, protowire.VarintType), 1))
	return m
}

// commandWithTooManyItems returns a validly signed command with risk.MaxItems+1 items. It builds
// the header by hand, because the regular encoder cannot produce it.
func commandWithTooManyItems(t *testing.T, author *client.Author) []byte {
	t.Helper()
	items, bodies := newListing(time.Now().Add(time.Hour), "")
	one, err := author.Sign(&risk.Listings{}, items, bodies)
	if err != nil {
		t.Fatal(err)
	}
	two, err := author.Sign(&risk.Listings{}, append(items, items...), append(bodies, bodies...))
	if err != nil {
		t.Fatal(err)
	}
	size := len(two.Header) - len(one.Header)
	item := one.Header[len(one.Header)-size:]
	header := bytes.Clone(one.Header[:len(one.Header)-size-2])
	header = binary.BigEndian.AppendUint16(header, risk.MaxItems+1)
	header = append(header, bytes.Repeat(item, risk.MaxItems+1)...)
	s := &risk.Signed{Header: header, Bodies: slices.Repeat(bodies, risk.MaxItems+1)}
	for _, key := range author.Keys {
		s.Signatures = append(s.Signatures, ed25519.Sign(key, risk.SigningBytes(header)))
	}
	return s.Encode()
}

func TestTooLargeCommandIsRefused(t *testing.T) {
	n := start(t, 1, 1)
	member := n.author("member-1")
	items, _ := newListing(time.Now().Add(time.Hour), "")
	body := risk.NewBody(make([]byte, risk.MaxBodyBytes+1))
	items[0].Commitment = body.Commit()
	oversized, err := member.Sign(&risk.Listings{}, items, []risk.Body{body})
	if err != nil {
		t.Fatal(err)
	}
	before := n.Node("n1").Head()
	_, err = n.submit("member-1", "n1", commandWithTooManyItems(t, member))
	n.wantRefused("513 items", err, codes.InvalidArgument, "at most 512", before)
	_, err = n.submit("member-1", "n1", make([]byte, 4<<20+1))
	n.wantRefused("over the message limit", err, codes.ResourceExhausted, "larger than max", before)
	_, err = n.submit("member-1", "n1", make([]byte, risk.MaxEntryBytes+1))
	n.wantRefused("over the entry limit", err, codes.InvalidArgument, "malformed", before)
	// A listing's body is validated only when the command is applied. So the ledger records this
	// refusal.
	receipt, err := n.submit("member-1", "n1", oversized.Encode())
	if err != nil || !receipt.Recorded || receipt.Result == "accepted" && receipt.Outcomes[0].Status != "refused" {
		t.Errorf("a body over its limit: %v, %v", receipt, err)
	}
}

func TestCommandWithoutItsSecondSignatureIsRefused(t *testing.T) {
	n := start(t, 1, 1)
	hub := n.author(hubName)
	if len(hub.Keys) < 2 {
		t.Fatal("the hub has one key only; the test needs two")
	}
	stripped, err := hub.Sign(&risk.RaiseProtocol{Version: 1}, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	stripped.Signatures = stripped.Signatures[:1]
	before := n.Node("n1").Head()
	_, err = n.submit(hubName, "n1", stripped.Encode())
	n.wantRefused("stripped", err, codes.Unauthenticated, "bad_signature", before)

	hubWithOneKey := *hub
	hubWithOneKey.Keys = hub.Keys[:1]
	receipt, err := hubWithOneKey.Do(n.ctx, &risk.RetireKey{Reporter: hub.Reporter, Key: risk.PublicKey{}.ID()}, nil, nil)
	if err == nil || receipt.GetResult() != "needs_cosigner" {
		t.Errorf("one hub key alone: %v, %v", receipt, err)
	}
}

func TestRetiredKeyCannotSign(t *testing.T) {
	n := start(t, 2, 1)
	member := n.author("member-1")
	key := publicKey(member.Keys[0]).ID()
	receipt, err := n.author(hubName).Do(n.ctx, &risk.RetireKey{Reporter: member.Reporter, Key: key}, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	items, bodies := newListing(time.Now().Add(time.Hour), "")
	signed, err := member.Sign(&risk.Listings{}, items, bodies)
	if err != nil {
		t.Fatal(err)
	}
	for _, nodeName := range n.runningNames() {
		n.awaitNodeSize(nodeName, receipt.Leaf+1)
	}
	before := n.Node("n1").Head()
	for _, nodeName := range n.runningNames() {
		_, err := n.submit("member-1", nodeName, signed.Encode())
		n.wantRefused("retired key at "+nodeName, err, codes.Unauthenticated, "key_retired", before)
	}
}

func TestRepeatedCommandReturnsFirstReceipt(t *testing.T) {
	n := start(t, 2, 1)
	items, bodies := newListing(time.Now().Add(time.Hour), "")
	signed, err := n.author("member-1").Sign(&risk.Listings{}, items, bodies)
	if err != nil {
		t.Fatal(err)
	}
	first, err := n.submit("member-1", "n1", signed.Encode())
	if err != nil || first.Repeated {
		t.Fatalf("receipt %v, %v", first, err)
	}
	again, err := n.submit("member-1", "n2", signed.Encode())
	if err != nil || !again.Repeated || again.Leaf != first.Leaf || again.Result != first.Result || again.AtMs != first.AtMs ||
		!proto.Equal(again.Outcomes[0], first.Outcomes[0]) || !bytes.Equal(again.CommandId, first.CommandId) {
		t.Errorf("again: %v, %v; first: %v", again, err, first)
	}
}

// The largest possible WaitMs must not overflow into no wait at all. A follower applies a command a
// moment after the leader, so without the wait the caller would not see its own write.
func TestMaximumWaitMsWaitsUntilCommandIsApplied(t *testing.T) {
	n := start(t, 2, 1)
	for i := range 5 {
		items, bodies := newListing(time.Now().Add(time.Hour), fmt.Sprint(i))
		signed, err := n.author("member-1").Sign(&risk.Listings{}, items, bodies)
		if err != nil {
			t.Fatal(err)
		}
		receipt, err := apiv1.NewCommandsClient(n.conn("member-1", "n2")).Submit(n.ctx, &apiv1.SubmitRequest{Signed: signed.Encode(), WaitMs: math.MaxInt64})
		if err != nil || !receipt.Visible {
			t.Errorf("receipt %v, %v", receipt, err)
		}
	}
}

func TestTooExpensiveRuleIsNotPublished(t *testing.T) {
	n := start(t, 1, 1)
	before := n.Node("n1").Head()
	nested := "subjects.exists(a, subjects.exists(b, subjects.exists(c, subjects.exists(d, a.kind == d.kind))))"
	source := fmt.Sprintf("name: x\non_error: {pre: deny, in: deny, post: deny}\nrules:\n  - {id: dear, phase: pre, when: '%s', advice: deny, reason: {en: a., zh: a}, mode: on}\n", nested)
	if _, err := rules.Compile([]byte(source)); err == nil {
		t.Fatal("the rule is not too expensive, so the test proves nothing")
	}
	body := risk.NewBody([]byte(source))
	_, err := n.author(hubName).Do(n.ctx, &risk.PublishRules{Hash: sha256.Sum256([]byte(source))},
		[]risk.Item{{Op: risk.ItemDocument, Commitment: body.Commit()}}, []risk.Body{body})
	n.wantRefused("expensive rule", err, codes.InvalidArgument, "dear", before)
}

// The node must not ignore an unknown field, because the field might change the meaning of the
// check.
func TestUnknownFieldsOfCheckAreRefused(t *testing.T) {
	n := start(t, 1, 1)
	checks := apiv1.NewChecksClient(n.conn(hubName, "n1"))
	plain := func() *apiv1.Subject { return &apiv1.Subject{Kind: "device", Value: "x"} }
	token := func() *apiv1.AskedToken { return &apiv1.AskedToken{Epoch: 1, Token: make([]byte, 16)} }
	requests := map[string]*apiv1.CheckRequest{
		"request": withUnknownField(&apiv1.CheckRequest{Subjects: []*apiv1.Subject{plain()}}),
		"payment": {Payment: withUnknownField(&apiv1.Payment{}), Subjects: []*apiv1.Subject{plain()}},
		"subject": {Subjects: []*apiv1.Subject{plain(), withUnknownField(plain())}},
		"token":   {ScopesVersion: 1 << 40, Subjects: []*apiv1.Subject{{Kind: "device", Tokens: []*apiv1.AskedToken{withUnknownField(token())}}}},
		"scope": {ScopesVersion: 1 << 40, Subjects: []*apiv1.Subject{{Kind: "ip", Tokens: []*apiv1.AskedToken{
			{Epoch: 1, Token: make([]byte, 16), Scope: withUnknownField(&apiv1.Scope{Family: 1, Length: 32})}}}}},
	}
	for name, q := range requests {
		if _, err := checks.Check(n.ctx, q); status.Code(err) != codes.InvalidArgument || !strings.Contains(err.Error(), "does not know") {
			t.Errorf("%s: %v", name, err)
		}
		batch, err := checks.CheckBatch(n.ctx, &apiv1.CheckBatchRequest{Checks: []*apiv1.CheckRequest{{Subjects: []*apiv1.Subject{plain()}}, q}})
		if err != nil || batch.Checks[0].Error != "" || batch.Checks[0].Advice != "allow" ||
			!strings.Contains(batch.Checks[1].Error, "does not know") || batch.Checks[1].Advice != "" {
			t.Errorf("%s in a batch: %v, %v", name, batch, err)
		}
	}
	if _, err := checks.CheckBatch(n.ctx, withUnknownField(&apiv1.CheckBatchRequest{})); status.Code(err) != codes.InvalidArgument {
		t.Errorf("batch: %v", err)
	}
}

func TestLimitsOfCheck(t *testing.T) {
	t.Parallel()
	n := startWithOptions(t, Options{Nodes: 1, Tune: func(cfg *config.Config) { cfg.Limits.SizeWait = 100 * time.Millisecond }})
	checks := apiv1.NewChecksClient(n.conn(hubName, "n1"))
	subject := []*apiv1.Subject{{Kind: "device", Value: "x"}}
	batch := func(size int) *apiv1.CheckBatchRequest {
		return &apiv1.CheckBatchRequest{Checks: slices.Repeat([]*apiv1.CheckRequest{{Subjects: subject}}, size)}
	}
	if got, err := checks.CheckBatch(n.ctx, batch(1024)); err != nil || len(got.Checks) != 1024 {
		t.Errorf("1024 checks: %d answers, %v", len(got.GetChecks()), err)
	}
	if _, err := checks.CheckBatch(n.ctx, batch(1025)); status.Code(err) != codes.InvalidArgument || !strings.Contains(err.Error(), "at most 1024") {
		t.Errorf("1025 checks: %v", err)
	}
	for _, age := range []int64{-1, math.MinInt64} {
		if _, err := checks.Check(n.ctx, &apiv1.CheckRequest{MaxAgeMs: age, Subjects: subject}); status.Code(err) != codes.InvalidArgument {
			t.Errorf("max_age %d: %v", age, err)
		}
	}
	for _, age := range []int64{math.MaxInt64, math.MaxInt64/1_000_000 + 1} {
		if answer, err := checks.Check(n.ctx, &apiv1.CheckRequest{MaxAgeMs: age, Subjects: subject}); err != nil || answer.Stale {
			t.Errorf("max_age %d: %v, %v; want a fresh answer, by the node's own limit", age, answer, err)
		}
	}
	if _, err := checks.Check(n.ctx, &apiv1.CheckRequest{MinSize: math.MaxUint64, Subjects: subject}); status.Code(err) != codes.Unavailable {
		t.Errorf("min_size: %v; want a timeout after limits.size_wait", err)
	}
	short, long := make([]byte, 15), make([]byte, 17)
	for name, s := range map[string]*apiv1.Subject{
		"no identifier":   {Kind: "device"},
		"value and token": {Kind: "device", Value: "x", Tokens: []*apiv1.AskedToken{{Epoch: 1, Token: make([]byte, 16)}}},
		"short token":     {Kind: "device", Tokens: []*apiv1.AskedToken{{Epoch: 1, Token: short}}},
		"long token":      {Kind: "device", Tokens: []*apiv1.AskedToken{{Epoch: 1, Token: long}}},
		"unknown scope":   {Kind: "device", Tokens: []*apiv1.AskedToken{{Epoch: 1, Token: make([]byte, 16), Scope: &apiv1.Scope{Family: 1 << 20}}}},
		"unknown role":    {Kind: "device", Role: "cook", Value: "x"},
		"upper-case kind": {Kind: "DEVICE", Value: "x"},
		"not text":        {Kind: "phone", Value: string([]byte{'+', 0})},
		"huge value":      {Kind: "device", Value: strings.Repeat("x", 1<<20)},
		"empty subject":   {},
	} {
		req := &apiv1.CheckRequest{Subjects: []*apiv1.Subject{s}}
		if len(s.Tokens) > 0 {
			req.ScopesVersion = 1 << 40
		}
		if answer, err := checks.Check(n.ctx, req); status.Code(err) != codes.InvalidArgument || len(err.Error()) > 1000 {
			t.Errorf("%s: %v, %v", name, answer, err)
		}
	}
}

// sendFaultCommand writes to the node's fault control socket. The command "cut" disconnects the
// node from the other nodes, and "heal" reconnects it.
func (n *network) sendFaultCommand(name, command string) {
	n.t.Helper()
	planned, err := n.planned(name)
	if err != nil {
		n.t.Fatal(err)
	}
	p := &Processes{Nodes: []ProcessNode{{Name: name, Config: planned.Config}}}
	if err := p.injectFault(name, command); err != nil {
		n.t.Fatal(err)
	}
}

func TestIsolatedNodeAnswersAsStaleUntilItIsBack(t *testing.T) {
	t.Parallel()
	n := startWithOptions(t, Options{Nodes: 3, Voters: 3, Tune: func(cfg *config.Config) { cfg.Limits.SubmitWait = time.Second }})
	follower := n.runningNames()[0]
	if follower == n.awaitLeader() {
		follower = n.runningNames()[1]
	}
	checks := apiv1.NewChecksClient(n.conn(hubName, follower))
	ask := func() *apiv1.CheckResponse {
		answer, err := checks.Check(n.ctx, &apiv1.CheckRequest{MaxAgeMs: 1000, Subjects: []*apiv1.Subject{{Kind: "device", Tokens: []*apiv1.AskedToken{{Epoch: 1, Token: make([]byte, 16)}}}}, ScopesVersion: 1 << 40})
		if err != nil {
			t.Fatal(err)
		}
		return answer
	}
	var answer *apiv1.CheckResponse
	n.waitUntil("a fresh answer", func() bool { answer = ask(); return !answer.Stale })
	if answer.Advice != "allow" {
		t.Fatalf("before the node was disconnected: %v", answer)
	}
	n.sendFaultCommand(follower, "cut")
	n.waitUntil("a stale answer from the disconnected node", func() bool { return ask().Stale })
	answer = ask()
	if answer.Advice == "allow" || !slices.ContainsFunc(answer.Reasons, func(r *apiv1.Reason) bool { return r.Rule == risk.ReasonStale }) {
		t.Errorf("a stale answer is %v", answer)
	}
	items, bodies := newListing(time.Now().Add(time.Hour), "")
	signed, err := n.author("member-1").Sign(&risk.Listings{}, items, bodies)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := n.submit("hub", follower, signed.Encode()); status.Code(err) != codes.Unavailable {
		t.Errorf("the disconnected node did not refuse a command as unavailable: %v", err)
	}
	n.waitUntil("the other nodes to accept the command", func() bool {
		leader := n.Leader()
		if leader == "" || leader == follower {
			return false
		}
		_, err := n.submit("hub", leader, signed.Encode())
		return err == nil
	})
	n.sendFaultCommand(follower, "heal")
	n.waitUntil("a fresh answer from the reconnected node", func() bool { return !ask().Stale })
	n.awaitEqualRoots()
}

func TestExceptionExpires(t *testing.T) {
	t.Parallel()
	var clockOffset atomic.Int64
	n := startWithOptions(t, Options{Nodes: 1, Environment: func(string) node.Environment {
		return node.Environment{Now: func() time.Time { return time.Now().Add(time.Duration(clockOffset.Load())) }}
	}})
	r := n.report(hubName, "n1", risk.KindPhone, "+8613800138000")
	hubClient := n.client(hubName, "n1")
	exception := client.Exception{Kind: risk.KindPhone, Value: "+8613800138000", Advice: risk.Observe,
		Until: time.Now().Add(time.Minute), Comment: "for a minute"}
	if _, err := hubClient.PutOverride(n.ctx, exception); err != nil {
		t.Fatal(err)
	}
	if answer := n.check("n1", "phone", "+8613800138000", r.Size); answer.Advice != "observe" {
		t.Errorf("with the exception: %v", answer)
	}
	clockOffset.Store(int64(time.Minute))
	n.waitUntil("the end of the exception", func() bool { return n.check("n1", "phone", "+8613800138000", 0).Advice == "step_up" })
	if list, err := hubClient.Overrides(n.ctx); err != nil || len(list) != 0 {
		t.Errorf("the expired exception is still listed: %v, %v", list, err)
	}
	overrides := apiv1.NewOverridesClient(n.conn(hubName, "n1"))
	valid := func() *apiv1.Override {
		return &apiv1.Override{Kind: "phone", Advice: "observe", Comment: "c", ExpiresAtMs: time.Now().Add(time.Hour).UnixMilli(),
			Tokens: []*apiv1.AskedListing{{Epoch: 1, Token: make([]byte, 16)}}}
	}
	for name, corrupt := range map[string]func(*apiv1.Override){
		"no end":           func(o *apiv1.Override) { o.ExpiresAtMs = 0 },
		"end in the past":  func(o *apiv1.Override) { o.ExpiresAtMs = 1 },
		"never ends":       func(o *apiv1.Override) { o.ExpiresAtMs = math.MaxInt64 },
		"no comment":       func(o *apiv1.Override) { o.Comment = "" },
		"unknown kind":     func(o *apiv1.Override) { o.Kind = "cat" },
		"unknown advice":   func(o *apiv1.Override) { o.Advice = "shrug" },
		"no token":         func(o *apiv1.Override) { o.Tokens = nil },
		"short token":      func(o *apiv1.Override) { o.Tokens[0].Token = []byte{1} },
		"unknown field":    func(o *apiv1.Override) { withUnknownField(o) },
		"unknown in token": func(o *apiv1.Override) { withUnknownField(o.Tokens[0]) },
	} {
		o := valid()
		corrupt(o)
		if _, err := overrides.PutOverride(n.ctx, o); status.Code(err) != codes.InvalidArgument {
			t.Errorf("%s: %v", name, err)
		}
	}
	if list, err := hubClient.Overrides(n.ctx); err != nil || len(list) != 0 {
		t.Errorf("refused exceptions were saved: %v, %v", list, err)
	}
}

func TestOnlyOwnInstitutionChangesException(t *testing.T) {
	n := start(t, 2, 1)
	overrides := apiv1.NewOverridesClient(n.conn("member-1", "n1"))
	o := &apiv1.Override{Kind: "phone", Advice: "observe", Comment: "c", ExpiresAtMs: time.Now().Add(time.Hour).UnixMilli(),
		Tokens: []*apiv1.AskedListing{{Epoch: 1, Token: make([]byte, 16)}}}
	_, putErr := overrides.PutOverride(n.ctx, o)
	_, removeErr := overrides.RemoveOverride(n.ctx, o)
	_, listErr := overrides.ListOverrides(n.ctx, &apiv1.OverridesRequest{})
	for name, err := range map[string]error{"put": putErr, "remove": removeErr, "list": listErr} {
		if status.Code(err) != codes.PermissionDenied {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// A certificate from the network's CA is not enough. The role and the network that it names must
// also be right.
func TestCertificateWorksOnlyForItsRole(t *testing.T) {
	n := start(t, 1, 1)
	peers := apiv1.NewPeersClient(n.conn("member-1", "n1"))
	stream, forwardErr := peers.Forward(n.ctx, &apiv1.SubmitRequest{Signed: []byte{1}})
	if forwardErr == nil {
		_, forwardErr = stream.Recv()
	}
	_, readIndexErr := peers.ReadIndex(n.ctx, &apiv1.ReadIndexRequest{})
	for name, err := range map[string]error{"Forward": forwardErr, "ReadIndex": readIndexErr} {
		if status.Code(err) != codes.PermissionDenied {
			t.Errorf("%s by a member: %v", name, err)
		}
	}
	dir := n.Plan.Dir
	caPEM, err := os.ReadFile(filepath.Join(dir, "ca.pem"))
	if err != nil {
		t.Fatal(err)
	}
	caKey, err := os.ReadFile(filepath.Join(dir, "ca.key"))
	if err != nil {
		t.Fatal(err)
	}
	ca, err := identity.LoadAuthority(caPEM, caKey)
	if err != nil {
		t.Fatal(err)
	}
	certPEM, keyPEM, err := ca.Issue(identity.Identity{Network: "elsewhere", Institution: hubName, Role: identity.RoleHub, Name: hubName}, nil, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	elsewhere, err := tls.X509KeyPair(certPEM, keyPEM)
	n.must(err)
	// Package client would refuse the node, before the node has seen the certificate.
	if err := connectAndRead(n.ctx, n.Plan.Nodes[0].API, &elsewhere); !isTLSAlert(err) {
		t.Errorf("a certificate of another network: got %v, want a TLS alert of the node", err)
	}
}

func TestNodeWithTokenKeyOfOtherNetworkDoesNotStart(t *testing.T) {
	n := start(t, 1, 1)
	head := n.Node("n1").Head()
	if err := n.Stop(); err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(n.Plan.Nodes[0].Dir, "token.keys")
	originalKeys, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		text []byte
		want string
	}{
		"another key":   {node.FormatTokenKeys([]serving.TokenKey{{Epoch: 1, Secret: [32]byte{1}}}), "epoch 1 is not the network's key; get the correct key from the hub"},
		"another epoch": {node.FormatTokenKeys([]serving.TokenKey{{Epoch: 2, Secret: [32]byte{1}}}), "epoch 1 is missing"},
		"empty":         {nil, "contains no keys"},
		"binary":        {[]byte{0, 1, 2, 0xff}, "token.keys:1: expected an epoch number"},
	} {
		if err := os.WriteFile(file, c.text, 0o600); err != nil {
			t.Fatal(err)
		}
		if err := n.Start("n1"); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: started: %v", name, err)
		}
	}
	if err := os.WriteFile(file, originalKeys, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := n.Start("n1"); err != nil {
		t.Fatal(err)
	}
	if got := n.Node("n1").Head(); got != head {
		t.Errorf("head %v, was %v", got, head)
	}
}
