package node

import (
	"testing"
	"time"
)

// The leader commits ten entries between two questions. The node always has the entries up to the fifth question
// before the newest, so it never reaches the newest mark.
func TestAgeOfANodeThatStaysBehindDoesNotGrow(t *testing.T) {
	const step = 250 * time.Millisecond
	var pending pendingMarks
	start := time.Unix(1_800_000_000, 0)
	for question := range 3 * maxPendingMarks {
		now := start.Add(time.Duration(question) * step)
		pending.add(commitMark{now, uint64(100 + 10*question)})
		at, ok := pending.reach(uint64(100 + 10*(question-5)))
		if ok != (question >= 5) || ok && now.Sub(at) != 5*step {
			t.Fatalf("question %d: a mark was reached: %t, with the age %v", question, ok, now.Sub(at))
		}
	}
}

func TestNodeThatAppliesNothingKeepsTheOldestMarksAndTheNewest(t *testing.T) {
	var pending pendingMarks
	for question := range int64(2 * maxPendingMarks) {
		pending.add(commitMark{time.Unix(question, 0), uint64(100 + question)})
	}
	if _, ok := pending.reach(99); ok || len(pending) != maxPendingMarks {
		t.Fatalf("a mark was reached too early: %t; %d marks are kept", ok, len(pending))
	}
	if at, _ := pending.reach(105); at.Unix() != 5 {
		t.Errorf("index 105 has the mark of second %d", at.Unix())
	}
	if at, _ := pending.reach(1 << 40); at.Unix() != 2*maxPendingMarks-1 || len(pending) != 0 {
		t.Errorf("the newest mark is of second %d, and %d marks are left", at.Unix(), len(pending))
	}
}
