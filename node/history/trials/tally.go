package trials

import (
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk/outcome"
)

// payeeGroups is the number of buckets in a Count. Each payment is assigned to a bucket by the hash
// of its payee. The number of non-empty buckets is a lower bound on the number of payees. The largest
// bucket is an upper bound on the payments to any one payee.
const payeeGroups = 256

func addPayment(c *apiv1.Count, key uint64, payee uint8) {
	if c.Payees == nil {
		c.Payees = make([]uint32, payeeGroups)
	}
	c.Payments++
	c.Payees[payee]++
	c.Sum += key // a checksum of the counted payments, which seeds the Anonymizer's noise
}

// addTo adds the payment to a tally's total and to the counts for its outcomes, such as approved or
// charged_back.
func (p *markedPayment) addTo(t *apiv1.Tally) {
	addPayment(t.All, p.key, p.payeeGroup)
	for _, result := range []outcome.Result{p.authorization, p.finding} {
		if result == outcome.Reversed { // no money has moved either
			result = outcome.Declined
		}
		if i := slices.Index(talliedResults, result); i >= 0 {
			addPayment(outcomeCounts(t)[i], p.key, p.payeeGroup)
		}
	}
}

var talliedResults = []outcome.Result{outcome.Approved, outcome.Declined, outcome.ChargedBack, outcome.ConfirmedFraud, outcome.ConfirmedGood}

// outcomeCounts returns a tally's per-outcome counts, in the order of talliedResults.
func outcomeCounts(t *apiv1.Tally) []*apiv1.Count {
	return []*apiv1.Count{t.Approved, t.Declined, t.ChargedBack, t.ConfirmedFraud, t.ConfirmedGood}
}

func newTally(name string) *apiv1.Tally {
	return &apiv1.Tally{Name: name, All: &apiv1.Count{}, Approved: &apiv1.Count{}, Declined: &apiv1.Count{},
		ChargedBack: &apiv1.Count{}, ConfirmedFraud: &apiv1.Count{}, ConfirmedGood: &apiv1.Count{}}
}

func newTallies(names []string) []*apiv1.Tally {
	tallies := make([]*apiv1.Tally, len(names))
	for i, name := range names {
		tallies[i] = newTally(name)
	}
	return tallies
}

func mergeCount(dst **apiv1.Count, src *apiv1.Count) {
	if src == nil {
		return
	}
	if *dst == nil {
		*dst = &apiv1.Count{}
	}
	c := *dst
	c.Payments += src.Payments
	c.Few += src.Few // institutions that hid their count because it was small
	c.Sum += src.Sum
	c.Incomplete = c.Incomplete || src.Incomplete
	if len(c.Payees) == 0 {
		c.Payees = slices.Clone(src.Payees)
		return
	}
	for i, n := range src.Payees[:min(len(src.Payees), len(c.Payees))] {
		c.Payees[i] += n
	}
}

func mergeTally(dst **apiv1.Tally, src *apiv1.Tally) {
	if src == nil {
		return
	}
	if *dst == nil {
		*dst = &apiv1.Tally{Name: src.Name}
	}
	t := *dst
	mergeCount(&t.All, src.All)
	mergeCount(&t.Approved, src.Approved)
	mergeCount(&t.Declined, src.Declined)
	mergeCount(&t.ChargedBack, src.ChargedBack)
	mergeCount(&t.ConfirmedFraud, src.ConfirmedFraud)
	mergeCount(&t.ConfirmedGood, src.ConfirmedGood)
}

func mergeTallies(dst *[]*apiv1.Tally, src []*apiv1.Tally) {
	for _, t := range src {
		index := slices.IndexFunc(*dst, func(row *apiv1.Tally) bool { return row.Name == t.Name })
		if index < 0 {
			index = len(*dst)
			*dst = append(*dst, nil)
		}
		mergeTally(&(*dst)[index], t)
	}
}

func mergeChange(dst **apiv1.Change, src *apiv1.Change) {
	if src == nil {
		return
	}
	if *dst == nil {
		*dst = &apiv1.Change{}
	}
	c := *dst
	mergeTally(&c.All, src.All)
	mergeTallies(&c.ByAdvice, src.ByAdvice)
	mergeTallies(&c.ByRule, src.ByRule)
	mergeTallies(&c.ByChannel, src.ByChannel)
	mergeTallies(&c.ByAmount, src.ByAmount)
}

// mergeReach merges src into dst. A Reach describes the time range and the payments that a result
// covers.
func mergeReach(dst **apiv1.Reach, src *apiv1.Reach) {
	if src == nil {
		return
	}
	if *dst == nil {
		*dst = &apiv1.Reach{}
	}
	r := *dst
	if src.FromMs > r.FromMs {
		r.FromMs, r.Cut = src.FromMs, src.Cut // Cut explains why the range starts later than requested
	}
	r.ToMs = max(r.ToMs, src.ToMs)
	mergeCount(&r.Payments, src.Payments)
	r.LeftOut += src.LeftOut
	r.Institutions += src.Institutions
	r.WithoutBrake += src.WithoutBrake
	r.WithoutMemory += src.WithoutMemory
	r.OutcomesCut = r.OutcomesCut || src.OutcomesCut // time ran out before all outcomes were read
	r.OutcomesDeleted = r.OutcomesDeleted || src.OutcomesDeleted
	r.Missing = append(r.Missing, src.Missing...)
}

// MergeTrials adds src, the result of another member, to dst.
func MergeTrials(dst, src *apiv1.TrialResult) {
	mergeReach(&dst.Reach, src.Reach)
	mergeCount(&dst.Passing, src.Passing)
	mergeChange(&dst.Stopped, src.Stopped)
	mergeChange(&dst.Released, src.Released)
	mergeTallies(&dst.Blind, src.Blind) // the rules that could not be tested
	mergeCount(&dst.Unknown, src.Unknown)
	dst.BeforeFacts += src.BeforeFacts
	dst.Examples = append(dst.Examples, src.Examples...)
	dst.Version = max(dst.Version, src.Version)
	if len(dst.Hash) == 0 {
		dst.Hash = src.Hash
	}
}

// MergeHits adds src, the result of another member, to dst.
func MergeHits(dst, src *apiv1.HitsResult) {
	mergeReach(&dst.Reach, src.Reach)
	dst.Version = max(dst.Version, src.Version)
	for _, r := range src.Rules {
		index := slices.IndexFunc(dst.Rules, func(row *apiv1.RuleHits) bool { return row.Rule == r.Rule })
		if index < 0 {
			index = len(dst.Rules)
			dst.Rules = append(dst.Rules, &apiv1.RuleHits{Rule: r.Rule, Mode: r.Mode})
		}
		mergeTally(&dst.Rules[index].Live, r.Live)
		mergeTally(&dst.Rules[index].Shadow, r.Shadow)
		mergeTallies(&dst.Rules[index].ByAdvice, r.ByAdvice)
	}
}
