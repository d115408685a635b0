package escrows

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"fmt"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/risknet/risknet/api/escrow"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/shared"
	"github.com/risknet/risknet/node/tasks/inbox"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store/ledger"
)

const day = 24 * time.Hour

// testNode is a node of the acquirer "bank" with one blacklisted merchant. It also serves as the
// fake implementation of Merchants and Holds.
//
// An escrow is the acquirer's own decision to pay the merchant only after delivery. It requires
// that either an authority or two independent sources have blacklisted the merchant.
//
// A hold is another institution's request not to pay out one order.
type testNode struct {
	*Service
	t       *testing.T
	id      string // of the merchant's escrow
	clock   time.Time
	box     *inbox.Box
	records *shared.Store

	ledgerSize   uint64
	epoch        uint32
	states       []risk.ListingState // states of the merchant's listings, each by a different reporter
	expiries     map[int]int64       // by the index in states; other listings expire after more than a year
	holds        []*apiv1.Hold
	holdsVersion uint64

	unapprovedOrder string // its hold may have an approval at a node that is down

	changes     map[int]func(*risk.ListingDetail) // by the index in states; see changeListing
	isProtected bool
}

func (n *testNode) token() *apiv1.AskedToken {
	return &apiv1.AskedToken{Epoch: n.epoch, Token: fmt.Appendf(nil, "%16d", n.epoch)}
}

func (n *testNode) Identify(context.Context, *apiv1.Subject, uint64) ([]*apiv1.AskedToken, string, error) {
	return []*apiv1.AskedToken{n.token()}, "0102", nil
}

func (n *testNode) Listings(tokens []*apiv1.AskedToken, now int64) (*escrow.Listings, uint64, error) {
	listings := &escrow.Listings{Policy: risk.DefaultPolicy(), Now: now, IsProtected: n.isProtected}
	for i, state := range n.states {
		if slices.ContainsFunc(tokens, func(t *apiv1.AskedToken) bool { return t.Epoch == n.epoch }) {
			listings.All = append(listings.All, &risk.ListingDetail{Body: risk.ListingBody{Tier: 2, Action: risk.Deny, Purposes: risk.AllPurposes}, Listing: risk.Listing{Reporter: risk.ID{byte(i + 1)}, State: state,
				ReportedAt: now, ChangedAt: now, Item: risk.Item{Kind: risk.KindMerchant, Code: 9, Expiry: cmp.Or(n.expiries[i], now+400*day.Milliseconds()), Origin: risk.Origin{Kind: risk.OriginOwn}}}})
			if change := n.changes[i]; change != nil {
				change(listings.All[i])
			}
		}
	}
	return listings, n.ledgerSize, nil
}

func (n *testNode) Position() (uint64, uint32)          { return n.ledgerSize, n.epoch }
func (n *testNode) AcquirerCode(acquirer string) string { return acquirer }
func (n *testNode) IsLinked(*escrow.State, int64) bool  { return false }
func (n *testNode) RefreshHolds(context.Context)        {}

func (n *testNode) MayLackApproval(order string) bool { return order == n.unapprovedOrder }

func (n *testNode) ReceivedHolds(order string) []*apiv1.Hold {
	return slices.DeleteFunc(slices.Clone(n.holds), func(h *apiv1.Hold) bool { return h.Order != order })
}

func (n *testNode) OrdersWithChangedHolds(after uint64) (orders []string, next uint64) {
	if after != n.holdsVersion {
		orders = []string{"T-1", "T-2"}
	}
	return orders, n.holdsVersion
}

func testKey(node byte) ed25519.PrivateKey {
	return ed25519.NewKeyFromSeed(slices.Repeat([]byte{node}, ed25519.SeedSize))
}

// newTestNode returns a node whose merchant has an escrow with two purchase orders, T-1 and T-2,
// paid by customers of the institution "wallet".
func newTestNode(t *testing.T) *testNode {
	n := newNodeWithoutEscrow(t)
	n.startEscrow("T-1", "T-2")
	return n
}

func newNodeWithoutEscrow(t *testing.T) *testNode {
	n := &testNode{t: t, clock: time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC), ledgerSize: 10, epoch: 1, states: []risk.ListingState{risk.Active, risk.Active}}
	n.changes = map[int]func(*risk.ListingDetail){}
	var nodes []*risk.NodeRecord
	for i, institution := range []string{"bank", "wallet", "rival"} {
		nodes = append(nodes, &risk.NodeRecord{Node: risk.ID{byte(i)}, Institution: institution})
		copy(nodes[i].LogKey.Bytes[:], testKey(byte(i)).Public().(ed25519.PublicKey))
	}
	e := &env.Env{Config: &config.Config{Data: t.TempDir()}, Identity: identity.Identity{Institution: "bank"}, Log: slog.New(slog.DiscardHandler), Now: func() time.Time { return n.clock },
		Nodes:  func() ([]*risk.NodeRecord, error) { return nodes, nil },
		Caller: func(context.Context) identity.Identity { return identity.Identity{Institution: "bank", Name: "li"} }}
	var err error
	n.box, err = inbox.Open(filepath.Join(t.TempDir(), "inbox"), e.Now)
	n.must(err)
	n.open(e)
	t.Cleanup(func() { n.must(n.records.Close()); n.must(n.box.Close()) })
	return n
}

func (n *testNode) startEscrow(orders ...string) {
	v, err := n.StartEscrow(n.t.Context(), &apiv1.StartEscrowRequest{Clause: "9.2"})
	n.must(err)
	n.id = v.Id
	n.must(n.addOrders(orders...))
}

func (n *testNode) open(e *env.Env) {
	var err error
	n.records = shared.New(e)
	n.Service, err = Open(e, n.records, Dependencies{Merchants: n, Inbox: n.box, Holds: n, IsLive: func() bool { return true }, Ready: func() error { return nil },
		LedgerName: func() (string, error) { return "test", nil }, Signer: func(origin string) (ledger.Signer, error) { return ledger.NewSigner(origin, testKey(0)) }})
	n.must(err)
}

func (n *testNode) restart() {
	n.must(n.records.Close())
	n.open(n.Env)
}

func (n *testNode) must(err error) {
	n.t.Helper()
	if err != nil {
		n.t.Fatal(err)
	}
}

func (n *testNode) wantError(err error, text string) {
	n.t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		n.t.Fatalf("got %v; want an error with %q", err, text)
	}
}

func (n *testNode) addOrders(orders ...string) error {
	req := &apiv1.AddEscrowOrdersRequest{Id: n.id}
	for _, order := range orders {
		req.Orders = append(req.Orders, &apiv1.NewEscrowOrder{Order: order, PaidBy: "wallet", Amount: 1000, Currency: "CNY"})
	}
	_, err := n.AddEscrowOrders(n.t.Context(), req)
	return err
}

func (n *testNode) changeOrders(change, reference string, orders ...string) error {
	_, err := n.ChangeEscrowOrders(n.t.Context(), &apiv1.ChangeEscrowOrdersRequest{Change: change, Reference: reference, Orders: orders})
	return err
}

// advanceAndExpect advances the clock by d. It then compares want with a summary of the escrow's
// state, its unsettled money and the open inbox entries.
func (n *testNode) advanceAndExpect(d time.Duration, want string) {
	n.t.Helper()
	n.clock = n.clock.Add(d)
	n.must(n.tick())
	got := []string{"deleted"}
	if v, err := n.viewByID(n.id); err == nil {
		got = []string{v.State, fmt.Sprint(v.Sums[0].Open)}
	}
	entries, _ := n.box.After(0, 100, []string{inbox.StateNew, inbox.StateClaimed})
	slices.SortFunc(entries, func(a, b *apiv1.InboxEntry) int { return strings.Compare(a.What, b.What) })
	for _, e := range entries {
		got = append(got, e.What)
	}
	if strings.Join(got, " ") != want {
		n.t.Fatalf("got %q; want %q", got, want)
	}
}

func TestPersonMustDecideAfter30Days(t *testing.T) {
	n := newTestNode(t)
	n.advanceAndExpect(26*day, "running 2000")
	n.advanceAndExpect(day, "running 2000 escrow_decide")
	_, err := n.box.Handle("escrow-decide-"+n.id, inbox.StateDone, "li", "") // older releases let a person close this entry
	n.must(err)
	n.advanceAndExpect(10*day, "running 2000 escrow_decide")
	// The field Words contains the person's reason.
	postponement := &apiv1.ChangeEscrowRequest{Id: n.id, Change: escrow.Postpone, Words: "a court decides", UntilMs: n.clock.Add(100 * day).UnixMilli()}
	_, err = n.ChangeEscrow(t.Context(), postponement)
	n.wantError(err, "at most 90 days ahead")
	postponement.UntilMs = n.clock.Add(20 * day).UnixMilli()
	_, err = n.ChangeEscrow(t.Context(), postponement)
	n.must(err)
	n.advanceAndExpect(0, "running 2000")
	n.advanceAndExpect(17*day, "running 2000 escrow_decide")
	_, err = n.ChangeEscrow(t.Context(), &apiv1.ChangeEscrowRequest{Id: n.id, Change: escrow.Return, Words: "closed"})
	n.must(err)
	n.advanceAndExpect(0, "running 2000 escrow_due")
	n.must(n.changeOrders(escrow.Returned, "", "T-1", "T-2"))
	n.advanceAndExpect(0, "running 0")
}

func TestInboxWarnsBeforeTheListingsExpire(t *testing.T) {
	n := newTestNode(t)
	n.expiries = map[int]int64{0: n.clock.Add(20 * day).UnixMilli(), 1: n.clock.Add(25 * day).UnixMilli()}
	n.advanceAndExpect(12*day, "running 2000 escrow_decide")
	n.advanceAndExpect(day, "running 2000 escrow_decide escrow_expiring")
	n.states = append(n.states, risk.Active) // now two listings remain after the first one expires
	n.advanceAndExpect(0, "running 2000")
	n.advanceAndExpect(8*day, "running 2000 escrow_decide escrow_expiring")
	if due := n.box.Get("escrow-expiring-" + n.id).DueMs; due != n.expiries[1] {
		t.Errorf("the entry is due at %d; want %d", due, n.expiries[1])
	}
	n.advanceAndExpect(4*day, "suspended 2000 escrow_decide")
	n.advanceAndExpect(3*day, "suspended 2000 escrow_decide")
}

func TestDecisionIsAllowedThreeDaysBeforeItIsDue(t *testing.T) {
	n := newTestNode(t)
	n.expiries = map[int]int64{0: n.clock.Add(20 * day).UnixMilli()}
	decision := &apiv1.ChangeEscrowRequest{Id: n.id, Change: escrow.Return, Words: "closed", Orders: []string{"T-1"}}
	n.advanceAndExpect(9*day, "running 2000")
	_, err := n.ChangeEscrow(t.Context(), decision)
	n.wantError(err, "decision is not allowed before 2027-01-11")
	n.advanceAndExpect(day, "running 2000 escrow_decide")
	_, err = n.ChangeEscrow(t.Context(), decision)
	n.must(err)
	n.advanceAndExpect(10*day, "suspended 2000 escrow_decide escrow_due")
	n.clock = n.clock.Add(escrow.MaxSuspension)
	n.must(n.tick())
	n.must(n.changeOrders(escrow.Returned, "", "T-1"))
	n.wantError(n.changeOrders(escrow.PaidOut, "", "T-2"), "still kept")
}

// An institution watches its own merchants. If one of them is blacklisted, the inbox gets a
// "subject_listed" entry. Other kinds of entry can concern other institutions' merchants.
func TestEscrowIsSuggestedOnlyForWatchedMerchants(t *testing.T) {
	n := newTestNode(t)
	for kind, want := range map[string]bool{"payments_passed": false, "hold_answered": false, "subject_listed": true} {
		token := &apiv1.AskedToken{Epoch: n.epoch, Token: fmt.Appendf(nil, "%16s", kind)}
		n.must(n.box.Put(fmt.Sprintf("%s-merchant-%x", kind, token.Token), func(e *apiv1.InboxEntry) bool {
			e.What, e.Kind, e.Token = kind, "merchant", token
			return true
		}))
		n.must(n.tick())
		if got := n.box.Get(fmt.Sprintf("escrow-possible-%x", token.Token)) != nil; got != want {
			t.Errorf("%s: got %v; want %v", kind, got, want)
		}
	}
}

func TestSuspensionKeepsOrders(t *testing.T) {
	n := newTestNode(t)
	n.states[1] = risk.Suspended
	n.advanceAndExpect(0, "suspended 2000 escrow_decide")
	n.wantError(n.addOrders("T-3"), "accepts no new orders")
	n.must(n.addOrders("T-1"))
	n.states[1] = risk.Active
	n.advanceAndExpect(71*time.Hour, "running 2000")
	n.states[1] = risk.Suspended
	n.advanceAndExpect(0, "suspended 2000 escrow_decide")
	n.restart()
	n.advanceAndExpect(71*time.Hour, "suspended 2000 escrow_decide")
	n.advanceAndExpect(time.Hour, "suspended 2000 escrow_decide")
}

func TestLaggingNodeDoesNotEndEscrow(t *testing.T) {
	n := newTestNode(t)
	n.states, n.ledgerSize = nil, 9
	n.advanceAndExpect(0, "running 2000")
	n.ledgerSize = 11
	n.wantError(n.addOrders("T-3"), "accepts no new orders") // even before the next tick
}

func TestEscrowSurvivesANewTokenKey(t *testing.T) {
	n := newTestNode(t)
	n.epoch = 2
	n.advanceAndExpect(0, "running 2000 escrow_needs_merchant")
	_, err := n.ChangeEscrow(t.Context(), &apiv1.ChangeEscrowRequest{Id: n.id, Change: escrow.Rekey})
	n.must(err)
	n.advanceAndExpect(0, "running 2000")
	n.states[0] = risk.Withdrawn
	n.advanceAndExpect(0, "suspended 2000 escrow_decide")
}

func TestEscrowIsDeletedOnlyWhenSettled(t *testing.T) {
	n := newTestNode(t)
	n.holds, n.holdsVersion = []*apiv1.Hold{{Id: "h", Order: "T-1", State: "returned", Held: 400, Currency: "CNY"}}, 1
	_, err := n.ChangeEscrow(t.Context(), &apiv1.ChangeEscrowRequest{Id: n.id, Change: escrow.End, Words: "a guarantee"})
	n.must(err)
	n.advanceAndExpect(0, "ended 1600 escrow_due")
	n.holds = nil // the hold is deleted before the escrow
	n.restart()
	n.advanceAndExpect(181*day, "ended 1600 escrow_due")
	n.must(n.changeOrders(escrow.PaidOut, "", "T-1", "T-2"))
	n.advanceAndExpect(179*day, "ended 0")
	n.advanceAndExpect(2*day, "deleted")
	if n.events.Len() != 0 || len(n.book.orders) != 0 || len(n.book.escrows) != 0 {
		t.Errorf("%d events, %d orders and %d escrows remain", n.events.Len(), len(n.book.orders), len(n.book.escrows))
	}
}

func TestRefusedCallChangesNothing(t *testing.T) {
	n := newTestNode(t)
	n.wantError(n.addOrders("T-3", "13800138000"), "looks like a phone number")
	n.wantError(n.addOrders("T-3", "T-3"), "appears more than once")
	n.wantError(n.changeOrders(escrow.Refunded, "", "T-1", "T-9"), "T-9 is not in any escrow")
	n.wantError(n.changeOrders(escrow.Delivered, " ", "T-1"), "the merchant's own claim is not proof")
	n.advanceAndExpect(0, "running 2000")
	for range 2 {
		n.must(n.changeOrders(escrow.Remove, "another merchant's", "T-2"))
	}
	n.advanceAndExpect(0, "running 1000")
	n.must(n.addOrders("T-2"))
	n.advanceAndExpect(0, "running 2000")
}

func TestOrderCursorSurvivesHoldsAndRestart(t *testing.T) {
	n := newTestNode(t)
	req := &apiv1.ListEscrowOrdersRequest{ToDo: true}
	wantNextOrders := func(want string) {
		t.Helper()
		response, err := n.ListEscrowOrders(t.Context(), req)
		n.must(err)
		got := ""
		for _, o := range response.Orders {
			got, req.After = got+o.Order, o.Cursor
		}
		if got != want {
			t.Fatalf("got %q; want %q", got, want)
		}
	}
	n.holds, n.holdsVersion = []*apiv1.Hold{{Id: "h", Order: "T-1", State: "held", Held: 400, Currency: "CNY"}}, 1
	n.must(n.changeOrders(escrow.Delivered, "SF-1", "T-1", "T-2"))
	wantNextOrders("T-2")
	wantNextOrders("")
	n.holds[0].State, n.holdsVersion = "expired", 2
	wantNextOrders("T-1")
	n.restart()
	wantNextOrders("T-1T-2")
}

// If two nodes start the same escrow and add its orders concurrently, their events must merge into
// one escrow.
func TestConcurrentEscrowsMerge(t *testing.T) {
	a, b := newTestNode(t), newTestNode(t)
	a.must(a.changeOrders(escrow.Refunded, "", "T-1"))
	b.must(b.changeOrders(escrow.Delivered, "SF-1", "T-2"))
	a.must(a.events.Put(slices.Collect(b.events.All())...))
	b.must(b.events.Put(slices.Collect(a.events.All())...))
	a.advanceAndExpect(0, "running 1000 escrow_due")
	listA, err := a.ListEscrows(t.Context(), &apiv1.ListEscrowsRequest{})
	a.must(err)
	listB, err := b.ListEscrows(t.Context(), &apiv1.ListEscrowsRequest{})
	b.must(err)
	if len(listA.Escrows) != 1 || !proto.Equal(listA, listB) {
		t.Errorf("got %v and %v, want the same single escrow", listA, listB)
	}
}

func TestOnlyBuyerInstitutionConfirmsDelivery(t *testing.T) {
	n := newTestNode(t)
	confirm := func(caller, from string, node, key byte) (string, error) {
		message, err := (&apiv1.DeliveryConfirmation{From: from, Partner: "bank", Order: "T-1"}).MarshalVT()
		n.must(err)
		signer, err := ledger.NewSigner("test", testKey(key))
		n.must(err)
		signature, err := ledger.SignMessage(signedHash(message), signer)
		n.must(err)
		response, err := n.acceptConfirmations(t.Context(), caller, &apiv1.SendConfirmationsRequest{Confirmations: []*apiv1.SignedConfirmation{{Message: message, Node: risk.ID{node}.String(), Signature: signature}}})
		return strings.Join(response.GetStates(), ""), err
	}
	_, err := confirm("rival", "wallet", 2, 2)
	n.wantError(err, "expected a valid confirmation from rival")
	_, err = confirm("wallet", "wallet", 1, 2)
	n.wantError(err, "must be signed by a node of wallet")
	if state, err := confirm("rival", "rival", 2, 2); state != escrow.UnknownOrder || len(n.customerOrders(t.Context(), "rival", "").Orders) != 0 {
		t.Errorf("another institution: got %q, %v; want UnknownOrder and no visible orders", state, err)
	}
	selfConfirmed, err := n.ConfirmDeliveries(t.Context(), &apiv1.ConfirmDeliveriesRequest{Partner: "bank", Orders: []string{"T-1"}})
	if n.must(err); selfConfirmed.Confirmations[0].State != escrow.UnknownOrder {
		t.Errorf("the acquirer has confirmed the order of a wallet's customer: %v", selfConfirmed)
	}
	n.advanceAndExpect(0, "running 2000")
	if state, err := confirm("wallet", "wallet", 1, 1); state != escrow.Accepted {
		t.Errorf("the buyer's institution: got %q, %v; want Accepted", state, err)
	}
	n.advanceAndExpect(0, "running 2000 escrow_due")
}
