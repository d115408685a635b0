package listfile

import (
	"slices"

	"github.com/risknet/risknet/risk/outcome"
)

// A report of disputes has a row for each step. A dispute that was won, or is still open, shows neither that the
// payment was fraud nor that it was good.

var (
	openDisputeWords = wordSet("notificationofchargeback requestforinformation informationsupplied")
	// openChargebackWords count only in a row about a chargeback, because a payment can be under review too.
	openChargebackWords = wordSet("needsresponse underreview warningneedsresponse warningunderreview")
	laterRoundWords     = wordSet("secondchargeback prearbitrationwon schemearbitrationwon")
)

const (
	skipReasonWonDispute  = "disputes that were reversed or won"
	skipReasonOpenDispute = "disputes that are still open"
	skipReasonRefund      = "refunds, whose result is not that of the payment"
)

// IsOpenDispute reports whether a result is a step of a dispute that is not decided.
func IsOpenDispute(result string) bool { return openDisputeWords[squeezeWord(result)] }

// IsLaterRound reports whether a result follows a dispute that was won, as a second chargeback does.
func IsLaterRound(result string) bool { return laterRoundWords[squeezeWord(result)] }

// skipIfDisputeRow calls skipIfDisputeStep for a row's result, and for the columns that are not used.
func (r *RowReader) skipIfDisputeRow(row *Row, cellAt func(col int) string) bool {
	isChargeback := r.isAboutChargeback(cellAt)
	for i, c := range r.Columns {
		if (c.Field == "result" || c.Field == "fraud") && r.skipIfDisputeStep(row, row.Cells[i], isChargeback) {
			return true
		}
	}
	return slices.ContainsFunc(r.unreviewedColumns, func(col int) bool { return r.skipIfDisputeStep(row, cellAt(col), isChargeback) })
}

// isAboutChargeback reports whether a row would be recorded as a step of a dispute, by its own result or by the caller's.
func (r *RowReader) isAboutChargeback(cellAt func(col int) string) bool {
	for i, c := range r.Columns {
		if (c.Field == "result" || c.Field == "fraud") && r.columnIndexes[i] != noColumn {
			if own := outcome.Parse(ParsePaymentResult(cellAt(r.columnIndexes[i]))); own.IsFinding() {
				return own.IsDisputeStep()
			}
		}
	}
	return r.findings.finding.IsDisputeStep()
}

// skipIfOtherKeyIsDispute does the same for the keys of a JSON object that have no column. If the row is
// kept, it watches them for labels.
func (r *RowReader) skipIfOtherKeyIsDispute(row *Row, object map[string]any, keys []string, isChargeback bool) bool {
	cells := map[string]string{}
	for _, key := range keys {
		if r.options.isLeftOut(key) {
			continue
		}
		cells[key], _ = scalarText(object[key])
		if r.skipIfDisputeStep(row, cells[key], isChargeback) {
			return true
		}
	}
	for key, cell := range cells {
		if !row.WinsDispute {
			r.watchUnusedCell(key, cell)
		}
	}
	return false
}

// skipIfDisputeStep marks a row about a chargeback that was won. It skips and counts a row whose dispute is open, or
// whose result is not about the dispute that was won.
func (r *RowReader) skipIfDisputeStep(row *Row, cell string, isChargeback bool) bool {
	word := squeezeWord(cell)
	switch isWon := gatewayResults[word] == outcome.DisputeWon.String(); {
	case isWon && isChargeback:
		row.WinsDispute = true
		return false
	case isWon:
		r.countSkipped(skipReasonWonDispute)
	case openDisputeWords[word], isChargeback && openChargebackWords[word]:
		r.countSkipped(skipReasonOpenDispute)
	default:
		return false
	}
	return true
}

// skipIfRefund skips and counts the authorization result of a refund. A node would apply it to the payment with the same id.
func (r *RowReader) skipIfRefund(row *Row, cellAt func(col int) string) bool {
	isRefundType := func(col int) bool {
		return typeTitles[NormaliseTitle(r.layout.titles[col])] != "" && IsRefundType(cellAt(col))
	}
	if r.findings.finding.IsFinding() || !slices.ContainsFunc(r.unreviewedColumns, isRefundType) {
		return false
	}
	if CellByField(r.Columns, row, "fraud") != "" || outcome.Parse(ParsePaymentResult(CellByField(r.Columns, row, "result"))).IsFinding() {
		return false
	}
	r.countSkipped(skipReasonRefund)
	return true
}
