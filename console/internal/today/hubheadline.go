package today

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/risknet/risknet/console/internal/auditor"
	"github.com/risknet/risknet/console/internal/ledgercount"
	"github.com/risknet/risknet/console/internal/network"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/risk"
)

// outageParts returns sentence fragments about nodes that are down now or were down at some point
// after since.
func (h *Handlers) outageParts(pc *web.Page, nodes []network.NodeView, since int64) (parts []web.HeadlinePart) {
	add := func(format string, args ...any) {
		parts = append(parts, web.HeadlinePart{Text: fmt.Sprintf(format, args...), Link: pc.AbsoluteURL("network")})
	}
	if down := network.DownNodes(nodes); len(down) == 1 {
		add(pc.Translate("%s is not responding"),
			auditor.FormatNode(pc.Locale, auditor.NodeIdentity{Name: down[0].Name, Institution: down[0].Institution}))
	} else if len(down) > 1 {
		add(pc.Translate("%s nodes are not responding"), explain.FormatNumber(len(down)))
	}
	if recovered, lastDownMs := h.network.Outages.RecoveredSince(since, nodes); len(recovered) == 1 {
		add(pc.Translate("%s did not respond at %s"),
			auditor.FormatNode(pc.Locale,
				auditor.NodeIdentity{Name: recovered[0].Name, Institution: recovered[0].Institution}),
			web.FormatTimeOfDay(lastDownMs))
	} else if len(recovered) > 1 {
		add(pc.Translate("%s nodes were temporarily unreachable, most recently at %s"),
			explain.FormatNumber(len(recovered)), web.FormatTimeOfDay(lastDownMs))
	}
	return parts
}

// startReadingLastDay starts reading the ledger entries of the last 24 hours in the background.
func (h *Handlers) startReadingLastDay() func(time.Duration) (*auditor.NewestEntries, int64) {
	return h.lastDayCache.Refresh(auditor.NewestEntriesMaxAge, h.Tasks.Running.Go, func() (*auditor.NewestEntries, error) {
		ctx, cancel := context.WithTimeout(h.Tasks.Context, web.RequestTimeout)
		defer cancel()
		return h.auditor.ReadNewestEntries(ctx, 0), nil
	})
}

// largeReportParts returns sentence fragments about unusually large reports.
func largeReportParts(pc *web.Page, lastDay *auditor.NewestEntries) []web.HeadlinePart {
	reporterNames, err := pc.Session.LoadNames(pc)
	if err != nil || !slices.ContainsFunc(lastDay.Lines, auditor.IsLargeReport) {
		return nil
	}
	return auditor.DescribeLargeReports(pc, lastDay, reporterNames)
}

// hubHeadline returns the headline of the hub's start page, which states whether the last 24 hours
// were normal. It returns nil if page or lastDay is incomplete, or if the inbox cannot be read.
// Once some institutions have submitted yesterday's payment figures, the headline also mentions
// those that have not.
func (h *Handlers) hubHeadline(
	pc *web.Page, page *todayView, yesterday *dayTotals, lastDay *auditor.NewestEntries,
) *web.Headline {
	now := pc.Now()
	since := now.Add(-24 * time.Hour).UnixMilli()
	if page.StatusAtMS == 0 { // still waiting for the node status, which is slow if a node is down
		page.isLoading = page.isLoading || h.network.NodeStatus.IsRefreshing()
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
	entries, err := h.InboxEntries(pc.Context(), false)
	if err != nil {
		return nil
	}
	entryKindCounts := &auditor.EntryCounts{}
	suspectImportCount := 0
	counts := h.todayEventCounter.WaitForCounts(page.SinceMS, 0)
	for _, events := range [][]ledgercount.Event{counts.Refused, counts.Undone, counts.Rules} {
		for _, e := range events {
			if e.AtMs >= since {
				entryKindCounts.Add(e.Params.Kind().String(), e.Refusal != risk.Accepted)
			}
		}
	}
	for _, entry := range entries {
		if entry.What == "listings_doubted" && entry.AtMs >= since {
			suspectImportCount++
		}
	}
	outageParts := h.outageParts(pc, page.nodes, since)
	usualParts := auditor.RuleChangeParts(pc, entryKindCounts)
	if len(outageParts) == 0 { // the console may have missed earlier outages, so describe only the present
		usualParts = slices.Insert(usualParts, 0, web.HeadlinePart{
			Text: pc.Translate("all nodes are responding now"),
			Link: pc.AbsoluteURL("network"),
		})
	}
	unusualParts := slices.Concat(outageParts, largeReportParts(pc, lastDay),
		pc.PartForCount(suspectImportCount, web.Phrase("%d alerts that new listings may be wrong"), "inbox?what=listings_doubted"),
		auditor.UnusualEntryParts(pc, entryKindCounts))
	if yesterday != nil && len(yesterday.institutions) > 0 {
		if missing := institutionsWithoutFigures(pc, yesterday.institutions, page.nodes); len(missing) == 1 {
			usualParts = append(usualParts, web.HeadlinePart{
				Text: pc.Translate("%s has not yet submitted the previous day's figures", pc.PadForChinese(missing[0])),
				Link: pc.AbsoluteURL(yesterdaysMonthURL(now)),
			})
		} else {
			usualParts = append(usualParts,
				pc.PartForCount(len(missing), web.Phrase("%d institutions have not yet submitted the previous day's figures"),
					yesterdaysMonthURL(now))...)
		}
	}
	usual := pc.Translate("The last 24 hours were normal")
	if page.Payments != nil { // the payments have a headline of their own
		usual = pc.Translate("The network had no unusual events in the last 24 hours")
	}
	return pc.NewHeadline(usual, pc.Translate("Unusual events in the last 24 hours"), unusualParts, usualParts)
}
