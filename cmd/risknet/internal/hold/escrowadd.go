package hold

import (
	"cmp"
	"context"
	"errors"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/escrow"
	"github.com/risknet/risknet/fields"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/partner"
)

// EscrowAddOptions holds the flags of `risknet escrow add`, and the merchant found in its input
// table.
type EscrowAddOptions struct {
	path, paidBy, currency string
	isDryRun               bool
	amount                 *amountFlags
	table                  *cli.TableFlags
	merchant               firstMerchant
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
		Long: `Add a merchant's unsettled orders to its escrow. For each order, give the total that the buyer has
paid. Use the same order number as the buyer's institution.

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
	cmd.Flags().StringVar(&a.paidBy, "paid-by", "",
		"the buyer's `institution`; use \"other\" if that institution runs no risknet node")
	cmd.Flags().StringVar(&a.currency, "currency", "", "currency `code` (ISO 4217), such as CNY")
	cmd.Flags().BoolVar(&a.isDryRun, "dry-run", false, "show what would be added, without adding it")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		orders, err := a.readOrders(cmd, args[1:])
		if err != nil {
			return err
		}
		return withEscrow(cmd, args[0], func(c *client.Client, v *apiv1.Escrow) error {
			if err := a.merchant.verify(cmd.Context(), c, v.Id, args[0]); err != nil {
				return err
			}
			// A long table needs several calls. Dry-run them all before adding anything.
			out, err := addEscrowOrders(cmd, c, v.Id, orders, a.isDryRun || len(orders) > escrow.MaxOrdersPerCall)
			if err == nil && out.DryRun && !a.isDryRun {
				out, err = addEscrowOrders(cmd, c, v.Id, orders, false)
			}
			if err != nil {
				return err
			}
			return cli.Emit(cmd, out, func(w io.Writer) { out.print(w, orders) })
		})
	}
	return cmd
}

func addEscrowOrders(
	cmd *cobra.Command, c *client.Client, id string, orders []*apiv1.NewEscrowOrder, isDryRun bool,
) (escrowAddedJSON, error) {
	out := escrowAddedJSON{Escrow: id, DryRun: isDryRun}
	for batch := range slices.Chunk(orders, escrow.MaxOrdersPerCall) {
		response, err := c.AddEscrowOrders(cmd.Context(), &apiv1.AddEscrowOrdersRequest{
			Id:     id,
			Orders: batch,
			DryRun: isDryRun,
		})
		if err != nil && !isDryRun && out.Added > 0 {
			cli.Note(cmd, "added %s before this error; run the command again to add the rest",
				i18n.Count(int(out.Added), "order"))
		}
		if err != nil {
			return out, err
		}
		out.Added = out.Added + response.Added
		out.AlreadyInEscrow = out.AlreadyInEscrow + response.Known
	}
	return out, nil
}

// print prints the result. It includes the total amount of the orders in each currency, so that the
// user notices amounts in the wrong unit.
func (out escrowAddedJSON) print(w io.Writer, orders []*apiv1.NewEscrowOrder) {
	sums := map[string]int64{}
	for _, o := range orders {
		sums[o.Currency] += o.Amount
	}
	var amounts []string
	for _, currency := range slices.Sorted(maps.Keys(sums)) {
		amounts = append(amounts, partner.Amount(sums[currency], currency))
	}
	count := i18n.Count(len(orders), "order")
	total := strings.Join(amounts, cli.Tr("{amounts} and "))
	added := cli.FormatCount(int(out.Added))
	known := cli.FormatCount(int(out.AlreadyInEscrow))
	if out.DryRun {
		cli.Printf(w, "%s totaling %s: %s would be added, %s already in the escrow\n", count, total, added, known)
		return
	}
	cli.Printf(w, "%s totaling %s: %s added, %s already in the escrow\n", count, total, added, known)
}

func (a *EscrowAddOptions) defaults() fields.Texts {
	return fields.Texts{"paid_by": a.paidBy, "currency": a.currency}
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
	texts := a.defaults()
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

func (a *EscrowAddOptions) OpenRows(in io.Reader, options client.RowOptions) (*client.RowReader, error) {
	columns := fields.EscrowOrderForm.Columns()
	for i := range columns {
		columns[i].Required = a.defaults()[columns[i].Name] == ""
	}
	return openOrderRows(in, options, append(columns, listfile.Field{Name: "merchant"}), a.currency)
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
	rows.Peek()
	var table []client.Row
	for {
		row, err := rows.Next()
		if errors.Is(err, io.EOF) {
			cli.NoteSkippedRows(cmd, rows)
			return a.parseOrderRows(cmd, rows.Columns, table)
		}
		if err != nil {
			return nil, problem.Errorf("file: line %d: %w", rows.LineOf(row), err)
		}
		table = append(table, row)
	}
}

// parseOrderRows returns the orders in a table, or the errors of all invalid lines. It skips a final
// totals row, and rejects order numbers that a spreadsheet has rounded.
func (a *EscrowAddOptions) parseOrderRows(
	cmd *cobra.Command, columns []client.Column, table []client.Row,
) (orders []*apiv1.NewEscrowOrder, err error) {
	var lineErrs []error
	// The checks for totals and rounded numbers are shared with `hold ask`, and so use its types.
	var lines []holdLine
	states := orderStateFilter{refundHint: escrowRefundHint}
	file := &holdFile{path: a.path}
	lineByOrder := map[string]int{}
	for i := range table {
		row := &table[i]
		if i == len(table)-1 && len(lineErrs) == 0 && isTotalLine(columns, row, lines) {
			cli.Note(cmd, "line %d is left out as a totals row: it has no order number, and its amount is the sum of the other lines", row.Line)
			break
		}
		o, err := a.parseOrderRow(columns, row)
		if earlierLine := lineByOrder[o.Order]; err == nil && earlierLine != 0 {
			err = problem.Errorf("order: line %d has the same order number; correct the number, or remove one of the two lines", earlierLine)
		}
		if err == nil {
			err = cmp.Or(a.merchant.compare(columns, row), states.classifyRow(columns, row, o.Amount, o.Currency))
		}
		lineByOrder[o.Order] = row.Line
		if err != nil {
			lineErrs = append(lineErrs, withLineNumber(columns, row.Line, err))
		}
		orders = append(orders, o)
		lines = append(lines, holdLine{request: &apiv1.AskHoldRequest{
			Order:    o.Order,
			Amount:   o.Amount,
			Currency: o.Currency,
		}})
	}
	switch {
	case len(orders) == 0:
		return nil, problem.Errorf("file: %s has no orders below its header", cli.InputName(file.name()))
	case len(lineErrs) == 0 && orderNumbersLookRounded(lines):
		return nil, problem.Errorf("order: all long order numbers in %s end in zeros after their 15th digit, because a spreadsheet has rounded them; copy them again into a text column",
			cli.InputName(file.name()))
	}
	if len(lineErrs) > 0 {
		return nil, file.joinLineErrors(lineErrs)
	}
	orders = slices.DeleteFunc(orders, func(o *apiv1.NewEscrowOrder) bool { return states.leftOut[lineByOrder[o.Order]] })
	if len(states.leftOut) > 0 {
		defer cli.Note(cmd, "if a refunded order is already in the escrow, record its refund with risknet escrow refunded")
	}
	return orders, states.reportSkippedRows(cmd, file.name(), len(orders))
}

// firstMerchant records the first merchant that appears in a table, and its line.
type firstMerchant struct {
	name string
	line int
}

// compare returns an error if a row has a different merchant than the first. An escrow belongs to
// one merchant. Without this check, a table of all unsettled orders would freeze the money of
// honest merchants too.
func (first *firstMerchant) compare(columns []client.Column, row *client.Row) error {
	i := slices.IndexFunc(columns, func(c client.Column) bool { return c.Field == "merchant" })
	switch {
	case i < 0 || row.Cells[i] == "":
	case first.name == "":
		*first = firstMerchant{row.Cells[i], row.Line}
	case !strings.EqualFold(first.name, row.Cells[i]):
		return problem.Errorf("merchant: line %d has a different merchant; an escrow covers only one merchant, so remove the other merchants' orders", first.line)
	}
	return nil
}

// verify returns an error unless the table's merchant is the merchant of the given escrow. A
// merchant is written as ACQUIRER/NUMBER. If the table has only the number, the acquirer comes from
// escrowArg, the command's ESCROW argument.
func (first *firstMerchant) verify(ctx context.Context, c *client.Client, escrowID, escrowArg string) error {
	if first.name == "" {
		return nil
	}
	merchant := first.name
	if acquirer, _, hasCode := strings.Cut(escrowArg, "/"); hasCode && !strings.Contains(merchant, "/") {
		merchant = acquirer + "/" + merchant
	}
	if !strings.Contains(merchant, "/") {
		return problem.Errorf("merchant: line %d has no acquirer code; specify the escrow by its merchant, such as 0102/4711, instead of by its id", first.line)
	}
	escrows, err := c.EscrowsOf(ctx, merchant)
	if err != nil || slices.ContainsFunc(escrows, func(e *apiv1.Escrow) bool { return e.Id == escrowID }) {
		return err
	}
	return problem.Errorf("merchant: the merchant in line %d does not match the escrow; include only orders of the escrow's merchant", first.line)
}

func (a *EscrowAddOptions) parseOrderRow(columns []client.Column, row *client.Row) (*apiv1.NewEscrowOrder, error) {
	o := &apiv1.NewEscrowOrder{}
	texts := a.defaults()
	if row.Fault != "" {
		return o, row.Err()
	}
	if _, hasOrder := orderCell(columns, row); !hasOrder {
		return o, problem.Errorf("order: the order number is missing or has no digits; fill it in, or remove the line if it is a totals row")
	}
	for i, c := range columns {
		texts[c.Field] = cmp.Or(row.Cells[i], texts[c.Field])
	}
	if err := fields.EscrowOrderForm.Read(o, texts); err != nil {
		return o, err
	}
	return o, cmp.Or(client.RefusePersonalOrderNumber(o.Order), escrow.ValidateNewOrder(o))
}
