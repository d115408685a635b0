package console_test

import (
	"context"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
)

func (n *fakeRiskData) OwnLists(context.Context) ([]*apiv1.OwnList, error) { return n.ownLists, nil }

func TestPrivateListsAreShownLargestFirst(t *testing.T) {
	now := time.Now()
	node := busyNode(now)
	end := now.AddDate(0, 0, 30).UnixMilli()
	node.network = &apiv1.NetworkResponse{Epochs: []uint32{2}}
	node.ownLists = []*apiv1.OwnList{
		{Id: "here-0", Source: "old: phone", Advice: "hold_funds", Entries: 5, ExpiresAtMs: end, Epoch: 1},
		{Id: "here-1", Source: "single/0123456789abcdef: phone", Advice: "step_up", Entries: 1, ExpiresAtMs: end, Epoch: 2},
		{Id: "here-2", Source: "list:vip: merchant", Advice: "list:vip", Entries: 20, ExpiresAtMs: end, Epoch: 2},
		{Id: "here-3", Source: hostileText + ": merchant", By: hostileText, Advice: "deny", Entries: 12_345, ExpiresAtMs: end, Epoch: 2},
	}
	page := openConsole(t, node, "").get(200, "private-lists")
	wantInOrder(t, page, "&lt;script&gt;", "12,345", `class="advice deny"`, "“vip”", "here-0", "No longer applies", "Single entry", `class="advice step_up"`)
	wantNoControlChars(t, page)
	if strings.Contains(page, "<script>") {
		t.Error("the page has unescaped markup from the data")
	}
}

func TestTotalsUseFinalCountsAndNameHoursWithout(t *testing.T) {
	const caveat = "were counted by an earlier version"
	now := time.Now()
	hour := now.Truncate(time.Hour).UnixMilli()
	node := busyNode(now)
	node.counts = &apiv1.CountPaymentsResponse{SinceMs: hour - time.Hour.Milliseconds(), Hours: []*apiv1.PaymentHour{
		{AtMs: hour, Allow: 140, Final: &apiv1.PaymentHour{AtMs: hour, Allow: 103, Deny: 37}},
	}}
	for _, hasOldHour := range []bool{false, true} {
		web := openConsole(t, node, "inbox")
		today, decisions := web.getWhenLoaded("inbox"), web.get(200, "decisions")
		wantTexts(t, today, "denied: 37")
		wantTexts(t, decisions, "including 37 denied")
		if strings.Contains(today, caveat) != hasOldHour || strings.Contains(decisions, caveat) != hasOldHour {
			t.Errorf("with an old hour %t, a page says the opposite", hasOldHour)
		}
		node.counts.Hours = append(node.counts.Hours, &apiv1.PaymentHour{AtMs: node.counts.SinceMs, Allow: 5})
	}
}
