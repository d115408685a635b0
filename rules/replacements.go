package rules

import (
	"slices"
	"strings"

	"github.com/risknet/risknet/risk"
)

// Replacement is a counter that an enforced rule reads in the place of another.
type Replacement struct {
	Rule     string
	Old, New *Counter
}

// Replacements returns the counters that p reads in the place of those of a former set, which may be nil. A counter
// replaces one that has its name, or that the rule with the same id no longer reads.
func (p *Program) Replacements(former *Program) (list []Replacement) {
	if p == nil || former == nil {
		return nil
	}
	for _, r := range p.rules {
		for _, old := range former.rules {
			if r.isEnforced() && old.isEnforced() {
				list = append(list, r.replacements(old, p, former)...)
			}
		}
	}
	return slices.DeleteFunc(list, func(r Replacement) bool { return r.Old.Only.IsAboutHabit() || r.New.Only.IsAboutHabit() })
}

func (r *compiledRule) isEnforced() bool { return r.Mode == On && r.Advice > risk.Observe }

func (r *compiledRule) replacements(former *compiledRule, set, formerSet *Program) (list []Replacement) {
	for _, c := range r.counters {
		for _, old := range former.counters {
			// A set that drops one limit and adds another on the same payments has probably renamed it.
			isRenamed := !c.IsBuiltIn && c.Only == old.Only && c.By.String() == old.By.String() && c.With.String() == old.With.String() &&
				!hasCounter(set.neededFacts.Counters, old.ID) && !hasCounter(formerSet.neededFacts.Counters, c.ID)
			if isRenamed || (r.ID == former.ID || c.Name == old.Name) && !hasCounter(r.counters, old.ID) && !hasCounter(former.counters, c.ID) {
				list = append(list, Replacement{r.ID, old, c})
			}
		}
	}
	return list
}

// IsAccepted reports whether a publisher has named the new counter.
func (r Replacement) IsAccepted(names []string) bool {
	return slices.ContainsFunc(names, func(name string) bool {
		return strings.TrimPrefix(strings.TrimPrefix(name, OwnPrefix), CounterPrefix) == r.New.ShortName()
	})
}
