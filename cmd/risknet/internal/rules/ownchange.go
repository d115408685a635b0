package rules

import (
	"io"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

func (o *ownCommand) plan(request usecase.ChangeOwnRules) (*usecase.OwnRulesPlan, error) {
	request.After = o.status.InForce().Id
	request.Now, request.AcceptedLosses = wallclock.Now(), acceptedLosses(o.cmd)
	return request.Plan(o.cmd.Context(), o.node)
}

func (o *ownCommand) notePlan(plan *usecase.OwnRulesPlan) {
	shared.NoteWarnings(o.cmd, plan.Warnings)
	for _, change := range plan.Changes {
		cli.Note(o.cmd, "%s", change)
	}
}

// apply shows the plan, asks the question, and updates o.status.
func (o *ownCommand) apply(plan *usecase.OwnRulesPlan, question string) error {
	o.notePlan(plan)
	if _, _, err := o.node.Profile().Signers(); err != nil {
		return err
	}
	if err := cli.Confirm(o.cmd, isSet(o.cmd, "yes"), "%s", question); err != nil {
		return err
	}
	plan.OnFilling = func(fills *apiv1.CounterFills) {
		for _, c := range fills.Counters {
			if c.State == apiv1.CounterFilling {
				cli.Note(o.cmd, "counter %s is being filled from the stored decisions (%d%%)", c.Name, c.Percent)
			}
		}
	}
	status, warnings, err := plan.Apply(o.cmd.Context(), o.node)
	o.status = status
	shared.NoteWarnings(o.cmd, warnings)
	for _, text := range explain.Fills(status.GetFills()) {
		cli.Note(o.cmd, "%s", text)
	}
	return err
}

// putInForce applies a plan that changes the set in force, and prints the result.
func (o *ownCommand) putInForce(plan *usecase.OwnRulesPlan, question string) error {
	out, err := o.activate(plan, question)
	if err != nil {
		return err
	}
	return cli.Emit(o.cmd, out, out.print)
}

// activate is like putInForce, but returns the result.
func (o *ownCommand) activate(plan *usecase.OwnRulesPlan, question string) (ownPublicationJSON, error) {
	if err := o.apply(plan, question); err != nil {
		return ownPublicationJSON{}, err
	}
	for _, rule := range o.status.Brake.GetRules() {
		if rule.BrakedAtMs != 0 {
			cli.Note(o.cmd, "warning: rule %s remains rolled back by the brake; change the rule, or run risknet rules brake off --only-here", rule.Rule)
		}
	}
	out := newOwnPublicationJSON(o.status.InForce(), "active")
	out.WaitingRules = o.status.Fills.GetWaitingRules()
	return out, nil
}

func (p ownPublicationJSON) print(w io.Writer) {
	if p.Set == apiv1.NoOwnRules {
		cli.Printf(w, "no own rule set is in force\n")
		return
	}
	cli.Printf(w, "own rule set %s is in force (%s)\n", p.Set, i18n.Count(int(p.Rules), "rule"))
	if len(p.WaitingRules) > 0 {
		cli.Printf(w, "not in force yet: %s; see risknet status\n", explain.RuleList(p.WaitingRules))
	}
}

func addOwnStopLimitFlag(cmd *cobra.Command) {
	limit := cli.Percentage(risk.DefaultStopLimit)
	cmd.Flags().Var(&limit, "may-stop", "with --only-here or --activate: share of all payments that the set may stop in addition to those that the previous set stops; to change it, publish the same file again")
}

// withLossFlag adds --accept-loss to a command that puts a set in force.
func withLossFlag(cmd *cobra.Command) *cobra.Command {
	cmd.Flags().StringSlice("accept-loss", nil, "let this changed `counter` begin with less history than its former version has, which may reopen a limit; may be repeated")
	return cmd
}

func acceptedLosses(cmd *cobra.Command) []string {
	names, _ := cmd.Flags().GetStringSlice("accept-loss") // none if the command lacks the flag
	return names
}

// stopLimitOf returns the value of --may-stop in millionths, or zero if the flag is not given.
func stopLimitOf(cmd *cobra.Command) uint32 {
	flag := cmd.Flags().Lookup("may-stop")
	if limit, ok := flag.Value.(*cli.Percentage); ok && flag.Changed {
		return uint32(*limit)
	}
	return 0
}

func (o *ownCommand) publish() error {
	source, err := readRulesToAdd(o.cmd, o.arg)
	if err != nil {
		return err
	}
	plan, err := o.plan(usecase.ChangeOwnRules{Action: usecase.OwnRulesPublish, Source: source, StopLimitPPM: stopLimitOf(o.cmd)})
	if err != nil {
		return shared.NoteRuleProblems(o.cmd, err, o.arg)
	}
	for _, warning := range plan.RuleWarnings() {
		cli.Note(o.cmd, "%s:%d: warning: %s", o.arg, warning.Line, warning)
	}
	program := plan.Program
	plan.AddTrial(o.tryOnLastDay(source))
	set := i18n.Textf("{rule set}%q with %s", program.Name(), i18n.Count(len(program.Rules()), "rule"))
	return o.putInForce(plan, cli.Tr("Activate %s on all your institution's nodes?", set))
}

// switchRule publishes the set again, with one rule in shadow or out of it.
func (o *ownCommand) switchRule() error {
	request := usecase.ChangeOwnRules{Action: usecase.OwnRulesSwitch, Rule: o.arg, Mode: rules.Shadow}
	if isSet(o.cmd, "end") {
		request.Mode = rules.On
	}
	plan, err := o.plan(request)
	if err != nil {
		return err
	}
	if request.Mode == rules.On && plan.NoEffect == nil {
		plan.AddTrial(o.tryOnLastDay(plan.Source))
	}
	if err := o.putInForce(plan, cli.Tr("Publish your own rule set again with this change?")); err != nil {
		return err
	}
	cli.Note(o.cmd, "your local file does not include this change; to update it, run risknet rules show --only-here")
	return nil
}

func (o *ownCommand) rollBack() error {
	plan, err := o.plan(usecase.ChangeOwnRules{Action: usecase.OwnRulesRollBack, Set: o.arg})
	if err != nil {
		return err
	}
	from, to := o.status.InForce().Set, plan.Call.GetRollBackTo()
	return o.putInForce(plan, cli.Tr("Replace own rule set %s with %s on all your institution's nodes?", from, to))
}

func (o *ownCommand) switchBrake() error {
	if err := validateBrakeArgument(o.arg); err != nil {
		return err
	}
	set := o.status.InForce().Set
	action := usecase.OwnRulesBrakeOn
	question := cli.Tr("Turn the brake back on for own rule set %s?", set)
	if o.arg == "off" {
		action = usecase.OwnRulesBrakeOff
		question = cli.Tr("Apply all rules of own rule set %s, however many payments they stop?", set)
	}
	plan, err := o.plan(usecase.ChangeOwnRules{Action: action})
	if err != nil {
		return err
	}
	return o.apply(plan, question)
}
