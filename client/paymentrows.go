package client

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/token"
)

// typeFields are the columns that can mark a row of payments as a refund.
var typeFields = []listfile.Field{
	{Name: listfile.TransactionType, Titles: "交易类型 type trade_type"}, {Name: listfile.BusinessType, Titles: "业务类型"},
}

func withTypeFields(o RowOptions) RowOptions {
	types := RowOptions{}.WithFields(typeFields)
	maps.Copy(types.Titles, o.Titles)
	o.Fields = slices.Concat(o.Fields, types.Fields)
	o.Titles = types.Titles
	return o
}

// refundResults are the statuses of a refund transaction, as opposed to the payment that it
// refunds.
// WeChat Pay's bills mark such rows with REFUND and REVOKED.
var refundResults = regexp.MustCompile(`^(?:(?:退款|退货|冲正)(?:成功|完成|中|处理中|失败|关闭)?|撤销成功|revoked|reversal` +
	`|refund_?(?:success|succeeded|successful|completed|processing|pending|failed|closed?)?)$`)

// isRefundRow reports whether the type or the status of a row marks it as a refund or reversal.
func isRefundRow(columns []Column, row *Row) bool {
	for i, c := range columns {
		switch text := row.Cells[i]; {
		case text == "":
		case listfile.IsTypeField(c.Field) && listfile.IsRefundType(text):
			return true
		case (c.Field == "result" || c.Field == listfile.PaymentStatus) && refundResults.MatchString(risk.FoldWord(text)):
			return true
		}
	}
	return false
}

// isRefundByType is like isRefundRow, but leaves the decision to the column is_refund if that is filled.
func isRefundByType(columns []Column, row *Row) bool {
	for i, c := range columns {
		if c.Field == "is_refund" && row.Cells[i] != "" {
			return false
		}
	}
	return isRefundRow(columns, row)
}

// isPayerPlaceholder reports whether a payer's cell is read as empty. A node sees only tokens, so it would
// count all such rows as one payer. A device's placeholder is still sent, because the hub may have listed an
// id that emulators share. So is a failed formula, such as #REF!, which may hide a real identifier,
// and a masked mailbox, whose domain may be listed.
func isPayerPlaceholder(field, text string) bool {
	subject := subjectFields[field]
	if subject.role != risk.RolePayer.String() || strings.HasPrefix(text, "#") {
		return false
	}
	if mailbox, _, hasDomain := strings.Cut(text, "@"); hasDomain && listfile.IsMasked(mailbox) {
		return false
	}
	return listfile.IsEmptyHash(text) || subject.kind != risk.KindDevice && listfile.IsPlaceholderOfKind(subject.kind, text)
}

// setCells fills a question from a row. If all its identifiers are placeholders, one is kept, so that the
// response explains the problem.
func (q *Question) setCells(columns []Column, row *Row) error {
	isRefund := isRefundByType(columns, row)
	placeholder := -1
	for i, c := range columns {
		switch text := row.Cells[i]; {
		case text == "" || listfile.IsTypeField(c.Field):
		case isPayerPlaceholder(c.Field, text):
			placeholder = i
		default:
			if err := q.setCell(c.Field, text, isRefund); err != nil {
				return err
			}
		}
	}
	if placeholder >= 0 && len(q.subjects) == 0 {
		q.subjects = append(q.subjects, subjectFields[columns[placeholder].Field].parse(row.Cells[placeholder]))
	}
	if isRefund {
		return q.Set("is_refund", "true")
	}
	return nil
}

func (q *Question) setCell(field, text string, isRefund bool) error {
	isAmount := strings.HasPrefix(field, "amount")
	if isAmount && token.IsMissing(text) {
		return problem.Errorf("amount: %s marks a missing value; fill in the amount paid", text)
	}
	if isAmount && isRefund {
		text = strings.TrimPrefix(text, "-")
	}
	return q.SetLenient(field, text)
}
