package node

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/risknet/risknet/api/rpcerror"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// rulesOff logs temporarily disabled rules and raises an alarm for them. Only the hub, the
// institution that operates the network, can disable a rule.
type rulesOff struct {
	*base
	checker  *check.Checker
	mu       sync.Mutex
	previous []check.RuleOff // disabled rules as of the last logChanges
}

// logChanges logs the rules that were turned off or on since the last call.
func (r *rulesOff) logChanges() {
	r.mu.Lock()
	defer r.mu.Unlock()
	current := r.checker.RulesOff()
	isMissing := func(list []check.RuleOff, rule check.RuleOff) bool {
		return !slices.ContainsFunc(list, func(off check.RuleOff) bool { return off.Rule == rule.Rule })
	}
	for _, rule := range r.previous {
		if isMissing(current, rule) {
			r.log.Warn("a rule is no longer off", "rule", rule.Rule)
		}
	}
	for _, rule := range current {
		if isMissing(r.previous, rule) {
			r.log.Warn("the hub has turned a rule off: checks ignore it", "rule", rule.Rule, "until", apiv1.FormatMillis(rule.Until))
		}
	}
	r.previous = current
}

// watch calls logChanges every second. Polling is needed because a rule is re-enabled at a set
// time, without a command.
func (r *rulesOff) watch(ctx context.Context) error {
	for {
		r.logChanges()
		if !env.Pause(ctx, time.Second) {
			return nil
		}
	}
}

// alarms returns an alarm for each disabled rule. The text is identical on every node, so that
// operators can tell that the alarms of several nodes have the same cause.
func (r *rulesOff) alarms() (raised []error) {
	for _, rule := range r.checker.RulesOff() {
		raised = append(raised, fmt.Errorf("the hub has turned rule %s off until %s: checks ignore it. To turn it on earlier, run `risknet rules off %s --end`", rule.Rule, apiv1.FormatMillis(rule.Until), rule.Rule))
	}
	return raised
}

// validateRule rejects a command that disables a nonexistent rule, for example because of a typo.
// The state machine would accept the command, because it does not parse rule sets.
func (r *replication) validateRule(params *risk.SwitchRule) error {
	source, set, err := r.store.RuleSource(params.Version)
	if err != nil || set == nil || params.Millis == 0 {
		return nil // Millis == 0 re-enables the rule
	}
	parsed, err := rules.Parse(source)
	if err != nil {
		return nil // this release cannot read the rule set
	}
	var ids []string
	for _, rule := range parsed.Rules {
		if rule.ID == params.Rule {
			return nil
		}
		ids = append(ids, rule.ID)
	}
	return rpcerror.Errorf(problem.Invalid, "rule: rule set %d has no rule %q%s", params.Version, params.Rule, problem.SuggestText(params.Rule, ids))
}
