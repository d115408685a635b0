package hold

import (
	"fmt"
	"io"
	"slices"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	"github.com/risknet/risknet/api/escrow"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/textform"
	"github.com/risknet/risknet/jobs/fields"
)

// These commands are for a buyer's institution. They concern orders for which the merchant's
// acquirer keeps the money in escrow.

func addAcquirerFlag(cmd *cobra.Command) *string {
	name := cmd.Flags().String("partner", "",
		"the merchant's acquirer, which is the `institution` that withholds the money (required)")
	_ = cmd.MarkFlagRequired("partner")
	return name
}

func newEscrowCustomersCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "customers --partner INSTITUTION",
		Short: "Ask an acquirer which of your customers' orders are in its escrows",
		Long: `Ask a merchant's acquirer which of your customers' orders it still keeps in escrow. You do not see
the orders of other institutions' customers. Your node does not store the response.`,
		Example: "  risknet escrow customers --partner member-2",
		Args:    cobra.NoArgs,
	}
	acquirer := addAcquirerFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return cli.WithNode(cmd, func(c *client.Client) error {
			list, err := c.CustomerOrders(cmd.Context(), *acquirer)
			if err != nil {
				return err
			}
			return cli.Emit(cmd, fields.CustomerOrder.Objects(list), func(w io.Writer) {
				printEscrowOrders(w, list, cli.Tr("your customers have no open orders in escrow at %s", textform.OneLine(*acquirer)))
			})
		})
	}
	return cmd
}

func newEscrowConfirmCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "confirm ORDER... --partner INSTITUTION",
		Short: "Confirm to an acquirer that your customers have received their orders",
		Long: `Confirm to an acquirer that your customers have received their orders. The acquirer then pays the
merchant. You cannot undo a confirmation, so ask your customer first.

Your node signs the confirmation. If the acquirer's node is down, your node sends the confirmation
later. If the acquirer rejects the confirmation for one order, the exit code is 1, but the other
orders are not affected.`,
		Example: "  risknet escrow confirm T-1 --partner member-2",
		Args:    cobra.MinimumNArgs(1),
	}
	acquirer := addAcquirerFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		orders, err := parseOrderNumbers(args)
		if err != nil {
			return err
		}
		return cli.WithNode(cmd, func(c *client.Client) error {
			list, err := c.ConfirmDeliveries(cmd.Context(), *acquirer, orders)
			if err == nil {
				err = emitConfirmations(cmd, list)
			}
			refused := slices.DeleteFunc(list, func(d *apiv1.DeliveryConfirmation) bool {
				return d.State == escrow.Waiting || d.State == escrow.Accepted
			})
			if err != nil || len(refused) == 0 {
				return err
			}
			return problem.Errorf("order: %s rejected %d of the confirmations; to list the orders in its escrows, run risknet escrow customers",
				refused[0].Partner, len(refused))
		})
	}
	return cmd
}

func newEscrowConfirmationsCommand() *cobra.Command {
	return &cobra.Command{
		Use:     "confirmations",
		Short:   "List the deliveries that you have confirmed, with the acquirers' responses",
		Example: "  risknet escrow confirmations",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return cli.WithNode(cmd, func(c *client.Client) error {
				list, err := c.Confirmations(cmd.Context())
				if err != nil {
					return err
				}
				return emitConfirmations(cmd, list)
			})
		},
	}
}

func emitConfirmations(cmd *cobra.Command, confirmations []*apiv1.DeliveryConfirmation) error {
	return cli.Emit(cmd, fields.Confirmation.Objects(confirmations), func(w io.Writer) {
		if len(confirmations) == 0 {
			fmt.Fprintln(w, cli.Tr("you have not confirmed any deliveries"))
			return
		}
		var rows []table.Row
		for _, d := range confirmations {
			rows = append(rows, table.Row{
				textform.OneLine(d.Partner),
				textform.OneLine(d.Order),
				cli.Tr("%s", fields.ConfirmationStates.Text(d.State)),
			})
		}
		cli.PrintTable(w, cli.Columns("partner", "order", "state"), rows)
	})
}
