package console_test

import (
	"bytes"
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console"
	"github.com/risknet/risknet/risk"
)

// nodeWithPayment returns a node that refused payment T-1, and a client for its console. The node
// returns the same token for every identifier.
func nodeWithPayment(t *testing.T) (*fakeNode, *webClient) {
	t.Helper()
	node := &fakeNode{fakeRiskData: fakeRiskData{pastDecisions: pastDecisions("T-1"), subject: &apiv1.Subject{Kind: "phone", Tokens: []*apiv1.AskedToken{{Epoch: 3, Token: bytes.Repeat([]byte{0xab}, 16)}}}}}
	return node, openConsole(t, node, "")
}

// searchFor submits a search. It returns the result page and its URL relative to the console's
// root. The optional second argument "order" confirms that the text is an order number.
func (web *webClient) searchFor(textAndMode ...string) (page, location string) {
	web.t.Helper()
	form := map[string][]string{"q": {textAndMode[0]}}
	if len(textAndMode) > 1 {
		form["as"] = textAndMode[1:]
	}
	response, err := web.client.PostForm(web.baseURL+"search", form)
	for page = web.readBody(200, response, err); strings.Contains(page, `id="live"`); { // poll while the search runs
		response, err = web.client.Get(response.Request.URL.String())
		page = web.readBody(200, response, err)
	}
	return page, strings.TrimPrefix(response.Request.URL.String(), web.baseURL)
}

func TestOrderIsFoundByItsNumber(t *testing.T) {
	_, web := nodeWithPayment(t)
	for _, text := range []string{"T-1", " “Ｔ－１”。\r\n"} {
		if page, location := web.searchFor(text); location != "decisions/"+decisionID {
			t.Errorf("search for %q: got page %s, want the decision:\n%s", text, location, page)
		}
	}
}

func TestPhoneNumberIsNotSearchedAsOrder(t *testing.T) {
	node, web := nodeWithPayment(t)
	page, location := web.searchFor("138 0013 8000")
	wantTexts(t, page, "Is this an order number?", "Phone", "about?subject=phone~3.abab")
	if strings.Contains(location, "8000") || node.decisionFilter.GetTransactionId() != "" {
		t.Errorf("got URL %s and filter %v; want the identifier in neither", location, node.decisionFilter)
	}
	if _, location = web.searchFor("138 0013 8000", "order"); location != "decisions/"+decisionID || !slices.Contains(node.searchedIDs, "13800138000") {
		t.Errorf("got URL %s and searched ids %q; want the decision and the number", location, node.searchedIDs)
	}
}

func TestSubjectPageURLContainsOnlyToken(t *testing.T) {
	node, web := nodeWithPayment(t)
	now := time.Now()
	newListing := func(id, reporter string, code uint32, days int) *apiv1.Listing {
		return &apiv1.Listing{Id: id, Kind: "merchant", Code: code, Level: 1, State: "active", Advice: "deny", Reporter: reporter, ReportedAtMs: now.AddDate(0, 0, -days).UnixMilli(), ExpiresAtMs: now.AddDate(0, 1, 0).UnixMilli()}
	}
	node.listings = []*apiv1.Listing{newListing("12.7", "aa", 12, 3), newListing("11.18", "bb", 1, 2)}
	node.pastDecisions.Decisions[0].AtMs = now.UnixMilli()
	page, location := web.searchFor("0102/4711")
	if !strings.HasPrefix(location, "about?subject=merchant~3.abab") {
		wantTexts(t, page, "Open", "listed") // several identifier kinds matched
		location = "about?subject=merchant~3." + strings.Repeat("ab", 16)
		page = web.waitForPage(location)
	}
	wantTexts(t, page, "0102/4711", "2 institutions have reported this subject", "Your institution is not among them", "second report", "Second report.", "12.7", "99.50", "T-1", "report?subject=merchant~3")
	if strings.Contains(location, "4711") || slices.Contains(node.searchedIDs, "0102/4711") {
		t.Errorf("got URL %s and searched ids %q; want the identifier in neither", location, node.searchedIDs)
	}
	for _, form := range []string{"report", "exceptions"} {
		wantTexts(t, web.get(200, strings.Replace(location, "about", form, 1)), `value="0102/4711"`)
	}
	// Only the console that ran the search knows the identifier. Other consoles have just its hash,
	// called a token.
	if otherPage := openLink(t, startConsole(t, node), "").waitForPage(location); strings.Contains(otherPage, "4711") || !strings.Contains(otherPage, "stores only a token") {
		t.Error("want a colleague's console to hide the identifier and explain why")
	}
	if page := web.get(200, location+"&lang=zh-CN"); !strings.Contains(page, "<title>商户 ") || !strings.Contains(page, "<h1>商户 <bdi>0102/4711") {
		t.Errorf("wrong Chinese title: %s", page)
	}
	if page, err := console.ParsePage(location); err != nil || page != location {
		t.Errorf("ParsePage(%s): %v", location, err)
	}
}

func TestAuditorSearchSkipsPayments(t *testing.T) {
	node, _ := nodeWithPayment(t)
	node = withRole(t, node, "auditor")
	web := openConsole(t, node, "")
	page, _ := web.searchFor("T-9")
	wantTexts(t, page, "No results for", "Searched: listings, institutions, rules, pages.")
	if strings.Contains(page, "order") || strings.Contains(page, "payments") || node.decisionFilter != nil {
		t.Errorf("want no payments for an auditor, got page %s\nand filter %v", page, node.decisionFilter)
	}
}

func TestSearchWithoutResults(t *testing.T) {
	node, web := nodeWithPayment(t)
	node.pastDecisions = &apiv1.ListDecisionsResponse{}
	page, _ := web.searchFor("T-404")
	wantTexts(t, page, "No results for", "Searched: payments, hold requests, warnings, listings, institutions, rules, pages.", "Payment check")
	page, _ = web.searchFor("T-404\nT-405")
	wantTexts(t, page, "T-405")
	wantTexts(t, web.post(400, "search", "q", " "), "“Search for”: the search is empty")
	wantTexts(t, web.get(200, "search?lang=zh-CN"), "可以查找的内容", "查找")
	wantTexts(t, web.post(400, "search", "q", "4.2E+27"), "4.2E")
	wantTexts(t, web.get(400, "search/99"), `role="alert"><p>控制台已不再保留这次查找，请重新输入</p></div>`)
}

// The advice step_up only asks for an identity check of the payer, so the payment counts as neither
// refused nor passed. If no payment has an amount, the page shows a dash rather than a total of 0.
func TestStepUpIsNeitherRefusedNorPassed(t *testing.T) {
	node, web := nodeWithPayment(t)
	now := time.Now().UnixMilli()
	node.pastDecisions = &apiv1.ListDecisionsResponse{Decisions: []*apiv1.Decision{{Id: decisionID, AtMs: now, Payment: &apiv1.Payment{TransactionId: "T-1"}, Answer: &apiv1.CheckResponse{Advice: "step_up"}}}}
	node.listings = []*apiv1.Listing{{Id: "12.7", Kind: "merchant", Code: 12, State: "active", ReportedAtMs: now, ExpiresAtMs: now + 1e9}}
	node.alerts = []*apiv1.Alert{{Cursor: 1, AtMs: now, What: "listed", Kind: "merchant", Listing: "12.7", TransactionId: "T-1", AdviceThen: "step_up", AdviceNow: "deny"}}
	subjectPage := "about?subject=merchant~3." + strings.Repeat("ab", 16)
	page := web.waitForPage(subjectPage)
	wantTexts(t, page, `<rect class="verify"`, "<dd>–</dd>")
	if strings.Contains(page, `<rect class="stop"`) || strings.Contains(page, "Passed before the subject was listed") {
		t.Errorf("the payment counts as refused or as passed:\n%s", page)
	}
	node.alerts = append(node.alerts, &apiv1.Alert{Cursor: 2, AtMs: now, What: "listed", Kind: "merchant", Listing: "12.7", TransactionId: "T-2", AdviceThen: "allow", AdviceNow: "deny"})
	wantTexts(t, web.waitForPage(subjectPage), "Passed before the subject was listed</dt><dd>1</dd>")
}

// Notes, names and order numbers come from other institutions, so they cannot be trusted.
func TestSearchResultsAreEscaped(t *testing.T) {
	node, web := nodeWithPayment(t)
	node.pastDecisions, node.listings, node.partners = fillHostile(&apiv1.ListDecisionsResponse{}), []*apiv1.Listing{fillHostile(&apiv1.Listing{State: "active"})}, []*apiv1.Partner{fillHostile(&apiv1.Partner{})}
	node.holds, node.warnings = []*apiv1.Hold{fillHostile(&apiv1.Hold{})}, []*apiv1.OrderWarning{fillHostile(&apiv1.OrderWarning{})}
	resultsPage, _ := web.searchFor("=cmd()1" + hostileText[7:])
	for _, page := range []string{resultsPage, web.waitForPage("about?subject=merchant~3." + strings.Repeat("ab", 16))} {
		wantNoControlChars(t, page)
		wantTexts(t, page, "&lt;script&gt;")
		if strings.Contains(page, "<script>") || strings.Contains(page, "<b>") {
			t.Error("the page has unescaped markup from the data")
		}
	}
}

// slowNode blocks searches for payments until release is closed.
type slowNode struct {
	*fakeNode
	release chan struct{}
}

func (n slowNode) Decisions(ctx context.Context, in *apiv1.ListDecisionsRequest, each func(*apiv1.ListDecisionsResponse) error) (string, error) {
	select {
	case <-n.release:
	case <-ctx.Done():
		return "", ctx.Err()
	}
	return n.fakeNode.Decisions(ctx, in, each)
}

func TestSlowSearchesShowTheirProgress(t *testing.T) {
	node, _ := nodeWithPayment(t)
	slow := slowNode{node, make(chan struct{})}
	web := openConsole(t, slow, "")
	wantTexts(t, web.post(200, "search", "q", "T-1"), "Searching.", `id="live"`)
	subjectPage := "about?subject=merchant~3." + strings.Repeat("ab", 16)
	wantTexts(t, web.get(200, subjectPage), "Not listed.", "Counting payments.", `id="live"`)
	close(slow.release)
	wantTexts(t, web.waitForPage("search/0"), "T-1", "99.50")
	wantTexts(t, web.waitForPage(subjectPage), "Payments at your institution", "T-1")
}

func TestListingIsFoundByItsID(t *testing.T) {
	member, auditor := startRealNodes(t)
	for name, n := range map[string]console.Node{"member": member, "auditor": auditor} {
		web := openConsole(t, n, "")
		listings, err := member.Listings(t.Context(), risk.KindMerchant, badMerchant, 0)
		if err != nil || len(listings) != 1 {
			t.Fatalf("Listings = %v, %v; want 1 listing", listings, err)
		}
		if page, location := web.searchFor(listings[0].Id + "."); !strings.HasPrefix(location, "listings/"+listings[0].Id) {
			t.Errorf("%s: search for %s: got page %s, want the listing\n%s", name, listings[0].Id, location, page)
		}
		page, location := web.searchFor(badMerchant)
		if !strings.HasPrefix(location, "about?subject=merchant~") {
			t.Errorf("%s: got page %s, want the merchant's", name, location)
		}
		wantTexts(t, page, "One institution has reported this subject", badMerchant, listings[0].Id)
		page, _ = web.searchFor("9999.0")
		wantTexts(t, page, "No results for")
		page, _ = web.searchFor("0193f0e2a1b2deadbeef000000000007")
		wantTexts(t, page, "No results for")
	}
}

func TestRuleAndPageAreFoundByTheirNames(t *testing.T) {
	node, _ := nodeWithPayment(t)
	node = withRole(t, node, "hub")
	node.status, node.sets, node.source = &apiv1.StatusResponse{}, &apiv1.RuleSetsResponse{Active: 1, Running: 1, RuleSets: []*apiv1.RuleSet{{Version: 1, State: "active"}}}, []byte(hostileRules)
	web := openConsole(t, node, "")
	page, _ := web.searchFor("large")
	wantTexts(t, page, "rule-large")
	page, _ = web.searchFor("certificate")
	wantTexts(t, strings.ToLower(page), "upcoming expirations")
}
