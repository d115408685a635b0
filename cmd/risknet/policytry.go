package main

import (
	"io"
	"time"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/explain"
	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/risk"
)

func newPolicyTryCommand() *cobra.Command {
	cmd := &cobra.Command{Use: "try FILE", Short: "Show which past payments a policy would have stopped",
		Long: `Repeats the past checks that your nodes have stored, using the policy in FILE and the rules in
force. The output shows which allowed payments the policy would have stopped, and which stopped
payments it would have allowed. If you have recorded their outcomes with "risknet decision outcome",
it also shows how many were fraud.

The trial uses each listing as it was when the payment was checked. If the original answer can no
longer be reproduced, the result for that payment is unknown. This can happen if a listing was
revised, or if the reporter's precision score has changed since then.

If you run this command as the hub, it asks one node of each member. Members send only approximate
counts.

JSON: the same as for "risknet rules try". The field "unknown" counts the payments without a result.`,
		Example: "  risknet policy show > policy.yaml\n  risknet policy try policy.yaml\n  risknet policy try policy.yaml --since 7d -o json", Args: cobra.ExactArgs(1)}
	since := cmd.Flags().String("since", "24h", "include only payments since this `time`, such as 10:00, 2h (two hours ago), 2026-12-31 or \"2026-12-31 10:00\"")
	until := cmd.Flags().String("until", "", "include only payments before this `time`; if you pass a date, that day is included")
	within := cmd.Flags().Duration("within", 10*time.Minute, "time limit for each node, at most 10m; if time runs out, the oldest payments are left out")
	examples := cmd.Flags().Uint32("examples", 5, "number of stopped payments to show as examples, at most 100")
	cmd.RunE = func(cmd *cobra.Command, args []string) (err error) {
		req := &apiv1.TryRulesRequest{Examples: *examples}
		if req.FromMs, req.ToMs, err = parseTrialPeriod(*since, *until, wallclock.Now()); err != nil {
			return err
		}
		if req.Seconds, err = parseWithinFlag(*within); err != nil {
			return err
		}
		policy, err := readPolicy(cmd, args[0])
		if err != nil {
			return err
		}
		req.Policy = policy.Encode()
		return cli.WithNode(cmd, func(c *client.Client) error {
			active, err := c.Policy(cmd.Context())
			if err != nil {
				return err
			}
			printPolicyChanges(cmd, active, policy)
			result, err := c.AskTrial(cmd.Context(), req)
			if err != nil {
				return err
			}
			out := newTrialJSON(result)
			return cli.Emit(cmd, out, func(w io.Writer) { out.print(w) })
		})
	}
	return cmd
}

// previewPolicy calculates which of the last day's payments would have been stopped under policy.
func previewPolicy(cmd *cobra.Command, policy *risk.Policy) *client.DraftTrial {
	return runTrialOnLastDay(cmd, explain.PolicyHash(policy), &apiv1.TryRulesRequest{Policy: policy.Encode()})
}
