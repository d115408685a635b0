package client

import (
	"errors"
	"io"
	"slices"
	"strings"
	"time"

	"golang.org/x/text/unicode/norm"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/figures"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// SettlementReader accumulates the payments in settlement files for a monthly report.
type SettlementReader struct {
	Amounts  AmountUnit // unit of the amounts in the file
	Currency string     // default for rows without a currency
	Rail     string     // default clearing network, such as "unionpay"
	// Several means that several files are read. Every payment must then have a transaction ID,
	// so that duplicates across files can be detected.
	Several  bool
	Book     figures.Book // daily totals
	Read     int          // number of rows read, excluding totals rows
	Declined int          // skipped payments that did not go through
	Refunds  int          // skipped refund rows
	// Reject is called for each row that cannot be used.
	Reject func(line int, err error)

	zone     *time.Location // time zone of the dates in the file
	defaults settlementDefaults
	// zonedPayments counts the payments whose times have their own zone, by Unix minute.
	zonedPayments map[int64]int
}

var railField = listfile.Field{Name: "rail", Titles: "清算渠道 清算机构 clearing"}

// settlementColumns lists the columns of a settlement file.
var settlementColumns = append([]listfile.Field{
	{Name: "transaction_id"}, {Name: "transaction_date", Titles: "交易日期 日期 date"}, {Name: "time"}, {Name: "amount"}, {Name: "amount_decimal"}, {Name: "currency"},
	railField, {Name: "channel"}, {Name: "scene"}, {Name: "country"}, {Name: "payer_country"}, walletNameField,
	{Name: "result", Titles: "交易状态 支付状态 订单状态 status trade_state trade_status"},
	{Name: "transaction_type", Titles: "交易类型 type trade_type"}, {Name: "business_type", Titles: "业务类型"},
}, partyFields()...)

// SettlementRowOptions returns the options for reading a settlement file.
func SettlementRowOptions(o RowOptions) RowOptions { return o.WithFields(settlementColumns) }

// refundWords are substrings that identify a transaction type as a refund or reversal.
var refundWords = []string{"退款", "退货", "撤销", "冲正", "refund", "revers", "void", "cancel"}

// isRefund reports whether a transaction type is a refund. Unknown types count as payments.
func isRefund(text string) bool {
	text = strings.ToLower(norm.NFKC.String(text))
	return slices.ContainsFunc(refundWords, func(word string) bool { return strings.Contains(text, word) })
}

// ReadPayments reads a file and adds its payments to s.Book.
func (s *SettlementReader) ReadPayments(rows *RowReader) error {
	hasColumn := map[string]bool{}
	for _, c := range rows.Columns {
		hasColumn[c.Field] = true
	}
	switch {
	case !hasColumn["time"] && !hasColumn["transaction_date"]:
		return problem.Errorf("column: no column has the time of the payments; %s",
			problem.Remedy("select one with --column NAME=%s", "select one with NAME=%s under “Columns”", "time"))
	case !hasColumn["amount"] && !hasColumn["amount_decimal"]:
		return problem.Errorf("column: no column has the amounts; %s",
			problem.Remedy("select one with --column NAME=%s", "select one with NAME=%s under “Columns”", "amount"))
	case s.Several && !hasColumn["transaction_id"]:
		return problem.Errorf("column: no column has the payment numbers, so a payment that appears in two files would count twice; %s",
			problem.Remedy("select the column with --column NAME=%s", "select the column with NAME=%s under “Columns”", "transaction_id"))
	}
	s.zone = rows.Zone()
	unit, err := s.amountUnit(rows.Columns)
	if err != nil {
		return err
	}
	rows.SetDefaultUnit(string(unit))
	rows.Peek() // look ahead to detect the order of day and month
	for {
		row, err := rows.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return problem.Errorf("line %d: %w", rows.LineOf(Row{}), err)
		}
		if isTotalsRow(rows.Columns, &row) {
			continue
		}
		if s.Read++; row.Fault != "" {
			err = row.Err()
		} else {
			err = s.add(rows.Columns, &row, unit)
		}
		if err != nil {
			s.Reject(row.Line, err)
		}
	}
}

// amountUnit returns the unit of the amount column. The plain title "amount" means fen (cents). Any
// other title without a unit is an error, because a wrong guess would silently change the totals by
// a factor of 100.
func (s *SettlementReader) amountUnit(columns []Column) (AmountUnit, error) {
	index := slices.IndexFunc(columns, func(c Column) bool { return c.Field == "amount" })
	if s.Amounts != "" || index < 0 {
		return s.Amounts, nil
	}
	title := strings.ToLower(norm.NFKC.String(columns[index].Name))
	titleHas := func(words ...string) bool {
		return slices.ContainsFunc(words, func(word string) bool { return strings.Contains(title, word) })
	}
	switch {
	case strings.TrimSpace(title) == "amount" || titleHas("分", "fen", "cent", "minor"):
		return AmountsFen, nil
	case titleHas("元", "yuan"):
		return AmountsYuan, nil
	}
	return "", problem.Errorf("amount: the column %q does not say whether it is in yuan or in fen; %s", columns[index].Name,
		problem.Remedy("use --amounts yuan or --amounts fen", "add yuan or fen to the title of the column"))
}

func (s *SettlementReader) add(columns []Column, row *Row, unit AmountUnit) error {
	// Question already knows how to parse a payment's fields. It is never sent to a node.
	q, dimensions := Question{Amounts: unit, Payment: &apiv1.Payment{}}, figures.Dimensions{Rail: s.Rail, Wallet: walletBrand(columns, row)}
	result, hasAmount, amountText := "", false, ""
	if isRefundRow(columns, row) {
		s.Refunds++
		return nil
	}
	for i, c := range columns {
		text := row.Cells[i]
		if _, isParty := subjectFields[c.Field]; isParty || text == "" {
			continue
		}
		var err error
		switch c.Field {
		case "rail", "channel", "scene":
			err = setCategory(&dimensions, c.Field, text)
		case "transaction_type", "business_type", walletNameField.Name:
		case "transaction_date": // used only if there is no "time" column, which includes the date
			if !slices.ContainsFunc(columns, func(c Column) bool { return c.Field == "time" }) {
				err = q.Set("time", text)
			}
		case "result":
			result, err = parseSettlementResult(text)
		case "transaction_id":
			if text, err = parseOrderNumber(text); err == nil {
				err = q.Set(c.Field, text)
			}
		default:
			if strings.HasPrefix(c.Field, "amount") {
				hasAmount, amountText = true, text
			}
			err = q.Set(c.Field, text)
		}
		if err != nil {
			return suggestLeavingOut(c, err)
		}
	}
	payment := q.Payment
	switch {
	case result == "declined":
		s.Declined++
		return nil
	case payment.TimeMs == 0:
		return problem.Errorf("time: is missing; enter the time of the payment")
	case !hasAmount:
		return problem.Errorf("amount: is missing; write 0 if nothing was paid")
	case s.Several && payment.TransactionId == "":
		return problem.Errorf("transaction_id: is missing; enter it so that a payment that appears in two files is not counted twice")
	}
	if err := s.setAmount(&q); err != nil {
		return err
	}
	if err := validateCurrencySymbol(amountText, payment.Currency); err != nil {
		return err
	}
	dimensions.Currency = payment.Currency
	return s.count(columns, row, payment, dimensions)
}

// count completes the dimensions of a payment and adds it to the book.
func (s *SettlementReader) count(columns []Column, row *Row, payment *apiv1.Payment, dimensions figures.Dimensions) error {
	isSceneStated := dimensions.Scene != "" || payment.PayerCountry != ""
	duplicates := s.Book.Twice
	if err := dimensions.Fill(payment.PayerCountry, payment.Country); err != nil {
		return err
	}
	paidAt := time.UnixMilli(payment.TimeMs).In(s.zone)
	err := s.Book.AddWithParties(hashParties(columns, row), payment.TransactionId, paidAt, dimensions, payment.Amount)
	if err != nil || s.Book.Twice > duplicates {
		return err
	}
	figure := figures.Figure{Words: dimensions, Count: 1, Amount: payment.Amount}
	s.defaults.recordTypes(columns, row, &figure)
	s.defaults.recordWallet(columns, row, &figure, isSceneStated)
	if row.HasOwnZone() {
		s.recordZonedTime(paidAt)
	}
	return nil
}

// suggestLeavingOut adds the flag that leaves a column out to an error in an optional column.
func suggestLeavingOut(c Column, err error) error {
	if !slices.Contains([]string{"rail", "channel", "scene", "result", "country", "payer_country"}, c.Field) {
		return err
	}
	return problem.Errorf("%w; %s", err,
		problem.Remedy("if the column %[1]q means something else, leave it out with --column '%[1]s=-'", "if the column %[1]q means something else, leave it out with %[1]s=- under “Columns”", c.Name))
}

// setCategory parses text into the named field of dimensions. The rail is the clearing network, and
// the scene is domestic, inbound or outbound.
func setCategory(dimensions *figures.Dimensions, field, text string) (err error) {
	switch field {
	case "rail":
		dimensions.Rail, err = figures.ParseRail(text)
	case "channel":
		dimensions.Channel, err = figures.ParseChannel(text)
	case "scene":
		dimensions.Scene, err = figures.ParseScene(text)
	}
	return err
}

// setAmount applies the default currency and converts the amount to minor units.
func (s *SettlementReader) setAmount(q *Question) error {
	payment := q.Payment
	if payment.Currency == "" {
		payment.Currency = s.Currency
	}
	if code, isKnown := risk.Currencies.Canonical(payment.Currency); isKnown {
		payment.Currency = code
	}
	if payment.AmountDecimal != "" {
		amount, err := risk.ParseAmount(payment.AmountDecimal, payment.Currency)
		if err != nil {
			return problem.Errorf("amount_decimal: %w", err)
		}
		if payment.Amount != 0 && payment.Amount != amount {
			return problem.Errorf("amount_decimal: the two amount columns disagree; %s",
				problem.Remedy("select the correct column with --column", "select the correct column under “Columns”"))
		}
		payment.Amount = amount
	}
	return q.Amounts.validateCurrency(payment)
}

// parseSettlementResult parses a payment's result. A payment that was later refunded counts as approved.
func parseSettlementResult(text string) (string, error) {
	switch word := listfile.ParsePaymentResult(text); word {
	case "refunded":
		return "approved", nil
	case "unpaid":
		return "declined", nil
	}
	result, err := parseResult(text)
	if err != nil {
		return "", problem.Errorf("result: %w", err)
	}
	return result, nil
}
