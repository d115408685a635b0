package client

import (
	"cmp"
	"context"
	"crypto/sha256"
	"io"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/bilingual"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/token"
)

// Sender signs a command and sends it until its outcome is known. [Author] is one.
type Sender interface {
	Do(context.Context, risk.Params, []risk.Item, []risk.Body) (*apiv1.Receipt, error)
}

// Importer turns a file of identifiers into listings.
//
// It keeps a few commands in flight and remembers which listings they are about. If a later record is about the same
// listing, it waits for the earlier command, so the result is the same as if the records were sent one by one. An
// interrupted import is run again from the beginning. Listings that exist already are then unchanged.
type Importer struct {
	// Template has the values for everything that a record does not say.
	Template Report
	// Keys make the tokens. Nil in a dry run.
	Keys *Keyring
	// To sends the commands. Nil means a dry run: every record is read, normalised and checked, and nothing is sent.
	To Sender
	// HubKeys is the number of the hub's keys that would sign. A dry run needs it, because the network accepts a broad
	// prefix or a top-level domain only with the signatures of [risk.BroadSigners] keys.
	HubKeys int
	// InFlight is the largest number of commands in flight at a time. Zero means 8.
	InFlight int
	// Reject is called for each rejected record, in no particular order. An error from it ends the import.
	Reject func(Reject) error
	// Progress, if set, is called now and then with the number of records that have been read.
	Progress func(read int)
	// HasRead, if set, is called when the import stops reading the list, also after an interruption. Commands may still
	// be in flight.
	HasRead func()
	// Stage, if set, is called when another phase begins that may take long: "extend", "compare" (with the current
	// listings) or "lift". Total is the number of listings, or zero if that is not known. The returned function is
	// called now and then with the number of listings done.
	Stage func(name string, total int) (done func(count int))

	// Standing exports the current listings. Run lifts the ones that the reporter made from this source and that the
	// source has taken back. Nil lifts nothing.
	Standing Exporter
	// Past exports earlier listings. If a list has not changed for longer than its listings live, Run then does not
	// renew listings that have ended. Nil makes them again.
	Past Exporter
	// Comparer finds the records of a long list that have not changed. Run then extends their listings with short
	// commands, and keeps the records in a temporary file meanwhile. The network must have the protocol of
	// [risk.KindExtend], and To must not draft commands. Nil sends every record as a report.
	Comparer ReportComparer
	// Reporter is the institution that reports. Standing and Past are searched for its listings only.
	Reporter risk.ID
	// Sync also lifts the listings that the source no longer names. If the source names less than half of the current
	// listings, Run does not do that, and returns a [ShrunkError], unless Anyway is set.
	Sync, Anyway bool

	// Source names the list from which own cases come; see [SourceOf]. It is empty for cases that come from no list.
	// The network must have [SourcesProtocol] or a later one.
	Source string

	// Exact says that numbers ending in zeros are real. Otherwise they may be refused, because a spreadsheet may have
	// rounded them.
	Exact bool

	// Cases makes one case of a record with several identifiers. The network must have [CasesProtocol] or a later one.
	// If Cases is false, such a record is rejected.
	Cases bool

	// Own also sets an exception of the institution for the records that were listed. The exception ends with the
	// listing. Nil sets none.
	Own *OwnExceptions

	// Strict rejects a record if its free texts contain a personal number. Otherwise the number is masked.
	Strict bool

	// AskCodeTable is called once if a list names only persons and its risk types are bare numbers, because a number may
	// mean one type for persons and another for merchants. It asks the user which table the numbers are from. If
	// AskCodeTable is nil, they are read as types of merchants, and ImportResult.AmbiguousCodes counts them.
	AskCodeTable func(*AmbiguousTypeError) (risk.CodeTable, error)

	types   typeCheck
	anyCode bool // institution codes need not be in the directory
	// each, if set, is called in a dry run with the identifiers of each readable record, also of repeated ones. The run
	// then only looks for subjects.
	each func(*Report, []token.Subject) error
}

// Reject is a record that was rejected.
type Reject struct {
	Line   int
	Reason string
	Input  string // the record as written in the file
	// InChinese is Reason in Chinese; empty if there is none.
	InChinese string
}

// ImportResult counts records. Read is the sum of the fields from Accepted to Ended.
type ImportResult struct {
	Read      int
	Accepted  int // new subjects
	Unchanged int // listed already, or earlier in the file
	Revised   int // listed already, with other content
	Extended  int // listed already, with an earlier end
	Rejected  int
	Ended     int // not listed, because the source has taken them back
	// Lifted counts the listings that were lifted, because the source has taken them back or no longer names them.
	Lifted int
	// PredictedShrinkage is set in a dry run if the real import would return this error. Lifted then includes
	// listings that the real import would keep.
	PredictedShrinkage *ShrunkError
	// Moved counts the listings that were made under an older token key or an older normal form, and have been replaced
	// by listings under the newer one.
	Moved int
	// Kept counts listings that the file does not name, and that Sync left because
	// they were reported after the file was made.
	Kept int
	// Elsewhere counts listings that the file does not name, and that Sync left because another file of the same source
	// may name them, such as alt.csv of the US Treasury.
	Elsewhere int
	// Stale counts the records of a copy that has not changed for longer than its listings live. They renew no listing.
	Stale int
	// Unnamed counts the records with a risk code that has no name; nil if there were none.
	Unnamed *RiskCodeCounts
	// AmbiguousCodes counts the records of persons whose risk type was a number that means one type for persons and another for
	// merchants. It was read as a type of merchants.
	AmbiguousCodes *RiskCodeCounts
	// Unlisted are institution codes that the directory does not have; nil if there were none.
	Unlisted *UnlistedCodes
	// Own counts the records for which the import has set an exception of the institution. An exception that was set by
	// itself stays, and its record is not counted.
	Own int
	// Masked counts the records with a personal number in their free texts. The number was masked.
	Masked int
	// Undated counts results of inspections without a date. They count as made now, so an older file may replace newer
	// results.
	Undated int
	// Zone names the zone in which dates were read as days; empty if there were none.
	Zone string
	// Size is the size that the ledger must have for every outcome to be visible.
	Size uint64
	// From is the first leaf that an undo of the import needs. The last one is before Size. See [UndoCommand].
	From uint64
	// CanUndo is set if the import has made, changed or lifted a listing. An extension cannot be undone.
	CanUndo bool

	// Suspended is the number of records whose listings the hub has suspended. These listings stay suspended.
	Suspended int

	unanswered bool // an interrupted command may still become a leaf
}

const (
	defaultInFlight = 8
	// batchBytes keeps a command with its bodies below risk.MaxEntryBytes.
	batchBytes = risk.MaxEntryBytes - risk.MaxHeaderBytes - 64<<10
)

// listingKey identifies a listing within an import. Two records with the same listingKey are about the same
// listing.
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
	ended    map[listingKey]bool // nil until a record of a stale copy needs it
	moves    moves               // nil if older listings are not replaced
	comparisons

	isInOtherFile func(*apiv1.Listing) bool // set if a file that was not given may name a listing

	hasExactNumbers bool // has long numbers that no spreadsheet has rounded
	unread          unreadLines
	sources         sources // nil if the list has no mark
	isPublicList    bool    // the file is a public list, compiled from other lists

	mu       sync.Mutex
	drafted  error // an [AddedToDraftError] if commands are drafted, not sent
	result   ImportResult
	inFlight map[listingKey]*pendingCommand
	// ledgerSizeAfterExtend is the size of the ledger after the last [risk.Extend] command; zero if there was none.
	ledgerSizeAfterExtend uint64
}

// Run reads all records, and returns when each has its outcome. The result is also valid together with an error. If To
// drafts the commands instead of sending them, the error is an [AddedToDraftError].
func (im *Importer) Run(ctx context.Context, rows *RowReader) (ImportResult, error) {
	if unread := rows.UnreadTables(); im.Sync && !im.Anyway && len(unread) > 0 {
		return ImportResult{}, bilingual.Errorf("工作表 %s 未读取，其中的主体将被撤销报送；请使用 --sheet all，如不属于该名单请使用 --yes",
			"sync: the sheets %s have tables that are not read, so the listings in them would be lifted; add --sheet all, or --yes if they are not part of the list", strings.Join(unread, ", "))
	}
	marked := *im
	im = &marked
	group, inner := errgroup.WithContext(ctx)
	group.SetLimit(cmp.Or(im.InFlight, defaultInFlight))
	run := &importRun{Importer: im, ctx: inner, group: group, next: newPendingCommand(),
		inFlight: map[listingKey]*pendingCommand{}}
	if im.To != nil {
		im.To = leafRecorder{im.To, run}
	}
	run.markSource()
	run.Template.isDryRun = run.To == nil
	run.isPublicList = rows.Format() == FormatIPsum && im.Template.Item.Origin.Kind == risk.OriginCopy
	if im.To == nil && im.each == nil || im.Standing != nil || rows.IgnoresDuplicates() {
		run.subjects = newFileSubjects(&im.Template, rows.Kinds(im.Template.Kind))
	}
	run.setRemovableSanctions(rows)
	if im.To != nil && im.Past != nil && im.Keys != nil {
		run.moves = moves{}
	}
	err := run.refuseRoundedFile(rows)
	if err == nil {
		err = run.askForTableEarly(rows)
	}
	if err == nil {
		err = run.readAll(rows)
	}
	if im.HasRead != nil {
		im.HasRead()
	}
	if err == nil {
		err = run.sendWaiting(true)
	}
	run.stopComparing()
	if sent := group.Wait(); sent != nil {
		err = sent // the reason why reading stopped
	}
	if err == nil {
		err = ctx.Err()
	}
	if err == nil {
		err = run.drafted // the next steps need the outcomes
	}
	if err == nil {
		err = run.liftMoved(ctx)
	}
	if err == nil {
		err = run.liftTakenBack(ctx)
	}
	return run.finalResult(), err
}

func (run *importRun) readAll(rows *RowReader) error {
	for run.ctx.Err() == nil {
		row, err := rows.Next()
		if isEnd(err) {
			err := run.submitNext(true)
			run.progress(true)
			return err
		}
		if err != nil {
			return bilingual.Errorf("第 %d 行：%v", "read line %d: %w", rows.LineOf(row), err)
		}
		run.count(&run.result.Read)
		if err := run.addRow(rows, row); err != nil {
			return err
		}
		run.progress(false)
	}
	return run.ctx.Err()
}

func (run *importRun) progress(now bool) {
	if run.Progress != nil && (now || run.result.Read%risk.MaxItems == 0) {
		run.Progress(run.result.Read)
	}
}

// addRow adds one record to the next command, or rejects it.
func (run *importRun) addRow(rows *RowReader, row Row) error {
	report, subject, err := run.parseRow(rows, row)
	if err != nil {
		if subject.Kind != 0 && !strings.Contains(subject.Value, "*") { // rejected, but still named by the file
			run.recordSubject(&report, subject, run.tokenOf(subject))
		} else {
			run.recordUnreadableRow(rows, row)
		}
		return run.reject(row, err)
	}
	if len(report.others) > 0 {
		return run.addCase(rows, row, &report)
	}
	asked := run.tokenOf(subject)
	again := run.recordSubject(&report, subject, asked)
	if report.isDelisted() {
		run.count(&run.result.Ended)
		return nil
	}
	run.countUnnamedCode(report.Item.Code)
	if err := run.validateType(&report); err != nil {
		return run.reject(row, err)
	}
	if err := run.countInstitutionCode(subject); err != nil {
		return run.reject(row, err)
	}
	item, body, err := run.makeListing(&report, subject, asked)
	key := listingKey{asked.Kind, asked.Token, item.List, item.Code, item.Origin}
	if err == nil && report.isStale() {
		run.count(&run.result.Stale)
		ended, failed := run.hasEnded(&report, key)
		if failed != nil {
			return failed
		}
		if ended {
			err = errStale
		}
	}
	switch {
	case err != nil:
		return run.reject(row, err)
	case again && (rows.IgnoresDuplicates() || run.To == nil):
		run.count(&run.result.Unchanged)
	case run.To == nil:
		return run.countDryRun(&report, subject)
	default:
		run.recordMove(subject, asked, &item)
		return run.enqueueItem(row, key, item, body)
	}
	return nil
}

// countDryRun counts a record in a dry run, and passes its identifiers to each.
func (run *importRun) countDryRun(report *Report, subjects ...token.Subject) error {
	run.count(&run.result.Accepted)
	if run.each == nil {
		return nil
	}
	return run.each(report, subjects)
}

// makeListing makes the item and the body of a listing. In a dry run it also refuses a broad prefix or a top-level domain if
// too few keys of the hub would sign, as the network would.
func (run *importRun) makeListing(report *Report, s token.Subject, asked risk.TokenLookup) (risk.Item, risk.Body, error) {
	if run.each != nil {
		return report.Item, risk.Body{}, nil // the body is not needed
	}
	before := report.maskedField
	item, body, err := report.makeListing(s, asked)
	if err == nil {
		err = run.countMasked(report, before)
	}
	if err == nil && run.To == nil && item.Scope.Broad() && run.HubKeys < risk.BroadSigners {
		err = refusal(risk.NeedsCosigner.String())
	}
	return item, body, err
}

// parseRow parses a record and brings its identifier into normal form. If it returns a subject together with an error, the
// file still names that subject.
func (run *importRun) parseRow(rows *RowReader, row Row) (Report, token.Subject, error) {
	report := run.Template
	report.acceptsSeveral = run.Cases
	if row.Fault != "" {
		return report, token.Subject{}, row.Err()
	}
	if known, err := report.setFields(rows.Columns, row.Cells); err != nil {
		subject, failed := report.subject()
		if !known || failed != nil || len(report.others) > 0 {
			subject = token.Subject{}
		}
		return report, subject, err
	}
	if err := cmp.Or(run.askForTable(&report), report.validateInspection()); err != nil {
		return report, token.Subject{}, err
	}
	if report.hasDays && run.result.Zone == "" {
		run.result.Zone = zoneName(report.now)
	}
	if report.Value == "" && len(rows.Kinds(0)) > 0 {
		return report, token.Subject{}, errNoIdentifier
	}
	if len(report.others) > 0 {
		return report, token.Subject{}, nil // see addCase
	}
	subject, err := report.subject()
	if err == nil {
		if err = run.refuseSpreadsheetRounding(subject); err != nil {
			subject = token.Subject{} // a rounded number is another subject's
		}
	}
	if err == nil && report.inspections != nil {
		if err = report.inspections.addResult(&report, subject, row.Line); err != nil {
			subject = token.Subject{} // another result counts
		} else if report.inspectedOn.first == 0 {
			run.count(&run.result.Undated)
		}
	}
	return report, subject, err
}

// enqueueItem adds an item to the next command.
func (run *importRun) enqueueItem(row Row, key listingKey, item risk.Item, body risk.Body) error {
	run.next.add(row, key, item, body)
	if len(run.next.items) == risk.MaxItems || run.next.bytes > batchBytes {
		return run.submitNext(false)
	}
	return nil
}

// RiskCodeCounts counts the records with each risk code that [risk.RiskTypeOf] does not
// know.
type RiskCodeCounts struct{ Records map[uint16]int }

// countUnnamedCode counts a risk code without a name. Only the reading goroutine may call it.
func (run *importRun) countUnnamedCode(code uint16) {
	if _, named := risk.RiskTypeOf(code); named {
		return
	}
	if run.result.Unnamed == nil {
		run.result.Unnamed = &RiskCodeCounts{Records: map[uint16]int{}}
	}
	run.result.Unnamed.Records[code]++
}

func (run *importRun) count(n *int) {
	run.mu.Lock()
	defer run.mu.Unlock()
	*n++
}

// tokenOf returns the token of a subject. Without keys, as in a dry run, it returns a hash in its place.
func (run *importRun) tokenOf(s token.Subject) risk.TokenLookup {
	if run.Keys != nil {
		return run.Keys.ring.ListSubject(s)
	}
	sum := sha256.Sum256([]byte(s.Value))
	return risk.TokenLookup{Kind: s.Kind, Scope: s.Scope, Epoch: 1, Token: risk.Token(sum[:16])}
}

// recordSubject records that the file names a subject, and reports whether an earlier record has listed the same subject.
func (run *importRun) recordSubject(report *Report, s token.Subject, asked risk.TokenLookup) bool {
	if run.subjects == nil {
		return false
	}
	run.registerMerchantTableCode(asked.Kind, &report.Item)
	tokens := []risk.Token{asked.Token}
	if run.Keys != nil {
		for _, other := range run.Keys.ring.ReplacedTokens(s) {
			tokens = append(tokens, other.Token)
		}
	}
	return run.subjects.add(claimOf(asked.Kind, &report.Item), tokens, !report.isDelisted())
}

// OpenRows opens a file for an import. If the template has no source date, it gets the time at which the source made
// the file. If the file does not say that, it gets the time at which the file was last changed. Each later import
// renews the listings that an [Importer] reports with such a date.
func (r *Report) OpenRows(in io.Reader, changed time.Time, o RowOptions) (*RowReader, error) {
	o.Fields, o.Identity, o.Kind, o.RefusesHiddenRows = ReportFields(), "value", r.Kind, true
	if o.Format.Source() != "" {
		o.Only = r.Kind
	}
	if o.Zone == nil {
		o.Zone = r.now.Location()
	}
	r.now = r.now.In(o.Zone) // a date is a day there
	rows, err := NewRowReader(in, o)
	if err != nil {
		return nil, err
	}
	if r.Item.SourceDate != 0 {
		return rows, nil
	}
	made, err := ParseTime(rows.CreatedAt())
	if (err != nil || made == 0) && !changed.IsZero() {
		made = changed.UnixMilli()
	}
	r.Item.SourceDate, r.fileTime, r.isUndated = made, made, true
	return rows, nil
}
