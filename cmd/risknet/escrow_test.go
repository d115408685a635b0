//go:build guides

package main

import "testing"

// TestCommandsInEscrowDoc runs the commands in the documentation of escrows and verifies their output; see
// [TestTutorials].
func TestCommandsInEscrowDoc(t *testing.T) {
	t.Parallel()
	const page = "../../docs/escrow.md"
	runAndComparePage(t, page, readBlocks(t, page))
}
