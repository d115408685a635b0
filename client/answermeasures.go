package client

import (
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

func (s *questionSubject) isOnPayeesSide() bool {
	role, err := risk.ParseRole(s.role)
	if err != nil { // the caller specified no valid role
		role = risk.RoleOther
	}
	return risk.IsOnPayeesSide(s.subject.Kind, role)
}

// addReasonsToAdvice recomputes the advice of an answer after the client has appended addedCount
// reasons to it. The new advice takes the node's advice into account, even if no reason explains
// it.
func addReasonsToAdvice(answer *apiv1.CheckResponse, addedCount int) error {
	advice, err := risk.ParseAdvice(answer.Advice)
	if err != nil || addedCount == 0 {
		return err
	}
	var measures risk.Measures
	measures.AddReason(advice, false)
	return recomputeAdviceAndSettlement(answer, measures)
}

// recomputeAdviceAndSettlement recomputes the answer's advice and settlement, as a node does. It starts
// from the advice already collected in measures, and adds what the answer's reasons and weights call
// for. The warning for the payer is cleared if it no longer applies.
func recomputeAdviceAndSettlement(answer *apiv1.CheckResponse, measures risk.Measures) error {
	for _, r := range answer.Reasons {
		advice, err := risk.ParseAdvice(r.Advice)
		if err != nil {
			return err
		}
		measures.AddReason(advice, r.OfPayer)
	}
	// A Weight sums up the reports about a subject. It may call for a warning or a delay.
	for _, w := range answer.Weights {
		measures.AddPrepayments(risk.Prepayments{WarnsPayer: w.WarnsPayer, Delays: w.DelaysSettlement, Until: w.SettlementUntilMs})
	}
	answer.Advice, answer.Settlement, answer.SettlementUntilMs = measures.Advice().String(), "", 0
	if settlement, until := measures.Settlement(); settlement != 0 {
		answer.Settlement, answer.SettlementUntilMs = settlement.String(), until
	}
	if !measures.WarnsPayer() {
		answer.PayerWarning, answer.PayerWarningZh = "", ""
	}
	return nil
}
