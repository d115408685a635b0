package console_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// The task list is sorted by deadline. A hold is a request to withhold the money of an order.
// Allowing the request is only the first step. The deadline applies until the money is actually
// withheld.
func TestStartPageTaskOrderAndPayeeCount(t *testing.T) {
	now := time.Now()
	node := busyNode(now)
	due := now.Add(10*time.Minute + 30*time.Second).UnixMilli()
	node.inbox = []*apiv1.InboxEntry{
		{Id: "a", What: "payments_passed", State: "new", Payments: 3, Listing: "41.7"},
		{Id: "b", What: "payments_passed", State: "new", Payments: 2, Listing: "42.0"},
		{Id: "c", What: "payments_passed", State: "new", Payments: 2, Listing: "43.0"},
		{Id: "d", What: "hold_allowed", State: "new", Hold: "b1", Partner: "member-2", Outcome: "asked", DueMs: due, AtMs: now.Add(-6 * time.Minute).UnixMilli()}}
	for i := range node.inbox[:3] {
		node.alerts = append(node.alerts, &apiv1.Alert{Cursor: uint64(i + 1), Kind: "merchant", Listing: node.inbox[i].Listing, Token: &apiv1.AskedToken{Epoch: 1, Token: []byte{byte(i / 2), 15: 1}}})
	}
	web := openConsole(t, node, "inbox")
	wantInOrder(t, web.getWhenLoaded("inbox"), "(1) Today", "Hold approved", "10 min", "2 payees were listed after payments to them had passed", `/alerts" aria-label`, `/alerts">2 payees to review`)
	wantTexts(t, web.get(200, "inbox?what=payments_passed"), "2 payees were listed after payments to them had passed")
	node.inbox = node.inbox[:2]
	wantInOrder(t, web.getWhenLoaded("inbox"), "3 payments passed before the payee was listed", "1 payee to review")
}

func TestAlertsShowOrdersAndLinkToPayee(t *testing.T) {
	node := &fakeNode{}
	for i := range uint64(11) {
		node.alerts = append(node.alerts, newAlert(i+1, fmt.Sprint("T-", i), "listed", ""))
	}
	node.alerts[10].TransactionId, node.alerts[10].AdviceThen = "", "step_up" // AdviceThen: the original advice
	web := openConsole(t, node, "")
	wantInOrder(t, web.get(200, "alerts"), "about?subject="+testSubject, "Payments: 11", "with no order number", ">T-9<", "even if the payer had to be verified")
	for _, address := range []string{"alerts?lang=zh-CN", "alerts/41.7"} {
		page := web.get(200, address)
		if wantTexts(t, page, "无订单号", "已通过"); strings.Contains(page, "已放行") {
			t.Errorf("%s labels a step_up payment as allowed", address)
		}
	}
}

func TestHubsWarningNamesTheRule(t *testing.T) {
	node := withRole(t, &fakeNode{}, "hub")
	node.inbox = []*apiv1.InboxEntry{
		{Id: "a", What: "rule_refuses_good_customers", State: "new", Rules: []string{"night-owl"}, AtMs: time.Now().UnixMilli()},
	}
	wantTexts(t, openConsole(t, node, "inbox").get(200, "inbox?all=no"), "legitimate customers: night-owl</a>")
}
