package client

import "testing"

func TestUndoCommandCoversImportRange(t *testing.T) {
	r := ImportResult{}
	for _, leaf := range []uint64{52, 51, 56, 53} { // receipts come in any order
		r.addLeaf(leaf)
	}
	if got, want := UndoCommand(r.From, r.Size), "risknet list undo 51-57"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
