package ranking

import (
	"cmp"
	"fmt"
	"math"

	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/risk"
)

const unknownCell = "–"

// PaymentsText returns the number of the merchant's payments in the period, such as "60" or "≥ 5,000".
func (r *Row) PaymentsText() string {
	switch {
	case r.Total == nil:
		return unknownCell
	case r.Total.IsLowerBound:
		return "≥ " + i18n.Number(r.Total.Payments)
	}
	return i18n.Number(r.Total.Payments)
}

// ShareText returns the disputes per payment, such as "50.00%" or "≤ 0.20%".
func (r *Row) ShareText() string {
	share, ok := r.Share()
	switch {
	case !ok:
		return unknownCell
	case r.Total.IsLowerBound:
		return fmt.Sprintf("≤ %.2f%%", 100*share)
	}
	return fmt.Sprintf("%.2f%%", 100*share)
}

// ReasonText describes the most common reason by the rule's text, or by the listing's risk type.
func (r *Row) ReasonText() i18n.Text {
	reason := r.Reason
	if reason == nil {
		return i18n.Pair(unknownCell, unknownCell)
	}
	if name, ok := risk.RiskTypeOf(uint16(min(reason.Code, math.MaxUint16))); ok && reason.Rule == "" {
		return i18n.Textf("Listed: %s", i18n.Pair(name.English, name.Chinese))
	}
	return i18n.Pair(cmp.Or(reason.Text, reason.Rule), reason.TextZh)
}
