package console

import (
	"context"
	"slices"
	"time"

	"github.com/risknet/risknet/audit"
	"github.com/risknet/risknet/internal/wallclock"
)

const (
	// entriesPerRead is the number of ledger entries read per request.
	entriesPerRead = leavesPerBundle
	// maxNewestEntries limits how many recent entries are read in total.
	maxNewestEntries = 4 * entriesPerRead
	// newestEntriesMaxAge is how long cached entries may be shown while fresh ones are loading.
	newestEntriesMaxAge = time.Minute
)

// newestEntries holds the ledger entries of the last 24 hours. If the auditor's last successful
// verification is older than that, it holds all entries since that verification.
type newestEntries struct {
	size          uint64        // size of the ledger
	verifiedCount uint64        // entries covered by the last successful verification
	readAt        time.Time     // when the entries were read
	lines         []*audit.Line // newest first
	isTruncated   bool          // reading stopped at maxNewestEntries
	readFailed    bool          // some entries could not be read
	// baseline holds older entries, used to detect unusually large reports.
	baseline []*audit.Line
}

func (h *auditHandlers) ledgerSize(ctx context.Context) (uint64, error) {
	ledger, err := h.openLedger()
	if err != nil {
		return 0, err
	}
	defer ledger.Close()
	checkpoint, err := ledger.Checkpoint(ctx)
	if err != nil {
		return 0, err
	}
	return checkpoint.Size, nil
}

// cachedNewestEntries returns the newest entries of a ledger of the given size. Entries with many
// listings are slow to read. If reading takes longer than briefWait, it returns the
// cached entries, or nil if the cache is too old.
//
// The auditor's summary should not change each time the auditor verifies the ledger. It is
// therefore based on the last verification that is at least an hour old, if there is one.
func (h *auditHandlers) cachedNewestEntries(lastReport *verificationReport, size uint64) *newestEntries {
	verifiedCount, _ := lastReport.lastVerifiedBeforeSession(wallclock.Now())
	verifiedCount = min(verifiedCount, size)
	isUsable := func(n *newestEntries) bool {
		return n != nil && n.verifiedCount == verifiedCount && time.Since(n.readAt) < newestEntriesMaxAge
	}
	newest := h.newestEntriesCache.value()
	if !isUsable(newest) || newest.size != size {
		newest, _ = h.newestEntriesCache.refresh(0, h.tasks.running.Go, func() (*newestEntries, error) {
			ctx, cancel := context.WithTimeout(h.tasks.context, requestTimeout)
			defer cancel()
			return h.readNewestEntries(ctx, verifiedCount), nil
		})(briefWait)
	}
	if !isUsable(newest) {
		return nil
	}
	return newest
}

// readNewestEntries reads the newest ledger entries. verifiedCount is the number of entries already
// verified.
func (c *Console) readNewestEntries(ctx context.Context, verifiedCount uint64) *newestEntries {
	newest := &newestEntries{verifiedCount: verifiedCount, readAt: time.Now(), readFailed: true}
	ledger, err := c.openLedger()
	if err != nil {
		return newest
	}
	defer ledger.Close()
	checkpoint, err := ledger.Checkpoint(ctx)
	if err != nil {
		return newest
	}
	newest.size, newest.readFailed = checkpoint.Size, false
	since, remainingSpan := newest.readAt.Add(-24*time.Hour), audit.Span{Until: checkpoint.Size}
	for remainingSpan.Until > 0 {
		if newest.isTruncated = len(newest.lines) >= maxNewestEntries; newest.isTruncated {
			break
		}
		lines, older, err := ledger.ReadBackwards(ctx, checkpoint, remainingSpan, audit.Filter{}, entriesPerRead, entriesPerRead)
		if err != nil { // the rest of the page still works
			newest.readFailed = true
			break
		}
		// Stop at the first entry that is both verified and older than 24 hours. If nothing is
		// verified, the age alone decides.
		end := slices.IndexFunc(lines, func(line *audit.Line) bool {
			return (line.Leaf < verifiedCount || verifiedCount == 0) && line.At.Before(since)
		})
		remainingSpan = older
		if end >= 0 {
			newest.lines, newest.baseline = append(newest.lines, lines[:end]...), lines[end:]
			break
		}
		newest.lines = append(newest.lines, lines...)
	}
	newest.readBaseline(ctx, ledger, checkpoint, remainingSpan)
	return newest
}

// verificationTodo returns the auditor's next task, or nil if the ledger and all nodes are
// verified. It also returns nil if the last verification found problems, because the page already
// shows those at the top.
func (pc *pageContext) verificationTodo(lastReport *verificationReport, size uint64) *todo {
	task := &todo{Kind: pc.translate("Ledger"), DueText: pc.translate("no deadline"), ButtonText: pc.translate("Verify")}
	if lastReport == nil {
		task.Text = pc.withCount(phrase("Verify the ledger for the first time: %d entries"), int(size))
		return task
	}
	unverifiedCount, missing := lastReport.countUnverified(size), lastReport.UnreadableNodes()
	switch {
	case !lastReport.Passed || !lastReport.hasNoProblems():
		return nil
	case unverifiedCount > 0:
		task.Text = pc.withCount(phrase("Verify %d new entries in the ledger"), int(unverifiedCount))
	case len(missing) > 0:
		task.Kind, task.Text = pc.translate("Node"), pc.translate("Verify %s again: its copy of the ledger could not be read", pc.formatNodes(missing[:1]))
		if len(missing) > 1 {
			task.Text = pc.withCount(phrase("Verify %d nodes again: their copies of the ledger could not be read"), len(missing))
		}
	default:
		return nil
	}
	task.Details = []string{pc.translate("last verification: %s", pc.formatRelativeTime(time.UnixMilli(lastReport.EndedMS), pc.now()))}
	return task
}

// ledgerHeadline returns a headline stating whether the newest entries look normal, or nil if they
// could not be read.
func (pc *pageContext) ledgerHeadline(lastReport *verificationReport, newest *newestEntries, reporterNames namesByReporter) *headline {
	if newest.readFailed {
		return nil
	}
	now := pc.now()
	period := pc.translate("in the last 24 hours")
	if newest.isTruncated {
		from := newest.lines[len(newest.lines)-1].At
		period = pc.translate("{ledgerheadline}since %s", pc.formatDay(from, now)+" "+from.Format("15:04"))
	} else if _, endedMS := lastReport.lastVerifiedBeforeSession(now); endedMS != 0 {
		endedAt := time.UnixMilli(endedMS)
		switch age := now.Sub(endedAt); {
		case age > 24*time.Hour:
			period = pc.translate("since the last verification (%s)", pc.formatRelativeTime(endedAt, now))
		case age >= auditSessionPeriod:
			period += pc.translate(", including the time since the last verification (%s)", pc.formatRelativeTime(endedAt, now))
		}
	}
	categories := &entryCounts{}
	for _, line := range newest.lines {
		categories.add(line.Kind, line.Refusal != "")
	}
	usualParts := slices.Concat(pc.ruleChangeParts(categories),
		pc.partForCount(categories.admissionChangeCount, phrase("%d changes in admission status"), "ledger?kind=institutions"),
		pc.partForCount(categories.other, phrase("other entries: %d"), "ledger"))
	return pc.newHeadline(pc.translate("Ledger activity was normal %s", period),
		pc.translate("Ledger activity was unusual %s", period), slices.Concat(pc.describeLargeReports(newest, reporterNames), pc.unusualEntryParts(categories)), usualParts)
}
