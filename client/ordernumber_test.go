package client

import (
	"errors"
	"strings"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client/listfile"
)

func TestOrderNumberNormalisation(t *testing.T) {
	for text, want := range map[string]string{"4200001": "4200001", "'4200001": "4200001", "`4200001": "4200001", `="4200001"`: "4200001", "４２００００１": "4200001",
		"4200001.0": "4200001", " T-1 ": "T-1", "-": "", "null": "", "0": "", "无": "", "/": "", "——": "", "1E5X": "1E5X",
		"4200002817202612231234567890": "4200002817202612231234567890", "1000000000000000000": "1000000000000000000", "A4200002817202610000000000000": "A4200002817202610000000000000"} {
		if got, err := listfile.ParseOrderNumber(text); err != nil || got != want {
			t.Errorf("%q: got %q (%v), want %q", text, got, err, want)
		}
	}
}

// A spreadsheet keeps 15 digits, so thousands of payments have the same rounded number.
func TestRoundedOrderNumberIsRefused(t *testing.T) {
	for _, text := range []string{"4.20000E+27", "4200002817202610000000000000", "'4200002817202610000000000000", "４２００００２８１７２０２６１０００００００００００００", "42000028172026100000.0", "42000028172026100000"} {
		if got, err := listfile.ParseOrderNumber(text); err == nil || !strings.Contains(err.Error(), "rounded") {
			t.Errorf("%q: got %q, %v", text, got, err)
		}
		if _, err := OrderNumber(text); err == nil || !strings.Contains(err.Error(), "copy the whole number from the payment") {
			t.Errorf("OrderNumber(%q): got %v, want a rounding error", text, err)
		}
	}
	if got, err := OrderNumber("########"); err == nil || !strings.Contains(err.Error(), "widen the column") { // the column was too narrow for the number
		t.Errorf("a number from a column that is too narrow is read as %q: %v", got, err)
	}
}

func TestOutcomeNumberIsNormalised(t *testing.T) {
	for text, want := range map[string]string{"'4200001": "4200001", `="4200001"`: "4200001", "４２００００１": "4200001", "4200002817202610000000000000": "rounded", "4.2E+27": "rounded"} {
		o := &apiv1.PaymentOutcome{}
		err := SetOutcome(o, "transaction_id", text)
		if o.TransactionId != want && (err == nil || !strings.Contains(err.Error(), want)) {
			t.Errorf("%q: got %q, %v", text, o.TransactionId, err)
		}
	}
}

func TestPersonalNumberIsNotAnOrderNumber(t *testing.T) {
	for order, isPersonal := range map[string]bool{"13800138000": true, "li@example.com": true, "4200002817202612231234567890": false, "T-13800138000": false, "6222021234567890128": false} {
		if err := RefusePersonalOrderNumber(order); (err != nil) != isPersonal {
			t.Errorf("%s: got %v", order, err)
		}
	}
}

// A payment is first checked with a Question, and its outcome is reported later. Both steps must
// normalise the transaction ID alike, or the outcome would not match the payment.
func TestOutcomeAndCheckNormaliseAlike(t *testing.T) {
	for _, text := range []string{"'4200002817202612", `="4200002817202612"`, "4200002817202612.0", "４２００００２８１７２０２６１２", " T-1 "} {
		var q Question
		o := &apiv1.PaymentOutcome{}
		if err := errors.Join(q.Set("transaction_id", text), SetOutcome(o, "transaction_id", text)); err != nil {
			t.Error(err)
		}
		if id := q.Payment.GetTransactionId(); id != o.TransactionId || strings.ContainsAny(id, `'="`) {
			t.Errorf("%s: got %q in the check and %q in the outcome, want the same plain number", text, id, o.TransactionId)
		}
	}
}
