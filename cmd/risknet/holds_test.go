//go:build guides

package main

import "testing"

const holdsPage = "../../docs/holds.md"

// TestCommandsInHoldsDoc runs the commands in docs/holds.md and verifies their output; see
// [TestTutorials].
func TestCommandsInHoldsDoc(t *testing.T) {
	t.Parallel()
	runAndComparePage(t, holdsPage, readBlocks(t, holdsPage))
}
