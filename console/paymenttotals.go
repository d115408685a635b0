package console

import (
	"fmt"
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
	monthName := func(t time.Time) string { return t.Format(pc.localize("January", "1 月")) }
	for _, period := range []struct {
		label    string
		from, to time.Time
	}{
		{pc.localize("Stopped or sent for verification yesterday", "昨日拦截或核身"), today.AddDate(0, 0, -1), today},
		{fmt.Sprintf(pc.localize("In %s so far", "%s截至目前"), monthName(month)), month, now},
		{fmt.Sprintf(pc.localize("In %s", "%s"), monthName(lastMonth)), lastMonth, month},
	} {
		since := time.UnixMilli(counts.SinceMs)
		if !since.Before(period.to) {
			totals = append(totals, stat{Label: period.label, Number: "–", Note: fmt.Sprintf(pc.localize("not counted; counting began %s", "未统计，自 %s起才有统计"), pc.formatDay(since, now))})
			continue
		}
		stopped, refused, checked := sumCountsBetween(counts, period.from, period.to)
		total := stat{Label: period.label, Number: explain.FormatNumber(stopped), Note: fmt.Sprintf(pc.localize("including %s refused; %s payments checked in total", "其中拒绝 %s 笔；共查询 %s 笔"), explain.FormatNumber(refused), explain.FormatNumber(checked))}
		if since.After(period.from) {
			total.Note += fmt.Sprintf(pc.localize(", counted since %s", "，自 %s起统计"), pc.formatDay(since, now))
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
