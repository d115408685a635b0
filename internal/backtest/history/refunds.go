package history

import (
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/risk"
)

// readRefundMark reads the column is_refund as "check --file" does.
func (t *paymentTable) readRefundMark(cells []string) (bool, error) {
	text := firstFilled(cells, t.refund)
	if text == "" {
		return false, nil
	}
	var q client.Question
	err := q.Set(fieldRefund, text)
	return q.Payment.GetRefund(), err
}

// readRefund adds a row to the refunds. It reads no label and no own fact, because nobody scores the answer
// to a refund. A refund that cannot be counted is left out, so that it does not keep the payments from a replay.
func (t *paymentTable) readRefund(row *listfile.Row, amount amount, details *details) error {
	refund := Payment{Amount: max(amount.minor, -amount.minor), Line: uint32(row.Line), File: t.file}
	paid, err := parseTime(fieldTime, firstFilled(row.Cells, t.time), t.zone)
	hasTime := err == nil && paid.First != 0
	if !hasTime || refund.Amount == 0 {
		t.remarks.RefundsLeftOut++
		return nil
	}
	refund.At = paid.First
	if err := t.readInstitution(&refund, row.Cells); err != nil {
		return err
	}
	t.readSubjects(&refund, row.Cells, details.Channel)
	fields := details.Payment
	fields.TransactionID = firstFilled(row.Cells, t.id)
	fields.Phase, fields.IsRefund = risk.PhasePost, true
	t.builder.Add(refund, fields)
	t.remarks.Refunds++
	return nil
}
