package client

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/risknet/risknet/api/listing"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// Exporter streams the listings that are in force. [Client] implements it.
type Exporter interface {
	Export(ctx context.Context, ended bool, each func(*apiv1.Listing) error) error
}

var _ Exporter = (*Client)(nil)

type byReporter interface {
	ExportByReporter(ctx context.Context, reporter risk.ID, ended bool, each func(*apiv1.Listing) error) error
}

var _ byReporter = (*Client)(nil)

// exportOwn exports only the reporter's own listings. It lets the exporter do the filtering if
// possible, because in a large network most listings belong to other reporters.
func (im *Importer) exportOwn(ctx context.Context, from Exporter, ended bool, each func(*apiv1.Listing) error) error {
	if exporter, ok := from.(byReporter); ok {
		return exporter.ExportByReporter(ctx, im.Reporter, ended, each)
	}
	return from.Export(ctx, ended, filterByReporter(im.Reporter.String(), each))
}

// ShrunkError means that a sync was held back, and has changed nothing.
// Either fewer than half of the listings would remain, so the file may be truncated, or the file
// appears to be a different list.
type ShrunkError struct {
	Held    int // number of entries that the file holds
	Stood   int // number of listings that were in force before the import
	Dropped int // number of missing listings, which would have been ended
	Waiting int // number of the file's records that are not listed yet
	// Other is set if the file is probably a different list with the same name, because all its
	// listings are newer than the missing listings. In that case nothing missing is lifted, even if
	// [Importer.Anyway] is set.
	Other bool
	// Unnamed is set if some of the missing listings belong to no named list. They may be those of another
	// list that came from a pipe. HasName is set if the imported list has a name.
	Unnamed, HasName bool
}

func (e *ShrunkError) Error() string { return e.message().Error() }

// ProblemField returns the field that the error is about. It is for this module's use.
func (e *ShrunkError) ProblemField() string { return problem.FieldOf(e.message()) }

// ProblemParts returns the error's remedies. It is for this module's use.
func (e *ShrunkError) ProblemParts() problem.Parts { return problem.PartsOf(e.message()) }

// Chinese is like Error, but in Chinese.
func (e *ShrunkError) Chinese() string { return problem.Chinese(e.message()) }

func (e *ShrunkError) message() error {
	return problem.Errorf("%w; nothing was changed (new records waiting: %d)", e.cause(), e.Waiting)
}

func (e *ShrunkError) cause() error {
	if e.Unnamed && !e.HasName {
		return problem.Errorf("sync: the input lacks %d of your listings, which may belong to another list, because lists from a pipe have no name; they were not lifted; give each list its own name with --source NAME",
			e.Dropped)
	}
	if e.Unnamed && !e.Other {
		return problem.Errorf("sync: the file lacks %d of your %d current listings; they were not lifted; some have no list name, so if they came from a pipe, first import that list again with --source NAME; if they belong to this list and the file is complete, add --anyway",
			e.Dropped, e.Stood)
	}
	if e.Other {
		return problem.Errorf("sync: the file lacks %d of your listings and has only newer ones, so it seems to be another list with the same name; the old listings were not lifted; use --source to give each list its own name, or replace the old list by importing an empty file with --anyway and then importing this file again",
			e.Dropped)
	}
	return problem.Errorf("sync: the file has %d entries and lacks more than half of the %d current listings, so it may be truncated; the %d missing listings were not lifted; %s",
		e.Held, e.Stood, e.Dropped, problem.Remedy("if the file is complete, add --anyway", "if the file is complete, sync it at the command line"))
}

// minDroppedForOtherList is how many listings must be missing before a file can be treated as a
// different list rather than a newer version.
const minDroppedForOtherList = 5

// comparison is the result of comparing the current listings with the file.
type comparison struct {
	current         int              // current listings within the file's scope; those from one record count once
	inFile          int              // those of them that the file still lists
	ended           []risk.ListingID // marked as ended in the file
	dropped         []risk.ListingID // missing from the file
	droppedFromCase []risk.ListingID // missing from the file, but others from the same record remain
	replacedByCopy  []string         // see isReplacedByCopy
	terminations    []string         // kept, although the file lacks their merchants
	later           []string         // kept, because they are later than the file's removals
	refusal         error            // why a listing was kept despite its row's date of removal

	casesWithoutColumn int // see [ImportEffects]

	hasUnnamed                bool  // a missing listing belongs to no named list
	hasFutureRefusal          bool  // a refused date of removal has not come yet
	oldestKept, newestDropped int64 // report times, in Unix milliseconds
	lastRenewal               int64 // the latest source date of a missing listing
}

// isDifferentList reports whether every listing in the file was reported later than every missing
// listing. If so, the file is a different list with the same name, not a newer version of the old
// list. But a list with a fixed term also loses its oldest rows: a few at a time, and renewed until then.
func (c *comparison) isDifferentList() bool {
	losesOldestRows := c.lastRenewal >= c.oldestKept && 5*len(c.dropped) < c.current
	return c.newestDropped < c.oldestKept && !losesOldestRows
}

func (c *comparison) addDropped(id risk.ListingID, reportedAt, sourceDate int64) {
	c.dropped = append(c.dropped, id)
	c.newestDropped, c.lastRenewal = max(c.newestDropped, reportedAt), max(c.lastRenewal, sourceDate)
}

// liftRemoved lifts (ends) the listings that the source has removed. It runs after the new listings
// are sent. If the program is interrupted in between, repeating the import completes the work.
func (run *importRun) liftRemoved(ctx context.Context, rows *RowReader) error {
	if run.Standing == nil || !run.Sync && run.result.Ended == 0 && !run.mayHaveDeletedIdentifiers() {
		return nil
	}
	found, err := run.compareWithHistory(ctx)
	if err != nil {
		return problem.InField("sync", err)
	}
	run.Effects.Terminations, run.Effects.Later = found.terminations, found.later
	run.Effects.CasesWithoutColumn = found.casesWithoutColumn
	if err := run.liftReplaced(ctx, found.replacedByCopy); err != nil {
		return err
	}
	if shrunk := run.findShrinkage(&found); run.To == nil {
		run.result.PredictedShrinkage = shrunk
	} else if shrunk != nil {
		run.Effects.HeldBack = shrunk
		found.dropped, found.droppedFromCase = nil, nil
	}
	if missing := len(found.dropped) + len(found.droppedFromCase); missing > 0 && run.unreadableRows.count > 0 {
		run.Effects.HeldBack = &UnreadableLinesError{
			Lines:   run.unreadableRows.lines,
			Count:   run.unreadableRows.count,
			Dropped: missing,
		}
		found.dropped, found.droppedFromCase = nil, nil
	}
	if run.Effects.HeldBack == nil && found.refusal != nil {
		run.Effects.HeldBack, run.Effects.KeptOnlyRefused = found.refusal, !found.hasFutureRefusal
	}
	if run.BeforeWithdrawal != nil {
		run.BeforeWithdrawal(slices.Concat(found.ended, found.dropped))
	}
	if err := run.liftWithReason(ctx, risk.LiftKeepingCase, found.droppedFromCase, "The source does not name it any more."); err != nil {
		return err
	}
	if run.Template.inspections != nil {
		return run.liftPassed(ctx, found.ended)
	}
	if err := run.liftWithdrawn(ctx, found.ended, "The source has taken it back."); err != nil {
		return err
	}
	return run.liftWithdrawn(ctx, found.dropped, "The source does not name it any more.")
}

// compareWithHistory is like compare, but also considers older token keys if the size guard needs them.
func (run *importRun) compareWithHistory(ctx context.Context) (comparison, error) {
	found, err := run.compare(ctx)
	if err == nil && !run.hasPassedSizeGuard {
		err = run.compareMoved(ctx, &found)
	}
	return found, err
}

// findShrinkage returns a [ShrunkError] if it is unsafe to lift the listings that are missing from
// the file. Otherwise it returns nil. Only a comparison from before the first report can show this.
func (run *importRun) findShrinkage(found *comparison) *ShrunkError {
	if run.hasPassedSizeGuard {
		return nil
	}
	earlier := found.current
	dropped := len(found.dropped)
	// A public list may replace all its entries overnight, so its new entries count as remaining.
	// For the reporter's own list, only the surviving entries count.
	isOwn := run.Template.Item.Origin.Kind == risk.OriginOwn
	remaining := run.subjects.count
	if isOwn && remaining > 0 {
		remaining = earlier - dropped
	}
	isOtherList := isOwn &&
		run.subjects.count > 0 &&
		dropped >= minDroppedForOtherList &&
		(dropped == earlier || found.isDifferentList())
	if dropped > 0 && (isOtherList || remaining*2 < earlier && !run.Anyway) {
		return &ShrunkError{Held: run.subjects.count, Stood: earlier, Dropped: dropped, Other: isOtherList,
			Waiting: max(0, run.subjects.count-run.result.Ended-found.inFile),
			Unnamed: found.hasUnnamed, HasName: run.Template.Item.Origin != UnnamedOrigin}
	}
	return nil
}

// compareMoved finds the ended listings of the file's subjects under older token keys or institution codes. A
// moved listing has a new report time, but its subject is not new to the list.
func (run *importRun) compareMoved(ctx context.Context, found *comparison) error {
	epochs := run.Keys.ring.Epochs()
	isOwn := run.Template.Item.Origin.Kind == risk.OriginOwn
	if !isOwn || run.Past == nil || len(epochs) == 1 && len(run.moves) == 0 || len(found.dropped) == 0 {
		return nil
	}
	newest := slices.Max(epochs)
	return run.exportOwn(ctx, run.Past, true, func(l *apiv1.Listing) error {
		if l.EndedAtMs == 0 || l.CaseId != "" {
			return nil
		}
		c, key, err := run.claimAndKey(l)
		if err != nil {
			return err
		}
		if _, isMoved := run.moves[key]; !isMoved && risk.Epoch(l.Epoch) == newest {
			return nil
		}
		if isListed, _ := run.subjects.find(c, key.token); isListed {
			found.oldestKept = min(found.oldestKept, l.ReportedAtMs)
		}
		return nil
	})
}

// compare compares the reporter's current listings with the file. It skips listings whose token key
// has been retired, because they cannot be compared and no longer match any check.
func (run *importRun) compare(ctx context.Context) (comparison, error) {
	var found comparison
	cases := existingCases{}
	epochs := run.Keys.ring.Epochs()
	done := run.beginStage("compare", 0)
	err := run.exportOwn(ctx, run.Standing, false, func(l *apiv1.Listing) error {
		done(1)
		if !slices.Contains(epochs, risk.Epoch(l.Epoch)) || IsAddedCard(l) {
			return nil
		}
		c, key, err := run.claimAndKey(l)
		if err != nil {
			return err
		}
		if run.isReplacedByCopy(l, c, key) {
			found.replacedByCopy = append(found.replacedByCopy, l.Id)
			return nil
		}
		if !run.subjects.hasClaim(c) {
			return nil
		}
		listed, known := run.subjects.find(c, key.token)
		if known && !listed && run.node != nil && listing.FollowsRemoval(l, run.subjects.removedAt[run.subjects.key(c, key.token)], run.Template.now) {
			known = false // the removal is about an earlier listing, so the file lacks this one
			if !run.Sync {
				found.later = append(found.later, l.Id)
			}
		}
		refused := run.subjects.refusals[run.subjects.key(c, key.token)]
		isFuture := refused.date > run.Template.now.UnixMilli()
		if refused.shortens(l.ExpiresAtMs) && (!known || isFuture) {
			listed, known = true, true
			found.refusal, found.hasFutureRefusal = refused.message(), found.hasFutureRefusal || isFuture
		}
		// Each termination has its own file. Without its merchant, the rest of the case is kept too; see addEnded.
		if !known && run.Sync && c.kind == risk.KindMerchant && listing.IsTermination(l) {
			found.terminations = append(found.terminations, l.Id)
			return nil
		}
		if !known && hasUnnamedOrigin(l) {
			if run.KeepsUnnamed && run.Sync {
				run.result.KeptUnnamed++
				return nil
			}
			found.hasUnnamed = true
		}
		if l.CaseId != "" && !isSingleAccount(l) {
			isNewCase, err := cases.add(l, key, listed || !known && run.preview.isInShrinkingCase(l), known)
			cases[l.CaseId].needsSync = cases[l.CaseId].needsSync || run.needsSyncToShrink(l)
			cases[l.CaseId].withoutColumn = run.listingsWithoutColumn(l, c)
			if isNewCase {
				found.current++
			}
			return err
		}
		found.current++
		if listed {
			found.inFile++
		}
		if listed && (found.oldestKept == 0 || l.ReportedAtMs < found.oldestKept) {
			found.oldestKept = l.ReportedAtMs
		}
		if listed || !known && !run.Sync {
			return nil
		}
		if !known {
			known = run.isListedUnderPersonCode(c, key.token) // if so, end the listing with the merchant code
		}
		if !known && !run.Template.fileIsAtLeastAsNewAs(l.SourceDateMs) {
			run.result.Kept++
			return nil
		}
		if !known && run.isInOtherFile != nil && run.isInOtherFile(l) {
			run.result.Elsewhere++
			return nil
		}
		id, err := risk.ParseItemID(l.Id)
		if known {
			found.ended = append(found.ended, id)
		} else {
			found.addDropped(id, l.ReportedAtMs, l.SourceDateMs)
		}
		return err
	})
	cases.addEnded(run, &found)
	for _, c := range cases {
		if len(c.keysInFile) > 0 {
			found.inFile++
		}
	}
	return found, err
}

// claimAndKey returns a listing's claim (its kind, list, risk code and origin) and its key, which
// also includes the subject's token.
func claimAndKey(l *apiv1.Listing) (claim, listingKey, error) {
	kind, err := risk.ParseKind(l.Kind)
	if err != nil {
		return claim{}, listingKey{}, err
	}
	list, err := risk.ParseList(l.List)
	if err != nil {
		return claim{}, listingKey{}, err
	}
	origin := risk.Origin{}
	if origin.Kind, err = risk.ParseOriginKind(l.Origin); err == nil && l.OriginRef != "" {
		origin.Ref, err = risk.ParseID(l.OriginRef)
	}
	if err != nil || len(l.Token) != len(risk.Token{}) {
		return claim{}, listingKey{}, fmt.Errorf("listing %s: its origin or token cannot be read", l.Id)
	}
	code := uint16(l.Code)
	return claim{kind, list, code, origin}, listingKey{kind, risk.Token(l.Token), list, code, origin}, nil
}

// liftWithdrawn lifts (ends) listings with the reason "withdrawn", or just counts them in a dry
// run. Listings that have already ended are ignored.
func (run *importRun) liftWithdrawn(ctx context.Context, ids []risk.ListingID, note string) error {
	return run.liftWithReason(ctx, risk.LiftWithdrawn, ids, note)
}

// liftWithReason lifts listings, normally with concurrent commands.
//
// A case is a group of listings that were reported together. LiftKeepingCase removes a listing from
// its case. Two such commands may change the same case, so they are sent one at a time.
func (run *importRun) liftWithReason(
	ctx context.Context, reason risk.LiftReason, ids []risk.ListingID, note string,
) error {
	if run.To == nil || len(ids) == 0 { // a dry run has no sender
		run.result.Lifted += len(ids)
		return nil
	}
	// Nodes store listings in ID order, and lift them five times faster if the IDs are sorted.
	slices.SortFunc(ids, func(a, b risk.ListingID) int {
		return cmp.Or(cmp.Compare(a.Leaf, b.Leaf), cmp.Compare(a.Item, b.Item))
	})
	group, groupCtx := errgroup.WithContext(ctx)
	group.SetLimit(cmp.Or(run.InFlight, defaultInFlight))
	if reason == risk.LiftKeepingCase {
		group.SetLimit(1)
	}
	reportProgress := run.beginStage("lift", len(ids))
	for batch := range slices.Chunk(ids, risk.MaxItems) {
		if groupCtx.Err() != nil {
			break
		}
		group.Go(func() error {
			items, bodies := liftItems(reason, note, batch)
			receipt, err := sendItems(groupCtx, run.To, items, bodies)
			if err != nil {
				return problem.InField("lift", err)
			}
			return run.countLifted(batch, receipt, reportProgress)
		})
	}
	if err := group.Wait(); err != nil {
		return err
	}
	return ctx.Err()
}

// countLifted counts the outcomes of one command.
func (run *importRun) countLifted(ids []risk.ListingID, receipt *apiv1.Receipt, reportProgress func(int)) error {
	run.mu.Lock()
	defer run.mu.Unlock()
	for i, outcome := range receipt.Outcomes {
		switch {
		case outcome.Status == risk.Lifted.String():
			run.result.Lifted++
		case outcome.Refusal == risk.Ended.String() || outcome.Refusal == risk.NotFound.String():
		default:
			return problem.Errorf("lift: listing %s: %w", ids[min(i, len(ids)-1)], refusal(outcome.Refusal))
		}
	}
	run.result.includeLedgerIndex(receipt.Leaf)
	reportProgress(len(ids))
	return nil
}

// beginStage announces a new import stage for progress reporting. Call the returned function with
// the number of newly finished items. That function is not safe for concurrent use.
func (run *importRun) beginStage(name string, total int) func(finished int) {
	if run.Stage == nil {
		return func(int) {}
	}
	report := run.Stage(name, total)
	var done int
	return func(finished int) {
		doneBefore := done
		done += finished
		if done/risk.MaxItems > doneBefore/risk.MaxItems || done == total {
			report(done)
		}
	}
}

// configureSanctionsSync adjusts which listings an import of a sanctions list may remove.
//
// A sanctions list marks some aliases as weak (uncertain). These are imported into the watch list,
// so the import may remove listings there too. Some sanctions lists keep their aliases in a separate
// file. If that file was not read, the import keeps any name that could have come from it.
func (run *importRun) configureSanctionsSync(rows *RowReader) {
	if run.subjects == nil {
		return
	}
	watchListItem := run.Template.Item
	watchListItem.List = risk.ListWatch
	for _, kind := range rows.WeakAliasKinds() {
		run.subjects.registerClaim(claimOf(kind, &watchListItem))
	}
	run.isInOtherFile = func(l *apiv1.Listing) bool {
		return l.Category == risk.CategoryName && rows.LacksAliases(l.Reference) || rows.LacksRemarks(l.Reference)
	}
}

// ListingOrigin returns the origin of a listing. It fails if the listing cannot be read.
func ListingOrigin(l *apiv1.Listing) (risk.Origin, error) {
	c, _, err := claimAndKey(l)
	return c.origin, err
}
