package hold

import (
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	"github.com/risknet/risknet/api/escrow"
	"github.com/risknet/risknet/api/partner"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/textform"
	"github.com/risknet/risknet/jobs/fields"
)

// parseOrderNumbers validates and normalizes purchase order numbers.
func parseOrderNumbers(texts []string) (numbers []string, err error) {
	for _, text := range texts {
		number, err := client.OrderNumber(text)
		if err != nil {
			return nil, problem.Usage.Wrap(err)
		}
		numbers = append(numbers, number)
	}
	return numbers, nil
}

// escrowOrderText returns the state of an order in an escrow, and the warnings to read before its money is moved.
func escrowOrderText(o *apiv1.EscrowOrder) string {
	clauses := []string{escrowOrderStateText(o)}
	if o.Hold != "" {
		clauses = append(clauses, cli.Tr("blocked by hold %s", o.Hold))
	}
	if o.Excess > 0 {
		clauses = append(clauses, cli.Tr("WARNING: %s may have been transferred twice", partner.Amount(o.Excess, o.Currency)))
	}
	return textform.OneLine(strings.Join(clauses, cli.Tr("; ")))
}

func escrowOrderStateText(o *apiv1.EscrowOrder) string {
	state := i18n.List{fields.OrderStates.Text(o.State)}
	if o.Open > 0 && o.Open != o.Amount {
		state = append(state, i18n.Textf("{escrow order}%s open", partner.Amount(o.Open, o.Currency)))
	}
	switch reason := fields.OrderReasons.Text(o.Reason); {
	case o.Reason == "", o.Open == 0 && o.State != escrow.PaidOut:
		return cli.Tr("%s", state)
	case o.Reference == "":
		return cli.Tr("{escrow order}%s: %s", state, reason)
	default:
		return cli.Tr("{escrow order}%s: %s (%s)", state, reason, o.Reference)
	}
}

func printEscrowOrders(w io.Writer, orders []*apiv1.EscrowOrder, emptyMessage string) {
	if len(orders) == 0 {
		fmt.Fprintln(w, emptyMessage)
		return
	}
	var rows []table.Row
	for _, o := range orders {
		rows = append(rows, table.Row{
			textform.OneLine(o.Order),
			textform.OneLine(o.PaidBy),
			textform.OneLine(partner.Amount(o.Amount, o.Currency)),
			escrowOrderText(o),
		})
	}
	cli.PrintTable(w, cli.Columns("order", "paid by", "amount", "state"), rows)
}

func newEscrowOrdersCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "orders [ESCROW]",
		Short: "List the orders in your escrows, or the tasks of your settlement system",
		Long: `List the orders in one escrow. Without ESCROW, list the orders in all of your escrows.

` + escrowArgumentHelp + `

To feed a settlement system, use --to-do with -o ndjson. The "open" field of each order is the
amount to move, in minor units such as fen. The "to_do" field tells the system what to do:

  pay_out   run "risknet escrow paid", and if it succeeds, pay the merchant
  return    run "risknet escrow returned", and if it succeeds, return the money to the buyer

A program can also call the API instead of this command: Escrows/WatchEscrowOrders over gRPC, or
Escrows/ListEscrowOrders in the JSON API. ListEscrowOrders waits up to "waitMs" milliseconds for a
change.`,
		Example: "  risknet escrow orders 0102/4711\n  risknet escrow orders --to-do --follow -o ndjson | ./settlement",
		Args:    cobra.MaximumNArgs(1),
	}
	in := &apiv1.ListEscrowOrdersRequest{}
	cmd.Flags().StringVar(&in.Order, "order", "", "show only the order with this `number`")
	cmd.Flags().BoolVar(&in.ToDo, "to-do", false, "show only orders that your settlement system has to pay out or return")
	cmd.Flags().Uint64Var(&in.After, "after", 0,
		"show only changes after this `cursor`; pass the \"cursor\" field of the last order in the JSON output")
	follow := cmd.Flags().Bool("follow", false, "keep running and print orders as they change; retry if the node is unreachable")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if number, err := client.OrderNumber(in.Order); err == nil {
			in.Order = number
		}
		return cli.WithNode(cmd, func(c *client.Client) error {
			if len(args) == 1 {
				v, err := findEscrow(cmd.Context(), c, args[0])
				if err != nil {
					return err
				}
				in.Id = v.Id
			}
			if *follow {
				return followEscrowOrders(cmd, c, in)
			}
			list, err := c.EscrowOrders(cmd.Context(), in)
			if err != nil {
				return err
			}
			if in.ToDo && len(list) == 0 {
				noteWithheldTasks(cmd, c)
			}
			emptyMessage := cli.Tr("no orders found")
			if in.ToDo {
				emptyMessage = cli.Tr("{escrow}your settlement system has nothing to do")
			}
			return cli.Emit(cmd, fields.EscrowOrder.Objects(list), func(w io.Writer) { printEscrowOrders(w, list, emptyMessage) })
		})
	}
	return cmd
}

func followEscrowOrders(cmd *cobra.Command, c *client.Client, in *apiv1.ListEscrowOrdersRequest) error {
	format, err := cli.FormatOf(cmd)
	if err != nil {
		return err
	}
	out := cli.NewRowWriter(cmd)
	err = c.FollowEscrowOrders(cmd.Context(), in, func(o *apiv1.EscrowOrder) error {
		if format == "human" {
			printEscrowOrder(cmd.OutOrStdout(), o)
			return nil
		}
		return errors.Join(out.Write(fields.EscrowOrder.Object(o)), out.Flush(true))
	})
	if cmd.Context().Err() != nil {
		err = nil
	}
	if format == "human" {
		return err
	}
	return out.Finish(err)
}

func printEscrowOrder(w io.Writer, o *apiv1.EscrowOrder) {
	fmt.Fprintf(w, "%s  %s  %s\n", textform.OneLine(o.Order), partner.Amount(o.Amount, o.Currency), escrowOrderText(o))
}

// setUpEscrowOrdersCommand sets up cmd to apply the change in req to the purchase orders given as
// arguments. amount is nil if the change has no amount flags.
func setUpEscrowOrdersCommand(cmd *cobra.Command, req *apiv1.ChangeEscrowOrdersRequest, amount *amountFlags) *cobra.Command {
	cmd.Args = cobra.MinimumNArgs(1)
	cmd.RunE = func(cmd *cobra.Command, args []string) (err error) {
		if req.Orders, err = parseOrderNumbers(args); err != nil {
			return err
		}
		return cli.WithNode(cmd, func(c *client.Client) error {
			if amount != nil && (cmd.Flags().Changed("amount") || cmd.Flags().Changed("amount-decimal")) {
				if req.Amount, err = readEscrowAmount(cmd, c, req.Orders[0], amount); err != nil {
					return err
				}
			}
			list, err := c.ChangeEscrowOrders(cmd.Context(), req)
			if err != nil {
				return err
			}
			return cli.Emit(cmd, fields.EscrowOrder.Objects(list), func(w io.Writer) {
				for _, o := range list {
					printEscrowOrder(w, o)
				}
				if req.Change == escrow.Remove {
					cli.Printf(w, "{escrow}%s removed\n", i18n.Count(len(req.Orders), "order"))
				}
			})
		})
	}
	return cmd
}

// readEscrowAmount returns the amount given by the flags, in minor units of the order's currency.
// It rejects zero, because the node would interpret zero as all of the order's remaining money.
func readEscrowAmount(cmd *cobra.Command, c *client.Client, order string, flags *amountFlags) (int64, error) {
	orders, err := c.EscrowOrders(cmd.Context(), &apiv1.ListEscrowOrdersRequest{Order: order})
	if err != nil {
		return 0, err
	}
	if len(orders) == 0 {
		return 0, cli.Usagef("orders: %s is not in any of your escrows; see risknet escrow orders", order)
	}
	amount, err := flags.minorUnits(orders[0].Currency, "amount")
	if err == nil && amount <= 0 {
		err = cli.Usagef("amount: must be more than 0")
	}
	return amount, err
}

func newEscrowDeliveredCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "delivered ORDER... --carrier-reference REFERENCE",
		Short: "Record that the carrier has confirmed a delivery",
		Long: `Record that the carrier (the shipping company) has confirmed the delivery of orders. The orders then
become payable to the merchant. Get the confirmation from the carrier itself; do not rely on the
merchant's word.`,
		Example: "  risknet escrow delivered T-2 --carrier-reference SF1400123456789",
	}
	in := &apiv1.ChangeEscrowOrdersRequest{Change: escrow.Delivered}
	cmd.Flags().StringVar(&in.Reference, "carrier-reference", "",
		"the carrier's `reference` for the delivery, such as its tracking number (required)")
	_ = cmd.MarkFlagRequired("carrier-reference")
	return setUpEscrowOrdersCommand(cmd, in, nil)
}

func newEscrowRefundedCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "refunded ORDER...",
		Short: "Record that the merchant has refunded orders",
		Long: `Record that the merchant has refunded orders to their buyers. A full refund closes the order in the
escrow.

For a partial refund, specify one order, the refunded amount, and the number of the refund
(--reference). The rest of the order's money stays in the escrow.`,
		Example: "  risknet escrow refunded T-3\n  risknet escrow refunded T-4 --amount-decimal 200.00 --reference R-881",
	}
	in := &apiv1.ChangeEscrowOrdersRequest{Change: escrow.Refunded}
	cmd.Flags().StringVar(&in.Reference, "reference", "",
		"the `number` that identifies the refund, such as R-881; required if you give an amount")
	return setUpEscrowOrdersCommand(cmd, in, addAmountFlags(cmd, "amount", "amount of a partial refund"))
}

const expectedAmountHelp = "for a single order: fail unless exactly this amount is left in the escrow"

func newEscrowPaidCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "paid ORDER...",
		Short: "Record a payout to the merchant, before you move the money",
		Long: `Record that you are paying the merchant for the given orders. Run this command first, and move the
money only if it succeeds.

The command fails if an order is not payable yet, or if another institution has a hold on it. To see
which orders are payable, run "risknet escrow orders --to-do".`,
		Example: "  risknet escrow paid T-1 T-2\n  risknet escrow paid T-1 --amount 360000",
	}
	return setUpEscrowOrdersCommand(cmd, &apiv1.ChangeEscrowOrdersRequest{Change: escrow.PaidOut},
		addAmountFlags(cmd, "amount", expectedAmountHelp))
}

func newEscrowReturnedCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "returned ORDER...",
		Short: "Record a return to the buyers, before you move the money",
		Long: `Record that you are returning the buyers' money for the given orders. You must first decide on the
return with "risknet escrow decide". Run this command first, and move the money only if it
succeeds.

If you return money because another institution has a hold on the order, use "risknet hold return"
instead. The escrow then counts that money as returned.`,
		Example: "  risknet escrow returned T-5 T-6",
	}
	return setUpEscrowOrdersCommand(cmd, &apiv1.ChangeEscrowOrdersRequest{Change: escrow.Returned},
		addAmountFlags(cmd, "amount", expectedAmountHelp))
}

func newEscrowRemoveCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "remove ORDER... --reason REASON",
		Short: "Remove orders that were added by mistake",
		Long: `Remove orders that were added to an escrow by mistake, for example with a wrong amount. Removed
orders no longer count in the escrow's totals, and you can add them again.

You can remove an order only while it is in the state "kept" and none of its money has been paid
out, refunded or returned.`,
		Example: "  risknet escrow remove T-9 --reason 'it is an order of another merchant'",
	}
	in := &apiv1.ChangeEscrowOrdersRequest{Change: escrow.Remove}
	cmd.Flags().StringVar(&in.Reference, "reason", "",
		"why you are removing the orders; phone numbers and similar personal data are masked (required)")
	_ = cmd.MarkFlagRequired("reason")
	return setUpEscrowOrdersCommand(cmd, in, nil)
}

// noteWithheldTasks says so if orders have no to_do because a restore has not been acknowledged.
func noteWithheldTasks(cmd *cobra.Command, c *client.Client) {
	// The orders were read, so a profile that cannot read the inbox gets no error.
	_ = c.Inbox(cmd.Context(), 0, []string{"new", "taken"}, func(e *apiv1.InboxEntry) error {
		if e.Loss.GetPausesEscrows() {
			cli.Note(cmd, "after a restore, all tasks are withheld until the inbox entry %s is closed", e.Id)
		}
		return nil
	})
}
