package apiv1

import (
	"iter"
	"slices"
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
