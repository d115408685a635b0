package client

// ImportResult counts records. Read is the sum of the fields from Accepted to Ended.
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
	// Kept counts listings that are absent from the file but were not lifted, because they are newer than the file.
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
	// Masked counts the records in which a personal number was masked in a free-text field.
	Masked int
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
	// CanUndo is set if the import created, changed or lifted a listing. Extending an expiry cannot be undone.
	CanUndo bool
	// LacksUndo is set if the network's protocol is older than [UndoProtocol].
	LacksUndo bool

	// CoversInterruptedRuns is set if a completed import's range includes the interrupted runs of the same
	// list before it. That needs protocol 9.
	CoversInterruptedRuns bool

	// Suspended is the number of records whose listings the hub has suspended. These listings stay suspended.
	Suspended int

	hasUnansweredCommand bool // an interrupted command may still reach the ledger

	existing *listingSet // listings that the records matched; may be nil
}
