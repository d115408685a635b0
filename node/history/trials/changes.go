package trials

import (
	"math"
	"slices"

	"github.com/risknet/risknet/risk/payment"
	"github.com/risknet/risknet/rules"
)

// ruleChanges holds the rules that can stop payments, and in which two sets differ. Only their facts decide a trial.
// A changed rule is in both programs. Either is nil if it would have no rules.
type ruleChanges struct {
	added, removed *rules.Program
	reaches        []int64 // of their counters, sorted
}

func newRuleChanges(active, candidate *rules.Program) ruleChanges {
	if active == candidate { // a policy is being tried
		return ruleChanges{}
	}
	c := ruleChanges{added: rulesNotIn(candidate, active), removed: rulesNotIn(active, candidate)}
	for _, p := range c.programs() {
		for _, counter := range p.Counters() {
			c.reaches = append(c.reaches, counter.Reach())
		}
	}
	slices.Sort(c.reaches)
	c.reaches = slices.Compact(c.reaches)
	return c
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
		isSame := func(o *rules.Rule) bool { return o.ID == r.ID && p.StopsLike(other, r.ID) }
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

// reach returns how far back the rules look.
func (c ruleChanges) reach() int64 { return c.longestWindowWithin(math.MaxInt64) }

// longestWindowWithin rounds a duration down to the reach of a counter that the rules read, or to zero.
func (c ruleChanges) longestWindowWithin(millis int64) int64 {
	for _, reach := range slices.Backward(c.reaches) {
		if reach <= millis {
			return reach
		}
	}
	return 0
}
