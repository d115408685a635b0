package rules

import (
	"bytes"
	"errors"
	"io"
	"time"

	"github.com/spf13/cobra"
	"go.yaml.in/yaml/v3"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/risk"
)

func NewPolicyCommand() *cobra.Command {
	return cli.NewCommandGroup("policy", "Show or change the policy that determines how much nodes trust fraud reports",
		newPolicyShowCommand(),
		newPolicyTryCommand(),
		cli.WithDraftFlag(newPolicySetCommand()),
		newPolicyRollbackCommand(),
	)
}

func newPolicyShowCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "show",
		Short: "Print the active policy as YAML",
		Long: `Prints the active policy. The policy determines how much nodes trust the fraud reports about a
subject, and the strictest advice that these reports can lead to. Version 0 is the built-in policy.

To change the policy, save the output to a file, edit it, and pass it to "risknet policy set".`,
		Example: "  risknet policy show > policy.yaml",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return cli.WithNode(cmd, func(c *client.Client) error {
				policy, err := c.Policy(cmd.Context())
				if err != nil {
					return err
				}
				out := client.WritePolicy(policy)
				return cli.Emit(cmd, out, func(w io.Writer) { _ = yaml.NewEncoder(w).Encode(out) })
			})
		},
	}
}

type activatedPolicyJSON struct {
	Version uint32 `json:"version"`
	Size    uint64 `json:"size"`
}

func newPolicySetCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "set FILE",
		Short: "Activate a new policy on every node",
		Long: `Activates the policy in FILE on every node. The policy affects every check in the network, so the
command needs as many signatures from the hub's keys as the network requires for major changes.

Create FILE with "risknet policy show" and edit the settings, but leave the version as it is. If
someone else has changed the policy in the meantime, the command fails instead of overwriting that
change. It also fails if FILE changes no setting.

Before it asks for confirmation, the command shows the changes, and how they would have affected the
payments of the last 24 hours. To undo the change, use "risknet policy rollback".`,
		Example: "  risknet policy show > policy.yaml\n  risknet --profile hub.yaml policy set policy.yaml",
		Args:    cobra.ExactArgs(1),
	}
	yes := cmd.Flags().Bool("yes", false, "do not ask for confirmation")
	cmd.Flags().Bool("no-trial", false, "skip the trial run of the policy on the payments of the last 24 hours")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		policy, err := readPolicy(cmd, args[0])
		if err != nil {
			return err
		}
		return cli.WithAuthor(cmd, func(c *client.Client, signer *client.Author) error {
			active, err := c.Policy(cmd.Context())
			if err != nil {
				return err
			}
			if err := validatePolicy(active, policy, args[0]); err != nil {
				return err
			}
			printPolicyChanges(cmd, active, policy)
			signer.AttachTrial(previewPolicy(cmd, policy))
			err = cli.Confirm(cmd, *yes, "Policy %d will apply to every check in the network. Activate it?", policy.Version)
			if err != nil {
				return err
			}
			receipt, err := signer.Do(cmd.Context(), &risk.SetPolicy{Policy: *policy}, nil, nil)
			if err != nil {
				return err
			}
			out := activatedPolicyJSON{policy.Version, receipt.Leaf + 1}
			return cli.Emit(cmd, out, func(w io.Writer) { cli.Printf(w, "policy %d is in force\n", out.Version) })
		})
	}
	return cmd
}

// validatePolicy rejects a file that is not based on the active policy version. It also rejects a policy
// with unchanged settings. A rollback goes back only one version, so it would then have no effect.
func validatePolicy(active, next *risk.Policy, file string) error {
	switch {
	case len(explain.PolicyChanges(active, next)) == 0:
		return problem.Errorf("policy: there is nothing to do, because policy %d is in force and has the same settings", active.Version)
	case next.Version != active.Version+1:
		if file == "-" {
			file = "FILE"
		}
		return problem.Errorf("version: the file is based on policy %d, but policy %d is in force. Recreate the file with risknet policy show > %s, then reapply your changes",
			next.Version-1, active.Version, file)
	}
	return nil
}

// readPolicy reads a policy from a file and increments its version.
func readPolicy(cmd *cobra.Command, name string) (policy *risk.Policy, err error) {
	file, _, _, err := cli.OpenInput(cmd, name)
	if err != nil {
		return nil, problem.Errorf("%w, such as one from risknet policy show > policy.yaml", err)
	}
	policy, err = client.ReadPolicy(file)
	if err = errors.Join(err, file.Close()); err != nil {
		return nil, err
	}
	policy.Version++
	return policy, nil
}

// printPolicyChanges prints the differences between the active policy and next.
func printPolicyChanges(cmd *cobra.Command, active, next *risk.Policy) {
	changes := explain.PolicyChanges(active, next)
	if len(changes) == 0 {
		cli.Note(cmd, "the settings are the same as in policy %d, which is in force", active.Version)
		return
	}
	cli.Note(cmd, "compared with policy %d, which is in force:", active.Version)
	for _, change := range changes {
		cli.Note(cmd, "  %s", change)
	}
}

type policyRollbackJSON struct {
	Version           uint32 `json:"version"`
	RolledBackVersion uint32 `json:"taken_back"`
	RestoredVersion   uint32 `json:"like"`
	Size              uint64 `json:"size"` // ledger size after the change
}

func newPolicyRollbackCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "rollback",
		Short: "Roll back to the previous policy",
		Long: `Restores the settings of the previous policy on every node, under a new version number. A rollback
needs a signature from only one of the hub's keys, because these settings were already approved. It
works only if the current policy was set under network protocol 8 or later.

A second rollback in a row would undo the first, so the command refuses it unless you pass --from.
This keeps two operators who react to the same problem from restoring the faulty policy.

JSON: {"version","taken_back","like","size"}. "like" is the version whose settings were restored,
and "size" is the number of ledger entries after the change.`,
		Example: "  risknet policy rollback\n  risknet policy rollback --from 3 --yes",
		Args:    cobra.NoArgs,
	}
	from := cmd.Flags().Uint32("from", 0, "roll back only if this `version` is currently in force")
	yes := cmd.Flags().Bool("yes", false, "do not ask for confirmation")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return cli.WithAuthor(cmd, func(c *client.Client, signer *client.Author) error {
			active, previous, err := c.Policies(cmd.Context())
			if err != nil {
				return err
			}
			if err := validateRollback(active, previous, *from, cmd.Flags().Changed("from")); err != nil {
				return err
			}
			printPolicyChanges(cmd, active, &previous.Policy)
			err = cli.Confirm(cmd, *yes, "Roll back from policy %d to policy %d on every node?",
				active.Version, previous.Policy.Version)
			if err != nil {
				return err
			}
			receipt, err := signer.Do(cmd.Context(), &risk.RollbackPolicy{From: active.Version}, nil, nil)
			if err != nil {
				return err
			}
			out := policyRollbackJSON{active.Version + 1, active.Version, previous.Policy.Version, receipt.Leaf + 1}
			return cli.Emit(cmd, out, func(w io.Writer) {
				cli.Printf(w, "policy %d is in force, with the settings of policy %d; policy %d was rolled back\n",
					out.Version, out.RestoredVersion, out.RolledBackVersion)
			})
		})
	}
	return cmd
}

// validateRollback returns an error if the network would refuse the rollback. A second rollback in
// a row would undo the first, so validateRollback also refuses that unless --from is given.
func validateRollback(active *risk.Policy, previous *risk.FormerPolicy, from uint32, hasFromFlag bool) error {
	switch {
	case hasFromFlag && from != active.Version:
		return problem.Errorf("from: policy %d is in force, not %d; nothing was done", active.Version, from)
	case active.Version == 0:
		return problem.Errorf("policy: the built-in policy 0 is in force, so there is no earlier policy to roll back to")
	case previous == nil:
		return problem.Errorf("policy: the predecessor of policy %d is not available, because policy %d was set before protocol 8; restore the earlier settings with risknet policy set",
			active.Version, active.Version)
	case !hasFromFlag && bytes.Equal(active.Encode(), risk.InitialPolicy().Encode()):
		return problem.Errorf("policy: policy 1 has the recommended settings for a new network; nothing was done. To restore the built-in policy 0, run: risknet policy rollback --from 1")
	case previous.RolledBack && !hasFromFlag:
		return problem.Errorf("policy: policy %d was already rolled back, and policy %d is now in force; nothing was done. To restore policy %d, run: risknet policy rollback --from %d",
			previous.Policy.Version, active.Version, previous.Policy.Version, active.Version)
	}
	return nil
}

func newPolicyTryCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "try FILE",
		Short: "Show which past payments a policy would have stopped",
		Long: `Repeats the past checks that your nodes have stored, using the policy in FILE and the active rules.
The output shows which payments the policy would have stopped or restricted further, and which
stopped payments it would have allowed. If you have recorded their outcomes with
"risknet decision outcome", it also shows how many were fraud.

The trial uses each listing as it was when the payment was checked. If the original decision can no
longer be reproduced, the result for that payment is unknown. This can happen if a listing was
revised, or if the reporter's precision score has changed since then.

If you run this command as the hub, it asks one node of each member. Members send only approximate
counts.

JSON: the same as for "risknet rules try". The field "unknown" counts the payments without a result.`,
		Example: "  risknet policy show > policy.yaml\n  risknet policy try policy.yaml\n  risknet policy try policy.yaml --since 7d -o json",
		Args:    cobra.ExactArgs(1),
	}
	since := cmd.Flags().String("since", "24h",
		"include only payments since this `time`, such as 10:00, 2h (two hours ago), 2026-12-31 or \"2026-12-31 10:00\"")
	until := cmd.Flags().String("until", "", "include only payments before this `time`; if you pass a date, that day is included")
	within := cmd.Flags().Duration("within", 10*time.Minute,
		"time limit for each node, at most 10m; if time runs out, the oldest payments are left out")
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
