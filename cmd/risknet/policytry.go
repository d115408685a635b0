package main

import (
	"io"
	"time"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/explain"
	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/risk"
)

func newPolicyTryCommand() *cobra.Command {
	cmd := &cobra.Command{Use: "try FILE", Short: "Show which past payments a policy would have stopped",
		Long: `Repeats the checks that your nodes have stored, and weighs their listings under the policy in FILE.
The trial uses the rules in force. It shows which allowed payments the policy would have stopped,
and which stopped payments it would have allowed. It also shows how these payments ended, if you
have recorded that (risknet decision outcome).

Listings count as they were when a payment was checked. If a listing or the precision of its
reporter has changed too much since then, the result for the payment is not known.

With a profile of the hub, the command asks a node of each member, as rules try does.

JSON: the same as for "risknet rules try". The field "unknown" counts the payments without a result.`,
		Example: "  risknet policy show > policy.yaml\n  risknet policy try policy.yaml\n  risknet policy try policy.yaml --since 7d -o json", Args: cobra.ExactArgs(1)}
	since := cmd.Flags().String("since", "24h", "only payments from this `time` on: 10:00, 2h for two hours ago, 2026-12-31 or 2026-12-31 10:00")
	until := cmd.Flags().String("until", "", "only before this `time`; a date includes that whole day")
	within := cmd.Flags().Duration("within", 10*time.Minute, "how long a node may work on it, up to 10m; the newest payments come first")
	examples := cmd.Flags().Uint32("examples", 5, "show up to this number of payments that would be stopped, at most 100")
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
		return withNode(cmd, func(c *client.Client) error {
			active, err := c.Policy(cmd.Context())
			if err != nil {
				return err
			}
			notePolicy(cmd, active, policy)
			result, err := c.AskTrial(cmd.Context(), req)
			if err != nil {
				return err
			}
			out := newTrialJSON(result)
			return emit(cmd, out, func(w io.Writer) { out.print(w) })
		})
	}
	return cmd
}

// previewPolicy calculates which of the last day's payments would have been stopped under policy.
func previewPolicy(cmd *cobra.Command, policy *risk.Policy) *client.DraftTrial {
	return runTrialOnLastDay(cmd, explain.PolicyHash(policy), &apiv1.TryRulesRequest{Policy: policy.Encode()})
}
