package simulation

import (
	"strconv"
	"time"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/jobs/backtest/history"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// recordDecline tells m's node that the payment of its last check was declined.
func (n *network) recordDecline(m *member, v *risk.Verdict, needed *rules.NeededFacts) {
	if needed.Counts(rules.Paid) {
		m.checker.Correct(&m.query, v.Advice, check.Declined)
	}
	if needed.ReadsSetbacks() && !isRefused(v, m.query.Payment.Amount) {
		m.checker.CountReport(&m.query, check.Report{Setback: rules.Decline, ID: n.nextReportID()})
	}
}

// countFraud tells m's node that a payment has proved to be a fraud.
func (n *network) countFraud(m *member, fraud checkedPayment) {
	q := &check.Query{Now: time.UnixMilli(fraud.knownAt), Payment: n.history.Details(fraud.Payment), OwnFacts: n.history.AppendFacts(nil, fraud.Payment)}
	n.history.Subjects(fraud.Payment, func(role risk.Role, id history.ID) {
		lookup := n.token(id)
		q.Subjects = append(q.Subjects, check.Subject{Kind: lookup.Kind, Role: role, Asked: []risk.TokenLookup{lookup}, IsName: n.history.Identifiers[id].IsName})
	})
	m.checker.CountReport(q, check.Report{Setback: rules.Fraud, ID: n.nextReportID(), At: fraud.knownAt})
	if fraud.WasChargedBack {
		m.checker.CountReport(q, check.Report{Setback: rules.Chargeback, ID: n.nextReportID(), At: fraud.knownAt})
	}
}

func (n *network) nextReportID() string {
	n.madeUpIDs++
	return strconv.Itoa(n.madeUpIDs)
}
