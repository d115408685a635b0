package trials

import (
	"math/bits"
	"slices"

	"github.com/risknet/risknet/risk/payment"
	"github.com/risknet/risknet/rules"
)

// ruleChanges holds the rules that can stop payments, and in which two sets differ. Only their facts decide a trial.
// A changed rule is in both programs. Either is nil if it would have no rules.
type ruleChanges struct{ added, removed *rules.Program }

func newRuleChanges(active, candidate *rules.Program) ruleChanges {
	if active == candidate { // a policy is being tried
		return ruleChanges{}
	}
	return ruleChanges{added: rulesNotIn(candidate, active), removed: rulesNotIn(active, candidate)}
}

func rulesNotIn(p, other *rules.Program) *rules.Program {
	if p == nil {
		return nil
	}
	var otherRules []*rules.Rule
	if other != nil && other.UTCOffset() == p.UTCOffset() {
		otherRules = other.Rules()
	}
	var ids []string
	for _, r := range p.Rules() {
		isSame := func(o *rules.Rule) bool { return o.ID == r.ID && o.Limit == r.Limit && p.StopsLike(other, r.ID) }
		if r.Mode == rules.On && payment.Stops(r.Advice) && !slices.ContainsFunc(otherRules, isSame) {
			ids = append(ids, r.ID)
		}
	}
	if len(ids) == 0 {
		return nil
	}
	return p.WithOnly(ids...)
}

func (c ruleChanges) programs() []*rules.Program {
	return slices.DeleteFunc([]*rules.Program{c.added, c.removed}, func(p *rules.Program) bool { return p == nil })
}

func (c ruleChanges) neededFacts() *rules.NeededFacts {
	needed := &rules.NeededFacts{}
	for _, p := range c.programs() {
		needed.Merge(p.NeededFacts())
	}
	return needed
}

const (
	oneDay = 24 * 60 * minuteMillis
	// habitReach is how much history a habit is rebuilt from. A node reports a shortage if it remembers less.
	habitReach = 30 * oneDay
)

// windowMillis follows [rules.WindowNames].
var windowMillis = [rules.Windows]int64{minuteMillis, 10 * minuteMillis, 60 * minuteMillis, oneDay, 7 * oneDay, 30 * oneDay}

// reachOf returns how far back the needed counters look, which is zero or one of windowMillis.
func reachOf(needed *rules.NeededFacts) (millis int64) {
	if needed.Windows != 0 {
		millis = windowMillis[bits.Len8(needed.Windows)-1]
	}
	switch {
	case needed.Habits:
		return max(millis, habitReach)
	case needed.StolenCardSigns:
		return max(millis, 7*oneDay)
	case needed.Today:
		return max(millis, oneDay)
	}
	return millis
}

// longestWindowWithin rounds a duration down to one of windowMillis, or to zero.
func longestWindowWithin(millis int64) int64 {
	for _, window := range slices.Backward(windowMillis[:]) {
		if window <= millis {
			return window
		}
	}
	return 0
}
