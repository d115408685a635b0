package console_test

import (
	"bytes"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
)

const decisionID = "0193f0e2a1b2deadbeef000000000007"

func pastDecisions(transaction string) *apiv1.ListDecisionsResponse {
	return &apiv1.ListDecisionsResponse{Decisions: []*apiv1.Decision{{Id: decisionID, AtMs: 1_790_000_000_000, Node: "n2", Program: "teller",
		Payment: &apiv1.Payment{TransactionId: transaction, Amount: 9950, Currency: "CNY", Phase: "pre"}, Answer: &apiv1.CheckResponse{Advice: "deny"},
		Facts: []*apiv1.Facts{{About: "payee", Black: true, Level: 1, Codes: []uint32{12}, Count: []int64{0, 0, 3}}}}}}
}

func TestPaymentPageSaysWhatIsMissing(t *testing.T) {
	page := pastDecisions("T-1")
	page.OutcomesFromMs = 1 << 42
	d := page.Decisions[0]
	d.OnlyFinding, d.OutcomesDeleted, d.Answer = true, true, &apiv1.CheckResponse{DecisionId: d.Id}
	web := openConsole(t, &fakeNode{fakeRiskData: fakeRiskData{pastDecisions: page}}, "")
	wantTexts(t, web.get(200, "decisions/"+decisionID), "known only from its finding", "may have been deleted")
	wantTexts(t, web.get(200, "decisions?outcome=confirmed_fraud"), "were deleted for lack of space")
}

func TestDecisionSearchKeepsIdentifierOutOfURL(t *testing.T) {
	token := bytes.Repeat([]byte{0xab}, 16)
	node := &fakeNode{fakeRiskData: fakeRiskData{pastDecisions: pastDecisions("T-1"), subject: &apiv1.Subject{Kind: "phone", Role: "payer", Tokens: []*apiv1.AskedToken{{Epoch: 3, Token: token}}}}}
	web := openConsole(t, node, "")
	response, err := web.client.PostForm(web.baseURL+"decisions", map[string][]string{"role": {"payer"}, "kind": {"phone"}, "value": {"13800138000"}, "advice": {"limit"}})
	page := web.readBody(200, response, err)
	if address := response.Request.URL.String(); strings.Contains(address, "13800138000") || strings.Contains(page, "13800138000") {
		t.Errorf("URL %s or its page leaks the identifier", address)
	}
	wantTexts(t, page, "Filter (2)", "T-1", "99.50 CNY", "payer phone", `risknet console "decisions?advice=limit&amp;subject=payer.phone~3.abab`)
	if s := node.decisionFilter.Subject; s.GetRole() != "payer" || s.GetKind() != "phone" || len(s.Tokens) != 1 || s.Tokens[0].Epoch != 3 || !bytes.Equal(s.Tokens[0].Token, token) || node.decisionFilter.Advice != "limit" {
		t.Errorf("unexpected decision filter %v", node.decisionFilter)
	}
}

func TestDecisionSearchIncludesLastDay(t *testing.T) {
	node := &fakeNode{fakeRiskData: fakeRiskData{pastDecisions: pastDecisions("T-1")}}
	web := openConsole(t, node, "")
	web.get(200, "decisions?from=2026-12-30&to=2026-12-31")
	if got := time.Duration(node.decisionFilter.ToMs-node.decisionFilter.FromMs) * time.Millisecond; got != 48*time.Hour {
		t.Errorf("got a period of %s, want two days", got)
	}
	wantTexts(t, web.get(400, "decisions?from=2026-12-31&to=2026-12-01"), "“Until” must be later than the start time")
	wantTexts(t, web.get(400, "decisions?subject=phone"), "“Identifier”: the URL contains an invalid subject")
	wantTexts(t, web.get(400, "decisions?from=soon"), "“From”: ")
}

func TestDecisionListWarnsWhenIncomplete(t *testing.T) {
	node := &fakeNode{fakeRiskData: fakeRiskData{pastDecisions: pastDecisions("T-1")}}
	node.pastDecisions.Unreachable, node.pastDecisions.LeftOut, node.pastDecisions.Next = []string{"n3"}, 7, "older"
	web := openConsole(t, node, "")
	wantTexts(t, web.get(200, "decisions?advice=deny"), "Not all decisions of n3 have been copied", "were not stored: 7", "decisions?advice=deny&amp;after=older", "decisions.csv?advice=deny")
	wantTexts(t, web.get(400, "decisions.csv"), "Not all decisions of n3 have been copied")
}

func TestDecisionPageShowsFacts(t *testing.T) {
	wantTexts(t, openConsole(t, &fakeNode{fakeRiskData: fakeRiskData{pastDecisions: pastDecisions("T-1")}}, "").get(200, "decisions/"+decisionID), "black, codes [12], count_1h 3, level 1", "T-1", "n2")
}

func TestOutcomeIsRecordedForPayment(t *testing.T) {
	node := &fakeNode{fakeRiskData: fakeRiskData{pastDecisions: pastDecisions("T-1")}}
	web := openConsole(t, node, "")
	wantTexts(t, web.post(400, "decisions/"+decisionID, "note", "called back"), "“Result” is required; select the payment", `value="called back"`)
	web.post(200, "decisions/"+decisionID, "result", "confirmed_fraud", "note", "called back")
	node.pastDecisions = pastDecisions("")
	web.post(200, "decisions/"+decisionID, "result", "approved")
	if len(node.reportedOutcomes) != 2 || node.reportedOutcomes[0].TransactionId != "T-1" || node.reportedOutcomes[0].Result != "confirmed_fraud" || node.reportedOutcomes[0].Note != "called back" || node.reportedOutcomes[1].DecisionId != decisionID {
		t.Errorf("unexpected reported outcomes %v", node.reportedOutcomes)
	}
}

func TestOutcomeIsRecordedOnlyForChosenPayment(t *testing.T) {
	node := &fakeNode{fakeRiskData: fakeRiskData{pastDecisions: pastDecisions("T-1")}}
	payee := func(token byte) []*apiv1.Subject {
		return []*apiv1.Subject{{Kind: "merchant", Role: "payee", Tokens: []*apiv1.AskedToken{{Token: []byte{token}}}}}
	}
	node.pastDecisions.Decisions[0].Subjects = payee(1)
	node.pastDecisions.Decisions = append(node.pastDecisions.Decisions, &apiv1.Decision{Id: "02", Payment: node.pastDecisions.Decisions[0].Payment, Subjects: payee(2)})
	openConsole(t, node, "").post(200, "decisions/"+decisionID, "result", "confirmed_fraud")
	if len(node.reportedOutcomes) != 1 || node.reportedOutcomes[0].TransactionId != "" || node.reportedOutcomes[0].DecisionId != decisionID {
		t.Errorf("unexpected reported outcomes %v", node.reportedOutcomes)
	}
}

func TestPayerVerificationIsRecorded(t *testing.T) {
	const button = "Mark as verified"
	node := &fakeNode{fakeRiskData: fakeRiskData{pastDecisions: pastDecisions("T-1")}}
	web, page, decision := openConsole(t, node, ""), "decisions/"+decisionID, node.pastDecisions.Decisions[0]
	decision.Subjects = []*apiv1.Subject{{Kind: "phone", Role: "payer"}, {Kind: "device", Role: "other"}}
	if strings.Contains(web.get(200, page), button) {
		t.Error("page of a refused payment offers to record a verification")
	}
	decision.Answer.Advice = "step_up"
	wantTexts(t, web.get(200, page), button, page+"/identified") // the URL that records the verification
	wantTexts(t, web.post(200, page+"/identified"), "check the payment again")
	if len(node.identifiedDecisions) != 1 || node.identifiedDecisions[0] != decisionID {
		t.Errorf("got identity checks for %v, want 1 for the decision", node.identifiedDecisions)
	}
	if decision.Subjects = decision.Subjects[:1]; !strings.Contains(web.get(200, page), button) {
		t.Error("page of a payment without a device does not offer to record a verification")
	}
	if decision.Payment.TransactionId = ""; strings.Contains(web.get(200, page), button) {
		t.Error("page of a payment without a device or a transaction id offers to record a verification")
	}
}

func TestPaymentPageShowsALimitsAmountBesideAVerification(t *testing.T) {
	page := pastDecisions("T-1")
	page.Decisions[0].Answer = &apiv1.CheckResponse{Advice: "limit", Reasons: []*apiv1.Reason{
		{Rule: "daily", Advice: "limit", LimitAmount: new(int64(7000)), Subject: -1},
		{Rule: "night", Advice: "step_up", Subject: -1},
		{Rule: "static", Advice: "limit", LimitAmount: new(int64(4321)), Subject: -1},
	}}
	web := openConsole(t, &fakeNode{fakeRiskData: fakeRiskData{pastDecisions: page}}, "")
	wantTexts(t, web.get(200, "decisions/"+decisionID), "verified, up to 43.21 CNY")
}
