package decisions

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// While the disk is full, three answers are lost, and the gap record that counts them cannot be
// written either. Once there is space again, lookups must report three missing answers.
func TestAnswersLostToFullDiskAreCounted(t *testing.T) {
	var isDiskFull atomic.Bool
	now := time.UnixMilli(startTime)
	// The option Hold suspends writing while it returns an error.
	logs, err := Open(t.TempDir(), Options{Keep: 24 * time.Hour, Bytes: 1 << 30, Now: func() time.Time { return now }, Hold: func() error {
		if isDiskFull.Load() {
			return errors.New("the disk is full")
		}
		return nil
	}})
	if err != nil {
		t.Fatal(err)
	}
	defer logs.Close()
	recorder := &gapRecorder{log: logs.Advised, from: startTime} // Advised is the log of answers stricter than "allow"
	storeAnswer := func() {
		t.Helper()
		if !logs.Advised.Append(startTime, [2]uint64{1, 2}, []byte{kindDecision}) {
			t.Fatal("the answer was not added to the log")
		}
		_ = logs.Advised.Flush() // fails while the disk is full
	}
	storeAnswer()
	recorder.record(startTime+1_000, 0)
	isDiskFull.Store(true)
	for range 3 {
		storeAnswer()
	}
	recorder.record(startTime+2_000, 0)
	recorder.record(startTime+3_000, 0)
	isDiskFull.Store(false)
	recorder.record(startTime+4_000, 0)
	recorder.record(startTime+5_000, 0)
	archive := NewArchive(logs, "n1", func() int64 { return startTime }, func(string) bool { return false })
	page, err := archive.List(context.Background(), parseFilter(t, &apiv1.ListDecisionsRequest{Advice: "deny"}))
	if missingAnswers := page.GetLeftOut(); err != nil || missingAnswers != 3 {
		t.Errorf("got %d missing answers, want 3: %v", missingAnswers, err)
	}
}

func parseFilter(t *testing.T, req *apiv1.ListDecisionsRequest) *Filter {
	t.Helper()
	f, err := ParseFilter(req, "acme")
	if err != nil {
		t.Fatal(err)
	}
	return f
}

// countingContext counts the calls to Err. Lookups call Err once per record, so this counts the
// records read.
type countingContext struct {
	context.Context
	calls int
}

func (c *countingContext) Err() error {
	c.calls++
	return c.Context.Err()
}

func TestGapsAreReadOnceForAllOutcomes(t *testing.T) {
	node := newTestNode(t, "n1")
	const gapCount, paymentCount = 500, 200
	for i := range int64(gapCount) {
		gap := RecordingGap{From: startTime + i*10_000, To: startTime + (i+1)*10_000, Count: 1}
		if !node.logs.Allowed.Append(gap.To, [2]uint64{gapKey}, gap.append(nil)) {
			t.Fatal("the gap was not stored")
		}
	}
	node.now = startTime + dayMillis
	var outcomes []*apiv1.PaymentOutcome
	for i := range int64(paymentCount) {
		outcomes = append(outcomes, &apiv1.PaymentOutcome{TransactionId: fmt.Sprint("T-", i), Result: "approved"},
			&apiv1.PaymentOutcome{DecisionId: firstIDAt(startTime + i), Result: "approved"})
	}
	ctx := &countingContext{Context: t.Context()}
	results, err := node.Report(ctx, outcomes, "acme")
	if err != nil {
		t.Fatal(err)
	}
	for i, want := range []string{`500 "allow" decisions were not stored`, "a node was too busy at the time"} {
		if got := results[i].Err; got == nil || !strings.Contains(got.Error(), want) {
			t.Errorf("got %v, want %q", got, want)
		}
	}
	if maxReads := gapCount + 20*len(outcomes); ctx.calls > maxReads {
		t.Errorf("%d records were read for %d outcomes and %d gaps, so the gaps were read several times", ctx.calls, len(outcomes), gapCount)
	}
}
