package usecase_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/api/escrow"
	"github.com/risknet/risknet/api/partner"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/complaints"
	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/jobs/ordertable"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk"
)

// holdParties has a network in which member-1 asks member-2 for holds. Holds, escrows and complaints affect
// each other, so their tests share it.
type holdParties struct {
	*network
	hub, asker, acquirer *client.Client
}

func TestHoldsEscrowsAndComplaints(t *testing.T) {
	n := startNetwork(t, 3)
	p := holdParties{n, n.connect("hub"), n.connect("member-1"), n.connect("member-2")}
	t.Run("asking for a hold", p.testHoldRequests)
	t.Run("acting on a hold", p.testHoldActs)
	t.Run("an escrow", p.testEscrow)
	t.Run("a complaint", p.testComplaint)
}

func holdOrder(number, merchant string) *apiv1.AskHoldRequest {
	return &apiv1.AskHoldRequest{Partner: "member-2", Order: number, Amount: 50_000, Currency: "CNY", Code: 12, Merchant: merchant}
}

func (p holdParties) ask(t *testing.T, order *apiv1.AskHoldRequest) (*apiv1.Hold, usecase.Warnings) {
	t.Helper()
	plan, err := usecase.HoldRequest{Order: order}.Plan(t.Context(), p.asker)
	must(t, err)
	hold, warnings, err := plan.Apply(t.Context())
	must(t, err)
	return hold, warnings
}

// askAndReceive returns the hold as the acquirer sees it.
func (p holdParties) askAndReceive(t *testing.T, number string) (received *apiv1.Hold) {
	t.Helper()
	sent, _ := p.ask(t, holdOrder(number, ""))
	await.Condition(t, "the acquirer has the request", func() bool {
		must(t, p.acquirer.Holds(t.Context(), &apiv1.ListHoldsRequest{Id: sent.Id}, func(h *apiv1.Hold) error {
			received = h
			return nil
		}))
		return received != nil
	})
	return received
}

func wantRefusalWith(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Errorf("got %v, want an error with %q", err, text)
	}
}

func (p holdParties) testHoldRequests(t *testing.T) {
	order := holdOrder("A-1", "")
	order.Words, order.Reference, order.UntilMs = "call 13800138000", "No. 7", time.Now().AddDate(0, 1, 0).UnixMilli()
	order.Hours = 24
	_, err := usecase.HoldRequest{Order: order}.Plan(t.Context(), p.asker)
	wantRefusalWith(t, err, "hours: cannot be used with")
	order.Hours = partner.MaxHoldHours
	plan, err := usecase.HoldRequest{Order: order}.Plan(t.Context(), p.asker)
	must(t, err)
	if plan.Order.Hours != 0 || plan.Order.Words != "call 13*******00" {
		t.Errorf("got %v, want no hours and a masked note", plan.Order)
	}

	if _, warnings := p.ask(t, holdOrder("A-2", "0102/1")); len(warnings) > 0 {
		t.Errorf("a new request has the warnings %v", warnings)
	}
	if _, warnings := p.ask(t, holdOrder("A-2", "0102/2")); !warnings.Has(usecase.HoldMerchantDiffers) {
		t.Errorf("a repetition with another merchant has the warnings %v", warnings)
	}
}

func (p holdParties) testHoldActs(t *testing.T) {
	hold := p.askAndReceive(t, "B-1")
	for want, act := range map[string]usecase.HoldAct{
		"reason: required":                {Act: partner.Refused},
		`reason: "paid" is not known`:     {Act: partner.Refused, Reason: "paid"},
		"note: the text is too long":      {Act: partner.Allow, Note: strings.Repeat("x", 501)},
		"requested amount (500.00 CNY)":   {Act: partner.Held, Amount: 50_001, OrderAmount: 90_000},
		"or the order amount (3.00 CNY)":  {Act: partner.Held, Amount: 301, OrderAmount: 300},
		"reference: is missing":           {Act: partner.Extend, UntilMs: time.Now().AddDate(0, 1, 0).UnixMilli()},
		"until: is missing or has passed": {Act: partner.Extend, Reference: "No. 7", UntilMs: 1},
	} {
		act.Hold = hold
		_, err := act.Plan(t.Context(), p.acquirer)
		wantRefusalWith(t, err, want)
	}

	plan, err := usecase.HoldAct{Hold: hold, Act: partner.Returned}.Plan(t.Context(), p.acquirer)
	must(t, err)
	_, _, err = plan.Apply(t.Context())
	wantRefusalWith(t, err, "no money is held yet; respond with risknet hold place")

	for _, act := range []usecase.HoldAct{
		{Act: partner.Allow},
		{Act: partner.Held, Amount: 300, OrderAmount: 300, PaidBy: "member-1"},
		{Act: partner.Released, Reason: "delivered"},
	} {
		act.Hold = hold
		plan, err := act.Plan(t.Context(), p.acquirer)
		must(t, err)
		if plan.NeedsSecondPerson == (act.Act == partner.Allow) {
			t.Errorf("%s: NeedsSecondPerson is %t", act.Act, plan.NeedsSecondPerson)
		}
		hold, _, err = plan.Apply(t.Context())
		must(t, err)
	}
	if hold.State != partner.Released {
		t.Errorf("the hold is %s, want released", hold.State)
	}
}

// listMerchant lists a merchant at all nodes, and returns the listing.
func (p holdParties) listMerchant(t *testing.T, c *client.Client, merchant, code string) risk.ListingID {
	t.Helper()
	keys, err := c.Keyring(t.Context())
	must(t, err)
	template := client.NewReport(risk.KindMerchant, time.Now())
	must(t, errors.Join(template.Set("code", code), template.Set("level", "1")))
	rows, err := template.OpenRows(strings.NewReader(merchant), time.Time{}, client.RowOptions{Format: client.FormatValues, Identity: "merchant"})
	must(t, err)
	importer := &client.Importer{Template: template, Keys: keys, To: p.author(c), Reject: func(r client.Reject) error { return errors.New(r.Reason) }}
	result, err := importer.Run(t.Context(), rows)
	must(t, err)
	p.awaitSync()
	id, err := risk.ParseItemID(fmt.Sprintf("%d.0", result.Size-1))
	must(t, err)
	return id
}

func (p holdParties) testEscrow(t *testing.T) {
	const merchant = "0102/4711"
	p.listMerchant(t, p.hub, merchant, "13")
	p.listMerchant(t, p.asker, merchant, "13")
	record, err := p.acquirer.StartEscrow(t.Context(), merchant, "9.2")
	must(t, err)
	request := usecase.EscrowOrders{EscrowID: record.Id, NamedMerchant: merchant, FileMerchant: ordertable.FirstMerchant{Name: "4712", Line: 2}}
	request.Orders = []*apiv1.NewEscrowOrder{{Order: "C-1", PaidBy: "member-1", Amount: 50_000, Currency: "CNY"}}
	_, err = request.Plan(t.Context(), p.acquirer)
	wantRefusalWith(t, err, "the merchant in line 2 does not match")
	request.FileMerchant.Name = "4711"
	orders, err := request.Plan(t.Context(), p.acquirer)
	must(t, err)

	decision := usecase.EscrowDecision{EscrowID: record.Id, Decision: escrow.End, Reason: "a bank guarantee"}
	whileEmpty, err := decision.Plan(t.Context(), p.acquirer)
	must(t, err)
	counts, err := orders.Apply(t.Context())
	must(t, err)
	if whileEmpty.Withheld.Orders != 0 || counts.Added != 1 || counts != orders.Expected || orders.Sums["CNY"] != 50_000 {
		t.Errorf("withheld after the plan %v, planned %v, added %v, sums %v", whileEmpty.Withheld, orders.Expected, counts, orders.Sums)
	}

	nextYear := time.Now().AddDate(1, 0, 0).UnixMilli()
	for want, refused := range map[string]usecase.EscrowDecision{
		"have just changed":           {Decision: escrow.End, Reason: "x", Seen: &whileEmpty.Withheld},
		"a decision is required":      {Decision: escrow.Rekey, Reason: "x"},
		"a reason for the decision":   {Decision: escrow.End, Reason: " "},
		"escrow get a new date":       {Decision: escrow.Pay, Reason: "x", UntilMs: nextYear},
		"the next decision date must": {Decision: escrow.Postpone, Reason: "x", UntilMs: nextYear},
	} {
		refused.EscrowID = record.Id
		_, err := refused.Plan(t.Context(), p.acquirer)
		wantRefusalWith(t, err, want)
	}

	ending, err := decision.Plan(t.Context(), p.acquirer)
	must(t, err)
	record, err = ending.Apply(t.Context())
	must(t, err)
	if !ending.NeedsConfirmation || record.State != escrow.Ended {
		t.Errorf("NeedsConfirmation is %t, and the escrow is %s", ending.NeedsConfirmation, record.State)
	}

	_, err = p.acquirer.ChangeEscrowOrders(t.Context(), &apiv1.ChangeEscrowOrdersRequest{Change: escrow.PaidOut, Orders: []string{"C-1"}})
	must(t, err)
	allowing, err := usecase.HoldAct{Hold: p.askAndReceive(t, "C-1"), Act: partner.Allow}.Plan(t.Context(), p.acquirer)
	must(t, err)
	if !allowing.Warnings.Has(usecase.HoldPaidTwice) {
		t.Errorf("a hold on money that was paid out has the warnings %v", allowing.Warnings)
	}
}

func (p holdParties) testComplaint(t *testing.T) {
	const merchant = "0102/9"
	listing := p.listMerchant(t, p.asker, merchant, "12")
	p.ask(t, holdOrder("D-1", merchant))
	_, addKey, err := p.hub.Profile().AddSealingKey(p.Plan.Profiles["hub"], nil)
	must(t, err)
	_, err = p.author(p.hub).Do(t.Context(), addKey, nil, nil)
	must(t, err)
	p.awaitSync()

	paper, err := complaints.NewDocumentInfo("lease.pdf", strings.NewReader(""))
	must(t, err)
	request := usecase.ComplaintOpening{Listings: []risk.ListingID{listing, listing}, Ground: risk.NotMe, Route: usecase.ComplaintUnderOwnID}
	request.Content.Papers = []client.DocumentInfo{paper}
	_, err = request.Plan(t.Context(), p.connect("auditor"))
	wantRefusalWith(t, err, "an auditor cannot open complaints")
	opening, err := request.Plan(t.Context(), p.acquirer)
	must(t, err)
	if !opening.NeedsConfirmation || !opening.Warnings.Has(usecase.ComplaintEmptyPaper) || !opening.Warnings.Has(usecase.ComplaintReaderHasNoKey) {
		t.Errorf("got the caveats %v, want an empty paper and readers without keys", opening.Caveats)
	}
	opened, err := opening.Apply(t.Context(), p.author(p.acquirer))
	must(t, err)
	if len(opened.Complaints) != 1 || opened.Complaints[0].Receipt == "" {
		t.Fatalf("got %+v, want one complaint with a receipt", opened.Complaints)
	}
	p.awaitSync()
	ids := []risk.ID{opened.Complaints[0].Complaint}

	keyless := usecase.ComplaintReader{Reporter: p.asker.Profile().Reporter, Name: "member-1"}
	_, err = usecase.ComplaintSharing{Complaints: ids, Readers: []usecase.ComplaintReader{keyless}}.Plan(t.Context(), p.hub)
	wantRefusalWith(t, err, "member-1 has no sealing key")
	p.testConcession(t, usecase.ComplaintAnswer{Complaints: ids, Answer: risk.ComplaintAnswer{Act: risk.Concede}})
}

func (p holdParties) testConcession(t *testing.T, concession usecase.ComplaintAnswer) {
	apply := func(c *client.Client) usecase.ComplaintStepsResult {
		plan, err := concession.Plan(t.Context(), c)
		must(t, err)
		result, err := plan.Apply(t.Context(), p.author(c))
		must(t, err)
		return result
	}
	if result := apply(p.acquirer); result.LedgerSize != 0 || result.Outcomes[0].Refusal != risk.NotPermitted.String() {
		t.Errorf("the filer's concession gave %+v, want a refusal that leaves no trace in the ledger", result)
	}
	concession.SeenState = risk.Open.String()
	if outcome := apply(p.asker).Outcomes[0]; outcome.State != risk.Conceded.String() || len(outcome.Holds.GetWithdrawn()) != 1 {
		t.Errorf("the reporter's concession gave %+v, want one withdrawn hold", outcome)
	}
	if _, err := concession.Plan(t.Context(), p.asker); !errors.Is(err, usecase.ErrComplaintChanged) {
		t.Errorf("a second concession gave %v", err)
	}
}
