package apiv1

import (
	"iter"
	"slices"
	"strings"
)

// The values of CounterFill.State.
const (
	CounterFilling  = "filling"
	CounterReady    = "ready"
	CounterTooLarge = "too_large"
)

// IsFilling reports whether a counter is being filled, or is about to be. A counter that does not fit is not.
func (x *CounterFills) IsFilling() bool {
	has := func(state string) bool {
		return slices.ContainsFunc(x.GetCounters(), func(c *CounterFill) bool { return c.State == state })
	}
	return has(CounterFilling) || len(x.GetWaitingRules()) > 0 && !has(CounterTooLarge)
}

// Values yields the values by the names that rules use.
func (x *CounterReading) Values() iter.Seq2[string, int64] {
	names := [...]string{"count", "amount", "largest", "distinct", "since_first", "since_last", "history"}
	return func(yield func(string, int64) bool) {
		for i, value := range [...]int64{x.Count, x.Amount, x.Largest, x.Distinct, x.SinceFirst, x.SinceLast, x.History} {
			if !yield(names[i], value) {
				return
			}
		}
	}
}

// CounterValues returns the values of the declared counters by names such as own/near_limit.count.
func (x *Decision) CounterValues() map[string]int64 {
	values := map[string]int64{}
	for _, c := range x.Counters {
		for name, value := range c.Values() {
			values[c.Name+"."+name] = value
		}
	}
	return values
}

// CounterValues returns the built-in counters by names such as count_1h.
func (x *Facts) CounterValues() map[string]int64 {
	values := map[string]int64{
		"habit_payments": x.HabitPayments, "habit_mean": x.HabitMean, "habit_spread": x.HabitSpread, "excess": x.Excess,
		"signs_7d": x.Signs, "paid_count_today": x.PaidCountToday, "paid_amount_today": x.PaidAmountToday,
	}
	byWindow := map[string][]int64{
		"count_": x.Count, "amount_": x.Amount, "parties_": x.Parties, "declined_count_": x.DeclinedCount,
		"fraud_count_": x.FraudCount, "refund_count_": x.RefundCount, "refund_amount_": x.RefundAmount,
	}
	windows := [...]string{"1m", "10m", "1h", "24h", "7d", "30d"}
	for name, counts := range byWindow {
		for i, n := range counts[:min(len(counts), len(windows))] {
			values[name+windows[i]] = n
		}
	}
	return values
}

// CounterValue returns a value of a declared counter, or a built-in one such as payer.count_1h.
func (x *Decision) CounterValue(name string) int64 {
	for _, f := range x.Facts {
		if fact, ok := strings.CutPrefix(name, f.About+"."); ok && f.CounterValues()[fact] != 0 {
			return f.CounterValues()[fact]
		}
	}
	return x.CounterValues()[name]
}

// CounterName returns the name under which a decision has a declared counter, or "". Equal counters share one reading.
func (x *Decision) CounterName(id uint64, name string) (stored string) {
	for _, c := range x.Counters {
		if c.Name == name || c.Id == id && stored == "" {
			stored = c.Name
		}
	}
	return stored
}
