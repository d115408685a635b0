package node

import (
	"testing"
	"time"
)

// A node polls the leader for the commit index. A mark holds the time of one poll and the index
// that the leader returned. The node reaches a mark when it has applied all entries up to that
// index.

// The leader commits ten entries per poll. The node always lags five polls behind, so it never
// reaches the commit index from the latest poll.
func TestConstantLagGivesConstantAge(t *testing.T) {
	const step = 250 * time.Millisecond
	var pending pendingMarks
	start := time.Unix(1_800_000_000, 0)
	for poll := range 3 * maxPendingMarks {
		now := start.Add(time.Duration(poll) * step)
		pending.add(commitMark{now, uint64(100 + 10*poll)})
		at, ok := pending.removeUpTo(uint64(100 + 10*(poll-5)))
		if ok != (poll >= 5) || ok && now.Sub(at) != 5*step {
			t.Fatalf("poll %d: got reached=%t, age %v", poll, ok, now.Sub(at))
		}
	}
}

func TestFullQueueKeepsOldestAndNewestMarks(t *testing.T) {
	var pending pendingMarks
	for poll := range int64(2 * maxPendingMarks) {
		pending.add(commitMark{time.Unix(poll, 0), uint64(100 + poll)})
	}
	if _, ok := pending.removeUpTo(99); ok || len(pending) != maxPendingMarks {
		t.Fatalf("a mark was reached too early: %t; %d marks are kept", ok, len(pending))
	}
	if at, _ := pending.removeUpTo(105); at.Unix() != 5 {
		t.Errorf("index 105: got time %d, want 5", at.Unix())
	}
	if at, _ := pending.removeUpTo(1 << 40); at.Unix() != 2*maxPendingMarks-1 || len(pending) != 0 {
		t.Errorf("got a newest mark at second %d, and %d marks left", at.Unix(), len(pending))
	}
}
