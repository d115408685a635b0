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
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// briefWait is how long a page waits for optional data, such as the stopped payments on the
// start page. Data that takes longer appears on the next reload.
const briefWait = 150 * time.Millisecond

// startView is the start page of a risk officer.
type startView struct {
	// TitleBadge is a prefix for the page title, such as "(3) ". The number counts the hold
	// requests that will expire soon.
	TitleBadge    string
	Day           string
	Tasks         []todo // items that need action
	Notices       []todo // items that need no action
	InboxLinkText string

	DaySummary *daySummary // nil if the node does not count payments
	Figures    []stat

	StoppedChart, TotalChart template.HTML // payments per hour
	Reasons                  []bar
	SampleCaveat             string // shown if only some payments were read
	Refusals                 []refusalRow
	AllRefusalsURL           string
	IsLoading                bool       // stopped payments are still being read
	Error                    *errorView // why some numbers are missing
}

// daySummary describes whether the last 24 hours were normal.
type daySummary struct {
	UnusualHours []unusualHourRow
	Text         string // shown if no hour was unusual
}

type unusualHourRow struct{ Text, Cause, Baseline, Link string }

type refusalRow struct {
	ID, Order, Amount, Reason, LatestOutcome string
	AtMS                                     int64
}

var errCountingUnsupported = problem.Errorf("node: this node does not count payments")

// countingNode counts payments by hour. It is separate from [Node] so that existing implementations
// of [Node] keep compiling.
type countingNode interface {
	CountPayments(ctx context.Context, since time.Time) (*apiv1.CountPaymentsResponse, error)
}

// startPage shows a member institution's start page. The hub uses todayPage instead.
func (c *Console) startPage(pc *pageContext) error {
	now := pc.now()
	var entries []*apiv1.InboxEntry
	var counts *apiv1.CountPaymentsResponse
	group, ctx := errgroup.WithContext(pc.Context())
	group.Go(func() (err error) {
		entries, err = c.inboxEntries(ctx, false)
		return err
	})
	var countErr error // not fatal, because older nodes cannot count payments
	group.Go(func() error {
		countErr = errCountingUnsupported
		if node, ok := c.node.(countingNode); ok {
			counts, countErr = node.CountPayments(ctx, now.Add(-(baselineDays+2)*24*time.Hour))
		}
		return nil
	})
	if err := group.Wait(); err != nil {
		return err
	}
	c.countTasks(entries, 0)
	tasks, notices := c.splitNotices(entries)
	page := &startView{Day: pc.formatDayAndTime(now), Tasks: mostUrgentRows(c.todoRows(pc, tasks, now)), Notices: mostUrgentRows(c.todoRows(pc, notices, now)), InboxLinkText: pc.allEntriesText(len(tasks))}
	if n := countExpiringHoldRequests(entries, now); n > 0 {
		page.TitleBadge = fmt.Sprintf("(%s) ", formatBadgeCount(n))
	}
	hours := newHourlyPaymentCounts(counts, now)
	unusualHours := hours.unusualHours()
	var worstHour unusualHour
	if len(unusualHours) > 0 && !unusualHours[0].isLowTraffic {
		worstHour = unusualHours[0]
	}
	summary, readAtMs := c.startLoadingStoppedPayments(now, worstHour)(briefWait) // waits up to briefWait
	if readAtMs == 0 {
		summary, page.IsLoading = &stoppedSummary{isComplete: true}, true
	}
	page.Error = pc.explainError(summary.err)
	if countErr != nil {
		page.Error = pc.explainError(countErr)
	} else {
		page.DaySummary = pc.newDaySummary(hours, unusualHours, summary)
	}
	if hours.oldestMs != 0 {
		page.Figures = hours.figures(pc.locale)
		stoppedChart, allChart := hours.charts(pc.locale, unusualHours)
		page.StoppedChart, page.TotalChart = stoppedChart.SVG(), allChart.SVG()
	}
	page.Figures = append(page.Figures, pc.allowedBeforeListingStat(entries))
	if !page.IsLoading && summary.err == nil {
		total := hours.sum(displayedHours, 0)
		missingReason := pc.missingAnswersReason(summary)
		if page.Figures = append(page.Figures, summary.figures(pc.locale, total.Deny, missingReason)...); hasMissingAnswers(summary.stoppedCount, total.Stopped()) {
			page.SampleCaveat = pc.translate("Based on only %s out of %s payments, because %s.", explain.FormatNumber(summary.stoppedCount), explain.FormatNumber(total.Stopped()), missingReason)
		}
	}
	pc.addStoppedPayments(page, summary, now)
	return pc.render(http.StatusOK, "start.html", "Today", "inbox", page)
}

// newDaySummary describes the unusual hours in the past day, each with its likely cause.
func (pc *pageContext) newDaySummary(hours *hourlyPaymentCounts, unusualHours []unusualHour, summary *stoppedSummary) *daySummary {
	result := &daySummary{Text: pc.translate("The last 24 hours were as usual.")}
	switch {
	case hours.oldestMs == 0:
		result.Text = pc.translate("No payments have been checked yet.")
	case !hours.hasBaseline():
		from := time.UnixMilli(hours.baselineReadyAt())
		result.Text = pc.translate("Starting on %s this page will show whether the last 24 hours were normal. The comparison requires a week of payment history.", from.Format(pc.translate("Monday, 2 January,")))
	}
	for _, hour := range unusualHours[:min(len(unusualHours), 3)] {
		text, usual := hour.describe(pc.locale)
		result.UnusualHours = append(result.UnusualHours, unusualHourRow{text, summary.describeDominantCause(pc.locale, hour.startMs), usual, pc.absoluteURL(hour.link())})
	}
	return result
}

// countPayees counts the distinct payees in the given inbox entries. There is one entry per
// listing, so a payee with several listings occurs in several entries.
func (pc *pageContext) countPayees(entries []*apiv1.InboxEntry) int {
	payees, payeeByListing := map[string]bool{}, map[string]string{}
	if len(entries) > 1 && pc.console.node.Profile().Role() != roleHub { // the hub's node has no alerts
		alerts, _, _, _ := pc.console.alerts.read(pc.Context(), pc.console.node) // on error, each listing counts as one payee
		for _, a := range alerts {
			if a.Token != nil {
				payeeByListing[a.Listing] = encodeSubject(&apiv1.Subject{Kind: a.Kind, Tokens: []*apiv1.AskedToken{a.Token}})
			}
		}
	}
	for _, e := range entries {
		payees[cmp.Or(payeeByListing[e.Listing], e.Listing, e.Id)] = true
	}
	return len(payees)
}

// allowedBeforeListingText summarizes inbox entries about payments that were allowed before their payee
// was listed. If all entries concern one payee, it describes the entry with the most payments.
func (pc *pageContext) allowedBeforeListingText(entries []*apiv1.InboxEntry) string {
	if n := pc.countPayees(entries); n > 1 {
		return pc.withCount(lookupEntryKind(entries[0].What).plural, n)
	}
	return pc.describeEntry(slices.MaxFunc(entries, func(a, b *apiv1.InboxEntry) int { return cmp.Compare(a.Payments, b.Payments) }))
}

// allowedBeforeListingStat counts the payments that were allowed before their payee was listed. The count
// is based on the open inbox entries.
func (pc *pageContext) allowedBeforeListingStat(entries []*apiv1.InboxEntry) stat {
	payments, lookBackEntries := 0, []*apiv1.InboxEntry{}
	for _, entry := range entries {
		if entry.What == "payments_passed" {
			payments, lookBackEntries = payments+int(entry.Payments), append(lookBackEntries, entry)
		}
	}
	payees := pc.countPayees(lookBackEntries)
	figure := stat{Label: pc.translate("Allowed before the payee was listed"), Number: explain.FormatNumber(payments), Note: pc.translate("nothing to review")}
	if payees > 0 {
		figure.Note, figure.Link = pc.withCount(phrase("%d payees to review"), payees), pc.absoluteURL("alerts")
	}
	return figure
}

// addStoppedPayments fills in the top reasons for stopped payments and the newest refusals.
func (pc *pageContext) addStoppedPayments(page *startView, summary *stoppedSummary, now time.Time) {
	sinceMs := now.Add(-displayedHours * time.Hour).UnixMilli()
	page.AllRefusalsURL = pc.absoluteURL(decisionsURL(sinceMs, 0, risk.Deny))
	for _, r := range summary.reasons[:min(len(summary.reasons), maxReasonRows)] {
		reasonBar := bar{Text: pc.reasonText(r.Reason), Number: explain.FormatNumber(r.count), Class: "main", Width: formatPercent(100 * float64(r.count) / float64(summary.reasons[0].count))}
		if r.Rule != "" {
			reasonBar.Link = pc.absoluteURL(pageURL("decisions", url.Values{"rule": {r.Rule}, "from": {time.UnixMilli(sinceMs).Format(time.RFC3339)}}))
		}
		page.Reasons = append(page.Reasons, reasonBar)
	}
	for _, decision := range summary.newestRefused {
		row := refusalRow{ID: decision.Id, Order: decision.Payment.GetTransactionId(), Reason: pc.reasonText(strictestReason(decision)), LatestOutcome: decision.LastFinding().GetResult(), AtMS: decision.AtMs}
		if row.Order == "" {
			row.Order = pc.translate("no order number")
		}
		if decision.Payment.GetAmount() != 0 {
			row.Amount = pc.formatMoney(decision.Payment.Amount, decision.Payment.Currency)
		}
		page.Refusals = append(page.Refusals, row)
	}
}

// formatDayAndTime formats t with its weekday, date and time.
func (l locale) formatDayAndTime(t time.Time) string {
	if l.chinese {
		return t.Format("1 月 2 日 ") + [...]string{"星期日", "星期一", "星期二", "星期三", "星期四", "星期五", "星期六"}[t.Weekday()] + t.Format(" 15:04")
	}
	return t.Format("Monday, 2 January, 15:04")
}

// formatBadgeCount formats n for a badge, capped at "99+".
func formatBadgeCount(n int) string {
	if n > 99 {
		return "99+"
	}
	return strconv.Itoa(n)
}

// ReloadSeconds returns the page's reload interval in seconds.
func (p *startView) ReloadSeconds() string {
	if p.IsLoading {
		return "1"
	}
	return strconv.Itoa(int(time.Minute / time.Second))
}
