package history

import (
	"cmp"
	"hash/maphash"
	"slices"
	"time"

	"github.com/risknet/risknet/internal/payment/scorecard"
)

// Exports overlap, and have rows for retries, for phases, and for a later chargeback. Rows with one
// transaction id, payer, payee and amount are one payment if they lie within a day. So is a later row
// that makes the payment a fraud, and its time is that of the report. A retry after a decline
// keeps its row, because rules count the declines before it.

const repetitionMillis = int64(24 * time.Hour / time.Millisecond)

// identity is what the rows of one payment have in common.
type identity struct {
	id, currency string
	payer, payee ID
	amount       int64
}

func (h *History) identityOf(p *Payment) identity {
	return identity{h.TransactionID(p), h.Currency(p), p.Payer, p.Payee, p.Amount}
}

// mergeRepetitions leaves the first row of each payment and refund, and returns how many rows it has removed.
func (h *History) mergeRepetitions() int {
	before := len(h.Payments) + len(h.Refunds)
	h.Payments = h.withoutRepetitions(h.Payments)
	h.Refunds = h.withoutRepetitions(h.Refunds)
	return before - len(h.Payments) - len(h.Refunds)
}

func (h *History) withoutRepetitions(payments []Payment) []Payment {
	type hashedRow struct {
		hash  uint64
		index int
	}
	var rows []hashedRow
	seed := maphash.MakeSeed()
	for i := range payments {
		if p := &payments[i]; p.idLength > 0 {
			rows = append(rows, hashedRow{maphash.Comparable(seed, h.identityOf(p)), i})
		}
	}
	slices.SortFunc(rows, func(a, b hashedRow) int { return cmp.Or(cmp.Compare(a.hash, b.hash), a.index-b.index) })
	const removed = -1 // as a time
	var first *Payment
	for i, row := range rows {
		p := &payments[row.index]
		if i > 0 && row.hash == rows[i-1].hash && h.identityOf(p) == h.identityOf(first) && first.absorb(p) {
			p.At = removed
			continue
		}
		first = p
	}
	return slices.DeleteFunc(payments, func(p Payment) bool { return p.At == removed })
}

// absorb takes what a later row says about the same payment. It returns false for another payment.
func (p *Payment) absorb(later *Payment) bool {
	isRepetition := later.At-p.At <= repetitionMillis
	revealsFraud := later.IsFraud() && !p.IsFraud()
	isRetry := isRepetition && p.Label == scorecard.Neither && later.At > p.At
	if isRetry || !isRepetition && !revealsFraud {
		return false
	}
	if revealsFraud {
		p.Label, p.Scenario, p.ReportedAt = scorecard.Fraud, later.Scenario, later.ReportedAt
	}
	if !isRepetition {
		p.ReportedAt = cmp.Or(later.ReportedAt, later.At)
	}
	p.Label = max(p.Label, later.Label) // a retry may succeed
	p.Old = cmp.Or(later.Old, p.Old)
	return true
}
