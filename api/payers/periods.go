package payers

import (
	"maps"
	"slices"

	"github.com/risknet/risknet/risk/blame"
)

// Frauds are confirmed out of order. If only the newest fraud's period counted, one recent fraud would hide any
// number of older ones. So each recently confirmed fraud has its own period, and the strongest result applies.

// recentlyConfirmed is measured back from the payee's last confirmation. Without a limit, each new fraud would
// renew a report with evidence from months ago.
const recentlyConfirmed = 7 * day

// EarlierPeriods returns the ends of the periods that count at a time besides the newest fraud's, in ascending
// order. Frauds of one day share a period. sales may be in any order.
func EarlierPeriods(sales []Sale, atMs int64) []int64 {
	var newest, newestKnown, lastConfirmed int64
	for _, s := range sales {
		if !s.IsFraud || s.AtMs > atMs {
			continue
		}
		newest = max(newest, s.AtMs)
		if s.ConfirmedAtMs <= atMs {
			newestKnown, lastConfirmed = max(newestKnown, s.AtMs), max(lastConfirmed, s.ConfirmedAtMs)
		}
	}
	_, newestEnd := blame.Period(newest, atMs)
	endByDay := map[int64]int64{}
	for _, s := range sales {
		hasPeriod := s.IsFraud && (s.ConfirmedAtMs > lastConfirmed-recentlyConfirmed || s.AtMs == newestKnown)
		if _, end := blame.Period(s.AtMs, atMs); hasPeriod && end < newestEnd {
			endByDay[end/day] = max(endByDay[end/day], end)
		}
	}
	return slices.Sorted(maps.Values(endByDay))
}

// IsLarge reports whether the newest period shows a large payee with few victims. Its earlier periods are not
// counted, because each run would have to read months of its payments.
func IsLarge(newest blame.Payers) bool { return areEnough(newest) }

// countPeriods counts the newest period as of a time, with the earlier ones as its alternatives.
func (p *Payee) countPeriods(h *History, file *File, atMs int64, byEnd map[int64]*periodCount) (*periodCount, error) {
	newest, err := p.countPeriod(h, file, atMs)
	if err != nil || IsLarge(newest.payers) {
		return newest, err
	}
	for _, end := range EarlierPeriods(p.frauds, atMs) {
		if byEnd[end] == nil {
			if byEnd[end], err = p.countPeriod(h, file, end); err != nil {
				return nil, err
			}
		}
		newest.alternatives = append(newest.alternatives, byEnd[end])
		newest.reliesOnRows = newest.reliesOnRows || byEnd[end].reliesOnRows
	}
	return newest, nil
}

// strongest returns the count that reaches the highest row of the thresholds. One that would be held back ranks
// below all that can be reported.
func (c *periodCount) strongest(h *History, atMs int64) *periodCount {
	rank := func(count *periodCount) blame.Reason {
		reason := count.asOf(h, atMs).Judge()
		if !reason.IsReportable() || count.isIncomplete(h) {
			reason += blame.FewVictims
		}
		return reason
	}
	best := c
	for _, alternative := range c.alternatives {
		if other := alternative.strongest(h, atMs); rank(other) < rank(best) {
			best = other
		}
	}
	return best
}

func (c *periodCount) isIncomplete(h *History) bool {
	return c.lacksHistory || c.firstUncheckedMs != 0 && c.firstUncheckedMs < h.OnlyFraudsBeforeMs
}

// noteUncheckedFrauds looks for frauds without a decision. They may hold a count back, but must not prevent the
// report that the other frauds justify, so the count without them is an alternative.
func (c *counter) noteUncheckedFrauds(count *periodCount) {
	isUnchecked := func(s Sale) bool { return s.IsFraud && s.isOnlyFinding }
	sales := slices.DeleteFunc(c.sales(), func(s Sale) bool { return !c.isInPeriod(s) })
	first := slices.IndexFunc(sales, isUnchecked)
	if first < 0 || count.payers.AreTooMany() {
		return
	}
	checked := *count
	count.firstUncheckedMs = sales[first].AtMs
	checked.payers = c.history.tally(append(slices.DeleteFunc(sales, isUnchecked), c.added...))
	count.alternatives = append(count.alternatives, &checked)
}
