package trials

import (
	"cmp"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk/duty"
	"github.com/risknet/risknet/risk/payment"
	"github.com/risknet/risknet/rules"
)

// Missing data is never reported as zero. If a changed rule lacks counters for a check, the trial counts the check only
// if higher counters would not change the result, and marks its counts as lower bounds.

// knownFacts says which counters a check has.
type knownFacts struct {
	sets    answeringSets // the counters that they read are stored
	rebuilt int64         // the longest window that is rebuilt completely; zero for none
}

// lackingRules describes the changed rules that need more than some knownFacts.
type lackingRules struct {
	position uint32 // see marks.untestable
	reach    int64  // how far back they look; only set if counters are rebuilt
}

// findUntestable finds the new rules that need a counter, such as payee.count_1h, that was neither recorded under these
// sets nor rebuilt. It returns a value for marks.untestable.
func (t *Trial) findUntestable(sets answeringSets) uint32 {
	known, counters := knownFacts{sets: sets}, t.recounter()
	if counters != nil {
		known.rebuilt = t.changes.longestWindowWithin(counters.gaps.completeFor(counters.paidAt))
	}
	lacking, ok := t.lackingRules[known]
	if !ok {
		lacking = t.addLackingRules(known)
		t.lackingRules[known] = lacking
	}
	if lacking.reach > 0 {
		counters.gaps.blame(counters.paidAt - lacking.reach)
	}
	return lacking.position
}

func (t *Trial) addLackingRules(known knownFacts) (lacking lackingRules) {
	var own ownPrograms
	if t.own != nil {
		own = t.own.programs
	}
	collected := known.sets.collectedFacts(t.lookupRecordedCounters, own)
	for _, p := range t.changes.programs() {
		var untestable []*rules.Rule
		for _, r := range p.RulesWithUncollectedFacts(collected) {
			if t.recounter() != nil {
				rule := p.WithOnly(r.ID)
				if rule.Reach() <= known.rebuilt && (!rule.NeededFacts().Products || collected.Products) {
					continue
				}
				lacking.reach = max(lacking.reach, rule.Reach())
			}
			untestable = append(untestable, r)
		}
		t.lacksCounters = t.lacksCounters || len(untestable) > 0
		if len(untestable) > 0 && p == t.changes.added {
			t.untestable = append(t.untestable, untestable)
			lacking.position = uint32(len(t.untestable))
		}
	}
	return lacking
}

// dropUncertainEffects keeps the counts of a trial lower bounds. A rule such as card.count_30d == 0 matches because
// counters are missing, so the untestable rules run again with very high counters. This overwrites t.facts.
func (t *Trial) dropUncertainEffects(m *marks) {
	if m.untestable == 0 || m.gainedDuties() == 0 && !m.isReleased() {
		return
	}
	t.raiseDeclaredCounters()
	t.keepEffectsAfter(addManyPayments, m) // on their own first, because a rule may read the share of setbacks
	t.keepEffectsAfter(addManySetbacks, m)
}

func (t *Trial) keepEffectsAfter(raise func(*rules.Velocity), m *marks) {
	for _, subjects := range [][]rules.SubjectFacts{t.facts.ByRole[:], t.facts.ByKind[:]} {
		for i := range subjects {
			if subjects[i].Present {
				raise(&subjects[i].Moves)
			}
		}
	}
	t.decide(&t.candidate, duty.Fold{})
	stopping := slices.Clone(t.ruleLists[m.candidateRuleListIndex])
	for _, r := range t.untestable[m.untestable-1] {
		stillStops := slices.ContainsFunc(t.candidate.decision.Effects, func(e rules.Effect) bool { return e.Rule == r && payment.Stops(e.Advice) })
		if stillStops {
			m.candidateAdvice = max(m.candidateAdvice, m.activeAdvice)
		} else {
			stopping = slices.DeleteFunc(stopping, func(index uint16) bool { return index == t.candidate.ruleIndex[r] })
		}
	}
	m.candidateRuleListIndex = t.addRules(0, stopping)
	if len(stopping) == 0 {
		m.candidateDuties &= m.activeDuties
	}
}

// These exceed any threshold, but do not overflow in a rule's arithmetic.
const manyPayments, hugeAmount = 1 << 24, 1 << 40

func addManyPayments(v *rules.Velocity) {
	for w := range rules.Windows {
		v.Count[w] += manyPayments
		v.Parties[w] += manyPayments
		v.Amount[w] += hugeAmount
	}
	v.PaidCountToday += manyPayments
	v.PaidAmountToday += hugeAmount
	v.Payments += manyPayments
	v.Mean, v.Excess = hugeAmount, 0
}

// raiseDeclaredCounters is like addManyPayments, and gives each counter a first and a last payment.
func (t *Trial) raiseDeclaredCounters() {
	t.facts.Counters = t.facts.Counters[:0]
	for _, c := range t.candidate.program.NeededFacts().Counters {
		window := c.Window.Millis / 1000
		t.facts.Counters = append(t.facts.Counters, rules.Reading{
			ID: c.ID, Present: true, Count: manyPayments, Distinct: manyPayments, Amount: hugeAmount, Largest: hugeAmount,
			SinceFirst: window, History: window,
		})
	}
}

func addManySetbacks(v *rules.Velocity) {
	for w := range rules.Windows {
		v.Setbacks.DeclinedCount[w] += manyPayments
		v.Setbacks.FraudCount[w] += manyPayments
		v.Setbacks.RefundCount[w] += manyPayments
		v.Setbacks.RefundAmount[w] += hugeAmount
	}
	v.StolenCardSigns += manyPayments
}

// markMissingDecisions marks the counts of an own set's trial as lower bounds if it has not tried all decisions.
func (c ruleChanges) markMissingDecisions(result *apiv1.TrialResult) {
	reach := result.Reach
	if len(reach.Missing) == 0 && !slices.Contains(reach.CounterGaps, gapNames[gapOrder]) && reach.LeftOut == 0 && !reach.EndedEarly && result.BeforeFacts == 0 {
		return
	}
	if c.added != nil {
		markIncomplete(result.Stopped)
	}
	if c.removed != nil {
		markIncomplete(result.Released)
	}
}

// markPartialCoverage marks the counts of a trial of network rules or a policy as lower bounds if they lack members,
// nodes or decisions.
func markPartialCoverage(result *apiv1.TrialResult) {
	reach := result.Reach
	if reach.Quiet == 0 && len(reach.Missing) == 0 && reach.LeftOut == 0 {
		return
	}
	// If no member has sent counts, these are still nil.
	reach.Payments = cmp.Or(reach.Payments, &apiv1.Count{Incomplete: true})
	result.Passing = cmp.Or(result.Passing, &apiv1.Count{Incomplete: true})
	result.Stopped = cmp.Or(result.Stopped, &apiv1.Change{All: newTally("")})
	result.Released = cmp.Or(result.Released, &apiv1.Change{All: newTally("")})
	markIncomplete(result.Stopped)
	markIncomplete(result.Released)
}

func markIncomplete(change *apiv1.Change) {
	for _, t := range slices.Concat([]*apiv1.Tally{change.All}, change.ByAdvice, change.ByRule, change.ByChannel, change.ByAmount) {
		for _, count := range append(outcomeCounts(t), t.All) {
			if count != nil {
				count.Incomplete = true
			}
		}
	}
}
