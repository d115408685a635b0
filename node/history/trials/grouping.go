package trials

import (
	"cmp"
	"slices"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/outcome"
	"github.com/risknet/risknet/risk/payment"
)

// markedPayment is a payment as it is added to tallies.
type markedPayment struct {
	marks // of all its checks, including those in phase post

	// key seeds the noise of the counts that the hub gets, so it must not depend on the rules being tried.
	key                    uint64
	amount                 int64 // of the last check with an amount
	currency               string
	payeeGroup, channel    uint8
	authorization, finding outcome.Result
	isCounted              bool // see [payment.Payment.IsCounted]
	hasPost                bool // there was a check in phase post
}

// maxGroupedChecks limits how many checks of one order are unpacked at once. If an order has more, a
// payment with checks in two batches counts twice.
const maxGroupedChecks = 20_000

// visitPayments visits each payment, and each group of checks outside a payment, because a rule can stop
// those too. A value is valid until the next one is visited.
func (p *paymentSet) visitPayments(visit func(*markedPayment)) {
	g := &grouper{paymentSet: p, visit: visit}
	for _, order := range p.orders.entries {
		g.orderKey, g.visited = order.key, 0
		g.groupOrder(order.value)
	}
}

// grouper unpacks one order at a time, and reuses its memory for the next.
type grouper struct {
	*paymentSet
	visit func(*markedPayment)

	orderKey uint64
	visited  uint64          // payments of this order so far
	outcomes []packedOutcome // sorted by decision, then by time
	checks   []*packedCheck
	current  markedPayment
}

func (g *grouper) groupOrder(last uint32) {
	g.readOutcomes(last)
	count := 0
	for address := last; address != 0; {
		r := g.log.record(address)
		if address = r.previous; !r.isCheck() {
			continue
		}
		if g.pacer != nil {
			_ = g.pacer.step() // after a cancellation, the rest is grouped without pauses
		}
		if count == maxGroupedChecks {
			g.group(g.checks)
			count = 0
		}
		if count == len(g.checks) {
			g.checks = append(g.checks, &packedCheck{})
		}
		c := g.checks[count]
		count++
		g.log.readCheck(&r, c)
	}
	g.group(g.checks[:count])
}

func (g *grouper) readOutcomes(last uint32) {
	g.outcomes = g.outcomes[:0]
	for address := last; address != 0; {
		r := g.log.record(address)
		if address = r.previous; !r.isCheck() {
			g.outcomes = append(g.outcomes, g.log.readOutcome(&r))
		}
	}
	if g.hasOldestOutcomeFirst {
		slices.Reverse(g.outcomes)
	}
	slices.SortStableFunc(g.outcomes, func(a, b packedOutcome) int {
		return cmp.Or(cmp.Compare(a.decision, b.decision), cmp.Compare(a.AtMs, b.AtMs))
	})
}

func (g *grouper) attachOutcomes(c *packedCheck, decision uint32) {
	i, _ := slices.BinarySearchFunc(g.outcomes, decision, func(o packedOutcome, decision uint32) int {
		return cmp.Compare(o.decision, decision)
	})
	for ; i < len(g.outcomes) && g.outcomes[i].decision == decision; i++ {
		c.Outcomes = append(c.Outcomes, g.outcomes[i].Outcome)
	}
}

// areRepeats reports whether each later check plainly repeats the first, as in most orders. Without
// outcomes they are one payment, which saves unpacking their parties and the allocations of grouping.
func areRepeats(first *packedCheck, later []*packedCheck) bool {
	for _, c := range later {
		isEqual := c.Source.parties == first.Source.parties && c.Amount == first.Amount && c.Currency == first.Currency
		distance := c.PaidAtMs() - first.PaidAtMs()
		isNear := max(distance, -distance) <= payment.RepeatWindowMillis
		if !isEqual || !isNear || c.TransactionID == "" || c.IsRefund || !first.IsPayment() {
			return false
		}
	}
	return true
}

func (g *grouper) group(checks []*packedCheck) {
	slices.SortFunc(checks, func(a, b *packedCheck) int {
		return cmp.Or(cmp.Compare(a.AtMs, b.AtMs), int(int32(a.Source.decision-b.Source.decision)))
	})
	if len(g.outcomes) == 0 && areRepeats(checks[0], checks[1:]) {
		g.current = markedPayment{isCounted: checks[0].IsPayment()}
		g.emit(checks)
		return
	}
	for _, c := range checks {
		c.Parties = g.log.appendParties(c.Parties[:0], c.Source.parties)
		c.Outcomes = c.Outcomes[:0]
		g.attachOutcomes(c, c.Source.decision)
		g.attachOutcomes(c, 0)
	}
	for _, p := range payment.GroupAll(checks) {
		g.current = markedPayment{isCounted: p.IsCounted(), authorization: p.Authorization(), finding: p.Finding().Result}
		g.emit(p.Checks, p.Others)
	}
}

// emit completes the current payment from its checks, and visits it. Later checks take precedence.
func (g *grouper) emit(lists ...[]*packedCheck) {
	m := &g.current
	for _, checks := range lists {
		for _, c := range checks {
			g.mergeMarks(&m.marks, &c.Source.marks)
			m.payeeGroup = cmp.Or(c.Source.payeeGroup, m.payeeGroup)
			m.channel = cmp.Or(c.Source.channel, m.channel)
			m.hasPost = m.hasPost || c.Phase == risk.PhasePost
			if c.Amount != 0 {
				m.amount, m.currency = c.Amount, c.Currency
			}
		}
	}
	m.key = g.orderKey ^ g.visited*hashMultiplier
	g.visited++
	g.visit(m)
}
