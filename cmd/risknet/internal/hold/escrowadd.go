package hold

import (
	"cmp"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/api/escrow"
	"github.com/risknet/risknet/api/partner"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/fields"
	"github.com/risknet/risknet/jobs/ordertable"
	"github.com/risknet/risknet/jobs/usecase"
)

// EscrowAddOptions holds the flags of `risknet escrow add`, and the merchant found in its input
// table.
type EscrowAddOptions struct {
	ordertable.EscrowTable
	path     string
	isDryRun bool
	amount   *amountFlags
	table    *cli.TableFlags
}

type escrowAddedJSON struct {
	Escrow          string `json:"escrow"`
	Added           uint32 `json:"added"`
	AlreadyInEscrow uint32 `json:"known"`
	DryRun          bool   `json:"dry_run,omitempty"`
}

func newEscrowAddCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "add ESCROW ORDER | ESCROW --file FILE",
		Short: "Add a merchant's unsettled orders to its escrow",
		Long: `Add a merchant's unsettled orders to its escrow. For each order, specify the total that the buyer
has paid. Use the same order number as the buyer's institution.

With --file, you can add many orders at once. The file is CSV, XLSX or NDJSON, and has these
columns: ` + fillableColumns(fields.EscrowOrderForm) + `.
Write amounts as decimal numbers, such as 500.00. If a line has no paid_by or currency, the value of
--paid-by or --currency is used. If the file also has a "merchant" column, that column must contain
only the escrow's merchant.

If any line is invalid, nothing is added. Orders that the file marks as failed, closed or fully
refunded are skipped. You can safely add the same file again, because orders that are already in the
escrow are not changed.

` + escrowArgumentHelp,
		Example: "  risknet escrow add 0102/4711 T-1 --paid-by member-1 --amount-decimal 3600.00 --currency CNY\n  risknet escrow add 0102/4711 --file unsettled.csv --currency CNY",
		Args:    cobra.RangeArgs(1, 2),
	}
	a := &EscrowAddOptions{
		amount: addAmountFlags(cmd, "amount", "amount that the buyer has paid"),
		table:  cli.AddTableFlags(cmd, cli.TableFormatsHelp),
	}
	cmd.Flags().StringVar(&a.path, "file", "", "read the orders from this `file`; use - for standard input")
	cmd.Flags().StringVar(&a.PaidBy, "paid-by", "",
		"the buyer's `institution`; use \"other\" if that institution runs no risknet node")
	cmd.Flags().StringVar(&a.Currency, "currency", "", "currency `code` (ISO 4217), such as CNY")
	cmd.Flags().BoolVar(&a.isDryRun, "dry-run", false, "show what would be added, without adding it")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		orders, err := a.readOrders(cmd, args[1:])
		if err != nil {
			return err
		}
		return withEscrow(cmd, args[0], func(c *client.Client, v *apiv1.Escrow) error {
			request := usecase.EscrowOrders{EscrowID: v.Id, Orders: orders, FileMerchant: a.Merchant, NamedMerchant: args[0]}
			plan, err := request.Plan(cmd.Context(), c)
			if err != nil {
				return err
			}
			counts := plan.Expected
			if !a.isDryRun {
				if counts, err = plan.Apply(cmd.Context()); err != nil {
					return err
				}
			}
			out := escrowAddedJSON{Escrow: v.Id, Added: counts.Added, AlreadyInEscrow: counts.Known, DryRun: a.isDryRun}
			return cli.Emit(cmd, out, func(w io.Writer) { out.print(w, len(orders), plan.Sums) })
		})
	}
	return cmd
}

func (out escrowAddedJSON) print(w io.Writer, orderCount int, sums map[string]int64) {
	var amounts []string
	for _, currency := range slices.Sorted(maps.Keys(sums)) {
		amounts = append(amounts, partner.Amount(sums[currency], currency))
	}
	count := i18n.Count(orderCount, "order")
	total := strings.Join(amounts, cli.Tr("{amounts} and "))
	added := cli.FormatCount(int(out.Added))
	known := cli.FormatCount(int(out.AlreadyInEscrow))
	if out.DryRun {
		cli.Printf(w, "%s totaling %s: %s would be added, %s already in the escrow\n", count, total, added, known)
		return
	}
	cli.Printf(w, "%s totaling %s: %s added, %s already in the escrow\n", count, total, added, known)
}

func (a *EscrowAddOptions) readOrders(cmd *cobra.Command, args []string) ([]*apiv1.NewEscrowOrder, error) {
	switch {
	case (a.path == "") == (len(args) == 0):
		return nil, cli.Usagef("order: specify either one order number or --file")
	case a.path != "" && *a.amount != (amountFlags{}):
		return nil, cli.Usagef("amount: this flag applies only to a single order; with --file, put the amounts in the file")
	case a.path != "":
		return a.readTable(cmd)
	}
	o := &apiv1.NewEscrowOrder{}
	texts := a.Defaults()
	texts["order"] = args[0]
	err := cmp.Or(a.table.RefuseUnusedZone(a.path), fields.EscrowOrderForm.Without("amount").Read(o, texts))
	if err == nil {
		o.Amount, err = a.amount.minorUnits(o.Currency, "amount")
	}
	if err := cmp.Or(err, escrow.ValidateNewOrder(o)); err != nil {
		return nil, problem.Usage.Wrap(err)
	}
	return []*apiv1.NewEscrowOrder{o}, nil
}

func (a *EscrowAddOptions) readTable(cmd *cobra.Command) ([]*apiv1.NewEscrowOrder, error) {
	file, _, _, err := cli.OpenInputUpTo(cmd, a.path, cli.MaxBytesInMemory)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	rows, err := a.table.Open(cmd, file, a.OpenRows)
	if err != nil {
		return nil, err
	}
	a.Name = (&holdFile{path: a.path}).name()
	orders, err := a.Read(rows)
	cli.NoteSkippedRows(cmd, rows)
	printNotes(cmd, a.Notes)
	return orders, err
}
