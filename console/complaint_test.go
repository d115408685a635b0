package console_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
)

func newComplaint(number int, reporter, state, waitsFor string, due time.Duration) *apiv1.Complaint {
	return &apiv1.Complaint{Id: fmt.Sprintf("%032x", number), Listing: fmt.Sprintf("%d.0", number), Reporter: reporter, Ground: "not_me", State: state, WaitsFor: waitsFor,
		DueMs: time.Now().Add(due).UnixMilli(), Late: due < 0, Steps: []*apiv1.ComplaintStep{{Act: "open"}}}
}

func TestComplaintsAwaitingOurAnswerComeFirst(t *testing.T) {
	node := &fakeNode{}
	node.profile.Reporter = "1"
	node.complaints = []*apiv1.Complaint{newComplaint(1, "1", "confirmed", "hub", time.Hour)}
	for i := range 60 {
		node.complaints = append(node.complaints, newComplaint(i+2, "1", "open", "reporter", time.Duration(i-2)*24*time.Hour+time.Hour))
	}
	web := openConsole(t, node, "")
	page := web.get(200, "complaints")
	wantTexts(t, page, "Needs your action: 60", "overdue: 2", "overdue by 1 day", "complaints?page=2", `risknet console "complaints"`)
	if rows := strings.Count(page, "<tr><td>"); rows != 50 || strings.Contains(page, "awaiting the hub&#39;s decision") {
		t.Errorf("got %d rows; want 50, all waiting for this institution", rows)
	}
	wantTexts(t, web.get(200, "complaints?page=2"), "awaiting the hub&#39;s decision", `console "complaints?page=2"`)
	if lines := strings.Count(web.get(200, "complaints.csv"), "\n"); lines != 62 {
		t.Errorf("got %d CSV lines, want 62", lines)
	}
}

func TestLateDecisionStaysInListOfClosedComplaints(t *testing.T) {
	decidedComplaint := func(n int, delay time.Duration) *apiv1.Complaint {
		c, confirmedAt := newComplaint(n, "1", "upheld", "", 0), time.Now().AddDate(0, -2, 0)
		c.DueMs, c.Late = 0, false
		c.Steps = []*apiv1.ComplaintStep{{Act: "open", AtMs: confirmedAt.Add(-time.Hour).UnixMilli()}, {Act: "confirm", AtMs: confirmedAt.UnixMilli()}, {Act: "uphold", AtMs: confirmedAt.Add(delay).UnixMilli()}}
		return c
	}
	const day = 24 * time.Hour
	node := withAuditorRole(t, &fakeNode{})
	node.complaints = []*apiv1.Complaint{decidedComplaint(1, 3*day), decidedComplaint(2, 17*day)}
	web, lateComplaint := openConsole(t, node, ""), node.complaints[1]
	due := time.UnixMilli(lateComplaint.Steps[1].AtMs).Add(14 * day).Format("2006-01-02 15:04")
	wantTexts(t, web.get(200, "complaints?view=ended"), "complaints?view=late", "complaints/"+node.complaints[0].Id, "complaints/"+lateComplaint.Id, "overdue by 3 days", due, "is calculated from the times")
	page := web.get(200, "complaints?view=late")
	wantTexts(t, page, "complaints/"+lateComplaint.Id, "overdue by 3 days", due)
	if strings.Contains(page, node.complaints[0].Id) {
		t.Error("the late view includes a complaint that was decided on time")
	}
	wantTexts(t, web.get(200, "complaints/"+lateComplaint.Id), "overdue by 3 days", due)
	wantTexts(t, web.get(200, "complaints/"+lateComplaint.Id+"?lang=zh-CN"), "逾期 3 天", "答复期限按各步骤时间及现行节假日推算")
}

func TestUnsentObjectionKeepsItsReceipt(t *testing.T) {
	node := &fakeNode{}
	node.hubError = errors.New("no node of the hub could be reached")
	web := openConsole(t, node, "")
	wantTexts(t, web.postWithDocument(200, "complaints/papers", "", "", "do", "object", "listing", "41.7", "ground", "cured"), "Send to hub")
	if page := web.post(400, "complaints/objected/0"); strings.Contains(page, `class="receipt"`) || !strings.Contains(page, "could be reached") {
		t.Errorf("want an error and no receipt for an unsent objection, got: %s", page)
	}
	node.hubError = nil
	web.post(200, "complaints/objected/0")
	wantTexts(t, web.post(200, "complaints/objected/0"), `class="receipt"`)
	if len(node.forwardedToHub) != 1 {
		t.Errorf("hub received the objection %d times, want 1", len(node.forwardedToHub))
	}
}

func TestPersonIsNotToldOfMoneyLaunderingListing(t *testing.T) {
	node := &fakeNode{fakeRiskData: fakeRiskData{pastDecisions: pastDecisions("T-1")}}
	node.pastDecisions.Decisions[0].Answer = &apiv1.CheckResponse{Advice: "deny", Reasons: []*apiv1.Reason{{Listing: "41.7", Code: 29, Advice: "deny"}}} // code 29 is money laundering
	web := openConsole(t, node, "")
	wantTexts(t, web.get(200, "decisions/"+decisionID+"/appeal"), "The law forbids informing the person")
	wantTexts(t, web.get(400, "complaints/new?decision="+decisionID), "The law forbids disclosing such a report to the person")
}
