package main

import "testing"

const holdsPage = "../../docs/holds.md"

// TestPageOfHolds runs the commands in docs/holds.md and verifies their output; see
// [TestTutorials].
func TestPageOfHolds(t *testing.T) {
	t.Parallel()
	runAndComparePage(t, holdsPage, readBlocks(t, holdsPage))
}
