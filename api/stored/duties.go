package stored

import (
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/duty"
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

// AmountLimit returns the smallest amount that an answer with the advice limit names, or nil, and whether
// the payer must be verified too. In that case, only the reasons have an amount.
func AmountLimit(answer apiv1.Answer) (amount *int64, mustVerify bool) {
	if answer.Advice != risk.Limit.String() {
		return nil, false
	}
	amount = answer.LimitAmount
	for _, r := range answer.Reasons {
		mustVerify = mustVerify || r.Advice == risk.StepUp.String()
		if r.Advice == risk.Limit.String() && r.LimitAmount != nil && (amount == nil || *r.LimitAmount < *amount) {
			amount = r.LimitAmount
		}
	}
	return amount, mustVerify
}
