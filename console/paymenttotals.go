package console

import (
	"net/url"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/explain"
	"github.com/risknet/risknet/risk"
)

// stoppedTotals returns the number of payments stopped yesterday, this month and last month. It
// returns nil if the node does not count payments.
func (c *Console) stoppedTotals(pc *pageContext) (totals []stat) {
	node, ok := c.node.(countingNode)
	if !ok {
		return nil
	}
	now := pc.now()
	today := startOfDay(now)
	month := today.AddDate(0, 0, 1-today.Day())
	lastMonth := month.AddDate(0, -1, 0)
	counts, err := node.CountPayments(pc.Context(), lastMonth)
	if err != nil || counts.GetSinceMs() == 0 { // the page works without totals
		return nil
	}
	monthName := func(t time.Time) string { return t.Format(pc.translate("January")) }
	for _, period := range []struct {
		label    string
		from, to time.Time
	}{
		{pc.translate("Stopped or sent for verification yesterday"), today.AddDate(0, 0, -1), today},
		{pc.translate("In %s so far", monthName(month)), month, now},
		{pc.translate("In %s", monthName(lastMonth)), lastMonth, month},
	} {
		since := time.UnixMilli(counts.SinceMs)
		if !since.Before(period.to) {
			totals = append(totals, stat{Label: period.label, Number: "–", Note: pc.translate("not counted; counting began %s", pc.formatDay(since, now))})
			continue
		}
		stopped, refused, checked := sumCountsBetween(counts, period.from, period.to)
		total := stat{Label: period.label, Number: explain.FormatNumber(stopped), Note: pc.translate("including %s refused; %s payments checked in total", explain.FormatNumber(refused), explain.FormatNumber(checked))}
		if since.After(period.from) {
			total.Note += pc.translate(", counted since %s", pc.formatDay(since, now))
		}
		total.Link = pc.absoluteURL(pageURL("decisions", url.Values{"advice": {risk.StepUp.String()}, "from": {period.from.Format(time.RFC3339)}, "to": {period.to.Format(time.RFC3339)}}))
		totals = append(totals, total)
	}
	return totals
}

// sumCountsBetween sums the hourly counts in [from, to).
func sumCountsBetween(counts *apiv1.CountPaymentsResponse, from, to time.Time) (stopped, refused, checked uint64) {
	for _, h := range counts.GetHours() {
		if from.UnixMilli() <= h.AtMs && h.AtMs < to.UnixMilli() {
			stopped, refused, checked = stopped+h.Stopped(), refused+h.Deny, checked+h.Payments()
		}
	}
	return stopped, refused, checked
}
