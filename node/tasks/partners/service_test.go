package partners

import (
	"context"
	"crypto/ed25519"
	"crypto/sha256"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/api/partner"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/tasks/inbox"
	"github.com/risknet/risknet/node/tasks/messages"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store/ledger"
)

// testMember is the [Service] of the institution "member". Nodes of other institutions send it
// messages about holds and warnings. A hold stops the payout for a purchase order.
type testMember struct {
	*Service
	t     *testing.T
	now   time.Time
	inbox *inbox.Box
	keys  map[string]ed25519.PrivateKey // node signing keys, by institution
}

type fakeState struct{ origin string }

func (n fakeState) Network() (*risk.Network, error) { return &risk.Network{Origin: n.origin}, nil }

func newTestMember(t *testing.T) *testMember {
	t.Helper()
	member := &testMember{t: t, now: time.UnixMilli(1_750_000_000_000), keys: map[string]ed25519.PrivateKey{}}
	var nodes []*risk.NodeRecord
	for i, institution := range []string{"member", "acquirer", "third"} {
		key := ed25519.NewKeyFromSeed([]byte{byte(i + 1), 31: 0})
		member.keys[institution] = key
		nodes = append(nodes, &risk.NodeRecord{Node: risk.ID{byte(i + 1)}, Name: institution + "-1", Institution: institution,
			LogKey: risk.PublicKey{Algorithm: risk.Ed25519, Bytes: [32]byte(key.Public().(ed25519.PublicKey))}})
	}
	now := func() time.Time { return member.now }
	e := &env.Env{Config: &config.Config{Data: t.TempDir()}, ID: nodes[0].Node, Identity: identity.Identity{Institution: "member"},
		Log: slog.New(slog.DiscardHandler), Now: now, Nodes: func() ([]*risk.NodeRecord, error) { return nodes, nil }, Caller: callerFromContext}
	var err error
	if member.inbox, err = inbox.Open(filepath.Join(e.Config.Data, "inbox"), now); err != nil {
		t.Fatal(err)
	}
	if member.Service, err = Open(e, 1, Dependencies{State: fakeState{"net.example/log"}, Inbox: member.inbox,
		Signer:          func(origin string) (ledger.Signer, error) { return ledger.NewSigner(origin, member.keys["member"]) },
		RequireEditor:   refuseSettlement,
		MembershipError: func() error { return nil }, IsLive: func() bool { return true }, IsClockConfirmed: func() bool { return true }}); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := errors.Join(member.Close(), member.inbox.Close()); err != nil {
			t.Error(err)
		}
	})
	return member
}

// refuseSettlement takes every caller for an editor, except the settlement system.
func refuseSettlement(caller identity.Identity) error {
	if caller.Name == "settlement" {
		return errors.New("not an editor")
	}
	return nil
}

type callerKey struct{}

func withCaller(ctx context.Context, caller identity.Identity) context.Context {
	return context.WithValue(ctx, callerKey{}, caller)
}

func callerFromContext(ctx context.Context) identity.Identity {
	caller, _ := ctx.Value(callerKey{}).(identity.Identity)
	return caller
}

func (member *testMember) newMessage(number int, sender, kind string) *apiv1.PartnerMessage {
	m := &apiv1.PartnerMessage{About: fmt.Sprintf("%032x", number), AtMs: member.now.UnixMilli(), From: sender, To: "member", What: kind}
	if kind == partner.Ask {
		m.Orders, m.Amount, m.Currency, m.Code, m.Hours = []string{fmt.Sprint("A-", number)}, 500, "CNY", 12, 72
	}
	return m
}

// signAs returns a message with the signature of an institution's node.
func (member *testMember) signAs(institution string, m *apiv1.PartnerMessage) *apiv1.SignedMessage {
	member.t.Helper()
	data, err := m.MarshalVT()
	if err != nil {
		member.t.Fatal(err)
	}
	signer, err := ledger.NewSigner("net.example/log", member.keys[institution])
	if err != nil {
		member.t.Fatal(err)
	}
	signature, err := ledger.SignMessage(sha256.Sum256(data), signer)
	if err != nil {
		member.t.Fatal(err)
	}
	id := map[string]risk.ID{"member": {1}, "acquirer": {2}, "third": {3}}[institution]
	return &apiv1.SignedMessage{Message: data, Node: id.String(), Signature: signature}
}

// deliverAs sends messages from a node of an institution. For each message, it returns "accepted", "later" if the
// message must be sent again, or the error.
func (member *testMember) deliverAs(institution string, list ...*apiv1.SignedMessage) (results []string) {
	member.t.Helper()
	response, err := member.DeliverMessages(withCaller(member.t.Context(), identity.Identity{Institution: institution, Role: identity.RoleNode}), &apiv1.DeliverMessagesRequest{Messages: list})
	if err != nil {
		member.t.Fatal(err)
	}
	for _, r := range response.Results {
		switch {
		case r.Refused != "":
			results = append(results, r.Refused)
		case r.Receipt == nil:
			results = append(results, "later")
		default:
			results = append(results, "accepted")
		}
	}
	return results
}

func TestInvalidMessagesAreRefused(t *testing.T) {
	member := newTestMember(t)
	if got := member.deliverAs("acquirer", member.signAs("acquirer", member.newMessage(1, "acquirer", partner.Ask))); got[0] != "accepted" {
		t.Fatal(got)
	}
	// An acceptance is a limit up to which a partner's holds are approved automatically.
	acceptance := &apiv1.PartnerMessage{About: partner.AcceptanceID("acquirer", "CNY"), AtMs: 1, From: "acquirer", To: "member", What: partner.AllowInAdvance, Partner: "acquirer", Currency: "CNY", Amount: 1 << 40, Hours: 72}
	withdrawal := member.newMessage(0, "acquirer", partner.Withdraw)
	withdrawal.About, withdrawal.Amount = acceptance.About, acceptance.Amount
	fromFuture := member.newMessage(9, "acquirer", partner.Ask)
	fromFuture.AtMs += risk.MaxAheadMillis + 1
	oversized := member.newMessage(9, "acquirer", partner.Ask)
	oversized.By = strings.Repeat("x", partner.MaxBytes)
	largeSignature := member.signAs("acquirer", member.newMessage(9, "acquirer", partner.Ask))
	largeSignature.Signature = append(largeSignature.Signature, []byte(strings.Repeat("— net.example/log AAAAAAAA\n", 100))...)
	tampered := member.signAs("acquirer", member.newMessage(9, "acquirer", partner.Ask))
	tampered.Message[len(tampered.Message)-1]--
	for name, c := range map[string]struct {
		sender  string
		message *apiv1.SignedMessage
		want    string
	}{
		"sent by a node of another institution":              {"third", member.signAs("acquirer", member.newMessage(9, "acquirer", partner.Ask)), "from: "},
		"signed in the name of another institution":          {"third", member.signAs("third", member.newMessage(9, "acquirer", partner.Ask)), "from: "},
		"signed by a node of another institution":            {"acquirer", member.signAs("third", member.newMessage(9, "acquirer", partner.Ask)), "from: "},
		"about a hold between other institutions":            {"third", member.signAs("third", member.newMessage(1, "third", partner.Withdraw)), "id: "},
		"the partner sets its own limit for automatic holds": {"acquirer", member.signAs("acquirer", acceptance), "to: "},
		"a withdrawal with the id of that limit":             {"acquirer", member.signAs("acquirer", withdrawal), "id: "},
		"a new hold with a used id": {"acquirer", member.signAs("acquirer", func() *apiv1.PartnerMessage {
			m := member.newMessage(1, "acquirer", partner.Ask)
			m.Orders = []string{"A-9"}
			return m
		}()), "id: "},
		"changed after it was signed":        {"acquirer", tampered, "signature: "},
		"too large":                          {"acquirer", member.signAs("acquirer", oversized), "message: "},
		"with a signature that is too large": {"acquirer", largeSignature, "signature: "},
		"from the future":                    {"acquirer", member.signAs("acquirer", fromFuture), "later"},
		"about an unknown hold":              {"acquirer", member.signAs("acquirer", member.newMessage(9, "acquirer", partner.Withdraw)), "later"},
		"signed by an unknown node":          {"acquirer", &apiv1.SignedMessage{Message: largeSignature.Message, Node: risk.ID{9}.String()}, "later"},
		"empty":                              {"acquirer", &apiv1.SignedMessage{}, "id: "},
	} {
		if got := member.deliverAs(c.sender, c.message)[0]; !strings.HasPrefix(got, c.want) {
			t.Errorf("%s: %s; want %s", name, got, c.want)
		}
	}
	if m := member.acceptance("acquirer", "CNY"); m != nil {
		t.Errorf("a partner has set its own acceptance: %v", m)
	}
}

// A partner sends requests until it reaches its limits. Requests of other partners must still be accepted.
func TestPartnerCannotExceedItsLimits(t *testing.T) {
	member := newTestMember(t)
	resultCounts := map[string]int{}
	sendRequests := func(sender string, first, requests int) {
		var list []*apiv1.SignedMessage
		for i := range requests {
			list = append(list, member.signAs(sender, member.newMessage(first+i, sender, partner.Ask)))
		}
		for _, result := range member.deliverAs(sender, list...) {
			resultCounts[sender+" "+result]++
		}
	}
	for first := 0; first < maxUnanswered+200; first += maxMessagesPerCall {
		sendRequests("acquirer", 1+first, maxMessagesPerCall)
	}
	sendRequests("third", 1_000_000, 1)
	warning := member.newMessage(2_000_000, "acquirer", partner.Warn)
	warning.Orders, warning.Code = []string{"A-1"}, 12
	if got := member.deliverAs("acquirer", member.signAs("acquirer", warning)); got[0] != "accepted" {
		t.Errorf("warning from a partner at its limit of holds: got %s, want accepted", got)
	}
	if resultCounts["acquirer accepted"] != maxUnanswered || resultCounts["acquirer later"] != 200 || resultCounts["third accepted"] != 1 {
		t.Errorf("got unexpected result counts %v", resultCounts)
	}
	for i := range partner.MaxMessages + 10 {
		m := member.newMessage(1, "acquirer", partner.Extend)
		m.AtMs, m.Reference, m.UntilMs = m.AtMs+int64(i), "court 7", m.AtMs+int64(1000+i)
		resultCounts[member.deliverAs("acquirer", member.signAs("acquirer", m))[0]]++
	}
	if resultCounts["accepted"] != partner.MaxMessages-1 || len(member.messageStore.Thread(fmt.Sprintf("%032x", 1), "member").Messages) != partner.MaxMessages {
		t.Errorf("%d messages about one hold are accepted", resultCounts["accepted"])
	}
	if got := member.deliverAs("acquirer", member.signAs("acquirer", member.newMessage(1, "acquirer", partner.Withdraw))); got[0] != "accepted" {
		t.Errorf("a hold with the maximum number of messages cannot be withdrawn: %s", got)
	}

	fullDelivery := &incomingDelivery{Service: member.Service, from: "acquirer", newThreads: map[string]bool{}, partnerBytes: messages.MaxBytes / 2, allBytes: messages.MaxBytes / 2}
	if err := fullDelivery.validateStorable(member.newMessage(5_000, "acquirer", partner.Ask)); err == nil {
		t.Error("a partner that uses half of the space can begin a new hold")
	}
	if err := fullDelivery.validateStorable(member.newMessage(2, "acquirer", partner.Withdraw)); err != nil {
		t.Errorf("a partner that uses half of the space cannot end a hold: %v", err)
	}
}

func (member *testMember) answerHoldAsEmployee(req *apiv1.AnswerHoldRequest) (*apiv1.Hold, error) {
	return member.AnswerHold(withCaller(member.t.Context(), identity.Identity{Institution: "member", Name: "Li"}), req)
}

// Two employees of the partner request a hold on the same order, each at a different node.
func TestHeldTotalCannotExceedOrderAmount(t *testing.T) {
	member := newTestMember(t)
	first, second := member.newMessage(1, "acquirer", partner.Ask), member.newMessage(2, "acquirer", partner.Ask)
	second.Orders, second.Words = first.Orders, "the rest, too"
	member.deliverAs("acquirer", member.signAs("acquirer", first), member.signAs("acquirer", second))
	hold := func(m *apiv1.PartnerMessage, amount int64) error {
		if _, err := member.answerHoldAsEmployee(&apiv1.AnswerHoldRequest{Id: m.About, Answer: partner.Allow}); err != nil {
			t.Fatal(err)
		}
		_, err := member.answerHoldAsEmployee(&apiv1.AnswerHoldRequest{Id: m.About, Answer: partner.Held, Amount: amount, PaidBy: "acquirer", OrderAmount: 600})
		return err
	}
	if err := hold(first, 400); err != nil {
		t.Fatal(err)
	}
	if err := hold(second, 201); err == nil || !strings.Contains(err.Error(), "amount: 4.00 CNY of order A-1 is already held") {
		t.Errorf("holding 6.01 CNY of a 6.00 CNY order: got %v, want an amount error", err)
	}
	if err := hold(second, 200); err != nil {
		t.Error(err)
	}
}

// Each request for a longer hold needs its own answer, even if it cites the same court order as the last one.
func TestEachExtensionRequestNeedsAnswer(t *testing.T) {
	member := newTestMember(t)
	holdRequest := member.newMessage(1, "acquirer", partner.Ask)
	member.deliverAs("acquirer", member.signAs("acquirer", holdRequest))
	answerAfterMinute := func(answer string) *apiv1.Hold {
		t.Helper()
		member.now = member.now.Add(time.Minute)
		h, err := member.answerHoldAsEmployee(&apiv1.AnswerHoldRequest{Id: holdRequest.About, Answer: answer, Amount: 500, PaidBy: "acquirer", OrderAmount: 500})
		if err != nil {
			t.Fatal(err)
		}
		return h
	}
	answerAfterMinute(partner.Allow)
	answerAfterMinute(partner.Held)
	for day := 4; day < 7; day++ {
		member.now = member.now.Add(time.Minute)
		extension := member.newMessage(1, "acquirer", partner.Extend)
		extension.Reference, extension.UntilMs = "court 7", member.now.AddDate(0, 0, day).UnixMilli()
		if got := member.deliverAs("acquirer", member.signAs("acquirer", extension)); got[0] != "accepted" {
			t.Fatal(got)
		}
		if h := answerAfterMinute(partner.Refused); h.WantedUntilMs != 0 || h.Reference != "" || h.State != partner.Held || h.AllowedBy != "Li" {
			t.Errorf("after the extension was refused, the hold is %v", h)
		}
	}
	if n := len(member.messageStore.Thread(holdRequest.About, "member").Messages); n != 9 {
		t.Errorf("%d messages are stored, want 9", n)
	}
}

// A client that got no response resends a request to extend a hold. The duplicate must not be
// stored, because it would need a new approval.
func TestRepeatedExtensionRequestIsIgnored(t *testing.T) {
	member := newTestMember(t)
	holdRequest := &apiv1.PartnerMessage{About: fmt.Sprintf("%032x", 1), AtMs: member.now.UnixMilli(), From: "member", To: "acquirer", What: partner.Ask, Orders: []string{"A-1"}, Amount: 500, Currency: "CNY", Code: 12, Hours: 72}
	heldMessage := member.newMessage(1, "acquirer", partner.Held)
	heldMessage.AtMs, heldMessage.Amount, heldMessage.OrderAmount, heldMessage.PaidBy, heldMessage.UntilMs = holdRequest.AtMs+1, 500, 500, "member", holdRequest.AtMs+1000
	if _, err := member.messageStore.Put(&apiv1.KeptMessage{Signed: member.signAs("member", holdRequest)}, &apiv1.KeptMessage{Signed: member.signAs("acquirer", heldMessage)}); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		if _, err := member.ChangeHold(withCaller(t.Context(), identity.Identity{Institution: "member"}), &apiv1.ChangeHoldRequest{Id: holdRequest.About, Change: partner.Extend, Reference: " 13812345678 ", UntilMs: member.now.AddDate(0, 0, 9).UnixMilli()}); err != nil {
			t.Fatal(err)
		}
	}
	if n := len(member.messageStore.Thread(holdRequest.About, "member").Messages); n != 3 {
		t.Errorf("%d messages are stored, want 3", n)
	}
}

// A node with a new disk copies messages from partners, if it cannot get them from its own institution.
func TestMessagesCopiedFromPartnerAreVerified(t *testing.T) {
	member := newTestMember(t)
	sender, err := member.findNode(risk.ID{2}.String())
	if err != nil {
		t.Fatal(err)
	}
	ownRequest := &apiv1.PartnerMessage{About: fmt.Sprintf("%032x", 2), AtMs: member.now.UnixMilli() - 1, From: "member", To: "acquirer", What: partner.Ask, Orders: []string{"A-2"}, Amount: 1, Currency: "CNY", Code: 12, Hours: 72}
	noOrder, forged, fromFuture := member.newMessage(3, "acquirer", partner.Ask), member.newMessage(4, "member", partner.Ask), member.newMessage(5, "acquirer", partner.Ask)
	noOrder.Orders, forged.To, fromFuture.AtMs = nil, "acquirer", member.now.AddDate(1, 0, 0).UnixMilli()
	// A former node signed this message, and the partner signed a receipt for it.
	fromFormerNode := member.newMessage(7, "member", partner.Ask)
	fromFormerNode.To = "acquirer"
	signedByFormerNode := member.signAs("member", fromFormerNode)
	signedByFormerNode.Node = risk.ID{9}.String()
	signer, err := ledger.NewSigner("net.example/log", member.keys["acquirer"])
	if err != nil {
		t.Fatal(err)
	}
	hash := sha256.Sum256(signedByFormerNode.Message)
	receipt := &apiv1.MessageReceipt{Hash: hash[:], Node: sender.Node.String(), AtMs: 1}
	if receipt.Signature, err = ledger.SignReceipt(hash, 1, signer); err != nil {
		t.Fatal(err)
	}
	if err := member.saveCopies([]*apiv1.KeptMessage{
		{Signed: signedByFormerNode, Receipt: receipt},
		{Signed: member.signAs("acquirer", member.newMessage(1, "acquirer", partner.Ask))},
		{Signed: member.signAs("member", ownRequest), Receipt: &apiv1.MessageReceipt{Node: sender.Node.String()}}, // invalid
		{},
		{Signed: member.signAs("acquirer", noOrder)},
		{Signed: member.signAs("acquirer", forged)},
		{Signed: member.signAs("acquirer", fromFuture)},
		{Signed: member.signAs("third", member.newMessage(6, "third", partner.Ask))},
	}, sender); err != nil {
		t.Fatal(err)
	}
	list, _, _ := member.messageStore.MessagesAfter(0, 10, "", "")
	if len(list) != 3 || len(member.messageStore.Undelivered("member")["acquirer"]) != 1 {
		t.Errorf("got %d stored messages, want 3, one of them undelivered: %v", len(list), list)
	}

	// The partner can copy all three messages from this node, and can verify their signatures.
	response, err := member.CopyMessages(withCaller(t.Context(), identity.Identity{Institution: "acquirer"}), &apiv1.CopyMessagesRequest{})
	if err != nil || len(response.Messages) != 3 {
		t.Fatalf("%v, %v", response, err)
	}
	for _, k := range response.Messages {
		if _, author, err := member.decodeAndVerify(k.Signed); err != nil || author == nil {
			t.Errorf("the partner cannot verify %v: %v", k, err)
		}
	}
}

// The process is killed after it stores a request, but before it creates the request's inbox entry.
func TestRequestGetsEntryAfterCrash(t *testing.T) {
	member := newTestMember(t)
	signed := member.signAs("acquirer", member.newMessage(1, "acquirer", partner.Ask))
	if _, err := member.messageStore.Put(&apiv1.KeptMessage{Signed: signed}); err != nil {
		t.Fatal(err)
	}
	if err := member.updateOpenEntries(); err != nil {
		t.Fatal(err)
	}
	list, _ := member.inbox.After(0, 10, nil)
	if len(list) != 1 || list[0].What != "hold_asked" {
		t.Errorf("got entries %v, want one hold_asked", list)
	}
}

func TestListHoldsNewestFirst(t *testing.T) {
	member := newTestMember(t)
	for i := range 5 {
		member.deliverAs("acquirer", member.signAs("acquirer", member.newMessage(i+1, "acquirer", partner.Ask)))
	}
	req, orders := &apiv1.ListHoldsRequest{NewestFirst: true, Limit: 2}, []string{}
	for hasMore := true; hasMore; {
		response, err := member.ListHolds(t.Context(), req)
		if err != nil {
			t.Fatal(err)
		}
		for _, h := range response.Holds {
			orders, req.After = append(orders, h.Order), h.Cursor
		}
		hasMore = response.More
	}
	if got := fmt.Sprint(orders); got != "[A-5 A-4 A-3 A-2 A-1]" {
		t.Errorf("got orders %s, want A-5 to A-1", got)
	}
}

func TestOrderNumberWithPersonalDataIsRefused(t *testing.T) {
	member := newTestMember(t)
	for order, wantRefused := range map[string]bool{"13800138000": true, "li@example.com": true, "11010519491231002X": true, "4200002817202612": false, "A-13800138000": false} {
		_, err := member.AskHold(t.Context(), &apiv1.AskHoldRequest{Partner: "acquirer", Order: order, Amount: 1, Currency: "CNY", Code: 12})
		if isRefused := err != nil && strings.Contains(err.Error(), "order: looks like"); isRefused != wantRefused {
			t.Errorf("%s: %v", order, err)
		}
	}
}

func TestMissingOrderIsRefused(t *testing.T) {
	member := newTestMember(t)
	for _, order := range []string{"", "null", "0", "000000000000", "N/A"} {
		_, err := member.AskHold(t.Context(), &apiv1.AskHoldRequest{Partner: "acquirer", Order: order, Amount: 1, Currency: "CNY", Code: 12})
		if err == nil || !strings.Contains(err.Error(), "order: required; enter the order number") {
			t.Errorf("order %q: got %v, want a missing-order error", order, err)
		}
	}
}
