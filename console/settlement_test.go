package console_test

import (
	"strings"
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

func TestDeniedPaymentNamesItsMerchantAndDoesNotWarnThePayer(t *testing.T) {
	node := &fakeNode{fakeRiskData: fakeRiskData{pastDecisions: pastDecisions("T-1")}}
	decision := node.pastDecisions.Decisions[0]
	decision.Answer = &apiv1.CheckResponse{Advice: "deny", PayerWarning: "Mind the merchant."}
	decision.Subjects = []*apiv1.Subject{{Role: "payee", Kind: "merchant", Tokens: []*apiv1.AskedToken{{Epoch: 1, Token: []byte("0123456789abcdef")}}}}
	page := openConsole(t, node, "").get(200, "decisions/"+decisionID)
	wantInOrder(t, page, "<h1", "#646566", "Risk signals")
	if strings.Contains(page, "Mind the merchant.") {
		t.Errorf("the page warns a payer who cannot pay: %s", page)
	}
}
