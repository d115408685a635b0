package counters

import (
	"math/rand/v2"
	"testing"
)

func TestRecentLacksOnlyEntriesUpToItsFloor(t *testing.T) {
	for _, maxEntries := range []int{0, 100, 700, 5000} {
		rng, r := rand.New(rand.NewPCG(1, uint64(maxEntries))), recent{memory: new(recentMemory)}
		var all []entry
		for now := range int64(4000) {
			e := entry{tag: rng.Uint64(), seen: 1000 + now - rng.Int64N(10), amount: now}
			r.add(&e, now-2000, maxEntries)
			if all = append(all, e); now%1500 == 1499 {
				data := r.append(nil)
				if r = (recent{memory: r.memory}); !r.read(&data) || len(data) > 0 {
					t.Fatal("the saved entries cannot be read")
				}
			}
		}
		for _, e := range all {
			if found := r.find(e.id()); found != nil && *found != e || found == nil && e.seen > r.floor {
				t.Fatalf("limit %d: got %v for %v, with the floor %d", maxEntries, found, e, r.floor)
			}
		}
		if r.count > max(minEntries, maxEntries) || r.count < min(3000, maxEntries/2) {
			t.Errorf("limit %d: got %d entries", maxEntries, r.count)
		}
	}
}
