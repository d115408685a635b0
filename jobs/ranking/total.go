package ranking

import (
	"math"

	apiv1 "github.com/risknet/risknet/api/v1"
)

const (
	// minSample is the number of payments that an estimate must rest on.
	minSample = 30
	// assumedPayments ranks a merchant that has no rate. With fewer, every closed shop would lead the table.
	assumedPayments = 200
)

// Total is the number of a merchant's payments in the period. For disputes, only paid payments count.
type Total struct {
	Payments int
	// IsEstimate is set if the nodes could not return all of them. Read payments were then found from FromMs to ToMs.
	IsEstimate   bool
	Read         int
	FromMs, ToMs int64
}

// Share returns the disputed or flagged payments per payment. It can exceed 1, because a dispute may concern a
// payment from before the period. ok is false if the merchant's payments were not counted, or are too few.
func (r *Row) Share() (share float64, ok bool) {
	if r.Total == nil || r.Total.Read == 0 || r.Total.IsEstimate && r.Total.Read < minSample {
		return 0, false
	}
	return float64(r.Count) / float64(r.Total.Payments), true
}

// totalOf scales the payments that were read back to the row's oldest payment, within the period. Scaling to the
// whole period would give a new merchant weeks of payments that it never had.
func (t *Table) totalOf(row *Row, found *apiv1.SubjectActivity) *Total {
	// The table's own search may have ended early too, and both counts must cover the same days.
	startMs := max(t.FromMs, min(t.ReadFromMs, row.oldestMs))
	total := &Total{FromMs: max(startMs, t.completeFromMs(found))}
	isIncomplete := len(t.Unreachable) > 0 || t.LeftOut > 0 || row.hasUnchecked && !t.IsFlagged
	total.IsEstimate = isIncomplete || max(total.FromMs, found.Coverage.GetSearchedFromMs()) > t.FromMs
	lastCheckMs := t.ToMs
	if len(found.Newest) > 0 {
		lastCheckMs = found.Newest[0].AtMs
	}
	for _, tally := range found.Tallies {
		if endMs := tally.FromMs + tallyInterval.Milliseconds(); endMs > total.FromMs {
			total.Read += t.countOf(tally)
			total.ToMs = min(endMs, lastCheckMs) // the days since a merchant has closed say nothing about its size
		}
	}
	total.Payments = total.Read
	if unreadMs := total.FromMs - max(startMs, row.oldestMs); unreadMs > 0 && total.ToMs > total.FromMs {
		total.Payments += int(math.Round(float64(total.Read) * float64(unreadMs) / float64(total.ToMs-total.FromMs)))
	}
	if t.IsFlagged && total.Read > 0 {
		total.Payments = max(total.Payments, row.Count)
	}
	return total
}

func (t *Table) countOf(tally *apiv1.PaymentTally) int {
	if t.IsFlagged {
		return int(tally.Payments)
	}
	return int(tally.GetPaid())
}

// completeFromMs returns the time from which an activity has all of the merchant's payments.
func (t *Table) completeFromMs(found *apiv1.SubjectActivity) int64 {
	fromMs := found.Coverage.GetKeptFromMs()
	if !t.IsFlagged {
		fromMs = max(fromMs, found.Coverage.GetOutcomesFromMs()) // earlier declines look paid
	}
	// If no payment follows, the row's token key has been closed, and its disputes end with its payments.
	if searchedMs := found.Coverage.GetSearchedFromMs(); countSince(found, searchedMs) > 0 {
		fromMs = max(fromMs, searchedMs)
	}
	// ReadFromMs is the time of a check. If most payments are older, they were checked later, as from a file.
	if found.ReadFromMs > 0 && 2*countSince(found, found.ReadFromMs) < countSince(found, 0) {
		return max(fromMs, found.Tallies[0].FromMs)
	}
	return max(fromMs, found.ReadFromMs)
}

func countSince(found *apiv1.SubjectActivity, fromMs int64) (count int) {
	for _, tally := range found.Tallies {
		if tally.FromMs+tallyInterval.Milliseconds() > fromMs {
			count += int(tally.Payments)
		}
	}
	return count
}
