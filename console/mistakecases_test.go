package console_test

import (
	"context"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/testnet/desktest"
)

// faultBeside returns the error that a page shows beside a field.
func faultBeside(web *webClient, page, field string) string {
	web.t.Helper()
	return web.find(web.find(page, `name="`+field+`"[^>]*aria-invalid(?s:.*?)</small>`), `<small class="fault".*`)
}

// stoppingNode stops answering about decisions.
type stoppingNode struct {
	*fakeNode
	isDown atomic.Bool
}

func (n *stoppingNode) Decision(ctx context.Context, id string) (*apiv1.Decision, error) {
	if n.isDown.Load() {
		return nil, &client.CallError{Address: "node-1", Status: status.New(codes.Unavailable, "going down")}
	}
	return n.fakeNode.Decision(ctx, id)
}

func TestOutcomeFormSurvivesAStoppedNode(t *testing.T) {
	node := &stoppingNode{fakeNode: hostileNode()}
	web := openConsole(t, node, "")
	web.get(200, "decisions/"+decisionID)
	node.isDown.Store(true)
	for _, note := range []string{"called back", "called back twice"} {
		page := web.post(http.StatusBadGateway, "decisions/"+decisionID, "result", "confirmed_good", "note", note)
		wantTexts(t, page, ">node-1 cannot serve", `value="`+note+`"`, "Your entries are kept.")
	}
	if page := web.post(http.StatusBadGateway, "decisions/"+strings.Repeat("0", 32), "note", "other"); strings.Contains(page, `name="note"`) {
		t.Error("the page has the form of another payment")
	}
}

func TestMistakesOnRealNodes(t *testing.T) {
	s := newOffices(t)
	web, hub := s.acquirer, s.hub

	t.Run("a rule is turned off for too long", func(t *testing.T) {
		link := hub.find(hub.get(200, "rules"), `rules/change\?do=off[^"]*`)
		rule := link[strings.LastIndexByte(link, '=')+1:]
		active := textBetween(t, hub.get(200, link), `name="active" value="`, `"`)
		page := hub.post(400, "rules/change", "do", "off", "rule", rule, "active", active, "hours", "25")
		wantTexts(t, page, `name="hours" value="25"`)
		wantTexts(t, faultBeside(hub, page, "hours"), "“Hours” must be 1 to 24")
	})
	t.Run("a report keeps its file", func(t *testing.T) {
		page := web.postReport(400, "shops.txt", "0102/A\n", "kind", "merchant", "expires", "2001-02-03")
		wantTexts(t, faultBeside(web, page, "expires"), "“Last day of the listing”", "use a future date")
		again := textBetween(t, page, `name="again" value="`, `"`)
		wantTexts(t, web.postFile(200, "report", "", nil, "kind", "merchant", "again", again), "Report 1 now")
	})
	t.Run("a broken workbook", func(t *testing.T) {
		wantTexts(t, faultBeside(web, web.postReport(400, "shops.xlsx", "no workbook"), "file"), "is not a workbook")
	})
	t.Run("a file that is too large", func(t *testing.T) {
		web.get(200, "inspections")
		page := web.postFile(400, "inspections", "large.csv", make([]byte, 12<<20), "note", "second visit")
		wantTexts(t, page, `value="second visit"`)
		wantTexts(t, faultBeside(web, page, "file"), "8 MiB")
	})
	t.Run("an unreadable identifier", func(t *testing.T) {
		if page := web.post(200, "ask", "role", "payee", "kind", "merchant", "value", "9999/1"); strings.Contains(page, "subjects[") {
			t.Errorf("the page has a field's path: %s", page)
		}
	})
}

func TestSearchFindsUnusualOrdersAndTags(t *testing.T) {
	s := newOffices(t)
	web := s.acquirer
	search := func(text string) string { return web.finished(web.post(200, "search", "q", text)) }
	for _, order := range []string{"订单001", "12.7"} {
		page := s.pay(order, desktest.Shop, "allow")
		wantTexts(t, search(order), page)
	}
	s.Report("member-2", badMerchant)
	tag := web.find(web.get(200, s.pay("T-1", badMerchant, "step_up")), `#[0-9a-f]{6}\b`)
	wantTexts(t, search(tag), "reported")
	for text, isAboutRetention := range map[string]bool{"T-404": true, "#000000": false, "9999.1": false, "nobody": false} {
		if page := search(text); !strings.Contains(page, "No results") || strings.Contains(page, "retained only briefly") != isAboutRetention {
			t.Errorf("%s: want no results, and retention named as a cause: %t\n%s", text, isAboutRetention, page)
		}
	}
}

func TestReleaseIsOfferedOnlyForAListing(t *testing.T) {
	for listing, isOffered := range map[string]bool{"41.7": true, "": false} {
		answer := &apiv1.CheckResponse{Advice: "deny", Reasons: []*apiv1.Reason{{Advice: "deny", Listing: listing}}}
		decision := &apiv1.Decision{Id: decisionID, Answer: answer, Subjects: []*apiv1.Subject{{Kind: "merchant"}}}
		node := &fakeNode{fakeRiskData: fakeRiskData{pastDecisions: &apiv1.ListDecisionsResponse{Decisions: []*apiv1.Decision{decision}}}}
		if got := strings.Contains(openConsole(t, node, "").get(200, "decisions/"+decisionID), "/release"); got != isOffered {
			t.Errorf("listing %q: a release is offered: %t", listing, got)
		}
	}
}

func TestTaskShowsWordsForItsCodes(t *testing.T) {
	node := busyNode(time.Now())
	node.inbox = []*apiv1.InboxEntry{{Id: "e-1", What: "payments_passed", State: "done", Result: "3", Code: client.InspectionCode}}
	page := openConsole(t, node, "").get(200, "inbox?all=yes")
	wantTexts(t, page, "Failed inspection")
	if strings.Contains(page, "<bdi>3</bdi>") {
		t.Error("the page shows the code of the result")
	}
}
