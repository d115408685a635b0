package main

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/fields"
	"github.com/risknet/risknet/internal/bilingual"
)

var holdFileHelp = `With --file, you can request holds for many orders. The file is CSV, XLSX or NDJSON, and can have the
columns ` + fillableColumns(fields.HoldRequestForm) + `.
Amounts are in the currency itself, such as 500.00. The flags give the values that a line does not have.
If a line is wrong, nothing is sent.

If the command is interrupted, run it again: it does not repeat requests that were sent. It does repeat a
request that was withdrawn or has lapsed; if you do not want that, remove the line.`

// holdFile is a table of orders. The user asks other institutions for a hold of each order: they
// should not pay out its money yet.
type holdFile struct {
	path   string
	table  *tableFlags
	header []client.Column
	zone   *time.Location // time zone that was assumed for times without a zone; nil if there were none
}

// holdLine is a line of the table with the request that it describes.
type holdLine struct {
	number      int
	request     *apiv1.AskHoldRequest
	earlier     []*apiv1.Hold // earlier requests about the order
	coveredBy   *apiv1.Hold   // earlier request that makes this one unnecessary; nil if none does
	replaced    *apiv1.Hold   // withdrawn or lapsed request that this one repeats; nil if none
	unsentField string        // changed field that is not sent, because the partner has answered the earlier request
}

// requestHolds sends the requests of the table, but only if all lines are valid.
func (f *holdFile) requestHolds(cmd *cobra.Command, flags *holdDefaults) error {
	if merchant := flags.texts["merchant"]; merchant != "" {
		if err := client.ValidMerchant(merchant); err != nil {
			return usageError{err}
		}
	}
	lines, err := f.readLines(cmd, flags)
	if err != nil {
		return err
	}
	if flags.unreadMerchants > 0 && flags.texts["merchant"] == "" {
		note(cmd, "the merchant of %s is not used, because it is no identifier such as 0102/4711; your node looks for it in your stored answers", countText(flags.unreadMerchants, "line"))
	}
	return withNode(cmd, func(c *client.Client) error {
		noteZone(cmd, c, f.zone)
		faults, err := f.compareWithEarlier(cmd, c, lines)
		if err := errors.Join(err, f.faultsError(faults)); err != nil {
			return err
		}
		return askHolds(cmd, c, lines)
	})
}

func (f *holdFile) name() string {
	if f.path == "-" {
		return "standard input"
	}
	return f.path
}

// faultsError returns one error with the errors of all lines, or nil if there are none.
func (f *holdFile) faultsError(faults []error) error {
	if len(faults) == 0 {
		return nil
	}
	shown := faults[:min(len(faults), shownFaults)]
	if more := len(faults) - len(shown); more > 0 {
		shown = append(slices.Clone(shown), bilingual.Errorf("另有 %d 行", "and %d more", more))
	}
	var english, chinese []string
	for _, fault := range shown {
		english, chinese = append(english, fault.Error()), append(chinese, bilingual.Chinese(fault))
	}
	return bilingual.Errorf("未发送任何请求：%[2]s 中有 %[4]d 行有误\n  %[5]s", "file: nothing was sent, because %[1]s of %[2]s must be corrected:\n  %[3]s",
		countText(len(faults), "line"), f.name(), strings.Join(english, "\n  "), len(faults), strings.Join(chinese, "\n  "))
}

func (f *holdFile) readLines(cmd *cobra.Command, flags *holdDefaults) (lines []holdLine, err error) {
	file, _, _, err := openInputUpTo(cmd, f.path, maxBytesInMemory)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	rows, err := f.table.open(cmd, file, flags.openRows)
	if err != nil {
		return nil, err
	}
	f.header = rows.Columns
	rows.Ahead() // finds out whether dates begin with the day or the month
	var table []client.Row
	for {
		row, err := rows.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return nil, fmt.Errorf("file: line %d: %w", rows.LineOf(row), err)
		}
		table = append(table, row)
	}
	noteRows(cmd, rows)
	f.zone = rows.AssumedZone()
	var faults []error
	firstLines := map[[2]string]int{}
	for i := range table {
		row := &table[i]
		if i == len(table)-1 && len(faults) == 0 && isTotalLine(rows.Columns, row, lines) {
			note(cmd, "line %d is left out: it has no order, and its amount is the sum of the others", row.Line)
			break
		}
		request, err := flags.readRequest(rows.Columns, row)
		if err == nil {
			key := [2]string{strings.ToLower(request.Partner), request.Order}
			if first := firstLines[key]; first != 0 {
				err = bilingual.Errorf("订单号与第 %d 行重复，请更正或删除其中一行", "order: line %d has the same number; correct it, or remove one of the two lines", first)
			}
			firstLines[key] = row.Line
		}
		if err != nil {
			faults = append(faults, lineFault(rows.Columns, row.Line, err))
		}
		lines = append(lines, holdLine{number: row.Line, request: request})
	}
	if len(lines) == 0 {
		return nil, bilingual.Errorf("文件 %s 的表头下没有订单", "file: %s has no orders below its header", f.name())
	}
	if len(faults) == 0 && areRounded(lines) {
		return nil, bilingual.Errorf("%s 中的长订单号第 15 位之后均为 0，已被表格软件舍入；请将该列设为文本后重新复制", "order: all long numbers of %s end in zeros after their 15th digit, because a spreadsheet has rounded them; copy them again into a text column", f.name())
	}
	return lines, f.faultsError(faults)
}

// Spreadsheets keep 15 digits of a number, and replace the others by zeros. areRounded reports
// whether that has happened to the order numbers. A single number may really end in zeros. But if
// the table has at least four digits after the 15th, all of them are zero by chance in only one of
// ten thousand files.
func areRounded(lines []holdLine) bool {
	const keptDigits, minZeros = 15, 4 // digits that a spreadsheet keeps, and zeros that are proof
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

// readRequest makes a request from a line of the table. If a cell is empty or missing, readRequest uses
// the value of the flag.
func (defaults *holdDefaults) readRequest(columns []client.Column, row *client.Row) (*apiv1.AskHoldRequest, error) {
	if _, hasOrder := orderOf(columns, row); !hasOrder && hasTotalWord(row) {
		return nil, bilingual.Errorf("该行为合计行，没有订单号，请从表中删除", "order: is missing, because this line is a sum; remove sums from the table")
	}
	if row.Fault != "" {
		return nil, errors.New(row.Fault)
	}
	texts := fields.Texts{}
	maps.Copy(texts, defaults.texts)
	for i, c := range columns {
		if c.Field == "merchant" && row.Cells[i] != "" && client.ValidMerchant(row.Cells[i]) != nil {
			defaults.unreadMerchants++ // such as a name, which must not delay a hold
		} else if row.Cells[i] != "" {
			texts[c.Field] = row.Cells[i]
		}
	}
	if texts["amount"] == "" && defaults.money == (amountFlags{}) {
		return nil, bilingual.Errorf("请填写金额", "amount: is missing; fill it in")
	}
	request, err := defaults.request(texts)
	if err != nil {
		return nil, err
	}
	if !strings.ContainsAny(request.Order, "0123456789") {
		return nil, bilingual.Errorf("%q 中没有数字，请填写订单号；如为合计行，请从表中删除", "order: %q has no digit; give the number of the order, and remove sums from the table", request.Order)
	}
	return request, fields.ValidHoldRequest(request)
}

// orderOf returns the cell for the order number, and reports whether its text can be such a number.
func orderOf(columns []client.Column, row *client.Row) (order string, hasOrder bool) {
	index := slices.IndexFunc(columns, func(c client.Column) bool { return c.Field == "order" })
	if index >= 0 && index < len(row.Cells) {
		order = row.Cells[index]
	}
	return order, strings.ContainsAny(order, "0123456789") && !client.IsTotal(order)
}

// hasTotalWord reports whether a cell of the line has a word for a total, such as "sum".
func hasTotalWord(row *client.Row) bool {
	return slices.ContainsFunc(strings.FieldsFunc(row.Text, func(r rune) bool { return strings.ContainsRune(",;\t|\"", r) }), client.IsTotal)
}

// isTotalLine reports whether the last line of a table is not an order, but the sum of the lines before it. In a table
// of two lines, an equal amount proves nothing: the second line can be an order whose number is missing. So there the
// last line must also have a word for a total.
func isTotalLine(columns []client.Column, row *client.Row, lines []holdLine) bool {
	index := slices.IndexFunc(columns, func(c client.Column) bool { return c.Field == "amount" })
	if _, hasOrder := orderOf(columns, row); hasOrder || index < 0 || index >= len(row.Cells) || len(lines) == 0 || len(lines) == 1 && !hasTotalWord(row) {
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

// lineFault adds the line number to an error. If the column has another title than the field in the
// error, it adds the title too.
func lineFault(columns []client.Column, line int, err error) error {
	field, _, _ := strings.Cut(err.Error(), ":")
	index := slices.IndexFunc(columns, func(c client.Column) bool { return c.Field == field })
	if index < 0 || strings.EqualFold(columns[index].Name, field) {
		return bilingual.Errorf("第 %d 行：%v", "line %d: %w", line, err)
	}
	return bilingual.Errorf("第 %d 行“%s”列：%v", "line %d, column %q: %w", line, columns[index].Name, err)
}
