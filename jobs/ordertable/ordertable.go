// Package ordertable reads tables of purchase orders, for holds and escrows. It finds totals, rounded
// numbers, and orders that were not paid.
package ordertable

import (
	"io"
	"slices"
	"strings"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/days"
	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
)

// Order is a line that has been read.
type Order interface {
	GetOrder() string
	GetAmount() int64
	GetCurrency() string
}

const maxShownLines = 10

// Open opens a table of purchase orders. currency is the default, and may be empty.
func Open(in io.Reader, options client.RowOptions, columns []listfile.Field, currency string) (*client.RowReader, error) {
	options.RefusesHiddenRows = true
	rows, err := client.NewRowReader(in, options.WithFields(slices.Concat(columns, orderStateColumns)))
	if err != nil {
		return nil, err
	}
	if code, err := client.CurrencyCode(currency); err == nil {
		if err := rows.RefuseOtherCurrency(code); err != nil {
			return nil, problem.Usage.Wrap(err)
		}
	}
	rows.SetDefaultUnit(string(client.AmountsYuan))
	for _, c := range rows.Columns {
		if c.Field == "amount" && listfile.TitleSaysMinorUnits(c.Name) {
			return nil, problem.Usage.Errorf("column: %q is in minor units; write the amounts as decimal numbers, such as 500.00", c.Name)
		}
	}
	return rows, nil
}

// JoinLineErrors combines the errors of all lines. It returns nil if there are none.
func JoinLineErrors(fileName any, lineErrs []error) error {
	if len(lineErrs) == 0 {
		return nil
	}
	shown := lineErrs[:min(len(lineErrs), maxShownLines)]
	if omitted := len(lineErrs) - len(shown); omitted > 0 {
		shown = append(slices.Clone(shown), problem.Errorf("and %d more", omitted))
	}
	var english, chinese []string
	for _, lineErr := range shown {
		english = append(english, lineErr.Error())
		chinese = append(chinese, problem.ChineseAlone(lineErr))
	}
	details := i18n.Pair(strings.Join(english, "\n  "), strings.Join(chinese, "\n  "))
	return problem.Errorf("file: nothing was sent, because %s of %s must be corrected:\n  %s",
		i18n.Count(len(lineErrs), "line"), fileName, details)
}

// LookRounded reports whether a spreadsheet has rounded the order numbers. Spreadsheets
// keep 15 digits and replace the rest with zeros. The result is true if every digit after the 15th
// is zero, and the table has at least four such digits. Real numbers meet this condition by chance
// in at most one file in 10,000.
func LookRounded[O Order](lines []O) bool {
	const keptDigits, minZeros = 15, 4
	zeros := 0
	for _, l := range lines {
		if len(l.GetOrder()) <= keptDigits || strings.Trim(l.GetOrder(), "0123456789") != "" {
			continue
		}
		rest := l.GetOrder()[keptDigits:]
		if strings.Trim(rest, "0") != "" {
			return false
		}
		zeros += len(rest)
	}
	return zeros >= minZeros
}

// NumberCell returns the order cell of a row, and reports whether it looks like an order number.
func NumberCell(columns []client.Column, row *client.Row) (order string, hasOrder bool) {
	index := slices.IndexFunc(columns, func(c client.Column) bool { return c.Field == "order" })
	if index >= 0 && index < len(row.Cells) {
		order = row.Cells[index]
	}
	return order, strings.ContainsAny(order, "0123456789") && !days.IsTotal(order)
}

// HasTotalWord reports whether any cell contains a word such as "sum" or "total".
func HasTotalWord(row *client.Row) bool {
	return slices.ContainsFunc(strings.FieldsFunc(row.Text, func(r rune) bool {
		return strings.ContainsRune(",;\t|\"",
			r)
	}), days.IsTotal)
}

// IsTotalLine reports whether row, the last of a table, is the sum of the preceding lines. If
// only one line precedes it, the row could be a second order with a missing order number, so it
// must also contain a word such as "total".
func IsTotalLine[O Order](columns []client.Column, row *client.Row, lines []O) bool {
	index := slices.IndexFunc(columns, func(c client.Column) bool { return c.Field == "amount" })
	_, hasOrder := NumberCell(columns, row)
	if hasOrder || index < 0 || index >= len(row.Cells) || len(lines) == 0 || len(lines) == 1 && !HasTotalWord(row) {
		return false
	}
	sum := int64(0)
	currency := lines[0].GetCurrency()
	for _, l := range lines {
		if l.GetCurrency() != currency {
			return false
		}
		sum += l.GetAmount()
	}
	amount, err := client.Money(row.Cells[index], currency)
	return err == nil && amount == sum
}

// AtLine prefixes err with the line number, and with the column title if that differs from
// the field name in err.
func AtLine(columns []client.Column, line int, err error) error {
	field := problem.FieldOf(err)
	index := slices.IndexFunc(columns, func(c client.Column) bool { return c.Field == field })
	if field == "" || index < 0 || strings.EqualFold(columns[index].Name, field) {
		return problem.Errorf("line %d: %w", line, err)
	}
	return problem.Errorf("line %d, column %q: %w", line, columns[index].Name, err)
}
