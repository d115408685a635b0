package rules

import (
	"cmp"
	"io"
	"slices"
	"time"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/explain"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// change asks the question, sends the call, and updates o.status.
func (o *ownCommand) change(call *apiv1.OwnRulesCall, question string) (err error) {
	if _, _, err := o.node.Profile().Signers(); err != nil {
		return err
	}
	if err := cli.Confirm(o.cmd, isSet(o.cmd, "yes"), "%s", question); err != nil {
		return err
	}
	call.After = o.status.InForce().Id
	o.status, err = o.node.ChangeOwnRules(o.cmd.Context(), call)
	for _, name := range o.status.GetLaggingNodes() {
		cli.Note(o.cmd, "warning: your node %s has not confirmed the change, and may answer without it until it reaches your other nodes", name)
	}
	return err
}

// putInForce shows what source changes, sends the call that publishes it, and prints the result.
func (o *ownCommand) putInForce(source []byte, call *apiv1.OwnRulesCall, question string) error {
	for _, change := range explain.OwnSetChanges(o.status.Source, source) {
		cli.Note(o.cmd, "%s", change)
	}
	if err := o.change(call, question); err != nil {
		return err
	}
	for _, rule := range o.status.Brake.GetRules() {
		if rule.BrakedAtMs != 0 {
			cli.Note(o.cmd, "warning: the brake keeps rule %s reverted; change the rule, or run risknet rules brake off --here", rule.Rule)
		}
	}
	out := newOwnPublicationJSON(o.status.InForce(), "active")
	return cli.Emit(o.cmd, out, func(w io.Writer) {
		if out.Set == apiv1.NoOwnRules {
			cli.Printf(w, "no own rule set is in force\n")
			return
		}
		cli.Printf(w, "own rule set %s is in force (%s)\n", out.Set, i18n.Count(int(out.Rules), "rule"))
	})
}

func publicationOf(source []byte) *apiv1.OwnRulesCall {
	return &apiv1.OwnRulesCall{Change: &apiv1.OwnRulesCall_Source{Source: source}}
}

func addOwnStopLimitFlag(cmd *cobra.Command) {
	limit := cli.Percentage(risk.DefaultStopLimit)
	cmd.Flags().Var(&limit, "may-stop", "with --here: share of all payments that the set may stop in addition to those that the previous set stops; to change it, publish the same file again")
}

// stopLimit returns the value of --may-stop in millionths, or zero if the flag is not given.
func (o *ownCommand) stopLimit() uint32 {
	flag := o.cmd.Flags().Lookup("may-stop")
	if limit, ok := flag.Value.(*cli.Percentage); ok && flag.Changed {
		return uint32(*limit)
	}
	return 0
}

// canBeBraked reports whether a rule can stop payments, and is not exempt from the brake.
func canBeBraked(r *rules.Rule) bool {
	return r.Mode == rules.On && r.Advice > risk.Observe && !r.IsBrakeOff
}

func (o *ownCommand) publish() error {
	program, source, err := compileOwnFile(o.cmd, o.arg)
	if err != nil {
		return err
	}
	noteWarnings(o.cmd, o.arg, warningsOf(program))
	noteMissingPublicReasons(o.cmd, o.arg, program)
	trial := runTrialOnLastDay(o.cmd, program.Hash(), &apiv1.TryRulesRequest{Source: source, Own: true})
	call := publicationOf(source)
	call.MayStop = o.stopLimit()
	limit := cli.Percentage(cmp.Or(call.MayStop, risk.DefaultStopLimit))
	if trial.Stopped != nil && *trial.Stopped > uint32(limit) && slices.ContainsFunc(program.Rules(), canBeBraked) {
		cli.Note(o.cmd, "warning: in the trial, the set stopped an extra %s of all payments, and the brake reverts rules above %s. If you intend that, raise the limit with --may-stop, or write brake: off in those rules",
			formatRoundedPercent(*trial.Stopped), &limit)
	}
	set := i18n.Textf("{rule set}%q with %s", program.Name(), i18n.Count(len(program.Rules()), "rule"))
	return o.putInForce(source, call, cli.Tr("Put %s in force on all your institution's nodes?", set))
}

// switchRule publishes the set again, with one rule in shadow or out of it.
func (o *ownCommand) switchRule() error {
	if len(o.status.Source) == 0 {
		return errNoOwnSet
	}
	mode := rules.Shadow
	if isSet(o.cmd, "end") {
		mode = rules.On
	}
	source, err := rules.SetOwnRuleMode(o.status.Source, o.arg, mode)
	if err != nil {
		return err
	}
	call := publicationOf(source)
	call.MayStop = o.status.InForce().MayStop
	if err := o.putInForce(source, call, cli.Tr("Publish your own rule set again with this change?")); err != nil {
		return err
	}
	cli.Note(o.cmd, "your own file does not have this change; to update it, run risknet rules show --here")
	return nil
}

func (o *ownCommand) rollBack() error {
	inForce := o.status.InForce()
	elapsed := wallclock.Now().Sub(time.UnixMilli(inForce.AtMs))
	switch {
	case o.arg != "":
	case len(o.status.Source) == 0:
		return problem.Errorf("rules: no own rule set is in force; name one from risknet rules history --here")
	case inForce.Rollback && elapsed < rollbackCooldown:
		return problem.Errorf("rules: a rollback has restored own rule set %s %s ago; nothing was done. To go further back, run: risknet rules rollback --here %s",
			inForce.Set, max(0, elapsed).Round(time.Second), inForce.Before)
	}
	set := cmp.Or(o.arg, inForce.Before)
	earlier, err := o.node.OwnRules(o.cmd.Context(), set)
	if err != nil {
		return err
	}
	call := &apiv1.OwnRulesCall{Change: &apiv1.OwnRulesCall_RollBackTo{RollBackTo: set}}
	return o.putInForce(earlier.Source, call, cli.Tr("Replace own rule set %s with %s on all your institution's nodes?", inForce.Set, set))
}

func (o *ownCommand) switchBrake() error {
	if err := validateBrakeArgument(o.arg); err != nil {
		return err
	}
	set, off := o.status.InForce().Set, o.arg == "off"
	question := cli.Tr("Turn the brake back on for own rule set %s?", set)
	if off {
		question = cli.Tr("Apply all rules of own rule set %s, however many payments they stop?", set)
	}
	return o.change(&apiv1.OwnRulesCall{Change: &apiv1.OwnRulesCall_BrakeOff{BrakeOff: off}}, question)
}
