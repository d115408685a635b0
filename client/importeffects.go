package client

import "github.com/risknet/risknet/risk"

// ImportEffects collects the effects of one import. Read it after the import has returned.
type ImportEffects struct {
	// Changes is nil if the import stopped early, or if a dry run could not compare every record with the listings.
	Changes *Changes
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
