package client

import (
	"regexp"
	"strings"

	"github.com/risknet/risknet/risk"
)

// refundResults are the statuses of a refund transaction, as opposed to the payment that it
// refunds.
// WeChat Pay's bills mark such rows with REFUND and REVOKED.
var refundResults = regexp.MustCompile(`^(?:(?:退款|退货|冲正)(?:成功|完成|中|处理中|失败|关闭)?|撤销成功|revoked|reversal` +
	`|refund_?(?:success|succeeded|successful|completed|processing|pending|failed|closed?)?)$`)

// isRefundRow reports whether the type or the status of a row marks it as a refund or reversal.
func isRefundRow(columns []Column, row *Row) bool {
	for i, c := range columns {
		switch cell := row.Cells[i]; {
		case cell == "":
		case strings.HasSuffix(c.Field, "_type") && isRefund(cell):
			return true
		case c.Field == "result" && refundResults.MatchString(risk.FoldWord(cell)):
			return true
		}
	}
	return false
}

// paymentTypes matches the types of transactions that are known to be payments.
var paymentTypes = regexp.MustCompile(`^(?:.*(?:消费|支付|付款|收款|payment|purchase|sale)|交易|扫码|主扫|被扫|预授权完成` +
	`|pay|charge|capture|jsapi|native|app|micropay|mweb|h5|facepay|pap)$`)

// totalRowPrefix matches the start of a totals row.
var totalRowPrefix = regexp.MustCompile(`(?i)^(合计|总计|小计|共计|共 *[0-9]+ *[笔单条]|((sub|grand )?total|sum|汇总)s?\s*([^\pL\s]|$))`)

// IsTotal reports whether a cell starts a totals row.
func IsTotal(cell string) bool { return totalRowPrefix.MatchString(strings.TrimLeft(cell, "`'\" ")) }

// isTotalsRow reports whether a row is a totals row. A row with a time is always a payment.
func isTotalsRow(columns []Column, row *Row) bool {
	if !totalRowPrefix.MatchString(strings.TrimLeft(row.Text, "`'\" ,;|\t")) {
		return false
	}
	for i, cell := range row.Cells {
		if field := columns[i].Field; (field == "time" || field == "transaction_date") && strings.ContainsAny(cell, "0123456789") {
			return false
		}
	}
	return true
}
