package counters

import (
	"math"
	"slices"

	"github.com/risknet/risknet/rules"
)

// total holds the paid payments of one subject in one currency and calendar period.
type total struct {
	sum      int64
	count    uint32
	currency uint16
	period   uint16 // the day on which it begins, since 1970
}

// periodOf returns 0 for a time before 1970, which a node has while it trusts no time. Signs are kept by UTC day.
func periodOf(w *rules.Window, at int64) uint16 {
	if w.Calendar != "" {
		at = w.Start(at) + w.OffsetMillis
	}
	return uint16(max(0, at) / day)
}

func pruneTotals(period uint16, list []total) []total {
	return slices.DeleteFunc(list, func(t total) bool { return t.period < period || t.count == 0 })
}

// findTotal returns nil if the list has none for the period and the currency.
func findTotal(list []total, period, currency uint16) *total {
	for i := range list {
		if t := &list[i]; t.period == period && t.currency == currency {
			return t
		}
	}
	return nil
}

func (t *total) add(more *total) {
	t.sum = addCapped(t.sum, more.sum)
	t.count += min(more.count, math.MaxUint32-t.count)
}

// remove does nothing if t is nil, or cannot have the payment.
func (t *total) remove(amount int64) {
	if t != nil && t.count > 0 && t.sum >= amount {
		t.count--
		t.sum -= amount
	}
}

// readTotals sums up a period, without own, which may be nil.
func readTotals(list []total, period, currency uint16, own *entry, into *rules.Reading) {
	for _, t := range list {
		if t.period != period {
			continue
		}
		if own != nil && (t.currency == currency || own.amount == 0 && t.count > 0) { // it may have lacked the currency too
			t.remove(own.amount)
			own = nil
		}
		if t.currency == currency {
			into.Amount = t.sum
		}
		into.Count += int64(t.count)
	}
}

// maxDailySigns keeps one bad day from deciding alone.
const maxDailySigns = 2

func readSigns(list []total, today uint16) (count int64) {
	for _, t := range list {
		if today-t.period < rules.SignDays {
			count += int64(min(t.count, maxDailySigns))
		}
	}
	return count
}
