package usual

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/base/owndata"
)

// restoreOnNewDisk backs up the node's kinds, and restores them into an empty data directory.
func (node *testNode) restoreOnNewDisk() {
	t := node.network.T
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	restart := func(dataDir string) []*owndata.Kind {
		node.stop()
		node.env.Config.Data, node.env.OwnData = dataDir, &owndata.Registry{}
		node.start()
		return node.env.OwnData.Kinds()
	}
	backup := map[string]*owndata.Restored{}
	for _, kind := range restart(node.env.Config.Data) {
		backup[kind.Name] = &owndata.Restored{Dir: t.TempDir(), MadeAtMs: node.network.At.UnixMilli()}
		snapshot, err := kind.Save()
		must(err)
		for _, stream := range snapshot.Streams {
			file, err := os.Create(filepath.Join(backup[kind.Name].Dir, stream.Name))
			must(err)
			must(errors.Join(stream.Write(file, 0), file.Close()))
		}
	}
	for _, kind := range restart(t.TempDir()) {
		_, err := kind.Restore(backup[kind.Name])
		must(err)
	}
}

func TestRestoredCountsOutlastTheWeek(t *testing.T) {
	network, _, wallet, _ := newTestNetwork(t)
	start := network.At
	wallet.answerPayments(9, 1)
	wallet.saveDayRecords()
	network.At = network.At.Add(20 * 24 * time.Hour) // the hour records have expired
	wallet.restoreOnNewDisk()
	wallet.wantHours("wallet", start.Add(-time.Hour), start.UTC().Format("01-02 15")+" allow 9 deny 1")
}

func TestRestoredHintReachesTheReporter(t *testing.T) {
	network, hub, _, acquirer := newTestNetwork(t)
	hints := []*apiv1.ListingHint{{Reporter: acquirer.author.ID.String(), SinceMs: network.At.UnixMilli()}}
	network.importPhones(acquirer, 1)
	if _, err := hub.receiveHints("wallet", &apiv1.ExchangeHintsRequest{Noticed: hints}); err != nil {
		t.Fatal(err)
	}
	hub.restoreOnNewDisk()
	if err := acquirer.exchangeOnce(t.Context()); err != nil {
		t.Fatal(err)
	}
	if got := acquirer.inbox.Get(suspectEntryID).GetWhat(); got != "listings_doubted" {
		t.Errorf("the reporter has the entry %q, want listings_doubted", got)
	}
}
