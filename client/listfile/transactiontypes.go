package listfile

import (
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"
)

// The fields that hold the type of a transaction.
const (
	TransactionType = "transaction_type"
	BusinessType    = "business_type"
	RefundID        = "refund_id" // together with the state REFUND, it marks a refund
)

// IsTypeField reports whether a field holds the type of a transaction.
func IsTypeField(field string) bool {
	return field == TransactionType || field == BusinessType || field == RefundID
}

// refundWords are substrings that identify a transaction type as a refund or reversal.
var refundWords = []string{"退款", "退货", "撤销", "冲正", "refund", "revers", "void", "cancel"}

// IsRefundType reports whether a transaction type is a refund. Unknown types count as payments.
func IsRefundType(text string) bool {
	text = strings.ToLower(norm.NFKC.String(text))
	return slices.ContainsFunc(refundWords, func(word string) bool { return strings.Contains(text, word) })
}

// IsChargebackType reports whether a cell gives the type of its row as a chargeback.
func IsChargebackType(c Column, text string) bool {
	return IsTypeField(c.Field) && ParsePaymentResult(text) == "charged_back"
}

// PaymentStatus is the field of a column that says whether a payment went through.
const PaymentStatus = "payment_status"

// RowStatus is that field in a file of checks, where a reversal is the end of its payment, and no refund.
const RowStatus = "status"

// The fields of columns that mark a payment as disputed, with a yes or with a word such as Chargeback.
const (
	FraudMark      = "is_fraud"
	ChargebackMark = "is_chargeback"
	Label          = "fraud_label"
)
