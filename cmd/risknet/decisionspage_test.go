//go:build guides

package main

import "testing"

const decisionsPage = "../../docs/decisions.md"

// TestCommandsInDecisionsDoc runs the commands in docs/decisions.md and verifies their output; see
// [TestTutorials].
func TestCommandsInDecisionsDoc(t *testing.T) {
	t.Parallel()
	runAndComparePage(t, decisionsPage, readBlocks(t, decisionsPage))
}
