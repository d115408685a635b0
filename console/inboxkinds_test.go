package console_test

import (
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// The user can work through one kind of entry without reselecting the filter each time.
func TestInboxKeepsFilterAfterEntryIsClosed(t *testing.T) {
	web := openConsole(t, busyNode(time.Now()), "inbox?what=payments_passed")
	page := web.get(200, "inbox?what=payments_passed")
	const action = "/inbox/passed?what=payments_passed"
	wantTexts(t, page, `/inbox-many?what=payments_passed"`, "12 payments")
	for _, page := range []string{web.post(200, action[1:], "state", "taken", "by", "Li"), web.post(200, "inbox/passed?all=yes&what=passed", "state", "done")} {
		wantTexts(t, page, "/alerts/41.7")
		if strings.Contains(page, "complaints/5a") {
			t.Error("the filtered list has entries of other kinds")
		}
	}
	wantTexts(t, web.post(200, "inbox/passed", "state", "taken"), "/alerts/41.7", "complaints/5a")
}

func TestInboxFilterAndPagination(t *testing.T) {
	web := openConsole(t, largeNetworkNode(t), "inbox")
	page := web.get(200, "inbox?all=no")
	wantInOrder(t, page, `aria-current="true">All tasks 3,000<`, "Hold request 1,000", "Look-back 1,000", "Partner warning 1,000", "Page 1 of 30", "Next page")
	wantInOrder(t, web.get(200, "inbox?all=no&what=holds&page=10"), `aria-current="true">Hold request 1,000<`, "Page 10 of 10")
	wantInOrder(t, web.get(200, "inbox?all=no&what=holds&page=11"), "Page 10 of 10") // as if the last page had just become empty
	wantTexts(t, web.get(400, "inbox?all=no&page=x"), "“Page” must be from 1 to 30")
	wantTexts(t, web.get(200, "inbox?what=hold_asked"), "Hold the funds for 1,000 orders")
}

// Each menu entry shows the number of tasks under it. Inbox entries that need no decision are
// counted only under "Today".
func TestMenuCountsTasks(t *testing.T) {
	node := busyNode(time.Now())
	web := openConsole(t, node, "rules")
	page := web.get(200, "ask")
	wantInOrder(t, page, `Today<span class="count">4<`, `Requests<span class="count">3<`)
	if strings.Count(page, `class="count"`) != 2 {
		t.Errorf("other menu entries have numbers too: %s", page)
	}
	node.inbox = node.inbox[:2]
	wantTexts(t, web.get(200, "ask"), `Today<span class="count">4<`) // the count is cached for a minute
	web.post(200, "inbox/complaint", "state", "done")
	wantTexts(t, web.get(200, "ask?lang=zh-CN"), `今日<span class="count">1<`)
	wantInOrder(t, openConsole(t, largeNetworkNode(t), "rules").get(200, "ask"), `Today<span class="count">99&#43;<`, `Requests<span class="count">99&#43;<`)
}

// The hub operates the network. Its task count includes unresponsive nodes and commands that await
// a signature, although neither is an inbox entry.
func TestHubMenuCountsDraftsAndDownNodes(t *testing.T) {
	node := withRole(t, &fakeNode{}, "hub")
	node.sets, node.source = &apiv1.RuleSetsResponse{Active: 1, Running: 1, RuleSets: []*apiv1.RuleSet{{Version: 1, State: "active"}}}, []byte(hostileRules)
	node.status = &apiv1.StatusResponse{Rows: []*apiv1.StatusRow{{Name: "n2", Institution: "bank", Role: "down"}}}
	node.inbox = []*apiv1.InboxEntry{{Id: "a", What: "complaint_waits", State: "new", Complaint: "5a", AtMs: time.Now().UnixMilli()}}
	newDraft(t, node, &risk.SwitchRule{Version: 1, Rule: "large", Millis: 3_600_000}, "")
	c := startConsole(t, node)
	c.UseLeaves() // the start page needs a ledger; this one is empty
	web := openLink(t, c, "today")
	wantInOrder(t, web.get(200, "today"), `Today<span class="count">3<`, `Cases<span class="count">1<`, "All tasks: 3 open", "The node of bank is not responding", "The node may be restarting", "just now", "Second signature")
	wantTexts(t, web.get(200, "today"), "A complaint about a report needs your response", ">Decide<")
	wantInOrder(t, web.get(200, "inbox?all=no"), "The node of bank is not responding", "Second signature", "complaints/5a")
	wantTexts(t, web.get(200, "rules"), `Today<span class="count">3<`)
}
