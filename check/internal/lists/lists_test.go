package lists

import (
	"math/rand/v2"
	"slices"
	"testing"
)

func TestListsKeepWhatHasNotExpired(t *testing.T) {
	const window, steps = 5_000, 60_000
	rng := rand.New(rand.NewPCG(1, 160))
	type sighting struct{ hash, last uint32 }
	var l Table[sighting]
	want, now := map[uint64][]sighting{}, uint32(0)
	prune := func(_ uint64, list []sighting) []sighting {
		return slices.DeleteFunc(list, func(s sighting) bool { return s.last+window < now })
	}
	for now = range uint32(steps) {
		key := (1 + rng.Uint64N(1<<rng.IntN(20))) * 0x9e3779b97f4a7c15 // some lists get long, and most keys never return
		item := sighting{hash: rng.Uint32(), last: now}
		list := l.Extend(key, 1, prune)
		list[len(list)-1], want[key] = item, append(want[key], item)
		if now%7_000 == 0 {
			data := l.Append(nil)
			if l = (Table[sighting]{}); !l.Read(&data) {
				t.Fatalf("step %d: the saved lists do not load", now)
			}
		}
	}
	for key, list := range want {
		if got := prune(key, slices.Clone(l.Get(key))); !slices.Equal(got, prune(key, list)) {
			t.Fatalf("key %x has %v, want %v", key, got, list)
		}
	}
	if bytes := l.Bytes(); bytes > 150*window {
		t.Errorf("%d items take %d bytes", window, bytes)
	}
}
