package main

import (
	"errors"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/fields"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
)

var holdFileHelp = `With --file, you can request holds for many orders at once. The file is CSV, XLSX or NDJSON, and can
have these columns: ` + fillableColumns(fields.HoldRequestForm) + `.
Write amounts as decimal numbers, such as 500.00. If a column is missing or a cell is empty, the
value of the matching flag is used. If any line is invalid, nothing is sent. Orders that the file
marks as failed, closed or fully refunded are skipped.

If the command is interrupted, run it again with the same file. It skips requests that were already
sent. However, it sends withdrawn and lapsed requests again. To prevent that, remove their lines
from the file first.`

// holdFile is a table of purchase orders. For each order, the user asks another institution (the
// partner) to hold the money rather than pay it out.
type holdFile struct {
	path   string
	table  *cli.TableFlags
	header []client.Column
	zone   *time.Location // zone assumed for times that have none; nil if there were no such times
}

// holdLine pairs a line of the table with its hold request.
type holdLine struct {
	number              int
	request             *apiv1.AskHoldRequest
	earlierRequests     []*apiv1.Hold // for the same order
	coveredBy           *apiv1.Hold   // earlier request that makes this line redundant, if any
	replaced            *apiv1.Hold   // withdrawn or lapsed request that this line repeats, if any
	ignoredChangedField string        // field whose new value is ignored because of coveredBy
}

// requestHolds sends the requests of the table, but only if all lines are valid.
func (f *holdFile) requestHolds(cmd *cobra.Command, defaults *holdDefaults) error {
	if merchant := defaults.texts["merchant"]; merchant != "" {
		if err := client.ValidMerchant(merchant); err != nil {
			return problem.Usage.Wrap(err)
		}
	}
	lines, err := f.readLines(cmd, defaults)
	if err != nil {
		return err
	}
	if defaults.invalidMerchantCount > 0 && defaults.texts["merchant"] == "" {
		cli.Note(cmd, "ignoring the merchant in %s, because it is not an identifier such as 0102/4711; your node will look up the merchant in its stored checks instead", i18n.Count(defaults.invalidMerchantCount, "line"))
	}
	return cli.WithNode(cmd, func(c *client.Client) error {
		cli.NoteZone(cmd, c, f.zone)
		lineErrs, err := f.compareWithSentHolds(cmd, c, lines)
		if err := errors.Join(err, f.joinLineErrors(lineErrs)); err != nil {
			return err
		}
		return sendHoldRequests(cmd, c, lines)
	})
}

func (f *holdFile) name() string {
	if f.path == "-" {
		return string(cli.StandardInputName)
	}
	return f.path
}

// joinLineErrors combines the errors of all lines. It returns nil if there are none.
func (f *holdFile) joinLineErrors(lineErrs []error) error {
	if len(lineErrs) == 0 {
		return nil
	}
	shown := lineErrs[:min(len(lineErrs), cli.MaxShownErrors)]
	if omitted := len(lineErrs) - len(shown); omitted > 0 {
		shown = append(slices.Clone(shown), problem.Errorf("and %d more", omitted))
	}
	var english, chinese []string
	for _, lineErr := range shown {
		english, chinese = append(english, lineErr.Error()), append(chinese, problem.ChineseAlone(lineErr))
	}
	details := i18n.Pair(strings.Join(english, "\n  "), strings.Join(chinese, "\n  "))
	return problem.Errorf("file: nothing was sent, because %s of %s must be corrected:\n  %s", i18n.Count(len(lineErrs), "line"), cli.InputName(f.name()), details)
}

func (f *holdFile) readLines(cmd *cobra.Command, defaults *holdDefaults) (lines []holdLine, err error) {
	file, _, _, err := cli.OpenInputUpTo(cmd, f.path, cli.MaxBytesInMemory)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	rows, err := f.table.Open(cmd, file, defaults.openRows)
	if err != nil {
		return nil, err
	}
	f.header = rows.Columns
	rows.Peek() // look ahead to detect the order of day and month
	var allRows []client.Row
	for {
		row, err := rows.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return nil, problem.Errorf("file: line %d: %w", rows.LineOf(row), err)
		}
		allRows = append(allRows, row)
	}
	cli.NoteSkippedRows(cmd, rows)
	f.zone = rows.AssumedZone()
	return f.readRequests(cmd, defaults, allRows)
}

// readRequests converts rows to hold requests. The error describes the invalid rows.
func (f *holdFile) readRequests(cmd *cobra.Command, defaults *holdDefaults, allRows []client.Row) (lines []holdLine, err error) {
	var lineErrs []error
	lineByOrder, states := map[[2]string]int{}, orderStateFilter{refundHint: holdRefundHint}
	for i := range allRows {
		row := &allRows[i]
		if i == len(allRows)-1 && len(lineErrs) == 0 && isTotalLine(f.header, row, lines) {
			cli.Note(cmd, "skipping line %d: it has no order number, and its amount is the total of the other lines", row.Line)
			break
		}
		request, err := defaults.readRequest(f.header, row)
		if err == nil {
			key := [2]string{strings.ToLower(request.Partner), request.Order}
			if previousLine := lineByOrder[key]; previousLine != 0 {
				err = problem.Errorf("order: line %d has the same order number; correct the number, or remove one of the two lines", previousLine)
			}
			lineByOrder[key] = row.Line
		}
		if err == nil {
			err = states.classifyRow(f.header, row, request.Amount, request.Currency)
		}
		if err != nil {
			lineErrs = append(lineErrs, withLineNumber(f.header, row.Line, err))
		}
		lines = append(lines, holdLine{number: row.Line, request: request})
	}
	if len(lines) == 0 {
		return nil, problem.Errorf("file: %s has no orders below its header", cli.InputName(f.name()))
	}
	if len(lineErrs) == 0 && orderNumbersLookRounded(lines) {
		return nil, problem.Errorf("order: a spreadsheet has rounded the long order numbers in %s (all digits after the 15th are zero); copy the original numbers into a column formatted as text", cli.InputName(f.name()))
	}
	if len(lineErrs) > 0 {
		return lines, f.joinLineErrors(lineErrs)
	}
	lines = slices.DeleteFunc(lines, func(l holdLine) bool { return states.leftOut[l.number] })
	return lines, states.reportSkippedRows(cmd, f.name(), len(lines))
}

// orderNumbersLookRounded reports whether a spreadsheet has rounded the order numbers. Spreadsheets
// keep 15 digits and replace the rest with zeros. The result is true if every digit after the 15th
// is zero, and the table has at least four such digits. Real numbers meet this condition by chance
// in at most one file in 10,000.
func orderNumbersLookRounded(lines []holdLine) bool {
	const keptDigits, minZeros = 15, 4
	zeros := 0
	for _, l := range lines {
		if len(l.request.Order) <= keptDigits || strings.Trim(l.request.Order, "0123456789") != "" {
			continue
		}
		rest := l.request.Order[keptDigits:]
		if strings.Trim(rest, "0") != "" {
			return false
		}
		zeros += len(rest)
	}
	return zeros >= minZeros
}

// readRequest builds a request from a table row. Empty or missing cells take their value from the
// flags.
func (defaults *holdDefaults) readRequest(columns []client.Column, row *client.Row) (*apiv1.AskHoldRequest, error) {
	if _, hasOrder := orderCell(columns, row); !hasOrder && hasTotalWord(row) {
		return nil, problem.Errorf("order: this line is a total and has no order number; remove totals from the table")
	}
	if row.Fault != "" {
		return nil, row.Err()
	}
	texts := fields.Texts{}
	maps.Copy(texts, defaults.texts)
	for i, c := range columns {
		if c.Field == "merchant" && row.Cells[i] != "" && client.ValidMerchant(row.Cells[i]) != nil {
			defaults.invalidMerchantCount++ // probably a name; ignore it rather than delay the hold
		} else if row.Cells[i] != "" {
			texts[c.Field] = row.Cells[i]
		}
	}
	if texts["amount"] == "" && defaults.amount == (amountFlags{}) {
		return nil, problem.Errorf("amount: no amount was given; enter an amount")
	}
	request, err := defaults.buildRequest(texts)
	if err != nil {
		return nil, err
	}
	if !strings.ContainsAny(request.Order, "0123456789") {
		return nil, problem.Errorf("order: %q contains no digits; enter the order number, or remove the line if it is a total", request.Order)
	}
	return request, fields.ValidHoldRequest(request)
}

// orderCell returns the order cell of a row, and reports whether it looks like an order number.
func orderCell(columns []client.Column, row *client.Row) (order string, hasOrder bool) {
	index := slices.IndexFunc(columns, func(c client.Column) bool { return c.Field == "order" })
	if index >= 0 && index < len(row.Cells) {
		order = row.Cells[index]
	}
	return order, strings.ContainsAny(order, "0123456789") && !client.IsTotal(order)
}

// hasTotalWord reports whether any cell contains a word such as "sum" or "total".
func hasTotalWord(row *client.Row) bool {
	return slices.ContainsFunc(strings.FieldsFunc(row.Text, func(r rune) bool { return strings.ContainsRune(",;\t|\"", r) }), client.IsTotal)
}

// isTotalLine reports whether row, the last of a table, is the sum of the preceding lines. If
// only one line precedes it, the row could be a second order with a missing order number, so it
// must also contain a word such as "total".
func isTotalLine(columns []client.Column, row *client.Row, lines []holdLine) bool {
	index := slices.IndexFunc(columns, func(c client.Column) bool { return c.Field == "amount" })
	if _, hasOrder := orderCell(columns, row); hasOrder || index < 0 || index >= len(row.Cells) || len(lines) == 0 || len(lines) == 1 && !hasTotalWord(row) {
		return false
	}
	sum, currency := int64(0), lines[0].request.Currency
	for _, l := range lines {
		if l.request.Currency != currency {
			return false
		}
		sum += l.request.Amount
	}
	amount, err := client.Money(row.Cells[index], currency)
	return err == nil && amount == sum
}

// withLineNumber prefixes err with the line number, and with the column title if that differs from
// the field name in err.
func withLineNumber(columns []client.Column, line int, err error) error {
	field := problem.FieldOf(err)
	index := slices.IndexFunc(columns, func(c client.Column) bool { return c.Field == field })
	if field == "" || index < 0 || strings.EqualFold(columns[index].Name, field) {
		return problem.Errorf("line %d: %w", line, err)
	}
	return problem.Errorf("line %d, column %q: %w", line, columns[index].Name, err)
}
