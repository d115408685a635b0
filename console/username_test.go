package console_test

import (
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// A claimed inbox entry shows who is working on it, so the console asks for the user's name once.
func TestClaimingEntryNeedsUserName(t *testing.T) {
	node := &fakeNode{}
	node.inbox = []*apiv1.InboxEntry{{Id: "subject-1", What: "subject_listed", State: "new", Kind: "merchant", Listing: "41.7"}}
	web := openConsole(t, node, "inbox")
	// The prompt must preserve all form fields. "stay" asks to return to the entry's own page.
	prompt := web.post(200, "inbox/subject-1", "state", "taken", "from", "Li Wei", "stay", "yes")
	wantInOrder(t, prompt, "/inbox/subject-1", `name="from" value="Li Wei"`, `name="stay" value="yes"`, "What is your name?", `name="by"`)
	if strings.Contains(prompt, `role="alert"`) {
		t.Error("the name prompt is shown as an error")
	}
	if len(node.handledEntries) != 0 {
		t.Fatalf("got updates %v, want none before a name is given", node.handledEntries)
	}
	web.post(200, "inbox/subject-1", "state", "taken", "by", "Chen Jie")
	web.post(200, "inbox/subject-1", "state", "taken")
	if len(node.handledEntries) != 2 || node.handledEntries[0].By != "Chen Jie" || node.handledEntries[1].By != "Chen Jie" {
		t.Errorf("got updates %v, want 2 by Chen Jie", node.handledEntries)
	}
	wantTexts(t, web.post(200, "inbox-name", "name", "Wang Fang"), "Your name, as colleagues see it: <bdi>Wang Fang")
	wantTexts(t, web.post(400, "inbox-name", "name", " "), "“Name” is required; enter your name")
}

func TestStartPageShowsWhoClaimedEntries(t *testing.T) {
	node := busyNode(time.Now())
	node.inbox = nil
	for i, name := range []string{"Li Wei", "Li Wei", ""} {
		node.inbox = append(node.inbox, &apiv1.InboxEntry{Id: string(rune('a' + i)), What: "subject_listed", State: "taken", By: name})
	}
	node.inbox = append(node.inbox, &apiv1.InboxEntry{Id: "rules", What: "rules_changed", State: "taken", RulesVersion: 14})
	web := openConsole(t, node, "inbox")
	// The count includes the third entry, which was claimed without a name.
	wantTexts(t, web.getWhenLoaded("inbox"), "Li Wei is assigned 3 of them", "Assigned to a colleague")
	node.inbox[1].By = "Chen Jie"
	wantTexts(t, web.getWhenLoaded("inbox"), "Chen Jie and Li Wei are assigned 3 of them")
	wantTexts(t, web.getWhenLoaded("inbox?lang=zh-CN"), "Chen Jie、Li Wei 已认领其中 3 项")
}

// An error uses the field's label, even when it appears on a page without the form.
func TestErrorsUseFieldLabels(t *testing.T) {
	web := openConsole(t, &fakeNode{}, "ask")
	web.get(200, "today?since="+time.Now().Format(time.DateOnly))
	wantTexts(t, web.get(400, "today?since=soon"), "“Start date” must be today or earlier")
	wantTexts(t, web.get(400, "decisions?from=2026-02-01T00:00&to=2026-01-01T00:00"), "“Until” must be later than the start time")
	wantTexts(t, web.post(400, "ask", "transaction_id", "T-7", "mcc", "x", "kind", "ip", "value", "203.0.113.9"), "“Merchant category code”: ")
	wantTexts(t, web.post(400, "ask", "transaction_id", "T-7", "amount_decimal", "12.50", "kind", "ip", "value", "203.0.113.9"), "“Currency” is required")
	web.get(200, "ask?lang=zh-CN")
	wantTexts(t, web.post(400, "ask", "transaction_id", "T-7", "mcc", "x", "kind", "ip", "value", "203.0.113.9"), `role="alert"><p>商户类别码：`, "例如 5411</p></div>")
}
