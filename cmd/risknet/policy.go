package main

import (
	"errors"
	"io"

	"github.com/spf13/cobra"
	"go.yaml.in/yaml/v3"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/explain"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

func newPolicyCommand() *cobra.Command {
	return cli.NewCommandGroup("policy", "Show or change the policy that determines how much nodes trust fraud reports", newPolicyShowCommand(), newPolicyTryCommand(), cli.WithDraftFlag(newPolicySetCommand()), newPolicyRollbackCommand())
}

func newPolicyShowCommand() *cobra.Command {
	return &cobra.Command{Use: "show", Short: "Print the policy in force as YAML",
		Long: `Prints the policy in force. The policy determines how much nodes trust the fraud reports about a
subject, and the strictest advice that these reports can lead to. Version 0 is the built-in policy.

To change the policy, save the output to a file, edit it, and pass it to "risknet policy set".`,
		Example: "  risknet policy show > policy.yaml", Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return cli.WithNode(cmd, func(c *client.Client) error {
				policy, err := c.Policy(cmd.Context())
				if err != nil {
					return err
				}
				out := client.WritePolicy(policy)
				return cli.Emit(cmd, out, func(w io.Writer) { _ = yaml.NewEncoder(w).Encode(out) })
			})
		}}
}

type activatedPolicyJSON struct {
	Version uint32 `json:"version"`
	Size    uint64 `json:"size"`
}

func newPolicySetCommand() *cobra.Command {
	cmd := &cobra.Command{Use: "set FILE", Short: "Put a new policy in force on every node",
		Long: `Puts the policy in FILE in force on every node. The policy affects every check in the network, so
the command needs as many signatures from the hub's keys as the network requires for major changes.

Create FILE with "risknet policy show" and edit the settings, but leave the version as it is. If
somebody else has changed the policy in the meantime, the command fails instead of overwriting that
change. It also fails if FILE changes no setting.

Before it asks for confirmation, the command shows the changes, and how they would have affected the
payments of the last 24 hours. To undo the change, use "risknet policy rollback", which needs
network protocol 8 or later.`,
		Example: "  risknet policy show > policy.yaml\n  risknet --profile hub.yaml policy set policy.yaml", Args: cobra.ExactArgs(1)}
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
			if err := cli.Confirm(cmd, *yes, "Policy %d will apply to every check in the network. Put it in force?", policy.Version); err != nil {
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
