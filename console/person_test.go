package console_test

import (
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// An inbox entry shows the name of the person who works on it. So the console asks for the user's name once.
func TestTakingEntryNeedsName(t *testing.T) {
	n := &fakeNode{}
	n.inbox = []*apiv1.InboxEntry{{Id: "subject-1", What: "subject_listed", State: "new", Kind: "merchant", Listing: "41.7"}}
	p := openConsole(t, n, "inbox")
	question := p.send(200, "inbox/subject-1", "state", "taken", "from", "Li Wei", "stay", "yes")
	wantInOrder(t, question, "/inbox/subject-1", `name="from" value="Li Wei"`, `name="stay" value="yes"`, "What is your name?", `name="by"`)
	if strings.Contains(question, `role="alert"`) {
		t.Error("the question about the name is shown as an error")
	}
	if len(n.handledEntries) != 0 {
		t.Fatalf("the node was told %v", n.handledEntries)
	}
	p.send(200, "inbox/subject-1", "state", "taken", "by", "Chen Jie")
	p.send(200, "inbox/subject-1", "state", "taken")
	if len(n.handledEntries) != 2 || n.handledEntries[0].By != "Chen Jie" || n.handledEntries[1].By != "Chen Jie" {
		t.Errorf("the node was told %v", n.handledEntries)
	}
	wantTexts(t, p.send(200, "inbox-name", "name", "Wang Fang"), "Your name, as colleagues see it: <bdi>Wang Fang")
	wantTexts(t, p.send(400, "inbox-name", "name", " "), "“Name” is missing")
}

func TestStartPageNamesColleaguesWithEntries(t *testing.T) {
	n := busyNode(time.Now())
	n.inbox = nil
	for i, name := range []string{"Li Wei", "Li Wei", ""} {
		n.inbox = append(n.inbox, &apiv1.InboxEntry{Id: string(rune('a' + i)), What: "subject_listed", State: "taken", By: name})
	}
	n.inbox = append(n.inbox, &apiv1.InboxEntry{Id: "rules", What: "rules_changed", State: "taken", RulesVersion: 14})
	p := openConsole(t, n, "inbox")
	wantTexts(t, p.readWhole("inbox"), "Li Wei has taken 3 of them", "A colleague has it")
	n.inbox[1].By = "Chen Jie"
	wantTexts(t, p.readWhole("inbox"), "Chen Jie and Li Wei have taken 3 of them")
	wantTexts(t, p.readWhole("inbox?lang=zh-CN"), "Chen Jie、Li Wei 已认领其中 3 项")
}

// An error uses the field's label from the form, even if the error is shown on another page.
func TestErrorsNameFieldsByTheirLabels(t *testing.T) {
	p := openConsole(t, &fakeNode{}, "ask")
	p.read(200, "today?since="+time.Now().Format(time.DateOnly))
	wantTexts(t, p.read(400, "today?since=soon"), "“Since another day” must be today or an earlier day")
	wantTexts(t, p.read(400, "decisions?from=2026-02-01T00:00&to=2026-01-01T00:00"), "“Until” is not after the beginning")
	wantTexts(t, p.send(400, "ask", "transaction_id", "T-7", "mcc", "x", "kind", "ip", "value", "203.0.113.9"), "“Merchant category code”: ")
	wantTexts(t, p.send(400, "ask", "transaction_id", "T-7", "amount_decimal", "12.50", "kind", "ip", "value", "203.0.113.9"), "“Currency” is missing")
	p.read(200, "ask?lang=zh-CN")
	wantTexts(t, p.send(400, "ask", "transaction_id", "T-7", "mcc", "x", "kind", "ip", "value", "203.0.113.9"), "<p>商户类别码：", "<p>mcc: ")
}
