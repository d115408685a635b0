package decisions

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/base/recordlog"
)

// fileMillis is the time that one file covers if 4,000 files hold 180 days.
const fileMillis = 180 * dayMillis / 4000

// nodeWithFiles returns a node with sealed files of decisions. The n-th newest has the payment old-n, and as many
// other keys as make its digest as selective as that of a full file.
func nodeWithFiles(t testing.TB, dir string, files int64) *testNode {
	t.Helper()
	log, err := recordlog.Open(filepath.Join(dir, "allowed"), recordlog.Options{
		MaxBytes: 8, ExtraBytes: func() int64 { return 1 << 40 },
		MoreKeys: func(keys []uint64, _ []byte) []uint64 {
			for range 1000 {
				keys = append(keys, mixBits(keys[len(keys)-1]))
			}
			return keys
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	writer := &testNode{Archive: &Archive{logs: &Logs{Allowed: log}}}
	for n := files; n >= 0; n-- {
		writer.storeDecision(t, startTime-n*fileMillis, "acme", fmt.Sprint("old-", n), "allow")
	}
	if err := log.Close(); err != nil {
		t.Fatal(err)
	}
	return openNode(t, dir, Options{Bytes: 1 << 40})
}

func TestApprovalOpensOldFilesOnlyForAnOldPayment(t *testing.T) {
	dir := t.TempDir()
	node := nodeWithFiles(t, dir, 150)
	index := filepath.Join(dir, "allowed", "0000000001.index")
	if err := os.Remove(index); err != nil { // a search rebuilds it
		t.Fatal(err)
	}
	today := node.storeDecision(t, node.now, "acme", "T-1", "allow")
	node.mustReport(t, &apiv1.PaymentOutcome{DecisionId: today, Result: "approved"})
	for _, id := range []string{"old-1", "old-120"} {
		node.mustReport(t, &apiv1.PaymentOutcome{TransactionId: id, Result: "approved"})
	}
	oldest := &apiv1.PaymentOutcome{TransactionId: "old-150", Result: "approved"}
	if _, err := node.report(t, oldest); err == nil || !strings.Contains(err.Error(), "specify its date") {
		t.Errorf("an old approval without a date: %v", err)
	}
	if _, err := os.Stat(index); err == nil {
		t.Error("the oldest file was opened")
	}
	oldest.PaidFromMs = startTime - 150*fileMillis
	node.mustReport(t, oldest)
	node.mustReport(t, &apiv1.PaymentOutcome{TransactionId: "old-150", Result: "charged_back"})
}

// pausingContext calls pause whenever a search gets to the next file.
type pausingContext struct {
	context.Context
	pause func()
}

func (c pausingContext) Err() error {
	c.pause()
	return nil
}

func TestSearchForAnOldPaymentDoesNotBlockOtherOutcomes(t *testing.T) {
	node := nodeWithFiles(t, t.TempDir(), 3)
	today := node.storeDecision(t, node.now, "acme", "T-1", "allow")
	ctx := pausingContext{t.Context(), sync.OnceFunc(func() {
		node.mustReport(t, &apiv1.PaymentOutcome{TransactionId: "T-1", Result: "approved"})
	})}
	if _, err := node.Report(ctx, []*apiv1.PaymentOutcome{{TransactionId: "old-3", Result: "charged_back"}}, "acme"); err != nil {
		t.Fatal(err)
	}
	node.expectResults(t, today, "approved")
}

func BenchmarkApproval(b *testing.B) {
	for _, files := range []int64{10, 400, 4000} {
		node, sibling, count := nodeWithFiles(b, b.TempDir(), files), newTestNode(b, "n2"), 0
		for _, place := range []string{"here", "sibling", "unknown"} {
			b.Run(fmt.Sprint(place, "/", files, "-files"), func(b *testing.B) {
				outcomes := make([]*apiv1.PaymentOutcome, b.N)
				for i := range outcomes {
					count++
					id := fmt.Sprint("T-", count)
					outcomes[i] = &apiv1.PaymentOutcome{TransactionId: id, Result: "approved"}
					switch place {
					case "here":
						node.storeDecision(b, node.now, "acme", id, "allow")
						_ = node.logs.Allowed.Flush()
					case "sibling":
						sibling.storeDecision(b, node.now, "acme", id, "allow")
						_ = sibling.logs.Allowed.Flush()
					}
				}
				node.copyFrom(b, sibling)
				b.ResetTimer()
				for i := range outcomes {
					results, err := node.Report(b.Context(), outcomes[i:i+1], "acme")
					if err != nil || (results[0].Err != nil) != (place == "unknown") {
						b.Fatal(results, err)
					}
				}
			})
		}
	}
}

func TestApprovalThatIsRepeatedInItsBatchIsStoredOnce(t *testing.T) {
	node := nodeWithFiles(t, t.TempDir(), 1)
	id := node.storeDecision(t, node.now, "acme", "T-1", "allow")
	outcomes := []*apiv1.PaymentOutcome{{TransactionId: "T-1", Result: "approved"}, {TransactionId: "T-1", Result: "approved"}}
	results, err := node.Report(t.Context(), outcomes, "acme")
	if err != nil || results[0].Decisions != 1 || results[1].Decisions != 1 {
		t.Fatal(results, err)
	}
	node.expectResults(t, id, "approved")
}
