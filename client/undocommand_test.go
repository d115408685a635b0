package client

import "testing"

func TestUndoCommandCoversImportRange(t *testing.T) {
	r := ImportResult{}
	for _, index := range []uint64{52, 51, 56, 53} { // an import's commands finish in any order
		r.includeLedgerIndex(index)
	}
	if got, want := UndoCommand(r.From, r.Size), "risknet list undo 51-57"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
