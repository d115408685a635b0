package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/testkit/await"
)

// A node that had run out of room must keep what it had, and still know that its counters have dropped payments.
func TestOpenFullNode(t *testing.T) {
	t.Parallel()
	files, err := filepath.Glob("testdata/*/" + fullNodeFile)
	if err != nil || len(files) == 0 {
		t.Fatalf("found no full node in testdata: %v", err)
	}
	for _, file := range files {
		dir := filepath.Dir(file)
		t.Run(filepath.Base(dir), func(t *testing.T) {
			t.Parallel()
			n := openFullNode(t, dir)
			n.wantKeptPaymentCounted(t)
			n.wantLossReported(t)
			n.wantOldestOutcomes(t)
		})
	}
}

func openFullNode(t *testing.T, releaseDir string) *openedRelease {
	t.Helper()
	var recording FullNodeRecording
	text, err := os.ReadFile(filepath.Join(releaseDir, fullNodeFile))
	if err == nil {
		err = json.Unmarshal(text, &recording)
	}
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	unpack(t, filepath.Join(releaseDir, fullNetworkFile), dir)
	renewCertificates(t, dir)
	unpackNode(t, filepath.Join(releaseDir, fullNodeDataFile), dir)
	n := &openedRelease{profiles: filepath.Join(dir, "profiles"), now: startClock(recording.Now)}
	n.serve(t, loadNodeConfig(t, dir, "n1"))
	n.localClient = n.client(t, "hub")
	return n
}

// payAgain checks a second payment of one of fullNodePayers, which exceeds the daily limit.
func (n *openedRelease) payAgain(t *testing.T, payer int) *apiv1.CheckResponse {
	t.Helper()
	s := &surveyor{ctx: await.Context(t)}
	answer := s.check(n.localClient, map[string]string{
		"transaction_id": fullNodePayment(payer) + "-again", "payer.email": fullNodePayer(payer),
		"amount": strconv.Itoa(fullNodeAmount), "currency": "HKD",
	})
	if s.err != nil {
		t.Fatal(s.err)
	}
	return answer
}

func (n *openedRelease) wantKeptPaymentCounted(t *testing.T) {
	t.Helper()
	if answer := n.payAgain(t, fullNodePayers-1); answer.Advice != "deny" || answer.Stale {
		t.Errorf("the last payer is not denied a second payment: %v", answer)
	}
}

// wantLossReported expects the answer for the first payer, whose payment was dropped, to say that
// the counts are incomplete.
func (n *openedRelease) wantLossReported(t *testing.T) {
	t.Helper()
	answer := n.payAgain(t, 0)
	if answer.Advice == "deny" {
		t.Fatalf("the recording has not dropped the first payment: %v", answer)
	}
	reportsLoss := func(r *apiv1.Reason) bool { return strings.Contains(r.Text, "dropped payments") }
	if !slices.ContainsFunc(answer.Reasons, reportsLoss) {
		t.Errorf("the answer does not say that payments were dropped: %v", answer)
	}
}

// wantOldestOutcomes stores another outcome, which makes the node apply its quota. The oldest outcomes must stay.
func (n *openedRelease) wantOldestOutcomes(t *testing.T) {
	t.Helper()
	s := &surveyor{ctx: await.Context(t)}
	outcome := &apiv1.PaymentOutcome{TransactionId: fullNodePayment(0) + "-again", Result: "declined"}
	results, err := n.localClient.ReportOutcomes(s.ctx, []*apiv1.PaymentOutcome{outcome})
	if err != nil || results[0].Error != "" {
		t.Fatalf("the new outcome is refused: %v, %v", results, err)
	}
	for _, payment := range []string{fullNodePayment(0), fullNodePayment(fullNodePayers - 1)} {
		found := s.findChecks(n.localClient, &apiv1.ListDecisionsRequest{TransactionId: payment})
		if s.err != nil || len(found) != 1 {
			t.Fatalf("%s has %d decisions, want 1: %v", payment, len(found), s.err)
		}
		if got := len(found[0].Outcomes); got != outcomesPerPayment {
			t.Errorf("%s has %d outcomes, want %d", payment, got, outcomesPerPayment)
		}
	}
}
