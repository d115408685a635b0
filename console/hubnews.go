package console

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/risknet/risknet/explain"
	"github.com/risknet/risknet/risk"
)

// outageNews returns sentence fragments about nodes that are down now or were down at some point
// after since.
func (v *visit) outageNews(nodes []nodeView, since int64) (parts []newsPart) {
	add := func(format string, args ...any) {
		parts = append(parts, newsPart{Text: fmt.Sprintf(format, args...), Link: v.link("network")})
	}
	if down := downNodes(nodes); len(down) == 1 {
		add(v.either("%s does not answer", "节点 %s无应答"), v.formatNode(namedNode{Name: down[0].Name, Institution: down[0].Institution}))
	} else if len(down) > 1 {
		add(v.either("%s nodes do not answer", "%s 个节点无应答"), explain.FormatNumber(len(down)))
	}
	if recovered, lastDownMs := v.console.outages.recoveredSince(since, nodes); len(recovered) == 1 {
		add(v.either("%s did not answer at %s", "节点 %s在 %s 无应答"), v.formatNode(namedNode{Name: recovered[0].Name, Institution: recovered[0].Institution}), formatClock(lastDownMs))
	} else if len(recovered) > 1 {
		add(v.either("%s nodes did not answer for a time, the last one at %s", "%s 个节点一度无应答，最近一次在 %s"), explain.FormatNumber(len(recovered)), formatClock(lastDownMs))
	}
	return parts
}

// startReadingLastDay starts reading the ledger entries of the last 24 hours in the background.
func (c *Console) startReadingLastDay() func(time.Duration) (*newestEntries, int64) {
	return c.lastDayCache.refresh(newestMaxAge, c.tasks.running.Go, func() (*newestEntries, error) {
		ctx, cancel := context.WithTimeout(c.tasks.context, requestTimeout)
		defer cancel()
		return (&auditHandlers{Console: c}).readNewest(ctx, 0), nil
	})
}

// largeReportNews returns sentence fragments about unusually large reports.
func (v *visit) largeReportNews(lastDay *newestEntries) []newsPart {
	reporterNames, err := v.console.loadNames(v)
	if err != nil || !slices.ContainsFunc(lastDay.lines, isLargeReport) {
		return nil
	}
	return v.largeReports(lastDay, reporterNames)
}

// hubNews returns the headline of the hub's start page, which states whether the last 24 hours were
// normal. It returns nil if any input is missing or still loading. The headline also mentions
// institutions that have not "closed" yesterday, that is, have not reported its final payment
// figures.
func (v *visit) hubNews(page *todayView, yesterday *dayTotals, lastDay *newestEntries) *newsLine {
	now := v.now()
	since := now.Add(-24 * time.Hour).UnixMilli()
	if page.NodesAt == 0 { // no node status yet; it is slow to arrive when a node is down
		page.isLoading = page.isLoading || v.console.nodeStatus.isRefreshing()
		return nil
	}
	if lastDay == nil {
		page.isLoading = true
		return nil
	}
	if page.Since > since || page.CountedFromMS+page.CountedUntilMS != 0 || page.Problem != nil {
		return nil
	}
	entries, err := v.console.inboxEntries(v.Context(), false)
	if err != nil {
		return nil
	}
	categories, doubtfulCount, counts := &entryCounts{}, 0, v.console.todayCounter.waitForCounts(page.Since, 0)
	for _, events := range [][]ledgerEvent{counts.refused, counts.undone, counts.rules} {
		for _, e := range events {
			if e.atMs >= since {
				categories.add(e.params.Kind().String(), e.refusal != risk.Accepted)
			}
		}
	}
	for _, entry := range entries {
		if entry.What == "listings_doubted" && entry.AtMs >= since {
			doubtfulCount++
		}
	}
	outageParts, usualParts := v.outageNews(page.nodes, since), v.ruleNews(categories)
	if len(outageParts) == 0 { // the text says "now", because earlier outages may be unknown
		usualParts = slices.Insert(usualParts, 0, newsPart{Text: v.either("all nodes answer now", "目前所有节点均正常应答"), Link: v.link("network")})
	}
	unusualParts := slices.Concat(outageParts, v.largeReportNews(lastDay),
		v.countNews(doubtfulCount, phrase{"%d hints that new listings may be wrong", "%d 条提示称新增名单可能有误"}, "inbox?what=listings_doubted"), v.unusualNews(categories))
	if yesterday != nil && len(yesterday.institutions) > 0 {
		if missing := v.institutionsNotClosed(yesterday.institutions, page.nodes); len(missing) == 1 {
			usualParts = append(usualParts, newsPart{Text: fmt.Sprintf(v.either("%s has not closed yesterday yet", "%s尚未报送昨日交易"), v.spaceBeforeChinese(missing[0])), Link: v.link(yesterdaysMonthURL(now))})
		} else {
			usualParts = append(usualParts, v.countNews(len(missing), phrase{"%d institutions have not closed yesterday yet", "%d 家机构尚未报送昨日交易"}, yesterdaysMonthURL(now))...)
		}
	}
	return v.newNewsLine(v.either("The last 24 hours were as usual", "最近 24 小时运行正常"), v.either("Not as usual in the last 24 hours", "最近 24 小时有异常"), unusualParts, usualParts)
}
