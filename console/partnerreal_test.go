//go:build guides

package console_test

import (
	"strings"
	"testing"
	"time"
)

// findID returns the 32-character id that follows the first occurrence of prefix.
func findID(t *testing.T, page, prefix string) string {
	t.Helper()
	_, rest, found := strings.Cut(page, prefix)
	if !found || len(rest) < 32 {
		t.Fatalf("no id follows %s: %s", prefix, page)
	}
	return rest[:32]
}

func TestHoldLifecycle(t *testing.T) {
	network := newComplaintNetwork(t)
	wallet, acquirer := openLink(t, network.startConsole("member-1"), ""), openLink(t, network.startConsole("member-2"), "")
	request := []string{"partner", "member-2", "order", "A-1", "amount", "1,250.50", "currency", "CNY", "code", "12", "words", "the payer was deceived", "hours", "24"}
	wantTexts(t, wallet.post(200, "holds/ask", request...), "You are asking member-2 to hold 1,250.50 CNY of order A-1")
	page := wallet.post(200, "holds/ask", append(request, "do", "send")...)
	wantTexts(t, page, "Awaiting a response", "Withdraw request")
	holdURL := "holds/" + findID(t, page, "<code>")
	wantTexts(t, wallet.post(400, "holds/ask", append(request, "amount", "1", "do", "send", "order", "A-1")[2:]...), "Partner: required", `value="A-1"`)

	wantTexts(t, acquirer.waitForText("holds", "A-1"), "awaiting your decision: 1", "1,250.50 CNY")
	wantTexts(t, acquirer.waitForText("inbox?all=no", "Hold request from a partner"), "/"+holdURL)
	confirmation := []string{"act", "held", "held-amount", "1,000", "held-whole", "1250.50", "held-payer", "theirs"}
	wantTexts(t, acquirer.post(400, holdURL, confirmation...), "this hold has not been approved", "Approve hold")
	wantTexts(t, acquirer.post(200, holdURL, "act", "allow"), "Approved: hold the funds, then confirm the hold")
	wantTexts(t, acquirer.post(200, holdURL, confirmation...), "Funds partly held", "1,000.00 CNY", "Mark as released")
	wantTexts(t, acquirer.get(200, holdURL+"/notice?in=zh-CN&contact=95188"), "资金止付通知", "1,000.00 CNY", "95188")

	wantTexts(t, wallet.waitForText(holdURL, "Funds partly held"), "held the funds")
	until := time.Now().AddDate(0, 1, 0).Format(time.DateOnly)
	wantTexts(t, wallet.post(200, holdURL, "act", "extend", "extend-reference", "Jing No. 7", "extend-until", until), "Jing No. 7")
	wantTexts(t, acquirer.waitForText(holdURL, "Jing No. 7"), "Decide whether to extend the hold until", "Refuse the extension")
	wantTexts(t, acquirer.post(200, holdURL, "act", "refused", "refused-words", "send the document"), "send the document")
	wantTexts(t, acquirer.post(200, holdURL, "act", "released", "released-reason", "delivered"), "the goods were delivered")
	wallet.waitForText(holdURL, "the goods were delivered")
	wantTexts(t, wallet.waitForText("inbox?what=notices", "A hold that you requested has ended"), "Released to the merchant")
	wantTexts(t, wallet.get(200, "holds/partners.csv"), "member-2,Requests to partners,1,0,0,1,0")
}

func TestWarningLifecycle(t *testing.T) {
	network := newComplaintNetwork(t)
	wallet, acquirer := openLink(t, network.startConsole("member-1"), ""), openLink(t, network.startConsole("member-2"), "")
	wantTexts(t, wallet.post(400, "warnings/send", "partner", "member-2", "orders", "B-1\nB-1", "code", "12"), "appears twice")
	page := wallet.post(200, "warnings/send", "partner", "member-2", "orders", "B-1\nB-2", "code", "12", "words", "one device paid both")
	warningURL := "warnings/" + findID(t, page, "<code>")
	wantTexts(t, acquirer.waitForText("warnings", "B-2"), "awaiting your response: 1")
	acquirer.post(200, warningURL, "act", "seen")
	wallet.waitForText(warningURL, "Under review")
	wantTexts(t, acquirer.post(200, warningURL, "result", "3", "words", "the merchant is closed"), "Closed: action taken")
	wantTexts(t, wallet.waitForText(warningURL, "Closed: action taken"), "the merchant is closed")
	wallet.waitForText("inbox?what=notices", "Your warning got a response")
	wantTexts(t, acquirer.get(200, "inbox?all=yes"), "A partner sent a warning about orders")

	wantTexts(t, acquirer.post(200, "holds/partners", "partner", "member-1", "currency", "CNY", "amount", "500", "hours", "24"), "500.00 CNY", "Stop automatic approval")
	acquirer.post(200, "holds/partners", "partner", "member-1", "currency", "CNY", "amount", "0")
	wantTexts(t, acquirer.get(200, "holds/partners"), "Every request is approved manually.")
}
