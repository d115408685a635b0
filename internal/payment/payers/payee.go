package payers

import (
	"cmp"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/payment"
	"github.com/risknet/risknet/internal/payment/blame"
	"github.com/risknet/risknet/internal/payment/counted"
	"github.com/risknet/risknet/internal/payment/stored"
	"github.com/risknet/risknet/risk"
)

// manyPayers is the number from which a count ends as soon as its result is certain.
const manyPayers = 1000

type decisionID = string

// Payee collects the checks at one terminal, store or merchant.
type Payee struct {
	// FromMs is the start of the period whose payers count now.
	FromMs int64

	search               *Search
	subject              *apiv1.Subject
	readFromMs, readToMs int64 // the payment times that are needed
	reportedAtMs         int64

	checks       []*payment.Check[decisionID]
	isFraudCheck map[decisionID]bool
	nextCount    int // the number of checks at which to count again
	// certain replaces checks once further payers can change nothing.
	certain *blame.Payers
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
	sales := p.sales()
	p.FromMs, p.readToMs = periodOf(sales, s.Now())
	reportedFrom, _ := periodOf(sales, cmp.Or(reportedAtMs, s.Now()))
	p.readFromMs = min(p.FromMs, reportedFrom)
	return p
}

// Count counts the payers now.
func (p *Payee) Count(h *History) blame.Payers { return p.countAt(h, p.search.Now()) }

// CountAsReported counts the payers at the time of an earlier report, but with today's findings. isComplete is
// false if some checks of that period are no longer stored.
func (p *Payee) CountAsReported(h *History) (count blame.Payers, isComplete bool) {
	return p.countAt(h, p.reportedAtMs), p.search.CompleteFromMs <= p.readFromMs
}

func (p *Payee) countAt(h *History, atMs int64) blame.Payers {
	if p.certain != nil {
		return *p.certain
	}
	return h.Count(p.sales(), atMs)
}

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
		if count := p.Count(&History{FromMs: p.search.Now()}); count.All >= manyPayers && count.AreTooMany() {
			count.AreMore = true
			p.certain, p.checks = &count, nil
		}
	}
	return p.certain != nil
}

// sales returns the payments that make a payer, in the order of time.
func (p *Payee) sales() (sales []Sale) {
	// The ids give the order within a millisecond.
	slices.SortFunc(p.checks, func(a, b *payment.Check[decisionID]) int { return cmp.Compare(a.Source, b.Source) })
	for _, paid := range payment.GroupAll(p.checks) {
		// Stopped payments are kept longer than allowed ones, and would make the share look larger.
		if paid.Last().AtMs >= p.search.allowedFromMs && makesPayer(paid) {
			sales = append(sales, SaleOf(paid))
		}
	}
	slices.SortStableFunc(sales, func(a, b Sale) int { return cmp.Compare(a.AtMs, b.AtMs) })
	return sales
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
	return c.Phase == risk.PhasePost && counted.IsPayment(risk.PhasePre, c.Purpose, true)
}
