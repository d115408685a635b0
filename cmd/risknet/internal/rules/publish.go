package rules

import (
	"cmp"
	"context"
	"io"
	"slices"
	"time"

	"github.com/spf13/cobra"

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

type publicationJSON struct {
	Version  uint32        `json:"version"`
	State    string        `json:"state"`
	Hash     string        `json:"hash"`
	Rules    int           `json:"rules"`
	Warnings []warningJSON `json:"warnings"`
	Summary  []string      `json:"summary"` // differences from the active set
	Trial    string        `json:"trial,omitempty"`
}

func newRulesPublishCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "publish FILE",
		Short: "Upload a rule set to the network, without activating it",
		Long: `Uploads a rule set to the network, where it gets a version number. The set has no effect until you
activate it with --activate or "risknet rules activate". It then replaces all previous rules. To
keep the current rules and add more, use "risknet rules add".

Before it asks for confirmation, the command shows how the set differs from the active set, and how
many payments of the last 24 hours it would have stopped.

Pass "starter" as FILE to publish the rule set that comes with risknet.

With --only-here, FILE becomes your institution's own rule set, and is in force on all your nodes at
once. It can only add to the network's decision, and no part of it reaches the ledger or the hub.`,
		Example: "  risknet rules publish rules.yaml --yes\n  risknet rules publish starter --activate --yes\n  risknet rules publish --only-here own.yaml",
		Args:    cobra.ExactArgs(1),
	}
	yes := cmd.Flags().Bool("yes", false, "do not ask for confirmation")
	activate := cmd.Flags().Bool("activate", false, "activate the rule set after publishing it")
	addTrialFlag(cmd)
	addOwnStopLimitFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		stopLimit := stopLimitOf(cmd)
		if stopLimit != 0 && !*activate {
			return cli.Usagef("may-stop: needs --only-here or --activate, because the limit applies when a set becomes active")
		}
		if err := validateDraftFlag(cmd, *activate); err != nil {
			return err
		}
		program, source, err := compileFile(cmd, args[0])
		if err != nil {
			return err
		}
		out := publicationJSON{
			State:    "published",
			Hash:     program.Hash().String(),
			Rules:    len(program.Rules()),
			Warnings: warningsOf(program),
		}
		noteWarnings(cmd, args[0], out.Warnings)
		state, summary := noteChangesFromActive(cmd, source)
		out.Summary = summary
		if *activate && state != nil && state.IsActiveText(source) {
			return keepActiveSet(cmd, state, &out, stopLimit, *yes)
		}
		trial := tryRulesOnLastDay(cmd, source)
		out.Trial = trial.Text
		if *activate && state != nil {
			shared.NoteWarnings(cmd, usecase.RulesTrialWarnings(trial, cmp.Or(stopLimit, risk.DefaultStopLimit), state.Active))
		}
		set := i18n.Textf("{rule set}%q with %s", program.Name(), i18n.Count(out.Rules, "rule"))
		if err := confirmRulesPublication(cmd, *yes, *activate, set); err != nil {
			return err
		}
		return cli.WithAuthor(cmd, func(c *client.Client, signer *client.Author) error {
			signer.AttachTrial(trial)
			if *activate {
				if err := verifyKeysToActivate(cmd, c, signer, source); err != nil {
					return err
				}
			}
			if out.Version, err = publishRuleSet(cmd, c, signer, source); err != nil {
				return err
			}
			if *activate {
				if err := activateRuleSet(cmd, c, signer, out.Version, stopLimit); err != nil {
					return err
				}
				out.State = "active"
			}
			return cli.Emit(cmd, out, out.print)
		})
	}
	return cmd
}

func activateRuleSet(cmd *cobra.Command, c *client.Client, signer *client.Author, version, stopLimitPPM uint32) error {
	plan, err := usecase.ActivateRules{Version: version, StopLimitPPM: stopLimitPPM, AcceptedLosses: acceptedLosses(cmd)}.Plan(cmd.Context(), c)
	if err == nil {
		_, err = plan.Apply(cmd.Context(), signer)
	}
	return err
}

// keepActiveSet answers a repeated publication of the active text. A new version would become the target of the next
// rollback, so only a changed stop limit is sent.
func keepActiveSet(cmd *cobra.Command, state *usecase.RulesState, out *publicationJSON, stopLimitPPM uint32, yes bool) error {
	out.Version, out.State = state.Active, "active"
	if stopLimitPPM == 0 || stopLimitPPM == state.MayStop {
		cli.Note(cmd, "an identical rule set is already active, so nothing was published")
		return cli.Emit(cmd, out, out.print)
	}
	if err := cli.Confirm(cmd, yes, "Let rule set %d stop an extra %s of all payments?", state.Active, explain.FormatMillionths(stopLimitPPM)); err != nil {
		return err
	}
	return cli.WithAuthor(cmd, func(c *client.Client, signer *client.Author) error {
		if err := activateRuleSet(cmd, c, signer, state.Active, stopLimitPPM); err != nil {
			return err
		}
		return cli.Emit(cmd, out, out.print)
	})
}

// validateDraftFlag rejects --draft without --activate. A draft collects a second signature, and
// only activation needs one.
func validateDraftFlag(cmd *cobra.Command, activate bool) error {
	if cli.WritesDraft(cmd) && !activate {
		return cli.Usagef("draft: publishing needs only one signature, so no draft is needed; omit --draft, or add --activate to draft the activation")
	}
	return nil
}

// confirmRulesPublication asks whether to publish a set, and says whether it will also be activated.
func confirmRulesPublication(cmd *cobra.Command, yes, activate bool, set i18n.Text) error {
	switch {
	case !activate:
		return cli.Confirm(cmd, yes, "Publish %s to the whole network?", set)
	case cli.WritesDraft(cmd):
		return cli.Confirm(cmd, yes, "Publish %s to the whole network, and draft the command that activates it?", set)
	}
	return cli.Confirm(cmd, yes, "Publish %s to the whole network, and activate it immediately?", set)
}

// publishRuleSet publishes a set immediately, even with --draft. Only the activation goes into the
// draft, and a set must be published before it can be activated.
func publishRuleSet(cmd *cobra.Command, c *client.Client, signer *client.Author, source []byte) (uint32, error) {
	// WithoutDraft returns a signer that sends the command instead of drafting it.
	version, err := c.PublishRules(cmd.Context(), signer.WithoutDraft(), source)
	if err == nil && cli.WritesDraft(cmd) {
		cli.Note(cmd, "rule set %d is published, but not in force yet", version)
	}
	return version, err
}

func (p publicationJSON) print(w io.Writer) {
	state := cli.Glossed(p.State, ruleSetStatesInChinese[p.State])
	cli.Printf(w, "rule set %d is %s (%s)\n", p.Version, state, i18n.Count(p.Rules, "rule"))
}

// activeRulesTimeout limits how long the command waits to read the active rule set before it shows
// the prompt.
const activeRulesTimeout = 10 * time.Second

// noteChangesFromActive prints how source differs from the active set. It returns the rule sets
// and the differences, or nil and no differences if no node answers.
func noteChangesFromActive(cmd *cobra.Command, source []byte) (state *usecase.RulesState, summary []string) {
	c, err := cli.Dial(cmd)
	if err != nil {
		return nil, []string{}
	}
	defer c.Close()
	ctx, cancel := context.WithTimeout(cmd.Context(), activeRulesTimeout)
	defer cancel()
	state, err = usecase.ReadRulesState(ctx, c)
	if err != nil {
		cli.Note(cmd, "failed to read the active rule set, so rules that would be removed are not shown: %v", err)
		return nil, []string{}
	}
	shared.NoteWarnings(cmd, state.RollbackWarnings(source))
	return state, noteRuleChanges(cmd, c, state.Active, source)
}

type mergedRulesJSON struct {
	publicationJSON
	Before   uint32   `json:"before"` // version that the rules were added to
	Added    []string `json:"added"`
	Replaced []string `json:"replaced"`
	Counters []string `json:"counters,omitempty"` // those that are new or changed
	Source   string   `json:"source,omitempty"`   // full text of the new set; only with --dry-run
}

func newRulesAddCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "add FILE | --only-here --id NAME --when CONDITION --advice ADVICE --reason TEXT",
		Short: "Add rules to the active rule set, and show what they would have stopped",
		Long: `Copies the active rule set, adds the rules in FILE, and publishes the result as a new version. The
new version has no effect until you activate it with --activate or "risknet rules activate".

FILE can contain one rule, a list of rules or a whole rule set. Pass - to read standard input. A
rule in FILE replaces an existing rule with the same id. The settings name, utc_offset and on_error
are always copied from the active set.

Before it asks for confirmation, the command shows how the new set would have affected the payments
of the last 24 hours.

With --only-here, the rules join your institution's own rule set, and are active on all your nodes at
once. Instead of FILE, you can describe one rule with --id, --when, --advice and --reason. A reason
in one language is enough, and the default phases are pre and in. With --dry-run, you see the trial
and change nothing.`,
		Example: "  risknet rules add --only-here --id card-velocity --when 'card.count_10m >= 3' --advice deny --reason 'Too many payments.'\n" +
			"  risknet rules add one-rule.yaml --dry-run > rules.yaml\n  risknet rules add one-rule.yaml --activate --yes",
		Args: validateAddArguments,
	}
	addOwnRuleFlags(cmd)
	yes := cmd.Flags().Bool("yes", false, "do not ask for confirmation")
	activate := cmd.Flags().Bool("activate", false, "activate the rule set after publishing it")
	addTrialFlag(cmd)
	dryRun := cmd.Flags().Bool("dry-run", false, "print the combined rule set without publishing it")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if err := validateDraftFlag(cmd, *activate || *dryRun); err != nil {
			return err
		}
		addition, err := readRulesToAdd(cmd, args[0])
		if err != nil {
			return err
		}
		out, err := mergeWithActive(cmd, args[0], addition)
		if err != nil {
			return err
		}
		source := []byte(out.Source)
		if *dryRun {
			return cli.Emit(cmd, out, func(w io.Writer) { _, _ = w.Write(source) })
		}
		out.Source = ""
		if len(out.Added)+len(out.Replaced)+len(out.Counters) == 0 {
			out.Version, out.State = out.Before, "active"
			return cli.Emit(cmd, out, func(w io.Writer) {
				cli.Printf(w, "rule set %d already contains these rules\n", out.Before)
			})
		}
		trial := tryRulesOnLastDay(cmd, source)
		out.Trial = trial.Text
		if *activate {
			shared.NoteWarnings(cmd, usecase.RulesTrialWarnings(trial, risk.DefaultStopLimit, out.Before))
		}
		set := i18n.Textf("the combined set with %s", i18n.Count(out.Rules, "rule"))
		if err := confirmRulesPublication(cmd, *yes, *activate, set); err != nil {
			return err
		}
		if err := publishMerged(cmd, &out, source, *activate, trial); err != nil {
			return err
		}
		return cli.Emit(cmd, out, out.print)
	}
	return cmd
}

func readRulesToAdd(cmd *cobra.Command, path string) ([]byte, error) {
	if path != "-" {
		return shared.RuleSource(path)
	}
	return io.ReadAll(io.LimitReader(cmd.InOrStdin(), risk.MaxRuleSetBytes+1))
}

// mergeWithActive adds rules to the active set. It prints the changes and any new warnings.
func mergeWithActive(cmd *cobra.Command, path string, addition []byte) (mergedRulesJSON, error) {
	out := mergedRulesJSON{
		publicationJSON: publicationJSON{State: "merged", Warnings: []warningJSON{}, Summary: []string{}},
		Added:           []string{},
		Replaced:        []string{},
	}
	c, err := cli.Dial(cmd)
	if err != nil {
		return out, err
	}
	defer c.Close()
	state, err := usecase.ReadRulesState(cmd.Context(), c)
	if err != nil {
		return out, err
	}
	out.Before = state.Active
	if out.Before == 0 {
		return out, problem.Errorf("rules: cannot add rules because no set is in force; publish a complete set with risknet rules publish --activate")
	}
	current, err := c.RuleSource(cmd.Context(), out.Before)
	if err != nil {
		return out, err
	}
	merged, err := rules.Merge(current, addition)
	if err != nil {
		return out, shared.NoteRuleProblems(cmd, err, path)
	}
	before, err := rules.Compile(current)
	if err != nil {
		return out, err
	}
	after, err := rules.Compile(merged.Source)
	if err != nil {
		return out, err
	}
	out.Source = string(merged.Source)
	out.Hash = after.Hash().String()
	out.Rules = len(after.Rules())
	out.Added = append(out.Added, merged.Added...)
	out.Replaced, out.Counters = append(out.Replaced, merged.Replaced...), merged.Counters
	oldWarnings := before.Warnings()
	for _, warning := range after.Warnings() {
		if !slices.ContainsFunc(oldWarnings, func(o rules.Warning) bool {
			return o.Rule == warning.Rule && o.Text == warning.Text
		}) {
			out.Warnings = append(out.Warnings, newWarningJSON(warning))
			cli.Note(cmd, "warning: %s", warning)
		}
	}
	if len(out.Replaced) > 0 {
		cli.Note(cmd, "%s in the active set would be replaced: %s",
			i18n.Count(len(out.Replaced), "rule"), explain.RuleList(out.Replaced))
	}
	shared.NoteWarnings(cmd, state.RollbackWarnings(merged.Source))
	out.Summary = noteRuleChanges(cmd, c, out.Before, merged.Source)
	return out, nil
}

// publishMerged publishes the merged set. It fails if the active set changed since the merge,
// because that change would be lost.
func publishMerged(cmd *cobra.Command, out *mergedRulesJSON, source []byte, activate bool, trial *client.DraftTrial) error {
	return cli.WithAuthor(cmd, func(c *client.Client, signer *client.Author) error {
		signer.AttachTrial(trial)
		sets, err := c.RuleSets(cmd.Context())
		if err != nil {
			return err
		}
		if sets.Active != out.Before {
			return problem.Errorf("rules: rule set %d replaced rule set %d while this command was running, so nothing was sent; run the command again to add your rules to the new set",
				sets.Active, out.Before)
		}
		if activate {
			if err := verifyKeysToActivate(cmd, c, signer, source); err != nil {
				return err
			}
		}
		if out.Version, err = publishRuleSet(cmd, c, signer, source); err != nil {
			return err
		}
		out.State = "published"
		if activate {
			if err := c.ReplaceRules(cmd.Context(), signer, out.Version, out.Before); err != nil {
				return err
			}
			out.State = "active"
		}
		return nil
	})
}
