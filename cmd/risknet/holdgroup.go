package main

import (
	"cmp"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/explain"
	"github.com/risknet/risknet/fields"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/partner"
)

// addGroupFlag adds --group to a command that acts on holds. A group is a set of holds that were
// requested together for one merchant. If the flag is set, the command calls run with the group's
// holds and skips its usual action.
func addGroupFlag(cmd *cobra.Command, run func(c *client.Client, group []*apiv1.Hold, yes bool) error) *cobra.Command {
	id := cmd.Flags().String("group", "", "act on the group of holds with this `id` instead of on individual holds; \"risknet inbox tail\" shows the id")
	yes := cmd.Flags().Bool("yes", false, "with --group, do not ask for confirmation")
	validateArgs, runSingle := cmd.Args, cmd.RunE
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		if *id == "" {
			return validateArgs(cmd, args)
		}
		if len(args) > 0 {
			return cli.Usagef("group: specify either --group or individual holds, not both")
		}
		return nil
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if *id == "" {
			return runSingle(cmd, args)
		}
		return cli.WithNode(cmd, func(c *client.Client) error {
			var group []*apiv1.Hold
			if err := c.Holds(cmd.Context(), &apiv1.ListHoldsRequest{Group: *id}, func(h *apiv1.Hold) error {
				group = append(group, h)
				return nil
			}); err != nil {
				return err
			}
			if len(group) == 0 {
				return problem.Errorf("group: group %q was not found; see risknet inbox tail", *id)
			}
			return run(c, group, *yes)
		})
	}
	return cmd
}

// orderCountAndTotalText returns the count and total amount of holds, which must all be in the same currency.
func orderCountAndTotalText(holds []*apiv1.Hold) explain.Text {
	return i18n.Textf("%s totaling %s", i18n.Count(len(holds), "order"), partner.Amount(partner.Sum(holds)))
}

// withGroupAnswer adds --group to the command that allows or refuses a hold.
func withGroupAnswer(cmd *cobra.Command, answer string) *cobra.Command {
	return addGroupFlag(cmd, func(c *client.Client, group []*apiv1.Hold, yes bool) error {
		in := &apiv1.AnswerHoldGroupRequest{Group: group[0].Group, Answer: answer, Words: cmd.Flag("note").Value.String()}
		if answer == partner.Refused {
			in.Reason = cmd.Flag("reason").Value.String()
		}
		if err := cmp.Or(validateNote(in.Words), validateHoldReason(answer, in.Reason)); err != nil {
			return err
		}
		if answerable := partner.Answerable(group, answer); len(answerable) > 0 {
			in.Count = uint32(len(answerable))
			in.Amount, _ = partner.Sum(answerable)
			if err := confirmGroupAnswer(cmd, yes, answer, answerable); err != nil {
				return err
			}
		}
		holds, err := c.AnswerHoldGroup(cmd.Context(), in)
		if err != nil {
			return problem.Rename(err, "words", "note")
		}
		total := orderCountAndTotalText(holds)
		return cli.Emit(cmd, fields.Hold.Objects(holds), func(w io.Writer) {
			if answer == partner.Refused {
				cli.Printf(w, "refused: %s\n", total)
				return
			}
			cli.Printf(w, "allowed: %s; your settlement system must now hold the money and confirm each order\n", total)
		})
	})
}

// withGroupWithdrawal lets `hold withdraw` withdraw the open holds of a group.
func withGroupWithdrawal(cmd *cobra.Command) *cobra.Command {
	return addGroupFlag(cmd, func(c *client.Client, group []*apiv1.Hold, yes bool) error {
		var withdrawable []*apiv1.Hold
		for _, h := range group {
			// Longer is the state of a request to extend the hold, or empty if there is none.
			if !h.Received && h.EndedAtMs == 0 && !h.Withdrawn && h.Longer == "" {
				withdrawable = append(withdrawable, h)
			} else if h.EndedAtMs == 0 && !h.Received && !h.Withdrawn {
				cli.Note(cmd, "order %s stays held, because the police or a court requested the hold; to withdraw that request too, run: risknet hold withdraw %s", cli.OneLine(h.Order), h.Id)
			}
		}
		if len(withdrawable) == 0 {
			return problem.Errorf("group: this group has no request that you can withdraw; see risknet hold list --group %s", group[0].Group)
		}
		if err := cli.Confirm(cmd, yes, "withdraw your request that %s hold %s?", withdrawable[0].Partner, orderCountAndTotalText(withdrawable)); err != nil {
			return err
		}
		for i, h := range withdrawable {
			var err error
			if withdrawable[i], err = c.ChangeHold(cmd.Context(), &apiv1.ChangeHoldRequest{Id: h.Id, Change: partner.Withdraw}); err != nil {
				return problem.Errorf("order %s: %w; run the command again for the other orders", cli.OneLine(h.Order), err)
			}
		}
		return cli.Emit(cmd, fields.Hold.Objects(withdrawable), func(w io.Writer) {
			fmt.Fprintln(w, cli.Tr("withdrawn: %s", orderCountAndTotalText(withdrawable)))
		})
	})
}

// groupsText returns one line for each group. It ignores holds that have ended.
func groupsText(holds []*apiv1.Hold) string {
	var ids []string
	groups := map[string][]*apiv1.Hold{}
	for _, h := range holds {
		if h.Group == "" || h.EndedAtMs != 0 {
			continue
		}
		if groups[h.Group] == nil {
			ids = append(ids, h.Group)
		}
		groups[h.Group] = append(groups[h.Group], h)
	}
	var text strings.Builder
	for _, id := range ids {
		fmt.Fprintln(&text, cli.Tr("one request to %s for %s: group %s", groups[id][0].Partner, orderCountAndTotalText(groups[id]), id))
	}
	return text.String()
}

// nextHoldCommand suggests the command to run for an inbox entry about several holds. It returns ""
// for other entries.
func (j inboxJSON) nextHoldCommand() string {
	switch {
	case j.State == "done":
	case j.Group != "" && j.What == "hold_asked":
		return cli.Tr("answer with risknet hold allow|refuse --group %s", j.Group)
	case j.Group != "":
		return cli.Tr("see risknet hold list --group %s", j.Group)
	case j.Complaint != "" && strings.HasPrefix(j.What, "holds_"):
		return cli.Tr("see risknet hold list --complaint %s", j.Complaint)
	}
	return ""
}

func confirmGroupAnswer(cmd *cobra.Command, yes bool, answer string, holds []*apiv1.Hold) error {
	asker, total, hours := holds[0].Partner, orderCountAndTotalText(holds), i18n.Count(int(holds[0].Hours), "hour")
	if answer == partner.Refused {
		return cli.Confirm(cmd, yes, "refuse the request from %s to hold %s for %s?", asker, total, hours)
	}
	return cli.Confirm(cmd, yes, "allow the request from %s to hold %s for %s?", asker, total, hours)
}
