package simulation

import (
	"cmp"
	"slices"

	"github.com/risknet/risknet/api/payers"
	"github.com/risknet/risknet/jobs/backtest/history"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/blame"
)

// fraudReporter reports like institutions that run risknet decision report. It has their answers and
// outcomes. One serves all institutions, because each of its keys belongs to one of them.
type fraudReporter struct {
	*plan
	policy    *risk.Policy
	timetable timetable
	reported  map[reportedPlace]*report
	stopped   map[reportedPlace][]stoppedAtTerminal
	histories map[risk.ID]*payers.History
	customers map[reportedPlace]*customers
	due       fraudQueue   // the frauds that are not known yet, and the reviews
	witnesses *witnessRuns // may be nil

	// liars is the number of institutions that find each place clean every night.
	liars int

	// applyFlags changes a report as flags of the command do. It is nil without flags.
	applyFlags func(*risk.Item, *risk.ListingBody)
}

type reportedPlace struct {
	by       risk.ID
	terminal history.ID
}

// report is one institution's latest report about a payee, with the frauds behind it.
type report struct {
	blame.Report
	reason      blame.Reason
	code        uint16
	from, to    int64 // see [blame.Dates]
	highestTier risk.Tier

	fraudTimes  []int64 // sorted
	newestFraud *history.Payment
	confirmedAt int64 // when the last fraud became known
	hasNewFraud bool  // a fraud has not been reported yet
	reviewAt    int64 // when reportFraud is due again
	// publishedUntil is the expiry in the ledger. Frauds that only extend a report are published together,
	// just before that time, because a report costs as much as a hundred checks.
	publishedUntil int64
}

// The defaults of the flags --expires and --code.
const (
	listingLife = 30 * day
	defaultCode = 99
)

func newFraudReporter(p *plan) *fraudReporter {
	return &fraudReporter{
		plan: p, policy: risk.InitialPolicy(),
		reported: map[reportedPlace]*report{}, stopped: map[reportedPlace][]stoppedAtTerminal{},
		histories: map[risk.ID]*payers.History{}, customers: map[reportedPlace]*customers{},
	}
}

// learnFraud adds a fraud to the evidence of its institution.
func (d *fraudReporter) learnFraud(m *member, p checkedPayment) {
	d.addVictim(m, p)
	if p.Payee == history.None {
		return
	}
	payee := reportedPlace{m.reporter, p.Payee}
	if d.reported[payee] == nil {
		d.reported[payee] = &report{}
	}
	r := d.reported[payee]
	position, _ := slices.BinarySearch(r.fraudTimes, p.At)
	if position == len(r.fraudTimes) {
		r.newestFraud = p.Payment
	}
	r.fraudTimes, r.hasNewFraud = slices.Insert(r.fraudTimes, position, p.At), true
	r.confirmedAt = max(r.confirmedAt, p.knownAt, p.At)
}

// reportFraud brings the report about a fraud's payee up to date.
func (d *fraudReporter) reportFraud(n *network, m *member, p checkedPayment) error {
	payee := reportedPlace{m.reporter, p.Payee}
	r := d.reported[payee]
	if r == nil {
		return nil
	}
	if err := d.witnesses.readStanding(p.Payee); err != nil {
		return err
	}
	if r.hasNewFraud && nextRun(r.confirmedAt) <= n.now {
		d.revise(payee, r, n.now)
	}
	switch {
	case r.publishedUntil == r.Until:
		return nil
	case r.publishedUntil > n.now+1:
		d.scheduleReview(r, r.publishedUntil-1, n.now)
		return nil
	case !d.timetable.isChecked(p.Payee, n.now, d.witnesses.effectEnd(r)):
		return nil
	}
	r.publishedUntil = r.Until
	d.witnesses.noteReport(p.Payee)
	item := risk.Item{Code: r.code, Expiry: r.Until, SourceDate: n.now}
	body := risk.ListingBody{Tier: r.Tier, Action: r.reason.Advice(risk.Deny), OccurredFrom: r.from, OccurredTo: r.to}
	if d.applyFlags != nil {
		d.applyFlags(&item, &body)
	}
	return n.publish(m, p.Payee, item, body)
}

// revise judges a payee. If a stronger report is in force, it tries again when that expires.
func (d *fraudReporter) revise(payee reportedPlace, r *report, now int64) {
	if c := d.customers[payee]; c != nil && c.canDeferCount(r, now) {
		d.scheduleReview(r, c.nextCountAt, now)
		return
	}
	reason := blame.Involved
	if d.countsPayers(payee.terminal) {
		isListed := r.Until > now
		if !isListed && !d.countPayers(payee, r.confirmedAt).Judge().IsReportable() {
			r.hasNewFraud = false
			return
		}
		reason = d.countPayers(payee, now).Judge()
		if !isListed && !reason.IsReportable() {
			d.reviewWhenPayerLeaves(payee, r, now)
			return
		}
	}
	if weak := reason.Weakened(); weak != reason && d.witnesses.isOutnumbered(payee, r) {
		reason = weak
	}
	next := reason.Report(now, listingLife)
	if next != r.Report && !next.Replaces(r.Report) {
		d.scheduleReview(r, nextRun(r.Until), now)
		return
	}
	if r.Until <= now {
		r.code = cmp.Or(d.options.Code, defaultCode)
		if r.newestFraud.IsAtPlace {
			r.code = cmp.Or(d.options.Code, blame.PlaceCode)
		}
	}
	caseLifetime := blame.CaseLifetime(d.policy, r.code)
	if caseLifetime != 0 || next.Tier != r.Tier { // the dates decide when a case ends
		r.publishedUntil = 0
	}
	r.from, r.to = blame.Dates(r.fraudTimes, caseLifetime)
	r.Report, r.reason, r.hasNewFraud, r.highestTier = next, reason, false, max(r.highestTier, next.Tier)
}
