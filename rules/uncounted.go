package rules

import "github.com/risknet/risknet/risk"

// RulesWithUncollectedFacts returns the rules that read data which the node did not collect while
// an earlier rule set was active: payment counters, signs of a stolen card, or the products of the
// payee's acquirer. The argument earlier describes the data that was collected. For payments from
// that time, these rules read zeros, so their results may be wrong.
func (p *Program) RulesWithUncollectedFacts(earlier *NeededFacts) (list []*Rule) {
	for _, r := range p.rules {
		if r.readsUncounted(earlier) {
			list = append(list, r.Rule)
		}
	}
	return list
}

func (r *compiled) readsUncounted(earlier *NeededFacts) bool {
	return r.moves != 0 && !earlier.includes(r.moves, r.windows) || r.products && !earlier.Products || r.signs && !earlier.Signs
}

func (w *NeededFacts) includes(set subjects, windows uint8) bool {
	for r := risk.Role(1); r < risk.Roles; r++ {
		if set&roleBit(r) != 0 && !w.Roles[r] {
			return false
		}
	}
	for k := risk.Kind(1); k < risk.Kinds; k++ {
		if set&kindBit(k) != 0 && !w.Kinds[k] {
			return false
		}
	}
	return windows&^w.Windows == 0
}
