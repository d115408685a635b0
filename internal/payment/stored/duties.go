package stored

import (
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/payment/duty"
	"github.com/risknet/risknet/risk"
)

// FoldAnswer folds the prepayment protection of an answer, and the reasons that include selects.
func FoldAnswer(answer *apiv1.CheckResponse, include func(*apiv1.Reason) bool) (fold duty.Fold) {
	for _, r := range answer.GetReasons() {
		if include(r) {
			advice, _ := risk.ParseAdvice(r.Advice)
			fold.Add(advice, risk.AmountLimit{Amount: r.GetLimitAmount(), IsSet: r.LimitAmount != nil})
		}
	}
	for _, w := range answer.GetWeights() {
		fold.AddPrepayments(risk.Prepayments{WarnsPayer: w.WarnsPayer, Delays: w.DelaysSettlement, Until: w.SettlementUntilMs})
	}
	return fold
}
