package trials

import (
	"slices"
	"strings"
	"time"

	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/serving/decisions"
	"github.com/risknet/risknet/rules"
)

// newCounting returns the counting of an empty counter, whose clock is now.
func (t *openedTotal) newCounting(now *int64) *counting {
	checker := t.checker.NewSingleRecounter(t.counter, func() time.Time { return time.UnixMilli(*now) })
	c := t.Service.newCounting(checker, 0, new(rules.NeededFacts))
	c.replay.WithGuests, c.replay.IsEager, t.probe.query.FindEarlier = true, true, c.replay.FindEarlier
	return c
}

// paymentsIn replays an order, and reads the total after each record. A change belongs to that record's payment.
func (s *totalSearch) paymentsIn(order decisions.OrderHistory) []*apiv1.CountedPayment {
	payments, byDecision := countedPaymentsOf(order.Checks)
	fetch := func(id, _ string) *apiv1.Decision {
		return order.Checks[max(0, slices.IndexFunc(order.Checks, func(d *apiv1.Decision) bool { return d.Id == id }))]
	}
	var now, before int64
	c := s.newCounting(&now)
	for _, record := range order.Records {
		now = record.AtMs
		c.replay.Add(record.Data, c.countIfServed, fetch)
		share := c.checker.ReadShares(&s.probe.query)[s.identifier]
		total := share.Count
		if s.page.IsAmount {
			total = share.Amount
		}
		byDecision[record.DecisionID].Share += total - before
		before = total
	}
	return slices.DeleteFunc(payments, func(p *apiv1.CountedPayment) bool { return p.Share == 0 })
}

// countedPaymentsOf returns the payments and refunds of some checks, newest first, and without their shares.
func countedPaymentsOf(checks []*apiv1.Decision) (payments []*apiv1.CountedPayment, byDecision map[string]*apiv1.CountedPayment) {
	byDecision = map[string]*apiv1.CountedPayment{}
	add := func(d *apiv1.Decision, at, amount int64) *apiv1.CountedPayment {
		p := &apiv1.CountedPayment{
			DecisionId: d.Id, TransactionId: d.Payment.GetTransactionId(), AtMs: at, Amount: amount, Currency: d.Payment.GetCurrency(), Advice: d.Answer.GetAdvice(),
		}
		payments = append(payments, p)
		return p
	}
	for _, p := range stored.Group(checks) {
		counted := add(p.Last().Source, p.Counted().AtMs, p.CountedAmount)
		for _, c := range p.AllChecks() {
			byDecision[c.Source.Id] = counted
		}
	}
	for _, d := range checks {
		if byDecision[d.Id] == nil {
			byDecision[d.Id] = add(d, stored.CheckOf(d, d).PaidAtMs(), d.Payment.GetAmount())
		}
	}
	slices.SortFunc(payments, func(a, b *apiv1.CountedPayment) int { return strings.Compare(b.DecisionId, a.DecisionId) })
	return payments, byDecision
}
