package client

import (
	"cmp"
	"context"
	"strings"
	"sync"

	"golang.org/x/sync/errgroup"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

const (
	defaultInFlight = 8
	// maxCommandBytes keeps a command with its bodies below risk.MaxEntryBytes.
	maxCommandBytes = risk.MaxEntryBytes - risk.MaxHeaderBytes - 64<<10
)

// listingKey identifies a listing within an import.
type listingKey struct {
	kind   risk.Kind
	token  risk.Token
	list   risk.List
	code   uint16
	origin risk.Origin
}

// importRun is one run of an importer.
type importRun struct {
	*Importer
	ctx      context.Context
	group    *errgroup.Group
	next     *pendingCommand
	subjects *fileSubjects       // nil if earlier records are not needed
	ended    map[listingKey]bool // nil until the first stale record
	moves    listingMoves        // nil if older listings are not replaced
	preview  *preview            // nil unless a dry run compares its records
	comparisons
	expiryCorrections
	clearedLookups int
	clearings
	deletedIdentifiers

	earlier     *earlierListings        // nil until the first record that has an older token
	linkSources map[risk.ListingID]bool // nil until a company is about to move
	lifetimes   *risk.MaxLifetimes      // nil until a record inherits an expiry

	isInOtherFile func(*apiv1.Listing) bool // set if the source has other files that may contain a listing

	hasOneRecord      bool
	hasExactNumbers   bool // the file has long numbers that were not rounded
	hasRoundedNumbers bool // the file has numbers that look rounded, and that no check digit confirms
	unreadableRows    unreadableLines
	sources           currentOriginByFormer // maps the list's former origins to its current one; may be nil
	isPublicList      bool                  // the file is a public list, compiled from other lists
	isSanctionsList   bool

	firstIdentifiers string // see startMarking

	mu              sync.Mutex
	addedToDraftErr error // an [AddedToDraftError] if commands are drafted, not sent
	result          ImportResult
	changes         Changes
	inFlight        map[listingKey]*pendingCommand
	// ledgerSizeAfterExtend is the size of the ledger after the last [risk.Extend] command; zero if there was none.
	ledgerSizeAfterExtend uint64
	importID              risk.ID // see [risk.Listings.Import]; zero while the import needs no marks
	firstChange           uint64  // the first leaf at which this run has changed a listing; zero if there is none

	linesWithoutReference map[int]bool // see omitReferenceIfCleared
}

// Run reads all records, and waits for their outcomes. The result is valid even if Run returns an error. If To
// drafts the commands instead of sending them, the error is an [AddedToDraftError].
func (im *Importer) Run(ctx context.Context, rows *RowReader) (ImportResult, error) {
	if unread := rows.UnreadTables(); im.Sync && !im.Anyway && len(unread) > 0 {
		return ImportResult{}, problem.Errorf("sync: the tables in sheets %s were skipped, so their listings would be lifted; %s", strings.Join(unread, ", "),
			problem.Remedy("add --sheet all, or add --anyway if those sheets are not part of the list",
				"enter “all” under “Worksheet”, or remove the sheets that are not part of the list"))
	}
	clone := *im
	im = &clone
	group, groupCtx := errgroup.WithContext(ctx)
	group.SetLimit(cmp.Or(im.InFlight, defaultInFlight))
	run := &importRun{Importer: im, ctx: groupCtx, group: group, next: newPendingCommand(),
		inFlight: map[listingKey]*pendingCommand{}}
	if im.To != nil {
		im.To = positionRecorder{im.To, run}
	} else if im.Effects != nil && im.node != nil && !im.Reporter.IsZero() {
		run.preview = &preview{repeatedLines: map[int]bool{}, shrinkingCases: map[string]bool{}, updates: map[string]listingUpdate{}}
		im.Comparer = cmp.Or[ReportComparer](im.Comparer, im.node)
	}
	im.Effects = cmp.Or(im.Effects, &ImportEffects{})
	run.markSource()
	if run.marksLedger {
		run.firstIdentifiers = firstIdentifiersOf(rows)
	}
	if im.Standing != nil || im.LiftReplaced != nil { // lifts may follow the reports
		run.startMarking()
	}
	run.watchForDeletedIdentifiers(rows)
	if rows.HasDelistingDates() {
		rows.Peek() // shows whether every row has one
	}
	run.Template.isDryRun = run.To == nil
	run.Template.cutsNotes = !im.Strict
	run.isPublicList = rows.Format() == FormatIPsum && im.Template.Item.Origin.Kind == risk.OriginCopy
	run.isSanctionsList = rows.IsPublishedList()
	if im.To == nil && im.onRecord == nil || im.Standing != nil || rows.IgnoresDuplicates() {
		run.subjects = newFileSubjects(&im.Template, rows.Kinds(im.Template.Kind))
	}
	run.configureSanctionsSync(rows)
	run.startCorrections(rows)
	if (im.To != nil || run.preview != nil) && im.Past != nil && im.Keys != nil {
		run.moves = listingMoves{}
	}
	err := run.refuseRoundedFile(rows)
	if err == nil {
		err = run.askForCodeTableEarly(rows)
	}
	if err == nil {
		err = run.readAll(rows)
	}
	if im.HasRead != nil {
		im.HasRead()
	}
	if err == nil {
		err = run.flushBufferedRecords(true)
	}
	if err == nil {
		err = run.shortening.visit(run.sendShortening)
	}
	run.shortening.discard()
	run.stopComparing()
	if sendErr := group.Wait(); sendErr != nil {
		err = sendErr // the reason why reading stopped
	}
	if err == nil {
		err = ctx.Err()
	}
	if err == nil {
		err = run.addedToDraftErr // the next steps need the outcomes
	}
	if err == nil {
		run.compareFields(ctx)
		err = run.liftAndEnd(ctx, rows)
		run.finishChanges()
	}
	return run.finalResult(), err
}

// liftAndEnd lifts the listings that the import replaces or drops, and marks the import's end. An import
// has also ended if a safeguard has kept the dropped listings.
func (run *importRun) liftAndEnd(ctx context.Context, rows *RowReader) error {
	if err := run.liftMoved(ctx); err != nil {
		return err
	}
	if err := run.liftRemoved(ctx, rows); err != nil {
		return err
	}
	if run.LiftReplaced != nil && run.To != nil && run.result.Rejected == 0 {
		lifted, err := run.LiftReplaced(ctx, run.To)
		run.result.Lifted += lifted
		if err != nil {
			return err
		}
	}
	return cmp.Or(run.markEnd(ctx), run.Effects.HeldBack)
}

func (run *importRun) readAll(rows *RowReader) error {
	for run.ctx.Err() == nil {
		row, err := rows.Next()
		if isEOF(err) {
			err := run.submitNext(true)
			run.progress(true)
			return err
		}
		if err != nil {
			return problem.Errorf("read line %d: %w", rows.LineOf(row), err)
		}
		run.count(&run.result.Read)
		if err := run.addRow(rows, row); err != nil {
			return err
		}
		run.progress(false)
	}
	return run.ctx.Err()
}

func (run *importRun) progress(force bool) {
	if run.Progress != nil && (force || run.result.Read%risk.MaxItems == 0) {
		run.Progress(run.result.Read)
	}
}

func (run *importRun) count(n *int) {
	run.mu.Lock()
	defer run.mu.Unlock()
	*n++
}
