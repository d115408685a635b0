package console_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// busyNode returns the node of an institution after a night in which many payments to one merchant
// were refused.
func busyNode(now time.Time) *fakeNode {
	n := &fakeNode{}
	hour := now.Truncate(time.Hour)
	n.counts = &apiv1.CountPaymentsResponse{SinceMs: hour.Add(-9 * 24 * time.Hour).UnixMilli()}
	for at := hour.Add(-9 * 24 * time.Hour); !at.After(hour); at = at.Add(time.Hour) {
		hoursFromMinimum := (int(hour.Sub(at)/time.Hour) + 24 - 7) % 24 // hours from the quietest hour, seven hours ago
		load := uint64(2 + min(hoursFromMinimum, 24-hoursFromMinimum))
		n.counts.Hours = append(n.counts.Hours, &apiv1.PaymentHour{AtMs: at.UnixMilli(), Allow: 900 * load, StepUp: 5 * load, Limit: load / 2})
	}
	unusualHour := n.counts.Hours[len(n.counts.Hours)-8]
	unusualHour.Deny += 74
	n.pastDecisions = &apiv1.ListDecisionsResponse{}
	for i := range 74 {
		n.pastDecisions.Decisions = append(n.pastDecisions.Decisions, &apiv1.Decision{Id: fmt.Sprintf("%032d", i), AtMs: unusualHour.AtMs + int64(i)*1000, Payment: &apiv1.Payment{TransactionId: fmt.Sprint(4200002817202600576 + i), Amount: 17476, Currency: "CNY"},
			Subjects: []*apiv1.Subject{{Kind: "merchant", Role: "payee", Tokens: []*apiv1.AskedToken{{Token: []byte{7}}}}},
			Answer:   &apiv1.CheckResponse{Advice: "deny", Reasons: []*apiv1.Reason{{Rule: "payee-black-grave", Advice: "deny", Text: "the payee is on the black list", TextZh: "收款方在黑名单中"}}}})
	}
	millisIn := func(d time.Duration) int64 { return now.Add(d).UnixMilli() }
	n.inbox = []*apiv1.InboxEntry{
		{Id: "rules", What: "rules_changed", State: "new", RulesVersion: 14, AtMs: millisIn(-time.Hour)},
		{Id: "complaint", What: "complaint_waits", State: "new", Complaint: "5a", DueMs: millisIn(5*24*time.Hour + time.Hour), AtMs: millisIn(-time.Hour)},
		{Id: "passed", What: "payments_passed", State: "new", Payments: 12, Code: 12, Listing: "41.7", AtMs: millisIn(-2 * time.Hour)},
		{Id: "hold-2", What: "hold_asked", State: "taken", By: "Li", Hold: "b2", Partner: "member-3", Order: "4200002817202600203", Amount: 64000, Currency: "CNY", DueMs: millisIn(80 * time.Minute), AtMs: millisIn(-40 * time.Minute)},
		{Id: "hold-1", What: "hold_asked", State: "new", Hold: "b1", Partner: "member-2", Order: "4200002817202600201", Amount: 1800000, Currency: "CNY", DueMs: millisIn(38*time.Minute + 30*time.Second), AtMs: millisIn(-82 * time.Minute)},
	}
	return n
}

// wantInOrder checks that a page has all texts in this order.
func wantInOrder(t *testing.T, page string, texts ...string) {
	t.Helper()
	rest := page
	for _, want := range texts {
		_, after, ok := strings.Cut(rest, want)
		if !ok {
			t.Errorf("the page lacks %q, or has it in another place:\n%s", want, page)
			return
		}
		rest = after
	}
}

// readWhole reads the start page again and again until its slow parts are there.
func (p *webClient) readWhole(page string) string {
	p.t.Helper()
	for {
		if text := p.read(200, page); !strings.Contains(text, `data-every="1"`) {
			return text
		}
	}
}

// The start page lists the most urgent entries first. It names the colleague who has taken an
// entry, and says whether the last 24 hours were as usual.
func TestStartPageShowsTasksAndUnusualHours(t *testing.T) {
	p := openConsole(t, busyNode(time.Now()), "inbox")
	page := p.readWhole("inbox")
	wantInOrder(t, page, "<title>(1) Today", "Waiting for you", "All 5, and what was done", "Hold the money of an order", "member-2 · 4200002817202600201", "18,000.00", "38 min", "/holds/b1", "Decide",
		"4200002817202600203", "Li", "has it", "Open", "12 payments passed before the payee was listed", "/alerts/41.7", "A complaint about a report waits for you", "5 days", "Answer", "The rules have changed",
		"was not as usual: ", " payments were stopped, nearly all of one merchant", "usually at most", "advice=step_up", "Payments checked since ", "Stopped or verified", "Amount refused", "12,932.24", "Good customers stopped",
		`role="img"`, " stopped", "Why they were stopped", "the payee is on the black list", "Newest refusals", "4200002817202600576", "not noted yet")
	if strings.Contains(page, "style=") {
		t.Error("the page has a style attribute, which its policy forbids")
	}
	wantInOrder(t, p.readWhole("inbox?lang=zh-CN"), "待你处理", "止付一笔订单资金", "认领", "交易异常", "几乎全部属于同一商户", "平时至多", "收款方在黑名单中")
	wantTexts(t, p.read(200, "inbox?what=payments_passed"), "/alerts/41.7")
	if strings.Contains(p.read(200, "inbox?what=payments_passed"), "complaints/5a") {
		t.Error("the filtered list has entries of other kinds")
	}
}

func TestThousandsOfEntriesAreGroupedIntoFewRows(t *testing.T) {
	now := time.Now()
	n := busyNode(now)
	for i := range 3000 {
		n.inbox = append(n.inbox, &apiv1.InboxEntry{Id: fmt.Sprint(i), What: []string{"hold_asked", "payments_passed", "warning_received"}[i%3], State: "new", Partner: "临澜农村商业银行股份有限公司滨江新区分行",
			Hold: map[int]string{0: "c"}[i%3], Amount: 100_00, Currency: "CNY", DueMs: map[int]int64{0: now.Add(110 * time.Minute).UnixMilli()}[i%3], AtMs: now.UnixMilli()})
	}
	page := openConsole(t, n, "inbox").readWhole("inbox")
	if rows := strings.Count(page, `class="button small"`); rows > 8 {
		t.Errorf("the page has %d rows, want at most 8", rows)
	}
	wantInOrder(t, page, "(99&#43;) Today", "All 3,005, and what was done", "38 min", "Li", "Others: Hold the money of 1,000 orders", "The first one: 临澜农村商业银行", "Total 100,000.00", "inbox?what=hold_asked", "1,001 payees were listed after payments had passed")
}

func TestFirstWeekHasNoComparison(t *testing.T) {
	now := time.Now()
	n := busyNode(now)
	n.inbox, n.counts.Hours = nil, n.counts.Hours[len(n.counts.Hours)-30:]
	n.counts.SinceMs = n.counts.Hours[0].AtMs
	page := openConsole(t, n, "inbox").readWhole("inbox")
	wantTexts(t, page, "Nothing waits for you.", "From "+time.UnixMilli(n.counts.SinceMs).AddDate(0, 0, 7).Format("Monday, 2 January,")+" on")
	if strings.Contains(page, "usual:") {
		t.Error("the page compares with usual numbers in the first week")
	}
	n.counts = &apiv1.CountPaymentsResponse{}
	wantTexts(t, openConsole(t, n, "inbox").readWhole("inbox"), "No payments have been checked yet.")
}

// An institution that has passed a complaint to the hub gets news about it, but has no task.
func TestNoticesAreNotCountedAsTasks(t *testing.T) {
	n := busyNode(time.Now())
	n.inbox = []*apiv1.InboxEntry{{Id: "a", What: "complaint_moved", State: "new", Complaint: "5a"}, {Id: "b", What: "complaint_passed", State: "new", Complaint: "5b"}}
	page := openConsole(t, n, "inbox").readWhole("inbox")
	wantInOrder(t, page, "Waiting for you", "Nothing waits for you.", "Newest refusals", "Good to know", "Nothing has to be done.", "A complaint has a new step", "/complaints/5a")
	if strings.Contains(page, `class="count"`) {
		t.Error("the menu counts news as tasks")
	}
}

func TestStartPageSaysWhyAnswersAreMissing(t *testing.T) {
	n := busyNode(time.Now())
	n.pastDecisions.Decisions = n.pastDecisions.Decisions[:10]
	wantInOrder(t, openConsole(t, n, "inbox").readWhole("inbox"), "of 10 of the 74 refused payments, because the answers of the others are not kept", "Counted from the answers of 10 of", "because the answers")
	demo := startConsole(t, n)
	demo.MarkPractice()
	wantTexts(t, openLink(t, demo, "inbox").readWhole("inbox"), "because the demo has made up only the number")
}
