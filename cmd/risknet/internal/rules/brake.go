package rules

import (
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/i18n"
)

// brakeJSON is the state of a node's brake, a safeguard against faulty rules. For a day after a
// rule set is activated, each node counts the payers that the new set stops but the previous set
// would not. If there are too many, the brake reverts the responsible rules to their previous
// version.
type brakeJSON struct {
	RulesVersion  uint32           `json:"rules_version"`
	State         string           `json:"state"`
	Since         string           `json:"since,omitempty"`
	Until         string           `json:"until,omitempty"`
	FormerVersion uint32           `json:"former_version,omitempty"`
	MayStop       float64          `json:"may_stop,omitempty"` // allowed increase in stopped payments, in percent
	Payments      uint64           `json:"payments"`
	Stopped       uint64           `json:"stopped"`
	NoKnownPayers bool             `json:"no_payers,omitempty"`
	Rules         []brakeRuleJSON  `json:"rules"`
	OtherNodes    []brakedNodeJSON `json:"other_nodes"`
}

type brakeRuleJSON struct {
	Rule        string `json:"rule"`
	Stopped     uint64 `json:"stopped"`
	BrakedSince string `json:"braked_since,omitempty"`
}

type brakedNodeJSON struct {
	Node  string   `json:"node"`
	Rules []string `json:"rules"`
	Since string   `json:"since"`
}

func newRulesBrakeCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "brake [off|on]",
		Short: "Show which rules your node has rolled back because they stopped too many payments",
		Long: `The brake (automatic rollback) protects you from a faulty rule set. For one day after a new set is
activated, each node counts the payers that the new set stops but the previous set would have
allowed. If there are too many, the node rolls back the rules that stop them to their previous
version. The other new rules still apply.

Without an argument, the command shows whether your node is monitoring the set and until when, the
counts so far, and the rules that were rolled back.

Pass "off" to turn off the brake for the current set on all your institution's nodes. They then
apply every rule as published, however many payments it stops. Pass "on" to turn the brake back on.

JSON: {"rules_version","state","since","until","former_version","may_stop","payments","stopped",
"rules":[{"rule","stopped","braked_since"}],"other_nodes":[{"node","rules","since"}]}.
  state      watching, off, over (the first day has passed) or idle (no set to compare with)
  may_stop   the extra share of all payments that the new set may stop, in percent
  stopped    the number of different payers that only the new set stops`,
		Example:   "  risknet rules brake\n  risknet rules brake off --yes",
		Args:      cobra.MaximumNArgs(1),
		ValidArgs: []string{"off", "on"},
	}
	yes := cmd.Flags().Bool("yes", false, "do not ask for confirmation")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		for _, arg := range args {
			if err := validateBrakeArgument(arg); err != nil {
				return err
			}
		}
		return cli.WithNode(cmd, func(c *client.Client) error {
			status, err := c.Brake(cmd.Context())
			if err != nil {
				return err
			}
			if len(args) == 1 {
				if status, err = switchBrake(cmd, c, status, args[0] == "off", *yes); err != nil {
					return err
				}
			}
			out := newBrakeJSON(status)
			return cli.Emit(cmd, out, out.print)
		})
	}
	return cmd
}

func validateBrakeArgument(arg string) error {
	if arg != "off" && arg != "on" {
		return cli.Usagef("brake: unknown argument %q; use off or on, or omit the argument to see the state", arg)
	}
	return nil
}

func switchBrake(cmd *cobra.Command, c *client.Client, status *apiv1.BrakeStatus, off, yes bool) (*apiv1.BrakeStatus, error) {
	question := cli.Tr("Turn the brake back on for rule set %d on all your institution's nodes?", status.RulesVersion)
	if off {
		question = cli.Tr("Apply all rules of rule set %d at all your nodes, however many payments they stop?", status.RulesVersion)
	}
	if err := cli.Confirm(cmd, yes, "%s", question); err != nil {
		return nil, err
	}
	return c.SwitchBrake(cmd.Context(), status.RulesVersion, off)
}

func newBrakeJSON(status *apiv1.BrakeStatus) *brakeJSON {
	out := &brakeJSON{
		RulesVersion:  status.RulesVersion,
		State:         status.State,
		Since:         cli.TimeText(status.SinceMs),
		Until:         cli.TimeText(status.UntilMs),
		FormerVersion: status.FormerVersion,
		MayStop:       float64(status.MayStop) / 10_000,
		Payments:      status.Payments,
		Stopped:       status.Stopped,
		NoKnownPayers: status.NoPayers,
		Rules:         []brakeRuleJSON{},
		OtherNodes:    []brakedNodeJSON{},
	}
	for _, r := range status.Rules {
		out.Rules = append(out.Rules, brakeRuleJSON{r.Rule, r.Stopped, cli.TimeText(r.BrakedAtMs)})
	}
	for _, n := range status.OtherNodes {
		out.OtherNodes = append(out.OtherNodes, brakedNodeJSON{n.Node, n.Rules, cli.TimeText(n.AtMs)})
	}
	return out
}

func (brake *brakeJSON) print(w io.Writer) {
	if brake.RulesVersion == 0 {
		fmt.Fprintln(w, cli.Tr("no rule set is in force"))
		return
	}
	switch brake.State {
	case "watching":
		cli.Printf(w, "rule set %d is monitored until %s: it may stop an extra %s%% of all payments, compared with rule set %d\n",
			brake.RulesVersion, brake.Until, strconv.FormatFloat(brake.MayStop, 'f', -1, 64), brake.FormerVersion)
	case "off":
		cli.Printf(w, "the brake is off for rule set %d: all its rules apply as published\n", brake.RulesVersion)
	case "over":
		cli.Printf(w, "rule set %d is no longer monitored, because its first day is over\n", brake.RulesVersion)
	default:
		cli.Printf(w, "rule set %d is not monitored. The brake does not apply to the first set, after a rollback, or before network protocol 5\n", brake.RulesVersion)
		return
	}
	if brake.NoKnownPayers {
		fmt.Fprintln(w, cli.Tr("this node has no known payers yet, so the brake has nothing to count; a payer becomes known after an allowed payment"))
	}
	cli.Printf(w, "this node has counted %s from known payers; payers stopped only by rule set %d: %s\n",
		i18n.Count(int(brake.Payments), "payment"), brake.RulesVersion, cli.FormatCount(brake.Stopped))
	brake.printRules(w, func(since string) string {
		return cli.Tr("rolled back to rule set %d at %s", brake.FormerVersion, since)
	})
	for _, n := range brake.OtherNodes {
		cli.Printf(w, "%s rolled back these rules to rule set %d at %s: %s\n",
			n.Node, brake.FormerVersion, n.Since, strings.Join(n.Rules, ", "))
	}
}

func (brake *brakeJSON) printRules(w io.Writer, describeBraked func(since string) string) {
	var rows []table.Row
	for _, r := range brake.Rules {
		status := cli.Tr("as published")
		if r.BrakedSince != "" {
			status = describeBraked(r.BrakedSince)
		}
		rows = append(rows, table.Row{r.Rule, cli.FormatCount(r.Stopped), status})
	}
	if len(rows) > 0 {
		cli.PrintTable(w, cli.Columns("rule", "payers stopped", "runs"), rows)
	}
}
