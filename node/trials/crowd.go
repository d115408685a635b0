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

// This file limits what another institution can learn from a payment count, by hiding each payee in
// a crowd. The requester chooses the rules to count, so it could target a single merchant, or ask
// twice with rules that differ in one payment. There are three defenses.
//
// First, small counts are reported as "few", even if they are zero. Otherwise a rule that matches
// only one payment would reveal whether that payment was made.
//
// Second, all other counts get noise, about as large as the number of payments to the busiest
// payee. The difference between two counts then does not reveal whether a payee is included. The
// noise is derived from the payments and a secret, so repeating a question returns the same result.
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
	// maxRows is the maximum number of rows in a list that show a count. The rest are reported as
	// "few".
	maxRows = 30
	// MaxAnswersPerDay is the maximum number of questions from the hub that a node answers in 24 hours.
	MaxAnswersPerDay = 48
)

// Anonymizer anonymizes results for another institution, so that they reveal no individual payment or
// payee. Secret seeds the noise and never leaves the institution.
type Anonymizer struct{ Secret []byte }

// AnonymizeTrial removes the examples from result and blurs all its counts. fromMillis is the start of the
// requested period.
func (c Anonymizer) AnonymizeTrial(result *apiv1.TrialResult, fromMillis int64) {
	result.Examples = nil
	c.blurReach(result.Reach, fromMillis)
	c.blurCount(result.Passing)
	c.blurChange(result.Stopped)
	c.blurChange(result.Released)
	c.blurTallies(&result.Blind)
	c.blurCount(result.Unknown)
}

// AnonymizeHits blurs all counts in result. fromMillis is the start of the requested period.
func (c Anonymizer) AnonymizeHits(result *apiv1.HitsResult, fromMillis int64) {
	c.blurReach(result.Reach, fromMillis)
	for _, rule := range result.Rules {
		c.blurTally(rule.Live)
		c.blurTally(rule.Shadow)
		c.blurTallies(&rule.ByAdvice)
	}
}

// blurReach anonymizes a Reach, which describes the payments that a result covers. It hides node
// names and the exact time of the oldest payment.
func (c Anonymizer) blurReach(reach *apiv1.Reach, fromMillis int64) {
	c.blurCount(reach.Payments)
	reach.LeftOut = reach.LeftOut / roundTo * roundTo
	if reach.Cut == "" {
		reach.FromMs = fromMillis
	}
	reach.FromMs = (reach.FromMs + minuteMillis - 1) / minuteMillis * minuteMillis
	for _, missing := range reach.Missing {
		missing.Name = "a node"
	}
}

const minuteMillis = 60_000

func (c Anonymizer) blurChange(change *apiv1.Change) {
	c.blurTally(change.All)
	for _, list := range []*[]*apiv1.Tally{&change.ByAdvice, &change.ByRule, &change.ByChannel, &change.ByAmount} {
		c.blurTallies(list)
	}
}

// blurTallies blurs the rows of a list. Only the largest maxRows rows keep their counts.
func (c Anonymizer) blurTallies(list *[]*apiv1.Tally) {
	for _, t := range *list {
		c.blurTally(t)
	}
	slices.SortStableFunc(*list, func(a, b *apiv1.Tally) int { return cmp.Compare(b.All.GetPayments(), a.All.GetPayments()) })
	for _, t := range (*list)[min(len(*list), maxRows):] {
		*t = apiv1.Tally{Name: t.Name, All: &apiv1.Count{Few: 1}}
	}
}

func (c Anonymizer) blurTally(t *apiv1.Tally) {
	c.blurCount(t.All)
	for _, count := range outcomeCounts(t) {
		if c.blurCount(count); count != nil && t.All.Few > 0 {
			count.Payments, count.Few = 0, 1
		}
	}
}

// blurCount adds noise to a count and rounds it. It reports the count as "few" instead if there are
// too few payments or payees, or if one payee accounts for most payments.
func (c Anonymizer) blurCount(count *apiv1.Count) {
	if count == nil {
		return
	}
	payees, largest := 0, uint32(0)
	for _, payments := range count.Payees {
		if largest = max(largest, payments); payments > 0 {
			payees++
		}
	}
	reported := int64(0)
	if count.Payments >= minPayments && payees >= minPayees && uint64(largest) <= count.Payments/2 {
		reported = int64(math.Round((float64(count.Payments)+float64(largest)*c.noise(count))/roundTo)) * roundTo
	}
	count.Payees, count.Sum, count.Payments, count.Few = nil, 0, uint64(max(0, reported)), 0
	if reported < minPayments {
		count.Payments, count.Few = 0, 1
	}
}

// noise returns a Laplace-distributed value with scale 1. The value is deterministic for a given
// set of payments.
func (c Anonymizer) noise(count *apiv1.Count) float64 {
	mac := hmac.New(sha256.New, c.Secret)
	_ = binary.Write(mac, binary.BigEndian, []uint64{count.Payments, count.Sum}) // writing to a hash never fails
	randomBits := binary.BigEndian.Uint64(mac.Sum(nil))
	magnitude := -math.Log((float64(randomBits>>12) + 1) / (1 << 52))
	if randomBits&1 == 0 {
		return -magnitude
	}
	return magnitude
}

// StripTrial prepares a result for the institution's own users, who may see exact counts. It
// removes empty rows and the fields that are needed only for merging results.
func StripTrial(result *apiv1.TrialResult) {
	stripCount(result.Reach.Payments)
	stripCount(result.Passing)
	for _, c := range []*apiv1.Change{result.Stopped, result.Released} {
		stripTally(c.All)
		for _, list := range []*[]*apiv1.Tally{&c.ByAdvice, &c.ByRule, &c.ByChannel, &c.ByAmount} {
			stripTallies(list)
		}
	}
	stripTallies(&result.Blind)
	stripCount(result.Unknown)
}

// StripHits is like [StripTrial], but keeps the rows of rules that never matched.
func StripHits(result *apiv1.HitsResult) {
	stripCount(result.Reach.Payments)
	for _, rule := range result.Rules {
		stripTally(rule.Live)
		stripTally(rule.Shadow)
		stripTallies(&rule.ByAdvice)
	}
}

func stripTallies(list *[]*apiv1.Tally) {
	*list = slices.DeleteFunc(*list, func(t *apiv1.Tally) bool { return t.All.GetPayments() == 0 && t.All.GetFew() == 0 })
	for _, t := range *list {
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
