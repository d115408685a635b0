package console_test

import (
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
)

func TestDecisionPageShowsSettlementAdvice(t *testing.T) {
	node := &fakeNode{fakeRiskData: fakeRiskData{pastDecisions: pastDecisions("T-1")}}
	web, decision := openConsole(t, node, ""), node.pastDecisions.Decisions[0]
	decision.Answer = &apiv1.CheckResponse{Advice: "step_up", Settlement: "delay_settlement", SettlementUntilMs: 1_790_259_200_000, PayerWarning: "Mind the merchant."}
	wantTexts(t, web.get(200, "decisions/"+decisionID), "do not settle with the payee before 2026-09-2", "Show this message to the payer: Mind the merchant.")

	decision.Answer = &apiv1.CheckResponse{Advice: "step_up", Settlement: "hold_funds", Reasons: []*apiv1.Reason{
		{Rule: "held", Advice: "hold_funds", Text: "About the payee.", Subject: -1}, {Rule: "large", Advice: "step_up", Text: "About the payer.", Subject: -1}}}
	wantTexts(t, web.get(200, "decisions/"+decisionID), "<strong>About the payer.</strong>", "funds until the case is decided")
}
