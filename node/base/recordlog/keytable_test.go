package recordlog

import (
	"slices"
	"testing"
)

// Alternating lookups and appends must not take quadratic time. This pattern occurs when an
// institution reports the outcomes of thousands of payments.
func TestLookupCostIsLinear(t *testing.T) {
	measureWork := func(records int64) int {
		l := open(t, t.TempDir(), Options{})
		fill(t, l, 1, records)
		for i := int64(1); i < records; i++ {
			if got := find(t, l, uint64(i)); len(got) == 0 {
				t.Fatalf("record %d is not found", i)
			}
			fill(t, l, records+i-1, records+i)
		}
		return l.index.keyTable.totalCost
	}
	if smallWork, largeWork := measureWork(500), measureWork(4000); largeWork > 2*8*smallWork {
		t.Errorf("500 lookups cost %d, and 4,000 cost %d; want linear growth", smallWork, largeWork)
	}
}

func TestKeyTableFindsAllEntries(t *testing.T) {
	keyFuncs := map[string]func(i int) uint64{
		"hashes":     func(i int) uint64 { return hash(int64(i)) },
		"numbers":    func(i int) uint64 { return uint64(i) },
		"three keys": func(i int) uint64 { return uint64(i%3) << 62 },
	}
	for name, keyFunc := range keyFuncs {
		x := &index{}
		grow := func(to int) *index {
			for i := x.records; i < to; i++ {
				x.add(int64(i), int64(i+1), 0, []uint64{keyFunc(i + 1)})
			}
			return x.snapshot()
		}
		older, newer := grow(100), grow(300)
		for range 3 * insertCost { // the first lookups do not use the hash table
			for _, x := range []*index{newer, older} {
				for i := range 300 {
					key, want := keyFunc(i+1), []uint32(nil)
					for entryIndex, k := range x.keys {
						if k == key {
							want = append(want, x.starts[entryIndex])
						}
					}
					if got, err := x.find(key, noLimit); key != 0 && (err != nil || !slices.Equal(got, want)) {
						t.Fatalf("%s: among %d keys, find(%x) = %v, want %v (error: %v)", name, len(x.keys), key, got, want, err)
					}
				}
			}
		}
		if len(x.keyTable.previous) != len(x.keys) {
			t.Errorf("%s: %d of %d entries are in the hash table", name, len(x.keyTable.previous), len(x.keys))
		}
	}
}
