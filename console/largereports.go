package console

import (
	"context"
	"fmt"
	"slices"

	"github.com/risknet/risknet/audit"
	"github.com/risknet/risknet/explain"
	"github.com/risknet/risknet/risk"
)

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

func isLargeReport(line *audit.Line) bool { return createdListings(line) >= minLargeReportSize }

// readBaseline loads the older reports that describeLargeReports compares against. It does nothing
// unless a recent report is large. remainingSpan is the part of the ledger not yet fetched.
func (n *newestEntries) readBaseline(ctx context.Context, ledger auditLedger, checkpoint *audit.SignedCheckpoint, remainingSpan audit.Span) {
	if !slices.ContainsFunc(n.lines, isLargeReport) || remainingSpan.Until == 0 {
		return
	}
	// An error is harmless; it only leaves fewer reports to compare against.
	if lines, _, err := ledger.ReadBackwards(ctx, checkpoint, remainingSpan, audit.Filter{Kind: risk.KindListings.String()}, maxComparedReports, maxNewestEntries); err == nil {
		n.baseline = append(n.baseline, lines...)
	}
}

// describeLargeReports describes each recent report that is more than twice as large as any earlier
// report by the same institution.
func (pc *pageContext) describeLargeReports(newest *newestEntries, reporterNames namesByReporter) (parts []headlinePart) {
	lines := slices.Concat(newest.lines, newest.baseline)
	for i, line := range newest.lines {
		if !isLargeReport(line) {
			continue
		}
		maxEarlier, count := 0, createdListings(line)
		for _, earlierLine := range lines[i+1:] {
			if earlierLine.Author == line.Author {
				maxEarlier = max(maxEarlier, createdListings(earlierLine))
			}
		}
		if count <= 2*maxEarlier {
			continue
		}
		comparison := pc.translate("usually at most %s", explain.FormatNumber(maxEarlier))
		if maxEarlier == 0 {
			comparison = pc.translate("no earlier report for comparison")
		}
		text := pc.translate("%s entered %s listings at once (%s)", pc.padForChinese(reporterNames.displayName(line.Author.String())), explain.FormatNumber(count), comparison)
		parts = append(parts, headlinePart{Text: text, Link: pc.absoluteURL(fmt.Sprintf("ledger/%d", line.Leaf))})
	}
	if unnamedCount := len(parts) - maxNamedInstitutions; unnamedCount > 0 {
		parts = append(parts[:maxNamedInstitutions], pc.partForCount(unnamedCount, phrase("%d more large reports"), "ledger?kind="+risk.KindListings.String())...)
	}
	return parts
}
