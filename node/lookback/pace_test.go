package lookback

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/risknet/risknet/node/env"
	"github.com/risknet/risknet/store"
)

// A full search reaches the newest payment last. If that payment's payee is blacklisted meanwhile,
// the alert must come after one search step, not at the end.
func TestAlertForNewListingDoesNotWaitForFullSearch(t *testing.T) {
	node := newTestNode(t)
	for i := range 3 * notesPerStep {
		node.checkPayment("member", fmt.Sprint("O-", i), fmt.Sprint(13900000000+i))
	}
	node.checkPayment("member", "T-1", phone)
	node.writeNotes()
	examiner, examined, examinedBeforeAlert := node.keeper.newExaminer(), 0, 0
	err := node.keeper.search(t.Context(), nil, true, node.Store.Head().Size, func(note *store.PaymentNote) ([]store.Alert, bool) {
		if examined++; examined == 1 {
			node.reportPhones(node.Members[0], 1, phone)
		}
		alerts, changed := examiner.examine(note)
		if len(alerts) > 0 {
			examinedBeforeAlert = examined - 1
		}
		return alerts, changed
	})
	if err != nil {
		t.Fatal(err)
	}
	node.wantAlerts(0, "listed T-1 allow step_up")
	if examinedBeforeAlert != notesPerStep {
		t.Errorf("got %d notes examined before the alert, want %d", examinedBeforeAlert, notesPerStep)
	}
}

func TestSearchPausesOnlyDuringAnImport(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		keeper := &Keeper{Env: &env.Env{Now: time.Now}}
		timeStep := func() time.Duration {
			start := time.Now()
			if err := keeper.runStep(t.Context(), nil, func() error {
				env.Pause(context.Background(), time.Millisecond)
				return nil
			}); err != nil {
				t.Fatal(err)
			}
			return time.Since(start)
		}
		keeper.HandleTransaction(&store.TransactionChanges{Linked: make([]store.TokenChange, 512)}) // this many new listings count as an import
		if got := timeStep(); got != 20*time.Millisecond {
			t.Errorf("during an import: step took %v, want 20ms", got)
		}
		env.Pause(t.Context(), importIdleTime)
		if got := timeStep(); got != time.Millisecond {
			t.Errorf("after the import: step took %v, want 1ms", got)
		}
	})
}
