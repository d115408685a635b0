package trials

import (
	"cmp"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"math"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// This file limits what another institution can learn about individual payees from a payment count.
// The requester chooses the rules to count, so it could target a single merchant, or compare two
// rules whose matches differ by one payment. There are three defenses.
//
// First, small counts are reported as "few", even if they are zero. Otherwise a rule that matches
// only one payment would reveal whether that payment was made.
//
// Second, noise is added to all other counts. The noise is about as large as the busiest payee's
// share of the count, so comparing two counts does not reveal whether one includes a given payee.
// The noise is derived from the payments and a secret, so repeating a question returns the same
// result.
//
// Third, averaging hundreds of similar questions could still reveal a count. So only the largest
// rows are reported, a node answers at most [MaxAnswersPerDay] questions a day, and the
// institution's staff can review every question.
const (
	// Counts with fewer payments or payees than this are reported as "few".
	minPayments = 20
	minPayees   = 5
	// roundTo is the unit to which counts are rounded.
	roundTo = 10
	// maxRows limits how many rows of a breakdown show a number. The remaining rows are reported as
	// "few".
	maxRows = 30
	// MaxAnswersPerDay limits how many questions a node answers in 24 hours. The questions come from
	// the hub, the institution that operates the network.
	MaxAnswersPerDay = 48
)

// Anonymizer blurs results before they are sent to another institution, so that they reveal no
// individual payment or payee. Secret seeds the noise and never leaves the institution.
type Anonymizer struct{ Secret []byte }

// AnonymizeTrial removes the examples from result and blurs all its counts. fromMillis is the start of the
// requested period.
func (a Anonymizer) AnonymizeTrial(result *apiv1.TrialResult, fromMillis int64) {
	result.Examples = nil
	result.Counters, result.CounterRoom = nil, 0 // the hub learns only whether they fit
	a.blurCoverage(result.Reach, fromMillis)
	a.blurCount(result.Passing)
	a.blurChange(result.Stopped)
	a.blurChange(result.Released)
	a.blurTallies(&result.Blind) // Blind lists the rules that could not be tested
	a.blurCount(result.Unknown)
}

// AnonymizeHits blurs all counts in result. fromMillis is the start of the requested period.
func (a Anonymizer) AnonymizeHits(result *apiv1.HitsResult, fromMillis int64) {
	a.blurCoverage(result.Reach, fromMillis)
	for _, rule := range result.Rules {
		a.blurTally(rule.Live)
		a.blurTally(rule.Shadow)
		a.blurTallies(&rule.ByAdvice)
	}
}

// blurCoverage anonymizes the description of which payments a result covers. It hides node names
// and the exact time of the oldest payment.
func (a Anonymizer) blurCoverage(coverage *apiv1.Reach, fromMillis int64) {
	a.blurCount(coverage.Payments)
	coverage.LeftOut = coverage.LeftOut / roundTo * roundTo // answers in the period that are not stored
	if coverage.Cut == "" {                                 // the requested period was not cut short
		coverage.FromMs = fromMillis
	}
	coverage.FromMs = (coverage.FromMs + minuteMillis - 1) / minuteMillis * minuteMillis
	for _, missing := range coverage.Missing {
		missing.Name = "a node"
	}
}

const minuteMillis = 60_000

func (a Anonymizer) blurChange(change *apiv1.Change) {
	a.blurTally(change.All)
	for _, tallies := range []*[]*apiv1.Tally{&change.ByAdvice, &change.ByRule, &change.ByChannel, &change.ByAmount} {
		a.blurTallies(tallies)
	}
}

// blurTallies blurs the rows of a breakdown. Only the largest maxRows rows keep their counts.
func (a Anonymizer) blurTallies(tallies *[]*apiv1.Tally) {
	for _, t := range *tallies {
		a.blurTally(t)
	}
	slices.SortStableFunc(*tallies, func(x, y *apiv1.Tally) int { return cmp.Compare(y.All.GetPayments(), x.All.GetPayments()) })
	for _, t := range (*tallies)[min(len(*tallies), maxRows):] {
		*t = apiv1.Tally{Name: t.Name, All: &apiv1.Count{Few: 1}}
	}
}

func (a Anonymizer) blurTally(t *apiv1.Tally) {
	a.blurCount(t.All)
	for _, count := range outcomeCounts(t) {
		if a.blurCount(count); count != nil && t.All.Few > 0 {
			count.Payments, count.Few = 0, 1
		}
	}
}

// blurCount adds noise to a count and rounds it. It reports the count as "few" instead if there are
// too few payments or payees, or if one payee accounts for most payments.
func (a Anonymizer) blurCount(count *apiv1.Count) {
	if count == nil {
		return
	}
	payees, largestPayeeCount := 0, uint32(0)
	for _, payments := range count.Payees {
		if largestPayeeCount = max(largestPayeeCount, payments); payments > 0 {
			payees++
		}
	}
	reported := int64(0)
	if count.Payments >= minPayments && payees >= minPayees && uint64(largestPayeeCount) <= count.Payments/2 {
		reported = int64(math.Round((float64(count.Payments)+float64(largestPayeeCount)*a.noise(count))/roundTo)) * roundTo
	}
	count.Payees, count.Sum, count.Payments, count.Few = nil, 0, uint64(max(0, reported)), 0
	if reported < minPayments {
		count.Payments, count.Few = 0, 1
	}
}

// noise returns a Laplace-distributed value with scale 1. The value is deterministic for a given
// set of payments. count.Sum identifies that set: it is the sum of the payments' hashes.
func (a Anonymizer) noise(count *apiv1.Count) float64 {
	mac := hmac.New(sha256.New, a.Secret)
	_ = binary.Write(mac, binary.BigEndian, []uint64{count.Payments, count.Sum}) // writing to a hash never fails
	randomBits := binary.BigEndian.Uint64(mac.Sum(nil))
	magnitude := -math.Log((float64(randomBits>>12) + 1) / (1 << 52))
	if randomBits&1 == 0 {
		return -magnitude
	}
	return magnitude
}

// StripTrialMergeData prepares a result for the institution's own users, who may see exact counts. It
// removes empty rows and the fields that are needed only for merging results.
func StripTrialMergeData(result *apiv1.TrialResult) {
	stripCount(result.Reach.Payments)
	stripCount(result.Passing)
	for _, change := range []*apiv1.Change{result.Stopped, result.Released} {
		stripTally(change.All)
		for _, tallies := range []*[]*apiv1.Tally{&change.ByAdvice, &change.ByRule, &change.ByChannel, &change.ByAmount} {
			stripTallies(tallies)
		}
	}
	stripTallies(&result.Blind)
	stripCount(result.Unknown)
}

// StripHitsMergeData is like [StripTrialMergeData], but keeps the rows of rules that never matched.
func StripHitsMergeData(result *apiv1.HitsResult) {
	stripCount(result.Reach.Payments)
	for _, rule := range result.Rules {
		stripTally(rule.Live)
		stripTally(rule.Shadow)
		stripTallies(&rule.ByAdvice)
	}
}

func stripTallies(tallies *[]*apiv1.Tally) {
	*tallies = slices.DeleteFunc(*tallies, func(t *apiv1.Tally) bool { return t.All.GetPayments() == 0 && t.All.GetFew() == 0 })
	for _, t := range *tallies {
		stripTally(t)
	}
}

func stripTally(t *apiv1.Tally) {
	stripCount(t.All)
	for _, count := range outcomeCounts(t) {
		stripCount(count)
	}
}

// stripCount clears the fields that are needed only for merging counts.
func stripCount(c *apiv1.Count) {
	if c != nil {
		c.Payees, c.Sum = nil, 0
	}
}
