package trials

import (
	"cmp"
	"context"
	"slices"

	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/serving/checklog"
	"github.com/risknet/risknet/node/serving/decisions"
	"github.com/risknet/risknet/risk/outcome"
)

// Records are stored in the order of their arrival. Loaded rows have happened earlier, in any order, and their outcomes may
// have been loaded after all rows. So a trial reads those first, and replays them at their own times.

// maxSortedBytes holds about half a million rows.
const maxSortedBytes = 256 << 20

type loadedRows struct {
	rows     []loadedRow         // in the order of their payments
	isSorted bool                // otherwise rows is empty, and they are replayed as they are stored
	outcomes map[string][][]byte // apart from approvals, by decision id; empty once they are applied

	newestAt       int64 // the time of the newest payment that was replayed
	hasMissedOrder bool  // a row has followed a newer payment
}

type loadedRow struct {
	*apiv1.HistoryRecord
	paidAt int64
}

// paidAtOf returns the time of a loaded row or refund, or 0 for any other record.
func paidAtOf(record *apiv1.HistoryRecord) int64 { return readRow(record).GetPayment().GetTimeMs() }

// readRow returns a loaded row or refund, or nil.
func readRow(record *apiv1.HistoryRecord) *apiv1.Decision {
	isRow := checklog.IsFor(checklog.Decisions, record.Data) && decisions.MayBeHistory(record.Data)
	if !isRow && !checklog.IsFor(checklog.Refunds, record.Data) {
		return nil
	}
	d, _ := checklog.ReadDecision(record.Data)
	if d == nil {
		return nil
	}
	if d.AtMs = record.AtMs; !stored.IsPast(d) {
		return nil
	}
	return d
}

func (r *rebuild) readLoadedRows(ctx context.Context, period *apiv1.ReadHistoryRequest) *loadedRows {
	l, bytes := &loadedRows{outcomes: map[string][][]byte{}, isSorted: true}, 0
	isFresh := map[string]bool{} // the rows whose outcomes look like those of live payments
	r.history.each(ctx, period, func(record *apiv1.HistoryRecord) bool {
		if o, _ := checklog.ReadOutcome(record.Data); o != nil {
			if outcome.Parse(o.Result) != outcome.Approved && (isFresh[o.DecisionId] || stored.LooksPast(o.PaidFromMs, parseID(o.DecisionId).Time())) {
				l.outcomes[o.DecisionId] = append(l.outcomes[o.DecisionId], slices.Clone(record.Data))
			}
		} else if bytes < maxSortedBytes {
			d := readRow(record)
			paidAt := d.GetPayment().GetTimeMs()
			if paidAt != 0 {
				l.rows, bytes = append(l.rows, loadedRow{record, paidAt}), bytes+len(record.Data)
			}
			if d.GetHistory() && !stored.LooksPast(paidAt, d.AtMs) {
				isFresh[d.Answer.GetDecisionId()] = true
			}
		}
		l.isSorted = r.hasTimeLeft(30)
		return l.isSorted
	})
	if l.hasMissedOrder = !l.isSorted && len(l.rows) > 0; !l.isSorted || bytes >= maxSortedBytes {
		l.rows, l.isSorted = nil, false
	}
	slices.SortStableFunc(l.rows, func(a, b loadedRow) int { return cmp.Compare(a.paidAt, b.paidAt) })
	return l
}

// inOrder returns a function that takes the stored records, and passes them to visit with the rows in their places.
func (l *loadedRows) inOrder(visit func(*apiv1.HistoryRecord) bool) func(*apiv1.HistoryRecord) bool {
	hasRows := len(l.rows) > 0
	return func(record *apiv1.HistoryRecord) bool {
		for ; len(l.rows) > 0 && l.rows[0].paidAt <= record.AtMs; l.rows = l.rows[1:] {
			if !visit(l.rows[0].HistoryRecord) {
				return false
			}
		}
		return hasRows && paidAtOf(record) != 0 || l.isApplied(record.Data) || visit(record)
	}
}

// follow notes that a check was replayed, and returns the outcomes that must follow it.
func (l *loadedRows) follow(d *apiv1.Decision, paidAt int64) (records [][]byte) {
	const sameMoment = 2000
	isPast := stored.IsPast(d)
	l.hasMissedOrder = l.hasMissedOrder || isPast && l.newestAt-paidAt > sameMoment
	if l.newestAt = max(l.newestAt, paidAt); isPast && l.outcomes[d.Id] != nil {
		records, l.outcomes[d.Id] = l.outcomes[d.Id], [][]byte{}
	}
	return records
}

// isApplied reports whether a record is an outcome that follow has returned.
func (l *loadedRows) isApplied(record []byte) bool {
	if len(l.outcomes) == 0 {
		return false
	}
	o, _ := checklog.ReadOutcome(record)
	records, isLoaded := l.outcomes[o.GetDecisionId()]
	return isLoaded && len(records) == 0 && outcome.Parse(o.Result) != outcome.Approved
}
