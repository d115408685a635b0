package simulation

import (
	"slices"
	"sort"

	"github.com/risknet/risknet/internal/backtest/history"
	"github.com/risknet/risknet/internal/payment/blame"
	"github.com/risknet/risknet/internal/payment/scorecard"
	"github.com/risknet/risknet/risk"
)

// customers has the payments that make payers of one payee, as one institution knows them.
type customers struct {
	payments    []*history.Payment // in the order of time
	frauds      []*history.Payment // the known ones
	newestFraud int64

	lastCount  blame.Payers
	validUntil int64 // of lastCount
}

// largePayments is the number of payments in a period above which a payee's payers are counted only once
// a day, as by a nightly run. A count for each of its frauds would take quadratic time.
const largePayments = 1000

// countsPayers reports whether a report about a payee depends on its payers.
func (d *fraudReporter) countsPayers(payee history.ID) bool {
	hasFraud := payee != history.None && d.timetable[payee] != nil
	return hasFraud && d.options.Code == 0 && blame.HasPayers(d.history.Identifiers[payee].Lookup.Kind)
}

// addPayer keeps a checked payment if it makes a payer of its payee, and reports whether it does.
func (d *fraudReporter) addPayer(m *member, p *history.Payment, v *risk.Verdict) bool {
	isRefused := p.Label == scorecard.Neither || v.Advice == risk.Deny
	if !d.countsPayers(p.Payee) || isRefused || blame.IsTiny(p.Amount) && d.history.HasField(fieldAmount) {
		return false
	}
	payee := reportedPlace{m.reporter, p.Payee}
	if d.customers[payee] == nil {
		d.customers[payee] = &customers{}
	}
	d.customers[payee].payments = append(d.customers[payee].payments, p)
	return true
}

func (d *fraudReporter) addVictim(m *member, fraud checkedPayment) {
	if fraud.makesPayer {
		c := d.customers[reportedPlace{m.reporter, fraud.Payee}]
		c.frauds = append(c.frauds, fraud.Payment)
		c.newestFraud = max(c.newestFraud, fraud.At)
	}
}

func (d *fraudReporter) countPayers(payee reportedPlace, now int64) blame.Payers {
	c := d.customers[payee]
	if c == nil || len(c.frauds) == 0 {
		return blame.Payers{}
	}
	if now < c.validUntil {
		return c.lastCount
	}
	from, to := blame.Period(c.newestFraud, now)
	after := func(at int64) int {
		return sort.Search(len(c.payments), func(i int) bool { return c.payments[i].At > at })
	}
	inPeriod := c.payments[after(from):after(to)]
	c.frauds = slices.DeleteFunc(c.frauds, func(p *history.Payment) bool { return p.At <= from }) // no later period has them
	c.lastCount = blame.Payers{Defrauded: countDistinctPayers(c.frauds), All: countDistinctPayers(inPeriod)}
	if len(inPeriod) > largePayments {
		c.validUntil = (now/day + 1) * day
	}
	return c.lastCount
}

// countDistinctPayers counts each payment without a payer as that of a further one.
func countDistinctPayers(payments []*history.Payment) int {
	named := make([]history.ID, 0, len(payments))
	for _, p := range payments {
		if p.Payer != history.None {
			named = append(named, p.Payer)
		}
	}
	unnamed := len(payments) - len(named)
	slices.Sort(named)
	return unnamed + len(slices.Compact(named))
}
