package main

import (
	"io"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// firstProtocolWithPolicyRollback is the first protocol version in which the network retains its
// previous policy.
const firstProtocolWithPolicyRollback = 8

type policyRollbackJSON struct {
	Version           uint32 `json:"version"`
	RolledBackVersion uint32 `json:"taken_back"`
	RestoredVersion   uint32 `json:"like"`
	Size              uint64 `json:"size"` // ledger size after the change
}

func newPolicyRollbackCommand() *cobra.Command {
	cmd := &cobra.Command{Use: "rollback", Short: "Go back to the previous policy",
		Long: `Restores the settings of the previous policy on every node, under a new version number. A rollback
needs a signature from only one of the hub's keys, because these settings were already approved. It
works only if the current policy was set under network protocol 8 or later.

A second rollback in a row would undo the first, so the command refuses it unless you pass --from.
This keeps two operators who react to the same problem from restoring the faulty policy.

JSON: {"version","taken_back","like","size"}. "like" is the version whose settings were restored,
and "size" is the number of ledger entries after the change.`,
		Example: "  risknet policy rollback\n  risknet policy rollback --from 3 --yes", Args: cobra.NoArgs}
	from := cmd.Flags().Uint32("from", 0, "roll back only if this `version` is currently in force")
	yes := cmd.Flags().Bool("yes", false, "do not ask for confirmation")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return cli.WithAuthor(cmd, func(c *client.Client, signer *client.Author) error {
			if err := cli.RequireProtocol(cmd, c, firstProtocolWithPolicyRollback, "restore the earlier settings with risknet policy set"); err != nil {
				return err
			}
			active, previous, err := c.Policies(cmd.Context())
			if err != nil {
				return err
			}
			if err := validateRollback(active, previous, *from, cmd.Flags().Changed("from")); err != nil {
				return err
			}
			printPolicyChanges(cmd, active, &previous.Policy)
			if err := cli.Confirm(cmd, *yes, "Roll back from policy %d to policy %d on every node?", active.Version, previous.Policy.Version); err != nil {
				return err
			}
			receipt, err := signer.Do(cmd.Context(), &risk.RollbackPolicy{From: active.Version}, nil, nil)
			if err != nil {
				return err
			}
			out := policyRollbackJSON{active.Version + 1, active.Version, previous.Policy.Version, receipt.Leaf + 1}
			return cli.Emit(cmd, out, func(w io.Writer) {
				cli.Printf(w, "policy %d is in force, with the settings of policy %d; policy %d was rolled back\n", out.Version, out.RestoredVersion, out.RolledBackVersion)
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
		return problem.Errorf("policy: the built-in policy 0 is in force, so there is no earlier policy to go back to")
	case previous == nil:
		return problem.Errorf("policy: the predecessor of policy %d is not available: either policy %d was set before protocol 8, or this node runs an older version of risknet; restore the earlier settings with risknet policy set", active.Version, active.Version)
	case previous.RolledBack && !hasFromFlag:
		return problem.Errorf("policy: policy %d was already rolled back, and policy %d is now in force; nothing was done. To restore policy %d, run: risknet policy rollback --from %d",
			previous.Policy.Version, active.Version, previous.Policy.Version, active.Version)
	}
	return nil
}
