package client

import (
	"cmp"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// Reject describes a rejected record.
type Reject struct {
	Line   int
	Reason string
	Input  string // the record as written in the file
	// InChinese is the Chinese translation of Reason, if any.
	InChinese string

	// These are Reason and InChinese for the console, if they differ. Strings keep equal rejects equal.
	consoleReason, consoleChinese string
}

func newReject(row *Row, reason error) Reject {
	r := Reject{Line: row.Line, Reason: reason.Error(), InChinese: problem.Chinese(reason), Input: row.Text}
	if text := problem.ForConsole(r.Reason, reason); text != r.Reason {
		r.consoleReason, r.consoleChinese = text, problem.ForConsole(r.InChinese, reason)
	}
	return r
}

// InConsole returns Reason and InChinese with remedies that name a form's fields instead of flags.
func (r Reject) InConsole() (english, chinese string) {
	return cmp.Or(r.consoleReason, r.Reason), cmp.Or(r.consoleChinese, r.InChinese)
}

// RiskCodeCounts counts records by risk code.
type RiskCodeCounts struct{ Records map[uint16]int }

// ImportResult counts records. Read is the sum of the fields from Accepted to Ended, unless a [ShrunkError]
// has held the records back.
type ImportResult struct {
	Read      int
	Accepted  int // new subjects
	Unchanged int // already listed, or repeated in the file
	Revised   int // already listed with different content
	Extended  int // already listed with an earlier expiry
	Rejected  int
	Ended     int // skipped because the source has withdrawn them
	// Lifted counts the listings that were lifted because the source has withdrawn or dropped them.
	Lifted int
	// PredictedShrinkage is set in a dry run if the real import would return this error. Lifted then includes
	// listings that the real import would keep.
	PredictedShrinkage *ShrunkError
	// Moved counts the listings that were replaced because the token key or the identifier's normal form has
	// changed.
	Moved int
	// Unmoved counts the records that stay under the older token key, because their listing is suspended, disputed
	// or capped, or has a link.
	Unmoved int
	// Kept counts listings that the file would have lifted or shortened, if they were not newer than the file.
	Kept int
	// KeptUnnamed counts listings that are absent from the file but were not lifted; see [Importer.KeepsUnnamed].
	KeptUnnamed int
	// Elsewhere counts listings that are absent from the file but were not lifted, because they may be in another
	// file from the same source, such as the US Treasury's alt.csv.
	Elsewhere int
	// Stale counts the records from a copied list that is older than the lifetime of its listings. These records do
	// not renew listings.
	Stale int
	// Unnamed counts the records with a risk code that has no name; nil if there were none.
	Unnamed *RiskCodeCounts
	// AmbiguousCodes counts the person records whose numeric risk type means one thing for persons and another for
	// merchants. The merchant meaning was used.
	AmbiguousCodes *RiskCodeCounts
	// Unlisted counts the unknown or retired institution codes; nil if there were none.
	Unlisted *UnlistedCodes
	// Own counts the records for which the import created an exception. An exception that was set separately is
	// left unchanged and is not counted.
	Own int
	// OwnKept counts the identifiers that keep a standalone exception, or a stricter one from another listing.
	OwnKept int
	// OwnEndsAt is when the first of these exceptions ends, in Unix milliseconds. It is zero if there is none.
	OwnEndsAt int64
	// WithOtherCard counts the records whose account number was not listed as a card, because they name another card.
	WithOtherCard int
	// UnsupportedCards counts the account numbers that were not listed as cards, because that requires
	// [Importer.Cases].
	UnsupportedCards int
	// Masked counts the records in which a personal number was masked in a free-text field.
	Masked int
	// CutNotes counts the records whose note was shortened to [risk.MaxTextBytes].
	CutNotes int
	// Undated counts inspection results without a date. They are treated as current, so importing an old file may
	// overwrite newer results.
	Undated int
	// Zone is the time zone used to interpret dates. It is empty if the file had no plain dates.
	Zone string
	// Size is the smallest ledger size at which every outcome is visible.
	Size uint64
	// From is the ledger index at which the import starts. An undo covers the range [From, Size); see
	// [UndoCommand].
	From uint64
	// CanUndo is set if the import created, changed or lifted a listing. An extension counts only with SavesDates.
	CanUndo bool

	// Suspended is the number of records whose listings the hub has suspended. These listings stay suspended.
	Suspended int

	hasUnansweredCommand bool // an interrupted command may still reach the ledger
	needsAllSources      bool // the ledger does not mark a move's report and lift as one import
}

// ImportEffects collects the effects of one import. Read it after the import has returned.
type ImportEffects struct {
	// Changes is nil if the import stopped early, or if a dry run could not compare every record with the listings.
	Changes      *Changes
	FieldChanges // only of a dry run
	// Cleared lists the identifiers that were left out of their records, because their listings had been cleared.
	Cleared []CellPosition
	// Terminations lists the IDs of the terminations that a sync kept, although the file lacks their merchants.
	Terminations []string
	// Later lists the IDs of the listings that were kept, because they are later than the file's removals.
	Later []string
	// CasesWithoutColumn counts the cases that were renewed with an identifier for which the file has no column.
	CasesWithoutColumn int
	// HeldBack is the import's error if the records were imported, but a safeguard has kept the listings to lift.
	HeldBack error
	// KeptOnlyRefused is set if HeldBack reports only refused removals that are due. All other lifts were sent.
	KeptOnlyRefused bool
}

// Changes counts each record once, unless its source has removed it. Lifted counts listings.
type Changes struct {
	New           int `json:"new"`
	Unchanged     int `json:"unchanged"`
	Extended      int `json:"extended"`
	Changed       int `json:"changed"`
	EndingEarlier int `json:"ending_earlier"` // the content may change too
	Rejected      int `json:"rejected"`
	Lifted        int `json:"lifted"`
}

// CellPosition is the position of an identifier in a file.
type CellPosition struct {
	Line int
	Kind risk.Kind
}
