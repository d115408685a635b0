package auditor

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/risknet/risknet/console/internal/ledgercount"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/jobs/audit"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/risk"
)

const (
	// entriesPerRead is the number of ledger entries read per request.
	entriesPerRead = ledgercount.LeavesPerBundle
	// maxNewestEntries limits how many recent entries are read in total.
	maxNewestEntries = 4 * entriesPerRead
	// NewestEntriesMaxAge is how long cached entries may be shown while fresh ones are loading.
	NewestEntriesMaxAge = time.Minute
)

// NewestEntries holds the ledger entries of the last 24 hours. If the auditor's last successful
// verification is older than that, it holds all entries since that verification.
type NewestEntries struct {
	size          uint64        // size of the ledger
	verifiedCount uint64        // entries covered by the last successful verification
	readAt        time.Time     // when the entries were read
	Lines         []*audit.Line // newest first
	isTruncated   bool          // reading stopped at maxNewestEntries
	readFailed    bool          // some entries could not be read
	// baseline holds older entries, used to detect unusually large reports.
	baseline []*audit.Line
}

func (h *Handlers) ledgerSize(ctx context.Context) (uint64, error) {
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
// listings are slow to read. If reading takes longer than BriefWait, it returns the
// cached entries, or nil if the cache is too old.
//
// The auditor's summary should not change each time the auditor verifies the ledger. It is
// therefore based on the last verification that is at least an hour old, if there is one.
func (h *Handlers) cachedNewestEntries(lastReport *verificationReport, size uint64) *NewestEntries {
	verifiedCount, _ := lastReport.lastVerifiedBeforeSession(wallclock.Now())
	verifiedCount = min(verifiedCount, size)
	isUsable := func(n *NewestEntries) bool {
		return n != nil && n.verifiedCount == verifiedCount && time.Since(n.readAt) < NewestEntriesMaxAge
	}
	newest := h.newestEntriesCache.Value()
	if !isUsable(newest) || newest.size != size {
		newest, _ = h.newestEntriesCache.Refresh(0, h.Tasks.Running.Go, func() (*NewestEntries, error) {
			ctx, cancel := context.WithTimeout(h.Tasks.Context, web.RequestTimeout)
			defer cancel()
			return h.ReadNewestEntries(ctx, verifiedCount), nil
		})(web.BriefWait)
	}
	if !isUsable(newest) {
		return nil
	}
	return newest
}

// ReadNewestEntries reads the newest ledger entries. verifiedCount is the number of entries already
// verified.
func (h *Handlers) ReadNewestEntries(ctx context.Context, verifiedCount uint64) *NewestEntries {
	newest := &NewestEntries{verifiedCount: verifiedCount, readAt: time.Now(), readFailed: true}
	ledger, err := h.openLedger()
	if err != nil {
		return newest
	}
	defer ledger.Close()
	checkpoint, err := ledger.Checkpoint(ctx)
	if err != nil {
		return newest
	}
	newest.size = checkpoint.Size
	newest.readFailed = false
	since := newest.readAt.Add(-24 * time.Hour)
	remainingSpan := audit.Span{Until: checkpoint.Size}
	for remainingSpan.Until > 0 {
		newest.isTruncated = len(newest.Lines) >= maxNewestEntries
		if newest.isTruncated {
			break
		}
		lines, older, err := ledger.ReadBackwards(ctx, checkpoint, remainingSpan, audit.Filter{}, entriesPerRead,
			entriesPerRead)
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
			newest.Lines = append(newest.Lines, lines[:end]...)
			newest.baseline = lines[end:]
			break
		}
		newest.Lines = append(newest.Lines, lines...)
	}
	newest.readBaseline(ctx, ledger, checkpoint, remainingSpan)
	return newest
}

// verificationTodo returns the auditor's next task, or nil if the ledger and all nodes are
// verified. It also returns nil if the last verification found problems, because the page already
// shows those at the top.
func verificationTodo(pc *web.Page, lastReport *verificationReport, size uint64) *web.Todo {
	task := &web.Todo{
		Kind:       pc.Translate("Ledger"),
		DueText:    pc.Translate("no deadline"),
		ButtonText: pc.Translate("Verify"),
	}
	if lastReport == nil {
		task.Text = pc.WithCount(web.Phrase("Verify the ledger for the first time: %d entries"), int(size))
		return task
	}
	unverifiedCount := lastReport.countUnverified(size)
	missing := lastReport.UnreadableNodes()
	switch {
	case !lastReport.Passed || !lastReport.hasNoProblems():
		return nil
	case unverifiedCount > 0:
		task.Text = pc.WithCount(web.Phrase("Verify %d new ledger entries"), int(unverifiedCount))
	case len(missing) > 0:
		task.Kind = pc.Translate("Node")
		task.Text = pc.Translate("Verify %s again: its copy of the ledger could not be read", formatNodes(pc.Locale, missing[:1]))
		if len(missing) > 1 {
			task.Text = pc.WithCount(web.Phrase("Verify %d nodes again: their copies of the ledger could not be read"), len(missing))
		}
	default:
		return nil
	}
	task.Details = []string{pc.Translate("last verification: %s",
		pc.FormatRelativeTime(time.UnixMilli(lastReport.EndedMS), pc.Now()))}
	return task
}

// ledgerHeadline returns a headline stating whether the newest entries look normal, or nil if they
// could not be read.
func ledgerHeadline(
	pc *web.Page, lastReport *verificationReport, newest *NewestEntries, reporterNames web.NamesByReporter,
) *web.Headline {
	if newest.readFailed {
		return nil
	}
	now := pc.Now()
	period := pc.Translate("in the last 24 hours")
	if newest.isTruncated {
		from := newest.Lines[len(newest.Lines)-1].At
		period = pc.Translate("{ledgerheadline}since %s", pc.FormatDay(from, now)+" "+from.Format("15:04"))
	} else if _, endedMS := lastReport.lastVerifiedBeforeSession(now); endedMS != 0 {
		endedAt := time.UnixMilli(endedMS)
		switch age := now.Sub(endedAt); {
		case age > 24*time.Hour:
			period = pc.Translate("since the last verification (%s)", pc.FormatRelativeTime(endedAt, now))
		case age >= auditSessionPeriod:
			period = pc.Translate("%s, including the time since the last verification (%s)", period, pc.FormatRelativeTime(endedAt, now))
		}
	}
	categories := &EntryCounts{}
	for _, line := range newest.Lines {
		categories.Add(line.Kind, line.Refusal != "")
	}
	usualParts := slices.Concat(RuleChangeParts(pc, categories),
		pc.PartForCount(categories.admissionChangeCount, web.Phrase("%d changes in admission status"), "ledger?kind=institutions"),
		pc.PartForCount(categories.other, web.Phrase("other entries: %d"), "ledger"))
	return pc.NewHeadline(pc.Translate("Ledger activity was normal %s", period),
		pc.Translate("Ledger activity was unusual %s", period),
		slices.Concat(DescribeLargeReports(pc, newest, reporterNames), UnusualEntryParts(pc, categories)), usualParts)
}

// EntryCounts counts ledger entries by category.
type EntryCounts struct {
	refused, undone, rollbacks                   int // these count as unusual
	ruleChangeCount, admissionChangeCount, other int
}

// Command kinds that change the active rules, and kinds used to admit an institution.
var (
	ruleChangeKinds = []string{
		risk.KindActivateRules.String(),
		risk.KindSetRulesStage.String(),
		risk.KindRestoreRules.String(),
		risk.KindSwitchRule.String(),
	}
	admissionKinds = []string{
		risk.KindRecordApplication.String(),
		risk.KindAdmit.String(),
		risk.KindChangeStage.String(),
	}
)

// Add counts an entry by the kind of its command.
func (n *EntryCounts) Add(kind string, refused bool) {
	switch {
	case refused:
		n.refused++
	case kind == risk.KindUndo.String():
		n.undone++
	case kind == risk.KindRollbackRules.String():
		n.rollbacks++
	case slices.Contains(ruleChangeKinds, kind):
		n.ruleChangeCount++
	case slices.Contains(admissionKinds, kind):
		n.admissionChangeCount++
	default:
		n.other++
	}
}

// UnusualEntryParts describes the entries that an auditor or the hub should review.
func UnusualEntryParts(pc *web.Page, n *EntryCounts) []web.HeadlinePart {
	return slices.Concat(
		pc.PartForCount(n.undone, web.Phrase("%d imports undone"), "ledger?kind="+risk.KindUndo.String()),
		pc.PartForCount(n.rollbacks, web.Phrase("%d rule set rollbacks"), "rules"),
		pc.PartForCount(n.refused, web.Phrase("%d commands rejected"), refusedEntriesURL))
}

// refusedEntriesURL is the URL of the list of refused commands.
const refusedEntriesURL = "ledger?result=refused"

func RuleChangeParts(pc *web.Page, n *EntryCounts) []web.HeadlinePart {
	return pc.PartForCount(n.ruleChangeCount, web.Phrase("the rules changed %d times"), "rules")
}

const (
	// minLargeReportSize is the minimum number of new listings in a large report. A report is a
	// command that submits listings. Only large reports are compared with earlier ones.
	minLargeReportSize = 50
	// maxComparedReports limits how many earlier reports are read for the comparison.
	maxComparedReports = 100
)

// createdListings returns the number of listings that a ledger entry created.
func createdListings(line *audit.Line) int {
	if line.Kind != risk.KindListings.String() {
		return 0
	}
	return line.Outcomes[risk.Created.String()] + line.Outcomes[risk.CreatedAdditional.String()]
}

func IsLargeReport(line *audit.Line) bool { return createdListings(line) >= minLargeReportSize }

// readBaseline loads the older reports that DescribeLargeReports compares against. It does nothing
// unless a recent report is large. remainingSpan is the part of the ledger not yet fetched.
func (n *NewestEntries) readBaseline(
	ctx context.Context, ledger Ledger, checkpoint *audit.SignedCheckpoint, remainingSpan audit.Span,
) {
	if !slices.ContainsFunc(n.Lines, IsLargeReport) || remainingSpan.Until == 0 {
		return
	}
	// An error is harmless; it only leaves fewer reports to compare against.
	if lines, _, err := ledger.ReadBackwards(ctx, checkpoint, remainingSpan,
		audit.Filter{Kind: risk.KindListings.String()}, maxComparedReports, maxNewestEntries); err == nil {
		n.baseline = append(n.baseline, lines...)
	}
}

// DescribeLargeReports describes each recent report that is more than twice as large as any earlier
// report by the same institution.
func DescribeLargeReports(pc *web.Page, newest *NewestEntries, reporterNames web.NamesByReporter) (parts []web.HeadlinePart) {
	lines := slices.Concat(newest.Lines, newest.baseline)
	for i, line := range newest.Lines {
		if !IsLargeReport(line) {
			continue
		}
		maxEarlier := 0
		count := createdListings(line)
		for _, earlierLine := range lines[i+1:] {
			if earlierLine.Author == line.Author {
				maxEarlier = max(maxEarlier, createdListings(earlierLine))
			}
		}
		if count <= 2*maxEarlier {
			continue
		}
		comparison := pc.Translate("usually at most %s", explain.FormatNumber(maxEarlier))
		if maxEarlier == 0 {
			comparison = pc.Translate("no earlier report for comparison")
		}
		text := pc.Translate("%s reported %s listings at once (%s)",
			pc.PadForChinese(reporterNames.DisplayName(line.Author.String())), explain.FormatNumber(count), comparison)
		parts = append(parts, web.HeadlinePart{Text: text, Link: pc.AbsoluteURL(fmt.Sprintf("ledger/%d", line.Leaf))})
	}
	if unnamedCount := len(parts) - web.MaxNamedInstitutions; unnamedCount > 0 {
		parts = append(parts[:web.MaxNamedInstitutions],
			pc.PartForCount(unnamedCount, web.Phrase("%d more large reports"), "ledger?kind="+risk.KindListings.String())...)
	}
	return parts
}
