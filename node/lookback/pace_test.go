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

// The search of the whole journal would come to the newest payment last.
func TestSingleReportDoesNotWaitForTheWholeSearch(t *testing.T) {
	node := newTestNode(t)
	for i := range 3 * notesPerStep {
		node.checkPayment("member", fmt.Sprint("O-", i), fmt.Sprint(13900000000+i))
	}
	node.checkPayment("member", "T-1", phone)
	node.writeNotes()
	examiner, examined, examinedBeforeAlert := node.keeper.newExaminer(), 0, 0
	err := node.keeper.search(t.Context(), nil, true, node.Store.Head().Size, func(note *store.Note) ([]store.Alert, bool) {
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
		t.Errorf("%d other notes were examined before the alert, not the %d of one step", examinedBeforeAlert, notesPerStep)
	}
}

func TestSearchPausesOnlyDuringAnImport(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		keeper := &Keeper{Env: &env.Env{Now: time.Now}}
		timeOfStep := func() time.Duration {
			start := time.Now()
			if err := keeper.runStep(t.Context(), nil, func() error {
				env.Pause(context.Background(), time.Millisecond)
				return nil
			}); err != nil {
				t.Fatal(err)
			}
			return time.Since(start)
		}
		keeper.Absorb(&store.Cut{Linked: make([]store.Touched, 512)})
		if got := timeOfStep(); got != 20*time.Millisecond {
			t.Errorf("during an import, a step of a millisecond takes %v with its pause", got)
		}
		env.Pause(t.Context(), importGap)
		if got := timeOfStep(); got != time.Millisecond {
			t.Errorf("after the import, a step of a millisecond takes %v", got)
		}
	})
}
