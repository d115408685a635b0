package console

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/risknet/risknet/explain"
	"github.com/risknet/risknet/risk"
)

// outageParts returns sentence fragments about nodes that are down now or were down at some point
// after since.
func (pc *pageContext) outageParts(nodes []nodeView, since int64) (parts []headlinePart) {
	add := func(format string, args ...any) {
		parts = append(parts, headlinePart{Text: fmt.Sprintf(format, args...), Link: pc.absoluteURL("network")})
	}
	if down := downNodes(nodes); len(down) == 1 {
		add(pc.translate("%s does not answer"), pc.formatNode(nodeIdentity{Name: down[0].Name, Institution: down[0].Institution}))
	} else if len(down) > 1 {
		add(pc.translate("%s nodes are not answering"), explain.FormatNumber(len(down)))
	}
	if recovered, lastDownMs := pc.console.outages.recoveredSince(since, nodes); len(recovered) == 1 {
		add(pc.translate("%s did not answer at %s"), pc.formatNode(nodeIdentity{Name: recovered[0].Name, Institution: recovered[0].Institution}), formatTimeOfDay(lastDownMs))
	} else if len(recovered) > 1 {
		add(pc.translate("%s nodes were temporarily unreachable, most recently at %s"), explain.FormatNumber(len(recovered)), formatTimeOfDay(lastDownMs))
	}
	return parts
}

// startReadingLastDay starts reading the ledger entries of the last 24 hours in the background.
func (c *Console) startReadingLastDay() func(time.Duration) (*newestEntries, int64) {
	return c.lastDayCache.refresh(newestEntriesMaxAge, c.tasks.running.Go, func() (*newestEntries, error) {
		ctx, cancel := context.WithTimeout(c.tasks.context, requestTimeout)
		defer cancel()
		return c.readNewestEntries(ctx, 0), nil
	})
}

// largeReportParts returns sentence fragments about unusually large reports.
func (pc *pageContext) largeReportParts(lastDay *newestEntries) []headlinePart {
	reporterNames, err := pc.console.loadNames(pc)
	if err != nil || !slices.ContainsFunc(lastDay.lines, isLargeReport) {
		return nil
	}
	return pc.describeLargeReports(lastDay, reporterNames)
}

// hubHeadline returns the headline of the hub's start page, which states whether the last 24 hours
// were normal. It returns nil if page or lastDay is incomplete, or if the inbox cannot be read.
// Once some institutions have submitted yesterday's payment figures, the headline also mentions
// those that have not.
func (pc *pageContext) hubHeadline(page *todayView, yesterday *dayTotals, lastDay *newestEntries) *headline {
	now := pc.now()
	since := now.Add(-24 * time.Hour).UnixMilli()
	if page.StatusAtMS == 0 { // still waiting for the node status, which is slow if a node is down
		page.isLoading = page.isLoading || pc.console.nodeStatus.isRefreshing()
		return nil
	}
	if lastDay == nil {
		page.isLoading = true
		return nil
	}
	// The counts must cover the full 24 hours. CountedFromMS and CountedUntilMS are both zero once
	// counting has finished.
	if page.SinceMS > since || page.CountedFromMS+page.CountedUntilMS != 0 || page.Error != nil {
		return nil
	}
	entries, err := pc.console.inboxEntries(pc.Context(), false)
	if err != nil {
		return nil
	}
	entryKindCounts, suspectImportCount, counts := &entryCounts{}, 0, pc.console.todayEventCounter.waitForCounts(page.SinceMS, 0)
	for _, events := range [][]ledgerEvent{counts.refused, counts.undone, counts.rules} {
		for _, e := range events {
			if e.atMs >= since {
				entryKindCounts.add(e.params.Kind().String(), e.refusal != risk.Accepted)
			}
		}
	}
	for _, entry := range entries {
		if entry.What == "listings_doubted" && entry.AtMs >= since {
			suspectImportCount++
		}
	}
	outageParts, usualParts := pc.outageParts(page.nodes, since), pc.ruleChangeParts(entryKindCounts)
	if len(outageParts) == 0 { // the console may have missed earlier outages, so describe only the present
		usualParts = slices.Insert(usualParts, 0, headlinePart{Text: pc.translate("all nodes are answering now"), Link: pc.absoluteURL("network")})
	}
	unusualParts := slices.Concat(outageParts, pc.largeReportParts(lastDay),
		pc.partForCount(suspectImportCount, phrase("%d hints that new listings may be wrong"), "inbox?what=listings_doubted"), pc.unusualEntryParts(entryKindCounts))
	if yesterday != nil && len(yesterday.institutions) > 0 {
		if missing := pc.institutionsWithoutFigures(yesterday.institutions, page.nodes); len(missing) == 1 {
			usualParts = append(usualParts, headlinePart{Text: pc.translate("%s has not yet submitted the previous day's figures", pc.padForChinese(missing[0])), Link: pc.absoluteURL(yesterdaysMonthURL(now))})
		} else {
			usualParts = append(usualParts, pc.partForCount(len(missing), phrase("%d institutions have not yet submitted the previous day's figures"), yesterdaysMonthURL(now))...)
		}
	}
	return pc.newHeadline(pc.translate("The last 24 hours were normal"), pc.translate("Unusual events in the last 24 hours"), unusualParts, usualParts)
}
