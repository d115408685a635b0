package main

import (
	"errors"
	"fmt"
	"io"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/risk"
)

// firstProtocolWithApproval is the first protocol in which two persons have to approve a new rule set. From
// this protocol on, the hub can also bring back any earlier set, and turn single rules off.
const firstProtocolWithApproval = 5

// rollbackPause is the time after a rollback during which another rollback must name a rule set. Otherwise, two
// operators who see the same fault could go back two sets instead of one.
const rollbackPause = 10 * time.Minute

func newRulesRollbackCommand() *cobra.Command {
	cmd := &cobra.Command{Use: "rollback [VERSION]", Short: "Bring back the rule set before the one in force, or any earlier one",
		Long: `Brings back the rule set before the one in force. With VERSION it brings back any earlier
one, which needs protocol 5. One key of the hub is enough.

From protocol 5 on, a second rollback within 10 minutes must name VERSION or --from, so
that two operators who see the same fault do not go back twice. Under an older protocol it
goes back one more set.`,
		Example: "  risknet rules rollback --yes\n  risknet rules rollback 4 --yes\n  risknet rules rollback --from 7 --yes", Args: cobra.MaximumNArgs(1)}
	from := cmd.Flags().Uint32("from", 0, "take back this `version` and no other (default: the one in force)")
	yes := cmd.Flags().Bool("yes", false, "do not ask")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		to := uint32(0)
		if len(args) > 0 {
			n, err := strconv.ParseUint(args[0], 10, 32)
			if err != nil || n == 0 {
				return usagef("version: %q is not the number of a rule set; risknet rules history shows all", args[0])
			}
			to = uint32(n)
		}
		return withAuthor(cmd, func(c *client.Client, signer *client.Author) error {
			replaced, err := rollbackTarget(cmd, c, *from, to)
			if err != nil {
				return err
			}
			if !*yes {
				if err := confirm(cmd, false, "%s", rollbackQuestion(cmd, c, replaced, to)); err != nil {
					return err
				}
			}
			if err := rollBack(cmd, c, signer, replaced, to); err != nil {
				return err
			}
			sets, err := c.RuleSets(cmd.Context())
			if err != nil {
				return err
			}
			noteRulesOff(cmd, sets)
			out := activationJSON{Version: sets.Active, Before: replaced}
			return emit(cmd, out, func(w io.Writer) {
				fmt.Fprintf(w, "rule set %d is in force, %d was taken back\n", sets.Active, replaced)
			})
		})
	}
	return cmd
}

// rollbackTarget returns the version of the set that the rollback takes out of force. That is the
// version of --from or, without this flag, the set in force.
func rollbackTarget(cmd *cobra.Command, c *client.Client, from, to uint32) (uint32, error) {
	if cmd.Flags().Changed("from") {
		return from, nil
	}
	sets, err := c.RuleSets(cmd.Context())
	if err != nil {
		return 0, err
	}
	if sets.Active == 0 {
		return 0, errors.New("rules: no rule set is in force; publish and activate one")
	}
	return sets.Active, refuseSecondRollback(sets, to, wallclock.Now())
}

// rollbackQuestion returns the question with which the user confirms the rollback. If the user has
// named the set that comes back, it first prints the changes.
func rollbackQuestion(cmd *cobra.Command, c *client.Client, from, to uint32) string {
	if to == 0 {
		return fmt.Sprintf("Take back rule set %d, and bring back the one that was in force before it, on every node?", from)
	}
	if sets, err := c.RuleSets(cmd.Context()); err == nil && sets.Active == from {
		if source, err := c.RuleSource(cmd.Context(), to); err == nil {
			noteRuleChanges(cmd, c, from, source)
		}
	}
	return fmt.Sprintf("Bring back rule set %d in place of %d, on every node?", to, from)
}

// rollBack brings back the set to. If to is zero, it brings back the set that was in force before
// from. The network refuses the command if from is no longer in force. So if two operators take
// back the same set, only one rollback happens.
func rollBack(cmd *cobra.Command, c *client.Client, signer *client.Author, from, to uint32) error {
	if to == 0 {
		_, err := signer.Do(cmd.Context(), &risk.RollbackRules{From: from}, nil, nil)
		return err
	}
	if err := requireProtocol(cmd, c, firstProtocolWithApproval, fmt.Sprintf("use risknet rules activate %d", to)); err != nil {
		return err
	}
	_, err := client.RestoreRules(cmd.Context(), signer, from, to)
	return err
}

// refuseSecondRollback returns an error if there was another rollback less than rollbackPause ago,
// unless the user has named the set to bring back.
func refuseSecondRollback(sets *apiv1.RuleSetsResponse, to uint32, now time.Time) error {
	elapsed := now.Sub(time.UnixMilli(sets.ActiveSinceMs))
	if to != 0 || sets.TookBack == 0 || elapsed >= rollbackPause {
		return nil
	}
	return fmt.Errorf("rules: rule set %d was taken back %s ago, and %d is in force; nothing was done. To take back %d too, say so: risknet rules rollback --from %d",
		sets.TookBack, max(0, elapsed).Round(time.Second), sets.Active, sets.Active, sets.Active)
}

// requireProtocol returns an error if the protocol of the network is too old for a command. The
// error also says what the user can do instead.
func requireProtocol(cmd *cobra.Command, c *client.Client, first uint32, alternative string) error {
	network, err := c.Network(cmd.Context())
	if err != nil || network.Protocol >= first {
		return err
	}
	return fmt.Errorf("protocol: this needs protocol %d, and the network has %d in force; %s, or raise it (risknet cluster protocol)", first, network.Protocol, alternative)
}
