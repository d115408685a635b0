package client

import (
	"cmp"
	"slices"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// UndoHints is information to show before the user confirms an undo. Older nodes provide none.
type UndoHints struct {
	// Imports are the imports and single reports in the range, oldest first.
	Imports []*ImportSummary
	// ImportsToUndoFirst are later imports that changed the same listings, newest first. Undo them
	// before undoing this range.
	ImportsToUndoFirst []*ImportSummary
	// RepeatedReports counts the reports that a later import repeated unchanged, most recently at
	// LastRepeatedAt. The undo reverts them anyway. If the other import was correct, run it again
	// afterwards.
	RepeatedReports int
	LastRepeatedAt  time.Time
	// Precision and PrecisionAfter are the reporter's share of correct reports, in thousandths,
	// before and after the undo. Both are zero if the share does not change.
	Precision, PrecisionAfter int
	// Silenced counts the reporter's listings that are in force after the undo, and would stop payments
	// with Precision but none with PrecisionAfter. For a long list it is estimated from a sample.
	Silenced int

	// laterRevisionIndexes holds one ledger index for each report that was revised after the range.
	// The index points to the latest revision.
	laterRevisionIndexes []uint64
}

// ImportSummary describes an import or a single report.
type ImportSummary struct {
	From, To       uint64 // ledger indexes, as in [UndoRange]
	At             time.Time
	ChangedReports int // a report with several changed listings counts once
	lastSentAt     time.Time
}

// importFinder is the part of [changeCollector] that groups changes into imports.
type importFinder struct {
	latestBySource       map[string]*ImportSummary // the latest import of each source
	allImports           []*ImportSummary
	current              *ImportSummary            // the import of the message being processed
	reportByListing      map[string]*changedReport // keyed by listing ID; omits the first listing of each case
	otherReporterInRange risk.ID                   // another institution with changes in the range
}

// assignToImport determines which import sent the command in message. A command that only lifts
// listings has no source, so it is attributed to the preceding import.
func (c *changeCollector) assignToImport(message *apiv1.ListChangesResponse) error {
	if message.Precision != message.PrecisionAfter {
		c.plan.Precision, c.plan.PrecisionAfter = int(message.Precision), int(message.PrecisionAfter)
	}
	if message.OtherReporter != "" {
		var err error
		if c.otherReporterInRange, err = risk.ParseID(message.OtherReporter); err != nil {
			return err
		}
	}
	if message.AtMs == 0 { // an older node, or the final message
		c.current = nil
		return nil
	}
	sentAt := time.UnixMilli(message.AtMs)
	summary := c.latestBySource[message.Source]
	if message.Source == "" && len(c.allImports) > 0 {
		summary = c.allImports[len(c.allImports)-1]
	}
	isAfterRange := c.plan.To != 0 && !c.isRangeOpenEnded && message.Leaf >= c.plan.To
	if summary == nil || sentAt.Sub(summary.lastSentAt) > risk.ImportPause || isAfterRange && summary.From < c.plan.To {
		summary = &ImportSummary{From: message.Leaf, At: sentAt}
		c.allImports = append(c.allImports, summary)
	}
	if c.latestBySource == nil {
		c.latestBySource = map[string]*ImportSummary{}
	}
	c.latestBySource[message.Source] = summary
	summary.To, summary.lastSentAt, c.current = message.Leaf+1, sentAt, summary
	return nil
}

// recordChange attributes a report's change to the current import.
func (c *changeCollector) recordChange(report *changedReport, change *apiv1.ListingChange) {
	if change.CaseId != "" && change.CaseId != change.Listing {
		if c.reportByListing == nil {
			c.reportByListing = map[string]*changedReport{}
		}
		c.reportByListing[change.Listing] = report
	}
	if c.current != nil && report.lastImport != c.current {
		report.lastImport = c.current
		c.current.ChangedReports++
	}
}

// recordIfRepeat saves the time at which a different import repeated a listing's content. It
// returns true for any change that is merely a repeat.
func (c *changeCollector) recordIfRepeat(change *apiv1.ListingChange) bool {
	if change.Change != risk.Unchanged.String() {
		return false
	}
	if report := cmp.Or(c.reports[change.Listing], c.reportByListing[change.Listing]); report != nil && c.current != nil && report.lastImport != c.current {
		report.repeatedBy = c.current
	}
	return true
}

func (p *UndoPlan) countRepeat(report *changedReport) {
	if report.repeatedBy == nil || report.repeatedBy.From < p.To { // a run within the range is undone too
		return
	}
	p.RepeatedReports++
	if report.repeatedBy.At.After(p.LastRepeatedAt) {
		p.LastRepeatedAt = report.repeatedBy.At
	}
}

// addImports fills in the plan's Imports and ImportsToUndoFirst.
func (c *changeCollector) addImports() {
	p := &c.plan
	for _, summary := range c.allImports {
		switch {
		case summary.ChangedReports > 0:
			p.Imports = append(p.Imports, summary)
		case slices.ContainsFunc(p.laterRevisionIndexes, func(index uint64) bool { return index >= summary.From && index < summary.To }):
			p.ImportsToUndoFirst = append(p.ImportsToUndoFirst, summary)
		}
	}
	slices.Reverse(p.ImportsToUndoFirst)
}
