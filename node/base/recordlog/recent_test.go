package recordlog

import (
	"testing"
	"time"
)

func TestEverySegmentOfTheLastDaysGetsADigest(t *testing.T) {
	const old, recent = 5, recentSegments + 20
	now := time.Date(2027, 1, 4, 0, 0, 0, 0, time.UTC)
	l := open(t, t.TempDir(), Options{MaxBytes: 8, ExtraBytes: func() int64 { return 1 << 40 }, Now: func() time.Time { return now }})
	for i := range old + recent + 1 { // each record fills a segment
		age := 47 * time.Hour
		if i < old {
			age = 10 * 24 * time.Hour
		}
		l.Append(now.Add(-age).UnixMilli(), [2]uint64{7, uint64(100 + i)}, []byte("x"))
	}
	for range 3 {
		if got := len(find(t, l, 7)); got != old+recent+1 {
			t.Fatalf("found %d records with the reused key, want %d", got, old+recent+1)
		}
	}
	for i, s := range l.sealed {
		if hasDigest := s.digests.load() != nil; hasDigest != (i >= old) {
			t.Errorf("segment %d has a digest: %v", i, hasDigest)
		}
	}
}

func TestFindWritesTheQueueOnlyForItsKey(t *testing.T) {
	l := open(t, t.TempDir(), Options{})
	l.Append(1, [2]uint64{1, 2}, []byte("a"))
	if len(find(t, l, 3)) != 0 || l.Stats().Records != 0 {
		t.Error("a search for another key has written the queue")
	}
	requireRecords(t, "queued", find(t, l, 2), foundRecord{1, "a"})
	l.Append(2, [2]uint64{2, 0}, []byte("b")) // the last search's reader must see the file grow
	requireRecords(t, "appended later", find(t, l, 2), foundRecord{2, "b"}, foundRecord{1, "a"})

	derived := open(t, t.TempDir(), Options{MoreKeys: func(keys []uint64, data []byte) []uint64 { return append(keys, uint64(data[0])) }})
	derived.Append(1, [2]uint64{1, 2}, []byte("a"))
	requireRecords(t, "by a derived key", find(t, derived, 'a'), foundRecord{1, "a"})
}

func TestRemovedSegmentIsNotKeptOpen(t *testing.T) {
	l := open(t, t.TempDir(), Options{MaxBytes: 64 << 10})
	l.Append(1, [2]uint64{1 << 60, 0}, []byte("a"))
	find(t, l, 1<<60)
	fill(t, l, 2, 5_000)
	if err := l.Flush(); err != nil || !l.Stats().HasRemoved || l.idleFiles[1].Load() != nil {
		t.Errorf("removed: %v; still open: %v (%v)", l.Stats().HasRemoved, l.idleFiles[1].Load() != nil, err)
	}
}
