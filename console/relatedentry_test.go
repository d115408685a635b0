package console_test

import (
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// The user can claim an inbox entry from the page of its hold, without leaving that page.
func TestEntryCanBeClaimedOnLinkedPage(t *testing.T) {
	node := acquirerNode()
	node.inbox = []*apiv1.InboxEntry{{Id: "e1", What: "hold_asked", Partner: "wallet", Hold: holdID, State: "new", DueMs: time.Now().Add(time.Hour).UnixMilli()}}
	web, holdPage := openConsole(t, node, ""), "holds/"+holdID
	wantInOrder(t, web.get(200, holdPage), `/inbox/e1"`, "Hold the funds for an order", "Unassigned.", `name="by"`, "Assign to me")
	wantTexts(t, web.post(200, "inbox/e1", "stay", "yes", "state", "taken", "by", "Chen Jie"), "<bdi>A-2</bdi>")
	node.inbox[0].State, node.inbox[0].By = "taken", node.handledEntries[0].By
	wantInOrder(t, web.get(200, holdPage), "<bdi>A-2</bdi>", "Assigned to you.", "Unassign")
	wantTexts(t, web.get(200, "holds?open="+holdID), "Assigned to you.")
	if strings.Contains(web.get(200, "holds/a1"), "/inbox/e1") {
		t.Error("inbox entry appears on the page of another hold")
	}
}

// The inbox counts tasks as the menu does, and lists the earliest deadline first.
func TestInboxIsSortedByDeadline(t *testing.T) {
	node := busyNode(time.Now())
	node.inbox = append(node.inbox, &apiv1.InboxEntry{Id: "news", What: "complaint_moved", State: "new", Complaint: "5b"})
	web := openConsole(t, node, "inbox")
	page := web.get(200, "inbox?all=no")
	wantInOrder(t, page, `Today<span class="count">4<`, ">All tasks 4<", "Updates 2", "/holds/b1", "/holds/b2", "/alerts/41.7", "/complaints/5a")
	if strings.Contains(page, "/complaints/5b") {
		t.Error("task list includes a notice")
	}
	wantTexts(t, web.get(200, "inbox?all=no&what=notices"), "/complaints/5b")
}

// One click takes over an entry, but only from the colleague that the page showed.
func TestTakeOverClaimedEntry(t *testing.T) {
	node := acquirerNode()
	node.claimedBy = "Li Wei"
	node.inbox = []*apiv1.InboxEntry{{Id: "e1", What: "hold_asked", Partner: "wallet", Hold: holdID, State: "taken", By: "Li Wei"}}
	web := openConsole(t, node, "")
	for _, page := range []string{"holds/" + holdID, "inbox?all=no"} {
		wantInOrder(t, web.get(200, page), `name="from" value="Li Wei"`, "Reassign to me")
	}
	wantTexts(t, web.post(409, "inbox/e1", "state", "taken", "by", "Chen Jie", "from", "Wang"), "Do it anyway")
	web.post(409, "inbox/e1", "state", "done", "from", "Li Wei")
	web.post(200, "inbox/e1", "state", "taken", "from", "Li Wei")
	if len(node.handledEntries) != 1 || node.handledEntries[0].By != "Chen Jie" {
		t.Errorf("got updates %v, want 1 by Chen Jie", node.handledEntries)
	}
	node.inbox[0].By = "Chen Jie"
	if strings.Contains(web.get(200, "inbox?all=no"), "Reassign to me") {
		t.Error("page offers to take over the user's own entry")
	}
}
