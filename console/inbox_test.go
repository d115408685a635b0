package console_test

import (
	"strings"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
)

func TestCloseInboxEntry(t *testing.T) {
	node := &fakeNode{}
	node.inbox = []*apiv1.InboxEntry{
		{Id: "rules", What: "rules_changed", State: "new", RulesVersion: 7},
		{Id: "subject-1", What: "subject_listed", State: "new", Kind: "merchant", Listing: "41.7", Code: 12, Advice: "deny", Token: &apiv1.AskedToken{Token: []byte{1, 2}}},
		{Id: "complaint-5a", What: "complaint_waits", State: "taken", By: "Li", Complaint: "5a", DueMs: 1_790_000_000_000}}
	web := openConsole(t, node, "inbox")
	page := web.get(200, "inbox?all=yes")
	wantTexts(t, page, "One of your customers was listed", "High-risk merchant", "Rule set 7", "days overdue", "by 21 Sep", "Li", "/complaints/5a")
	if strings.Index(page, "A complaint about a report needs your response") > strings.Index(page, "The rules have changed") {
		t.Error("the entry with the earliest deadline does not come first")
	}
	web.post(200, "inbox/subject-1", "state", "done", "listing", "41.7", "action", "hold_funds", "result", "confirmed")
	if len(node.reportedActions) != 1 || node.reportedActions[0] != "41.7 hold_funds confirmed" || len(node.handledEntries) != 1 || node.handledEntries[0].State != "done" || node.handledEntries[0].Result != "confirmed" {
		t.Errorf("got actions %q and updates %v; want one of each", node.reportedActions, node.handledEntries)
	}
	wantTexts(t, web.post(400, "inbox-watch", "kind", "merchant", "values", "0102/M-7\nNULL"), "line 2: ", "0102/M-7\nNULL</textarea>")
	wantTexts(t, web.post(200, "inbox-watch", "kind", "merchant", "values", "0102/M-7\nNULL", "partial", "yes"), "now being watched: 1")
	wantTexts(t, web.post(200, "inbox-watch", "kind", "merchant", "values", "", "none", "yes"), "now being watched: 0")
	wantTexts(t, web.post(200, "inbox-watch", "kind", "merchant", "values", "0102/M-7"), "now being watched: 1", "<bdi>0102/M-7</bdi>")
	wantTexts(t, web.get(200, "inbox?all=no&lang=zh-CN"), "本机构客户被列入名单", "申诉")
}

// Changing an entry that a colleague has claimed needs a confirmation. The test also verifies that
// an entry about a closed complaint shows the outcome and the listing.
func TestChangingClaimedEntryNeedsConfirmation(t *testing.T) {
	node := &fakeNode{}
	node.claimedBy = "Li"
	node.inbox = []*apiv1.InboxEntry{
		{Id: "subject-1", What: "subject_cleared", State: "new", Kind: "merchant", Listing: "41.7"},
		{Id: "complaint-5a", What: "complaint_ended", State: "new", Complaint: "5a", Listing: "43.1", Outcome: "overturned"}}
	c := startConsole(t, node)
	c.SetUserName("Wang")
	web := openLink(t, c, "inbox")
	page := web.get(200, "inbox?all=no&what=notices")
	wantTexts(t, page, "43.1", "Closed: ")
	page += web.get(200, "inbox?all=no")
	if strings.Contains(page, `name="action"`) {
		t.Error("page asks for an action although the listing has ended")
	}
	wantTexts(t, web.post(409, "inbox/subject-1", "state", "taken"), "Li has taken the entry", "Do it anyway", `name="anyway" value="yes"`, `name="by" value="Wang"`)
	web.post(200, "inbox/subject-1", "state", "taken", "by", "Wang", "anyway", "yes")
	if len(node.handledEntries) != 1 || node.handledEntries[0].By != "Wang" {
		t.Errorf("got updates %v, want 1 by Wang", node.handledEntries)
	}
}

func TestHostileTextsAreEscapedInInbox(t *testing.T) {
	node := hostileNode()
	node.inbox = []*apiv1.InboxEntry{fillHostile(&apiv1.InboxEntry{})}
	web := openConsole(t, node, "")
	for _, page := range []string{"inbox", "inbox?all=no", "inbox.csv"} {
		text := strings.TrimPrefix(web.get(200, page), "\ufeff")
		wantNoControlChars(t, text)
		if strings.Contains(text, "<b>") && page != "inbox.csv" || strings.Contains(text, ",=cmd()") {
			t.Errorf("%s has unescaped markup or formulas from the data:\n%s", page, text)
		}
	}
}
