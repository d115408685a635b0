package main

import (
	"context"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client/benchload"
	"github.com/risknet/risknet/client/load"
)

// Both nodes need 1 s for each turn, 3 s for a save, and 1 s for 32 s of idling. Only the release's save falls into a turn.
func TestTheTotalCountsPeriodicWorkWheneverItRuns(t *testing.T) {
	var turns [2][]turn
	for side, seconds := range [][]float64{{1, 4, 1}, {1, 1, 1}} {
		for _, s := range seconds {
			turns[side] = append(turns[side], turn{checks: 100_000, seconds: 2, cpuSeconds: s, anonMiB: float64(400 - 100*side)})
		}
		spreadUse(turns[side], load.ServerUse{CPU: 10}, load.ServerUse{CPU: 17, NotInJournal: int64(3000 * side)}, 38, 1.0/32)
	}
	var out strings.Builder
	printTurns(&out, "r", "v1", turns)
	wantOnPage(t, out.String(),
		"program: before\nBenchmarkRow/r 100000 10.00 cpu-µs/op 0.00 deferred-µs/op 400 MiB 0 refused/op 0 skipped/op\n",
		"program: now\nBenchmarkRow/r 100000 20.00 cpu-µs/op 10.00 deferred-µs/op 300 MiB 0 refused/op 0.01 skipped/op\n",
		"# r against v1: CPU median 2.00 (0.50–2.00), total 1.00; memory 0.75 (0.75–0.75)\n")
}

func TestATurnHasItsNumberOfDistinctPaymentsDespiteRefusals(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var mu sync.Mutex
		var calls atomic.Int64
		answered, listed := map[string]bool{}, 0
		node := func(batch []*apiv1.CheckRequest) (answers []pairedAnswer, err error) {
			if calls.Add(1) == 1 {
				return nil, status.Error(codes.ResourceExhausted, "busy")
			}
			mu.Lock()
			defer mu.Unlock()
			for i, check := range batch {
				if i == 5 {
					answers = append(answers, pairedAnswer{Error: "busy", ErrorCode: uint32(codes.ResourceExhausted)})
					continue
				}
				answered[check.Payment.TransactionId] = true
				answer := pairedAnswer{Advice: "allow"}
				if strings.HasPrefix(check.Subjects[devicePosition].Value, memberPrefix) {
					answer = pairedAnswer{Advice: "step_up", Listed: true}
					listed++
				}
				answers = append(answers, answer)
			}
			return answers, nil
		}
		load := batchedGRPC
		load.open = func(context.Context, *pairedSide, int) (sendChecks, error) { return node, nil }
		side := &pairedSide{network: network{customers: 100}}
		refused, err := side.sendPayments(t.Context(), load, 1024)
		// One whole batch is refused, and one check in each of the 16 batches.
		if err != nil || len(answered) != 1024 || listed != 11 || refused != 64+16 {
			t.Errorf("%d payments, %d listed, %d refused: %v", len(answered), listed, refused, err)
		}
	})
}

func TestAWrongAnswerFailsATurn(t *testing.T) {
	const listed, unlisted = 0, 1
	for name, c := range map[string]struct {
		payment int
		answers []pairedAnswer
	}{
		"a missed listing":      {listed, []pairedAnswer{{Advice: "step_up"}}},
		"an ignored listing":    {listed, []pairedAnswer{{Advice: "allow", Listed: true}}},
		"no advice":             {listed, []pairedAnswer{{Listed: true}}},
		"a false listing":       {unlisted, []pairedAnswer{{Advice: "allow", Listed: true}}},
		"a good payment denied": {unlisted, []pairedAnswer{{Advice: "deny"}}},
		"an error":              {unlisted, []pairedAnswer{{Advice: "allow", Error: "damaged"}}},
		"no answer":             {unlisted, nil},
	} {
		batch := []*apiv1.CheckRequest{nextPayment(benchload.New(100, 0), c.payment)}
		if _, err := verifyAnswers(batch, c.answers); err == nil {
			t.Errorf("%s was accepted", name)
		}
	}
}

func TestRowsSelectOnlyThePairingsThatTheyNeed(t *testing.T) {
	for rows, want := range map[string][]int{"": {2, 2, 1}, "paired": {4, 2, 1, 4}, "payment-json-cpu,paired-unary-anon": {1, 1}, "unary": nil} {
		var got []int
		for _, p := range (&options{rows: rows}).selectedPairings() {
			got = append(got, len(p.rows))
		}
		if !slices.Equal(got, want) {
			t.Errorf("%q selects pairings with %v rows, want %v", rows, got, want)
		}
	}
}
