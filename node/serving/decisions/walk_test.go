package decisions

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// walkTransactions reads the stored answers backwards in time, until it reaches the start time or
// isDone returns true. It returns the sorted transaction ids that it saw. It also returns the time
// back to which it has read every answer.
func (node *testNode) walkTransactions(t *testing.T, start int64, isDone func(since int64) bool) (seen []string, since int64) {
	t.Helper()
	// The walk calls See for each answer, and continues while More returns true.
	w := &Walk{Institution: "acme", From: start, To: node.now + 1, More: func(since int64) bool { return !isDone(since) },
		See: func(decision *apiv1.Decision) error { seen = append(seen, decision.Payment.TransactionId); return nil }}
	since, err := node.Walk(t.Context(), w)
	if err != nil {
		t.Fatal(err)
	}
	slices.Sort(seen)
	return seen, since
}

func TestWalkVisitsEachAnswerOnce(t *testing.T) {
	node := newTestNode(t, "n1")
	var wantIDs []string
	var times []int64
	rapid.Check(t, func(rt *rapid.T) { // some payments are hours apart, others only milliseconds
		node.now += rapid.SampledFrom([]int64{0, 1, 900, 50_000, 9_000_000}).Draw(rt, "gap")
		advice := rapid.SampledFrom([]string{"allow", "deny"}).Draw(rt, "advice")
		transactionID := fmt.Sprintf("T-%04d", len(wantIDs))
		node.storeDecision(t, node.now, "acme", transactionID, advice)
		node.storeDecision(t, node.now, "beta", "other-institution", advice)
		wantIDs, times = append(wantIDs, transactionID), append(times, node.now)
	})
	never := func(int64) bool { return false }
	if seen, since := node.walkTransactions(t, 0, never); !slices.Equal(seen, wantIDs) || since != times[0] {
		t.Errorf("got %d answers, want %d; since is off by %d", len(seen), len(wantIDs), since-times[0])
	}
	for i, from := range times {
		first, _ := slices.BinarySearch(times, from)
		if seen, since := node.walkTransactions(t, from, never); !slices.Equal(seen, wantIDs[first:]) || since != from {
			t.Fatalf("starting at answer %d: got %d answers; since is off by %d", i, len(seen), since-from)
		}
	}
	// If More ends a walk early, the walk must still have read all answers since the returned time.
	for windows := range 5 {
		seen, since := node.walkTransactions(t, 0, func(int64) bool { windows--; return windows < 0 })
		if first, _ := slices.BinarySearch(times, since); !slices.Equal(seen, wantIDs[first:]) {
			t.Errorf("since %d: want %d answers, got %d", since, len(wantIDs)-first, len(seen))
		}
	}
}

// A caller that tries out rules on stored answers has only a few seconds, and the rules can be
// slow. So a walk must be able to stop partway through a busy second.
func TestWalkCanEndWithinBusySecond(t *testing.T) {
	node := newTestNode(t, "n1")
	const answerCount = 4 * maxWindowRecords
	for i := range answerCount {
		node.storeDecision(t, node.now+int64(i)/40, "acme", "T", "allow")
	}
	node.now += answerCount / 40
	seen, since := node.walkTransactions(t, 0, func(int64) bool { return true })
	if len(seen) == 0 || len(seen) > maxWindowRecords || since <= startTime {
		t.Errorf("%d of %d answers were read before the walk could end", len(seen), answerCount)
	}
	if seen, _ := node.walkTransactions(t, 0, func(int64) bool { return false }); len(seen) != answerCount {
		t.Errorf("%d of %d answers were read", len(seen), answerCount)
	}
}

// One node may serve two institutions that use the same transaction ids.
func TestWalkIgnoresOutcomesOfOtherInstitutions(t *testing.T) {
	node := newTestNode(t, "n1")
	node.storeDecision(t, startTime, "acme", "T-1", "deny")
	node.storeDecision(t, startTime, "beta", "T-1", "deny")
	node.now = startTime + 1000
	for institution, result := range map[string]string{"acme": "approved", "beta": "confirmed_fraud"} {
		if results, err := node.Report(t.Context(), []*apiv1.PaymentOutcome{{TransactionId: "T-1", Result: result}}, institution); err != nil || results[0].Decisions != 1 {
			t.Fatal(results, err)
		}
	}
	w := &Walk{Institution: "acme", To: node.now, More: func(int64) bool { return true }, See: func(*apiv1.Decision) error { return nil }}
	if _, err := node.Walk(t.Context(), w); err != nil {
		t.Fatal(err)
	}
	var got []string
	shouldContinue, isWanted := func() bool { return true }, func(*apiv1.PaymentOutcome) bool { return true }
	if err := node.Outcomes(t.Context(), w, shouldContinue, isWanted, func(o *apiv1.PaymentOutcome) { got = append(got, o.Result) }); err != nil || !slices.Equal(got, []string{"approved"}) {
		t.Errorf("got %q, %v; want only approved", got, err)
	}
}
