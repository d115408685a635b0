package console

import (
	"cmp"
	"context"
	"fmt"
	"html/template"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"time"

	"golang.org/x/sync/errgroup"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/explain"
	"github.com/risknet/risknet/internal/bilingual"
	"github.com/risknet/risknet/risk"
)

// startWait is the time for which the start page waits for the stopped payments. If reading them
// takes longer, the page shows them when it is loaded again.
const startWait = 150 * time.Millisecond

// startView is the start page of a risk officer.
type startView struct {
	Count   string // number of hold requests that lapse soon, for the title
	Day     string
	Waiting []todo // tasks
	Notices []todo // news about which nobody has to do anything
	Entries string // text of the link to the inbox

	HourNews *dayNews // the last 24 hours; nil if the node does not count payments
	Figures  []stat

	Stopped, All template.HTML // charts of the stopped payments, and of all payments
	Reasons      []bar
	Counted      string // says that only a part of the payments was read, or empty
	Refusals     []refusalRow
	AllRefusals  string // address of the page with all refusals
	Loading      bool   // stopped payments are still being read
	Fault        *fault // why some numbers are missing
}

// dayNews says whether the last 24 hours were as usual.
type dayNews struct {
	Odd  []oddRow // the unusual hours
	Text string   // text if no hour was unusual
}

type oddRow struct{ Text, Why, Usual, Link string }

type refusalRow struct {
	ID, Order, Amount, Why, Found string
	AtMS                          int64
}

var errNotCounting = bilingual.Errorf("该节点不统计交易笔数", "node: does not count payments")

// countingNode counts payments by hour. It is not a part of [Node], because programs that were
// written for an earlier release implement [Node] without it.
type countingNode interface {
	CountPayments(ctx context.Context, since time.Time) (*apiv1.CountPaymentsResponse, error)
}

// startPage shows the start page of an institution. The hub has another one.
func (c *Console) startPage(v *visit) error {
	now := v.now()
	var entries []*apiv1.InboxEntry
	var counts *apiv1.CountPaymentsResponse
	group, ctx := errgroup.WithContext(v.Context())
	group.Go(func() (err error) {
		entries, err = c.inboxEntries(ctx, false)
		return err
	})
	var countErr error // older nodes do not count; the page then shows the rest
	group.Go(func() error {
		countErr = errNotCounting
		if node, ok := c.node.(countingNode); ok {
			counts, countErr = node.CountPayments(ctx, now.Add(-(usualDays+2)*24*time.Hour))
		}
		return nil
	})
	if err := group.Wait(); err != nil {
		return err
	}
	c.countTasks(entries, 0)
	tasks, notices := c.splitNotices(entries)
	page := &startView{Day: v.dayText(now), Waiting: firstRows(c.waitingRows(v, tasks, now)), Notices: firstRows(c.waitingRows(v, notices, now)), Entries: v.allEntriesText(len(tasks))}
	if n := countLapsing(entries, now); n > 0 {
		page.Count = fmt.Sprintf("(%s) ", countText(n))
	}
	day := newPastHours(counts, now)
	odd := day.unusualHours()
	var worstHour unusualHour
	if len(odd) > 0 && !odd[0].hasTooFew {
		worstHour = odd[0]
	}
	stopped, at := c.startReadingStopped(now, worstHour)(startWait)
	if at == 0 {
		stopped, page.Loading = &stoppedDay{isComplete: true}, true
	}
	page.Fault = v.faultOf(stopped.fault)
	if countErr != nil {
		page.Fault = v.faultOf(countErr)
	} else {
		page.HourNews = v.newDayNews(day, odd, stopped)
	}
	if day.since != 0 {
		page.Figures = day.figures(v.locale)
		stoppedChart, allChart := day.charts(v.locale, odd)
		page.Stopped, page.All = stoppedChart.SVG(), allChart.SVG()
	}
	page.Figures = append(page.Figures, v.passedFigure(entries))
	if !page.Loading && stopped.fault == nil {
		total := day.sum(displayedHours, 0)
		whyMissing := v.whyAnswersAreMissing(stopped)
		if page.Figures = append(page.Figures, stopped.figures(v.locale, total.Deny, whyMissing)...); isIncomplete(stopped.payments, total.Stopped()) {
			page.Counted = fmt.Sprintf(v.either("Counted from the answers of %s of the %s payments, because %s.", "共拦截 %[2]s 笔，按其中 %[1]s 笔的应答统计，因为%[3]s。"), explain.Many(stopped.payments), explain.Many(total.Stopped()), whyMissing)
		}
	}
	v.addStopped(page, stopped, now)
	return v.show(http.StatusOK, "start.html", "Today", "inbox", page)
}

// newDayNews returns the unusual hours among the last 24, each with the probable reason.
func (v *visit) newDayNews(day *pastHours, odd []unusualHour, stopped *stoppedDay) *dayNews {
	news := &dayNews{Text: v.either("The last 24 hours were as usual.", "最近 24 小时交易情况正常。")}
	switch {
	case day.since == 0:
		news.Text = v.either("No payments have been checked yet.", "尚无查询交易。")
	case !day.isKnown():
		from := time.UnixMilli(day.usualFrom())
		news.Text = fmt.Sprintf(v.either("From %s on, this page says whether a night was as usual. That takes a week of payments.", "自 %s起，本页将显示夜间交易是否正常，需先积累一周的交易数据。"), from.Format(v.either("Monday, 2 January,", "1 月 2 日")))
	}
	for _, hour := range odd[:min(len(odd), 3)] {
		text, usual := hour.sentence(v.locale)
		news.Odd = append(news.Odd, oddRow{text, stopped.commonReason(v.locale, hour.start), usual, v.link(hour.link())})
	}
	return news
}

// countPayees returns the number of payees in inbox entries about payments that had passed. There
// is an entry for each listing, so one payee can have several entries.
func (v *visit) countPayees(entries []*apiv1.InboxEntry) int {
	payees, known := map[string]bool{}, map[string]string{}
	if c := v.console; len(entries) > 1 && c.node.Profile().Role() != roleHub { // the hub's node keeps no alerts
		alerts, _, _, _ := c.alerts.read(v.Context(), c.node) // without alerts, each listing counts as a payee
		for _, a := range alerts {
			if a.Token != nil {
				known[a.Listing] = subjectText(&apiv1.Subject{Kind: a.Kind, Tokens: []*apiv1.AskedToken{a.Token}})
			}
		}
	}
	for _, e := range entries {
		payees[cmp.Or(known[e.Listing], e.Listing, e.Id)] = true
	}
	return len(payees)
}

// passedPaymentsText returns the text for several inbox entries about payments that had passed. If
// all entries are about one payee, it is the text of the entry with the most payments.
func (v *visit) passedPaymentsText(list []*apiv1.InboxEntry) string {
	if n := v.countPayees(list); n > 1 {
		return v.withCount(entryKindOf(list[0].What).several, n)
	}
	return v.describeEntry(slices.MaxFunc(list, func(a, b *apiv1.InboxEntry) int { return cmp.Compare(a.Payments, b.Payments) }))
}

// passedFigure returns the number of payments that had passed before their payee was listed. It
// counts only payments in open inbox entries.
func (v *visit) passedFigure(entries []*apiv1.InboxEntry) stat {
	payments, passedEntries := 0, []*apiv1.InboxEntry{}
	for _, entry := range entries {
		if entry.What == "payments_passed" {
			payments, passedEntries = payments+int(entry.Payments), append(passedEntries, entry)
		}
	}
	payees := v.countPayees(passedEntries)
	figure := stat{Label: v.either("Passed, listed afterwards", "通过后列入名单"), Number: explain.Many(payments), Note: v.either("nothing is open", "无未处理事项")}
	if payees > 0 {
		figure.Note, figure.Link = v.withCount(phrase{"%d payees, to be looked at", "%d 个收款方待核查"}, payees), v.link("alerts")
	}
	return figure
}

// addStopped fills in the reasons for stopped payments, and the newest refusals.
func (v *visit) addStopped(page *startView, s *stoppedDay, now time.Time) {
	day := now.Add(-displayedHours * time.Hour).UnixMilli()
	page.AllRefusals = v.link(stoppedLink(day, 0, risk.Deny))
	for _, r := range s.reasons[:min(len(s.reasons), maxReasonRows)] {
		reasonBar := bar{Text: v.reason(r.Reason), Number: explain.Many(r.n), Class: "main", Width: percentOf(100 * float64(r.n) / float64(s.reasons[0].n))}
		if r.Rule != "" {
			reasonBar.Link = v.link(address("decisions", url.Values{"rule": {r.Rule}, "from": {time.UnixMilli(day).Format(time.RFC3339)}}))
		}
		page.Reasons = append(page.Reasons, reasonBar)
	}
	for _, decision := range s.newest {
		row := refusalRow{ID: decision.Id, Order: decision.Payment.GetTransactionId(), Why: v.reason(strictestReason(decision)), Found: decision.Found().GetResult(), AtMS: decision.AtMs}
		if row.Order == "" {
			row.Order = v.either("without a number", "无订单号")
		}
		if decision.Payment.GetAmount() != 0 {
			row.Amount = v.money(decision.Payment.Amount, decision.Payment.Currency)
		}
		page.Refusals = append(page.Refusals, row)
	}
}

// dayText writes a day with the time.
func (l locale) dayText(at time.Time) string {
	if l.chinese {
		return at.Format("1 月 2 日 ") + [...]string{"星期日", "星期一", "星期二", "星期三", "星期四", "星期五", "星期六"}[at.Weekday()] + at.Format(" 15:04")
	}
	return at.Format("Monday, 2 January, 15:04")
}

// countText writes a number in little space. Above 99, it writes 99+.
func countText(n int) string {
	if n > 99 {
		return "99+"
	}
	return strconv.Itoa(n)
}

// Every returns the number of seconds after which the page is loaded again.
func (p *startView) Every() string {
	if p.Loading {
		return "1"
	}
	return strconv.Itoa(int(time.Minute / time.Second))
}
