package store

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/dgraph-io/badger/v4"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store/ledger"
)

func openWithEntries(t *testing.T, log *testLog) *Store {
	t.Helper()
	s := openStore(t, t.TempDir(), Options{})
	t.Cleanup(func() { _ = s.Close() })
	mustApply(t, s, log.entries)
	return s
}

func readLeaves(t *testing.T, s *Store) (leaves []*risk.Leaf) {
	t.Helper()
	for i := range s.Head().Size {
		encoded, err := s.Leaf(i)
		if err != nil {
			t.Fatal(err)
		}
		leaf, err := risk.DecodeLeaf(encoded)
		if err != nil {
			t.Fatal(err)
		}
		leaves = append(leaves, leaf)
	}
	return leaves
}

func TestReplayNamesAForgedLeaf(t *testing.T) {
	t.Parallel()
	log := newTestLog()
	log.publish(log.acquirer, "", 1)        // leaf 3
	log.lift(log.acquirer, listingAt(3, 0)) // leaf 4
	leaves := readLeaves(t, openWithEntries(t, log))
	replica := openStore(t, t.TempDir(), Options{})
	defer replica.Close()
	for _, leaf := range leaves[:4] {
		if err := replica.Replay([]Replayed{{Leaf: leaf.Encode()}}); err != nil {
			t.Fatal(err)
		}
	}
	before := replica.Head()
	for wantText, forge := range map[string]func(*risk.Leaf){
		"the leaf cannot be decoded":    func(l *risk.Leaf) { l.Outcomes = []risk.Outcome{{Status: 255}} },
		"its command cannot be decoded": func(l *risk.Leaf) { l.Header = l.Header[:len(l.Header)-1] },
		"already applied as leaf 3":     func(l *risk.Leaf) { *l = *leaves[3] },
		"should not have produced":      func(l *risk.Leaf) { l.Signatures = leaves[3].Signatures },
		"its outcome is":                func(l *risk.Leaf) { l.Refusal, l.Outcomes = risk.BadField, nil },
		"it has 2 outcomes":             func(l *risk.Leaf) { l.Outcomes = slices.Concat(l.Outcomes, l.Outcomes) },
		"outcome of item 0":             func(l *risk.Leaf) { l.Outcomes = []risk.Outcome{{Status: risk.Lifted, Target: listingAt(2, 0)}} },
		"state digest":                  func(l *risk.Leaf) { l.State[0]++ },
	} {
		forged := *leaves[4]
		forge(&forged)
		err := replica.Replay([]Replayed{{Leaf: forged.Encode()}})
		if fault, ok := errors.AsType[*ReplayError](err); !ok || fault.Leaf != 4 || !strings.Contains(fault.Reason, wantText) {
			t.Errorf("got %v, want an error about leaf 4 with %q", err, wantText)
		}
		if replica.Head() != before {
			t.Fatalf("%s: the forged leaf was stored", wantText)
		}
	}
	if err := replica.Replay([]Replayed{{Leaf: leaves[4].Encode()}}); err != nil {
		t.Errorf("the true leaf is refused after the forged ones: %v", err)
	}
}

func wantDamage(t *testing.T, s *Store, wantText string) {
	t.Helper()
	if _, err := s.VerifyAll(ctx); !errors.Is(err, ErrDamaged) || !strings.Contains(err.Error(), wantText) {
		t.Errorf("got %v, want damage with %q", err, wantText)
	}
}

// Each stored hash matches the forged leaf, so only the root shows the forgery.
func TestVerifyAllFindsARewrittenTree(t *testing.T) {
	t.Parallel()
	s := openWithEntries(t, newTestLog())
	leaves := readLeaves(t, s)
	leaves[1].At++
	c := s.begin()
	var edge ledger.Edge
	var err error
	for i, leaf := range leaves {
		err = errors.Join(err, c.set(numberedKey(prefixLeaf, uint64(i)), leaf.Encode()))
		for j, hash := range edge.Append(nil, ledger.LeafHash(leaf.Encode())) {
			err = errors.Join(err, c.set(numberedKey(prefixHash, ledger.StoredCount(uint64(i))+uint64(j)), hash[:]))
		}
	}
	if err := errors.Join(err, c.txn.CommitAt(s.Version(), nil)); err != nil {
		t.Fatal(err)
	}
	wantDamage(t, s, "do not match the root")
}

// The records and the ledger are each intact, but the ledger describes another state.
func TestVerifyAllComparesTheRecordsWithTheLastLeaf(t *testing.T) {
	t.Parallel()
	log := newTestLog()
	s := openWithEntries(t, log)
	c := s.begin()
	defer c.end()
	lanes := c.meta.lanes
	c.meta.lanes = Lanes{}
	err := c.appendLeaf(&risk.Entry{At: log.now, Signed: log.publish(log.acquirer, "", 1)}, &risk.Result{Outcomes: []risk.Outcome{{Status: risk.Created}}})
	c.meta.lanes = lanes
	c.meta.position.Index++
	if err := errors.Join(err, c.commit()); err != nil {
		t.Fatal(err)
	}
	wantDamage(t, s, "in the last leaf")
}

func TestVerifyAllFindsAChangeOfAnyKindOfValue(t *testing.T) {
	t.Parallel()
	log := newTestLog()
	log.protect(1, day)
	log.publish(log.acquirer, "", 1, 2)
	log.publish(log.acquirer, "worse", 1)
	log.lift(log.acquirer, listingAt(4, 1))
	s := openWithEntries(t, log)
	stored := map[string][]byte{}
	reading := s.begin()
	for _, prefix := range append([]byte{bodyKey(risk.ItemID{})[0]}, tables[:]...) {
		err := walk(reading.txn, []byte{prefix}, func(item *badger.Item) (err error) {
			stored[string(item.Key())], err = item.ValueCopy(nil)
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	reading.end()
	if len(stored) < 15 {
		t.Fatalf("found only %d values", len(stored))
	}
	overwrite := func(key string, value []byte) {
		c := s.begin()
		defer c.end()
		if err := errors.Join(c.set([]byte(key), value), c.txn.CommitAt(s.Version(), nil)); err != nil {
			t.Fatal(err)
		}
	}
	for key, value := range stored {
		if len(value) == 0 {
			continue
		}
		changed := slices.Clone(value)
		changed[len(changed)-1]++
		overwrite(key, changed)
		if _, err := s.VerifyAll(ctx); !errors.Is(err, ErrDamaged) {
			t.Errorf("after a change of %x: got %v, want damage", key, err)
		}
		overwrite(key, value)
	}
	verifyAll(t, s)
}
