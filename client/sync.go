package client

import (
	"context"
	"fmt"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// Exporter gives every listing in force, one after the other. [Client] is one.
type Exporter interface {
	Export(ctx context.Context, ended bool, each func(*apiv1.Listing) error) error
}

// exportOwn exports only the reporter's own listings. If the exporter can select them itself, the others are not
// sent. In a large network most listings are of others.
func (run *importRun) exportOwn(ctx context.Context, from Exporter, ended bool, each func(*apiv1.Listing) error) error {
	type byReporter interface {
		ExportByReporter(ctx context.Context, reporter risk.ID, ended bool, each func(*apiv1.Listing) error) error
	}
	if own, can := from.(byReporter); can {
		return own.ExportByReporter(ctx, run.Reporter, ended, each)
	}
	return from.Export(ctx, ended, filterByReporter(run.Reporter.String(), each))
}

// ShrunkError says that the file names less than half as many listings as its source had before, or that it is
// probably another list; see Other. The import has not lifted the listings that the file lacks, because a file that
// was cut off must not empty the list.
type ShrunkError struct {
	Held    int // listings that the file names
	Stood   int // listings that stood before the import
	Dropped int // listings that would be lifted
	// Other says that all listings in the file are newer than the dropped ones, so the file is probably another
	// list with the same name. The dropped listings are then left even if [Importer.Anyway] is set.
	Other bool
}

func (e *ShrunkError) Error() string {
	if e.Other {
		return fmt.Sprintf("sync: the file lacks %d of your listings and has only newer ones, so it seems to be another list with the same name, and the old listings were not lifted; give each list its own name with --source, or lift all its listings with an empty file and --yes, and then import this file again",
			e.Dropped)
	}
	return fmt.Sprintf("sync: the file has %d entries and lacks more than half of the %d current listings, so it may be cut off, and the %d missing listings were not lifted; if the file is complete, add --yes",
		e.Held, e.Stood, e.Dropped)
}

// manyOthers is the least number of dropped listings for which a file can count as another list instead of a newer
// version.
const manyOthers = 5

// comparison is the result of comparing the current listings with the file.
type comparison struct {
	current int              // current listings of the file's claims; a case counts once
	ended   []risk.ListingID // the file says that they ended
	dropped []risk.ListingID // the file does not name them
	parts   []risk.ListingID // not in the file, but others of their cases are
	copied  []string         // see isReplacedByCopy

	oldestKept, newestDropped int64 // when they were reported
}

// isAnother reports whether all listings that the file names were reported after all that it does not name. Then
// the file is not a newer version of the old list, but another list with the same name. Later imports of the new
// list find the same, because the times of the reports do not change.
func (t *comparison) isAnother() bool { return t.newestDropped < t.oldestKept }

// liftTakenBack ends the listings that the source has taken back. If the program stops before that, the new listings are
// there and nothing is lifted yet. The same import then does the rest.
func (run *importRun) liftTakenBack(ctx context.Context) error {
	if run.Standing == nil || !run.Sync && run.result.Ended == 0 {
		return nil
	}
	found, err := run.compare(ctx)
	if err != nil {
		return fmt.Errorf("sync: %w", err)
	}
	if err := run.liftCopied(ctx, found.copied); err != nil {
		return err
	}
	var left error
	if shrunk := run.findShrinkage(&found); run.To == nil {
		run.result.PredictedShrinkage = shrunk
	} else if shrunk != nil {
		left = shrunk
		found.dropped, found.parts = nil, nil
	}
	if lost := len(found.dropped) + len(found.parts); lost > 0 && run.unread.count > 0 {
		left = &UnreadableLinesError{Lines: run.unread.lines, Count: run.unread.count, Dropped: lost}
		found.dropped, found.parts = nil, nil
	}
	if err := run.liftWithReason(ctx, risk.LiftKeepingCase, found.parts, "The source does not name it any more."); err != nil {
		return err
	}
	if run.Template.inspections != nil {
		return run.liftPassed(ctx, found.ended)
	}
	if err := run.liftWithdrawn(ctx, found.ended, "The source has taken it back."); err != nil {
		return err
	}
	if err := run.liftWithdrawn(ctx, found.dropped, "The source does not name it any more."); err != nil {
		return err
	}
	return left
}

// findShrinkage returns a [ShrunkError] if the listings that are missing from the file must not be lifted, and
// nil otherwise.
func (run *importRun) findShrinkage(found *comparison) *ShrunkError {
	earlier, dropped := found.current, len(found.dropped)
	if run.To != nil { // a dry run has added no listings
		earlier -= run.result.Accepted
	}
	// A public list may replace all its entries from one day to the next, so its new entries count, too.
	isOwn, remaining := run.Template.Item.Origin.Kind == risk.OriginOwn, run.subjects.count
	if isOwn && remaining > 0 {
		remaining = earlier - dropped
	}
	isOtherList := isOwn && run.subjects.count > 0 && dropped >= manyOthers && (dropped == earlier || found.isAnother())
	if dropped > 0 && (isOtherList || remaining*2 < earlier && !run.Anyway) {
		return &ShrunkError{Held: run.subjects.count, Stood: earlier, Dropped: dropped, Other: isOtherList}
	}
	return nil
}

// compare goes through the current listings of the reporter. It passes over listings under a token key that is not
// in use any more. They cannot be compared, and checks do not find them either.
func (run *importRun) compare(ctx context.Context) (comparison, error) {
	var found comparison
	cases := existingCases{}
	epochs, done := run.Keys.ring.Epochs(), run.beginStage("compare", 0)
	err := run.exportOwn(ctx, run.Standing, false, func(l *apiv1.Listing) error {
		done(1)
		if !slices.Contains(epochs, risk.Epoch(l.Epoch)) {
			return nil
		}
		c, key, err := run.claimAndKey(l)
		if err != nil {
			return err
		}
		if run.isReplacedByCopy(l, c, key) {
			found.copied = append(found.copied, l.Id)
			return nil
		}
		if !run.subjects.hasClaim(c) {
			return nil
		}
		listed, known := run.subjects.find(c, key.token)
		if l.CaseId != "" {
			fresh, err := cases.add(l, key, listed, known)
			if fresh {
				found.current++
			}
			return err
		}
		found.current++
		if listed && (found.oldestKept == 0 || l.ReportedAtMs < found.oldestKept) {
			found.oldestKept = l.ReportedAtMs
		}
		if listed || !known && !run.Sync {
			return nil
		}
		if !known {
			known = run.isListedForPerson(c, key.token) // and no longer as a merchant's type
		}
		if !known && !run.Template.coversDate(l.SourceDateMs) {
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
			found.dropped = append(found.dropped, id)
			found.newestDropped = max(found.newestDropped, l.ReportedAtMs)
		}
		return err
	})
	cases.addEnded(run, &found)
	return found, err
}

// claimAndKey returns the claim to which a listing belongs, and what the listing is about.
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
