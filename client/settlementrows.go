package client

import (
	"regexp"
	"strings"
)

// refundResults are the statuses of a refund transaction, as opposed to the payment that it
// refunds.
var refundResults = map[string]bool{"退款成功": true, "退款中": true, "退款失败": true, "退款关闭": true}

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
