package client

import "fmt"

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

// UndoCommand returns the command line that undoes the import, or "" if nothing changed. If
// LacksUndo is set, the command only ends the new listings, as false reports. It is then "" if there
// are no new listings.
func (r *ImportResult) UndoCommand() string {
	switch {
	case !r.CanUndo, r.LacksUndo && r.Accepted == 0:
		return ""
	case r.LacksUndo:
		return "risknet list undo " + r.LedgerRange() + " --as-errors"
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
