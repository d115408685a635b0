package client

import (
	"errors"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/text/unicode/norm"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/figures"
	"github.com/risknet/risknet/internal/problem"
)

// earlierTotalsTable lists the columns of an earlier-totals file. Such a file covers the payments
// made before daily reporting began; see [figures.EarlierTotals].
var earlierTotalsTable = []listfile.Field{
	{Name: "count", Titles: "笔数 累计笔数 交易笔数 累计交易笔数 payments", Required: true},
	{Name: "amount", Titles: "累计金额 累计交易金额", Required: true, Alternative: "amount_decimal"}, {Name: "amount_decimal"}, {Name: "currency"},
	railField, {Name: "channel"}, {Name: "scene"}, {Name: "country"}, {Name: "payer_country"}, walletNameField,
}

// EarlierTotalsRowOptions returns the options for reading a file with earlier totals.
func EarlierTotalsRowOptions(o RowOptions) RowOptions { return o.WithFields(earlierTotalsTable) }

// countMultiplierPattern matches a multiplier such as "thousands" or 万 in the count column's title.
var countMultiplierPattern = regexp.MustCompile(`(?i)[百千万亿萬億]|thousand|million|billion|000|\b(k|m|mn|bn)\b`)

// ReadTotals reads a file of payment counts and amounts, and merges rows of the same category. It
// uses the defaults and the Reject callback of s, but leaves the daily figures of s unchanged.
func (s *SettlementReader) ReadTotals(rows *RowReader) ([]figures.Figure, error) {
	for _, c := range rows.Columns {
		if c.Field == "count" && countMultiplierPattern.MatchString(c.Name) {
			return nil, problem.Errorf("column: %q uses a unit such as thousands; write each count in full, and remove the unit from the column title", c.Name)
		}
	}
	unit, err := s.amountUnit(rows.Columns)
	if err != nil {
		return nil, err
	}
	rows.SetDefaultUnit(string(unit))
	var totals []figures.Figure
	for {
		row, err := rows.Next()
		if errors.Is(err, io.EOF) {
			return figures.Merge(totals), nil
		}
		if err != nil {
			return nil, problem.Errorf("line %d: %w", rows.LineOf(Row{}), err)
		}
		if IsTotal(strings.TrimLeft(row.Text, ",;|\t")) || slices.ContainsFunc(row.Cells, IsTotal) { // a subtotal row
			continue
		}
		s.Read++
		if figure, err := s.readTotal(rows.Columns, &row, unit); err != nil {
			s.Reject(row.Line, err)
		} else if isUnlabelledSum(rows.Columns, &row, figure, totals) {
			s.Reject(row.Line, problem.Errorf("count: this row looks like a total, because it has no rail or channel and equals the sum of the rows above; start the row with the word total, or remove it"))
		} else if figure.Count > 0 {
			totals = append(totals, figure)
		}
	}
}

// isUnlabelledSum reports whether a row looks like a subtotal: it has no category, and its count is
// the sum of the rows just above it.
func isUnlabelledSum(columns []Column, row *Row, figure figures.Figure, previous []figures.Figure) bool {
	for i, c := range columns {
		if row.Cells[i] != "" && c.Field != "count" && c.Field != "currency" && !strings.HasPrefix(c.Field, "amount") {
			return false
		}
	}
	sum := int64(0)
	for _, f := range slices.Backward(previous) {
		if sum += f.Count; sum == figure.Count {
			return true
		}
	}
	return false
}

func (s *SettlementReader) readTotal(columns []Column, row *Row, unit AmountUnit) (figure figures.Figure, err error) {
	if row.Fault != "" {
		return figure, row.Err()
	}
	q, amountText := Question{Amounts: unit, Payment: &apiv1.Payment{}}, ""
	figure.Rail, figure.Wallet = s.Rail, walletBrand(columns, row)
	for i, c := range columns {
		switch text := row.Cells[i]; {
		case c.Field == "count":
			figure.Count, err = parseCount(text)
		case text == "" || c.Field == walletNameField.Name:
		case c.Field == "rail" || c.Field == "channel" || c.Field == "scene":
			err = setCategory(&figure.Words, c.Field, text) // Words holds the row's categories
		default:
			if strings.HasPrefix(c.Field, "amount") {
				amountText = text
			}
			err = q.Set(c.Field, text)
		}
		if err != nil {
			return figure, err
		}
	}
	if amountText == "" {
		return figure, problem.Errorf("amount: is missing; enter the total amount of the payments in this row")
	}
	if err := s.setAmount(&q); err != nil {
		return figure, err
	}
	if err := validateCurrencySymbol(amountText, q.Payment.Currency); err != nil {
		return figure, err
	}
	if figure.Amount, figure.Currency = q.Payment.Amount, q.Payment.Currency; figure.Count == 0 && figure.Amount > 0 {
		return figure, problem.Errorf("count: the count is 0, but the amount is not; correct one of them")
	}
	isSceneStated := figure.Scene != "" || q.Payment.PayerCountry != ""
	if err := figure.Fill(q.Payment.PayerCountry, q.Payment.Country); err != nil {
		return figure, err
	}
	s.defaults.recordWallet(columns, row, &figure, isSceneStated)
	return figure, nil
}

// parseCount reads a number of payments, such as 1,250,000.
func parseCount(text string) (int64, error) {
	whole, decimals, isNumber := splitAmount(strings.TrimSpace(norm.NFKC.String(text)))
	count, err := strconv.ParseInt(whole, 10, 64)
	if !isNumber || strings.Trim(decimals, "0") != "" || err != nil {
		return 0, problem.Errorf("count: %q is not a valid number of payments; write a whole number in full, such as 1250000", text)
	}
	return count, nil
}
