package hold

import (
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/api/partner"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/internal/textform"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/jobs/fields"
	"github.com/risknet/risknet/jobs/usecase"
)

// newHoldAnswerCommand returns a command that answers a hold, which is another institution's
// request to delay the payout for a purchase order. If use ends in "...", the command accepts
// several holds.
//
// addFlags registers the answer's flags. It returns a callback that copies their values into the
// request once the hold's currency is known.
func newHoldAnswerCommand(
	use, short, long, example string, addFlags func(*cobra.Command, *usecase.HoldAct) (applyFlags func(currency string) error),
) *cobra.Command {
	cmd := &cobra.Command{Use: use, Short: short, Long: long, Example: example, Args: cobra.ExactArgs(1)}
	if strings.HasSuffix(use, "...") {
		cmd.Args = cobra.MinimumNArgs(1)
	}
	req := &usecase.HoldAct{}
	applyFlags := addFlags(cmd, req)
	cmd.Flags().StringVar(&req.Note, "note", "",
		"a note for the other institution; phone numbers and similar personal data are masked")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return callAndPrintHolds(cmd, args, func(c *client.Client, idOrOrder string) (_ *apiv1.Hold, err error) {
			if req.Hold, err = findHold(cmd.Context(), c, idOrOrder, cmd.Name()); err != nil {
				return nil, err
			}
			if err := applyFlags(req.Hold.Currency); err != nil {
				return nil, err
			}
			return actOnHold(cmd, c, *req)
		})
	}
	return cmd
}

// actOnHold plans and applies an act. Its errors name flags, where the node names the fields of the API.
func actOnHold(cmd *cobra.Command, c *client.Client, act usecase.HoldAct) (*apiv1.Hold, error) {
	plan, err := act.Plan(cmd.Context(), c)
	if err != nil {
		return nil, err
	}
	hold, warnings, err := plan.Apply(cmd.Context())
	shared.NoteWarnings(cmd, warnings)
	err = problem.Rename(err, "paid_by", "paid-by")
	err = problem.Rename(err, "order_amount", "order-amount")
	return hold, problem.Rename(err, "words", "note")
}

// answerWithoutFlags returns an addFlags function for an answer that takes no flags.
func answerWithoutFlags(answer string) func(*cobra.Command, *usecase.HoldAct) func(string) error {
	return func(_ *cobra.Command, req *usecase.HoldAct) func(string) error {
		return func(string) error {
			req.Act = answer
			return nil
		}
	}
}

// answerWithReason returns an addFlags function for an answer that takes --reason.
func answerWithReason(
	answer string, reasons []string, usage string,
) func(*cobra.Command, *usecase.HoldAct) func(string) error {
	return func(cmd *cobra.Command, req *usecase.HoldAct) func(string) error {
		cmd.Flags().StringVar(&req.Reason, "reason", "", usage+": "+strings.Join(reasons, ", "))
		_ = cmd.RegisterFlagCompletionFunc("reason", cobra.FixedCompletions(reasons, cobra.ShellCompDirectiveNoFileComp))
		return answerWithoutFlags(answer)(cmd, req)
	}
}

func newHoldAllowCommand() *cobra.Command {
	return newHoldAnswerCommand("allow ID|ORDER...", "Approve a request to hold money",
		`Approve another institution's request to hold the money for an order, or to extend a hold. Pass the
id of the hold or the order number.

This command does not hold the money. Your settlement system learns of the approval from "risknet
hold watch", holds the money and confirms the hold. If no such system is connected, hold the money
yourself and then run "risknet hold place".

If you pass several holds and one fails, the others are still approved. If one request covers
several orders of a merchant, use --group to approve all of its pending holds. To approve requests
automatically, use "risknet partner accept".`,
		"  risknet hold allow "+shared.ExampleHoldID+"\n  risknet hold allow --group "+shared.ExampleHoldID,
		answerWithoutFlags(partner.Allow))
}

func newHoldPlaceCommand() *cobra.Command {
	return newHoldAnswerCommand("place ID|ORDER --amount-decimal AMOUNT --paid-by INSTITUTION --order-amount-decimal TOTAL",
		"Confirm that the money is held",
		`Confirm to the requesting institution that you are holding the money for an order. Hold the money in
your settlement system first, because risknet moves no money.

Specify the amount that you are holding, the total amount of the order, and the institution whose
customer paid the order. That institution must be the one that requested the hold. You cannot hold
more than was requested or paid.`,
		"  risknet hold place "+shared.ExampleHoldID+" --amount-decimal 500.00 --paid-by member-1 --order-amount-decimal 500.00",
		func(cmd *cobra.Command, req *usecase.HoldAct) func(string) error {
			heldAmount := addAmountFlags(cmd, "amount", "amount that you are holding")
			orderAmount := addAmountFlags(cmd, "order-amount",
				"total that was paid for the order, even if you hold only a part of it")
			cmd.Flags().StringVar(&req.PaidBy, "paid-by", "", "the `institution` whose customer paid the order (required)")
			until := cmd.Flags().String("until", "",
				"`date` or time at which the hold ends, if you hold the money for less time than requested")
			cli.RequireFlags(cmd, "paid-by")
			return func(currency string) (err error) {
				req.Act = partner.Held
				if *until != "" {
					if req.UntilMs, err = client.ParseUntil(cli.ResolveFutureTime(*until, wallclock.Now())); err != nil {
						return cli.Usagef("until: %v", err)
					}
				}
				if req.Amount, err = heldAmount.minorUnits(currency, "amount"); err != nil {
					return err
				}
				if orderAmount.minor == 0 && orderAmount.decimal == "" {
					return cli.Usagef("order-amount: required; specify the order's total with --order-amount-decimal, such as 500.00, even if you hold only a part of it")
				}
				req.OrderAmount, err = orderAmount.minorUnits(currency, "order-amount")
				return err
			}
		})
}

func newHoldRefuseCommand() *cobra.Command {
	return newHoldAnswerCommand("refuse ID|ORDER --reason REASON", "Refuse to hold the money",
		`Refuse another institution's request to hold the money for an order, or to extend a hold. --reason is
required for a hold, and optional for an extension.

If you refused a hold by mistake, you can still hold the money within two hours of the request: run
"risknet hold allow", then "risknet hold place".`,
		"  risknet hold refuse "+shared.ExampleHoldID+" --reason already_settled",
		answerWithReason(partner.Refused, partner.Refusals, "reason for the refusal"))
}

func newHoldReleaseCommand() *cobra.Command {
	return newHoldAnswerCommand("release ID|ORDER --reason REASON",
		"Confirm that the held money was released to the merchant",
		`Confirm that you have released the held money to the merchant. This ends the hold. Specify one of
these reasons with --reason:

  delivered   the goods were delivered
  refunded    the merchant has refunded the payer
  cleared     the suspicion was cleared
  court       a court has ordered the release`,
		"  risknet hold release "+shared.ExampleHoldID+" --reason delivered",
		answerWithReason(partner.Released, partner.Releases, "reason for the release"))
}

func newHoldReturnCommand() *cobra.Command {
	return newHoldAnswerCommand("return ID|ORDER", "Confirm that the money went back to the payer",
		`Confirm that the held money went back to the payer. This ends the hold. "risknet partner list" then
counts the request as justified, in its "right" column.

You can also record a return after the hold has expired or was released. The only exception is a hold
released with the reason "refunded".`,
		"  risknet hold return "+shared.ExampleHoldID, answerWithoutFlags(partner.Returned))
}

type noticeJSON struct {
	Text string `json:"text"`
}

func newHoldNoticeCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "notice ID|ORDER",
		Short: "Print a notice for the merchant whose money is held",
		Long: `Print a notice that you can send to the merchant whose money you are holding. The notice states the
amount, the end of the hold, the reason, and how to appeal. It does not name the institution that
requested the hold.`,
		Example: "  risknet hold notice " + shared.ExampleHoldID + " --lang zh --contact 95516",
		Args:    cobra.ExactArgs(1),
	}
	req := &apiv1.GetHoldNoticeRequest{}
	cmd.Flags().StringVar(&req.Language, "lang", "",
		"language of the notice: zh or en (default: from the environment, such as LANG)")
	cmd.Flags().StringVar(&req.Contact, "contact", "",
		"address or phone number that the merchant can use to appeal; printed in the notice")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if req.Language == "" {
			req.Language = cli.Tr("en")
		}
		return cli.WithNode(cmd, func(c *client.Client) error {
			hold, err := findHold(cmd.Context(), c, args[0], cmd.Name())
			if err != nil {
				return err
			}
			req.Id = hold.Id
			text, err := c.HoldNotice(cmd.Context(), req)
			if err != nil {
				return problem.Rename(err, "language", "lang")
			}
			return cli.Emit(cmd, noticeJSON{text}, func(w io.Writer) { fmt.Fprint(w, text) })
		})
	}
	return cmd
}

// addGroupFlag adds --group to a command that acts on holds. A group is a set of holds that were
// requested together for one merchant. If the flag is set, the command calls run with the group's
// holds and skips its usual action.
func addGroupFlag(cmd *cobra.Command, run func(c *client.Client, group []*apiv1.Hold, yes bool) error) *cobra.Command {
	id := cmd.Flags().String("group", "",
		"act on the group of holds with this `id` instead of on individual holds; \"risknet inbox tail\" shows the id")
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
			group, err := listHolds(cmd.Context(), c, &apiv1.ListHoldsRequest{Group: *id})
			if err != nil {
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
		request := usecase.HoldGroupAnswer{Group: group[0].Group, Act: answer, Note: cmd.Flag("note").Value.String()}
		if answer == partner.Refused {
			request.Reason = cmd.Flag("reason").Value.String()
		}
		answerable := partner.Answerable(group, answer)
		if len(answerable) > 0 {
			request.Count = uint32(len(answerable))
			request.Amount, _ = partner.Sum(answerable)
		}
		plan, err := request.Plan(cmd.Context(), c)
		if err != nil {
			return err
		}
		if plan.NeedsConfirmation {
			if err := confirmGroupAnswer(cmd, yes, answer, answerable); err != nil {
				return err
			}
		}
		holds, err := plan.Apply(cmd.Context())
		if err != nil {
			return problem.Rename(err, "words", "note")
		}
		total := orderCountAndTotalText(holds)
		return cli.Emit(cmd, fields.Hold.Objects(holds), func(w io.Writer) {
			if answer == partner.Refused {
				cli.Printf(w, "refused: %s\n", total)
				return
			}
			cli.Printf(w, "approved: %s; your settlement system must now hold the funds and confirm each order\n", total)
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
				cli.Note(cmd, "order %s remains on hold, because the police or a court requested the hold; to withdraw that request too, run: risknet hold withdraw %s",
					textform.OneLine(h.Order), h.Id)
			}
		}
		if len(withdrawable) == 0 {
			return problem.Errorf("group: this group has no request that you can withdraw; see risknet hold list --group %s", group[0].Group)
		}
		err := cli.Confirm(cmd, yes, "withdraw your request for %s to hold %s?",
			withdrawable[0].Partner, orderCountAndTotalText(withdrawable))
		if err != nil {
			return err
		}
		for i, h := range withdrawable {
			var err error
			withdrawable[i], err = actOnHold(cmd, c, usecase.HoldAct{Hold: h, Act: partner.Withdraw})
			if err != nil {
				return problem.Errorf("order %s: %w; run the command again for the other orders", textform.OneLine(h.Order), err)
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
		fmt.Fprintln(&text, cli.Tr("sent one request to %s for %s: group %s",
			groups[id][0].Partner, orderCountAndTotalText(groups[id]), id))
	}
	return text.String()
}

func confirmGroupAnswer(cmd *cobra.Command, yes bool, answer string, holds []*apiv1.Hold) error {
	asker := holds[0].Partner
	total := orderCountAndTotalText(holds)
	hours := i18n.Count(int(holds[0].Hours), "hour")
	if answer == partner.Refused {
		return cli.Confirm(cmd, yes, "refuse the request from %s to hold %s for %s?", asker, total, hours)
	}
	return cli.Confirm(cmd, yes, "approve the request from %s to hold %s for %s?", asker, total, hours)
}
