package messages

import (
	"fmt"
	"maps"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/risknet/risknet/api/partner"
	apiv1 "github.com/risknet/risknet/api/v1"
)

// A hold stops the payout for a purchase order. The messages about one hold form a thread.

// reader simulates a client that resumes from its last cursor and remembers the state of each hold.
type reader struct {
	cursor uint64
	states map[string]string
}

func (r *reader) read(t *rapid.T, box *testBox) {
	for _, view := range box.ThreadsAfter(r.cursor, wallet, anyMessage) {
		if view.Cursor <= r.cursor {
			t.Fatalf("cursor %d comes after %d", view.Cursor, r.cursor)
		}
		r.cursor, r.states[view.About] = view.Cursor, stateOf(box, view)
	}
}

func stateOf(box *testBox, t Thread) string {
	if h := partner.HoldOf(t.Messages, box.now.UnixMilli()); h != nil {
		return fmt.Sprint(h.State, h.EndedAtMs, t.Waiting)
	}
	return "the request is missing"
}

// Messages come in any order, and the node restarts at any time. A reader that continues after its last cursor must
// end up with the same states as a reader that starts from the beginning.
func TestResumingReaderMissesNothing(t *testing.T) {
	rapid.Check(t, func(r *rapid.T) {
		box := newTestBox(t)
		defer box.Close()
		client := &reader{states: map[string]string{}}
		var sent []*apiv1.KeptMessage
		for range rapid.IntRange(1, 30).Draw(r, "steps") {
			switch rapid.SampledFrom([]string{"send", "send", "repeat", "receipt", "wait", "restart", "tick", "read"}).Draw(r, "step") {
			case "send":
				messageType := rapid.SampledFrom([]string{partner.Ask, partner.Held, partner.Refused, partner.Withdraw}).Draw(r, "type")
				from, to := wallet, acquirer
				if messageType == partner.Held || messageType == partner.Refused {
					from, to = acquirer, wallet
				}
				sent = append(sent, box.message(rapid.IntRange(1, 3).Draw(r, "thread"), from, to, messageType))
				box.put(sent[len(sent)-1])
			case "repeat":
				box.put(sent...)
			case "receipt":
				if len(sent) > 0 {
					box.put(withReceipt(rapid.SampledFrom(sent).Draw(r, "message")))
				}
			case "wait":
				box.now = box.now.Add(rapid.SampledFrom([]time.Duration{time.Millisecond, time.Hour, partner.AnswerWithin, 80 * time.Hour}).Draw(r, "duration"))
			case "restart":
				box.reopen()
			case "tick":
				box.tick()
			case "read":
				client.read(r, box)
			}
		}
		box.tick()
		client.read(r, box)
		want := map[string]string{}
		for _, view := range box.ThreadsAfter(0, wallet, anyMessage) {
			want[view.About] = stateOf(box, view)
		}
		if !maps.Equal(client.states, want) {
			r.Fatalf("resuming reader: got %v, want %v", client.states, want)
		}
	})
}
