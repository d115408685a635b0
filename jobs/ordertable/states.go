package ordertable

import (
	"maps"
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
	refunded := int64(0)
	state := cells["result"]
	if text := cells["refunded_amount"]; strings.Trim(text, "0.-—/ ") != "" {
		var err error
		if refunded, err = client.Money(strings.TrimPrefix(text, "-"), currency); err != nil {
			return problem.Errorf("refunded_amount: %w", err)
		}
	}
	switch result := listfile.ParsePaymentResult(state); {
	case refunded != 0 && refunded != amount:
		return problem.Errorf("refunded_amount: the refund differs from the order amount; %w", s.RefundHint)
	case refunded != 0, result == "refunded", result == "unpaid", result == "declined", result == "charged_back":
		if s.LeftOut == nil {
			s.LeftOut = map[int]bool{}
		}
		s.LeftOut[row.Line] = true
	case mentionsRefund(state):
		return problem.Errorf("result: %.40q does not say how much was refunded; if the order was fully refunded, remove the line; otherwise %w", state, s.RefundHint)
	case result == "" && state != "":
		column := slices.IndexFunc(columns, func(c client.Column) bool { return c.Field == "result" })
		s.unknown.Add(columns[column].Name, state, 1, currency, amount)
	}
	return nil
}

// mentionsRefund reports whether a state says that a refund was made or is under way.
func mentionsRefund(state string) bool {
	containsAny := func(words ...string) bool {
		return slices.ContainsFunc(words, func(word string) bool { return strings.Contains(strings.ToLower(state), word) })
	}
	return containsAny("退款", "refund") && !containsAny("未退款", "无退款", "退款失败", "退款关闭", "no refund", "not refunded")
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
