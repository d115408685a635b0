package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"

	"github.com/risknet/risknet/api/rpcerror"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/loop"
	"github.com/risknet/risknet/risk"
)

// UndoRange selects which of a reporter's changes to undo.
type UndoRange struct {
	Reporter risk.ID
	// From and To are the half-open range of ledger indexes. If To is zero, the range extends to
	// the end of the ledger.
	From, To uint64
	// Since, if set, overrides From and To. It selects all changes made at or after that time,
	// regardless of their source.
	Since time.Time
	// AllSources includes the changes from all of the reporter's sources (imported lists). By
	// default only the source of the first change is included, so that an undo leaves concurrent
	// imports alone.
	AllSources bool
	// ByHub and IsAbuse say how the undo will be sent; see [UndoRun.Undo]. The preview depends on them.
	ByHub, IsAbuse bool
	// SkipsPreview saves the time for the preview, which [UndoRun.Suspend] does not need.
	SkipsPreview bool
}

// UndoPlan describes the changes that an undo will make. All counts are of reports, so a report
// with several identifiers counts once.
type UndoPlan struct {
	Reporter risk.ID
	From, To uint64 // ledger indexes, as in [UndoRange]

	NewListings     CodeCount // will be ended
	RevisedListings CodeCount // will revert to their earlier content
	LiftedListings  CodeCount // will be reinstated
	// AlreadyWithdrawn counts the reports in NewListings that the reporter has already ended. The
	// undo still marks them as undone, like the other reports in the range.
	AlreadyWithdrawn int
	AlreadyUndone    int
	// Conceded holds the reports in NewListings that have an open complaint. Ending them concedes it.
	Conceded []risk.ListingID
	// UnchangedByReason counts the reports that the undo leaves alone. The keys are:
	//
	//   - "hub", "complaint", "reporter", "time": who or what already ended the listing
	//   - "changed": the reporter changed the listing again later
	//   - "source": the listing belongs to another source
	//   - "extended": the range only extended the listing, and did not save its dates
	UnchangedByReason map[string]int
	// Refusals holds the reports that the network would refuse to undo. The counts above exclude them.
	Refusals []UndoRefusal
	// IsEstimate is set if no node has previewed the undo. It may then do less than the plan says.
	IsEstimate bool
	UndoHints

	toEnd, toRestore, toReinstate []risk.ListingID
	isRotating                    bool             // two token keys are in use, so the range may have moved listings
	endedEarlier                  []risk.ListingID // ended by an earlier undo
	inForce                       []risk.ListingID // current reports that were created or revised in the range
	suspended                     []risk.ListingID // reports that were suspended with this range
	suspendedOtherwise            int
	// changed is the part of the range from its first to its last change. It identifies the range's
	// suspension, however the range was written.
	changed risk.LeafRange
}

// CodeCount counts listings by their risk code.
type CodeCount map[uint16]int

// Total returns the sum over all codes.
func (c CodeCount) Total() (n int) {
	for _, count := range c {
		n += count
	}
	return n
}

// NothingChangedError means that the reporter changed no listings in the range.
type NothingChangedError struct {
	UndoRange
	OtherReporter risk.ID // another reporter with changes in the range, if any
}

// Error describes the range. The messages call From and To ledger sizes, because they equal the
// size of the ledger before and after the changes.
func (e *NothingChangedError) Error() string { return e.message().Error() }

// ProblemField returns the field that the error is about. It is for this module's use.
func (e *NothingChangedError) ProblemField() string { return problem.FieldOf(e.message()) }

// Chinese is like Error, but in Chinese.
func (e *NothingChangedError) Chinese() string { return problem.Chinese(e.message()) }

// ProblemParts returns the field and the remedies. It is for this module's use.
func (e *NothingChangedError) ProblemParts() problem.Parts { return problem.PartsOf(e.message()) }

func (e *NothingChangedError) message() error {
	if e.Since.IsZero() && !e.OtherReporter.IsZero() {
		return problem.Errorf("range: the changes between the ledger sizes %d and %d belong to another institution, with the reporter id %s; %s", e.From, e.To, e.OtherReporter,
			problem.Remedy("that institution can undo them, or the hub can do so with --reporter %s",
				"that institution can undo them, or the hub can do so for reporter %s", e.OtherReporter))
	}
	if !e.Since.IsZero() {
		return problem.Errorf("since: reporter %s has not changed any listings since %s; %s", e.Reporter, e.Since.Format(time.DateTime+" -07:00"),
			problem.Remedy("see risknet list find --changed-since", "choose an earlier time"))
	}
	return problem.Errorf("range: reporter %s did not change any listings between ledger sizes %d and %d; %s", e.Reporter, e.From, e.To,
		problem.Remedy("use the range printed by risknet list import, or use --since",
			"check that this is the range of the import"))
}

// maxPlanTries limits how often PlanUndo restarts after a node fails mid-stream.
const maxPlanTries = 10

// PlanUndo fetches the reporter's changes in the range, and lets a node preview their undo. If
// progress is not nil, it is called with the number of reports found so far.
func (c *Client) PlanUndo(ctx context.Context, r UndoRange, progress func(count int)) (*UndoPlan, error) {
	if err := c.requireWritable(ctx); err != nil {
		return nil, err
	}
	collector, err := c.collectChanges(ctx, r, progress)
	if err != nil {
		return nil, err
	}
	plan := collector.makePlan()
	if len(plan.toEnd) > 0 && len(plan.toReinstate) > 0 {
		network, err := c.Network(ctx)
		if err != nil {
			return nil, err
		}
		plan.isRotating = len(network.Epochs) > 1
	}
	if r.SkipsPreview {
		return plan, nil
	}
	return plan, c.previewUndo(ctx, collector, r)
}

func (c *Client) collectChanges(ctx context.Context, r UndoRange, progress func(count int)) (*changeCollector, error) {
	// A later import may have repeated a listing without changing it. Again asks for those repeats.
	request := &apiv1.ListChangesRequest{
		Reporter:  r.Reporter.String(),
		From:      r.From,
		To:        r.To,
		OneSource: !r.AllSources && r.Since.IsZero(),
		Again:     true,
	}
	if !r.Since.IsZero() {
		request.SinceMs = r.Since.UnixMilli()
	}
	outageStart := time.Time{} // start of the current outage
	for wait, tries := minRetryPause, 1; ; wait, tries = nextWait(wait), tries+1 {
		collector := newChangeCollector(r)
		address, err := c.attempt(ctx, !c.pinned, func(ctx context.Context, conn grpc.ClientConnInterface) error {
			stream, err := apiv1.NewRegistryClient(conn).ListChanges(ctx, request)
			if err != nil {
				return err
			}
			showProgress := func() {
				if progress != nil {
					progress(len(collector.reports))
				}
			}
			defer showProgress() // also for an empty stream
			return loop.Receive(stream, func(message *apiv1.ListChangesResponse) error {
				err := collector.add(message)
				showProgress()
				return err
			})
		})
		if len(collector.reports) > 0 || outageStart.IsZero() {
			outageStart = time.Now()
		}
		switch {
		case err == nil && len(collector.reports) == 0 && collector.plan.UnchangedByReason["extended"] == 0:
			return nil, &NothingChangedError{UndoRange: r, OtherReporter: collector.otherReporterInRange}
		case err == nil:
			return collector, nil
		case retryable(err) && tries < maxPlanTries && time.Since(outageStart) < retryTimeout && loop.Pause(ctx, wait): // start over, possibly on another node
		default:
			return nil, rewordListChangesError(wrapCallError(address, err))
		}
	}
}

func rewordListChangesError(err error) error {
	callErr, ok := errors.AsType[*CallError](err)
	if ok && callErr.Status.Code() == codes.OutOfRange {
		return problem.Errorf("{beyond the ledger}range: %s", rpcerror.Fault(callErr))
	}
	return err
}

// changeCollector builds a plan from a node's stream of changes.
type changeCollector struct {
	plan                  UndoPlan
	isRangeOpenEnded      bool                      // take plan.To from the last change
	beginsWithFirstChange bool                      // take plan.From from the first change
	reports               map[string]*changedReport // by listing ID, or case ID if there is one
	changed               risk.LeafRange            // from the first to the last change
	importFinder
}

// changedReport is a changed listing, or a changed case. A case groups the listings that came from
// one record. contentLeaf is the ledger index of the report's current content.
type changedReport struct {
	id              risk.ListingID // its oldest listing that changed in the range
	code            uint16
	isLifted        bool
	isDisputed      bool
	state           string
	endedBy         string
	contentLeaf     uint64
	suspendedImport risk.LeafRange
	lastImport      *ImportSummary // the last import in the range to change the report
	repeatedBy      *ImportSummary // the last other import that reported the same content
}

func (r *changedReport) isWithdrawn() bool {
	return r.state == risk.Withdrawn.String() && r.endedBy == "reporter"
}

func newChangeCollector(r UndoRange) *changeCollector {
	return &changeCollector{
		plan:                  UndoPlan{Reporter: r.Reporter, From: r.From, To: r.To, UnchangedByReason: map[string]int{}},
		isRangeOpenEnded:      r.To == 0,
		beginsWithFirstChange: !r.Since.IsZero(),
		reports:               map[string]*changedReport{},
	}
}

func (c *changeCollector) add(message *apiv1.ListChangesResponse) error {
	if err := c.assignToImport(message); err != nil {
		return err
	}
	changes := slices.DeleteFunc(message.Changes, c.recordIfRepeat)
	if len(changes) > 0 {
		if len(c.reports) == 0 {
			c.changed.From = message.Leaf
		}
		c.changed.To = message.Leaf + 1
		if c.isRangeOpenEnded {
			c.plan.To = message.Leaf + 1
		}
		if c.beginsWithFirstChange && len(c.reports) == 0 {
			c.plan.From = message.Leaf
		}
	}
	for reason, count := range map[string]uint64{"source": message.LeftOut, "extended": message.Extended} {
		if count > 0 {
			c.plan.UnchangedByReason[reason] = int(count)
		}
	}
	for _, change := range changes {
		id, err := risk.ParseItemID(change.Listing)
		if err != nil {
			return err
		}
		key := change.Listing
		if change.CaseId != "" {
			key = change.CaseId
		}
		report := c.reports[key]
		if report == nil {
			report = &changedReport{id: id}
			c.reports[key] = report
		}
		c.recordChange(report, change)
		if id.Leaf < report.id.Leaf {
			report.id = id
		}
		// WordsLeaf is the ledger index of the listing's current content.
		report.code = uint16(change.Code)
		report.state = change.State
		report.isDisputed = report.isDisputed || change.Disputed
		report.endedBy = change.EndedBy
		report.contentLeaf = max(report.contentLeaf, change.WordsLeaf)
		report.suspendedImport = risk.LeafRange{From: change.SuspendedFrom, To: change.SuspendedTo}
		report.isLifted = report.isLifted || change.Change == risk.Lifted.String()
	}
	return nil
}

// makePlan classifies each report and returns the plan.
func (c *changeCollector) makePlan() *UndoPlan {
	p := &c.plan
	p.NewListings = CodeCount{}
	p.RevisedListings = CodeCount{}
	p.LiftedListings = CodeCount{}
	p.IsEstimate = true
	p.changed = c.changed
	for _, report := range c.reports {
		p.addReport(report)
		c.addIfSuspended(report)
	}
	c.addImports()
	for _, ids := range [][]risk.ListingID{p.toEnd, p.toRestore, p.toReinstate, p.Conceded, p.endedEarlier, p.inForce, p.suspended} {
		slices.SortFunc(ids, func(a, b risk.ListingID) int { // nodes process sorted IDs faster
			return cmp.Or(cmp.Compare(a.Leaf, b.Leaf), cmp.Compare(a.Item, b.Item))
		})
	}
	return p
}

func (p *UndoPlan) addReport(report *changedReport) {
	isNew := report.id.Leaf >= p.From
	isWithdrawn := report.isWithdrawn()
	switch {
	case report.state == "": // the listing's record has been purged
		p.UnchangedByReason["time"]++
	case report.endedBy == "undo":
		p.AlreadyUndone++
		p.endedEarlier = append(p.endedEarlier, report.id)
	case isNew && isWithdrawn:
		p.AlreadyWithdrawn++
		p.NewListings[report.code]++
		p.toEnd = append(p.toEnd, report.id)
	case report.isLifted && isWithdrawn:
		p.LiftedListings[report.code]++
		p.toReinstate = append(p.toReinstate, report.id)
	case p.mayReviveExpired(report):
		p.RevisedListings[report.code]++
		p.toRestore = append(p.toRestore, report.id)
	case report.endedBy != "":
		p.UnchangedByReason[report.endedBy]++
	case report.contentLeaf >= p.To:
		p.UnchangedByReason["changed"]++
		p.laterRevisionIndexes = append(p.laterRevisionIndexes, report.contentLeaf)
	case !isNew && report.contentLeaf < p.From:
		p.AlreadyUndone++ // already reverted
	default:
		p.addCurrent(report, isNew)
		p.countRepeat(report)
	}
}

// mayReviveExpired reports whether an older listing has expired with the content that the range gave it.
// Its earlier version may last longer.
func (p *UndoPlan) mayReviveExpired(report *changedReport) bool {
	isRevisedInRange := report.id.Leaf < p.From && report.contentLeaf >= p.From && report.contentLeaf < p.To
	return report.endedBy == "time" && isRevisedInRange
}

// addCurrent adds a current listing whose content was set by a change in the range.
func (p *UndoPlan) addCurrent(report *changedReport, isNew bool) {
	if isNew {
		p.NewListings[report.code]++
		p.toEnd = append(p.toEnd, report.id)
		if report.isDisputed {
			p.Conceded = append(p.Conceded, report.id)
		}
	} else {
		p.RevisedListings[report.code]++
		p.toRestore = append(p.toRestore, report.id)
	}
	if report.state != risk.Suspended.String() {
		p.inForce = append(p.inForce, report.id)
	}
}

// addIfSuspended adds a suspended report to those that the hub can resume, if it was suspended with
// this range. A range without an end may have grown since.
func (c *changeCollector) addIfSuspended(report *changedReport) {
	if report.state != risk.Suspended.String() {
		return
	}
	p, leaves := &c.plan, report.suspendedImport
	isOfRange := leaves == c.changed || c.isRangeOpenEnded && leaves.From == c.changed.From
	if isOfRange {
		p.suspended = append(p.suspended, report.id)
	} else {
		p.suspendedOtherwise++
	}
}

// Changes returns the number of reports that the undo changes.
func (p *UndoPlan) Changes() int { return len(p.toEnd) + len(p.toRestore) + len(p.toReinstate) }

// InForce counts the reports in force that were created or revised in the range. The hub can suspend
// them. Suspended counts the reports that were suspended in this way, and that the hub can resume.
func (p *UndoPlan) InForce() int   { return len(p.inForce) }
func (p *UndoPlan) Suspended() int { return len(p.suspended) }

// SuspendedOtherwise counts the reports of the range that the hub has suspended one by one, or with
// another range.
func (p *UndoPlan) SuspendedOtherwise() int { return p.suspendedOtherwise }

// EndedByEarlierUndo counts the reports that an earlier undo ended. The hub can still mark them as
// abuse.
func (p *UndoPlan) EndedByEarlierUndo() int { return len(p.endedEarlier) }

// FitDraft truncates the plan so that it fits into one draft. A draft holds a limited number of
// commands that await more signatures. FitDraft returns the number of reports left over.
func (p *UndoPlan) FitDraft() (remaining int) {
	capacity := maxDraftCommands*risk.MaxItems - 2*risk.MaxItems // leave room for partly filled commands
	for _, ids := range []*[]risk.ListingID{&p.toEnd, &p.toRestore, &p.toReinstate} {
		count := min(capacity, len(*ids))
		remaining += len(*ids) - count
		capacity -= count
		*ids = (*ids)[:count]
	}
	return remaining
}

// UndoCommand returns the command line that undoes the ledger entries in the range [from, to).
func UndoCommand(from, to uint64) string { return "risknet list undo " + undoRange(from, to) }

func undoRange(from, to uint64) string { return fmt.Sprintf("%d-%d", from, to) }

// LedgerRange returns the import's ledger range as text, such as "51-57", or "" if nothing changed. If
// some commands were never answered, the range is open: "51-".
func (r *ImportResult) LedgerRange() string {
	switch {
	case !r.CanUndo:
		return ""
	case r.hasUnansweredCommand:
		return fmt.Sprintf("%d-", r.From)
	}
	return undoRange(r.From, r.Size) // Size is the end of the range
}

// UndoCommand returns the command line that undoes the import, or "" if nothing changed.
func (r *ImportResult) UndoCommand() string {
	switch {
	case !r.CanUndo:
		return ""
	case r.needsAllSources:
		return "risknet list undo " + r.LedgerRange() + " --all-sources"
	}
	return "risknet list undo " + r.LedgerRange()
}

// includeLedgerIndex extends the import's ledger range to include leaf.
func (r *ImportResult) includeLedgerIndex(leaf uint64) {
	if r.Size == 0 || leaf < r.From {
		r.From = leaf
	}
	r.Size = max(r.Size, leaf+1)
}

// UndoRun executes an [UndoPlan]. After an interruption, run it again with a fresh plan for the
// same range.
type UndoRun struct {
	// Sender signs and sends the commands. Undoing another institution's changes requires enough
	// hub keys to meet the signing threshold.
	Sender Sender
	// InFlight limits concurrent commands. Zero means 8.
	InFlight int
	// Progress, if set, is called with the number of listings processed so far.
	Progress func(done int)

	mu        sync.Mutex
	done      int
	result    UndoResult
	draftErr  error // set if the commands were saved for cosigning
	postponed []postponedUndo
	isLastTry bool // do not postpone any more listings
	// unchanged, if not nil, collects the listings that needed no change.
	unchanged map[risk.ListingID]bool
}

// postponedUndo is a listing that cannot be restored yet, because a new listing of the same subject
// is still current. The restore is retried after all new listings have ended. On success, *counter
// is incremented.
type postponedUndo struct {
	id      risk.ListingID
	counter *int
}

// UndoResult counts reports by outcome. A report with several identifiers counts once.
type UndoResult struct {
	Ended      int // also counts the changes made by Suspend
	Restored   int // reverted to their earlier content
	Reinstated int // had been ended, and are in force again
	Unchanged  int // already undone
	// Refused counts the network's refusals by reason.
	Refused map[risk.Refusal]int
	// Refusals holds the refused reports, beginning with those of [UndoPlan.Refusals].
	Refusals []UndoRefusal
	// Unanswered counts the reports that were in flight when the undo was interrupted. They may or
	// may not have changed.
	Unanswered int
	// LedgerSize is the ledger size after the last acknowledged command.
	LedgerSize uint64
}

// UndoRefusal is a report that an undo leaves as it is.
type UndoRefusal struct {
	Listing risk.ListingID
	// Reason is [risk.TooOld] if the earlier version is gone, so that it has to be reported again.
	Reason risk.Refusal
}

func (r *UndoResult) addRefusal(refusal UndoRefusal) {
	if r.Refused == nil {
		r.Refused = map[risk.Refusal]int{}
	}
	r.Refused[refusal.Reason]++
	r.Refusals = append(r.Refusals, refusal)
}

// Done returns the number of reports that have an outcome.
func (r *UndoResult) Done() int {
	n := r.Ended + r.Restored + r.Reinstated + r.Unchanged
	for _, count := range r.Refused {
		n += count
	}
	return n
}

// Undo reverts the changes in a plan. If isAbuse is set, each report counts as a false report
// against the reporter. Only the hub may set isAbuse.
func (u *UndoRun) Undo(ctx context.Context, p *UndoPlan, isAbuse bool) (UndoResult, error) {
	send := func(ctx context.Context, ids []risk.ListingID) (*apiv1.Receipt, error) {
		return u.sendUndo(ctx, &risk.Undo{Reporter: p.Reporter, From: p.From, To: p.To, IsAbuse: isAbuse, Listings: ids})
	}
	for _, refusal := range p.Refusals {
		u.result.addRefusal(refusal)
	}
	toEnd := p.toEnd
	if isAbuse {
		toEnd = slices.Concat(toEnd, p.endedEarlier)
	}
	steps := []struct {
		ids     []risk.ListingID
		counter *int
	}{{toEnd, &u.result.Ended}, {p.toRestore, &u.result.Restored}, {p.toReinstate, &u.result.Reinstated}}
	// The subject of a moved listing must stay listed throughout. A draft keeps the order that needs no second try.
	if author, isAuthor := u.Sender.(*Author); p.isRotating && isAuthor && author.draftWriter == nil {
		slices.Reverse(steps)
	}
	for _, step := range steps {
		if err := u.sendAll(ctx, step.ids, step.counter, send); err != nil {
			return u.result, err
		}
	}
	u.isLastTry = true
	for _, step := range steps {
		var ids []risk.ListingID
		for _, listing := range u.postponed {
			if listing.counter == step.counter {
				ids = append(ids, listing.id)
			}
		}
		if err := u.sendAll(ctx, ids, step.counter, send); err != nil {
			return u.result, err
		}
	}
	return u.result, u.draftErr
}

// Suspend suspends the plan's current listings, or resumes them if op is [risk.ItemResume]. It
// requires only one hub signature.
func (u *UndoRun) Suspend(ctx context.Context, p *UndoPlan, op risk.ItemOp, note string) (UndoResult, error) {
	note = maskNote(note)
	ids := p.inForce
	params := &risk.Listings{SuspendedImport: p.changed}
	if op == risk.ItemResume {
		ids = p.suspended
		params = &risk.Listings{}
	}
	err := u.sendAll(ctx, ids, &u.result.Ended, func(ctx context.Context, ids []risk.ListingID) (*apiv1.Receipt, error) {
		items := make([]risk.Item, len(ids))
		bodies := make([]risk.Body, len(ids))
		for i, id := range ids {
			bodies[i] = risk.NewBody([]byte(note))
			items[i] = risk.Item{Op: op, Target: id, Commitment: bodies[i].Commit()}
		}
		return sendItemsWith(ctx, u.Sender, params, items, bodies)
	})
	return u.result, cmp.Or(err, u.draftErr)
}

// sendUndo sends one Undo command. If the command is too large, the network refuses some of its
// listings, and sendUndo retries those in smaller batches.
func (u *UndoRun) sendUndo(ctx context.Context, p *risk.Undo) (*apiv1.Receipt, error) {
	receipt, err := u.Sender.Do(ctx, p, nil, nil)
	if err != nil || len(p.Listings) <= safeBatchSize || len(receipt.Outcomes) != len(p.Listings) {
		return receipt, err
	}
	var retries []int
	for i, outcome := range receipt.Outcomes {
		if outcome.Refusal == risk.TooMany.String() {
			retries = append(retries, i)
		}
	}
	for indexes := range slices.Chunk(retries, safeBatchSize) {
		retry := *p
		retry.Listings = nil
		for _, i := range indexes {
			retry.Listings = append(retry.Listings, p.Listings[i])
		}
		retryReceipt, err := u.Sender.Do(ctx, &retry, nil, nil)
		if err != nil || len(retryReceipt.Outcomes) != len(indexes) {
			return receipt, err
		}
		for j, i := range indexes {
			receipt.Outcomes[i] = retryReceipt.Outcomes[j]
		}
		receipt.Leaf = retryReceipt.Leaf
	}
	return receipt, nil
}

// sendAll sends ids in concurrent batches of [risk.MaxItems].
func (u *UndoRun) sendAll(
	ctx context.Context,
	ids []risk.ListingID,
	counter *int,
	send func(context.Context, []risk.ListingID) (*apiv1.Receipt, error),
) error {
	group, groupCtx := errgroup.WithContext(ctx)
	group.SetLimit(cmp.Or(u.InFlight, defaultInFlight))
	isInterrupted := false
	for batch := range slices.Chunk(ids, risk.MaxItems) {
		isInterrupted = groupCtx.Err() != nil
		if isInterrupted {
			break
		}
		group.Go(func() error {
			sendCtx, cancel := extendContext(groupCtx, receiptGracePeriod)
			defer cancel()
			receipt, err := send(sendCtx, batch)
			if IsAddedToDraft(err) {
				u.mu.Lock()
				defer u.mu.Unlock()
				u.draftErr = err
				return nil
			}
			if err != nil {
				if sendCtx.Err() != nil {
					u.countUnanswered(len(batch))
				}
				return err
			}
			return u.countOutcomes(batch, counter, receipt)
		})
	}
	err := group.Wait()
	if err == nil && isInterrupted {
		return ctx.Err()
	}
	return err
}

func (u *UndoRun) countUnanswered(n int) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.result.Unanswered += n
}

func (u *UndoRun) countOutcomes(ids []risk.ListingID, counter *int, receipt *apiv1.Receipt) error {
	if len(receipt.Outcomes) != len(ids) {
		return problem.Errorf("undo: the node returned %d outcomes for %d listings; run the same command again",
			len(receipt.Outcomes), len(ids))
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	postponedBefore := len(u.postponed)
	for i, outcome := range receipt.Outcomes {
		refusal, _ := risk.ParseRefusal(outcome.Refusal)
		switch {
		case refusal == risk.AlreadyExists && !u.isLastTry:
			u.postponed = append(u.postponed, postponedUndo{ids[i], counter})
		case outcome.Status == risk.Unchanged.String(), refusal == risk.NothingToDo:
			u.result.Unchanged++
			if u.unchanged != nil {
				u.unchanged[ids[i]] = true
			}
		case outcome.Status == risk.Refused.String():
			u.result.addRefusal(UndoRefusal{ids[i], refusal})
		default:
			*counter++
		}
	}
	u.result.LedgerSize = max(u.result.LedgerSize, receipt.Leaf+1)
	u.done += len(ids) - (len(u.postponed) - postponedBefore)
	if u.Progress != nil {
		u.Progress(u.done)
	}
	return nil
}
