package main

import "testing"

// TestPageOfEscrow runs the commands in the documentation of escrows and verifies their output; see
// [TestTutorials].
func TestPageOfEscrow(t *testing.T) {
	t.Parallel()
	const page = "../../docs/escrow.md"
	runAndComparePage(t, page, readBlocks(t, page))
}
