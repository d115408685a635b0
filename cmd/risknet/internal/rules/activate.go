package rules

import (
	"crypto/sha256"
	"errors"
	"io"
	"io/fs"
	"slices"
	"strconv"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/explain"
	"github.com/risknet/risknet/internal/problem"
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
		Short: "Put a published rule set in force on every node",
		Long: `Puts a published rule set in force on every node at once. Select the set by its version number or by
the file that you published. The default is the newest set. To roll a set out gradually, use
"risknet rules stage".

As a safeguard, each node compares the new set with the previous set for one day. If the new set
stops too many extra payments (by default, more than 1% of all payments), the node reverts the
offending rules to their previous version (see "risknet rules brake").

If you expect the new set to stop more payments than that, raise the limit with --may-stop. To
change the limit later, activate the same version again with --may-stop. This flag needs network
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
			if *stopLimit != cli.Percentage(risk.DefaultStopLimit) || version == sets.Active && cmd.Flags().Changed("may-stop") {
				params := &risk.SetRulesStage{
					Version:      version,
					Stage:        risk.RulesEverywhere,
					StopLimitPPM: uint32(*stopLimit),
				}
				return changeRulesStage(cmd, c, signer, sets, params, *yes)
			}
			trial := previewRules(cmd, c, signer, sets, version, *stopLimit)
			question := cli.Tr("Put rule set %d in force on every node, in place of %d?%s%s",
				version, sets.Active, endedRolloutWarning(sets, version), stopLimitText(*stopLimit, sets.Active, trial))
			if err := confirmRules(cmd, c, sets, *yes, question); err != nil {
				return err
			}
			receipt, err := client.ActivateRules(cmd.Context(), signer, version)
			if err != nil {
				return err
			}
			if current, err := c.RuleSets(cmd.Context()); err == nil && current.Active == version {
				noteRulesOff(cmd, current)
			}
			out := activationJSON{
				Version: version,
				Before:  sets.Active,
				Ended:   endedRolloutVersion(sets, version),
				Size:    receipt.Leaf + 1,
			}
			return cli.Emit(cmd, out, func(w io.Writer) {
				cli.Printf(w, "rule set %d is in force\n", version)
				printEndedRollout(w, out.Ended)
			})
		})
	}
	return cmd
}

// previewRules shows the effect of a published rule set: its warnings, its differences from the
// active set, and a trial on the last day's payments. It returns the trial, or nil if the set
// cannot be read.
func previewRules(
	cmd *cobra.Command, c *client.Client, signer *client.Author,
	sets *apiv1.RuleSetsResponse, version uint32, stopLimit cli.Percentage,
) *client.DraftTrial {
	source, err := c.RuleSource(cmd.Context(), version)
	if err != nil {
		return nil
	}
	if program, err := rules.Compile(source); err == nil {
		noteWarnings(cmd, cli.Tr("rule set %d", version), warningsOf(program))
		for _, warning := range explain.ReenabledRuleWarnings(sets, version, program.Rules()) {
			cli.Note(cmd, "warning: %s", warning)
		}
	}
	noteRuleChanges(cmd, c, sets.Active, source)
	trial := tryRulesOnLastDay(cmd, source)
	signer.AttachTrial(trial)
	warnAboveStopLimit(cmd, stopLimit, sets.Active, trial)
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
		sum := sha256.Sum256(source)
		hash = string(sum[:])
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

// verifyKeysToActivate returns an error if the user has too few keys to activate a new rule set.
// Call it before publishing, or the set would be published and then fail to activate.
func verifyKeysToActivate(cmd *cobra.Command, c *client.Client, signer *client.Author, ruleSetText []byte) error {
	if cli.WritesDraft(cmd) {
		return nil
	}
	network, err := c.Network(cmd.Context())
	if err != nil {
		return err
	}
	keyCount := len(signer.KeyIDs())
	if network.Protocol < firstProtocolWithApproval || keyCount >= int(network.Threshold) {
		return nil
	}
	sets, err := c.RuleSets(cmd.Context())
	if err != nil || explain.WasInForce(sets, ruleSetText) {
		return err
	}
	return problem.Errorf("activate: a new rule set must be signed with %d hub keys, but you are using only %d; nothing was published. Add --draft FILE so that another key holder can sign",
		network.Threshold, keyCount)
}

// confirmRules asks the user to confirm a change to the active or staged rule set, unless yes is
// true. It then rereads both sets, and fails if another operator changed one of them while the
// prompt was open.
func confirmRules(cmd *cobra.Command, c *client.Client, shown *apiv1.RuleSetsResponse, yes bool, question string) error {
	if yes {
		return nil
	}
	if err := cli.Confirm(cmd, false, "%s", question); err != nil {
		return err
	}
	current, err := c.RuleSets(cmd.Context())
	if err != nil {
		return err
	}
	// MayStop caps the extra share of payments that a new set may stop.
	if current.Active != shown.Active || current.ActiveSinceMs != shown.ActiveSinceMs ||
		current.MayStop != shown.MayStop || !proto.Equal(current.Staged, shown.Staged) {
		return problem.Errorf("rules: the active or staged rule set changed while the prompt was open, so nothing was sent; see risknet rules history, then run the command again")
	}
	return nil
}

// firstProtocolWithStages is the first protocol version that supports staged rollouts and a
// configurable stop limit. The stop limit is the share of all payments that a new rule set may stop
// in addition to those that the previous set stops.
const firstProtocolWithStages = 8

// addStopLimitFlag adds --may-stop, which sets a rule set's stop limit.
func addStopLimitFlag(cmd *cobra.Command) *cli.Percentage {
	limit := cli.Percentage(risk.DefaultStopLimit)
	cmd.Flags().Var(&limit, "may-stop", "share of all payments that the new set may stop in addition to those that the previous set stops; above 1%, several people at the hub must sign")
	return &limit
}

// stopLimitText returns a sentence for the activation prompt. It compares the stop limit with the
// result of a trial on past payments.
func stopLimitText(stopLimit cli.Percentage, previousVersion uint32, trial *client.DraftTrial) string {
	if previousVersion == 0 {
		return ""
	}
	trialText := cli.Tr("no trial result is available")
	if trial != nil && trial.Stopped != nil {
		trialText = cli.Tr("in the trial it stopped %s", formatRoundedPercent(*trial.Stopped))
	}
	return cli.Tr(" It may stop an extra %s of all payments, compared with rule set %d; %s.",
		&stopLimit, previousVersion, trialText)
}

// formatRoundedPercent formats millionths as a percentage. One decimal is enough, because a trial
// is only a sample.
func formatRoundedPercent(millionths uint32) string {
	return strconv.FormatFloat(float64(millionths)/10_000, 'f', 1, 64) + "%"
}

// warnAboveStopLimit warns if a rule set exceeded its stop limit in the trial. If the set were
// activated, nodes would revert the rules that stop too many payments.
func warnAboveStopLimit(cmd *cobra.Command, stopLimit cli.Percentage, previousVersion uint32, trial *client.DraftTrial) {
	if previousVersion == 0 || trial.Stopped == nil || *trial.Stopped <= uint32(stopLimit) {
		return
	}
	cli.Note(cmd, "warning: in the trial, the new set stopped an extra %s of all payments compared with rule set %d, but the limit is %s. Once the set is in force, each node would revert the rules that stop too many. If this increase is intended, raise the limit with --may-stop",
		formatRoundedPercent(*trial.Stopped), previousVersion, &stopLimit)
}
