package console_test

import (
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// A person can take an entry on the page to which it leads, and stays on this page.
func TestEntryCanBeTakenOnPageOfItsSubject(t *testing.T) {
	n := acquirerNode()
	n.inbox = []*apiv1.InboxEntry{{Id: "e1", What: "hold_asked", Partner: "wallet", Hold: holdID, State: "new", DueMs: time.Now().Add(time.Hour).UnixMilli()}}
	p, holdPage := openConsole(t, n, ""), "holds/"+holdID
	wantInOrder(t, p.read(200, holdPage), `/inbox/e1"`, "Hold the money of an order", "Nobody has taken it yet.", `name="by"`, "Take it")
	wantTexts(t, p.send(200, "inbox/e1", "stay", "yes", "state", "taken", "by", "Chen Jie"), "<bdi>A-2</bdi>")
	n.inbox[0].State, n.inbox[0].By = "taken", n.handledEntries[0].By
	wantInOrder(t, p.read(200, holdPage), "<bdi>A-2</bdi>", "You have it.", "Give it back")
	wantTexts(t, p.read(200, "holds?open="+holdID), "You have it.")
	if strings.Contains(p.read(200, "holds/a1"), "/inbox/e1") {
		t.Error("the page of another request has the entry")
	}
}

// The inbox counts tasks as the menu does, and the entry with the earliest deadline comes first.
func TestInboxIsSortedByDeadline(t *testing.T) {
	n := busyNode(time.Now())
	n.inbox = append(n.inbox, &apiv1.InboxEntry{Id: "news", What: "complaint_moved", State: "new", Complaint: "5b"})
	p := openConsole(t, n, "inbox")
	page := p.read(200, "inbox?all=no")
	wantInOrder(t, page, `Today<span class="count">5<`, ">All 5<", "Good to know 1", "/holds/b1", "/holds/b2", "/alerts/41.7", "/complaints/5a")
	if strings.Contains(page, "/complaints/5b") {
		t.Error("a notice is among the tasks")
	}
	wantTexts(t, p.read(200, "inbox?all=no&what=notices"), "/complaints/5b")
}

// One press takes an entry over, but only from the colleague whom the page has named.
func TestEntryOfColleagueCanBeTakenOver(t *testing.T) {
	n := acquirerNode()
	n.colleague = "Li Wei"
	n.inbox = []*apiv1.InboxEntry{{Id: "e1", What: "hold_asked", Partner: "wallet", Hold: holdID, State: "taken", By: "Li Wei"}}
	p := openConsole(t, n, "")
	for _, page := range []string{"holds/" + holdID, "inbox?all=no"} {
		wantInOrder(t, p.read(200, page), `name="from" value="Li Wei"`, "Take it over")
	}
	wantTexts(t, p.send(409, "inbox/e1", "state", "taken", "by", "Chen Jie", "from", "Wang"), "Do it anyway")
	p.send(409, "inbox/e1", "state", "done", "from", "Li Wei")
	p.send(200, "inbox/e1", "state", "taken", "from", "Li Wei")
	if len(n.handledEntries) != 1 || n.handledEntries[0].By != "Chen Jie" {
		t.Errorf("the node was told %v", n.handledEntries)
	}
	n.inbox[0].By = "Chen Jie"
	if strings.Contains(p.read(200, "inbox?all=no"), "Take it over") {
		t.Error("a person can take over the own entry")
	}
}
