package store

import (
	"os"
	"testing"

	"pgregory.net/rapid"

	"github.com/risknet/risknet/risk"
)

func mustCountInForce(t fataler, s *Store, at int64) uint64 {
	t.Helper()
	n, known := s.CountInForce(ctx, at)
	if !known {
		t.Fatalf("the number of listings in force is unknown")
	}
	return n
}

func TestCountInForceExcludesEndedListings(t *testing.T) {
	log := newTestLog()
	s := openStore(t, t.TempDir(), Options{})
	defer mustClose(t, s)
	applyEntries := func() {
		mustApply(t, s, log.entries)
		log.entries = nil
	}
	report := log.publish(log.acquirer, "", 1, 2, 3)
	applyEntries()
	if n := mustCountInForce(t, s, log.now); n != 3 {
		t.Errorf("got %d listings in force, want 3", n)
	}
	leaf := s.Head().Size - 1
	log.lift(log.acquirer, risk.ListingID{Leaf: leaf})
	log.suspendOrResume(log.hub, risk.ItemSuspend, risk.ListingID{Leaf: leaf, Item: 1})
	applyEntries()
	if n := mustCountInForce(t, s, log.now); n != 1 || s.Count() != 3 {
		t.Errorf("after a lift and a suspension: got %d of %d in force, want 1 of 3", n, s.Count())
	}
	log.suspendOrResume(log.hub, risk.ItemResume, risk.ListingID{Leaf: leaf, Item: 1})
	applyEntries()
	if n := mustCountInForce(t, s, log.now); n != 2 {
		t.Errorf("after resuming: got %d in force, want 2", n)
	}
	if n := mustCountInForce(t, s, log.now+day); n != 0 {
		t.Errorf("after expiry: got %d in force from command %x, want 0", n, report.ID())
	}
}

// The incrementally updated count must match a full scan.
func TestCountInForceAgreesWithTheListings(t *testing.T) {
	baseDir := t.TempDir()
	rapid.Check(t, func(t *rapid.T) {
		log := newTestLog()
		dir, err := os.MkdirTemp(baseDir, "")
		if err != nil {
			t.Fatal(err)
		}
		s := openStore(t, dir, Options{})
		defer mustClose(t, s)
		for range 4 {
			log.addRandomEntries(t, 12)
			mustApply(t, s, log.entries)
			log.entries = nil
			got := mustCountInForce(t, s, log.now)
			m := s.committed.Load()
			want, err := s.countAt(ctx, m, max(m.latestTimestamp, log.now))
			if err != nil || got != uint64(want) {
				t.Fatalf("got %d in force, want %d from a full scan; %v", got, want, err)
			}
		}
	})
}

func TestCountInForceIsUnknownDuringFirstScan(t *testing.T) {
	log := newTestLog()
	log.publish(log.acquirer, "", 1, 2)
	s := openStore(t, t.TempDir(), Options{})
	defer mustClose(t, s)
	mustApply(t, s, log.entries)
	s.inForce.runningCount, s.inForce.done = &inForceCount{at: log.now}, make(chan struct{}) // pretend that a recount is running
	if n, known := s.CountInForce(cancelledContext(), log.now); known {
		t.Errorf("got a count of %d, want unknown during the first scan", n)
	}
}
