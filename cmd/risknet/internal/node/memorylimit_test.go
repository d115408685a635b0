package node

import "testing"

func TestMemoryLimitStaysAboveTheLiveHeap(t *testing.T) {
	for live, want := range map[uint64]uint64{0: 448, 320: 448, 400: 470, 800: 920} {
		if got := memoryLimitFor(512, live, 20); got != want {
			t.Errorf("live heap %d: got %d, want %d", live, got, want)
		}
	}
}
