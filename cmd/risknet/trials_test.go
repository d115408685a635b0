//go:build guides

package main

import "testing"

const trialsPage = "../../docs/trials.md"

// TestCommandsOfTrialsPage runs the commands in docs/trials.md and verifies their output; see
// [TestTutorials].
func TestCommandsOfTrialsPage(t *testing.T) {
	t.Parallel()
	runAndComparePage(t, trialsPage, readBlocks(t, trialsPage))
}
