package console_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/proto"

	"github.com/risknet/risknet/api/partner"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
)

const holdID, warningID = "0123456789abcdef0123456789abcdef", "fedcba9876543210fedcba9876543210"

// acquirerNode returns an acquirer's node that has received a hold request and a warning from a
// wallet.
func acquirerNode() *fakeNode {
	node := &fakeNode{}
	node.profile.Institution = "acquirer"
	now := time.Now().UnixMilli()
	node.partners = []*apiv1.Partner{{Institution: "wallet", Received: &apiv1.PartnerRecord{Holds: 7, Right: 5}, Sent: &apiv1.PartnerRecord{},
		Acceptances: []*apiv1.Acceptance{{Currency: "CNY", Amount: 50_000, Hours: 24, By: "li", AtMs: now}}}}
	node.holds = []*apiv1.Hold{
		{Id: "a1", Cursor: 1, Partner: "bank", State: "held", Order: "A-1", Amount: 100, Held: 100, Currency: "JPY", Code: 12, HeldUntilMs: now + 1e8, Waits: "node n3 of bank does not answer", WaitsInChinese: "bank 的节点 n3 没有应答"},
		{Id: holdID, Cursor: 2, Partner: "wallet", Received: true, State: "asked", Order: "A-2", Amount: 125_000, Currency: "CNY", Code: 12, Words: "the payer was deceived", Hours: 24, AskedAtMs: now, AnswerByMs: now + 7e6, ToDo: "look_up", Delivered: true},
		{Id: "a3", Cursor: 3, Partner: "wallet", Received: true, State: "refused", Reason: "no_balance", Order: "A-3", Amount: 5, Currency: "CNY", Code: 12, EndedAtMs: now}}
	node.warnings = []*apiv1.OrderWarning{{Id: warningID, Cursor: 1, Partner: "wallet", Received: true, State: "delivered", Orders: []string{"B-1", "B-2"}, Code: 12, Words: "ten alike", SentAtMs: now}}
	return node
}

func TestTruncatedHoldsCSVIsNamedIncomplete(t *testing.T) {
	const maxRows = 5000
	for count, wantName := range map[int]string{maxRows: `"holds.csv"`, maxRows + 1: `"holds-incomplete.csv"`} {
		node := acquirerNode()
		node.holds = slices.Repeat(node.holds[:1], count)
		web := openConsole(t, node, "holds")
		response, err := web.client.Get(web.baseURL + "holds.csv")
		web.readBody(200, response, err)
		if header := response.Header.Get("Content-Disposition"); !strings.HasSuffix(header, wantName) {
			t.Errorf("%d holds: got %s, want the name %s", count, header, wantName)
		}
	}
}

func TestHoldsThatWaitForDecisionComeFirst(t *testing.T) {
	node := acquirerNode()
	web := openConsole(t, node, "holds")
	page := web.get(200, "holds")
	wantTexts(t, page, "awaiting your decision: 1", "1,250.00 CNY", "100 JPY", "Decide whether to hold the funds", "Not yet delivered to the partner", "the merchant has no balance")
	if first, second := strings.Index(page, "A-2"), strings.Index(page, "A-3"); first > second || second > strings.Index(page, "A-1") {
		t.Error("wrong order of holds; want A-2, A-3, A-1")
	}
	if len(node.holdFilter.States) != 3 {
		t.Errorf("default filter has states %v, want the 3 open ones", node.holdFilter.States)
	}
	web.get(200, "holds?state=refused&partner=wallet&direction=received&order=A-3")
	if want := (&apiv1.ListHoldsRequest{States: []string{"refused"}, Partner: "wallet", Direction: "received", Order: "A-3", NewestFirst: true}); !proto.Equal(node.holdFilter, want) {
		t.Errorf("unexpected hold filter %v", node.holdFilter)
	}
	wantTexts(t, web.get(200, "holds.csv"), "1250.00", "node n3 of bank does not answer")
	if table := web.get(200, "holds.csv?kind=ours"); !strings.Contains(table, "A-2") || strings.Contains(table, "A-1") {
		t.Errorf("CSV ignores the page's filter: %s", table)
	}
	for _, page := range []string{"holds?kind=none", "holds.csv?kind=none"} {
		wantTexts(t, web.get(400, page), "“Kind” must be")
	}
	wantTexts(t, web.get(200, "holds?lang=zh-CN"), "止付请求", "请决定是否止付")
	wantTexts(t, web.get(200, "holds/a1"), "bank 的节点 n3 没有应答")
}

func TestAcquirerAnswersHold(t *testing.T) {
	node := acquirerNode()
	web, holdPage := openConsole(t, node, ""), "holds/"+holdID
	page := web.get(200, holdPage)
	// The page shows how many of the partner's earlier requests proved right.
	wantTexts(t, page, "the payer was deceived", "1,250.00 CNY", "proved right: 5", "Approve hold", "Refuse")
	if strings.Contains(page, "Mark as held") || strings.Contains(page, "Mark as released") {
		t.Error("the page offers answers that are not possible yet")
	}
	wantTexts(t, web.post(400, holdPage, "act", "refused", "refused-words", "sorry"), "“Reason” is required", `value="sorry"`)
	web.post(200, holdPage, "act", "allow")
	node.holds[1].AllowedBy, node.holds[1].ToDo = "li", "hold"
	// The next form confirms the hold. Its field "held-whole" is the total amount of the order.
	wantTexts(t, web.get(200, holdPage), "Mark as held", `value="1,250.00"`)
	for _, tc := range []struct {
		name, wantErr string
		fields        []string
	}{
		{"no payer", "“Whose customer paid the order?” is required", []string{"held-amount", "1,250.00", "held-whole", "2000"}},
		{"a payer at another institution", "must not be held", []string{"held-amount", "1,250.00", "held-whole", "2000", "held-payer", "another"}},
		{"more than the requested amount", "the requested amount (1,250.00 CNY)", []string{"held-amount", "1,250.01", "held-whole", "2000", "held-payer", "theirs"}},
		{"more than the amount of the order", "the order amount (3.00 CNY)", []string{"held-amount", "2000", "held-whole", "3", "held-payer", "theirs"}},
		{"a comma in place of the decimal point", "“Amount held”: &#34;12,50&#34; is not an amount", []string{"held-amount", "12,50", "held-whole", "2000", "held-payer", "theirs"}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			wantTexts(t, web.post(400, holdPage, append(tc.fields, "act", "held")...), tc.wantErr, `value="2000"`)
		})
	}
	web.post(200, holdPage, "act", "held", "held-amount", "1,000.50", "held-whole", "2000", "held-payer", "theirs")
	want := []proto.Message{&apiv1.AnswerHoldRequest{Id: holdID, Answer: "allow"}, &apiv1.AnswerHoldRequest{Id: holdID, Answer: "held", Amount: 100_050, OrderAmount: 200_000, PaidBy: "wallet"}}
	if len(node.requests) != 2 || !proto.Equal(node.requests[0], want[0]) || !proto.Equal(node.requests[1], want[1]) {
		t.Errorf("unexpected requests %v", node.requests)
	}
	web.get(404, "holds/none")
}

func TestHoldPageShowsEffectsAndAssignee(t *testing.T) {
	node := acquirerNode()
	web, holdPage := openConsole(t, node, ""), "holds/"+holdID
	wantTexts(t, web.get(200, holdPage), "immediately holds up to 1,250.00 CNY of order A-2, for up to 24 hours")
	node.inbox = []*apiv1.InboxEntry{{Id: "e1", What: "hold_asked", Partner: "wallet", Hold: holdID, State: "taken", By: "Li Wei"}}
	wantTexts(t, web.get(200, holdPage), "Assigned to Li Wei")
	if strings.Contains(web.get(200, "holds/a3"), "Li Wei") {
		t.Error("page of an ended hold shows the colleague who claimed another hold")
	}
	wantTexts(t, web.get(200, holdPage+"?lang=zh-CN"), "Li Wei ", "最长 24 小时")
}

func TestHoldRequestIsConfirmedBeforeItIsSent(t *testing.T) {
	node := acquirerNode()
	web := openConsole(t, node, "")
	fields := []string{"partner", "wallet", "order", "W-9", "amount", "12.5", "currency", "cny", "code", "12", "note", "a scam", "hours", "24"}
	page := web.post(200, "holds/ask", fields...)
	wantTexts(t, page, "You are asking wallet to hold 12.50 CNY of order W-9", "for up to 24 hours", "a scam", "Send request")
	if len(node.requests) != 0 {
		t.Fatal("the request was sent before it was confirmed")
	}
	wantTexts(t, web.post(200, "holds/ask", append(fields, "do", "change")...), `value="W-9"`, "Continue")
	web.post(200, "holds/ask", append(fields, "do", "send")...)
	if want := (&apiv1.AskHoldRequest{Partner: "wallet", Order: "W-9", Amount: 1250, Currency: "CNY", Code: 12, Words: "a scam", Hours: 24}); len(node.requests) != 1 || !proto.Equal(node.requests[0], want) {
		t.Errorf("unexpected requests %v", node.requests)
	}
	wantTexts(t, web.post(400, "holds/ask", append(fields, "until", "2027-01-31")...), "“Police or court reference number” is missing", `value="2027-01-31"`)
	wantTexts(t, web.post(400, "holds/ask", "partner", "wallet", "order", "W-9", "code", "12", "currency", "CNY", "amount", "1", "hours", "73"), "“Hours (up to 72)”: 73 must be from 1 to 72")

	wantTexts(t, web.post(400, "holds/ask", append(fields, "reference", "No. 7", "until", "2020-01-31")...), "“End date in the police or court document” is missing or has passed", `value="No. 7"`)

	node.requestError = errorFromNode(codes.AlreadyExists, problem.Errorf(
		"order: your institution has already asked %s to hold %s of this order and is waiting for a response (request %s); to change the request, withdraw it first",
		"wallet", "12.50 CNY", "a1"))
	web.get(200, "holds?lang=zh-CN")
	wantTexts(t, web.post(400, "holds/ask", append(fields, "do", "send")...), "本机构已请求 wallet 就该订单止付 12.50 CNY，正在等待答复（a1）", `value="W-9"`)
}

func TestMerchantNoticeIsPrintedInTwoLanguages(t *testing.T) {
	node := acquirerNode()
	node.notice = "Title\n\nText in "
	web := openConsole(t, node, "")
	wantTexts(t, web.get(200, "holds/"+holdID+"/notice?contact=95188"), "<h2>Title</h2>", "Text in en 95188", "in=zh-CN")
	wantTexts(t, web.get(200, "holds/"+holdID+"/notice?in=zh-CN"), "Text in zh", `lang="zh-CN"`)
}

func TestWarningIsMarkedAsSeenOnlyByButton(t *testing.T) {
	node := acquirerNode()
	web, warningPage := openConsole(t, node, "warnings"), "warnings/"+warningID
	wantTexts(t, web.get(200, "warnings"), "awaiting your response: 1", "B-1", "B-2")
	wantTexts(t, web.get(200, warningPage), "ten alike", "Tell the partner we are investigating")
	if len(node.requests) != 0 {
		t.Error("merely viewing the warning sent an answer")
	}
	web.post(200, warningPage, "act", "seen")
	wantTexts(t, web.post(400, warningPage, "words", "we look"), "“What was done” is required; select what was done", `value="we look"`)
	web.post(200, warningPage, "result", "3", "words", "closed")
	web.post(200, warningPage, "result", "not_confirmed")
	for i, want := range []*apiv1.AnswerWarningRequest{{Id: warningID, Answer: "seen"}, {Id: warningID, Answer: "done", Result: 3, Words: "closed"}, {Id: warningID, Answer: "not_confirmed"}} {
		if !proto.Equal(node.requests[i], want) {
			t.Errorf("got request %v, want %v", node.requests[i], want)
		}
	}
	wantTexts(t, web.post(400, "warnings/send", "partner", "wallet", "orders", "\r\n", "code", "12"), "“Orders (one per line, up to 10)” is required; enter the order number")
	web.post(200, "warnings/send", "partner", "wallet", "orders", "W-1\r\n\r\nW-2 ", "code", "12")
	if want := (&apiv1.SendWarningRequest{Partner: "wallet", Orders: []string{"W-1", "W-2"}, Code: 12}); !proto.Equal(node.requests[3], want) {
		t.Errorf("unexpected requests %v", node.requests[3])
	}
}

func TestSmallHoldsCanBeApprovedAutomatically(t *testing.T) {
	node := acquirerNode()
	web := openConsole(t, node, "")
	wantTexts(t, web.get(200, "holds/partners"), "500.00 CNY", "Requests from partners", "Stop automatic approval")
	wantTexts(t, web.post(400, "holds/partners", "partner", "wallet", "currency", "CNY", "amount", ""), "amount: required")
	web.post(200, "holds/partners", "partner", "wallet", "currency", "RMB", "amount", "1,000", "hours", "24")
	web.post(200, "holds/partners", "partner", "wallet", "currency", "CNY", "amount", "0")
	if want := (&apiv1.SetAcceptanceRequest{Partner: "wallet", Currency: "CNY", Amount: 100_000, Hours: 24}); !proto.Equal(node.requests[0], want) || node.requests[1].(*apiv1.SetAcceptanceRequest).Amount != 0 {
		t.Errorf("unexpected requests %v", node.requests)
	}
	wantTexts(t, web.get(200, "holds/partners.csv"), "wallet,Requests from partners,7,0,5")
}

func TestHoldAccessByRole(t *testing.T) {
	web := openConsole(t, withRole(t, acquirerNode(), "operator"), "")
	for _, path := range []string{"holds", "holds/" + holdID, "warnings/" + warningID, "holds/partners"} {
		if _, page, _ := strings.Cut(web.get(200, path), "<main"); strings.Contains(page, `method="post"`) || strings.Contains(page, "holds/ask") {
			t.Errorf("%s shows forms to a read-only operator", path)
		}
	}
	if page := openConsole(t, withRole(t, acquirerNode(), "auditor"), "").get(200, "ask"); strings.Contains(page, "Hold requests") {
		t.Error("an auditor's menu has holds")
	}
}

func TestInboxLinksToHoldsWarningsAndPartners(t *testing.T) {
	node := acquirerNode()
	due := time.Now().UnixMilli()
	node.inbox = []*apiv1.InboxEntry{
		{Id: "1", What: "hold_asked", State: "new", Partner: "wallet", Hold: holdID, Order: "A-2", Amount: 125_000, Currency: "CNY", DueMs: due, Outcome: "asked"},
		{Id: "2", What: "hold_ended", State: "new", Partner: "wallet", Hold: "a3", Order: "A-3", Outcome: "returned"},
		{Id: "3", What: "holds_not_theirs", State: "new", Partner: "wallet", Count: 4},
		{Id: "4", What: "warning_answered", State: "new", Partner: "wallet", Warning: warningID, Order: "B-1", Outcome: "not_confirmed"}}
	web := openConsole(t, node, "")
	wantTexts(t, web.get(200, "inbox?all=yes"), "Hold request from a partner: decision needed", "wallet, order A-2", "1,250.00 CNY", "respond by", "/holds/"+holdID, "Returned to the payer", "requests: 4", "/holds/partners", "/warnings/"+warningID)
	wantTexts(t, web.get(200, "inbox?all=yes&lang=zh-CN"), "收到止付请求，请决定", "本机构的风险交易通知已获答复")
	wantTexts(t, web.get(200, "inbox.csv"), "1250.00,CNY,"+holdID)
}

// An approved request still lapses unless the money is withheld in time.
func TestApprovedHoldIsShownAsPending(t *testing.T) {
	node := acquirerNode()
	node.holds[1].AllowedBy, node.holds[1].ToDo = "Li", partner.ToHold
	node.inbox = []*apiv1.InboxEntry{{Id: "1", What: "hold_allowed", State: "new", Partner: "wallet", Hold: holdID, Order: "A-2", DueMs: node.holds[1].AnswerByMs, Outcome: partner.Asked}}
	web := openConsole(t, node, "")
	for _, page := range []string{"inbox?all=no", "holds/" + holdID} {
		text := web.get(200, page)
		wantTexts(t, text, "Approved, not yet held")
		if strings.Contains(text, "held until") || strings.Contains(text, "Awaiting a response") {
			t.Errorf("%s shows the hold as held or unanswered, want approved:\n%s", page, text)
		}
	}
	wantTexts(t, web.get(200, "inbox?all=no"), "respond by")
	wantTexts(t, web.get(200, "inbox?all=no&lang=zh-CN"), "已批准，尚未止付")
}

func TestTodayPageRedirectsOtherRolesToTheirStartPage(t *testing.T) {
	for role, start := range map[string]string{"member": "Needs your action", "auditor": "Verify"} {
		web := openConsole(t, withRole(t, acquirerNode(), role), "")
		page := web.get(200, "today")
		wantTexts(t, page, start)
		for _, page := range []string{page, web.get(200, "today?since="+time.Now().Format(time.DateOnly))} {
			if strings.Contains(page, "Onboard an institution") || strings.Contains(page, "Write a rule") || strings.Contains(page, "Count hits") {
				t.Errorf("the %s sees tasks of the hub:\n%s", role, page)
			}
		}
	}
}

// The pages accept the same spellings of amounts and currencies as the command line.
func TestFormsAcceptCommonAmountFormats(t *testing.T) {
	for _, spelling := range [][2]string{{"人民币", "500元"}, {"人民币元", "¥500.00"}, {"ＣＮＹ", "５００"}, {"rmb", "CNY 500"}} {
		node := acquirerNode()
		web := openConsole(t, node, "")
		web.post(200, "holds/ask", "partner", "wallet", "order", "W-9", "code", "12", "currency", spelling[0], "amount", spelling[1], "hours", "24", "do", "send")
		web.post(200, "holds/partners", "partner", "wallet", "currency", spelling[0], "amount", spelling[1], "hours", "24")
		for i, want := range []proto.Message{&apiv1.AskHoldRequest{Partner: "wallet", Order: "W-9", Amount: 50_000, Currency: "CNY", Code: 12, Hours: 24}, &apiv1.SetAcceptanceRequest{Partner: "wallet", Amount: 50_000, Currency: "CNY", Hours: 24}} {
			if len(node.requests) != 2 || !proto.Equal(node.requests[i], want) {
				t.Errorf("%v: got request %v, want %v", spelling, node.requests, want)
			}
		}
	}
}
