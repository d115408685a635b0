package days

import (
	"slices"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/listfile"
)

// refundStates holds back a file's rows with WeChat Pay's state REFUND. In a table of orders they are payments, and
// in a bill they are refunds. Only the whole file shows which it is.
type refundStates struct {
	rows   []client.Row
	isBill bool
}

// take reports whether the row has that state.
func (r *refundStates) take(columns []client.Column, row *client.Row) bool {
	if !listfile.HasRefundState(columns, row) {
		return false
	}
	r.rows = append(r.rows, *row)
	r.isBill = r.isBill || listfile.IsRefundRow(columns, row)
	return true
}

// addRefundStates counts the rows that were held back. An order with a second row also makes its file a bill, unless
// that row may come from another file.
func (s *SettlementReader) addRefundStates(r *refundStates, columns []client.Column, unit client.AmountUnit) {
	isCounted := func(row client.Row) bool {
		return s.Book.Has(hashParties(columns, &row), listfile.NormaliseOrderNumber(listfile.CellByField(columns, &row, "transaction_id")))
	}
	isBill := r.isBill || !s.Several && slices.ContainsFunc(r.rows, isCounted)
	for _, row := range r.rows {
		if isBill || isCounted(row) {
			s.Refunds++
		} else if err := s.add(columns, &row, unit); err != nil {
			s.Reject(row.Line, err)
		}
	}
}
