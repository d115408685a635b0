package simulation

import (
	"bytes"
	"cmp"
	"maps"
	"slices"

	"github.com/risknet/risknet/jobs/backtest/history"
	"github.com/risknet/risknet/jobs/scorecard"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/payment"
)

// ReportedPayee sums up the reports about one payee, and the payments that they stopped.
type ReportedPayee struct {
	Fraud        *history.Payment // the payee's newest known fraud
	Tier         risk.Tier        // the highest that was reported; 0 if none was
	Reporters    int              // institutions that reported the payee
	Frauds, Good int              // stopped payments
}

type payeeTable map[history.ID]*ReportedPayee

func (t payeeTable) row(payee history.ID) *ReportedPayee {
	if t[payee] == nil {
		t[payee] = &ReportedPayee{}
	}
	return t[payee]
}

func (t payeeTable) addVerdict(p *history.Payment, v *risk.Verdict) {
	const payeeSubject = 0 // see history.History.Subjects
	isStoppedForPayee := p.Payee != history.None && slices.ContainsFunc(v.Reasons, func(r risk.Reason) bool {
		return r.Rule == "" && r.Subject == payeeSubject && payment.Stops(r.Advice)
	})
	switch {
	case isStoppedForPayee && p.IsFraud():
		t.row(p.Payee).Frauds++
	case isStoppedForPayee && p.Label == scorecard.Good:
		t.row(p.Payee).Good++
	}
}

func (t payeeTable) addReports(reports map[reportedPlace]*report) {
	for place, r := range reports {
		row, fraud := t.row(place.terminal), r.newestFraud
		if row.Fraud == nil || cmp.Or(cmp.Compare(fraud.At, row.Fraud.At), cmp.Compare(fraud.PayerNumber, row.Fraud.PayerNumber)) > 0 {
			row.Fraud = fraud
		}
		row.Tier = max(row.Tier, r.highestTier)
		if r.highestTier > 0 {
			row.Reporters++
		}
	}
}

func (t payeeTable) byCost(h *history.History) []*ReportedPayee {
	token := func(p *ReportedPayee) []byte { return h.Identifiers[p.Fraud.Payee].Lookup.Token[:] }
	return slices.SortedFunc(maps.Values(t), func(a, b *ReportedPayee) int {
		return cmp.Or(cmp.Compare(b.Good, a.Good), cmp.Compare(b.Frauds, a.Frauds), cmp.Compare(b.Tier, a.Tier), bytes.Compare(token(a), token(b)))
	})
}
