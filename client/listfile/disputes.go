package listfile

import (
	"slices"
	"strings"
)

// A report of disputes has a row for each step. A dispute that was won, or is still open, shows neither that the
// payment was fraud nor that it was good.

var (
	wonDisputeWords = wordSet("chargebackreversed chargebackreversal chargebackwon disputewon won prearbitrationwon schemearbitrationwon " +
		"issuerresponsetimeframeexpired 拒付撤销 拒付已撤销 抗辩成功")
	openDisputeWords = wordSet("notificationofchargeback requestforinformation informationsupplied")
)

const (
	skipReasonWonDispute  = "disputes that were reversed or won"
	skipReasonOpenDispute = "disputes that are still open"
)

// skipIfUndecidedDispute reports whether a row of outcomes is such a step. If so, it counts the row as skipped.
func (r *RowReader) skipIfUndecidedDispute(cells []string) bool {
	i := slices.IndexFunc(r.Columns, func(c Column) bool { return c.Field == "result" })
	if i < 0 {
		return false
	}
	switch word := strings.ReplaceAll(foldWord(cells[i]), "_", ""); {
	case wonDisputeWords[word]:
		r.countSkipped(skipReasonWonDispute)
	case openDisputeWords[word]:
		r.countSkipped(skipReasonOpenDispute)
	default:
		return false
	}
	return true
}
