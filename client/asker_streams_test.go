package client_test

import (
	"testing"
	"time"

	"github.com/risknet/risknet/client"
)

// If a node ends a stream on which nothing was asked, the node is at fault, whatever the error says. So the lane
// pauses, and longer each time.
func TestANodeThatEndsEachStreamIsNotPestered(t *testing.T) {
	runWithNodes(t, 1, func(t *testing.T, w *fakeNodes) {
		const many = 1000
		w.nodes[0].streamsToEnd = many
		w.startAsker(client.AskerConfig{Streams: 1})
		time.Sleep(2 * time.Second) // in fake time
		w.nodes[0].mu.Lock()
		defer w.nodes[0].mu.Unlock()
		if opened := many - w.nodes[0].streamsToEnd; opened < 2 || opened > 20 {
			t.Errorf("%d streams in two seconds", opened)
		}
	})
}
