package client

import (
	"slices"

	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// addReasons appends reasons to an answer, and recomputes its advice. The node's advice still counts, even if no
// reason explains it.
func addReasons(answer *apiv1.CheckResponse, reasons ...*apiv1.Reason) error {
	unexplained, err := risk.ParseAdvice(answer.Advice)
	if err != nil || len(reasons) == 0 {
		return err
	}
	if slices.ContainsFunc(answer.Reasons, func(r *apiv1.Reason) bool { return r.Advice == answer.Advice }) {
		unexplained = risk.Allow
	}
	answer.Reasons = append(answer.Reasons, reasons...)
	return recomputeAdvice(answer, unexplained)
}

// recomputeAdvice derives the answer's advice, limit, settlement and warning as a node does, from its reasons and
// from extra advice. It keeps all duties under every protocol, because a running client is not told of a raise.
func recomputeAdvice(answer *apiv1.CheckResponse, extra risk.Advice) error {
	for _, r := range answer.Reasons {
		if _, err := risk.ParseAdvice(r.Advice); err != nil {
			return err
		}
	}
	fold := stored.FoldAnswer(answer, func(*apiv1.Reason) bool { return true })
	fold.Add(extra, risk.AmountLimit{})
	var v risk.Verdict
	fold.Fill(&v)

	answer.Advice, answer.LimitAmount = v.Advice.String(), nil
	if v.Limit.IsSet && v.Advice == risk.Limit {
		answer.LimitAmount = new(v.Limit.Amount)
	}
	answer.Settlement, answer.SettlementUntilMs = "", v.SettlementUntil
	if v.Settlement != 0 {
		answer.Settlement = v.Settlement.String()
	}
	if !v.WarnsPayer {
		answer.PayerWarning, answer.PayerWarningZh = "", ""
	}
	return nil
}
