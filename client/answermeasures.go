package client

import (
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

func (s *askedSubject) isOnPayeesSide() bool {
	role, err := risk.ParseRole(s.role)
	if err != nil { // the caller specified no valid role
		role = risk.RoleOther
	}
	return risk.IsOnPayeesSide(s.subject.Kind, role)
}

// addReasonsToAdvice recomputes the advice of an answer after the client has appended reasons to
// it. added is the number of new reasons. The advice that the node gave is taken into account, even
// if none of the reasons explains it.
func addReasonsToAdvice(answer *apiv1.CheckResponse, added int) error {
	advice, err := risk.ParseAdvice(answer.Advice)
	if err != nil || added == 0 {
		return err
	}
	var measures risk.Measures
	measures.AddReason(advice, false)
	return setMeasures(answer, measures)
}

// setMeasures feeds the reasons and weights of an answer into measures, which combines them. It
// then sets the answer's advice and settlement as a node does, and clears the payer's warning if
// none is needed.
func setMeasures(answer *apiv1.CheckResponse, measures risk.Measures) error {
	for _, r := range answer.Reasons {
		advice, err := risk.ParseAdvice(r.Advice)
		if err != nil {
			return err
		}
		measures.AddReason(advice, r.OfPayer)
	}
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
