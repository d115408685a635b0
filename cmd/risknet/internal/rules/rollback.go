package rules

import (
	"io"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/risk"
)

// firstProtocolWithApproval is the first protocol version that requires two people to approve a new
// rule set. From that version on, any earlier set can be restored, and individual rules can be
// turned off.
const firstProtocolWithApproval = 5

// rollbackCooldown is the period after a rollback during which another rollback must specify a
// version. Without it, two operators reacting to the same fault could each go back one set.
const rollbackCooldown = 10 * time.Minute

func newRulesRollbackCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "rollback [VERSION]",
		Short: "Go back to the previous rule set, or to an earlier version",
		Long: `Puts the previous rule set back in force on every node. To go back to any other set that was once in
force, pass its VERSION; this needs network protocol 5 or later. A rollback needs a signature from
only one of the hub's keys.

For 10 minutes after a rollback, the command refuses another rollback unless you pass VERSION or
--from. Otherwise, two operators reacting to the same problem could go back two sets. Networks
with protocol 4 or older do not have this safeguard.

With --here, VERSION is a hash from "risknet rules history --here", or "none" to end all own rules.`,
		Example: "  risknet rules rollback --yes\n  risknet rules rollback 4 --yes\n  risknet rules rollback --from 7 --yes",
		Args:    cobra.MaximumNArgs(1),
	}
	fromVersion := cmd.Flags().Uint32("from", 0, "roll back only if this `version` is currently in force")
	yes := cmd.Flags().Bool("yes", false, "do not ask for confirmation")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		toVersion := uint32(0)
		if len(args) > 0 {
			n, err := strconv.ParseUint(args[0], 10, 32)
			if err != nil || n == 0 {
				return cli.Usagef("version: %q is not the number of a rule set; run risknet rules history to list the versions", args[0])
			}
			toVersion = uint32(n)
		}
		return cli.WithAuthor(cmd, func(c *client.Client, signer *client.Author) error {
			replaced, err := versionToRollBack(cmd, c, *fromVersion, toVersion)
			if err != nil {
				return err
			}
			if !*yes {
				if err := cli.Confirm(cmd, false, "%s", rollbackQuestion(cmd, c, replaced, toVersion)); err != nil {
					return err
				}
			}
			if err := rollBack(cmd, c, signer, replaced, toVersion); err != nil {
				return err
			}
			sets, err := c.RuleSets(cmd.Context())
			if err != nil {
				return err
			}
			noteRulesOff(cmd, sets)
			out := activationJSON{Version: sets.Active, Before: replaced}
			return cli.Emit(cmd, out, func(w io.Writer) {
				cli.Printf(w, "rule set %d is in force, %d was rolled back\n", sets.Active, replaced)
			})
		})
	}
	return cmd
}

// versionToRollBack returns the version to deactivate: the value of --from, or else the active
// version.
func versionToRollBack(cmd *cobra.Command, c *client.Client, fromVersion, toVersion uint32) (uint32, error) {
	if cmd.Flags().Changed("from") {
		return fromVersion, nil
	}
	sets, err := c.RuleSets(cmd.Context())
	if err != nil {
		return 0, err
	}
	if sets.Active == 0 {
		return 0, problem.Errorf("rules: no rule set is in force; publish and activate one")
	}
	return sets.Active, enforceRollbackCooldown(sets, toVersion, wallclock.Now())
}

// rollbackQuestion returns the confirmation prompt. If a target version was specified, it first
// prints what the rollback would change.
func rollbackQuestion(cmd *cobra.Command, c *client.Client, fromVersion, toVersion uint32) string {
	if toVersion == 0 {
		return cli.Tr("Roll back rule set %d and restore the previous set on every node?", fromVersion)
	}
	if sets, err := c.RuleSets(cmd.Context()); err == nil && sets.Active == fromVersion {
		if source, err := c.RuleSource(cmd.Context(), toVersion); err == nil {
			noteRuleChanges(cmd, c, fromVersion, source)
		}
	}
	return cli.Tr("Restore rule set %d in place of %d on every node?", toVersion, fromVersion)
}

// rollBack replaces the rule set fromVersion with toVersion. If toVersion is zero, it restores the
// set that preceded fromVersion. The network refuses the command if fromVersion is no longer
// active, so concurrent rollbacks take effect only once.
func rollBack(cmd *cobra.Command, c *client.Client, signer *client.Author, fromVersion, toVersion uint32) error {
	if toVersion == 0 {
		_, err := signer.Do(cmd.Context(), &risk.RollbackRules{From: fromVersion}, nil, nil)
		return err
	}
	if err := cli.RequireProtocol(cmd, c, firstProtocolWithApproval, "use risknet rules activate %d", toVersion); err != nil {
		return err
	}
	_, err := client.RestoreRules(cmd.Context(), signer, fromVersion, toVersion)
	return err
}

// enforceRollbackCooldown returns an error if the last rollback was less than rollbackCooldown ago
// and no target version was specified.
func enforceRollbackCooldown(sets *apiv1.RuleSetsResponse, toVersion uint32, now time.Time) error {
	elapsed := now.Sub(time.UnixMilli(sets.ActiveSinceMs))
	// TookBack is the version that was rolled back, or zero if the last change was not a rollback.
	if toVersion != 0 || sets.TookBack == 0 || elapsed >= rollbackCooldown {
		return nil
	}
	return problem.Errorf("rules: rule set %d was rolled back %s ago, and %d is in force; nothing was done. To roll back %d too, run: risknet rules rollback --from %d",
		sets.TookBack, max(0, elapsed).Round(time.Second), sets.Active, sets.Active, sets.Active)
}
