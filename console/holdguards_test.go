package console_test

import (
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
)

func TestHoursBesideADocumentAreRefusedUnlessTheyAreTheDefault(t *testing.T) {
	web := openConsole(t, acquirerNode(), "")
	until := time.Now().AddDate(0, 1, 0).Format(time.DateOnly)
	form := []string{"partner", "wallet", "order", "W-9", "amount", "5", "currency", "CNY", "code", "12", "reference", "No. 7", "until", until}
	wantTexts(t, web.post(400, "holds/ask", append(form, "hours", "24")...), "leave the hours empty")
	wantTexts(t, web.post(200, "holds/ask", append(form, "hours", "72", "note", "call 13800138000")...), "No. 7", "partner: call 13*******00")
}

func TestRepeatedHoldRequestSaysThatItsMerchantIsNotRecorded(t *testing.T) {
	web := openConsole(t, acquirerNode(), "")
	page := web.post(200, "holds/ask", "partner", "wallet", "order", "A-1", "amount", "5", "currency", "CNY", "code", "12", "merchant", "0102/4711", "do", "send")
	wantTexts(t, page, "The merchant is not recorded for 1 hold")
}

func TestHoldPageWarnsOfMoneyThatAnEscrowHasPaidOut(t *testing.T) {
	node := acquirerNode()
	node.paidOut = 300
	wantTexts(t, openConsole(t, node, "").get(200, "holds/"+holdID), "the escrow has already paid the merchant 3.00 CNY")
}

func TestExtensionWithoutADocumentIsNotSent(t *testing.T) {
	node := acquirerNode()
	node.holds[0].Id = warningID
	page := openConsole(t, node, "").post(400, "holds/"+warningID, "act", "extend", "extend-reference", "No. 7", "extend-until", "2020-01-31")
	wantTexts(t, page, "is missing or has passed")
}

func TestSentWarningSaysThatThePartnerIsSuspended(t *testing.T) {
	node := acquirerNode()
	node.partners[0].Departure = "suspended"
	node.warnings[0].Received = false
	wantTexts(t, openConsole(t, node, "").get(200, "warnings/"+warningID), "the hub has suspended wallet")
}

func TestHubSeesTheWarningsAndChoicesOfTheCommandLine(t *testing.T) {
	node, _ := nodeWithHubComplaint(t)
	web, id := openConsole(t, node, ""), node.complaints[0].Id
	node.sealingKeys[node.profile.Reporter] = node.sealingKeys[node.institutions[1].Reporter]
	page := web.postWithDocument(200, "complaints/papers", "lease.pdf", "", "do", "answer", "id", id, "act", "amend allow", "note", strings.Repeat("x", 5000))
	wantTexts(t, page, "Its strictest advice becomes: allow", "Document lease.pdf is empty", "can also read the text")
	wantTexts(t, web.post(400, "complaints/share/"+id, "reader", warningID), "has no sealing key")
	wantTexts(t, web.post(400, "complaints/"+id, "act", "concede receipt"), "you can only send documents or withdraw")
}

func TestConcessionWithdrawsHoldsAtOnce(t *testing.T) {
	node, _ := nodeWithHubComplaint(t)
	node.complaints[0].State = "conceded" // the fake's complaints do not change
	node.receipt = &apiv1.Receipt{Result: "accepted", Outcomes: []*apiv1.Outcome{{}}}
	openConsole(t, node, "").post(200, "complaints/"+node.complaints[0].Id, "act", "concede")
	if len(node.concededIDs) != 1 {
		t.Errorf("holds were withdrawn for the complaints %v, want one", node.concededIDs)
	}
}
