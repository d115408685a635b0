package usecase

import (
	"context"
	"slices"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/risk"
)

// rulesRollbackCooldown is the time after a rollback in which another one must name a set. Without it,
// two operators who react to the same fault could each go back one set.
const rulesRollbackCooldown = 10 * time.Minute

// RollBackRules puts an earlier set of the hub back in force.
type RollBackRules struct {
	From *uint32 // the set that must be in force; nil for any
	To   uint32  // zero for the last set with another text
	Now  time.Time
}

// Plan names the replaced set in the command, so that concurrent rollbacks take effect once.
func (r RollBackRules) Plan(ctx context.Context, node explain.Node) (*RulesPlan, error) {
	state, err := ReadRulesState(ctx, node)
	if err != nil {
		return nil, err
	}
	from, err := r.replacedSet(state)
	if err != nil {
		return nil, err
	}
	plan := state.newPlan(&risk.RollbackRules{From: from})
	if r.To == 0 {
		plan.node = node
	} else {
		plan.Params = &risk.RestoreRules{From: from, To: r.To}
	}
	if r.To == state.Active {
		plan.NoEffect = rulesInForceError(r.To)
	}
	if from != state.Active || plan.NoEffect != nil { // the network refuses the command
		return plan, nil
	}
	plan.EndedRollout = state.rolloutEndedBy(r.To)
	if state.Network.Protocol >= risk.FirstProtocolKeepingRulesOff {
		return plan, nil
	}
	for _, off := range state.Off {
		plan.Warnings.add(RulesOffEnds,
			i18n.Textf("warning: rule %s was turned off only for the set in force; turn it off again if the earlier set contains it", off.Rule))
	}
	return plan, nil
}

func (r RollBackRules) replacedSet(state *RulesState) (uint32, error) {
	elapsed := r.Now.Sub(time.UnixMilli(state.ActiveSinceMs))
	switch {
	case r.From != nil:
		return *r.From, nil
	case state.Active == 0:
		return 0, problem.Errorf("rules: no rule set is active; publish and activate one")
	case r.To == 0 && state.TookBack != 0 && elapsed < rulesRollbackCooldown:
		return 0, problem.Errorf("rules: rule set %d was rolled back %s ago, and %d is in force; nothing was done. To roll back %d too, run: risknet rules rollback --from %d",
			state.TookBack, max(0, elapsed).Round(time.Second), state.Active, state.Active, state.Active)
	}
	return state.Active, nil
}

// MaxRuleOffHours limits how long a rule can be turned off.
const MaxRuleOffHours = int(risk.MaxRuleOffMillis / int64(time.Hour/time.Millisecond))

// SwitchRule turns one rule of the hub's set off for some hours, or on again.
type SwitchRule struct {
	Rule  string
	IsOff bool
	Hours int // if IsOff
}

// Validate runs the guards that need no node.
func (r SwitchRule) Validate() error {
	if r.IsOff && (r.Hours < 1 || r.Hours > MaxRuleOffHours) {
		return problem.Usage.Errorf("hours: must be 1 to %d; %s", MaxRuleOffHours, problem.Remedy(
			"to turn off a rule for longer, publish a new rule set (risknet rules publish)",
			"to turn a rule off for longer, publish a rule set without it"))
	}
	return nil
}

// Plan looks up a rule that is to be turned off.
func (r SwitchRule) Plan(ctx context.Context, node explain.Node) (*RulesPlan, error) {
	if err := r.Validate(); err != nil {
		return nil, err
	}
	state, err := ReadRulesState(ctx, node)
	if err != nil {
		return nil, err
	}
	if state.Active == 0 {
		return nil, problem.Errorf("rules: no rule set is in force")
	}
	params := &risk.SwitchRule{Version: state.Active, Rule: r.Rule}
	plan := state.newPlan(params)
	if r.IsOff {
		params.Millis = int64(r.Hours) * time.Hour.Milliseconds()
		plan.Rule, err = explain.RuleInForce(ctx, node, state.Active, r.Rule)
		return plan, err
	}
	if !slices.ContainsFunc(state.Off, func(off *apiv1.RuleOff) bool { return off.Rule == r.Rule }) {
		plan.NoEffect = problem.Errorf("rule: %s is not off", r.Rule)
	}
	return plan, nil
}
