package node

import (
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// A node records each answer as a note in its journal. When it simulates a crash, it must not flush
// the buffered notes.
func TestSimulatedCrashDoesNotFlushJournal(t *testing.T) {
	node := newTestNode(t)
	if _, err := node.newChecks().Answer(t.Context(), &apiv1.CheckRequest{Payment: &apiv1.Payment{TransactionId: "T-1"},
		Subjects: []*apiv1.Subject{{Kind: "phone", Role: "payee", Value: "13800138000"}}}, node.creds.Identity); err != nil {
		t.Fatal(err)
	}
	for _, test := range []struct {
		crashed     bool
		wantRecords int
	}{{true, 0}, {false, 1}} {
		if err := node.features.flush(test.crashed); err != nil || int(node.features.lookback.Stats().Notes) != test.wantRecords {
			t.Errorf("crashed %v: %d answers are in the journal, want %d; %v", test.crashed, node.features.lookback.Stats().Notes, test.wantRecords, err)
		}
	}
}
