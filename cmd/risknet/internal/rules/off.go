package rules

import (
	"io"
	"slices"
	"time"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/explain"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

type ruleOffJSON struct {
	Rule    string `json:"rule"`
	Version uint32 `json:"version"`
	Until   string `json:"until,omitempty"` // when the rule turns on again; empty if it is on
}

// maxOffHours limits how long a rule can be turned off.
const maxOffHours = int(risk.MaxRuleOffMillis / int64(time.Hour/time.Millisecond))

func newRulesOffCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "off ID",
		Short: "Turn off one rule for up to 24 hours",
		Long: `Turns off one rule of the rule set in force, on every node. The rule turns back on automatically
after 24 hours, or after the time that you set with --hours. Listings and all other rules still
apply. If a different rule set is put in force, all rules of that set are on.

With a single hub key, you can turn off each rule for one 24-hour period per week. Any further time
in that week requires as many signatures as activating a new rule set. This command needs network
protocol 5 or later.

Every member can see that the rule is off: in "risknet cluster status", "risknet rules history" and
"risknet audit tail", in each node's log, and in the metric risknet_rules_off.

With --here, your own rule set is published again with the rule in shadow, until you pass --end.

JSON: {"rule","version","until"}. "until" is omitted if the rule is on.`,
		Example: "  risknet rules off night-large --hours 6 --yes\n  risknet rules off night-large --end --yes",
		Args:    cobra.ExactArgs(1),
	}
	hours := cmd.Flags().Int("hours", maxOffHours, "number of `hours` to keep the rule off, from 1 to 24")
	turnOn := cmd.Flags().Bool("end", false, "turn the rule back on now")
	yes := cmd.Flags().Bool("yes", false, "do not ask for confirmation")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		switch {
		case *turnOn && cmd.Flags().Changed("hours"):
			return cli.Usagef("hours: cannot be used with --end; omit one of the two flags")
		case *hours < 1 || *hours > maxOffHours:
			return cli.Usagef("hours: must be 1 to %d; to turn off a rule for longer, publish a new rule set (risknet rules publish)", maxOffHours)
		}
		duration := time.Duration(*hours) * time.Hour
		if *turnOn {
			duration = 0
		}
		return switchRule(cmd, args[0], duration, *yes)
	}
	return cli.WithDraftFlag(cmd)
}

// switchRule turns a rule off for the given duration, or back on if the duration is zero.
func switchRule(cmd *cobra.Command, id string, duration time.Duration, yes bool) error {
	return cli.WithAuthor(cmd, func(c *client.Client, signer *client.Author) error {
		// Turning off rules was added in the same protocol version as two-person approval.
		err := cli.RequireProtocol(cmd, c, firstProtocolWithApproval, "publish a rule set without the rule")
		if err != nil {
			return err
		}
		sets, err := c.RuleSets(cmd.Context())
		if err != nil {
			return err
		}
		if sets.Active == 0 {
			return problem.Errorf("rules: no rule set is in force")
		}
		question := cli.Tr("Turn rule %s on again, on every node?", id)
		if duration > 0 {
			rule, err := explain.RuleInForce(cmd.Context(), c, sets.Active, id)
			if err != nil {
				return err
			}
			cli.Note(cmd, "{rules off}rule %s advises %s when %s",
				id, ruleAdviceText(rule.Advice.String()), cli.OneLine(rule.When))
			question = cli.Tr("Turn rule %s off for %s, on every node?", id, i18n.Count(int(duration.Hours()), "hour"))
		}
		if err := cli.Confirm(cmd, yes, "%s", question); err != nil {
			return err
		}
		if _, err := client.TurnRuleOff(cmd.Context(), signer, sets.Active, id, duration); err != nil {
			return err
		}
		if sets, err = c.RuleSets(cmd.Context()); err != nil {
			return err
		}
		out := ruleOffJSON{Rule: id, Version: sets.Active}
		if index := slices.IndexFunc(sets.Off, func(o *apiv1.RuleOff) bool { return o.Rule == id }); index >= 0 {
			out.Until = cli.TimeText(sets.Off[index].UntilMs)
		}
		return cli.Emit(cmd, out, func(w io.Writer) {
			if out.Until == "" {
				cli.Printf(w, "rule %s is on\n", id)
				return
			}
			cli.Printf(w, "rule %s is off until %s\n", id, out.Until)
		})
	})
}

// noteRulesOff prints the rules that are turned off in a newly activated set. Rules can still be
// off from an earlier period in which the set was active.
func noteRulesOff(cmd *cobra.Command, sets *apiv1.RuleSetsResponse) {
	for _, rule := range sets.Off {
		cli.Note(cmd, "rule %s of this set is off until %s; to turn it on: risknet rules off %s --end",
			rule.Rule, cli.TimeText(rule.UntilMs), rule.Rule)
	}
}
