package listfile

import (
	"regexp"
	"slices"
	"strings"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/mask"
	"github.com/risknet/risknet/risk/token"
)

// SplitAmount splits an amount such as 1,250,000 or 12,500.00 into its whole part and its decimals.
func SplitAmount(number string) (whole, decimals string, ok bool) {
	if point := strings.LastIndexAny(number, ".,"); point >= 0 && len(number)-point <= 3 {
		number, decimals = number[:point], number[point+1:]
		if !IsDigits(decimals) {
			return "", "", false
		}
	}
	groups := strings.Split(strings.ReplaceAll(number, " ", ","), ",")
	for i, group := range groups {
		if !IsDigits(group) ||
			len(groups) > 1 && (i == 0 && (len(group) > 3 || group[0] == '0') || i > 0 && len(group) != 3) {
			return "", "", false
		}
	}
	return strings.Join(groups, ""), decimals, true
}

// IsDigits reports whether text has at least one ASCII digit and nothing else.
func IsDigits(text string) bool { return text != "" && strings.Trim(text, "0123456789") == "" }

// ParseOrderNumber normalises a transaction ID, so that it matches across files. It rejects a number
// that a spreadsheet has rounded, because many payments would share it.
func ParseOrderNumber(text string) (string, error) {
	number := NormaliseOrderNumber(text)
	if IsRounded(number) {
		return "", problem.Errorf("transaction_id: %q was rounded by a spreadsheet; save the column as text", text)
	}
	return number, nil
}

// TypeFields are the columns that can mark a row of payments as a refund.
var TypeFields = append(typeNameFields, Field{Name: RefundID, Titles: "商户退款单号 微信退款单号 退款单号 out_refund_no"})

var typeNameFields = []Field{
	{Name: TransactionType, Titles: "交易类型 type trade_type"}, {Name: BusinessType, Titles: "业务类型"},
}

var typeTitles = RowOptions{}.WithFields(typeNameFields).Titles

// refundResults are the statuses of a refund transaction, as opposed to the payment that it refunds.
var refundResults = regexp.MustCompile(`^(?:(?:退款|退货|冲正)(?:成功|完成|中|处理中|失败|关闭)?|撤销成功|revoked|reversal` +
	`|refund_?(?:success|succeeded|successful|completed|processing|pending|failed|closed?))$`)

// HasRefundState reports whether a row's status is WeChat Pay's REFUND. In a table of orders, that is a paid order with
// a refund of any amount. In a bill, it is the refund's own row, which has a refund number or the amount zero.
func HasRefundState(columns []Column, row *Row) bool {
	return strings.EqualFold(CellByField(columns, row, "result"), "refund") || strings.EqualFold(CellByField(columns, row, PaymentStatus), "refund")
}

func isZeroOrNegative(amount string) bool {
	return strings.Contains(amount, "-") || !strings.ContainsAny(amount, "123456789")
}

// IsRefundRow reports whether the type or the status of a row marks it as a refund or reversal.
func IsRefundRow(columns []Column, row *Row) bool {
	for i, c := range columns {
		switch text := row.Cells[i]; {
		case text == "":
		case c.Field == RefundID:
			if !token.IsMissingNumber(text) && HasRefundState(columns, row) {
				return true
			}
		case IsTypeField(c.Field) && IsRefundType(text):
			return true
		case (c.Field == "result" || c.Field == PaymentStatus) && refundResults.MatchString(risk.FoldWord(text)):
			return true
		case c.Field == RowStatus && refundResults.MatchString(risk.FoldWord(text)) && !IsReversal(text):
			return true
		case strings.HasPrefix(c.Field, "amount") && isZeroOrNegative(text) && HasRefundState(columns, row):
			return true
		}
	}
	return false
}

// IsRefundByType is like IsRefundRow, but leaves the decision to the column is_refund if that is filled.
func IsRefundByType(columns []Column, row *Row) bool {
	for i, c := range columns {
		if c.Field == "is_refund" && row.Cells[i] != "" {
			return false
		}
	}
	return IsRefundRow(columns, row)
}

// IsPayerPlaceholder reports whether a payer's cell is read as empty. A node sees only tokens, so it would
// count all such rows as one payer. A device's placeholder is still sent, because the hub may have listed an
// id that emulators share. So is a failed formula, such as #REF!, which may hide a real identifier,
// and a masked mailbox, whose domain may be listed.
func IsPayerPlaceholder(field, text string) bool {
	subject := SubjectFields[field]
	if subject.Role != risk.RolePayer.String() || strings.HasPrefix(text, "#") {
		return false
	}
	if mailbox, _, hasDomain := strings.Cut(text, "@"); hasDomain && IsMasked(mailbox) {
		return false
	}
	return token.IsEmptyHash(text) || subject.Kind != risk.KindDevice && IsPlaceholderOfKind(subject.Kind, text)
}

// ParseRefundMark reads the cell that says whether a row is a refund.
func ParseRefundMark(text string) (bool, error) {
	if isRefund, ok := ParseYesNo(text); ok {
		return isRefund, nil
	}
	return false, problem.Errorf("%.40q is not true or false; if the column is not a refund indicator, leave it out with --column TITLE=-", mask.Text(text))
}

// SubjectField is a parsed field name such as payee.account: a role in the payment, and a kind of
// identifier.
type SubjectField struct {
	Role string
	Kind risk.Kind
}

// SubjectFields maps the name of each identifier field, such as ip or payee.account, to its role and kind.
var SubjectFields = func() map[string]SubjectField {
	fields := map[string]SubjectField{}
	for _, kind := range risk.AllKinds() {
		fields[kind.String()] = SubjectField{"", kind}
		for role := risk.Role(1); role < risk.Roles; role++ {
			fields[role.String()+"."+kind.String()] = SubjectField{role.String(), kind}
		}
	}
	return fields
}()

// CellByField returns the row's cell for a field, or "" if there is no such column.
func CellByField(columns []Column, row *Row, field string) string {
	if col := slices.IndexFunc(columns, func(c Column) bool { return c.Field == field }); col >= 0 {
		return row.Cells[col]
	}
	return ""
}
