package links

import (
	"log/slog"
	"testing"
	"time"

	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/shared"
	"github.com/risknet/risknet/node/serving"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
	"github.com/risknet/risknet/store/ledgertest"
)

// A case is a fraud report that lists several identifiers of a merchant. One of them is the credit
// code, which is the company's registration number. An acquirer is asked whether one of its
// merchant numbers belongs to the case. It sends its answer to the hub. The hub stores a "yes" as a
// request to link that merchant number to the case.

type fakeInbox map[string]*apiv1.InboxEntry

func (i fakeInbox) Get(id string) *apiv1.InboxEntry { return i[id] }

func (i fakeInbox) Put(id string, change func(*apiv1.InboxEntry) bool) error {
	if i[id] == nil {
		i[id] = &apiv1.InboxEntry{}
	}
	if change(i[id]) {
		i[id].State = "new"
	}
	return nil
}

// protocol7State is the state of a network that uses protocol 7.
type protocol7State struct{ State }

func (protocol7State) Network() (*risk.Network, error) { return &risk.Network{Protocol: 7}, nil }

// testHub is a node of the hub. Its directory assigns the code 0102 to the acquirer acme, and 0203
// to the acquirer bolt.
type testHub struct {
	*Keeper
	t                 *testing.T
	ledger            *ledgertest.Ledger
	creditCodeListing risk.ListingID // the case that answers refer to
}

func requireNoError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newTestHub(t *testing.T) *testHub {
	ledger := ledgertest.New(t)
	now := func() time.Time { return ledger.At }
	checker, err := check.New(check.Config{Now: now})
	requireNoError(t, err)
	// The store calls OnCut after each transaction.
	ledger.Store, err = store.Open(t.TempDir(), store.Options{Logger: slog.New(slog.DiscardHandler), OnCut: func(cut store.TransactionChanges) { checker.ApplyBatch(serving.BatchOf(cut)) }})
	requireNoError(t, err)
	view, err := serving.WholeState(ledger.Store)
	requireNoError(t, err)
	checker.Begin(serving.Source(ledger.Store.Reader()), view)
	ledger.CreateNetwork([32]byte{1})
	ledger.Apply(ledger.Hub, &risk.SetInstitutionCodes{Change: risk.InstitutionCodes{Version: 1, List: []risk.InstitutionCodeEntry{
		{Kinds: 1 << risk.KindMerchant, Names: []risk.InstitutionName{{Name: "0102"}, {Name: "ACME"}}},
		{Kinds: 1 << risk.KindMerchant, Names: []risk.InstitutionName{{Name: "0203"}, {Name: "BOLT"}}}}}}, nil, nil)
	var items []risk.Item
	var bodies []risk.Body
	for _, item := range []risk.Item{{Op: risk.ItemPublish, Kind: risk.KindMerchant}, {Op: risk.ItemAddIdentifier, Kind: risk.KindCompany}} {
		data, err := (&risk.ListingBody{Token: risk.Token{1}, Epoch: 1, Part: risk.CaseRoleSuspect, Action: risk.Deny, Purposes: risk.AllPurposes, Tier: 2}).Encode()
		requireNoError(t, err)
		body := risk.NewBody(data)
		item.Code, item.Level, item.List, item.Expiry, item.Origin.Kind, item.Commitment = 9, 2, risk.ListBlack, now().Add(time.Hour).UnixMilli(), risk.OriginOwn, body.Commit()
		items, bodies = append(items, item), append(bodies, body)
	}
	ledger.Apply(ledger.Members[0], &risk.Listings{}, items, bodies)
	e := &env.Env{Config: &config.Config{Data: t.TempDir(), Reporter: ledger.Hub.ID.String()}, Identity: identity.Identity{Institution: "hub"}, Now: now, Log: slog.New(slog.DiscardHandler),
		Nodes: func() ([]*risk.NodeRecord, error) {
			return []*risk.NodeRecord{{Institution: "acme"}, {Institution: "bolt"}}, nil
		}}
	records := shared.New(e)
	k, err := Open(e, records, ledger.Store, checker, fakeInbox{})
	requireNoError(t, err)
	t.Cleanup(func() {
		requireNoError(t, records.Close())
		requireNoError(t, ledger.Store.Close())
	})
	return &testHub{k, t, ledger, risk.ListingID{Leaf: ledger.Store.Head().Size - 1, Item: 1}}
}

// sendAnswer sends the hub an answer from the acquirer bolt, and returns the state and the reason in the
// hub's response.
func (h *testHub) sendAnswer(answer string, number byte, acquirer string, source risk.ListingID, answeredAt int64) string {
	h.t.Helper()
	token := risk.Token{number}
	results, err := h.receive(h.t.Context(), "bolt", &apiv1.LinkList{Links: []*apiv1.MerchantLink{
		{State: answer, Merchant: &apiv1.AskedToken{Epoch: 1, Token: token[:]}, Acquirer: acquirer, CaseListing: source.String(), AnsweredMs: answeredAt}}})
	switch {
	case err != nil:
		return status.Code(err).String()
	case len(results.Links) == 0:
		return "later"
	}
	return results.Links[0].State + results.Links[0].Reason
}

func TestHubVerifiesAnswers(t *testing.T) {
	h := newTestHub(t)
	for name, test := range map[string]struct{ got, want string }{
		"own code":                    {h.sendAnswer("yes", 2, "0203", h.creditCodeListing, 1), "yes"},
		"unknown code":                {h.sendAnswer("yes", 3, "0999", h.creditCodeListing, 1), "yes"},
		"code of another member":      {h.sendAnswer("yes", 4, "0102", h.creditCodeListing, 1), "refusednot_your_merchant"},
		"number already in case":      {h.sendAnswer("yes", 1, "0203", h.creditCodeListing, 1), "refusedalready_listed"},
		"source is not a credit code": {h.sendAnswer("yes", 5, "0203", risk.ListingID{Leaf: h.creditCodeListing.Leaf}, 1), "refusedno_case"},
		"case not replicated yet":     {h.sendAnswer("yes", 5, "0203", risk.ListingID{Leaf: 99}, 1), "later"},
		"merchant number as code":     {h.sendAnswer("yes", 5, "0203/77", h.creditCodeListing, 1), "InvalidArgument"},
		"no without a previous yes":   {h.sendAnswer("no", 6, "0203", h.creditCodeListing, 1), "no"},
	} {
		if test.got != test.want {
			t.Errorf("%s: got %s, want %s", name, test.got, test.want)
		}
	}
	requests := h.selectLinks(nil)
	if len(requests) != 2 || requests[0].IsOwnCode == requests[1].IsOwnCode {
		t.Fatalf("got requests %v, want two, of which one has IsOwnCode", requests)
	}
	if h.sendAnswer("no", 3, "0999", h.creditCodeListing, 2); h.sendAnswer("yes", 3, "0999", h.creditCodeListing, 1) != "no" {
		t.Error("a delayed yes overwrote the no that retracted it")
	}
	h.ledger.At = h.ledger.At.Add(2 * time.Hour)
	if got := h.sendAnswer("yes", 7, "0203", h.creditCodeListing, 1); got != "refusedno_case" {
		t.Errorf("the case has expired, and the request is %s", got)
	}
	if err := h.update(); err != nil || len(h.selectLinks(nil)) != 0 {
		t.Errorf("got error %v or remaining requests after the case expired, want neither", err)
	}
}

func TestOnlyNewRequestsCountAgainstTheLimit(t *testing.T) {
	h := newTestHub(t)
	const firstNumber, extraNumber = 2, 2 + maxWaitingRequests
	for number := range byte(maxWaitingRequests) {
		if got := h.sendAnswer("yes", firstNumber+number, "0203", h.creditCodeListing, 1); got != "yes" {
			t.Fatalf("request %d is %s, want yes", number+1, got)
		}
	}
	if got := h.sendAnswer("yes", extraNumber, "0203", h.creditCodeListing, 1); got != "later" {
		t.Errorf("a request above the limit is %s, want later", got)
	}
	if got := h.sendAnswer("yes", firstNumber, "0203", h.creditCodeListing, 2); got != "yes" {
		t.Errorf("a repeated answer to a waiting request is %s, want yes", got)
	}
}

func TestNewRequestKeepsReasonOfEndedLink(t *testing.T) {
	h := newTestHub(t)
	h.sendAnswer("yes", 2, "0203", h.creditCodeListing, 1)
	endedLink := h.selectLinks(nil)[0]
	endedLink.State, endedLink.Reason = stateEnded, "link_ended"
	requireNoError(t, h.save(endedLink, madeAtThisNode))
	for i, answer := range []string{"yes", "no", "yes"} {
		h.sendAnswer(answer, 2, "0203", h.creditCodeListing, int64(2+i))
		requireNoError(t, h.update())
		if got := h.selectLinks(nil)[0]; got.State != answer || got.Reason != "link_ended" {
			t.Fatalf("after answer %d, the hub has %v", i+1, got)
		}
	}
}

func TestRecordOnboardingCreatesQuestionWithoutAllocating(t *testing.T) {
	h := newTestHub(t)
	query := &check.Query{Subjects: []check.Subject{
		{Kind: risk.KindMerchant, Asked: []risk.TokenLookup{{Kind: risk.KindMerchant, Epoch: 1, Token: risk.Token{2}}}},
		{Kind: risk.KindCompany, Asked: []risk.TokenLookup{{Kind: risk.KindCompany, Epoch: 1, Token: risk.Token{1}}}}}}
	if h.RecordOnboarding(&identity.Identity{Institution: "acme"}, query); len(h.onboardingQueue) != 0 {
		t.Fatal("the merchant of another institution's check was queued")
	}
	if n := testing.AllocsPerRun(100, func() { h.RecordOnboarding(&h.Identity, query) }); n != 0 {
		t.Errorf("a check allocates %v times", n)
	}
	list, err := h.ListLinks(t.Context(), &apiv1.ListLinksRequest{})
	if err != nil || len(list.Links) != 1 || list.Links[0].State != stateAsked {
		t.Fatalf("got %v, %v; want one question", list, err)
	}
	h.state = protocol7State{h.state}
	_, err = h.AnswerLink(t.Context(), &apiv1.AnswerLinkRequest{Id: list.Links[0].Id, Answer: stateYes})
	if want := "protocol: a link needs protocol 8, and the network uses protocol 7; answer again after the hub upgrades the protocol"; status.Convert(err).Message() != want {
		t.Errorf("a yes under protocol 7: %v", err)
	}
}
