package payers

import (
	"cmp"
	"slices"

	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/blame"
	"github.com/risknet/risknet/risk/payment"
)

// manyPayers is the number from which a count ends as soon as its result is certain.
const manyPayers = 1000

type decisionID = string

// Payee collects the checks at one terminal, store or merchant.
type Payee struct {
	// FromMs is the start of the period whose payers count now.
	FromMs int64
	// IsOnlyInFile means that the checks do not name the payee, so only a file can show its other payers.
	IsOnlyInFile bool

	search               *Search
	subject              *apiv1.Subject
	readFromMs, readToMs int64 // the payment times that are needed
	reportedAtMs         int64
	frauds               []Sale
	history              *History // set by finish

	checks       []*payment.Check[decisionID]
	isFraudCheck map[decisionID]bool
	isCleared    map[Order]bool   // confirmed as good; see finishWithCleared
	unpaid       map[Order]Status // by the file; set while the checks are read
	nextCount    int              // the number of checks at which to count again
	// current and asReported are set once further payers can change nothing.
	current, asReported *periodCount
}

// NewPayee returns a payee for [Search.ReadPayers]. frauds must hold its frauds, because a search misses a
// finding that is stored with a check that does not name the payee. reportedAtMs is for
// [Payee.CountAsReported], and may be zero.
func (s *Search) NewPayee(subject *apiv1.Subject, frauds []*stored.Payment, reportedAtMs int64) *Payee {
	p := &Payee{search: s, subject: subject, reportedAtMs: reportedAtMs, isFraudCheck: map[decisionID]bool{}, nextCount: manyPayers}
	for _, fraud := range frauds {
		for _, d := range stored.Decisions(fraud.Checks, fraud.Others) {
			if !p.isFraudCheck[d.Id] {
				p.isFraudCheck[d.Id] = true
				p.checks = append(p.checks, stored.CheckOf(d, d.Id))
			}
		}
	}
	sales := p.newJoin().sales()
	p.FromMs, p.readToMs = periodOf(sales, s.Now())
	reportedFrom, _ := periodOf(sales, cmp.Or(reportedAtMs, s.Now()))
	p.frauds, p.readFromMs = sales, min(p.FromMs, reportedFrom)
	for _, end := range slices.Concat(EarlierPeriods(sales, s.Now()), EarlierPeriods(sales, reportedAtMs)) {
		p.readFromMs = min(p.readFromMs, end-2*blame.Window)
	}
	return p
}

// Count counts the payers now.
func (p *Payee) Count(h *History) blame.Payers {
	p.finishWithoutFile(h)
	now := p.search.Now()
	return p.current.strongest(h, now).asOf(h, now)
}

// CountAsReported counts the payers at the time of an earlier report, but with today's findings. isComplete is
// false if payers of that period may be missing.
func (p *Payee) CountAsReported(h *History) (count blame.Payers, isComplete bool) {
	p.finishWithoutFile(h)
	period := p.asReported.strongest(h, p.reportedAtMs)
	return period.asOf(h, p.reportedAtMs), !period.isIncomplete(h)
}

// LacksHistory reports whether [Search.CountPayers] found decisions of the period missing, and no undisputed
// payment from that time in the file. Findings outlast other decisions, so the share of victims is then too high.
func (p *Payee) LacksHistory() bool {
	return p.history != nil && p.current.strongest(p.history, p.search.Now()).isIncomplete(p.history)
}

// DependsOnUncountedRows reports whether the known payments begin within the period, and the rows that
// [Search.CountPayers] could not count would lower the report if they were further payers.
func (p *Payee) DependsOnUncountedRows() bool {
	period, count := p.current.strongest(p.history, p.search.Now()), p.Count(p.history)
	withRows := blame.Payers{Defrauded: count.Defrauded, Elsewhere: count.Elsewhere, All: count.All + period.uncounted}
	return period.uncounted > 0 && p.history.FromMs > period.fromMs && withRows.Judge() > count.Judge()
}

// UndatedLine returns the first line that [Search.CountPayers] left out because its time is unknown, or zero.
func (p *Payee) UndatedLine() int {
	if p.current == nil {
		return 0
	}
	return p.current.undatedLine
}

func (p *Payee) finishWithoutFile(h *History) { _ = p.finish(h, nil) } // only a file can fail

// finish counts the payers unless that is done, and frees the checks.
func (p *Payee) finish(h *History, file *File) (err error) {
	if p.current == nil {
		byEnd := map[int64]*periodCount{}
		if p.current, err = p.countPeriods(h, file, p.search.Now(), byEnd); err != nil {
			return err
		}
		p.asReported, err = p.countPeriods(h, file, p.reportedAtMs, byEnd)
	}
	p.checks, p.history = nil, cmp.Or(p.history, h)
	return err
}

func (p *Payee) identifiers() payment.Parties { return stored.PartiesOf([]*apiv1.Subject{p.subject}) }

func (p *Payee) add(c *payment.Check[decisionID]) {
	isRepeat := p.isFraudCheck[c.Source] || len(p.checks) > 0 && p.checks[len(p.checks)-1] == c // found by two of its tokens
	if !isRepeat && p.readFromMs-day < c.PaidAtMs() && c.PaidAtMs() <= p.readToMs+day+payment.RepeatWindowMillis {
		p.checks = append(p.checks, c)
	}
}

// isCertain reports whether the payee has so many payers that further ones change nothing.
func (p *Payee) isCertain() bool {
	if len(p.checks) >= p.nextCount {
		p.nextCount = len(p.checks) * 3 / 2 // a count after each page would take quadratic time
		if count := new(History).Count(p.newJoin().sales(), p.search.Now()); areEnough(count) {
			count.AreMore = true
			p.current = &periodCount{payers: count}
			p.asReported = p.current
		}
	}
	return p.current != nil
}

func makesPayer(p *payment.Payment[decisionID]) bool {
	isPayment := p.IsCounted() || slices.ContainsFunc(p.Others, isCompletedPayment)
	if !isPayment || !p.IsPaid() {
		return false
	}
	if first := p.First(); p.Amount == 0 && first.Currency == "" { // the amount is unknown
		return first.TransactionID != ""
	}
	return !blame.IsTiny(p.Amount)
}

// isCompletedPayment reports whether only its phase keeps a check from being a payment. Some institutions
// check all their payments in phase post.
func isCompletedPayment(c *payment.Check[decisionID]) bool {
	return c.Phase == risk.PhasePost && payment.IsCounted(risk.PhasePre, c.Purpose, true)
}
