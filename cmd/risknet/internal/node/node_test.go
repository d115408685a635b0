package node

import "testing"

// A growing heap is collected by the runtime alone. A heap at rest is collected twice.
func TestHeapIsCollectedWhenItStopsGrowing(t *testing.T) {
	var r idleHeapDetector
	for i, c := range []struct {
		cycles uint64
		due    bool
	}{
		{4, false}, {9, false}, {15, false}, // an import
		{15, true}, {15, false}, {15, true}, {15, false}, {15, false}, // rest
		{16, false}, {16, true}, {16, false}, // the runtime collects every two minutes
		{18, false}, {18, true}, // busy again before badger was at rest
	} {
		if due := r.shouldCollect(c.cycles); due != c.due {
			t.Errorf("check %d at %d collections: %t, want %t", i, c.cycles, due, c.due)
		}
	}
}

// A large heap may grow by less. Between the two limits the percentage stays, so it does not change to and
// fro.
func TestLargeHeapIsCollectedEarlier(t *testing.T) {
	const mib = 1 << 20
	growth := smallHeapGCPercent
	for _, c := range []struct {
		live uint64
		want int
	}{{100 * mib, 50}, {512 * mib, 50}, {600 * mib, 25}, {400 * mib, 25}, {384 * mib, 25}, {383 * mib, 50}, {500 * mib, 50}} {
		if growth = gcPercentFor(c.live, growth); growth != c.want {
			t.Errorf("of %d MiB in use: %d, want %d", c.live/mib, growth, c.want)
		}
	}
}

func TestTablesOfCountersGetLessRoomForGarbage(t *testing.T) {
	for _, c := range []struct {
		live, tables uint64 // in MiB
		want         int
	}{{0, 0, 50}, {100, 30, 50}, {400, 0, 50}, {400, 200, 25}, {256, 300, 25}, {1000, 800, 20}, {8000, 7800, 4}} {
		changing := changingBytes(c.live<<20, c.tables<<20)
		if got := percentOfWhole(smallHeapGCPercent, changing, c.live<<20); got != c.want {
			t.Errorf("%d MiB with %d in tables: GOGC is %d, want %d", c.live, c.tables, got, c.want)
		}
	}
}
