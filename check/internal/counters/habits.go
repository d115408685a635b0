package counters

import (
	"cmp"
	"math"
	"slices"
)

// Habit holds the usual amounts of one subject in one currency. Sums of whole numbers are exact up to 2^53, so the
// order of the payments makes no difference.
//
// The float64 conversions in this file force rounding after each operation. Without them, some processors would use
// fused multiply-add, and nodes would get different results.
type Habit struct {
	Sum, Squares float64
	Count        uint32
	Currency     uint16
	Day          uint16 // of the last payment, since 1970
}

const (
	// BytesPerHabit is about the memory of a habit.
	BytesPerHabit = 56
	// MinUsualAmounts is the number of payments from which a habit is reliable.
	MinUsualAmounts = 10
	// spreadDivisor sets a floor of mean/8 on the standard deviation. Otherwise a payment of 10.49 would look unusual
	// for somebody who always pays 9.99.
	spreadDivisor = 8
)

func findHabit(list []Habit, currency uint16) *Habit {
	for i := range list {
		if list[i].Currency == currency {
			return &list[i]
		}
	}
	return nil
}

// isIdle counts from the start of the day, so that no habit is kept for too long.
func (h *Habit) isIdle(expiry int64) bool { return int64(h.Day)*day < expiry }

func pruneHabits(expiry int64, list []Habit) []Habit {
	return slices.DeleteFunc(list, func(h Habit) bool { return h.Count == 0 || h.isIdle(expiry) })
}

func (sh *shard) addHabit(subject uint64, more Habit, expiry int64) {
	if h := findHabit(sh.habits.Get(subject), more.Currency); h != nil && h.isIdle(expiry) {
		*h = more
	} else if h != nil {
		h.Add(&more)
	} else if list := sh.habits.Extend(subject, 1, func(_ uint64, list []Habit) []Habit { return pruneHabits(expiry, list) }); list != nil {
		list[len(list)-1] = more
	}
}

func newHabit(p *entry, currency uint16) Habit {
	return Habit{float64(p.amount), float64(float64(p.amount) * float64(p.amount)), 1, currency, uint16(p.at / day)}
}

// Add adds other payments.
func (h *Habit) Add(other *Habit) {
	if other.Count <= math.MaxUint32-h.Count {
		h.Count, h.Sum, h.Squares = h.Count+other.Count, h.Sum+other.Sum, h.Squares+other.Squares
	}
	h.Day = max(h.Day, other.Day)
}

// remove does nothing if h is nil, or cannot have the amount. That can be missing, for example if the habit was evicted
// after the payment, and removing it would make the mean or the variance far too small.
func (h *Habit) remove(amount int64) {
	if h == nil || h.Count == 0 {
		return
	}
	const tolerance = 1.001 // releases up to v0.3.0 saved rounded values
	count, difference := float64(h.Count), float64(amount)-h.mean()
	rounding := float64(h.Squares*count) / (1 << 40)
	if float64(amount) > h.Sum || float64(difference*difference)*count > float64(h.deviations()*(count-1))*tolerance+rounding {
		return
	}
	h.Sum, h.Squares = h.Sum-float64(amount), max(0, h.Squares-float64(float64(amount)*float64(amount)))
	if h.Count--; h.Count == 0 {
		h.Sum, h.Squares = 0, 0
	}
}

func (h *Habit) mean() float64 { return h.Sum / float64(h.Count) }

// deviations returns the sum of the squared differences from the mean.
func (h *Habit) deviations() float64 { return max(0, h.Squares-float64(h.Sum*h.mean())) }

// Facts returns the statistics, along with how far an amount exceeds the mean; see rules.Velocity.
func (h *Habit) Facts(amount int64) (payments, mean, spread, excess int64) {
	if h.Count == 0 {
		return 0, 0, 0, 0
	}
	const largest = 1 << 62 // beyond int64, conversions differ between processors
	mean = int64(min(h.mean(), largest))
	if h.Count > 1 {
		spread = int64(min(math.Sqrt(h.deviations()/float64(h.Count-1)), largest))
	}
	excess = min(max(0, amount-mean), math.MaxInt64/100) * 100 / max(1, spread, mean/spreadDivisor)
	return int64(h.Count), mean, spread, excess
}

// rank orders habits for eviction, lowest first. It is the day of the last payment plus three days per payment, at
// most thirty. So a one-time visitor is evicted before a weekly customer.
func (h *Habit) rank() int { return int(h.Day) + 3*int(min(h.Count, MinUsualAmounts)) }

// evictHabits empties an eighth of the habits, and returns about the time of their last payments.
func (sh *shard) evictHabits() (until int64) {
	var all []*Habit
	for _, list := range sh.habits.All() {
		for i := range list {
			all = append(all, &list[i])
		}
	}
	slices.SortFunc(all, func(a, b *Habit) int {
		return cmp.Or(cmp.Compare(a.rank(), b.rank()), cmp.Compare(mix(uint64(a.Sum)), mix(uint64(b.Sum))))
	})
	for _, h := range all[:(len(all)+7)/8] {
		h.Count, until = 0, int64(h.Day)*day
	}
	return until
}
