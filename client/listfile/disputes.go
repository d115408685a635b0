package listfile

import (
	"slices"

	"github.com/risknet/risknet/risk/outcome"
)

// A report of disputes has a row for each step. A dispute that was won, or is still open, shows neither that the
// payment was fraud nor that it was good.

var (
	wonDisputeWords = wordSet("chargebackreversed chargebackreversal chargebackwon disputewon won prearbitrationwon schemearbitrationwon " +
		"issuerresponsetimeframeexpired 拒付撤销 拒付已撤销 抗辩成功")
	openDisputeWords = wordSet("notificationofchargeback requestforinformation informationsupplied")
	// openChargebackWords count only in a row about a chargeback, because a payment can be under review too.
	openChargebackWords = wordSet("needsresponse underreview warningneedsresponse warningunderreview")
)

const (
	skipReasonWonDispute  = "disputes that were reversed or won"
	skipReasonOpenDispute = "disputes that are still open"
)

// IsUndecidedDispute reports whether a result is a dispute that was won or is still open.
func IsUndecidedDispute(result string) bool {
	word := squeezeWord(result)
	return wonDisputeWords[word] || openDisputeWords[word]
}

// skipIfUndecidedDispute reports whether a row of outcomes is such a step, by its result or by a column that is
// not used. If so, it counts the row as skipped.
func (r *RowReader) skipIfUndecidedDispute(row *Row, cellAt func(col int) string) bool {
	isChargeback := r.isAboutChargeback(cellAt)
	for i, c := range r.Columns {
		if (c.Field == "result" || c.Field == "fraud") && r.skipIfDisputeStep(row.Cells[i], isChargeback) {
			return true
		}
	}
	return slices.ContainsFunc(r.unreviewedColumns, func(col int) bool { return r.skipIfDisputeStep(cellAt(col), isChargeback) })
}

// isAboutChargeback reports whether a row would be recorded as a chargeback, by its own result or by the caller's.
func (r *RowReader) isAboutChargeback(cellAt func(col int) string) bool {
	if i := r.resultIndex(); i >= 0 && r.columnIndexes[i] != noColumn {
		if own := outcome.Parse(ParsePaymentResult(cellAt(r.columnIndexes[i]))); own.IsFinding() {
			return own == outcome.ChargedBack
		}
	}
	return r.findings.finding == outcome.ChargedBack
}

// skipIfOtherKeyIsDispute does the same for the keys of a JSON object that have no column. If the row is
// kept, it watches them for labels.
func (r *RowReader) skipIfOtherKeyIsDispute(object map[string]any, keys []string, isChargeback bool) bool {
	cells := map[string]string{}
	for _, key := range keys {
		if r.options.isLeftOut(key) {
			continue
		}
		cells[key], _ = scalarText(object[key])
		if r.skipIfDisputeStep(cells[key], isChargeback) {
			return true
		}
	}
	for key, cell := range cells {
		r.watchUnusedCell(key, cell)
	}
	return false
}

func (r *RowReader) skipIfDisputeStep(cell string, isChargeback bool) bool {
	switch word := squeezeWord(cell); {
	case wonDisputeWords[word]:
		r.countSkipped(skipReasonWonDispute)
	case openDisputeWords[word], isChargeback && openChargebackWords[word]:
		r.countSkipped(skipReasonOpenDispute)
	default:
		return false
	}
	return true
}
