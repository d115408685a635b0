package client

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"google.golang.org/grpc"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// A preview is an [UndoRun] whose commands a node applies to a copy of the state. So the preview and
// the undo share all code, at the client and at the node.

type previewStream = grpc.BidiStreamingClient[apiv1.PreviewUndoRequest, apiv1.PreviewUndoResponse]

// previewSender is a [Sender] that takes only [risk.Undo] commands, one at a time.
type previewSender struct {
	stream previewStream
	byHub  bool
}

func (s previewSender) Do(_ context.Context, params risk.Params, _ []risk.Item, _ []risk.Body) (*apiv1.Receipt, error) {
	undo, isUndo := params.(*risk.Undo)
	if !isUndo {
		return nil, errors.New("only an undo can be previewed")
	}
	request := &apiv1.PreviewUndoRequest{
		Reporter: undo.Reporter.String(),
		ByHub:    s.byHub,
		From:     undo.From,
		To:       undo.To,
		Abuse:    undo.IsAbuse,
	}
	for _, id := range undo.Listings {
		request.Listings = append(request.Listings, id.String())
	}
	if err := s.stream.Send(request); err != nil && !isEOF(err) { // after EOF, Recv returns the cause
		return nil, err
	}
	response, err := s.stream.Recv()
	return &apiv1.Receipt{Outcomes: response.GetOutcomes()}, err
}

// finishedPreview is the result of a preview.
type finishedPreview struct {
	run    *UndoRun
	totals *apiv1.PreviewUndoResponse
}

// previewUndo corrects the collector's plan by a preview. If the preview fails, the plan
// stays an estimate, because nothing may keep a wrong list in force.
func (c *Client) previewUndo(ctx context.Context, collector *changeCollector, r UndoRange) error {
	var preview *finishedPreview
	// The call has no deadline, because a preview takes about as long as its undo.
	_, err := c.attempt(ctx, !c.pinned, func(ctx context.Context, conn grpc.ClientConnInterface) (err error) {
		preview, err = runPreview(ctx, conn, &collector.plan, r)
		return err
	})
	if err == nil {
		collector.applyPreview(preview)
	}
	return ctx.Err()
}

func runPreview(
	ctx context.Context, conn grpc.ClientConnInterface, plan *UndoPlan, r UndoRange,
) (*finishedPreview, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stream, err := apiv1.NewRegistryClient(conn).PreviewUndo(ctx)
	if err != nil {
		return nil, err
	}
	run := &UndoRun{Sender: previewSender{stream, r.ByHub || r.IsAbuse}, InFlight: 1, unchanged: map[risk.ListingID]bool{}}
	if _, err := run.Undo(ctx, plan, r.IsAbuse); err != nil {
		return nil, err
	}
	if err := stream.CloseSend(); err != nil {
		return nil, err
	}
	totals, err := stream.Recv()
	return &finishedPreview{run, totals}, err
}

// applyPreview removes the reports from the plan that the undo would not change.
func (c *changeCollector) applyPreview(preview *finishedPreview) {
	p, totals := &c.plan, preview.totals
	p.IsEstimate = false
	p.Refusals = preview.run.result.Refusals
	p.Silenced = int(totals.Silenced)
	p.Precision, p.PrecisionAfter = 0, 0
	if totals.Precision != totals.PrecisionAfter {
		p.Precision = int(totals.Precision)
		p.PrecisionAfter = int(totals.PrecisionAfter)
	}
	isRefused := map[risk.ListingID]bool{}
	isUnchanged := preview.run.unchanged
	for _, refusal := range p.Refusals {
		isRefused[refusal.Listing] = true
	}
	hasExpired := map[risk.ListingID]bool{}
	codeOfSkipped := map[risk.ListingID]uint16{}
	for _, report := range c.reports {
		if !isRefused[report.id] && !isUnchanged[report.id] {
			continue
		}
		codeOfSkipped[report.id] = report.code
		hasExpired[report.id] = report.endedBy == "time"
		if report.id.Leaf >= p.From && report.isWithdrawn() {
			p.AlreadyWithdrawn--
		}
	}
	p.Refusals = slices.DeleteFunc(p.Refusals, func(refusal UndoRefusal) bool {
		isExpired := refusal.Reason == risk.Ended && hasExpired[refusal.Listing]
		if isExpired {
			p.UnchangedByReason["time"]++
		}
		return isExpired
	})
	withoutSkipped := func(ids []risk.ListingID, counts CodeCount) []risk.ListingID {
		return slices.DeleteFunc(ids, func(id risk.ListingID) bool {
			code, isSkipped := codeOfSkipped[id]
			if isSkipped && counts != nil {
				counts.subtract(code)
			}
			if isUnchanged[id] && counts != nil {
				p.AlreadyUndone++
			}
			return isSkipped
		})
	}
	p.toEnd = withoutSkipped(p.toEnd, p.NewListings)
	p.toRestore = withoutSkipped(p.toRestore, p.RevisedListings)
	p.toReinstate = withoutSkipped(p.toReinstate, p.LiftedListings)
	p.endedEarlier = withoutSkipped(p.endedEarlier, nil)
}

func (c CodeCount) subtract(code uint16) {
	c[code]--
	if c[code] == 0 {
		delete(c, code)
	}
}

// UndoHints is information to show before the user confirms an undo.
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
		c.plan.Precision = int(message.Precision)
		c.plan.PrecisionAfter = int(message.PrecisionAfter)
	}
	if message.OtherReporter != "" {
		var err error
		if c.otherReporterInRange, err = risk.ParseID(message.OtherReporter); err != nil {
			return err
		}
	}
	if message.AtMs == 0 { // the final message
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
	report := cmp.Or(c.reports[change.Listing], c.reportByListing[change.Listing])
	if report != nil && c.current != nil && report.lastImport != c.current {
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
		case slices.ContainsFunc(p.laterRevisionIndexes, func(index uint64) bool {
			return index >= summary.From && index < summary.To
		}):
			p.ImportsToUndoFirst = append(p.ImportsToUndoFirst, summary)
		}
	}
	slices.Reverse(p.ImportsToUndoFirst)
}
