package simulation

import (
	"sort"

	"github.com/risknet/risknet/api/payers"
	"github.com/risknet/risknet/jobs/backtest/history"
	"github.com/risknet/risknet/jobs/scorecard"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/blame"
	"github.com/risknet/risknet/risk/payment"
)

// customers has the payments that make payers of one payee, as one institution knows them.
type customers struct {
	payments    []*history.Payment        // in the order of time
	frauds      map[*history.Payment]bool // the known ones
	confirmed   []payers.Sale             // their times
	newestFraud int64
	nextCountAt int64 // see largePayments
	// urgentFrauds is the number of known frauds at which a tenth of the payers may be victims.
	urgentFrauds int
}

// largePayments is the number of payments in a period above which a payee's payers are counted only once
// a day, unless new frauds could raise its tier. A count in each run would take too long.
const largePayments = 1000

// canDeferCount reports whether the next count can wait until c.nextCountAt.
func (c *customers) canDeferCount(r *report, now int64) bool {
	hasTopRow := r.reason == blame.ManyVictims && r.Until > c.nextCountAt
	return now < c.nextCountAt && (hasTopRow || len(c.frauds) < c.urgentFrauds)
}

// indexAfter returns the index of the first payment after a time.
func (c *customers) indexAfter(at int64) int {
	return sort.Search(len(c.payments), func(i int) bool { return c.payments[i].At > at })
}

// reviewWhenPayerLeaves schedules a review for the run after the oldest payment has left the period. Without a new
// fraud, no earlier run can find a larger share of victims.
func (d *fraudReporter) reviewWhenPayerLeaves(payee reportedPlace, r *report, now int64) {
	c := d.customers[payee]
	from, to := blame.Period(c.newestFraud, now)
	leavesAt := c.payments[c.indexAfter(from)].At + to - from
	if leavesAt <= c.newestFraud+blame.Window {
		d.scheduleReview(r, nextRun(leavesAt), now)
	}
}

// countsPayers reports whether a report about a payee depends on its payers.
func (d *fraudReporter) countsPayers(payee history.ID) bool {
	hasFraud := payee != history.None && d.timetable[payee] != nil
	return hasFraud && d.options.Code == 0
}

// addPayer keeps a checked payment if it makes a payer of its payee, and reports whether it does.
func (d *fraudReporter) addPayer(m *member, p *history.Payment, v *risk.Verdict) bool {
	if d.histories[m.reporter] == nil {
		d.histories[m.reporter] = &payers.History{FromMs: p.At}
	}
	isPaid := p.Label != scorecard.Neither && !isRefused(v, p.Amount)
	if !d.countsPayers(p.Payee) || !isPaid || d.isTiny(p) {
		return false
	}
	payee := reportedPlace{m.reporter, p.Payee}
	if d.customers[payee] == nil {
		d.customers[payee] = &customers{frauds: map[*history.Payment]bool{}}
	}
	d.customers[payee].payments = append(d.customers[payee].payments, p)
	d.witnesses.scheduleVisit(p.Payee, p.At+1)
	return true
}

// isTiny is false if the currency is only assumed, because 0.5 may then be half a bitcoin.
func (d *fraudReporter) isTiny(p *history.Payment) bool {
	return blame.IsTiny(p.Amount) && d.history.HasField(fieldAmount) && d.history.Currency(p) != d.history.AssumedCurrency
}

func (d *fraudReporter) addVictim(m *member, fraud checkedPayment) {
	if d.options.Code == 0 {
		d.histories[m.reporter].AddFraud(payers.Sale{Parties: d.appendParties(nil, fraud.Payment), AtMs: fraud.At, IsFraud: true})
	}
	if fraud.makesPayer {
		c := d.customers[reportedPlace{m.reporter, fraud.Payee}]
		c.frauds[fraud.Payment] = true
		c.confirmed = append(c.confirmed, payers.Sale{AtMs: fraud.At, IsFraud: true, ConfirmedAtMs: max(fraud.knownAt, fraud.At)})
		c.newestFraud = max(c.newestFraud, fraud.At)
	}
}

func (d *fraudReporter) countPayers(payee reportedPlace, now int64) blame.Payers {
	c := d.customers[payee]
	if c == nil || len(c.frauds) == 0 {
		return blame.Payers{}
	}
	count, paymentCount := d.countPeriod(payee, now)
	if paymentCount > largePayments {
		c.nextCountAt = (now/day + 1) * day
		c.urgentFrauds = len(c.frauds) + count.MissingVictims()
	}
	if payers.IsLarge(count) || count.Judge() == blame.ManyVictims {
		return count
	}
	for _, end := range payers.EarlierPeriods(c.confirmed, now) {
		if earlier, _ := d.countPeriod(payee, end); earlier.Judge() < count.Judge() {
			count = earlier
		}
	}
	return count
}

func (d *fraudReporter) countPeriod(payee reportedPlace, now int64) (count blame.Payers, paymentCount int) {
	c := d.customers[payee]
	from, to := blame.Period(c.newestFraud, now)
	inPeriod := c.payments[c.indexAfter(from):c.indexAfter(to)]
	sales := make([]payers.Sale, len(inPeriod))
	identifiers := make(payment.Parties, 0, 2*len(inPeriod))
	for i, p := range inPeriod {
		start := len(identifiers)
		identifiers = d.appendParties(identifiers, p)
		sales[i] = payers.Sale{Parties: identifiers[start:], AtMs: p.At, IsFraud: p.IsFraud() && c.frauds[p]}
	}
	return d.histories[payee.by].Count(sales, now), len(sales)
}

// appendParties appends all identifiers of a payment.
func (d *fraudReporter) appendParties(parties payment.Parties, p *history.Payment) payment.Parties {
	d.history.Parties(p, func(role risk.Role, id history.ID) {
		kind := d.history.Identifiers[id].Lookup.Kind
		parties = append(parties, payment.Identifier{Hash: uint64(id), Role: payment.RoleOf(role, kind), Kind: kind})
	})
	return parties
}
