package main

import "testing"

// TestPageOfEscrow runs the commands of the page about escrows, and compares their output; see [TestTutorials].
func TestPageOfEscrow(t *testing.T) {
	t.Parallel()
	const page = "../../docs/escrow.md"
	compareOutputs(t, page, readBlocks(t, page))
}
