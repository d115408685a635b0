package lookback

import (
	"fmt"
	"testing"

	"github.com/risknet/risknet/internal/sys/pace"
)

func TestTheBacklogDoesNotWaitForTheDailySearch(t *testing.T) {
	node := newTestNode(t)
	node.env.Pacer = pace.New(func() bool { return false })
	node.env.Config.Stale.MaxAge = 1<<63 - 1 // no leader confirms this node's data
	for i := range notesPerStep {
		node.checkPayment("member", fmt.Sprint("O-", i), fmt.Sprint(13900000000+i))
	}
	node.checkPayment("member", "T-1", phone)
	node.reportPhones(node.Members[0], 1, "13900000000")
	node.keeper.backlog.take() // only the daily search finds this one
	node.keeper.backlog.takeUrgent(node.At)
	node.reportPhones(node.Members[0], 1, phone)
	node.keeper.backlog.takeUrgent(node.At) // as in an import
	if err := node.keeper.searchDaily(t.Context()); err != nil {
		t.Fatal(err)
	}
	node.wantAlerts(0, "listed T-1 allow step_up", "listed O-0 allow step_up")
	if got, want := node.keeper.journal.Cursor(), node.Store.Head().Size; got != want {
		t.Errorf("the cursor is %d, want %d", got, want)
	}
}
