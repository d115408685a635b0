package store

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"github.com/dgraph-io/badger/v4"
	"golang.org/x/sync/errgroup"

	"github.com/risknet/risknet/risk"
)

// addNoOpEntries adds n entries that change nothing, and returns them.
func (log *testLog) addNoOpEntries(n int) []Entry {
	from := len(log.entries)
	for range n {
		log.addEntry(Other, nil)
	}
	return log.entries[from:]
}

// A node scans one version of the state to build its filter of listed subjects. Thousands of
// transactions may commit meanwhile. The store must keep that version until the scan ends, or a
// busy node could never build its filter.
func TestALongScanKeepsItsVersion(t *testing.T) {
	log := newTestLog()
	log.publish(log.acquirer, "", 1, 2, 3)
	s := openStore(t, t.TempDir(), Options{})
	defer s.Close()
	mustApply(t, s, log.entries)
	version, n := s.Version(), 0
	err := s.Reader().Tokens(version, func(risk.Kind, risk.Token, uint16) error {
		if n++; n > 1 {
			return nil
		}
		log.publish(log.bank, "", 4)
		mustApply(t, s, log.entries[len(log.entries)-1:])
		for _, e := range log.addNoOpEntries(maxKeptVersions + 1) {
			mustApply(t, s, []Entry{e})
		}
		if list, _, err := s.Reader().Standing(version, risk.KindIP, tokenOf(1)); err != nil || len(list) != 1 {
			t.Errorf("lookup during the scan: got %v, %v; want one listing", list, err)
		}
		return nil
	})
	if err != nil || n != 3 {
		t.Errorf("%d tokens, %v; want the 3 of its version", n, err)
	}
	mustApply(t, s, log.addNoOpEntries(1))
	if err := s.Reader().Tokens(version, nil); !errors.Is(err, ErrVersionGone) {
		t.Errorf("after the scan: got %v, want ErrVersionGone", err)
	}
	if _, err := s.committed.Load().gen.versions.pin(version); !errors.Is(err, ErrVersionGone) {
		t.Errorf("a version that is gone can be pinned: %v", err)
	}
}

// Each commit changes the note in the listing of subject 1. A reader of any version must see the
// note of that version, even while later commits run.
func TestConcurrentReadersSeeOneVersion(t *testing.T) {
	const commits = 60
	log := newTestLog()
	want := map[uint64]string{}
	for i := range commits {
		note := fmt.Sprint("note ", i)
		log.publish(log.acquirer, note, 1)
		want[log.index] = note
	}
	versions := make(chan uint64, commits)
	s := openStore(t, t.TempDir(), Options{OnCut: func(c TransactionChanges) { versions <- c.Version }})
	defer s.Close()
	var group errgroup.Group
	group.Go(func() error {
		defer close(versions)
		for _, e := range log.entries {
			if err := s.Apply([]Entry{e})[0].Err; err != nil {
				return err
			}
		}
		return nil
	})
	for range 2 {
		group.Go(func() error {
			for version := range versions {
				list, _, err := s.Reader().Standing(version, risk.KindIP, tokenOf(1))
				note, listed := want[version]
				if err != nil || listed != (len(list) == 1) || listed && list[0].Body.Note != note {
					return fmt.Errorf("version %d answers %v, %v; want %q", version, list, err, note)
				}
			}
			return nil
		})
	}
	if err := group.Wait(); err != nil {
		t.Error(err)
	}
}

// Reads of the newest state still work while the store installs a snapshot (an image).
func TestReadsWorkWhileAnImageIsInstalled(t *testing.T) {
	log := newTestLog()
	log.publish(log.acquirer, "", 1, 2)
	source := openStore(t, t.TempDir(), Options{})
	defer source.Close()
	mustApply(t, source, log.entries)
	log.publish(log.acquirer, "", 3)
	mustApply(t, source, log.entries)
	image := imageOf(t, source)

	restoreCalls := 0
	s := openStore(t, t.TempDir(), Options{OnRestore: func() error { restoreCalls++; return nil }})
	defer s.Close()
	mustApply(t, s, log.entries[:len(log.entries)-1])
	old, version := s.Reader(), s.Version()
	done := make(chan struct{})
	var group errgroup.Group
	group.Go(func() error {
		defer close(done)
		return install(s, image, source.Position())
	})
	group.Go(func() error {
		for {
			seen := 0
			err := s.Listings(context.Background(), func(*risk.ListingDetail) error { seen++; return nil })
			if err != nil || seen != 2 && seen != 3 {
				return fmt.Errorf("%d listings, %v", seen, err)
			}
			if _, err := s.Verify(log.newUnsentReport(log.bank), log.now); err != nil {
				return err
			}
			if err := s.Sync(); err != nil {
				return err
			}
			select {
			case <-done:
				return nil
			default:
			}
		}
	})
	if err := group.Wait(); err != nil || restoreCalls != 1 {
		t.Fatalf("%v; OnRestore was called %d times", err, restoreCalls)
	}
	s.backgroundTasks.Wait() // a state that was replaced is closed when its readers are done
	if _, _, err := old.Standing(version, risk.KindIP, tokenOf(1)); !errors.Is(err, ErrVersionGone) {
		t.Errorf("the old reader answers %v", err)
	}
	requireSameState(t, "the image", s, source)
	if s.LedgerFrom() != s.Head().Size-1 {
		t.Errorf("the ledger begins at %d of %d", s.LedgerFrom(), s.Head().Size)
	}
}

func TestReadIsRepeatedAfterARestore(t *testing.T) {
	log := newTestLog()
	source := openStore(t, t.TempDir(), Options{})
	defer source.Close()
	mustApply(t, source, log.entries)
	image := imageOf(t, source)
	s := openStore(t, t.TempDir(), Options{})
	defer s.Close()
	mustApply(t, s, log.entries[:1])
	var sizes []uint64
	err := s.retryOnNewest(func(m *meta) error {
		if sizes = append(sizes, m.head.Size); len(sizes) == 1 {
			if err := install(s, image, source.Position()); err != nil {
				return err
			}
			s.backgroundTasks.Wait()
		}
		return m.gen.view(m.version(), func(*badger.Txn) error { return nil })
	})
	if err != nil || len(sizes) != 2 || sizes[1] != source.Head().Size {
		t.Errorf("the read ran at ledger sizes %v, want one retry on the new state (error: %v)", sizes, err)
	}
}

// The store counts links as they are added and removed. A change in the count depends on whether
// the link already exists, so Link and Unlink must find that out even if Find was not called first.
func TestLinksAreCounted(t *testing.T) {
	s := openStore(t, t.TempDir(), Options{})
	defer s.Close()
	c := s.begin()
	defer c.txn.Discard()
	a, b := risk.ListingKey{Kind: risk.KindIP}, risk.ListingKey{Kind: risk.KindPhone}
	first, second := risk.ListingID{Leaf: 1}, risk.ListingID{Leaf: 2}
	find := func(k risk.ListingKey) error { _, _, err := c.Find(k); return err }
	for i, step := range []struct {
		do   func() error
		want uint64
	}{
		{func() error { return c.Link(a, first) }, 1},
		{func() error { return c.Link(a, second) }, 1},
		{func() error { return c.Unlink(a, first) }, 1}, // the key now points to second, so the link stays
		{func() error { return find(b) }, 1},
		{func() error { return c.Link(a, second) }, 1},
		{func() error { return c.Link(b, first) }, 2},
		{func() error { return find(a) }, 2},
		{func() error { return c.Unlink(a, second) }, 1},
		{func() error { return c.Link(a, first) }, 2},
	} {
		if err := step.do(); err != nil || c.meta.links != step.want {
			t.Fatalf("step %d: %d links, %v; want %d", i, c.meta.links, err, step.want)
		}
	}
}

// newUnsentReport returns a signed command that is not in the log.
func (log *testLog) newUnsentReport(a author) *risk.Signed {
	item, body := log.newListing(9, "", day, 0)
	return log.sign(a, &risk.Listings{}, []risk.Item{item}, []risk.Body{body})
}

func FuzzMeta(f *testing.F) {
	m := &meta{position: Position{Index: 7, Term: 2, Configuration: []byte("c"), ConfigurationIndex: 3}, latestTimestamp: 5, listings: 1, links: 1, smallTableRecords: 9}
	m.edge.Append(nil, [32]byte{1})
	raw, err := m.encode()
	if err != nil {
		f.Fatal(err)
	}
	f.Add(raw)
	f.Add(raw[:metaFixedBytes])
	f.Add([]byte{1})
	f.Fuzz(func(t *testing.T, raw []byte) {
		m, err := decodeMeta(raw)
		if err != nil {
			return
		}
		if again, err := m.encode(); err != nil || string(again) != string(raw) {
			t.Errorf("%x is read and written as %x, %v", raw, again, err)
		}
	})
}

// Keeping old versions for readers is costly, because badger rewrites their values in every
// compaction. So the store keeps fewer versions if the transactions are large.
func TestFewerVersionsAreKeptOfLargeTransactions(t *testing.T) {
	for what, c := range map[string]struct {
		writes int64
		want   uint64
	}{
		"small transactions":  {writes: 10, want: maxKeptVersions},
		"large transactions":  {writes: 2_000, want: minKeptVersions},
		"medium transactions": {writes: maxKeptWrites / 200, want: 200},
	} {
		t.Run(what, func(t *testing.T) {
			const last = 3 * maxKeptVersions
			var v versions
			v.begin(0)
			for version := uint64(1); version <= last; version++ {
				v.keep(version, c.writes)
			}
			if kept := last - v.oldest.Load() + 1; kept != c.want {
				t.Errorf("%d versions are kept, want %d", kept, c.want)
			}
			if _, err := v.pin(last - c.want); !errors.Is(err, ErrVersionGone) {
				t.Errorf("version before the oldest kept one: got %v, want ErrVersionGone", err)
			}
		})
	}
}
