package rules

import (
	"slices"

	"github.com/risknet/risknet/risk"
)

// RulesWithUncollectedFacts returns the rules that read data which the node did not collect in the
// past. A node collects some data, such as payment counters, only if an active rule needs it.
// The argument describes what was collected. For payments from that time, the returned rules read
// zeros, so their results may be wrong.
func (p *Program) RulesWithUncollectedFacts(collected *NeededFacts) (list []*Rule) {
	for _, r := range p.rules {
		if r.readsUncollectedFacts(collected) {
			list = append(list, r.Rule)
		}
	}
	return list
}

func (r *compiledRule) readsUncollectedFacts(collected *NeededFacts) bool {
	if slices.ContainsFunc(r.counters, func(c *Counter) bool { return !hasCounter(collected.Counters, c.ID) }) {
		return true
	}
	if r.today && !collected.Today || !collected.bySubject.includesSetbacks(&r.bySubject) {
		return true
	}
	return r.velocity != 0 && !collected.includes(r.velocity, r.windows) || r.products && !collected.Products || r.stolenCardSigns && !collected.StolenCardSigns
}

// includes reports whether n covers the payment counters of all these subjects and time windows.
func (n *NeededFacts) includes(set subjects, windows uint8) bool {
	for r := risk.Role(1); r < risk.Roles; r++ {
		if set&roleBit(r) != 0 && !n.Roles[r] {
			return false
		}
	}
	for k := risk.Kind(1); k < risk.Kinds; k++ {
		if set&kindBit(k) != 0 && !n.Kinds[k] {
			return false
		}
	}
	return windows&^n.Windows == 0
}
