//go:build guides

package sim

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/risknet/risknet/risk"
)

// checkAheadOfNetwork verifies that the node's ledger head is still want, and that the node reports
// being ahead of the network.
func checkAheadOfNetwork(m *machine, want risk.Head) error {
	n := m.running()
	if head := n.Head(); head != want {
		return fmt.Errorf("the node has %d leaves with root %s, want %d with root %s", head.Size, head.Root, want.Size, want.Root)
	}
	if err := n.Ready(); err == nil || !strings.Contains(err.Error(), "holds more than the network") {
		return fmt.Errorf("Ready() = %v, want an error that the node is ahead", err)
	}
	return nil
}

// saveAndReplaceData stops some nodes, copies their directories to saveDir, and starts them with the
// directories in loadDir.
func (w *longRunNetwork) saveAndReplaceData(nodes []*machine, saveDir, loadDir string) {
	w.Helper()
	for _, m := range nodes {
		if err := m.halt(); err != nil {
			w.Fatal(err)
		}
	}
	w.advanceTo(w.now() + 5*time.Second) // the other nodes fail to compare their ledgers meanwhile
	for _, m := range nodes {
		m.discardSyncedCopy()
		if err := errors.Join(copyTree(m.Dir, filepath.Join(saveDir, m.Name)), replaceTree(m.Dir, filepath.Join(loadDir, m.Name))); err != nil {
			w.Fatal(err)
		}
	}
	for _, m := range nodes {
		w.startNode(m)
	}
}

// All voters are rolled back to the same older state, including the anchor files that would reveal
// a rollback. The fourth node must keep the data that the network has lost.
func TestNodeKeepsDataThatNetworkLacks(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		w, cleanup := newLongRunNetwork(t, dir)
		defer cleanup()
		voters, fourth := w.machines[:3], w.machines[3]
		w.reportMerchants("member-1", []string{"before"})
		olderDir, newerDir, laterDir := filepath.Join(dir, "older"), filepath.Join(dir, "newer"), filepath.Join(dir, "later")
		w.saveAndReplaceData(voters, olderDir, olderDir)
		w.awaitReady()
		for i := range 20 {
			w.reportMerchants("member-1", []string{fmt.Sprint("lost ", i)})
		}
		if err := fourth.running().AwaitSize(t.Context(), w.size); err != nil {
			t.Fatal(err)
		}
		wantHead := fourth.running().Head()
		wantKept := func(event string) {
			t.Helper()
			if err := w.await(time.Minute, func() error { return checkAheadOfNetwork(fourth, wantHead) }); err != nil {
				t.Fatalf("%s: %v", event, err)
			}
		}

		w.saveAndReplaceData(voters, newerDir, olderDir)
		wantKept("after the voters were rolled back")
		for i := range 120 { // enough to truncate the log and force snapshots
			w.reportMerchants("member-1", []string{fmt.Sprint("later ", i)})
			if i == 40 {
				if err := fourth.halt(); err != nil {
					t.Fatal(err)
				}
				w.startNode(fourth)
				wantKept("after a restart")
			}
		}
		w.advanceTo(w.now() + 2*time.Minute)
		wantKept("after the voters have advanced")

		w.saveAndReplaceData(voters, laterDir, newerDir)
		w.awaitReady() // the voters have the lost data again
		w.reportMerchants("member-1", []string{"in the end"})
		if err := fourth.running().AwaitSize(t.Context(), w.size); err != nil {
			t.Fatal(err)
		}
	})
}
