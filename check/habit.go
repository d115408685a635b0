package check

import (
	"math"

	"github.com/risknet/risknet/rules"
)

// amountHabit tracks the mean and variance of a subject's payment amounts with Welford's method.
//
// The explicit float64 conversions force rounding after each operation. Without them, some
// processors would use fused multiply-add, and nodes would get different results.
type amountHabit struct {
	count             uint64
	mean              float64
	squaredDeviations float64 // sum of squared differences from the mean
}

// add returns h with amount added.
func (h amountHabit) add(amount int64) amountHabit {
	h.count++
	oldDifference := float64(amount) - h.mean
	h.mean += float64(oldDifference / float64(h.count))
	h.squaredDeviations += float64(oldDifference * float64(float64(amount)-h.mean))
	return h
}

// remove undoes an earlier add of amount. The amount need not be the most recently added.
func (h amountHabit) remove(amount int64) amountHabit {
	if h.count <= 1 {
		return amountHabit{}
	}
	h.count--
	newDifference := float64(amount) - h.mean
	h.mean -= float64(newDifference / float64(h.count))
	h.squaredDeviations -= float64(newDifference * float64(float64(amount)-h.mean))
	h.squaredDeviations = max(0, h.squaredDeviations) // rounding may have made it negative
	return h
}

// setFacts stores the statistics in facts, along with how far amount exceeds the mean.
func (h amountHabit) setFacts(amount int64, facts *rules.Velocity) {
	facts.Payments, facts.Mean = int64(h.count), int64(h.mean)
	if h.count > 1 {
		facts.Spread = int64(math.Sqrt(h.squaredDeviations / float64(h.count-1)))
	}
	facts.Excess = computeExcess(amount, facts.Mean, facts.Spread)
}

// spreadDivisor sets a floor of mean/8 on the standard deviation ("spread"). Otherwise a payment of
// 10.49 would look unusual for somebody who always pays 9.99.
const spreadDivisor = 8

// computeExcess returns how far amount is above the mean, in hundredths of the spread. It returns
// zero for an amount below the mean.
func computeExcess(amount, mean, spread int64) int64 {
	if amount <= mean {
		return 0
	}
	difference := min(amount-mean, math.MaxInt64/100) * 100
	return difference / max(1, spread, mean/spreadDivisor)
}

// merge combines two habits with the parallel form of Welford's method (Chan et al.).
func (h amountHabit) merge(other amountHabit) amountHabit {
	if h.count == 0 {
		return other
	}
	total := h.count + other.count
	meanDifference := other.mean - h.mean
	share := float64(float64(other.count) / float64(total))
	h.squaredDeviations += other.squaredDeviations + float64(float64(float64(meanDifference*meanDifference)*float64(h.count))*share)
	h.mean += float64(meanDifference * share)
	h.count = total
	return h
}
