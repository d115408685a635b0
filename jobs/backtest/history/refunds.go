package history

import (
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/jobs/scorecard"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/outcome"
)

// readRefundMark reads the column is_refund, or else the type and the status, as "check --file" does.
func (t *paymentTable) readRefundMark(row *listfile.Row) (bool, error) {
	text := firstFilled(row.Cells, t.refund)
	if text == "" {
		return listfile.IsRefundRow(t.refundColumns, row), nil
	}
	var q client.Question
	err := q.Set(fieldRefund, text)
	return q.Payment.GetRefund(), err
}

// readReversal reads a row in which money flows back: a refund, or a fraud that is booked with a minus. A refund
// that cannot be counted is left out, so that it does not keep the payments from a replay.
func (t *paymentTable) readReversal(row *listfile.Row, amount amount, details *details, l label) error {
	at, _, timeErr := parsePaymentTime(firstFilled(row.Cells, t.time), t.zone)
	p := Payment{At: at, Amount: max(amount.minor, -amount.minor), Line: uint32(row.Line), File: t.file}
	if l.result.IsFraud() {
		if timeErr != nil {
			return timeErr
		}
		if err := t.addBooking(p, row.Cells, details, l); err != nil || l.result == outcome.ChargedBack {
			return err
		}
	}
	if timeErr != nil || p.Amount == 0 {
		t.remarks.RefundsLeftOut++
		return nil
	}
	fields := details.Payment
	fields.Phase, fields.IsRefund = risk.PhasePost, true
	t.remarks.Refunds++
	return t.addReversal(p, fields, row.Cells)
}

// addBooking adds a row that marks an earlier payment as fraud. See [History.attachLaterEvents].
func (t *paymentTable) addBooking(p Payment, cells []string, details *details, l label) (err error) {
	if p.ReportedAt, err = parseReportTime(firstFilled(cells, t.reported), t.zone); err != nil {
		return err
	}
	p.Label, p.steps = scorecard.Fraud, listfile.StepBooking
	t.remarks.HasLabels = true
	t.remarks.HasChargebacks = t.remarks.HasChargebacks || l.isChargeback
	return t.addReversal(p, details.Payment, cells)
}

func (t *paymentTable) addReversal(p Payment, fields risk.Payment, cells []string) error {
	if err := t.readInstitution(&p, cells); err != nil {
		return err
	}
	t.readSubjects(&p, cells, fields.Channel)
	t.readFacts(cells)
	fields.TransactionID = t.readTransactionID(cells, t.id)
	t.builder.Add(p, fields)
	return nil
}
