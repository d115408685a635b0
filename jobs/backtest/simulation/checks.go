package simulation

import (
	"slices"
	"strconv"
	"time"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/jobs/backtest/history"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/blame"
	"github.com/risknet/risknet/risk/payment"
)

// checkPayment checks a payment at m's node, and returns the final verdict. The next check at that
// node overwrites it.
func (n *network) checkPayment(m *member, p *history.Payment) (*risk.Verdict, error) {
	n.now = max(n.now, p.At)
	q := n.queryOf(m, p)
	if err := m.checker.Check(q, &m.verdict); err != nil {
		return nil, err
	}
	return q.FinalVerdict(&m.verdict), n.alarm
}

// queryOf fills m's query with a payment.
func (n *network) queryOf(m *member, p *history.Payment) *check.Query {
	q := &m.query
	q.Now, q.Payment = time.UnixMilli(n.now), n.history.Details(p)
	if q.Payment.TransactionID == "" { // so that its decline finds it
		n.madeUpIDs++
		q.Payment.TransactionID = "#" + strconv.Itoa(n.madeUpIDs)
	}
	q.OwnFacts = n.history.AppendFacts(q.OwnFacts[:0], p)
	q.Subjects = q.Subjects[:0]
	n.history.Subjects(p, func(role risk.Role, id history.ID) {
		asked := m.lookups[len(q.Subjects)%len(m.lookups)][:] // the check refuses too many
		asked[0] = n.token(id)
		q.Subjects = append(q.Subjects, check.Subject{Kind: asked[0].Kind, Role: role, Asked: asked, IsName: n.history.Identifiers[id].IsName})
	})
	return q
}

// recordOutcome updates the payer's counters at m's node, once m knows whether the payment was a
// fraud. A fraud that has passed leaves the payer's habit, and a good payment that was stopped enters it.
func (n *network) recordOutcome(m *member, p checkedPayment) {
	outcome := blame.OutcomeGood
	if p.IsFraud() {
		outcome = blame.OutcomeFraud
	}
	looksStolen := blame.SuggestsStolenCard(p.stop, outcome)
	changesSign := looksStolen != blame.SuggestsStolenCard(p.stop, blame.OutcomeUnknown)
	q := n.queryOf(m, p.Payment)
	q.Now, q.Payment.TransactionID = time.UnixMilli(p.At), "" // the backtest knows how the payment has counted
	switch {
	case changesSign && looksStolen:
		m.checker.Correct(q, risk.Allow, check.Suspicious)
	case changesSign:
		m.checker.Correct(q, risk.Allow, check.NotSuspicious)
	}
	switch {
	case p.IsFraud() && p.hasPassed:
		m.checker.Correct(q, risk.Allow, check.Fraud)
	case !p.IsFraud() && !p.hasPassed:
		m.checker.Correct(q, risk.Allow, check.NotFraud)
	}
}

// isRefused reports whether the verdict rules out a payment of this amount.
func isRefused(v *risk.Verdict, amount int64) bool {
	isAboveLimit := slices.ContainsFunc(v.Reasons, func(r risk.Reason) bool { return r.Limit.IsExceededBy(amount) })
	return payment.Refuses(v.Advice, isAboveLimit)
}

// stopReasons returns why the verdict stopped the payment.
func stopReasons(checker *check.Checker, v *risk.Verdict) (stop blame.Stop) {
	for i := range v.Reasons {
		if r := &v.Reasons[i]; payment.Stops(r.Advice) {
			stop.ByListing = stop.ByListing || r.Rule == ""
			stop.ForAmount = stop.ForAmount || checker.IsAmountRule(r.Rule)
		}
	}
	return stop
}
