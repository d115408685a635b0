package lookback

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/risknet/risknet/node/base/env"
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
	node.reportPhones(node.Members[0], 1, "13900000000")
	node.keeper.backlog.takeUrgent(node.At) // only the full search finds this one
	node.reportPhones(node.Members[0], 1, phone)
	if err := node.keeper.search(t.Context(), nil, true, node.Store.Head().Size); err != nil {
		t.Fatal(err)
	}
	node.wantAlerts(0, "listed T-1 allow step_up", "listed O-0 allow step_up")
}

func TestSearchPausesOnlyDuringAnImport(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		keeper := &Keeper{Env: &env.Env{Now: time.Now}}
		timeStep := func() time.Duration {
			start := time.Now()
			p := &pass{Keeper: keeper, ctx: t.Context(), stepStarted: start}
			env.Pause(t.Context(), time.Millisecond)
			if err := p.endStep(); err != nil {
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
