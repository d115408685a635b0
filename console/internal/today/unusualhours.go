package today

import (
	"math"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/columnchart"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/risk"
)

const (
	// displayedHours is the number of hours on the start page, including the current one.
	displayedHours = 24
	// baselineDays is the number of previous days that form the baseline. No hour is flagged until
	// the node has that much history.
	baselineDays = 7
	// minExcessStopped is the minimum number of stopped checks above the baseline for an hour to
	// be flagged.
	minExcessStopped = 20
	// minUsualPayments is the minimum baseline for detecting low traffic. Hours that usually have
	// fewer checks are never flagged for low traffic.
	minUsualPayments = 100
)

const hourMillis, dayMillis = int64(time.Hour / time.Millisecond), int64(24 * time.Hour / time.Millisecond)

// hourlyPaymentCounts holds hourly check counts for the displayed hours and the baseline days.
type hourlyPaymentCounts struct {
	startMs  int64 // start of the first displayed hour
	oldestMs int64 // start of the oldest known hour; 0 if there is none
	hours    map[int64]*apiv1.PaymentHour
}

func newHourlyPaymentCounts(counts *apiv1.CountPaymentsResponse, now time.Time) *hourlyPaymentCounts {
	nowMs := now.UnixMilli()
	p := &hourlyPaymentCounts{
		startMs:  nowMs - nowMs%hourMillis - (displayedHours-1)*hourMillis,
		oldestMs: counts.GetSinceMs(),
		hours:    map[int64]*apiv1.PaymentHour{},
	}
	for _, h := range counts.GetHours() {
		p.hours[h.AtMs] = h
	}
	return p
}

// baselineReadyAt returns the time at which a full baseline becomes available, or zero if there are
// no checks.
func (p *hourlyPaymentCounts) baselineReadyAt() int64 {
	if p.oldestMs == 0 {
		return 0
	}
	return p.oldestMs + baselineDays*dayMillis
}

func (p *hourlyPaymentCounts) hasBaseline() bool {
	return p.oldestMs != 0 && p.baselineReadyAt() <= p.startMs+displayedHours*hourMillis
}

// sum adds up the check counts of consecutive hours. The range starts daysEarlier days before the
// first displayed hour.
func (p *hourlyPaymentCounts) sum(hours, daysEarlier int) *apiv1.PaymentHour {
	sum := &apiv1.PaymentHour{}
	for i := range hours {
		h := p.hours[p.startMs+int64(i)*hourMillis-int64(daysEarlier)*dayMillis]
		sum.Allow += h.GetAllow()
		sum.Observe += h.GetObserve()
		sum.StepUp += h.GetStepUp()
		sum.Limit += h.GetLimit()
		sum.DelaySettlement += h.GetDelaySettlement()
		sum.HoldFunds += h.GetHoldFunds()
		sum.Deny += h.GetDeny()
	}
	return sum
}

// unusualHour is an hour that deviates from the baseline.
type unusualHour struct {
	startMs       int64
	isLowTraffic  bool   // true: unusually few checks; false: unusually many stopped
	payments      uint64 // all checks if isLowTraffic, else stopped ones
	usualPayments uint64 // baseline minimum if isLowTraffic, else maximum
}

// unusualHours returns the unusual hours, worst first. Each hour is compared with the same time on
// the previous baselineDays days, and is unusual in two cases:
//
//   - Its stopped checks are more than double the baseline maximum. The maximum covers the same
//     hour and the two adjacent hours.
//   - Its total checks are less than half the baseline minimum for the same hour.
//
// Small numbers are ignored; see minExcessStopped and minUsualPayments. The second case does not
// apply to the current hour, which is incomplete.
func (p *hourlyPaymentCounts) unusualHours() (unusual []unusualHour) {
	if !p.hasBaseline() {
		return nil
	}
	for i := range int64(displayedHours) {
		startMs := p.startMs + i*hourMillis
		var mostStopped uint64
		fewestPayments := ^uint64(0)
		for day := range int64(baselineDays) {
			earlierHour := startMs - (day+1)*dayMillis
			fewestPayments = min(fewestPayments, p.hours[earlierHour].Payments())
			for nearHour := earlierHour - hourMillis; nearHour <= earlierHour+hourMillis; nearHour += hourMillis {
				mostStopped = max(mostStopped, p.hours[nearHour].Stopped())
			}
		}
		h := p.hours[startMs]
		if n := h.Stopped(); n > 2*mostStopped && n >= mostStopped+minExcessStopped {
			unusual = append(unusual, unusualHour{startMs: startMs, payments: n, usualPayments: mostStopped})
		} else if n := h.Payments(); i < displayedHours-1 && fewestPayments >= minUsualPayments && 2*n < fewestPayments {
			unusual = append(unusual, unusualHour{
				startMs:       startMs,
				isLowTraffic:  true,
				payments:      n,
				usualPayments: fewestPayments,
			})
		}
	}
	slices.SortStableFunc(unusual, func(a, b unusualHour) int { return int(b.deviation()) - int(a.deviation()) })
	return unusual
}

// deviation returns the distance from the baseline, in checks.
func (u *unusualHour) deviation() uint64 {
	if u.isLowTraffic {
		return u.usualPayments - u.payments
	}
	return u.payments - u.usualPayments
}

// describe returns descriptions of the hour's actual count and of its baseline.
func (u *unusualHour) describe(l web.Locale) (actual, baseline string) {
	timeOfDay := web.FormatTimeOfDay(u.startMs)
	n := explain.FormatNumber(u.payments)
	usual := explain.FormatNumber(u.usualPayments)
	if u.isLowTraffic {
		return l.Translate("Unusual activity at %s: only %s checks", timeOfDay, n),
			l.Translate("usually at least %s", usual)
	}
	return l.Translate("Unusual activity at %s: %s checks were stopped", timeOfDay, n),
		l.Translate("{unusualhours}usually at most %s", usual)
}

// link returns the URL of the hour's stopped checks.
func (u *unusualHour) link() string {
	return decisionsURL(u.startMs, u.startMs+hourMillis, risk.StepUp)
}

// decisionsURL returns the URL of the checks with the given advice or a stricter one. A zero toMs
// leaves the period open-ended.
func decisionsURL(fromMs, toMs int64, advice risk.Advice) string {
	query := url.Values{"from": {time.UnixMilli(fromMs).Format(time.RFC3339)}, "advice": {advice.String()}}
	if toMs != 0 {
		query.Set("to", time.UnixMilli(toMs).Format(time.RFC3339))
	}
	return web.URL("decisions", query)
}

// charts returns two hourly charts: stopped checks broken down by advice, and all checks.
func (p *hourlyPaymentCounts) charts(l web.Locale, unusual []unusualHour) (stopped, all *columnchart.Chart) {
	stopped = &columnchart.Chart{Height: 106, HasScale: true}
	all = &columnchart.Chart{Height: 32, AlignsWithScale: true, Label: l.Translate("All checks by hour")}
	busiestHour := p.startMs
	var mostStopped uint64
	for i := range int64(displayedHours) {
		startMs := p.startMs + i*hourMillis
		h := p.hours[startMs]
		hour := web.FormatTimeOfDay(startMs)
		limited := h.GetLimit() + h.GetDelaySettlement() + h.GetHoldFunds()
		hourColumn := columnchart.Column{
			Parts: columnchart.StoppedColumnParts(h.GetStepUp(), limited, h.GetDeny()),
			Tooltip: l.Translate("%s · sent for verification: %s · limited, delayed or held: %s · denied: %s", hour,
				explain.FormatNumber(h.GetStepUp()), explain.FormatNumber(limited), explain.FormatNumber(h.GetDeny())),
		}
		if i%6 == 0 {
			hourColumn.AxisLabel = hour
		}
		if len(unusual) > 0 && unusual[0].startMs == startMs && !unusual[0].isLowTraffic {
			hourColumn.Annotation = l.WithCount(web.Phrase("%d stopped"), int(unusual[0].payments))
		}
		stopped.Columns = append(stopped.Columns, hourColumn)
		all.Columns = append(all.Columns, columnchart.Column{
			Tooltip: hour + " · " + explain.FormatNumber(h.Payments()),
			Parts:   []columnchart.ColumnPart{{Class: "all", Count: h.Payments()}},
		})
		if n := h.Stopped(); n > mostStopped {
			busiestHour, mostStopped = startMs, n
		}
	}
	stopped.Label = l.Translate("Checks stopped in the last 24 hours, by advice")
	if mostStopped > 0 {
		stopped.Label = l.Translate("%s; the peak was between %s and %s", stopped.Label, web.FormatTimeOfDay(busiestHour),
			web.FormatTimeOfDay(busiestHour+hourMillis))
	}
	return stopped, all
}

// periodStartText formats the start of the displayed period. The period starts yesterday, except
// between 23:00 and midnight, when it starts at 00:00 today.
func periodStartText(l web.Locale, startMs int64) string {
	if web.FormatTimeOfDay(startMs) == "00:00" {
		return l.Translate("00:00 today")
	}
	return l.Translate("%s yesterday", web.FormatTimeOfDay(startMs))
}

// figures returns the totals of all checks and of stopped checks.
func (p *hourlyPaymentCounts) figures(l web.Locale) []web.Stat {
	total := p.sum(displayedHours, 0)
	checked := web.Stat{
		Label:  l.Translate("Checks since %s", periodStartText(l, p.startMs)),
		Number: explain.FormatNumber(total.Payments()),
	}
	// Both sums leave out the current, incomplete hour.
	weekAgo := p.sum(displayedHours-1, baselineDays)
	completeHours := p.sum(displayedHours-1, 0)
	if p.hasBaseline() && weekAgo.Payments() > 0 {
		change := 100 * (float64(completeHours.Payments())/float64(weekAgo.Payments()) - 1)
		checked.Note = l.Translate("%+.0f%% compared with a week ago", change)
		if math.Abs(change) < 0.5 {
			checked.Note = l.Translate("same as a week ago")
		}
	}
	var notes []string
	if total.Payments() > 0 {
		notes = append(notes, l.Translate("{share}%s%%", formatShare(stoppedShare(total))))
	}
	if lowestShare, highestShare, ok := p.usualShareRange(); ok {
		from := formatShare(lowestShare)
		to := formatShare(highestShare)
		usual := l.Translate("{share}usual: %s%%", to)
		if from != to {
			usual = l.Translate("{share}usual: %s to %s%%", from, to)
		}
		notes = append(notes, usual)
	}
	stopped := web.Stat{
		Label:  l.Translate("Checks stopped or sent for verification"),
		Number: explain.FormatNumber(total.Stopped()),
		Note:   strings.Join(notes, l.Translate(" · ")),
	}
	return []web.Stat{checked, stopped}
}

// usualShareRange returns the lowest and highest daily share of stopped checks in the baseline.
func (p *hourlyPaymentCounts) usualShareRange() (lowest, highest float64, ok bool) {
	if !p.hasBaseline() {
		return 0, 0, false
	}
	lowest = 1
	for day := range baselineDays {
		if total := p.sum(displayedHours, day+1); total.Payments() > 0 {
			lowest = min(lowest, stoppedShare(total))
			highest = max(highest, stoppedShare(total))
			ok = true
		}
	}
	return lowest, highest, ok
}

func stoppedShare(h *apiv1.PaymentHour) float64 { return float64(h.Stopped()) / float64(h.Payments()) }

// formatShare formats a fraction as a percentage with about two significant digits.
func formatShare(share float64) string {
	switch percent := 100 * share; {
	case percent >= 10:
		return strconv.FormatFloat(percent, 'f', 0, 64)
	case percent >= 1:
		return strconv.FormatFloat(percent, 'f', 1, 64)
	default:
		return strconv.FormatFloat(percent, 'f', 2, 64)
	}
}
