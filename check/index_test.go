package check

import (
	"hash/maphash"
	"math/rand/v2"
	"slices"
	"testing"

	"pgregory.net/rapid"
)

// entriesFor returns an entry with the given sum for each fingerprint.
func entriesFor(fingerprints []uint64, sum ListingChecksum) []entry {
	list := make([]entry, len(fingerprints))
	for i, p := range fingerprints {
		list[i] = entry{fingerprint: p, sum: sum}
	}
	return sortEntries(list)
}

func TestIndexHasExactlyItsFingerprints(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		// Small numbers share the first bucket, large ones the last.
		fingerprint := rapid.OneOf(rapid.Uint64(), rapid.Uint64Range(0, 50), rapid.Uint64Range(1<<64-50, 1<<64-1))
		first := entriesFor(rapid.SliceOfN(fingerprint, 0, 300).Draw(t, "first"), 1)
		more := entriesFor(rapid.SliceOfN(fingerprint, 0, 300).Draw(t, "more"), 2)
		x := newIndex(first, bloomBlocks(len(first))).with(more)
		want := map[uint64]ListingChecksum{}
		for _, e := range slices.Concat(first, more) {
			want[e.fingerprint] = e.sum
		}
		if len(x.fingerprints) != len(want) || !slices.IsSorted(x.fingerprints) {
			t.Fatalf("the fingerprints are %v, want those of %v", x.fingerprints, want)
		}
		for p, sum := range want {
			if got, found := x.find(p); !x.mayContain(p) || !found || got.sum() != sum {
				t.Fatalf("%d is missed: filter %v, fingerprints %v, sum %d of %d", p, x.mayContain(p), found, got.sum(), sum)
			}
		}
		for _, p := range rapid.SliceOf(fingerprint).Draw(t, "others") {
			_, in := want[p]
			if _, found := x.find(p); found != in {
				t.Fatalf("find(%d) is %v", p, !in)
			}
		}
	})
}

func TestBuilderIndexesAllKeys(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		fingerprint := rapid.OneOf(rapid.Uint64(), rapid.Uint64Range(0, 50), rapid.Uint64Range(1<<56-50, 1<<56+50))
		list := rapid.SliceOfN(rapid.Custom(func(t *rapid.T) entry {
			return entry{fingerprint: fingerprint.Draw(t, "print"), sum: rapid.Uint16Range(1, 2).Draw(t, "sum")}
		}), 0, 300).Draw(t, "list")
		var g indexBuilder
		for _, e := range list {
			g.add(e.fingerprint, e.sum)
		}
		x, want := g.build(), newIndex(sortEntries(slices.Clone(list)), baseBlocks(len(list)))
		if !slices.Equal(x.fingerprints, want.fingerprints) || !slices.Equal(x.sums, want.sums) || !slices.Equal(x.bucketStarts, want.bucketStarts) || !x.bloom.Equal(want.bloom) {
			t.Fatalf("gathered %v, want %v", x.entries(), want.entries())
		}
		if err := g.verify(x); err != nil {
			t.Fatal(err)
		}
		if len(list) == 0 {
			return
		}
		lost := rapid.SampledFrom(list).Draw(t, "lost").fingerprint
		without := slices.DeleteFunc(x.entries(), func(e entry) bool { return e.fingerprint == lost })
		if g.verify(newIndex(without, x.blocks)) == nil {
			t.Fatalf("nobody misses %d", lost)
		}
	})
}

// The test measures the size of a base with which a key needs the most memory.
func TestIndexTakesTwelveBytesPerKey(t *testing.T) {
	for _, n := range []int{100_000, 1 << 18, 250_000} {
		var g indexBuilder
		for range n {
			g.add(rand.Uint64(), 1)
		}
		if x := g.build(); float64(x.size()) > 12.01*float64(n) {
			t.Errorf("%d keys take %.2f bytes each", n, float64(x.size())/float64(n))
		}
	}
}

func TestGrowingDoesNotChangeTheOldIndex(t *testing.T) {
	holds := func(x *index, p uint64) bool { _, found := x.find(p); return found }
	old := newIndex(entriesFor([]uint64{1 << 60, 1 << 61}, 1), bloomBlocks(4))
	grown := old.with(entriesFor([]uint64{1 << 62}, 1))
	if holds(old, 1<<62) || old.mayContain(1<<62) {
		t.Error("the old index has changed")
	}
	if !holds(grown, 1<<62) || !holds(grown, 1<<60) {
		t.Error("the grown index misses a print")
	}
}

func TestFalsePositiveRateIsBelowTwoInAThousand(t *testing.T) {
	const n = 200_000
	fingerprints := make([]uint64, n)
	for i := range fingerprints {
		fingerprints[i] = rand.Uint64()
	}
	x := newIndex(entriesFor(fingerprints, 1), 1+n*bloomBitsPerKey/blockBits)
	rate := measureFalsePositives(x)
	if rate > 0.0025 || rate == 0 {
		t.Errorf("the false-positive rate is %.5f, want about 0.0014", rate)
	}
	t.Logf("%.5f", rate)
}

func TestFingerprintDependsOnKindTokenAndSeed(t *testing.T) {
	h, other := newHasher(maphash.MakeSeed()), newHasher(maphash.MakeSeed())
	k := keyNumber(5)
	otherKind, otherToken := k, k
	otherKind.Kind++
	otherToken.Token[0]++
	if h.fingerprint(k) != h.fingerprint(k) {
		t.Error("one key has two fingerprints")
	}
	for _, p := range []uint64{h.fingerprint(otherKind), h.fingerprint(otherToken), other.fingerprint(k)} {
		if p == h.fingerprint(k) {
			t.Error("two keys, or two seeds, share a fingerprint")
		}
	}
}
