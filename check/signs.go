package check

import (
	"slices"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/blame"
	"github.com/risknet/risknet/rules"
)

// IsAmountRule reports whether the active rule with this id stops payments because of their amount.
func (c *Checker) IsAmountRule(id string) bool {
	active := c.Load().rules
	return active != nil && slices.Contains(active.amountRules, id)
}

// findAmountRules returns the ids of the rules about the amount of a payment. See [blame.IsAmountRule].
func findAmountRules(programs ...*rules.Program) (ids []string) {
	for _, p := range programs {
		if p == nil {
			continue
		}
		for _, r := range p.Rules() {
			// A rule with the advice "limit" only enforces a cap on a type of payment. Exceeding
			// the cap does not make the payer suspicious.
			if r.Advice > risk.Observe && r.Advice != risk.Limit && blame.IsAmountRule(r.When) {
				ids = append(ids, r.ID)
			}
		}
	}
	return ids
}

// hasUnusualAmount reports whether an amount rule advised stopping the payment. The final advice
// may still be allow, if the payer passed an identity check.
func (w *workspace) hasUnusualAmount() bool {
	for i := range w.verdict.Reasons {
		if r := &w.verdict.Reasons[i]; r.Rule != "" && r.Advice > risk.Observe && slices.Contains(w.view.rules.amountRules, r.Rule) {
			return true
		}
	}
	return false
}
