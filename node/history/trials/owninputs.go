package trials

import (
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/rules"
)

// ownInputs holds the own facts and named lists that some rules read.
type ownInputs struct {
	facts []string
	lists *listCoverage
}

func (c *ownComparison) inputsOf(programs ...*rules.Program) *ownInputs {
	return &ownInputs{facts: decidingFacts(programs...), lists: newListCoverage(c.programs, programs)}
}

func (in *ownInputs) areMissingFrom(d *apiv1.Decision) bool {
	return isBeforeFacts(d, in.facts) || in.lists.isBeforeLists(d)
}

// dropEffectsWithoutInputs ignores the unchanged rules whose inputs the current decision lacks. Such a rule may match
// or fail only for that reason, and would then hide the effect of the changed rules.
func (c *ownComparison) dropEffectsWithoutInputs(e *evaluator) {
	e.decision.Effects = slices.DeleteFunc(e.decision.Effects, func(effect rules.Effect) bool {
		inputs := c.ruleInputs[effect.Rule]
		if inputs == nil {
			inputs = c.inputsOf(e.program.WithOnly(effect.Rule.ID))
			c.ruleInputs[effect.Rule] = inputs
		}
		return inputs.areMissingFrom(c.decision)
	})
}
