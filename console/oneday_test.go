package console_test

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// dayNode stores the checks of one merchant, and filters them as a node does.
type dayNode struct {
	*fakeNode
	start  time.Time
	cards  byte
	checks []*apiv1.Decision
}

func newDayNode() *dayNode {
	return &dayNode{fakeNode: &fakeNode{}, start: time.Now().Add(-time.Hour)}
}

func (n *dayNode) Decisions(_ context.Context, f *apiv1.ListDecisionsRequest, visit func(*apiv1.ListDecisionsResponse) error) (string, error) {
	page := &apiv1.ListDecisionsResponse{}
	mildest, _ := risk.ParseAdvice(f.Advice)
	for _, d := range slices.Backward(n.checks) {
		advice, _ := risk.ParseAdvice(d.Answer.Advice)
		hasID := f.TransactionId == "" || f.TransactionId == d.Payment.TransactionId
		if hasID && advice >= mildest && (f.Outcome == "" || d.HasOutcome(f.Outcome)) {
			page.Decisions = append(page.Decisions, d)
		}
	}
	return "", visit(page)
}

func daySubject(role, kind string, number byte) *apiv1.Subject {
	return &apiv1.Subject{Role: role, Kind: kind, Tokens: []*apiv1.AskedToken{{Epoch: 3, Token: bytes.Repeat([]byte{number}, 16)}}}
}

// pay adds a payment with a new card. Each step is the advice of a check, or an outcome.
func (n *dayNode) pay(order string, yuan int64, steps string, more ...*apiv1.Subject) (checks []*apiv1.Decision) {
	n.cards++
	subjects := append([]*apiv1.Subject{daySubject("payer", "card", n.cards), daySubject("payee", "merchant", 0xff)}, more...)
	for i, step := range strings.Fields(steps) {
		atMs := n.start.UnixMilli() + 10_000*int64(n.cards) + 1500*int64(i)
		if _, err := risk.ParseAdvice(step); err != nil {
			for _, d := range checks {
				d.Outcomes = append(d.Outcomes, &apiv1.PaymentOutcome{Result: step, AtMs: atMs})
			}
			continue
		}
		d := &apiv1.Decision{
			Id: fmt.Sprintf("%032x", atMs), AtMs: atMs, Subjects: subjects, Answer: &apiv1.CheckResponse{Advice: step},
			Payment: &apiv1.Payment{TransactionId: order, Amount: 100 * yuan, Currency: "CNY"},
		}
		if step == "step_up" {
			d.Answer.Reasons = []*apiv1.Reason{{Listing: "41.7", Reporter: "another", Advice: step, Code: 12}}
		}
		checks = append(checks, d)
	}
	n.checks = append(n.checks, checks...)
	return checks
}

// oneDay returns a node with 164 payments of 21,860 yuan.
func oneDay() *dayNode {
	n := newDayNode()
	repeat := func(count int, yuan int64, steps string) (last []*apiv1.Decision) {
		for range count {
			checks := n.pay(fmt.Sprint("T-", n.cards), yuan, steps)
			last = append(last, checks[len(checks)-1])
		}
		return last
	}
	repeat(25, 50, "allow approved")
	repeat(5, 50, "allow approved charged_back")
	for _, d := range repeat(30, 50, "allow approved deny") {
		d.Payment.Phase = "post"
	}
	for _, d := range repeat(20, 120, "allow allow approved") {
		d.Payment.Phase, d.Payment.Amount = "in", 100_00
	}
	repeat(10, 70, "allow allow approved")
	repeat(10, 80, "allow declined")
	repeat(8, 90, "allow declined allow approved")
	for i := range byte(6) {
		n.pay(fmt.Sprint("TWO-", i), 300, "allow declined", daySubject("payer", "phone", 200+i))
		n.pay(fmt.Sprint("TWO-", i), 300, "allow approved", daySubject("payer", "phone", 200+i))
	}
	for advice := range strings.FieldsSeq("allow allow allow deny deny deny deny deny") {
		n.pay("TEST", 10, advice+" declined", daySubject("payer", "device", 210))
	}
	repeat(3, 200, "step_up allow confirmed_fraud charged_back")
	repeat(3, 200, "step_up allow approved")
	repeat(2, 200, "step_up approved") // as in shadow mode: nothing shows a verification
	repeat(3, 200, "step_up declined")
	repeat(1, 200, "step_up declined confirmed_fraud")
	repeat(3, 1500, "deny deny deny declined")
	repeat(2, 1500, "deny deny deny declined confirmed_good")
	repeat(4, 40, "deny declined")
	repeat(15, 60, "allow approved")
	return n
}

func TestStartPageCountsEachPaymentOnce(t *testing.T) {
	node := oneDay()
	node.pay("RETRIED", 900, "deny allow")
	wantInOrder(t, openConsole(t, node, "inbox").getWhenLoaded("inbox"),
		"Stopped payments</dt><dd>27</dd>", "7 went through", "Amount denied", ">7,710.00", "14 payments", "False positives</dt><dd>2</dd>",
		"others reported</dt><dd>12</dd><dd>2,400.00", "confirmed fraud</dt><dd>1</dd><dd>200.00",
		"or a retry</dt><dd>6</dd><dd>1,200.00", "Fraud that went through</dt><dd>3</dd><dd>600.00")
}

func TestMerchantPageCountsEachPaymentOnce(t *testing.T) {
	wantInOrder(t, openConsole(t, oneDay(), "").waitForPage("about?subject=merchant~3."+strings.Repeat("ff", 16)),
		"your institution</dt><dd>164</dd>", "21,860.00", "Stopped</dt><dd>26</dd>", "or chargebacks</dt><dd>9</dd>",
		"or a retry</dt><dd>6</dd><dd>1,200.00", "Payers: 158")
}

func TestPagesSeparateTheCardsOfOneOrder(t *testing.T) {
	node, phone := newDayNode(), daySubject("payer", "phone", 200)
	declined := node.pay("T-1", 300, "allow declined", phone)[0]
	approved := node.pay("T-1", 300, "allow approved", phone)[0]
	denied := node.pay("T-1", 300, "deny deny", phone)
	node.pastDecisions = &apiv1.ListDecisionsResponse{Decisions: node.checks}
	for i, listed := range declined.Subjects[:2] {
		node.alerts = append(node.alerts, &apiv1.Alert{
			Cursor: uint64(i + 1), What: "listed", Listing: fmt.Sprint("41.", i), Kind: listed.Kind, Token: listed.Tokens[0],
			TransactionId: "T-1", CheckedAtMs: denied[1].AtMs, Amount: 300_00, Currency: "CNY",
		})
	}
	web := openConsole(t, node, "")
	found, _ := web.searchFor("T-1")
	wantInOrder(t, found, denied[1].Id, approved.Id, declined.Id)
	if strings.Contains(found, denied[0].Id) {
		t.Error("the search shows a retry as a payment")
	}
	wantTexts(t, web.get(200, "decisions/"+declined.Id), "Another payment with the same order number")
	for form, want := range map[string]*apiv1.Decision{"decisions/" + declined.Id: declined, "alerts/41.0": declined, "alerts/41.1": approved} {
		node.reportedOutcomes = nil
		web.post(200, form, "transaction", "T-1", "result", "confirmed_fraud")
		if got := node.reportedOutcomes; len(got) != 1 || got[0].DecisionId != want.Id {
			t.Errorf("%s reported %v, want an outcome for %s", form, got, want.Id)
		}
	}
}
