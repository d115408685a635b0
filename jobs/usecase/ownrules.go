package usecase

import (
	"bytes"
	"cmp"
	"context"
	"slices"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// OwnRulesAction is a kind of change to an institution's own rule set.
type OwnRulesAction int

// The actions.
const (
	OwnRulesPublish OwnRulesAction = iota
	OwnRulesSwitch                 // publish a set with one rule in another mode
	OwnRulesRollBack
	OwnRulesBrakeOn
	OwnRulesBrakeOff
)

// The warnings of [ChangeOwnRules].
const (
	OwnRulesAboveStopLimit WarningKind = "own_rules_above_stop_limit"
	OwnRulesNodeLags       WarningKind = "own_rules_node_lags"
)

// ErrNoOwnRules means that no own rule set is in force.
var ErrNoOwnRules = problem.Errorf("rules: your institution has no own rule set in force; %s",
	problem.Remedy("publish one with risknet rules publish --only-here", "add a rule first"))

// ChangeOwnRules changes the rule set that runs at the institution's own nodes only.
type ChangeOwnRules struct {
	Action OwnRulesAction
	After  string // id of the publication that the person has begun from
	Now    time.Time

	// Source is the set to publish. If a switch has none, it takes the set in force and its stop limit.
	Source       []byte
	StopLimitPPM uint32 // zero for the default

	Rule string // for a switch
	Mode rules.Mode

	Set string // for a rollback: a hash, "none", or empty for the set before

	AcceptedLosses []string // the names of changed counters that may lose history
}

// OwnRulesPlan says which own rules would run.
type OwnRulesPlan struct {
	Caveats
	Call    *apiv1.OwnRulesCall
	Source  []byte         // of the set that comes into force; empty if none does
	Program *rules.Program // of Source; nil unless it is published
	Changes []i18n.Text
	// NoEffect is set if the set is in force already. A script may publish it again.
	NoEffect error
	// OnFilling, if not nil, gets the progress while Apply waits for counters.
	OnFilling func(*apiv1.CounterFills)

	untriedLimits []string // the new and changed spending limits, until AddTrial
}

type ownRulesNode interface {
	explain.OwnRulesReader
	ownListReader
}

// Plan fails if another set has come into force since the person began.
func (r ChangeOwnRules) Plan(ctx context.Context, node ownRulesNode) (*OwnRulesPlan, error) {
	status, err := node.OwnRules(ctx, "")
	if err != nil {
		return nil, err
	}
	inForce := status.InForce()
	if r.After != inForce.Id {
		return nil, problem.WrongState.Errorf("rules: another own rule set was activated in the meantime; %s",
			problem.Remedy("run the command again", "reload the page, and propose your change again"))
	}
	plan := &OwnRulesPlan{Caveats: Caveats{NeedsConfirmation: true, NeedsSecondPerson: true}}
	plan.Call = &apiv1.OwnRulesCall{After: r.After, AcceptedLosses: r.AcceptedLosses}
	switch r.Action {
	case OwnRulesBrakeOn, OwnRulesBrakeOff:
		if len(status.Source) == 0 {
			return nil, ErrNoOwnRules
		}
		plan.Call.Change = &apiv1.OwnRulesCall_BrakeOff{BrakeOff: r.Action == OwnRulesBrakeOff}
		return plan, nil
	case OwnRulesRollBack:
		err = r.planRollback(ctx, node, plan, status)
	case OwnRulesSwitch:
		err = r.planSwitch(plan, status)
	case OwnRulesPublish:
		err = plan.publish(client.MaskComments(r.Source), r.StopLimitPPM, status)
	}
	if err != nil {
		return nil, err
	}
	active, _ := rules.CompileOwn(status.Source) // nil if there is none
	if err := plan.checkLists(ctx, node, active); err != nil {
		return nil, err
	}
	plan.planLimits(status, active)
	plan.Changes = explain.OwnSetChanges(status.Source, plan.Source)
	limit := plan.Call.MayStop
	isNewLimit := limit != 0 && limit != cmp.Or(inForce.MayStop, risk.DefaultStopLimit)
	if bytes.Equal(plan.Source, status.Source) && !isNewLimit {
		plan.NoEffect = problem.Errorf("rules: this set is already in force; change it first")
	}
	return plan, nil
}

func (p *OwnRulesPlan) publish(source []byte, stopLimitPPM uint32, status *apiv1.OwnRulesStatus) (err error) {
	p.Source = source
	p.Call.Change = &apiv1.OwnRulesCall_Source{Source: source}
	p.Call.MayStop = stopLimitPPM
	p.Program, err = rules.CompileNewOwn(source, status.Source)
	return err
}

func (r ChangeOwnRules) planSwitch(plan *OwnRulesPlan, status *apiv1.OwnRulesStatus) error {
	if len(r.Source) == 0 {
		r.Source = status.Source
		r.StopLimitPPM = cmp.Or(r.StopLimitPPM, status.InForce().MayStop)
	}
	if len(r.Source) == 0 {
		return ErrNoOwnRules
	}
	source, err := rules.SetOwnRuleMode(r.Source, r.Rule, r.Mode)
	if err != nil {
		return err
	}
	return plan.publish(source, r.StopLimitPPM, status)
}

func (r ChangeOwnRules) planRollback(
	ctx context.Context, node explain.OwnRulesReader, plan *OwnRulesPlan, status *apiv1.OwnRulesStatus,
) error {
	inForce := status.InForce()
	elapsed := r.Now.Sub(time.UnixMilli(inForce.AtMs))
	switch {
	case r.Set != "":
	case len(status.Source) == 0:
		return problem.Errorf("rules: no own rule set is in force; specify one from risknet rules history --only-here")
	case inForce.Rollback && elapsed < rulesRollbackCooldown:
		return problem.Errorf("rules: own rule set %s was restored by a rollback %s ago; nothing was done. To go further back, run: risknet rules rollback --only-here %s",
			inForce.Set, max(0, elapsed).Round(time.Second), inForce.Before)
	}
	set := cmp.Or(r.Set, inForce.Before)
	earlier, err := node.OwnRules(ctx, set)
	if err != nil {
		return err
	}
	plan.Source = earlier.Source
	plan.Call.Change = &apiv1.OwnRulesCall_RollBackTo{RollBackTo: set}
	return nil
}

// RuleWarnings returns what the compiler says about the lines of a published set.
func (p *OwnRulesPlan) RuleWarnings() []rules.Warning {
	if p.Program == nil {
		return nil
	}
	return slices.Concat(p.Program.Warnings(), p.Program.NoticeWarnings())
}

// AddTrial exempts the spending limits that have passed the trial. It warns if the published set has stopped more
// payments than the brake will let it. trial may be nil.
func (p *OwnRulesPlan) AddTrial(trial *client.DraftTrial) {
	limit := cmp.Or(p.Call.MayStop, risk.DefaultStopLimit)
	p.exemptLimits(cmp.Or(trial, &client.DraftTrial{}).Result, limit)
	canBeBraked := func(r *rules.Rule) bool {
		return r.Mode == rules.On && r.Advice > risk.Observe && !r.IsBrakeOff && !slices.Contains(p.Call.ExemptLimits, r.ID)
	}
	if p.Program == nil || !isTrialAbove(trial, limit) || !slices.ContainsFunc(p.Program.Rules(), canBeBraked) {
		return
	}
	text := i18n.Textf("warning: in the trial, the set stopped an extra %s of all payments, and the brake will roll back rules above %s once enough payers are known",
		FormatTrialShare(*trial.Stopped), explain.FormatMillionths(limit))
	p.Warnings.addWithRemedy(OwnRulesAboveStopLimit, text, problem.Remedy(
		"if this is intended, raise the limit with `rules publish --may-stop`, or exempt those rules with `brake: off` or `rules add --no-brake`",
		"if this is intended, raise the limit in the form, or set brake: off in those rules"))
}

// Apply makes the change, and waits up to half a minute for new counters. It warns of the institution's nodes that have not confirmed it.
func (p *OwnRulesPlan) Apply(ctx context.Context, node *client.Client) (*apiv1.OwnRulesStatus, Warnings, error) {
	status, err := node.ChangeOwnRules(ctx, p.Call)
	var warnings Warnings
	for _, name := range status.GetLaggingNodes() {
		warnings.add(OwnRulesNodeLags,
			i18n.Textf("warning: your node %s has not confirmed the change, and may serve checks without it until it can reach your other nodes", name))
	}
	if err == nil {
		p.awaitFills(ctx, node, status)
	}
	return status, warnings, err
}

const (
	maxFillWait      = 30 * time.Second
	fillPollInterval = 250 * time.Millisecond
	pollsPerProgress = 20
)

// awaitFills updates status.Fills until the counters are filled. The fill goes on if the wait ends first.
func (p *OwnRulesPlan) awaitFills(ctx context.Context, node *client.Client, status *apiv1.OwnRulesStatus) {
	ctx, cancel := context.WithTimeout(ctx, maxFillWait)
	defer cancel()
	for polls := 0; status.Fills.IsFilling(); polls++ {
		if polls%pollsPerProgress == 0 && p.OnFilling != nil {
			p.OnFilling(status.Fills)
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(fillPollInterval):
		}
		if newer, err := node.OwnRules(ctx, ""); err == nil {
			status.Fills = newer.Fills
		}
	}
}
