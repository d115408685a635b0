package client

import (
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// Our institution has an exception that trusts the merchant. Another institution's node does not
// know that, so the client must remove the settlement delay from that node's answer.
func TestExceptionCancelsSettlementDelay(t *testing.T) {
	answer := &apiv1.CheckResponse{Advice: "step_up", Listed: true, Settlement: "delay_settlement", SettlementUntilMs: 5, PayerWarning: "mind", PayerWarningZh: "注意",
		OtherInstitution: &apiv1.OtherInstitution{OnError: "step_up"},
		Reasons:          []*apiv1.Reason{{Listing: "9.0", Advice: "step_up", Code: 9}},
		Weights:          []*apiv1.Weight{{WarnsPayer: true, DelaysSettlement: true, SettlementUntilMs: 5}}}
	exception := &apiv1.Reason{Rule: "local_override", Advice: "observe", Subject: 1}
	if err := addReasons(answer, exception); err != nil || answer.Settlement != "delay_settlement" || answer.SettlementUntilMs != 5 || answer.PayerWarning == "" {
		t.Fatalf("after an exception about another subject: %v, %v", answer, err)
	}
	// Subject 0 is the merchant.
	cancelListingsOfSubjects(answer, []int32{0})
	if err := recomputeAdvice(answer, risk.Allow); err != nil || answer.Advice != "observe" || apiv1.SettlementOf(answer) != (apiv1.AnswerSettlement{}) {
		t.Errorf("after an exception about the merchant: %v, %v", answer, err)
	}
}
