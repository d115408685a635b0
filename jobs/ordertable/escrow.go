package ordertable

import (
	"cmp"
	"errors"
	"io"
	"slices"
	"strings"

	"github.com/risknet/risknet/api/escrow"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/fields"
)

// EscrowTable reads the orders for one escrow.
type EscrowTable struct {
	Name             any           // of the file, for messages
	PaidBy, Currency string        // for lines that have none
	Notes            []i18n.Text   // about the lines that Read has left out
	Merchant         FirstMerchant // set by Read
}

// Defaults returns the values for empty cells.
func (t *EscrowTable) Defaults() fields.Texts {
	return fields.Texts{"paid_by": t.PaidBy, "currency": t.Currency}
}

// OpenRows requires the columns that have no default.
func (t *EscrowTable) OpenRows(in io.Reader, options client.RowOptions) (*client.RowReader, error) {
	columns := fields.EscrowOrderForm.Columns()
	for i := range columns {
		columns[i].Required = t.Defaults()[columns[i].Name] == ""
	}
	return Open(in, options, append(columns, listfile.Field{Name: "merchant"}), t.Currency)
}

// Read returns all orders, or the errors of all invalid lines.
func (t *EscrowTable) Read(rows *client.RowReader) ([]*apiv1.NewEscrowOrder, error) {
	rows.Peek()
	var table []client.Row
	for {
		row, err := rows.Next()
		if errors.Is(err, io.EOF) {
			return t.parseOrderRows(rows.Columns, table)
		}
		if err != nil {
			return nil, problem.Errorf("file: line %d: %w", rows.LineOf(row), err)
		}
		table = append(table, row)
	}
}

// parseOrderRows returns the orders in a table, or the errors of all invalid lines. It skips a final
// totals row, and rejects order numbers that a spreadsheet has rounded.
func (t *EscrowTable) parseOrderRows(columns []client.Column, table []client.Row) (orders []*apiv1.NewEscrowOrder, err error) {
	var lineErrs []error
	states := StateFilter{RefundHint: escrowRefundHint}
	lineByOrder := map[string]int{}
	for i := range table {
		row := &table[i]
		if i == len(table)-1 && len(lineErrs) == 0 && IsTotalLine(columns, row, orders) {
			t.Notes = append(t.Notes, i18n.Textf("line %d is left out as a totals row: it has no order number, and its amount is the sum of the other lines", row.Line))
			break
		}
		o, err := t.parseOrderRow(columns, row)
		if earlierLine := lineByOrder[o.Order]; err == nil && earlierLine != 0 {
			err = problem.Errorf("order: line %d has the same order number; correct the number, or remove one of the two lines", earlierLine)
		}
		if err == nil {
			err = cmp.Or(t.Merchant.compare(columns, row), states.Classify(columns, row, o.Amount, o.Currency))
		}
		lineByOrder[o.Order] = row.Line
		if err != nil {
			lineErrs = append(lineErrs, AtLine(columns, row.Line, err))
		}
		orders = append(orders, o)
	}
	switch {
	case len(orders) == 0:
		return nil, problem.Errorf("file: %s has no orders below its header", t.Name)
	case len(lineErrs) == 0 && LookRounded(orders):
		return nil, problem.Errorf("order: all long order numbers in %s end in zeros after their 15th digit, because a spreadsheet has rounded them; copy them again into a text column",
			t.Name)
	}
	if len(lineErrs) > 0 {
		return nil, JoinLineErrors(t.Name, lineErrs)
	}
	orders = slices.DeleteFunc(orders, func(o *apiv1.NewEscrowOrder) bool { return states.LeftOut[lineByOrder[o.Order]] })
	notes, err := states.Notes(t.Name, len(orders))
	t.Notes = append(t.Notes, notes...)
	if len(states.LeftOut) > 0 {
		t.Notes = append(t.Notes, i18n.Textf("if a refunded order is already in the escrow, record its refund with risknet escrow refunded"))
	}
	return orders, err
}

func (t *EscrowTable) parseOrderRow(columns []client.Column, row *client.Row) (*apiv1.NewEscrowOrder, error) {
	o := &apiv1.NewEscrowOrder{}
	texts := fields.Texts{}
	if row.Fault != "" {
		return o, row.Err()
	}
	if _, hasOrder := NumberCell(columns, row); !hasOrder {
		return o, problem.Errorf("order: the order number is missing or has no digits; fill it in, or remove the line if it is a totals row")
	}
	for i, c := range columns {
		texts[c.Field] = cmp.Or(row.Cells[i], texts[c.Field])
	}
	return t.ParseOrder(texts)
}

// ParseOrder reads one order, whose empty fields get the table's defaults.
func (t *EscrowTable) ParseOrder(texts fields.Texts) (*apiv1.NewEscrowOrder, error) {
	o := &apiv1.NewEscrowOrder{}
	for name, text := range t.Defaults() {
		texts[name] = cmp.Or(texts[name], text)
	}
	if err := fields.EscrowOrderForm.Read(o, texts); err != nil {
		return o, err
	}
	return o, cmp.Or(client.RefusePersonalOrderNumber(o.Order), escrow.ValidateNewOrder(o))
}

// FirstMerchant records the first merchant that appears in a table, and its line.
type FirstMerchant struct {
	Name string
	Line int
}

// compare returns an error if a row has a different merchant than the first. An escrow belongs to
// one merchant. Without this check, a table of all unsettled orders would freeze the money of
// honest merchants too.
func (first *FirstMerchant) compare(columns []client.Column, row *client.Row) error {
	i := slices.IndexFunc(columns, func(c client.Column) bool { return c.Field == "merchant" })
	switch {
	case i < 0 || row.Cells[i] == "":
	case first.Name == "":
		*first = FirstMerchant{row.Cells[i], row.Line}
	case !strings.EqualFold(first.Name, row.Cells[i]):
		return problem.Errorf("merchant: line %d has a different merchant; an escrow covers only one merchant, so remove the other merchants' orders", first.Line)
	}
	return nil
}
