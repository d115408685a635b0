package simulation

import (
	"slices"

	"github.com/risknet/risknet/jobs/backtest/history"
)

// plainReport is one institution's entry for a payee on a plain list. Another fraud extends it.
type plainReport struct {
	institution  uint32
	since, until int64
}

// tallyPlainLists computes the policies that need no network: each fraud puts its payee on a list.
func (p *plan) tallyPlainLists() map[string]*Tally {
	alone, sharedOne, sharedTwo := newTally(), newTally(), newTally()
	reports := map[history.ID][]plainReport{}
	var unknown fraudQueue
	for i := range p.history.Payments {
		payment := &p.history.Payments[i]
		for fraud := range unknown.knownBy(payment.At) {
			reports[fraud.Payee] = p.withReport(reports[fraud.Payee], fraud)
		}
		if payment.Payee == history.None {
			continue
		}
		reporters, isOwn, earliest := 0, false, int64(0)
		for _, r := range reports[payment.Payee] {
			if payment.At >= r.until {
				continue
			}
			reporters++
			isOwn = isOwn || r.institution == p.institutionOf(payment)
			if earliest == 0 || r.since < earliest {
				earliest = r.since
			}
		}
		if payment.At >= p.options.Since {
			alone.add(payment, isOwn, earliest)
			sharedOne.add(payment, reporters >= 1, earliest)
			sharedTwo.add(payment, reporters >= 2, earliest)
		}
		if payment.IsFraud() {
			unknown.add(checkedPayment{Payment: payment, knownAt: payment.KnownAt(p.options.Delay)})
		}
	}
	return map[string]*Tally{Alone: alone, SharedOne: sharedOne, SharedTwo: sharedTwo}
}

func (p *plan) withReport(reports []plainReport, fraud checkedPayment) []plainReport {
	report := plainReport{p.institutionOf(fraud.Payment), fraud.knownAt, fraud.knownAt + p.options.Life.Milliseconds()}
	reports = slices.DeleteFunc(reports, func(r plainReport) bool { return r.until <= report.since })
	i := slices.IndexFunc(reports, func(r plainReport) bool { return r.institution == report.institution })
	if i < 0 {
		return append(reports, report)
	}
	reports[i].until = report.until
	return reports
}
