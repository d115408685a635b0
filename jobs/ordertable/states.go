package ordertable

import (
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/client/tally"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
)

// orderStateColumns are the optional columns that show whether a purchase order was paid or
// refunded.
var orderStateColumns = []listfile.Field{
	{
		Name:            "result",
		PreferredTitles: "交易状态 trade_state trade_status",
		Titles:          "支付状态 payment_status",
		FallbackTitles:  "订单状态 order_status",
	},
	{
		Name:            "refunded_amount",
		PreferredTitles: "累计退款金额 已退款金额",
		Titles:          "退款金额 refund_amount",
		FallbackTitles:  "已退金额 refund_fee",
	},
	{Name: "refund_status", Titles: "退款状态 refund_state"},
}

// These errors tell the user how to fix a line with a partly refunded order.
var (
	HoldRefundHint   = problem.Errorf("enter the amount that is still to be held, and clear the status and refund cells on this line")
	escrowRefundHint = problem.Errorf("clear the status and refund cells on this line, add the order, and then record the refund with risknet escrow refunded")
)

// StateFilter tracks the table rows to skip because the order was never paid or was fully refunded.
type StateFilter struct {
	RefundHint error        // HoldRefundHint or escrowRefundHint
	LeftOut    map[int]bool // by line number
	unknown    tally.Values // the unrecognised states
}

// Classify records whether a row is left out. It returns an error if the order may be partly refunded,
// because it would be wrong either to use the full amount or to leave the order out.
func (s *StateFilter) Classify(columns []client.Column, row *client.Row, amount int64, currency string) error {
	cells := map[string]string{}
	for i, c := range columns {
		cells[c.Field] = row.Cells[i]
	}
	refunded, state, result := int64(0), cells["result"], ""
	column := slices.IndexFunc(columns, func(c client.Column) bool { return c.Field == "result" })
	if column >= 0 {
		result = columns[column].PaymentResult(state)
	}
	if failedRefundState.MatchString(state) {
		return nil // the order is still paid
	}
	if text := cells["refunded_amount"]; strings.Trim(text, "0.-—/ ") != "" && !failedRefund.MatchString(cells["refund_status"]) {
		var err error
		if refunded, err = client.Money(strings.TrimPrefix(text, "-"), currency); err != nil {
			return problem.Errorf("refunded_amount: %w", err)
		}
	}
	isFullyRefunded := result == "refunded" && !partlyRefundable.MatchString(state)
	switch {
	case refunded != 0 && refunded != amount:
		return problem.Errorf("refunded_amount: the refund differs from the order amount; %w", s.RefundHint)
	case refunded != 0, isFullyRefunded, result == "unpaid", result == "declined", result == "charged_back":
		if s.LeftOut == nil {
			s.LeftOut = map[int]bool{}
		}
		s.LeftOut[row.Line] = true
	case mentionsRefund(state):
		return problem.Errorf("result: %.40q does not say how much was refunded; if the order was fully refunded, remove the line; otherwise %w", state, s.RefundHint)
	case result == "" && state != "":
		s.unknown.Add(columns[column].Name, state, 1, currency, amount)
	}
	return nil
}

const failureWords = `fail|close|declin|reject|cancel|失败|关闭|拒绝`

var (
	failedRefund      = regexp.MustCompile(`(?i)` + failureWords)
	failedRefundState = regexp.MustCompile(`(?i)^(refund[ _]?|退款)(` + failureWords + `)`)
	noRefund          = regexp.MustCompile(`(?i)未退款|无退款|no refund|not refunded`)
	// partlyRefundable matches WeChat Pay's state and its label, which an order gets with a refund of any amount.
	partlyRefundable = regexp.MustCompile(`(?i)^(refund|转入退款)$`)
)

// mentionsRefund reports whether a state says that a refund was requested.
func mentionsRefund(state string) bool {
	return (strings.Contains(state, "退款") || strings.Contains(strings.ToLower(state), "refund")) && !noRefund.MatchString(state)
}

// Notes returns the numbers of the lines that are left out, and any unrecognised states. It returns
// an error if no order remains.
func (s *StateFilter) Notes(file any, remaining int) (notes []i18n.Text, err error) {
	effect := i18n.Textf("orders with these unrecognized states are treated as paid")
	for _, warning := range s.unknown.Describe(effect) {
		notes = append(notes, i18n.Textf("warning: %s", warning))
	}
	if len(s.LeftOut) == 0 {
		return notes, nil
	}
	var numbers []string
	for _, line := range slices.Sorted(maps.Keys(s.LeftOut)) {
		if len(numbers) == maxShownLines {
			numbers = append(numbers, "…")
			break
		}
		numbers = append(numbers, strconv.Itoa(line))
	}
	notes = append(notes, i18n.Textf("%s left out as failed, closed or refunded: line %s",
		i18n.Count(len(s.LeftOut), "order"), strings.Join(numbers, ", ")))
	if remaining == 0 {
		return notes, problem.Errorf("file: all orders in %s have failed, or were closed or refunded; provide a file with paid orders", file)
	}
	return notes, nil
}
