package rules

import (
	"io"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk"
)

type ruleStageJSON struct {
	Version      uint32   `json:"version"`
	Stage        string   `json:"stage"`
	Institutions []string `json:"institutions,omitempty"`
	MayStop      float64  `json:"may_stop,omitempty"` // allowed increase in stopped payments, in percent
	InForce      uint32   `json:"in_force"`           // active version after the command
	Ended        uint32   `json:"ended,omitempty"`    // version whose staged rollout this command ended
	Size         uint64   `json:"size"`               // ledger size after the change
}

func newRulesStageCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "stage VERSION shadow|INSTITUTION…|everywhere|off",
		Short: "Roll out a rule set in stages: first in shadow mode, then at some institutions, then everywhere",
		Long: `Rolls out a published rule set in stages. Run the command once for each stage. You can also go back
to an earlier stage. The stages are:

  shadow        every node evaluates the new set, but still answers with the current set
  INSTITUTION…  the named institutions answer with the new set; all others run it in shadow
  everywhere    the new set replaces the current set on every node
  off           the rollout ends, and no node runs the new set

During the rollout, use "risknet rules hits" to compare the two sets. Only one set can be rolled out
at a time, so staging or activating another set ends the rollout.

For the stages shadow and off, one of the hub's keys is enough. The other stages need several keys
if the set has never been active. This command requires network protocol 8 or later.

JSON: {"version","stage","institutions","may_stop","in_force","ended","size"}.
  may_stop   the value of --may-stop, in percent
  ended      the version of another set, if this command ended the rollout of that set
  size       the number of ledger entries after the change`,
		Example: "  risknet rules stage 3 shadow\n  risknet rules stage 3 Bank Wallet --may-stop 2%\n  risknet rules stage 3 everywhere\n  risknet rules stage 3 off --yes",
		Args:    cobra.MinimumNArgs(2),
	}
	yes := cmd.Flags().Bool("yes", false, "do not ask for confirmation")
	stopLimit := addStopLimitFlag(cmd)
	addTrialFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if _, err := strconv.ParseUint(args[0], 10, 32); err != nil {
			return cli.Usagef("version: %q must be the number of a rule set; write the number first, as in risknet rules stage 3 shadow", args[0])
		}
		request, err := parseStage(args[1:])
		if err != nil {
			return err
		}
		request.StopLimitPPM = uint32(*stopLimit)
		if cmd.Flags().Changed("may-stop") && request.Stage <= risk.RulesInShadow {
			return cli.Usagef("may-stop: this flag applies only to stages that activate the set; omit it for the stage %s", args[1])
		}
		return cli.WithAuthor(cmd, func(c *client.Client, signer *client.Author) error {
			sets, err := c.RuleSets(cmd.Context())
			if err != nil {
				return err
			}
			if request.Version, err = chooseVersion(sets, args[:1]); err != nil {
				return err
			}
			request.AcceptedLosses = acceptedLosses(cmd)
			plan, err := request.Plan(cmd.Context(), c)
			if err != nil {
				return err
			}
			return changeStage(cmd, c, signer, plan, *yes)
		})
	}
	return cmd
}

// parseStage parses a rollout stage: "shadow", "everywhere", "off", or a list of the institutions
// at which the set becomes active.
func parseStage(words []string) (*usecase.StageRules, error) {
	stages := map[string]risk.RulesStage{
		"off":        risk.RulesNotStaged,
		"shadow":     risk.RulesInShadow,
		"everywhere": risk.RulesEverywhere,
	}
	for _, word := range words {
		if stage, ok := stages[strings.ToLower(word)]; ok {
			if len(words) > 1 {
				return nil, cli.Usagef("stage: %s cannot be combined with another stage or an institution name", word)
			}
			return &usecase.StageRules{Stage: stage}, nil
		}
	}
	return &usecase.StageRules{Stage: risk.RulesAtSomeInstitutions, Institutions: words}, nil
}

// changeStage confirms and applies the plan of an activation or a stage, and prints the result.
func changeStage(cmd *cobra.Command, c *client.Client, signer *client.Author, plan *usecase.RulesPlan, yes bool) error {
	params, isStage := plan.Params.(*risk.SetRulesStage)
	if activation, ok := plan.Params.(*risk.ActivateRules); ok {
		params = &risk.SetRulesStage{Version: activation.Version, Stage: risk.RulesEverywhere}
	}
	question := append([]i18n.Text{stageQuestion(plan, params)}, plan.SideEffects()...)
	if plan.Source != nil {
		trial := previewRules(cmd, c, signer, plan, params.Version)
		if plan.Before.Active != 0 {
			question = append(question, stopLimitSentence(plan, trial))
		}
	}
	if err := confirmRules(cmd, c, plan, yes, question); err != nil {
		return err
	}
	receipt, err := plan.Apply(cmd.Context(), signer)
	if err != nil {
		return err
	}
	out := ruleStageJSON{
		Version:      params.Version,
		Stage:        params.Stage.String(),
		Institutions: params.Institutions,
		MayStop:      float64(params.StopLimitPPM) / 10_000,
		InForce:      plan.Before.Active,
		Ended:        plan.EndedRollout,
		Size:         receipt.Leaf + 1,
	}
	if params.Stage == risk.RulesEverywhere {
		out.InForce = params.Version
		if current, err := c.RuleSets(cmd.Context()); err == nil && current.Active == params.Version {
			noteRulesOff(cmd, current)
		}
	}
	if isStage {
		return cli.Emit(cmd, out, out.print)
	}
	activation := activationJSON{Version: out.Version, Before: plan.Before.Active, Ended: out.Ended, Size: out.Size}
	return cli.Emit(cmd, activation, out.print)
}

func stageQuestion(plan *usecase.RulesPlan, params *risk.SetRulesStage) i18n.Text {
	before := plan.Before
	switch {
	case params.Stage == risk.RulesNotStaged:
		return i18n.Textf("Stop running rule set %d, on every node?", params.Version)
	case params.Stage == risk.RulesInShadow:
		return i18n.Textf("Run rule set %d in shadow mode alongside %d, on every node?", params.Version, before.Active)
	case params.Stage == risk.RulesAtSomeInstitutions:
		institutions := strings.Join(params.Institutions, ", ")
		return i18n.Textf("Activate rule set %d at %s, replacing %d?", params.Version, institutions, before.Active)
	case plan.Source == nil:
		return i18n.Textf("Rule set %d is in force. Let it stop an extra %s of all payments, compared with the previous set? The current limit is %s.",
			params.Version, explain.FormatMillionths(params.StopLimitPPM), explain.FormatMillionths(before.MayStop))
	}
	return i18n.Textf("Activate rule set %d on every node, replacing %d?", params.Version, before.Active)
}

func (s ruleStageJSON) print(w io.Writer) {
	switch s.Stage {
	case risk.RulesNotStaged.String():
		cli.Printf(w, "rule set %d is not running on any node; %d is in force\n", s.Version, s.InForce)
	case risk.RulesInShadow.String():
		cli.Printf(w, "rule set %d runs in shadow mode alongside %d; to compare them: risknet rules hits\n", s.Version, s.InForce)
	case risk.RulesAtSomeInstitutions.String():
		cli.Printf(w, "rule set %d is in force at %s, and in shadow mode at all other institutions; to compare it with %d: risknet rules hits\n",
			s.Version, strings.Join(s.Institutions, ", "), s.InForce)
	default:
		cli.Printf(w, "rule set %d is in force\n", s.Version)
	}
	if s.Ended != 0 {
		cli.Printf(w, "this ended the rollout of rule set %d\n", s.Ended)
	}
}
