package simulation

import (
	"sort"

	"github.com/risknet/risknet/internal/backtest/history"
	"github.com/risknet/risknet/internal/payment"
	"github.com/risknet/risknet/internal/payment/blame"
	"github.com/risknet/risknet/internal/payment/payers"
	"github.com/risknet/risknet/internal/payment/scorecard"
	"github.com/risknet/risknet/risk"
)

// customers has the payments that make payers of one payee, as one institution knows them.
type customers struct {
	payments    []*history.Payment        // in the order of time
	frauds      map[*history.Payment]bool // the known ones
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
	isPaid := p.Label != scorecard.Neither && !isRefused(v, p.Amount)
	if !d.countsPayers(p.Payee) || !isPaid || blame.IsTiny(p.Amount) && d.history.HasField(fieldAmount) {
		return false
	}
	payee := reportedPlace{m.reporter, p.Payee}
	if d.customers[payee] == nil {
		d.customers[payee] = &customers{frauds: map[*history.Payment]bool{}}
	}
	d.customers[payee].payments = append(d.customers[payee].payments, p)
	return true
}

func (d *fraudReporter) addVictim(m *member, fraud checkedPayment) {
	if fraud.makesPayer {
		c := d.customers[reportedPlace{m.reporter, fraud.Payee}]
		c.frauds[fraud.Payment] = true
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
	sales := make([]payers.Sale, len(inPeriod))
	identifiers := make(payment.Parties, 0, len(inPeriod))
	for i, p := range inPeriod {
		start := len(identifiers)
		identifiers = d.appendPayer(identifiers, p)
		sales[i] = payers.Sale{Parties: identifiers[start:], IsFraud: p.IsFraud() && c.frauds[p]}
	}
	c.lastCount = payers.Tally(sales)
	if len(inPeriod) > largePayments {
		c.validUntil = (now/day + 1) * day
	}
	return c.lastCount
}

// appendPayer appends all identifiers of a payment's payer.
func (d *fraudReporter) appendPayer(parties payment.Parties, p *history.Payment) payment.Parties {
	d.history.Subjects(p, func(role risk.Role, id history.ID) {
		if kind := d.history.Identifiers[id].Lookup.Kind; payment.RoleOf(role, kind) == risk.RolePayer {
			parties = append(parties, payment.Identifier{Hash: uint64(id), Role: risk.RolePayer, Kind: kind})
		}
	})
	return parties
}
