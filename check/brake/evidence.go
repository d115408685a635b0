package brake

import "math"

// This file implements a sequential test of whether a rule set stops a larger share of payments
// than its configured bound allows. The evidence is modeled as the capital of a gambler who bets
// that the bound is exceeded.
//
// Let p0 be the bound and p1 a higher share. Each stopped payment multiplies the capital by p1/p0,
// and each passed payment by (1-p1)/(1-p0). If the set stays within its bound, the expected capital
// does not grow. By Ville's inequality, the probability that the capital ever reaches 100,000 times
// the stake is then at most 1 in 100,000, no matter how often it is checked.
//
// Each payment starts a new bet with a fraction of the stake. A bet that starts in the evening has
// lost nothing during the day, so a rule that is harmful only at night is found as quickly as one
// that is harmful all day. The fractions sum to at most 1, so the probability above still holds.
//
// Correctly stopped payments to a single payee must not trip the brake, so a payee counts only once
// in any ten consecutive stops. One payee therefore causes at most about a tenth of the counted
// stops.
//
// The test also discounts that tenth. Of n counted stops, at least 0.9(n-1) have other payees. With
// r = p1/p0, those stops alone would multiply the capital by at least r^(0.9(n-1)). The test uses
// exactly this factor: it divides the stake by r^0.9, and multiplies by r^0.9 for each stop.

const (
	// evidenceToTrip is the factor by which the capital must grow to trip the brake. It limits
	// false alarms to less than one per 100,000 nodes per day.
	evidenceToTrip = 100_000

	// evidenceToBlameAnotherRule is the growth needed to blame an additional rule once the brake has
	// tripped.
	evidenceToBlameAnotherRule = 1_000

	// payeeWindow is the number of consecutive counted stops that must have distinct payees.
	payeeWindow = 10

	// minStopsToTrip is the minimum number of counted stops that can trip the brake.
	minStopsToTrip = payeeWindow

	// minBound is the smallest supported bound. With a smaller bound, just a few stops a day would
	// trip the brake.
	minBound = 0.0001
)

// oddsFactors defines p1 for each bet, by p1/(1-p1) = factor * p0/(1-p0). For a bound of 1%,
// p1 is 1.5%, 2%, 3.9%, 11%, 50% and 99%.
var oddsFactors = [...]float64{1.5, 2, 4, 12, 100, 10_000}

// bet is the bet on one value of p1.
type bet struct {
	logStop, logPass float64 // log of the factor per stopped and per passed payment
	stake            float64
	capital          float64
}

// sequentialTest is the state of the test. It has one bet for each value of p1.
type sequentialTest [len(oddsFactors)]bet

func newSequentialTest(stopLimit uint32) (result sequentialTest) {
	p0 := min(max(float64(stopLimit)/1e6, minBound), 1-1e-6)
	for i, factor := range oddsFactors {
		odds := factor * p0 / (1 - p0)
		p1 := odds / (1 + odds)
		result[i].logStop = math.Log(p1/p0) * (1 - 1./payeeWindow)
		result[i].logPass = math.Log((1 - p1) / (1 - p0))
		result[i].stake = math.Exp(-result[i].logStop) / float64(len(result))
	}
	return result
}

// addStop records a run of passed payments followed by one stopped payment, and returns the total
// growth of the capital. totalPayments is the day's count so far, including the stopped payment.
func (b *sequentialTest) addStop(passed, totalPayments uint64) (growth float64) {
	// Each payment starts a new bet with a fraction of the stake. The fraction shrinks with the
	// payment's number, so that the sum over all payments stays below 1. For simplicity, all
	// payments since the last stop use the smallest of their fractions.
	paymentNumber := float64(totalPayments) + 3
	stakeFraction := 1 / (paymentNumber * math.Log(paymentNumber) * math.Log(paymentNumber))
	for i := range b {
		b := &b[i]
		// newStakes is f + f² + … + f^passed, where f is the factor per passed payment.
		decay := math.Exp(b.logPass * float64(passed))
		newStakes := (1 - decay) / math.Expm1(-b.logPass)
		b.capital = (b.capital*decay + b.stake*stakeFraction*(newStakes+1)) * math.Exp(b.logStop)
		growth += b.capital
	}
	return growth
}

// maxEvidence returns the growth of the best bet, given the number of stopped payments and the number
// of all payments.
func (b *sequentialTest) maxEvidence(stopped, payments uint64) float64 {
	maxLog := math.Inf(-1)
	for i := range b {
		maxLog = max(maxLog, b[i].logStop*float64(stopped)+b[i].logPass*float64(payments-stopped))
	}
	return math.Exp(maxLog)
}
