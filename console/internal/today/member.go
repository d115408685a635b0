package today

import (
	"context"
	"errors"
	"fmt"
	"html/template"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc/codes"

	"github.com/risknet/risknet/api/activity"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console/internal/columnchart"
	"github.com/risknet/risknet/console/internal/inbox"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/risk"
)

// inboxPage shows a member's start page. For the hub, or when the URL has a filter, it shows the
// list of entries instead.
func (h *Handlers) inboxPage(pc *web.Page) error {
	if query := pc.URL.Query(); h.Node.Profile().Role() != web.RoleHub && !query.Has("all") && !query.Has("what") {
		return h.startPage(pc)
	}
	return h.inbox.Show(pc, http.StatusOK, &inbox.View{})
}

// startView is the start page of a risk officer.
type startView struct {
	// TitleBadge is a prefix for the page title, such as "(3) ". The number counts the hold
	// requests that will expire soon.
	TitleBadge    string
	Day           string
	Tasks         []web.Todo // items that need action
	Notices       []web.Todo // items that need no action
	InboxLinkText string
	GivenCount    int // tasks that colleagues have given to the user
	Benefit       *benefitView
	Merchants     merchantsPanel
	Payments      *paymentsView
}

// paymentsView shows the institution's own payments of the last 24 hours, on either start page.
type paymentsView struct {
	DaySummary  *daySummary // nil if the node does not count payments
	Figures     []web.Stat  // at most four
	MoreFigures []web.Stat  // folded away, so none of them may call for action
	CountCaveat string      // shown if some hours have no final counts

	StoppedChart, TotalChart template.HTML // checks per hour
	Reasons                  []web.Bar
	SampleCaveat             string // shown if only some payments were read
	Refusals                 []refusalRow
	AllRefusalsURL           string
	IsLoading                bool           // stopped payments are still being read
	Error                    *web.ErrorView // why some numbers are missing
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

// startPage shows a member institution's start page. The hub uses todayPage instead.
func (h *Handlers) startPage(pc *web.Page) error {
	now := pc.Now()
	var entries []*apiv1.InboxEntry
	var counts checkCounts
	group, ctx := errgroup.WithContext(pc.Context())
	group.Go(func() (err error) {
		entries, err = h.InboxEntries(ctx, false)
		return err
	})
	group.Go(func() error {
		counts = h.readCheckCounts(ctx, now)
		return nil
	})
	if err := group.Wait(); h.isGuest(pc, err) {
		return pc.Render(http.StatusOK, "guest.html", "Today", "inbox", nil)
	} else if err != nil {
		return err
	}
	h.inbox.CountTasks(entries, 0)
	tasks, notices := h.inbox.SplitNotices(entries)
	page := &startView{
		Day:           pc.FormatDayAndTime(now),
		Tasks:         inbox.MostUrgentRows(h.inbox.TodoRows(pc, tasks, now)),
		Notices:       inbox.MostUrgentRows(h.inbox.TodoRows(pc, notices, now)),
		InboxLinkText: inbox.AllEntriesText(pc.Locale, len(tasks)),
		GivenCount:    h.inbox.CountGiven(entries),
	}
	if n := inbox.CountExpiringHoldRequests(entries, now); n > 0 {
		page.TitleBadge = fmt.Sprintf("(%s) ", web.FormatBadgeCount(n))
	}
	page.Payments = h.newPaymentsView(pc, counts, entries)
	page.Benefit = newBenefitView(pc, h.loadBenefit())
	page.Merchants = h.loadMerchantsPanel(pc)
	return pc.Render(http.StatusOK, "start.html", "Today", "inbox", page)
}

// isGuest reports whether the inbox was refused only because the node belongs to another institution.
func (h *Handlers) isGuest(pc *web.Page, inboxErr error) bool {
	if call, ok := errors.AsType[*client.CallError](inboxErr); !ok || call.Status.Code() != codes.PermissionDenied {
		return false
	}
	_, err := h.Node.RuleSets(pc.Context()) // any member may read them
	return err == nil
}

// checkCounts holds the hourly counts of the displayed hours and their baseline.
type checkCounts struct {
	*apiv1.CountPaymentsResponse
	err error // not fatal, because the page works without counts
}

func (h *Handlers) readCheckCounts(ctx context.Context, now time.Time) checkCounts {
	counts, err := h.Node.CountPayments(ctx, now.Add(-(baselineDays+2)*24*time.Hour))
	return checkCounts{counts, err}
}

func (h *Handlers) newPaymentsView(pc *web.Page, counts checkCounts, entries []*apiv1.InboxEntry) *paymentsView {
	now, page := pc.Now(), &paymentsView{}
	final := activity.FinalCounts(counts.CountPaymentsResponse)
	hours := newHourlyPaymentCounts(final.CountPaymentsResponse, now)
	unusualHours := hours.unusualHours()
	if final.IncompleteUntilMs != 0 {
		// Against a baseline without own rules, every hour with them would look unusual.
		unusualHours = newHourlyPaymentCounts(counts.CountPaymentsResponse, now).unusualHours()
		page.CountCaveat = pc.Format(final.Caveat(web.FormatTime))
	}
	var worstHour unusualHour
	if len(unusualHours) > 0 && !unusualHours[0].isLowTraffic {
		worstHour = unusualHours[0]
	}
	summary, readAtMs := h.startLoadingStoppedPayments(now, worstHour)(web.BriefWait) // waits up to BriefWait
	if readAtMs == 0 {
		summary = &stoppedSummary{isComplete: true}
		page.IsLoading = true
	}
	page.Error = pc.ExplainError(summary.err)
	if counts.err != nil {
		page.Error = pc.ExplainError(counts.err)
	} else {
		page.DaySummary = newDaySummary(pc, hours, unusualHours, summary)
	}
	if hours.oldestMs != 0 {
		page.Figures = hours.figures(pc.Locale)
		stoppedChart, allChart := hours.charts(pc.Locale, unusualHours)
		page.StoppedChart = stoppedChart.SVG()
		page.TotalChart = allChart.SVG()
	}
	page.Figures = append(page.Figures, h.allowedBeforeListingStat(pc, entries))
	if !page.IsLoading && summary.err == nil {
		total := hours.sum(displayedHours, 0)
		missingReason := missingAnswersReason(pc, summary)
		page.addPaymentFigures(pc.Locale, summary, total, missingReason)
		if hasMissingAnswers(summary.stoppedChecks, total.Stopped()) {
			page.SampleCaveat = pc.Translate("Based on only %s out of %s checks, because %s.",
				explain.FormatNumber(summary.stoppedChecks), explain.FormatNumber(total.Stopped()), missingReason)
		}
	}
	addStoppedPayments(pc, page, summary, now)
	return page
}

// stoppedTile is the position of the stopped checks among the figures of the hourly counts.
const stoppedTile = 1

// addPaymentFigures adds the figures that come from stored decisions.
func (p *paymentsView) addPaymentFigures(l web.Locale, summary *stoppedSummary, counted *apiv1.PaymentHour, missingReason string) {
	stopped, denied, falsePositives := summary.figures(l, counted, missingReason)
	if hasHourlyCounts := p.StoppedChart != ""; !hasHourlyCounts {
		p.Figures = append(p.Figures, stopped, denied, falsePositives)
		return
	}
	if summary.hasOwnRules && p.CountCaveat != "" { // the hourly counts could hide an own rule that stops too much
		p.Figures[stoppedTile], stopped = stopped, p.Figures[stoppedTile]
	}
	p.Figures = append(p.Figures, falsePositives)
	p.MoreFigures = []web.Stat{stopped, denied}
}

// newDaySummary describes the unusual hours in the past day, each with its likely cause.
func newDaySummary(pc *web.Page, hours *hourlyPaymentCounts, unusualHours []unusualHour, summary *stoppedSummary) *daySummary {
	result := &daySummary{Text: pc.Translate("The last 24 hours were normal.")}
	switch {
	case hours.oldestMs == 0:
		result.Text = pc.Translate("No payments have been checked yet.")
	case !hours.hasBaseline():
		from := time.UnixMilli(hours.baselineReadyAt())
		result.Text = pc.Translate("Starting on %s this page will show whether the last 24 hours were normal. The comparison requires a week of payment history.",
			from.Format(pc.Translate("Monday, 2 January,")))
	}
	for _, hour := range unusualHours[:min(len(unusualHours), 3)] {
		text, usual := hour.describe(pc.Locale)
		result.UnusualHours = append(result.UnusualHours, unusualHourRow{
			text,
			summary.describeDominantCause(pc.Locale, hour.startMs),
			usual,
			pc.AbsoluteURL(hour.link()),
		})
	}
	return result
}

// allowedBeforeListingStat counts the payments that were allowed before their payee was listed. The count
// is based on the open inbox entries.
func (h *Handlers) allowedBeforeListingStat(pc *web.Page, entries []*apiv1.InboxEntry) web.Stat {
	lookBackEntries := []*apiv1.InboxEntry{}
	for _, entry := range entries {
		if entry.What == "payments_passed" {
			lookBackEntries = append(lookBackEntries, entry)
		}
	}
	payees, payments := h.inbox.CountPassed(pc, lookBackEntries)
	figure := web.Stat{
		Label:  pc.Translate("Allowed before the payee was listed"),
		Number: explain.FormatNumber(payments),
		Note:   pc.Translate("nothing to review"),
	}
	if payees > 0 {
		figure.Note = pc.WithCount(web.Phrase("%d payees to review"), payees)
		figure.Link = pc.AbsoluteURL("alerts")
	}
	return figure
}

// addStoppedPayments fills in the top reasons for stopped payments and the newest refusals.
func addStoppedPayments(pc *web.Page, page *paymentsView, summary *stoppedSummary, now time.Time) {
	sinceMs := now.Add(-displayedHours * time.Hour).UnixMilli()
	page.AllRefusalsURL = pc.AbsoluteURL(decisionsURL(sinceMs, 0, risk.Deny))
	for _, r := range summary.reasons[:min(len(summary.reasons), maxReasonRows)] {
		reasonBar := web.Bar{
			Text:   groupText(pc.Locale, r.Reason),
			Number: explain.FormatNumber(r.count),
			Class:  "main",
			Width:  columnchart.FormatPercent(100 * float64(r.count) / float64(summary.reasons[0].count)),
		}
		if r.Rule != "" {
			reasonBar.Link = pc.AbsoluteURL(web.URL("decisions",
				url.Values{"rule": {r.Rule}, "from": {time.UnixMilli(sinceMs).Format(time.RFC3339)}}))
		}
		page.Reasons = append(page.Reasons, reasonBar)
	}
	for _, p := range summary.newestRefused {
		decision := p.Last().Source
		row := refusalRow{
			ID:            decision.Id,
			Order:         decision.Payment.GetTransactionId(),
			Reason:        reasonText(pc.Locale, strictestReason(decision)),
			LatestOutcome: p.Finding().Result.String(),
			AtMS:          decision.AtMs,
		}
		if row.Order == "" {
			row.Order = pc.Translate("no order number")
		}
		if p.Last().Amount != 0 {
			row.Amount = pc.FormatMoney(p.Last().Amount, p.First().Currency)
		}
		page.Refusals = append(page.Refusals, row)
	}
}

// ReloadSeconds returns the page's reload interval in seconds.
func (p *startView) ReloadSeconds() string {
	if p.Payments.IsLoading || p.Benefit.IsLoading || p.Merchants.IsLoading {
		return "1"
	}
	return strconv.Itoa(int(time.Minute / time.Second))
}
