package payers

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk/blame"
)

// oldNode searches like a node of v0.5.0, where the last finding hides the earlier ones.
type oldNode struct {
	decisions         []*apiv1.Decision
	unreachable       []string
	nowMs, keptFromMs int64
}

const till = "payee.terminal=T"

func newOldNode() *oldNode { return &oldNode{nowMs: time.Now().UnixMilli() - day} }

func parseSubject(text string) *apiv1.Subject {
	field, value, _ := strings.Cut(text, "=")
	role, kind, _ := strings.Cut(field, ".")
	return &apiv1.Subject{Role: role, Kind: kind, Tokens: []*apiv1.AskedToken{{Epoch: 1, Token: []byte(value)}}}
}

func (n *oldNode) DecisionSubject(_ context.Context, field, value string) (*apiv1.Subject, error) {
	return parseSubject(field + "=" + value), nil
}

func (n *oldNode) Decisions(_ context.Context, r *apiv1.ListDecisionsRequest, visit func(*apiv1.ListDecisionsResponse) error) (string, error) {
	isWanted := func(s *apiv1.Subject) bool {
		return s.Kind == r.Subject.Kind && slices.ContainsFunc(r.Subject.Tokens, func(t *apiv1.AskedToken) bool { return proto.Equal(t, s.Tokens[0]) })
	}
	page := &apiv1.ListDecisionsResponse{Unreachable: n.unreachable, KeptFromMs: n.keptFromMs}
	for _, d := range slices.Backward(n.decisions) {
		hasOutcome := r.Outcome == "" || len(d.Outcomes) > 0 && d.Outcomes[len(d.Outcomes)-1].Result == r.Outcome
		hasSubject := r.Subject == nil || slices.ContainsFunc(d.Subjects, isWanted)
		isInRange := (r.After == "" || d.Id < r.After) && (r.ToMs == 0 || d.AtMs < r.ToMs)
		if hasOutcome && hasSubject && isInRange && (r.TransactionId == "" || r.TransactionId == d.Payment.TransactionId) {
			page.Decisions = append(page.Decisions, d)
		}
		if len(page.Decisions) == 100 {
			page.Next = d.Id
			if err := visit(page); err != nil {
				return "", err
			}
			page.Decisions, page.Next = nil, ""
		}
	}
	return "", visit(page)
}

func (n *oldNode) check(order string, subjects ...string) *apiv1.Decision {
	n.nowMs += 5000
	d := &apiv1.Decision{
		Id: fmt.Sprint(n.nowMs), AtMs: n.nowMs, Answer: &apiv1.CheckResponse{Advice: "allow"},
		Payment: &apiv1.Payment{TransactionId: order, Phase: "pre", Amount: 8000, Currency: "CNY"},
	}
	for _, s := range subjects {
		d.Subjects = append(d.Subjects, parseSubject(s))
	}
	n.decisions = append(n.decisions, d)
	return d
}

func (n *oldNode) report(result string, checks ...*apiv1.Decision) {
	n.nowMs += 5000
	for _, d := range checks {
		d.Outcomes = append(d.Outcomes, &apiv1.PaymentOutcome{Result: result, AtMs: n.nowMs})
	}
}

// sell checks payments with different cards, and confirms the first as fraud.
func (n *oldNode) sell(count int, shared ...string) {
	for i := range count {
		n.check(fmt.Sprint("T-", i), append([]string{till, fmt.Sprint("payer.card=", i)}, shared...)...)
	}
	n.report("confirmed_fraud", n.decisions[0])
}

func (n *oldNode) frauds(t *testing.T) []*stored.Payment {
	t.Helper()
	search := Search{Node: n}
	checks, err := search.FraudChecks(t.Context(), &apiv1.ListDecisionsRequest{})
	if err != nil {
		t.Fatal(err)
	}
	payments, err := search.PaymentsOf(t.Context(), checks)
	if err != nil {
		t.Fatal(err)
	}
	return ConfirmedFrauds(payments)
}

func TestCount(t *testing.T) {
	limit := func(amount int64) *apiv1.CheckResponse {
		return &apiv1.CheckResponse{Advice: "limit", Reasons: []*apiv1.Reason{{LimitAmount: &amount}}}
	}
	for name, c := range map[string]struct {
		defrauded, all int
		play           func(*oldNode)
	}{
		"a kiosk's device":          {1, 40, func(n *oldNode) { n.sell(40, "payer.device=D") }},
		"a placeholder phone":       {1, 11, func(n *oldNode) { n.sell(11, "payer.phone=P") }},
		"one customer's four cards": {1, 1, func(n *oldNode) { n.sell(4, "payer.phone=P") }},
		"one thief's twenty cards": {1, 1, func(n *oldNode) {
			n.sell(20, "payer.phone=P")
			n.report("confirmed_fraud", n.decisions[1:]...)
		}},
		"chargebacks neither add nor remove a fraud": {1, 3, func(n *oldNode) {
			n.sell(3)
			n.report("charged_back", n.decisions...)
		}},
		"above the limit, within it, and approved anyway": {1, 3, func(n *oldNode) {
			n.sell(4)
			n.decisions[1].Answer, n.decisions[2].Answer, n.decisions[3].Answer = limit(7999), limit(8000), limit(7999)
			n.report("approved", n.decisions[3])
		}},
		"denied by the second check": {1, 1, func(n *oldNode) {
			n.sell(2)
			n.check("T-1", till, "payer.card=1").Answer.Advice = "deny"
		}},
		"only phase post": {1, 20, func(n *oldNode) {
			n.sell(20)
			for _, d := range n.decisions {
				d.Payment.Phase = "post"
			}
		}},
		"onboarding": {1, 1, func(n *oldNode) {
			n.sell(2)
			n.decisions[1].Payment.Purpose = "onboarding"
		}},
		"a reused transaction id": {1, 2, func(n *oldNode) {
			n.sell(1)
			n.check("T-0", till, "payer.card=other")
		}},
		"a finding on the check without the terminal": {1, 1, func(n *oldNode) {
			first := n.check("A", "payer.card=A")
			n.check("A", till, "payer.card=A")
			n.report("confirmed_fraud", first)
		}},
	} {
		n := newOldNode()
		c.play(n)
		got, err := Count(t.Context(), n, "payee.terminal", "T", n.frauds(t)...)
		if want := (blame.Payers{Defrauded: c.defrauded, All: c.all}); err != nil || got != want {
			t.Errorf("%s: got %+v, %v; want %+v", name, got, err, want)
		}
	}
}

func TestCountEndsEarlyAtALargePayee(t *testing.T) {
	n := newOldNode()
	n.sell(2 * manyPayers)
	got, err := Count(t.Context(), n, "payee.terminal", "T")
	if err != nil || !got.AreMore || got.Defrauded != 1 || got.All < manyPayers || got.All == 2*manyPayers {
		t.Errorf("got %+v, %v", got, err)
	}
}

func TestCountNeedsAllNodes(t *testing.T) {
	n := newOldNode()
	n.sell(2)
	n.unreachable = []string{"n3"}
	if _, err := Count(t.Context(), n, "payee.terminal", "T"); !errors.Is(err, ErrUnreachable) {
		t.Errorf("got %v", err)
	}
}

func TestChargebackKeepsTheTimeOfConfirmation(t *testing.T) {
	n := newOldNode()
	n.sell(2)
	confirmedMs := n.nowMs
	n.report("charged_back", n.decisions...)
	if frauds := n.frauds(t); len(frauds) != 1 || frauds[0].Finding().AtMs != confirmedMs {
		t.Errorf("got %v, want one fraud confirmed at %d", frauds, confirmedMs)
	}
}

func TestFraudIsWithdrawnOnAnotherCheck(t *testing.T) {
	n := newOldNode()
	n.sell(1)
	n.report("confirmed_good", n.check("T-0", till, "payer.card=0"))
	if frauds := n.frauds(t); len(frauds) != 0 {
		t.Errorf("got %d frauds, want none", len(frauds))
	}
}

func TestCopiedFindingBelongsToTheCardThatPaid(t *testing.T) {
	for payingCard, results := range [][2]string{{"approved", "declined"}, {"declined", "approved"}} {
		n := newOldNode()
		for card, result := range results {
			n.check("A", till, "payer.phone=P", fmt.Sprint("payer.card=", card))
			n.report(result, n.decisions...)
		}
		n.report("confirmed_fraud", n.decisions...)
		if frauds := n.frauds(t); len(frauds) != 1 || frauds[0].First().Source != n.decisions[payingCard] {
			t.Errorf("%v: got %v, want only card %d", results, frauds, payingCard)
		}
	}
}

func TestPayeesShareOneScan(t *testing.T) {
	n := newOldNode()
	search := &Search{Node: n}
	var payees []*Payee
	for i := range payeesPerScan + 5 {
		name := fmt.Sprint("payee.terminal=", i)
		for payer := range 1 + i%3 {
			n.check(fmt.Sprint(i, "-", payer), name, fmt.Sprint("payer.card=", payer))
		}
		payees = append(payees, search.NewPayee(parseSubject(name), nil, 0))
	}
	if err := search.ReadPayers(t.Context(), payees); err != nil {
		t.Fatal(err)
	}
	for i, p := range payees {
		if got := p.Count(&History{}).All; got != 1+i%3 {
			t.Errorf("payee %d has %d payers", i, got)
		}
	}
}

func TestHistoryFrom(t *testing.T) {
	n := newOldNode()
	n.sell(100 * (sampledPages + 2))
	want := func(what string, fromMs int64) {
		t.Helper()
		search := &Search{Node: n}
		if got, err := search.HistoryFrom(t.Context(), n.nowMs-28*day); err != nil || got != fromMs {
			t.Errorf("%s: got %d, %v; want %d", what, got, err, fromMs)
		}
	}
	want("live checks", n.decisions[0].AtMs)
	n.decisions[0].Payment.TimeMs = n.nowMs - 9*day
	want("history loaded first", n.nowMs-9*day)
	n.decisions[len(n.decisions)-150].Payment.TimeMs = n.nowMs - 20*day
	want("history loaded later", n.nowMs-20*day)
	n.keptFromMs = n.decisions[50].AtMs
	want("deleted checks", n.keptFromMs)
}

func TestVictimsWithAFraudElsewhere(t *testing.T) {
	fraudOn := func(days int64, subjects string) Sale {
		var parsed []*apiv1.Subject
		for s := range strings.FieldsSeq(subjects) {
			parsed = append(parsed, parseSubject(s))
		}
		return Sale{Parties: stored.PartiesOf(parsed), AtMs: days * day, IsFraud: true}
	}
	here := fraudOn(100, till+" payee.merchant=M payer.card=A payer.phone=P payer.device=D")
	for name, c := range map[string]struct {
		other Sale
		want  int
	}{
		"13 days before":                {fraudOn(87, "payee.merchant=N payer.card=A"), 1},
		"15 days after":                 {fraudOn(115, "payee.merchant=N payer.card=A"), 0},
		"another card of the payer":     {fraudOn(101, "payee.merchant=N payer.card=B payer.phone=P"), 1},
		"a shared device":               {fraudOn(101, "payee.merchant=N payer.card=B payer.device=D"), 0},
		"the merchant's other terminal": {fraudOn(101, "payee.terminal=U payee.merchant=M payer.card=A"), 0},
	} {
		var h History
		h.AddFraud(here)
		h.AddFraud(c.other)
		if got := h.Count([]Sale{here}, 120*day); got.Defrauded != 1 || got.Elsewhere != c.want {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}
