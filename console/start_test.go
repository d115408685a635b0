package console_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// busyNode returns a node with nine days of traffic. Seven hours ago, it refused many payments to
// one merchant.
func busyNode(now time.Time) *fakeNode {
	node := &fakeNode{}
	hour := now.Truncate(time.Hour)
	node.counts = &apiv1.CountPaymentsResponse{SinceMs: hour.Add(-9 * 24 * time.Hour).UnixMilli()}
	for hourStart := hour.Add(-9 * 24 * time.Hour); !hourStart.After(hour); hourStart = hourStart.Add(time.Hour) {
		hoursFromMinimum := (int(hour.Sub(hourStart)/time.Hour) + 24 - 7) % 24 // traffic was lowest seven hours ago
		load := uint64(2 + min(hoursFromMinimum, 24-hoursFromMinimum))
		node.counts.Hours = append(node.counts.Hours, &apiv1.PaymentHour{AtMs: hourStart.UnixMilli(), Allow: 900 * load, StepUp: 5 * load, Limit: load / 2})
	}
	unusualHour := node.counts.Hours[len(node.counts.Hours)-8]
	unusualHour.Deny += 74
	node.pastDecisions = &apiv1.ListDecisionsResponse{}
	for i := range 74 {
		node.pastDecisions.Decisions = append(node.pastDecisions.Decisions, &apiv1.Decision{Id: fmt.Sprintf("%032d", i), AtMs: unusualHour.AtMs + int64(i)*1000, Payment: &apiv1.Payment{TransactionId: fmt.Sprint(4200002817202600576 + i), Amount: 17476, Currency: "CNY"},
			Subjects: []*apiv1.Subject{{Kind: "merchant", Role: "payee", Tokens: []*apiv1.AskedToken{{Token: []byte{7}}}}},
			Answer:   &apiv1.CheckResponse{Advice: "deny", Reasons: []*apiv1.Reason{{Rule: "payee-black-grave", Advice: "deny", Text: "the payee is on the black list", TextZh: "收款方在黑名单中"}}}})
	}
	fromNowMs := func(d time.Duration) int64 { return now.Add(d).UnixMilli() }
	node.inbox = []*apiv1.InboxEntry{
		{Id: "rules", What: "rules_changed", State: "new", RulesVersion: 14, AtMs: fromNowMs(-time.Hour)},
		{Id: "complaint", What: "complaint_waits", State: "new", Complaint: "5a", DueMs: fromNowMs(5*24*time.Hour + time.Hour), AtMs: fromNowMs(-time.Hour)},
		{Id: "passed", What: "payments_passed", State: "new", Payments: 12, Code: 12, Listing: "41.7", AtMs: fromNowMs(-2 * time.Hour)},
		{Id: "hold-2", What: "hold_asked", State: "taken", By: "Li", Hold: "b2", Partner: "member-3", Order: "4200002817202600203", Amount: 64000, Currency: "CNY", DueMs: fromNowMs(80 * time.Minute), AtMs: fromNowMs(-40 * time.Minute)},
		{Id: "hold-1", What: "hold_asked", State: "new", Hold: "b1", Partner: "member-2", Order: "4200002817202600201", Amount: 1800000, Currency: "CNY", DueMs: fromNowMs(38*time.Minute + 30*time.Second), AtMs: fromNowMs(-82 * time.Minute)},
	}
	return node
}

// wantInOrder fails the test unless page contains the texts in the given order.
func wantInOrder(t *testing.T, page string, texts ...string) {
	t.Helper()
	rest := page
	for _, want := range texts {
		_, after, ok := strings.Cut(rest, want)
		if !ok {
			t.Errorf("%q is missing or out of order:\n%s", want, page)
			return
		}
		rest = after
	}
}

// getWhenLoaded reloads a page until its background data has loaded.
func (web *webClient) getWhenLoaded(page string) string {
	web.t.Helper()
	for {
		if text := web.get(200, page); !strings.Contains(text, `data-every="1"`) {
			return text
		}
	}
}

// The start page lists the most urgent entries first, shows who has claimed an entry, and states
// whether the last 24 hours were normal.
func TestStartPageShowsTasksAndUnusualHours(t *testing.T) {
	web := openConsole(t, busyNode(time.Now()), "inbox")
	page := web.getWhenLoaded("inbox")
	wantInOrder(t, page, "<title>(1) Today", "Needs your action", "All tasks: 4 open", "Hold the funds for an order", "member-2 · 4200002817202600201", "18,000.00", "38 min", "/holds/b1", "Decide",
		"4200002817202600203", "Assigned to", "Li", "Open", "12 payments passed before the payee was listed", "/alerts/41.7", "A complaint about a report needs your response", "5 days", "Respond",
		"Unusual activity at ", " checks were stopped, nearly all to the same merchant", "usually at most", "advice=step_up", "Checks since ", "Checks stopped or sent for verification", "False positives", "More figures", "Amount denied", "12,932.24",
		`role="img"`, " stopped", "Why they were stopped", "the payee is on the black list", "Latest denials", "4200002817202600649", "not recorded")
	if strings.Contains(page, "style=") {
		t.Error("page has an inline style, which the Content-Security-Policy forbids")
	}
	wantInOrder(t, web.getWhenLoaded("inbox?lang=zh-CN"), "待您处理", "止付一笔订单资金", "认领", "交易异常", "几乎全部属于同一商户", "平时至多", "收款方在黑名单中")
	wantTexts(t, web.get(200, "inbox?what=payments_passed"), "/alerts/41.7")
	if strings.Contains(web.get(200, "inbox?what=payments_passed"), "complaints/5a") {
		t.Error("the filtered list has entries of other kinds")
	}
}

func TestThousandsOfEntriesAreGroupedIntoFewRows(t *testing.T) {
	now := time.Now()
	node := busyNode(now)
	for i := range 3000 {
		node.inbox = append(node.inbox, &apiv1.InboxEntry{Id: fmt.Sprint(i), What: []string{"hold_asked", "payments_passed", "warning_received"}[i%3], State: "new", Partner: "临澜农村商业银行股份有限公司滨江新区分行",
			Hold: map[int]string{0: "c"}[i%3], Amount: 100_00, Currency: "CNY", DueMs: map[int]int64{0: now.Add(110 * time.Minute).UnixMilli()}[i%3], AtMs: now.UnixMilli()})
	}
	page := openConsole(t, node, "inbox").getWhenLoaded("inbox")
	if rows := strings.Count(textBetween(t, page, `class="todo"`, "</ol>"), `class="button small"`); rows > 8 {
		t.Errorf("the page has %d rows, want at most 8", rows)
	}
	wantInOrder(t, page, "(99&#43;) Today", "All tasks: 3,004 open", "38 min", "Li", "Others: Hold the funds for 1,000 orders", "Earliest: 临澜农村商业银行", "Total 100,000.00", "inbox?what=hold_asked", "1,001 payees were listed after payments to them had passed")
}

func TestFirstWeekHasNoComparison(t *testing.T) {
	now := time.Now()
	node := busyNode(now)
	node.inbox, node.counts.Hours = nil, node.counts.Hours[len(node.counts.Hours)-30:]
	node.counts.SinceMs = node.counts.Hours[0].AtMs
	page := openConsole(t, node, "inbox").getWhenLoaded("inbox")
	wantTexts(t, page, "Nothing needs your action.", "Starting on "+time.UnixMilli(node.counts.SinceMs).AddDate(0, 0, 7).Format("Monday, 2 January,")+" this page")
	if strings.Contains(page, "usual:") {
		t.Error("page shows a baseline during the first week")
	}
	node.counts = &apiv1.CountPaymentsResponse{}
	wantTexts(t, openConsole(t, node, "inbox").getWhenLoaded("inbox"), "No payments have been checked yet.")
}

// After forwarding a complaint to the hub, an institution receives updates about it but has nothing
// to do.
func TestNoticesAreNotCountedAsTasks(t *testing.T) {
	node := busyNode(time.Now())
	node.inbox = []*apiv1.InboxEntry{{Id: "a", What: "complaint_moved", State: "new", Complaint: "5a"}, {Id: "b", What: "complaint_passed", State: "new", Complaint: "5b"}}
	page := openConsole(t, node, "inbox").getWhenLoaded("inbox")
	wantInOrder(t, page, "Needs your action", "Nothing needs your action.", "Latest denials", "Updates", "No action needed.", "A complaint was updated", "/complaints/5a")
	if strings.Contains(page, `class="count"`) {
		t.Error("the menu counts notices as tasks")
	}
}

func TestStartPageExplainsIncompleteFigures(t *testing.T) {
	node := busyNode(time.Now())
	node.pastDecisions.Decisions = node.pastDecisions.Decisions[:10]
	wantInOrder(t, openConsole(t, node, "inbox").getWhenLoaded("inbox"), "covers only 10 out of 74 denied checks, because the other decisions were not stored", "Based on only 10 out of", "because the other decisions")
}
