package simulation

import (
	"slices"

	"github.com/risknet/risknet/jobs/backtest/history"
	"github.com/risknet/risknet/risk"
)

// timetable has, for each payee of a fraud, the times of the checks in which it takes part. A report costs as
// much as a hundred checks, so one that no check would see is not made.
type timetable [][]int64

func newTimetable(h *history.History, isChecked func(*history.Payment) bool) timetable {
	t := make(timetable, len(h.Identifiers))
	for i := range h.Payments {
		if p := &h.Payments[i]; p.IsFraud() && p.Payee != history.None && isChecked(p) {
			t[p.Payee] = []int64{}
		}
	}
	for i := range h.Payments {
		p := &h.Payments[i]
		if !isChecked(p) {
			continue
		}
		h.Subjects(p, func(_ risk.Role, id history.ID) {
			if t[id] != nil {
				t[id] = append(t[id], p.At)
			}
		})
	}
	return t
}

// isChecked reports whether a payee takes part in a check at or after from, and before until.
func (t timetable) isChecked(payee history.ID, from, until int64) bool {
	next, _ := slices.BinarySearch(t[payee], from)
	return next < len(t[payee]) && t[payee][next] < until
}
