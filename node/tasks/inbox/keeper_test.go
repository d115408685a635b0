package inbox

import (
	"log/slog"
	"testing"
	"time"

	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/shared"
	"github.com/risknet/risknet/risk"
)

func TestNewNodeReadsOnlyLast24Hours(t *testing.T) {
	inbox := newTestInbox(t, reporterID)
	inbox.applyHubOp(risk.ItemSuspend, inbox.reportMany(inbox.Members[0], 0, 1)...)
	inbox.At = inbox.At.Add(48 * time.Hour)
	recentIDs := inbox.reportMany(inbox.Members[0], 100, 1)
	inbox.applyHubOp(risk.ItemSuspend, recentIDs...)

	environment := &env.Env{Config: &config.Config{Data: t.TempDir()}, ID: risk.ID{2}, Log: slog.New(slog.DiscardHandler), Now: inbox.Now, Nodes: inbox.Nodes}
	records := shared.New(environment)
	keeper, err := OpenKeeper(environment, records, inbox.Store, inbox.checker, inbox, inbox.reporterID)
	requireNoError(t, err)
	t.Cleanup(func() {
		requireNoError(t, keeper.Close())
		requireNoError(t, records.Close())
	})
	requireNoError(t, keeper.updateEntries(t.Context()))
	if entries, _ := keeper.After(0, MaxEntries, nil); len(entries) != 1 || entries[0].Listing != recentIDs[0].String() {
		t.Errorf("got %v, want the listing that was suspended within the last day", entries)
	}
}
