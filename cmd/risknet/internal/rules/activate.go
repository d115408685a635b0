package rules

import (
	"errors"
	"io/fs"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

type activationJSON struct {
	Version uint32 `json:"version"`
	Before  uint32 `json:"before"`
	Ended   uint32 `json:"ended,omitempty"` // version whose staged rollout this command ended
	Size    uint64 `json:"size"`            // ledger size after the change
}

func newRulesActivateCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "activate [VERSION|FILE]",
		Short: "Activate a published rule set on every node",
		Long: `Activates a published rule set on every node at once. Select the set by its version number or by the
file that you published. The default is the newest set. To roll a set out gradually, use "risknet
rules stage".

As a safeguard, each node compares the new set with the previous set for one day. If the new set
stops too many extra payments (by default, more than 1% of all payments), the node rolls back the
offending rules to their previous version (see "risknet rules brake").

If you expect the new set to stop more payments than that, raise the limit with --may-stop. To
change the limit later, activate the same version again with --may-stop. This flag requires network
protocol 8 or later.`,
		Example: "  risknet rules activate 2 --yes\n  risknet rules activate rules.yaml --yes\n  risknet rules activate 2 --may-stop 3%",
		Args:    cobra.MaximumNArgs(1),
	}
	yes := cmd.Flags().Bool("yes", false, "do not ask for confirmation")
	stopLimit := addStopLimitFlag(cmd)
	addTrialFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return cli.WithAuthor(cmd, func(c *client.Client, signer *client.Author) error {
			sets, err := c.RuleSets(cmd.Context())
			if err != nil {
				return err
			}
			version, err := chooseVersion(sets, args)
			if err != nil {
				return err
			}
			request := usecase.ActivateRules{Version: version, AcceptedLosses: acceptedLosses(cmd)}
			if cmd.Flags().Changed("may-stop") {
				request.StopLimitPPM = uint32(*stopLimit)
			}
			plan, err := request.Plan(cmd.Context(), c)
			if err != nil {
				return err
			}
			return changeStage(cmd, c, signer, plan, *yes)
		})
	}
	return cmd
}

// previewRules shows the effect of the set that comes into force: its warnings, its differences from
// the active set, and a trial on the last day's payments. It returns the trial.
func previewRules(
	cmd *cobra.Command, c *client.Client, signer *client.Author, plan *usecase.RulesPlan, version uint32,
) *client.DraftTrial {
	if program, err := rules.Compile(plan.Source); err == nil {
		noteWarnings(cmd, cli.Tr("rule set %d", version), warningsOf(program))
		for _, warning := range explain.RulesOffWarnings(plan.Before.RuleSetsResponse, plan.Before.Network.Protocol, version, program.Rules()) {
			cli.Note(cmd, "warning: %s", warning)
		}
	}
	noteRuleChanges(cmd, c, plan.Before.Active, plan.Source)
	shared.NoteWarnings(cmd, plan.Warnings)
	trial := tryRulesOnLastDay(cmd, plan.Source)
	signer.AttachTrial(trial)
	shared.NoteWarnings(cmd, usecase.RulesTrialWarnings(trial, plan.StopLimitPPM, plan.Before.Active))
	return trial
}

// chooseVersion returns the rule set version that the argument selects. The argument is either a
// version number or a file that was published earlier. Without an argument, chooseVersion returns
// the newest version.
func chooseVersion(sets *apiv1.RuleSetsResponse, args []string) (version uint32, err error) {
	var hash string
	if len(args) > 0 {
		if n, err := strconv.ParseUint(args[0], 10, 32); err == nil {
			if !slices.ContainsFunc(sets.RuleSets, func(set *apiv1.RuleSet) bool { return set.Version == uint32(n) }) {
				return 0, problem.Errorf("version: there is no rule set %d; to list the rule sets, run risknet rules history", n)
			}
			return uint32(n), nil
		}
		source, err := shared.RuleSource(args[0])
		if errors.Is(err, fs.ErrNotExist) {
			return 0, problem.Errorf("version: %q is neither the number of a rule set nor a file; to list the rule sets, run risknet rules history", args[0])
		}
		if err != nil {
			return 0, err
		}
		hash = string(client.RuleSetHash(source))
	}
	for _, set := range sets.RuleSets {
		if hash == "" || string(set.Hash) == hash {
			version = max(version, set.Version)
		}
	}
	if version == 0 {
		return 0, problem.Errorf("version: no matching rule set has been published; run risknet rules publish first")
	}
	return version, nil
}

// verifyKeysToActivate returns an error if the user has too few keys to activate a new rule set, or if it
// would reopen a limit.
// Call it before publishing, or the set would be published and then fail to activate.
func verifyKeysToActivate(cmd *cobra.Command, c *client.Client, signer *client.Author, ruleSetText []byte) error {
	state, err := usecase.ReadRulesState(cmd.Context(), c)
	if err != nil {
		return err
	}
	if err := state.RefuseLosses(cmd.Context(), c, ruleSetText, acceptedLosses(cmd)); err != nil || cli.WritesDraft(cmd) {
		return err
	}
	return state.VerifyKeysToActivate(signer, ruleSetText)
}

// confirmRules asks the question, unless yes is true. It fails if another operator has changed the
// active or staged set while the prompt was open.
func confirmRules(cmd *cobra.Command, c *client.Client, plan *usecase.RulesPlan, yes bool, question []i18n.Text) error {
	if yes {
		return nil
	}
	if err := cli.Confirm(cmd, false, "%s", joinSentences(question)); err != nil {
		return err
	}
	current, err := usecase.ReadRulesState(cmd.Context(), c)
	if err != nil {
		return err
	}
	return current.VerifySeen(plan.Before.Fingerprint())
}

func joinSentences(sentences []i18n.Text) i18n.Text {
	joined := sentences[0]
	for _, sentence := range sentences[1:] {
		joined = i18n.Pair("%s %s", "%s%s", joined, sentence)
	}
	return joined
}

// addStopLimitFlag adds --may-stop, which sets a rule set's stop limit.
func addStopLimitFlag(cmd *cobra.Command) *cli.Percentage {
	limit := cli.Percentage(risk.DefaultStopLimit)
	cmd.Flags().Var(&limit, "may-stop", "share of all payments that the new set may stop in addition to those that the previous set stops; above 1%, several people at the hub must sign")
	return &limit
}

// stopLimitSentence compares the stop limit with the result of a trial on past payments.
func stopLimitSentence(plan *usecase.RulesPlan, trial *client.DraftTrial) i18n.Text {
	limit, active := explain.FormatMillionths(plan.StopLimitPPM), plan.Before.Active
	if trial.Stopped == nil {
		return i18n.Textf("It may stop an extra %s of all payments, compared with rule set %d; no trial result is available.", limit, active)
	}
	return i18n.Textf("It may stop an extra %s of all payments, compared with rule set %d; in the trial it stopped %s.",
		limit, active, usecase.FormatTrialShare(*trial.Stopped))
}
