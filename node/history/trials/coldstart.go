package trials

import (
	"cmp"
	"slices"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/rules"
)

// Rebuilt counters show what a rule does once the nodes have counted for its whole window. But nodes count a subject
// only while some rule reads its counters, so a rule such as payee.count_30d < 5 at first matches every payee. A trial
// therefore also tries the new rules with the counters at zero that the nodes have not filled yet.

// coldStart tracks which counters of the new rules are not full on the nodes.
type coldStart struct {
	counters  []coldCounter // the longest window first
	now       int64
	today     *rules.NeededFacts // what the nodes count now
	counted   map[answeringSets]*rules.NeededFacts
	countedBy func(answeringSets) *rules.NeededFacts
	stopped   map[uint16]uint64 // payments by candidate rule, with empty or full counters
}

type coldCounter struct {
	rules.Counter
	window int64
	isCold bool // the nodes have missed a payment in the current window
}

func (r *rebuild) newColdStart() *coldStart {
	c := &coldStart{
		now: r.started.UnixMilli(), today: &rules.NeededFacts{}, counted: map[answeringSets]*rules.NeededFacts{}, stopped: map[uint16]uint64{},
		countedBy: func(sets answeringSets) *rules.NeededFacts {
			return sets.collectedFacts(r.lookupRecordedCounters, r.ownProgram)
		},
	}
	view := r.checker.Load()
	for _, program := range []*rules.Program{view.Program, view.OwnRules().Program} {
		if program != nil {
			c.today.Merge(program.NeededFacts())
		}
	}
	if added := r.trial.changes.added; added != nil {
		for _, counter := range added.Counters() {
			c.counters = append(c.counters, coldCounter{Counter: counter, window: reachOf(&counter.Needs)})
		}
	}
	slices.SortStableFunc(c.counters, func(a, b coldCounter) int { return cmp.Compare(b.window, a.window) })
	return c
}

// noteCheck marks the counters that lack a check, or that would lack the same check today.
func (c *coldStart) noteCheck(d *apiv1.Decision, subjects []check.Subject) {
	sets := setsOf(d.Answer)
	then := c.counted[sets]
	if then == nil {
		then = c.countedBy(sets)
		c.counted[sets] = then
	}
	for i := range c.counters {
		counter := &c.counters[i]
		isInWindow := d.AtMs > c.now-counter.window
		if counter.misses(c.today, subjects) || isInWindow && counter.misses(then, subjects) {
			counter.isCold = true
		}
	}
}

// misses reports whether a node that collects these facts leaves the counter out for one of the subjects. Unlike
// [rules.Program.RulesWithUncollectedFacts], which is about stored decisions, it ignores windows: a counted subject has
// all of them.
func (c *coldCounter) misses(collected *rules.NeededFacts, subjects []check.Subject) bool {
	for i := range subjects {
		s := &subjects[i]
		if isCounted(s, &c.Needs) && !isCounted(s, collected) {
			return true
		}
		for _, setback := range [...]rules.Setback{rules.Decline, rules.Fraud, rules.Refund} {
			if c.Needs.ReadsSetback(setback, s.Role, s.Kind) && !collected.ReadsSetback(setback, s.Role, s.Kind) {
				return true
			}
		}
	}
	return false
}

func isCounted(s *check.Subject, needed *rules.NeededFacts) bool {
	return needed.Kinds[s.Kind] || needed.Roles[s.Role] && s.MayCountForRole()
}

// tryColdStart returns the rules that stop a check while the cold counters fill, as an index in t.ruleLists. Short
// windows fill first, so it clears one window after another, from the longest.
func (t *Trial) tryColdStart(d *apiv1.Decision) (ruleList uint32) {
	counters, hasCleared := t.own.coldStart.counters, false
	for i := range counters {
		counter := &counters[i]
		if counter.isCold {
			subject, _, _ := strings.Cut(counter.Name, ".")
			moves := &factsByName(&t.facts, subject).Moves
			defer func(full rules.Velocity) { *moves = full }(*moves) // dropUncertainEffects needs them
			counter.Clear(moves)
			hasCleared = true
		}
		if hasCleared && (i == len(counters)-1 || counters[i+1].window < counter.window) {
			ruleList = t.union(t.compare(d).candidateRuleListIndex, ruleList)
			hasCleared = false
		}
	}
	return ruleList
}

// coldStartResults returns the rules that stop more payments with cold counters than in stopped.
func (t *Trial) coldStartResults(stopped *apiv1.Change) (results []*apiv1.ColdStart) {
	for i, full := range stopped.ByRule {
		payments := t.own.coldStart.stopped[uint16(i)]
		if payments <= full.All.Payments {
			continue
		}
		result := &apiv1.ColdStart{
			Rule: full.Name, Payments: payments,
			WithFullCounters: &apiv1.Count{Payments: full.All.Payments, Incomplete: full.All.Incomplete},
		}
		for _, read := range t.candidate.program.WithOnly(full.Name).Counters() {
			if slices.ContainsFunc(t.own.coldStart.counters, func(c coldCounter) bool { return c.isCold && c.Name == read.Name }) {
				result.Counters = append(result.Counters, read.Name)
			}
		}
		if len(result.Counters) > 0 {
			results = append(results, result)
		}
	}
	return results
}
