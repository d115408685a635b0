package console_test

import (
	"bytes"
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

var testToken = &apiv1.AskedToken{Epoch: 3, Token: bytes.Repeat([]byte{0xab}, 16)}

const testSubject = "phone~3.abababababababababababababababab"

func newAlert(cursor uint64, transaction, what, cause string) *apiv1.Alert {
	return &apiv1.Alert{Cursor: cursor, AtMs: 1_790_000_000_000 + int64(cursor), What: what, Cause: cause, Kind: "phone", Listing: "41.7", Code: 12, Level: 1, TransactionId: transaction,
		CheckedAtMs: 1_790_000_000_000, Amount: 9950, Currency: "CNY", AdviceThen: "allow", AdviceNow: "deny", Token: testToken}
}

func TestAlertsAreGroupedBySubject(t *testing.T) {
	otherAlert := newAlert(3, "T-3", "listed", "")
	otherAlert.Listing, otherAlert.Currency, otherAlert.AdviceThen = "50.0", "USD", "deny"
	node := &fakeNode{fakeRiskData: fakeRiskData{alerts: []*apiv1.Alert{newAlert(1, "T-1", "listed", ""), newAlert(2, "T-2", "listed", ""), otherAlert}}}
	web := openConsole(t, node, "")
	page := web.get(200, "alerts")
	wantTexts(t, page, "High-risk merchant", "Payments: 3", "<strong>199.00 CNY</strong>", "decisions?transaction=T-2", "Now listed")
	if strings.Contains(page, "<strong>99.50 USD") {
		t.Error("total of passed payments includes a refused payment")
	}
	if first, second := strings.Index(page, "alerts/50.0"), strings.Index(page, "alerts/41.7"); first < 0 || second < first {
		t.Error("the newest alert does not come first")
	}
	node.alerts = append(node.alerts, newAlert(4, "T-4", "listed", ""), newAlert(5, "T-3", "listed", "")) // T-3 is under both listings
	wantTexts(t, web.get(200, "alerts"), "Payments: 4")
	wantTexts(t, web.get(400, "alerts/77.7"), "no longer has alerts for this listing")
}

// A suspended listing can be reinstated, so the page must not suggest that the money can be paid
// out.
func TestSuspendedListingIsNotShownAsCleared(t *testing.T) {
	node := &fakeNode{fakeRiskData: fakeRiskData{alerts: []*apiv1.Alert{newAlert(1, "T-1", "listed", ""), newAlert(2, "T-1", "lifted", "suspended")}}}
	web := openConsole(t, node, "")
	for _, page := range []string{web.get(200, "alerts"), web.get(200, "alerts/41.7")} {
		wantTexts(t, page, "Suspended, not cleared", "Do not release any funds yet")
	}
	wantTexts(t, web.get(200, "alerts.csv"), ",suspended,T-1,")
	node.listings = []*apiv1.Listing{{Id: "41.7", Kind: "phone", State: "lifted_error"}} // the hub's later decision
	wantTexts(t, web.get(200, "alerts"), "No longer listed", "lifted error")
}

// The hub turned a rule off, which releases the payments that the rule refused. Payment T-3 has
// since matched a listing, so the page must omit that payment.
func TestReleasedPaymentsAreGrouped(t *testing.T) {
	releasedAlert := func(cursor uint64, transaction, adviceNow string) *apiv1.Alert {
		return &apiv1.Alert{Cursor: cursor, AtMs: 1_790_000_000_000, What: "can_go_on", Cause: "rule_off", TransactionId: transaction, CheckedAtMs: 1_790_000_000_000, Amount: 9950, Currency: "CNY",
			AdviceThen: "deny", AdviceNow: adviceNow, DecisionId: decisionID, Rules: []string{"refuse-all"}, RulesVersion: 7, RulesChange: "rules-7-ab"}
	}
	node := &reportAcceptingNode{fakeNode: &fakeNode{fakeRiskData: fakeRiskData{alerts: []*apiv1.Alert{releasedAlert(1, "T-1", "allow"), releasedAlert(2, "T-2", "observe"), releasedAlert(3, "T-3", "allow"), newAlert(4, "T-3", "listed", "")}}}}
	node.inbox = []*apiv1.InboxEntry{{Id: "payments-rules-7-ab", What: "payments_can_go_on", State: "new", Reason: "rule_off", Payments: 3}}
	web := openConsole(t, node, "")
	wantTexts(t, web.get(200, "inbox"), "3 payments stopped by rules can now proceed", "alerts/rules-7-ab")
	wantTexts(t, web.get(200, "alerts"), "Payments that can now proceed", "the hub has turned off a rule", "Payments: 2", "<strong>199.00 CNY</strong>")
	page := web.get(200, "alerts/rules-7-ab")
	wantTexts(t, page, "refuse-all", "T-1", "T-2", `<span class="advice observe">`)
	if strings.Contains(page, "T-3") || strings.Contains(page, "Share with network") {
		t.Errorf("want neither T-3 nor the form for listings, got:\n%s", page)
	}
	wantTexts(t, web.post(200, "alerts/rules-7-ab", "transaction", "T-1", "result", "approved"), "Outcomes recorded: 1.")
	wantTexts(t, web.get(200, "alerts.csv"), ",can go on,T-1,", ",deny,allow,refuse-all")
	web.get(200, "alerts?lang=zh-CN")
	wantTexts(t, web.get(200, "alerts/rules-7-ab"), "可继续的交易", "清算机构已停用规则", "当时拦截的规则")
}

func TestResultsAndActionsAreRecordedOnAlertPage(t *testing.T) {
	node := &reportAcceptingNode{fakeNode: &fakeNode{fakeRiskData: fakeRiskData{alerts: []*apiv1.Alert{newAlert(1, "T-1", "listed", ""), newAlert(2, "T-2", "listed", "")}}}}
	web := openConsole(t, node, "")
	wantTexts(t, web.post(200, "alerts/41.7", "transaction", "T-2", "transaction", "T-99", "result", "confirmed_fraud"), "Outcomes recorded: 1.")
	if len(node.reportedOutcomes) != 1 || node.reportedOutcomes[0].TransactionId != "T-2" || node.reportedOutcomes[0].Result != "confirmed_fraud" {
		t.Errorf("unexpected reported outcomes %v", node.reportedOutcomes)
	}
	wantTexts(t, web.post(200, "alerts/41.7", "action", "hold_funds"), "one more institution took this action")
	if len(node.sentCommands) != 1 {
		t.Errorf("got %d commands, want 1", len(node.sentCommands))
	}
	wantTexts(t, web.post(400, "alerts/41.7", "result", "", "transaction", "T-1"), "select at least one payment and an outcome")
	wantTexts(t, web.post(400, "alerts/41.7", "action", ""), "“Action your institution took on this listing” is required")
}

// Two payments share the transaction id T-2, and the alert concerns only one of them.
func TestAlertResolvesSharedTransactionID(t *testing.T) {
	a := newAlert(1, "T-2", "listed", "")
	newDecision := func(id string, atMs int64, payee byte) *apiv1.Decision {
		return &apiv1.Decision{Id: id, AtMs: atMs, Payment: &apiv1.Payment{TransactionId: "T-2"},
			Subjects: []*apiv1.Subject{{Kind: "merchant", Role: "payee", Tokens: []*apiv1.AskedToken{{Token: []byte{payee}}}}}}
	}
	decisions := []*apiv1.Decision{newDecision("01", a.CheckedAtMs, 1), newDecision("02", a.CheckedAtMs+60_000, 2)}
	node := &reportAcceptingNode{fakeNode: &fakeNode{fakeRiskData: fakeRiskData{alerts: []*apiv1.Alert{a}, pastDecisions: &apiv1.ListDecisionsResponse{Decisions: decisions}}}}
	web := openConsole(t, node, "")
	wantTexts(t, web.post(200, "alerts/41.7", "transaction", "T-2", "result", "confirmed_fraud"), "Outcomes recorded: 1.")
	if len(node.reportedOutcomes) != 1 || node.reportedOutcomes[0].DecisionId != "01" {
		t.Errorf("unexpected reported outcomes %v", node.reportedOutcomes)
	}
	decisions[1].AtMs = a.CheckedAtMs
	wantTexts(t, web.post(400, "alerts/41.7", "transaction", "T-2", "result", "confirmed_fraud"), "several payments have this number; open the right one")
}

func currentListing() *apiv1.Listing {
	return &apiv1.Listing{Id: "41.7", Kind: "phone", Epoch: 3, Token: testToken.Token, Code: 12, Level: 1, List: "black", Advice: "deny", Reporter: "0b", State: "active", Origin: "own",
		Role: "suspect", Purposes: "transaction_screening", Tier: 2, ReportedAtMs: 1_700_000_000_000, ExpiresAtMs: 4_000_000_000_000}
}

func TestListingSearchCanBeResumed(t *testing.T) {
	node := &fakeNode{fakeRiskData: fakeRiskData{findResponse: &apiv1.FindListingsResponse{Listings: []*apiv1.Listing{currentListing()}, Next: "later", Read: 10_000}}}
	node.profile.Reporter = "0b"
	web := openConsole(t, node, "")
	wantTexts(t, web.get(200, "listings?view=review&code=12&kind=phone"), "Searched the first 10000 records across all institutions", "after=later", "listings/41.7?subject="+testSubject, "listings/41.7/lift?subject="+testSubject)
	if filter := node.listingFilter; filter.Reporter != "0b" || filter.Kind != "phone" || filter.GetCode() != 12 || len(filter.States) != 1 || filter.States[0] != "review_due" || filter.Limit != 50 {
		t.Errorf("unexpected listing filter %v", filter)
	}
	web.get(200, "listings")
	if node.listingFilter.EndsBeforeMs == 0 {
		t.Error("default view does not filter for listings that end soon")
	}
	wantTexts(t, web.get(400, "listings?view=none"), "“View” must be")
	wantTexts(t, web.get(400, "listings?code=x"), "“Risk type” must be the number")
}

func TestOwnListingsCanBeReadNewestFirst(t *testing.T) {
	older, newer := currentListing(), currentListing()
	newer.Id, newer.ReportedAtMs = "52.0", older.ReportedAtMs+1
	node := &fakeNode{fakeRiskData: fakeRiskData{findResponse: &apiv1.FindListingsResponse{Listings: []*apiv1.Listing{older, newer}}}}
	node.profile.Reporter = "0b"
	web := openConsole(t, node, "")
	wantInOrder(t, web.get(200, "listings"), ">52.0<", ">41.7<")
	wantTexts(t, web.get(200, "listings?view=ending"), `view=newest">Latest reports`)
}

func TestHubReadsAnotherInstitutionsReports(t *testing.T) {
	older, newer := currentListing(), currentListing()
	newer.Id, newer.ReportedAtMs = "52.0", older.ReportedAtMs+1
	node := &fakeNode{fakeRiskData: fakeRiskData{findResponse: &apiv1.FindListingsResponse{Listings: []*apiv1.Listing{older, newer}}}}
	node.institutions = []*apiv1.Institution{{Reporter: otherReporter, Role: "member", Stage: "live"}}
	page := "listings?view=all&reporter=" + otherReporter
	wantInOrder(t, openConsole(t, withRole(t, node, "hub"), "").get(200, page), "Reports by institution A", "52.0", "41.7")
	if node.listingFilter.Reporter != otherReporter {
		t.Errorf("hub's filter has the wrong reporter %q", node.listingFilter.Reporter)
	}

	node.findResponse.Listings = nil // refilled with 60 listings, oldest first
	for number := range 60 {
		l := currentListing()
		l.Id, l.ReportedAtMs = fmt.Sprintf("%d.0", 100+number), older.ReportedAtMs+int64(number)
		node.findResponse.Listings = append(node.findResponse.Listings, l)
	}
	hub := openConsole(t, withRole(t, node, "hub"), "")
	wantInOrder(t, hub.get(200, page), "Newest first", "159.0", "158.0", "110.0", "from=50", "Show older")
	wantInOrder(t, hub.get(200, page+"&from=50"), "109.0", "100.0")
	node.findResponse.Next = "later" // simulates more listings than the page can fetch
	wantTexts(t, hub.get(200, page), "too many listings to sort them by time", "ledger?kind=listings&amp;institution="+otherReporter, "after=later")

	member := &fakeNode{fakeRiskData: fakeRiskData{findResponse: &apiv1.FindListingsResponse{}}}
	member.profile.Reporter = "0b"
	openConsole(t, member, "").get(200, page)
	if member.listingFilter.Reporter != "0b" {
		t.Errorf("member's filter has reporter %q, want its own", member.listingFilter.Reporter)
	}
}

func TestListingSearchKeepsIdentifierOutOfURL(t *testing.T) {
	node := &fakeNode{fakeRiskData: fakeRiskData{subject: &apiv1.Subject{Tokens: []*apiv1.AskedToken{testToken}}, listings: []*apiv1.Listing{currentListing()}}}
	web := openConsole(t, node, "")
	response, err := web.client.PostForm(web.baseURL+"listings", map[string][]string{"kind": {"phone"}, "value": {"13800138000"}})
	page := web.readBody(200, response, err)
	if address := response.Request.URL.String(); strings.Contains(address+page, "13800138000") || !strings.Contains(address, "subject=") {
		t.Errorf("URL %s or its page leaks the identifier, or the URL has no subject", address)
	}
	wantTexts(t, page, "41.7", `"listings?subject=phone~3.`)
	wantTexts(t, web.post(400, "listings", "kind", "phone", "value", ""), "“Identifier” is required")
}

// withdrawingNode has a listing that the next command withdraws.
type withdrawingNode struct {
	*reportAcceptingNode
	earlierCommands int
}

func (node *withdrawingNode) ListingsOf(context.Context, string, []*apiv1.AskedToken) ([]*apiv1.Listing, error) {
	listing := currentListing()
	if len(node.sentCommands) > node.earlierCommands {
		listing.State = "withdrawn"
	}
	return []*apiv1.Listing{listing}, nil
}

func TestExtendAndWithdrawNeedConfirmation(t *testing.T) {
	node := &reportAcceptingNode{fakeNode: &fakeNode{fakeRiskData: fakeRiskData{listings: []*apiv1.Listing{currentListing()}}}}
	node.profile.Reporter = "0b"
	web := openConsole(t, node, "")
	subjectQuery := "?subject=" + testSubject
	wantTexts(t, web.get(200, "listings/41.7"+subjectQuery), "/extend?subject=", "/lift?subject=")
	wantTexts(t, web.get(200, "listings/41.7/extend"+subjectQuery), "it stays in force at all institutions")
	wantTexts(t, web.get(200, "listings/41.7/lift"+subjectQuery), "ends it at all institutions", `name="reason" value="error">Lift: reported in error`)
	if len(node.sentCommands) != 0 {
		t.Fatal("the command was sent before it was confirmed")
	}
	wantTexts(t, web.post(400, "listings/41.7/extend"+subjectQuery, "until", "2026-12-31"), "already lasts that long")
	node.listings[0].ExpiresAtMs = 1_900_000_000_000
	web.post(200, "listings/41.7/lift"+subjectQuery, "reason", "error", "note", "wrong number")
	if len(node.sentCommands) != 1 {
		t.Errorf("got %d commands, want 1", len(node.sentCommands))
	}
	node.network = &apiv1.NetworkResponse{Protocol: risk.ProtocolVersion}
	wantTexts(t, web.get(200, "listings/41.7/lift"+subjectQuery), "you can restore the listing within 7 days")
	wantTexts(t, web.post(400, "listings/41.7/lift"+subjectQuery, "reason", "withdrawn", "note", strings.Repeat("x", 513)), "at most 512 bytes")
	node.listings[0].State = "disputed"
	wantTexts(t, web.get(200, "listings/41.7/lift"+subjectQuery), "lifting the listing concedes the complaint", "This cannot be undone")
	node.listings[0].State = "withdrawn"
	wantTexts(t, web.post(400, "listings/41.7/extend"+subjectQuery, "until", "2031-01-31"), "is no longer current, or belongs to another")
	node.listings[0].State, node.listings[0].Reporter = "active", "0c"
	wantTexts(t, web.post(400, "listings/41.7/extend"+subjectQuery, "until", "2031-01-31"), "is no longer current, or belongs to another")
	web = openConsole(t, &withdrawingNode{node, len(node.sentCommands)}, "")
	wantTexts(t, web.post(200, "listings/41.7/lift"+subjectQuery, "reason", "withdrawn"), "/undo?range=")
	wantTexts(t, web.get(400, "listings/42.0"+subjectQuery), "this listing no longer exists")
	wantTexts(t, web.get(400, "listings/41.7?subject=x"), "“Identifier”: the URL contains an invalid subject")
	wantTexts(t, web.get(400, "listings/x"), "must be a number like 131.0")
}

func TestDecisionPageLinksToHoldAndReport(t *testing.T) {
	node := &fakeNode{fakeRiskData: fakeRiskData{pastDecisions: pastDecisions("T-1")}}
	node.pastDecisions.Decisions[0].Subjects = []*apiv1.Subject{{Kind: "merchant", Role: "payee", Tokens: []*apiv1.AskedToken{testToken}}}
	web := openConsole(t, node, "")
	holdURL, reportURL := "holds/ask?amount=99.50&currency=CNY&order=T-1", "report?subject=payee.merchant~3."+strings.Repeat("ab", 16)
	wantTexts(t, web.get(200, "decisions/"+decisionID), strings.ReplaceAll(holdURL, "&", "&amp;"), reportURL)
	wantTexts(t, web.get(200, holdURL), `value="T-1"`, `value="99.50"`)
	page := web.get(200, reportURL)
	wantTexts(t, page, "Look up the order in your own system", `<option value="merchant" selected>`, "13 Merchant collusion")
	if strings.Contains(page, "(suspect)") {
		t.Error("form for a merchant offers risk types for individuals")
	}
}

// Identifiers are hashed with a token key, and keys are numbered by epoch. Key 2 is no longer in use,
// so the exception that was hashed with it matches nothing.
func TestExceptionsWithoutEffectComeFirst(t *testing.T) {
	node := &fakeNode{fakeHubData: fakeHubData{network: &apiv1.NetworkResponse{Epochs: []uint32{3}}}, fakeRiskData: fakeRiskData{overrides: []*apiv1.Override{
		{Kind: "phone", Tokens: []*apiv1.AskedListing{{Epoch: 3, Token: testToken.Token}}, Advice: "allow", ExpiresAtMs: 1_800_000_000_000, Comment: "our office"},
		{Kind: "phone", Tokens: []*apiv1.AskedListing{{Epoch: 2, Token: testToken.Token}}, Advice: "deny", ExpiresAtMs: 1_900_000_000_000, Comment: "ring 7"},
	}}}
	web := openConsole(t, node, "")
	page := web.get(200, "exceptions")
	wantTexts(t, page, "Exceptions no longer in force: 1.", "our office")
	if strings.Index(page, "ring 7") > strings.Index(page, "our office") || strings.Count(page, "exceptions/extend") != 1 {
		t.Errorf("want ineffective exceptions first and not extendable, got:\n%s", page)
	}
	wantTexts(t, web.get(200, "exceptions.csv"), "ring 7,,yes")
}

func TestExceptionsOfWithdrawnListings(t *testing.T) {
	tokens := []*apiv1.AskedListing{{Epoch: 3, Token: testToken.Token}}
	node := &fakeNode{fakeRiskData: fakeRiskData{listings: []*apiv1.Listing{{State: "lifted_error", EndedAtMs: 1_790_000_000_000}}, overrides: []*apiv1.Override{
		{Kind: "phone", Tokens: tokens, Advice: "allow", ExpiresAtMs: 1_800_000_000_000, Comment: "our office"},
		{Kind: "phone", Tokens: tokens, Advice: "deny", ExpiresAtMs: 1_900_000_000_000, Comment: "ring 7"},
	}}}
	web := openConsole(t, node, "")
	page := web.get(200, "exceptions")
	wantTexts(t, page, "the reporter has lifted: 1", "no longer needed: 1", "our office")
	if strings.Index(page, "ring 7") > strings.Index(page, "our office") {
		t.Error("got the allow exception first, want the deny exception first")
	}
	node.listings[0].State = "suspended"
	if strings.Contains(web.get(200, "exceptions"), "the hub or the reporter has lifted") {
		t.Error("a suspended listing is shown as taken back")
	}
	node.overrides = node.overrides[1:2]
	subjectQuery := "?subject=" + testSubject
	wantTexts(t, web.get(200, "exceptions/end"+subjectQuery), "ring 7", "apply the listings to this subject again")
	node.overrides[0].ExpiresAtMs = time.Now().UnixMilli()
	wantTexts(t, web.post(400, "exceptions/extend"+subjectQuery, "until", "2099-01-31"), "Valid through", "more than 180 days away")
	web.post(200, "exceptions/extend"+subjectQuery, "until", dateInAMonth())
	web.post(200, "exceptions/end"+subjectQuery)
	if len(node.savedOverrides) != 1 || node.savedOverrides[0].ExpiresAtMs < time.Now().AddDate(0, 0, 20).UnixMilli() || len(node.endedOverrides) != 1 {
		t.Errorf("got saved %v and ended %v; want 1 extended and 1 ended", node.savedOverrides, node.endedOverrides)
	}
	wantTexts(t, web.post(400, "exceptions", "kind", "phone", "value", "13800138000", "advice", "deny", "until", "2035-01-31"), "“Reason” is required", `value="13800138000"`)
}

func TestPrintedNoticeHidesReporter(t *testing.T) {
	node := &fakeNode{fakeRiskData: fakeRiskData{pastDecisions: pastDecisions("T-1")}}
	node.profile.Institution = "acme"
	node.pastDecisions.Decisions[0].Answer.Reasons = []*apiv1.Reason{{Listing: "41.7", Reporter: "0badcafe", Code: 12, Text: "secret of others",
		Exit: &apiv1.Exit{How: "Ask for the report to be looked at again, and say what is wrong with it.", Papers: "A document", Whom: "Us", Days: 7}}}
	web := openConsole(t, node, "")
	wantTexts(t, web.get(200, "decisions/"+decisionID), "decisions/"+decisionID+"/appeal")
	chinese, english := web.get(200, "decisions/"+decisionID+"/appeal?in=zh-CN"), web.get(200, "decisions/"+decisionID+"/appeal?in=en")
	wantTexts(t, chinese, `lang="zh-CN">`, "四、申诉办法", "请提出复核申请", "7 日", "41.7", "acme")
	wantTexts(t, english, "How to appeal", "Request a review of the report", "7 days", "complaints/new?decision="+decisionID)
	for _, page := range []string{chinese, english} {
		if strings.Contains(page, "0badcafe") || strings.Contains(page, "secret") {
			t.Errorf("notice leaks the reporter or the report's text: %s", page)
		}
	}
}
