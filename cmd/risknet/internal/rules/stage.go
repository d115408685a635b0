package rules

import (
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/explain"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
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
if the set has never been in force. This command needs network protocol 8 or later.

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
		params, err := parseStage(args[1:])
		if err != nil {
			return err
		}
		switch {
		case params.Stage == risk.RulesAtSomeInstitutions || params.Stage == risk.RulesEverywhere:
			params.StopLimitPPM = uint32(*stopLimit)
		case cmd.Flags().Changed("may-stop"):
			return cli.Usagef("may-stop: this flag applies only to stages that put the set in force; omit it for the stage %s", args[1])
		}
		return cli.WithAuthor(cmd, func(c *client.Client, signer *client.Author) error {
			sets, err := c.RuleSets(cmd.Context())
			if err != nil {
				return err
			}
			if params.Version, err = chooseVersion(sets, args[:1]); err != nil {
				return err
			}
			return changeRulesStage(cmd, c, signer, sets, params, *yes)
		})
	}
	return cmd
}

// parseStage parses a rollout stage: "shadow", "everywhere", "off", or a list of the institutions
// at which the set becomes active.
func parseStage(words []string) (*risk.SetRulesStage, error) {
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
			return &risk.SetRulesStage{Stage: stage}, nil
		}
	}
	names := slices.Clone(words)
	slices.Sort(names)
	return &risk.SetRulesStage{Stage: risk.RulesAtSomeInstitutions, Institutions: slices.Compact(names)}, nil
}

// changeRulesStage asks for confirmation and moves a rule set to a rollout stage.
func changeRulesStage(
	cmd *cobra.Command, c *client.Client, signer *client.Author, sets *apiv1.RuleSetsResponse, params *risk.SetRulesStage, yes bool,
) error {
	err := cli.RequireProtocol(cmd, c, firstProtocolWithStages,
		"use risknet rules activate %d without --may-stop", params.Version)
	if err != nil {
		return err
	}
	if err := verifyInstitutions(cmd, c, params.Institutions); err != nil {
		return err
	}
	question, err := stageQuestion(cmd, c, signer, sets, params)
	if err != nil {
		return err
	}
	if err := confirmRules(cmd, c, sets, yes, question); err != nil {
		return err
	}
	receipt, err := signer.Do(cmd.Context(), params, nil, nil)
	if err != nil {
		return err
	}
	out := ruleStageJSON{
		Version:      params.Version,
		Stage:        params.Stage.String(),
		Institutions: params.Institutions,
		MayStop:      float64(params.StopLimitPPM) / 10_000,
		InForce:      sets.Active,
		Ended:        endedRolloutVersion(sets, params.Version),
		Size:         receipt.Leaf + 1,
	}
	if params.Stage == risk.RulesEverywhere {
		out.InForce = params.Version
		if current, err := c.RuleSets(cmd.Context()); err == nil && current.Active == params.Version {
			noteRulesOff(cmd, current)
		}
	}
	return cli.Emit(cmd, out, out.print)
}

// verifyInstitutions returns an error if any of the named institutions has no node. Such a name is
// probably a typo, either for an institution or for a stage such as "shadow".
func verifyInstitutions(cmd *cobra.Command, c *client.Client, institutions []string) error {
	missing, err := explain.InstitutionsWithoutNodes(cmd.Context(), c, institutions)
	if err != nil || len(missing) == 0 {
		return err
	}
	nodes, err := c.Status(cmd.Context())
	if err != nil {
		return err
	}
	validNames := []string{"shadow", "everywhere", "off"}
	for _, node := range nodes {
		validNames = append(validNames, node.Institution)
	}
	err = problem.Errorf("institution: no node belongs to %s; use shadow, everywhere, off, or an institution listed by risknet cluster status",
		strings.Join(missing, ", "))
	if nearest := rules.Nearest(strings.ToLower(missing[0]), validNames); nearest != "" {
		return problem.Errorf("%w; did you mean %q?", err, nearest)
	}
	return err
}

// stageQuestion returns the confirmation prompt for a stage change. If the new stage activates the
// set at any institution, stageQuestion first prints what would change.
func stageQuestion(
	cmd *cobra.Command, c *client.Client, signer *client.Author, sets *apiv1.RuleSetsResponse, params *risk.SetRulesStage,
) (string, error) {
	stopLimit := cli.Percentage(params.StopLimitPPM)
	warning := endedRolloutWarning(sets, params.Version)
	switch {
	case params.Stage == risk.RulesNotStaged:
		return cli.Tr("Stop running rule set %d, on every node?", params.Version), nil
	case params.Stage == risk.RulesInShadow:
		return cli.Tr("Run rule set %d in shadow beside %d, on every node?%s", params.Version, sets.Active, warning), nil
	case params.Version == sets.Active && params.Stage == risk.RulesAtSomeInstitutions:
		return "", problem.Errorf("version: this rule set is already in force everywhere; to return to an earlier set, use risknet rules rollback")
	case params.Version == sets.Active:
		return cli.Tr("Rule set %d is in force. Let it stop an extra %s of all payments, compared with the previous set? The current limit is %s.",
			params.Version, &stopLimit, explain.FormatMillionths(sets.MayStop)), nil
	}
	trial := previewRules(cmd, c, signer, sets, params.Version, stopLimit)
	question := cli.Tr("Put rule set %d in force on every node, in place of %d?", params.Version, sets.Active)
	if params.Stage == risk.RulesAtSomeInstitutions {
		question = cli.Tr("Put rule set %d in force at %s, in place of %d?",
			params.Version, strings.Join(params.Institutions, ", "), sets.Active)
	}
	return question + warning + stopLimitText(stopLimit, sets.Active, trial), nil
}

func (s ruleStageJSON) print(w io.Writer) {
	switch s.Stage {
	case risk.RulesNotStaged.String():
		cli.Printf(w, "rule set %d is not running on any node; %d is in force\n", s.Version, s.InForce)
	case risk.RulesInShadow.String():
		cli.Printf(w, "rule set %d runs in shadow beside %d; to compare them: risknet rules hits\n", s.Version, s.InForce)
	case risk.RulesAtSomeInstitutions.String():
		cli.Printf(w, "rule set %d is in force at %s, and in shadow at all others; to compare it with %d: risknet rules hits\n",
			s.Version, strings.Join(s.Institutions, ", "), s.InForce)
	default:
		cli.Printf(w, "rule set %d is in force\n", s.Version)
	}
	printEndedRollout(w, s.Ended)
}

// endedRolloutVersion returns the version whose staged rollout would end if nextVersion were staged
// or activated, or zero if there is none. Only one set can be staged at a time.
func endedRolloutVersion(sets *apiv1.RuleSetsResponse, nextVersion uint32) uint32 {
	if staged := sets.Staged.GetVersion(); staged != nextVersion && nextVersion != sets.Active {
		return staged
	}
	return 0
}

// endedRolloutWarning returns a sentence for the prompt if another set's rollout would end, and ""
// otherwise.
func endedRolloutWarning(sets *apiv1.RuleSetsResponse, nextVersion uint32) string {
	if displaced := endedRolloutVersion(sets, nextVersion); displaced != 0 {
		return cli.Tr(" This ends the rollout of rule set %d.", displaced)
	}
	return ""
}

func printEndedRollout(w io.Writer, displaced uint32) {
	if displaced != 0 {
		cli.Printf(w, "this ended the rollout of rule set %d\n", displaced)
	}
}
