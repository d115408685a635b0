package check

import (
	"context"
	"testing"
	"testing/synctest"

	"pgregory.net/rapid"

	"github.com/risknet/risknet/risk"
)

// countingSource counts how often its tokens are read.
type countingSource struct {
	*testSource
	scans int
}

func (s *countingSource) Tokens(version uint64, yield func(kind risk.Kind, token risk.Token, sum ListingChecksum) error) error {
	s.scans++
	return s.testSource.Tokens(version, yield)
}

func TestGrowingSetIsReadAgainAtSixteenTimesItsSize(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		source := &countingSource{testSource: newTestSource()}
		c := newChecker(t, source, 0, Config{RecentKeys: 10})
		ctx, stop := context.WithCancel(t.Context())
		done := make(chan struct{})
		go func() { c.Run(ctx); close(done) }()
		before := source.scans
		const all = 640
		for from := 0; from < all; from += 10 {
			c.ApplyBatch(source.list(keysFrom(from, 10)...))
			synctest.Wait()
			if s := c.Stats(); s.Recent != 0 || s.Tokens != from+10 {
				t.Fatalf("after %d keys: %+v", from+10, s)
			}
		}
		// At 10 and at 160 keys.
		if n := source.scans - before; n != 2 {
			t.Errorf("the tokens were read %d times, want 2", n)
		}
		for _, k := range keysFrom(0, all) {
			if !mustCheck(t, c, queryFor(k)).Listed {
				t.Fatalf("%v is missed", k)
			}
		}
		stop()
		<-done
	})
}

func TestRemovedKeyPreventsFolding(t *testing.T) {
	source := newTestSource()
	c := newChecker(t, source, 0, Config{})
	c.ApplyBatch(source.list(keysFrom(0, 100)...))
	if err := c.Rebuild(context.Background()); err != nil {
		t.Fatal(err)
	}
	c.ApplyBatch(source.unlist(keyNumber(7)))
	if c.fold() {
		t.Error("it was folded")
	}
	if c.Load().filter.frozen != nil || mustCheck(t, c, queryFor(keyNumber(7))).Listed {
		t.Error("the filter is not what it was")
	}
	if err := c.updateBase(context.Background()); err != nil || c.Stats().Recent != 0 || c.Stats().Tokens != 99 {
		t.Errorf("the build: %v, %+v", err, c.Stats())
	}
}

// A folded base must equal a new one with all its entries. Its bloom filter may be fuller by an
// eighth at most.
func TestFoldedBaseEqualsANewBase(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		entries := func(n int, what string) []entry {
			var list []entry
			for _, p := range rapid.SliceOfN(rapid.Uint64Range(0, 4096), 0, n).Draw(t, what) {
				list = append(list, entry{fingerprint: p << 52, sum: ListingChecksum(1 + p%7)})
			}
			return sortEntries(list)
		}
		first := entries(300, "base")
		base, all := newIndex(first, baseBlocks(len(first))), map[uint64]ListingChecksum{}
		for _, e := range first {
			all[e.fingerprint] = e.sum
		}
		for range rapid.IntRange(1, 4).Draw(t, "folds") {
			more := entries(100, "more")
			for _, e := range more {
				all[e.fingerprint] = e.sum
			}
			base = base.fold(newIndex(more, bloomBlocks(len(more))), true)
		}
		for p, want := range all {
			if got, found := base.find(p); !found || got.sum() != want || !base.mayContain(p) {
				t.Fatalf("print %x: sum %d found %v, want %d", p, got.sum(), found, want)
			}
		}
		if len(base.fingerprints) != len(all) || baseBlocks(len(all))*8 > base.blocks*9 {
			t.Fatalf("%d fingerprints in %d blocks, want %d", len(base.fingerprints), base.blocks, len(all))
		}
	})
}

func TestLacksIsFalseForListedKeys(t *testing.T) {
	source := newTestSource()
	c := newChecker(t, source, 0, Config{})
	c.ApplyBatch(source.list(keyNumber(1), keyNumber(2)))
	c.ApplyBatch(source.unlist(keyNumber(2)))
	for _, at := range []struct {
		version uint64
		key     Key
		lacks   bool
	}{{source.last, keyNumber(1), false}, {source.last, keyNumber(2), true}, {source.last, keyNumber(3), true},
		{source.last - 1, keyNumber(3), false}, {source.last + 1, keyNumber(3), false}} {
		if got := c.IsUnlisted(at.version, at.key); got != at.lacks {
			t.Errorf("%v at version %d of %d: %v", at.key, at.version, source.last, got)
		}
	}
	empty, err := New(Config{})
	if err != nil || empty.IsUnlisted(0, keyNumber(1)) {
		t.Errorf("without a state something is certain: %v", err)
	}
}

// BenchmarkFold adds new keys to a base, a 64th of its size.
func BenchmarkFold(b *testing.B) {
	const keys = 1 << 20
	list := make([]entry, keys)
	for i := range list {
		list[i] = entry{fingerprint: uint64(i) * 0x9e3779b97f4a7c15, sum: ListingChecksum(i)}
	}
	list = sortEntries(list)
	more := make([]entry, keys/64)
	for i := range more {
		more[i] = entry{fingerprint: uint64(keys+i) * 0x9e3779b97f4a7c15, sum: ListingChecksum(i)}
	}
	base, layer := newIndex(list, baseBlocks(keys)), newIndex(sortEntries(more), bloomBlocks(len(more)))
	for b.Loop() {
		base.fold(layer, true)
	}
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N)/float64(len(more)), "ns/key")
}
