package trials

import apiv1 "github.com/risknet/risknet/api/v1"

// This file keeps the names of earlier releases working.

// Deprecated: Use [Anonymizer].
type Crowd = Anonymizer

// Deprecated: Use [RuleHitCounter].
type Hits = RuleHitCounter

// Deprecated: Use [MaxAnswersPerDay].
const MostAnswers = MaxAnswersPerDay

// Deprecated: Use [MaxPayments].
const MostPayments = MaxPayments

// Deprecated: Use [MergeHits].
func JoinHits(dst, src *apiv1.HitsResult) { MergeHits(dst, src) }

// Deprecated: Use [MergeTrials].
func JoinTrials(dst, src *apiv1.TrialResult) { MergeTrials(dst, src) }

// Deprecated: Use [StripHitsMergeData].
func PlainHits(result *apiv1.HitsResult) { StripHitsMergeData(result) }

// Deprecated: Use [StripTrialMergeData].
func PlainTrial(result *apiv1.TrialResult) { StripTrialMergeData(result) }

// Deprecated: Use [Anonymizer.AnonymizeHits].
func (a Anonymizer) Hits(result *apiv1.HitsResult, fromMillis int64) {
	a.AnonymizeHits(result, fromMillis)
}

// Deprecated: Use [Anonymizer.AnonymizeTrial].
func (a Anonymizer) Trial(result *apiv1.TrialResult, fromMillis int64) {
	a.AnonymizeTrial(result, fromMillis)
}

// Deprecated: Use [RuleHitCounter.Add].
func (h *RuleHitCounter) See(decision *apiv1.Decision) error { return h.Add(decision) }

// Deprecated: Use [Trial.Add].
func (t *Trial) See(decision *apiv1.Decision) error { return t.Add(decision) }
