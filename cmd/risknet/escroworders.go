package main

import (
	"errors"
	"fmt"
	"io"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/escrow"
	"github.com/risknet/risknet/fields"
	"github.com/risknet/risknet/partner"
)

// parseOrderNumbers validates and normalises the numbers of purchase orders.
func parseOrderNumbers(texts []string) (numbers []string, err error) {
	for _, text := range texts {
		number, err := client.OrderNumber(text)
		if err != nil {
			return nil, usageError{err}
		}
		numbers = append(numbers, number)
	}
	return numbers, nil
}

// escrowOrderText returns the state of an order in an escrow, with its reason.
func escrowOrderText(o *apiv1.EscrowOrder) string {
	text := fields.OrderStates.Text(o.State).String()
	if o.Open > 0 && o.Open != o.Amount {
		text += ", " + partner.Amount(o.Open, o.Currency) + " open"
	}
	if o.Reason != "" && (o.Open > 0 || o.State == escrow.PaidOut) {
		text += ": " + fields.OrderReasons.Text(o.Reason).String()
		if o.Reference != "" {
			text += " (" + o.Reference + ")"
		}
	}
	if o.Hold != "" {
		text += "; waiting for the end of hold " + o.Hold
	}
	if o.Excess > 0 {
		text += "; WARNING: " + partner.Amount(o.Excess, o.Currency) + " may have been moved twice"
	}
	return oneLine(text)
}

func printEscrowOrders(w io.Writer, orders []*apiv1.EscrowOrder, emptyMessage string) {
	if len(orders) == 0 {
		fmt.Fprintln(w, emptyMessage)
		return
	}
	var rows []table.Row
	for _, o := range orders {
		rows = append(rows, table.Row{oneLine(o.Order), oneLine(o.PaidBy), oneLine(partner.Amount(o.Amount, o.Currency)), escrowOrderText(o)})
	}
	printTable(w, table.Row{"order", "paid by", "amount", "state"}, rows)
}

func newEscrowOrdersCommand() *cobra.Command {
	cmd := &cobra.Command{Use: "orders [ESCROW]", Short: "List the orders in your escrows, or the tasks of your settlement system",
		Long: `List the orders in one escrow, or in all of them. ` + escrowArgumentHelp + `

A settlement system reads the orders for which it has something to do (--to-do). In the JSON, the field
to_do gives the task, and the field open gives the amount in minor units:

  pay_out   record it (risknet escrow paid), then pay the merchant
  return    record it (risknet escrow returned), then return the money to the buyer

Programs can do the same directly: with Escrows/WatchEscrowOrders over gRPC, or with
Escrows/ListEscrowOrders over JSON, which waits for a change for up to waitMs.`,
		Example: "  risknet escrow orders 0102/4711\n  risknet escrow orders --to-do --follow -o ndjson | ./settlement", Args: cobra.MaximumNArgs(1)}
	in := &apiv1.ListEscrowOrdersRequest{}
	cmd.Flags().StringVar(&in.Order, "order", "", "only the order with this `number`")
	cmd.Flags().BoolVar(&in.ToDo, "to-do", false, "only orders for which your settlement system has something to do")
	cmd.Flags().Uint64Var(&in.After, "after", 0, "begin after the order with this `cursor`")
	follow := cmd.Flags().Bool("follow", false, "wait for changes, even while the node is unreachable")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if number, err := client.OrderNumber(in.Order); err == nil {
			in.Order = number
		}
		return withNode(cmd, func(c *client.Client) error {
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
			return emit(cmd, fields.EscrowOrder.Objects(list), func(w io.Writer) {
				printEscrowOrders(w, list, map[bool]string{true: "your settlement system has nothing to do", false: "there is no such order"}[in.ToDo])
			})
		})
	}
	return cmd
}

func followEscrowOrders(cmd *cobra.Command, c *client.Client, in *apiv1.ListEscrowOrdersRequest) error {
	format, err := formatOf(cmd)
	if err != nil {
		return err
	}
	out := newRowWriter(cmd)
	err = c.FollowEscrowOrders(cmd.Context(), in, func(o *apiv1.EscrowOrder) error {
		if format == "human" {
			printEscrowOrder(cmd.OutOrStdout(), o)
			return nil
		}
		return errors.Join(out.write(fields.EscrowOrder.Object(o)), out.flush(true))
	})
	if cmd.Context().Err() != nil {
		err = nil
	}
	if format == "human" {
		return err
	}
	return out.finish(err)
}

func printEscrowOrder(w io.Writer, o *apiv1.EscrowOrder) {
	fmt.Fprintf(w, "%s  %s  %s\n", oneLine(o.Order), partner.Amount(o.Amount, o.Currency), escrowOrderText(o))
}

// asEscrowOrdersChange sets up cmd to apply the change in req to the purchase orders given as
// arguments. amount is nil if the change has no amount flags.
func asEscrowOrdersChange(cmd *cobra.Command, req *apiv1.ChangeEscrowOrdersRequest, amount *amountFlags) *cobra.Command {
	cmd.Args = cobra.MinimumNArgs(1)
	cmd.RunE = func(cmd *cobra.Command, args []string) (err error) {
		if req.Orders, err = parseOrderNumbers(args); err != nil {
			return err
		}
		return withNode(cmd, func(c *client.Client) error {
			if amount != nil && (cmd.Flags().Changed("amount") || cmd.Flags().Changed("amount-decimal")) {
				if req.Amount, err = readEscrowAmount(cmd, c, req.Orders[0], amount); err != nil {
					return err
				}
			}
			list, err := c.ChangeEscrowOrders(cmd.Context(), req)
			if err != nil {
				return err
			}
			return emit(cmd, fields.EscrowOrder.Objects(list), func(w io.Writer) {
				for _, o := range list {
					printEscrowOrder(w, o)
				}
				if req.Change == escrow.Remove {
					fmt.Fprintf(w, "%s removed\n", countText(len(req.Orders), "order"))
				}
			})
		})
	}
	return cmd
}

// readEscrowAmount returns the amount given by the flags, in minor units of the order's currency.
// It refuses zero, because the node would take zero to mean all of the order's remaining money.
func readEscrowAmount(cmd *cobra.Command, c *client.Client, order string, flags *amountFlags) (int64, error) {
	orders, err := c.EscrowOrders(cmd.Context(), &apiv1.ListEscrowOrdersRequest{Order: order})
	if err != nil {
		return 0, err
	}
	if len(orders) == 0 {
		return 0, bilingualUsage("订单 %s 不在资金监管中；全部订单见 risknet escrow orders", "orders: %s is not in any escrow here; see risknet escrow orders", order)
	}
	amount, err := flags.minorUnits(orders[0].Currency, "amount")
	if err == nil && amount <= 0 {
		err = bilingualUsage("金额须大于 0", "amount: must be more than 0")
	}
	return amount, err
}

func newEscrowDeliveredCommand() *cobra.Command {
	cmd := &cobra.Command{Use: "delivered ORDER... --carrier-reference REFERENCE", Short: "Record that the carrier has confirmed a delivery",
		Long: `Record that the carrier has confirmed the delivery of orders. They are then due to the merchant. Ask
the carrier itself, because the merchant's word does not count.`,
		Example: "  risknet escrow delivered T-2 --carrier-reference SF1400123456789"}
	in := &apiv1.ChangeEscrowOrdersRequest{Change: escrow.Delivered}
	cmd.Flags().StringVar(&in.Reference, "carrier-reference", "", "the carrier's `reference` for the delivery, such as its tracking number (required)")
	_ = cmd.MarkFlagRequired("carrier-reference")
	return asEscrowOrdersChange(cmd, in, nil)
}

func newEscrowRefundedCommand() *cobra.Command {
	cmd := &cobra.Command{Use: "refunded ORDER...", Short: "Record that the merchant has refunded orders",
		Long: `Record that the merchant has refunded orders. That ends them. For a partial refund, give its amount
and its number; the rest of the order stays in the escrow.`,
		Example: "  risknet escrow refunded T-3\n  risknet escrow refunded T-4 --amount-decimal 200.00 --reference R-881"}
	in := &apiv1.ChangeEscrowOrdersRequest{Change: escrow.Refunded}
	cmd.Flags().StringVar(&in.Reference, "reference", "", "the `number` of the refund; required with an amount")
	return asEscrowOrdersChange(cmd, in, addAmountFlags(cmd, "amount", "the refunded part of one order"))
}

const expectedAmountHelp = "for one order: fail unless exactly this amount is open"

func newEscrowPaidCommand() *cobra.Command {
	cmd := &cobra.Command{Use: "paid ORDER...", Short: "Record that you pay due orders out to the merchant",
		Long: `Record that you pay due orders out to the merchant. Move the money only if the command succeeds. It
refuses an order whose money the escrow has not released yet, or that is under a partner's hold.`,
		Example: "  risknet escrow paid T-1 T-2\n  risknet escrow paid T-1 --amount 360000"}
	return asEscrowOrdersChange(cmd, &apiv1.ChangeEscrowOrdersRequest{Change: escrow.PaidOut}, addAmountFlags(cmd, "amount", expectedAmountHelp))
}

func newEscrowReturnedCommand() *cobra.Command {
	cmd := &cobra.Command{Use: "returned ORDER...", Short: "Record that you return the money of orders to their buyers",
		Long: `Record that you return the money of orders to their buyers. This needs an earlier decision with
"risknet escrow decide". Move the money only if the command succeeds. Money that you return under a
partner's hold is recorded with risknet hold return, and the escrow counts it automatically.`,
		Example: "  risknet escrow returned T-5 T-6"}
	return asEscrowOrdersChange(cmd, &apiv1.ChangeEscrowOrdersRequest{Change: escrow.Returned}, addAmountFlags(cmd, "amount", expectedAmountHelp))
}

func newEscrowRemoveCommand() *cobra.Command {
	cmd := &cobra.Command{Use: "remove ORDER... --reason REASON", Short: "Remove orders that were added by mistake",
		Long: `Remove orders that were added by mistake, for example with a wrong amount. They no longer count in
the escrow's totals, and can be added again. Only a kept order with all of its money can be removed.`,
		Example: "  risknet escrow remove T-9 --reason 'it is an order of another merchant'"}
	in := &apiv1.ChangeEscrowOrdersRequest{Change: escrow.Remove}
	cmd.Flags().StringVar(&in.Reference, "reason", "", "what was wrong; personal numbers are masked (required)")
	_ = cmd.MarkFlagRequired("reason")
	return asEscrowOrdersChange(cmd, in, nil)
}
