package node

import (
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// Package lookback keeps a journal of the node's answers. Its statistic Notes is the number of
// answers in the journal. A node that simulates a crash must not flush buffered answers to the
// journal.
func TestSimulatedCrashDoesNotFlushJournal(t *testing.T) {
	node := newTestNode(t)
	if _, err := node.newChecks().Answer(t.Context(), &apiv1.CheckRequest{Payment: &apiv1.Payment{TransactionId: "T-1"},
		Subjects: []*apiv1.Subject{{Kind: "phone", Role: "payee", Value: "13800138000"}}}, node.creds.Identity); err != nil {
		t.Fatal(err)
	}
	for _, test := range []struct {
		abandoned   bool
		wantRecords int
	}{{true, 0}, {false, 1}} {
		if err := node.features.flush(test.abandoned); err != nil || int(node.features.lookback.Stats().Notes) != test.wantRecords {
			t.Errorf("abandoned %v: %d answers are in the journal, want %d; %v", test.abandoned, node.features.lookback.Stats().Notes, test.wantRecords, err)
		}
	}
}
