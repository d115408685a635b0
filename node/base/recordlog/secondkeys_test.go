package recordlog

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"
)

func TestPositionsOfASecondKeyAreThoseOfItsRecords(t *testing.T) {
	const keys = 300
	now, dir, rng := time.Date(2027, 1, 4, 0, 0, 0, 0, time.UTC), t.TempDir(), rand.New(rand.NewPCG(1, 2))
	keyOf := func(n int) uint64 { return uint64(1+n) * 0x9e3779b97f4a7c15 }
	written := map[uint64][]Position{}
	options := Options{
		MaxBytes: 32 << 10, ExtraBytes: func() int64 { return 1 << 40 }, Now: func() time.Time { return now },
		MoreKeys: func(keys []uint64, _ []byte) []uint64 { return append(keys, rng.Uint64()) },
		OnWrite:  func(p Position, keys [2]uint64, _ []byte) { written[keys[1]] = append(written[keys[1]], p) },
	}
	l := open(t, dir, options)
	for round := range 9 {
		for range 200 {
			l.Append(now.UnixMilli(), [2]uint64{rng.Uint64(), keyOf(rng.IntN(keys))}, []byte("record"))
		}
		if err := l.Flush(); err != nil {
			t.Fatal(err)
		}
		switch round {
		case 3:
			if err := l.Close(); err != nil {
				t.Fatal(err)
			}
			l = open(t, dir, options)
		case 6:
			now = now.Add(recentPeriod + time.Hour)
			l.maintain()
		}
		for n := range keys + 20 {
			found, err := l.AppendPositions(t.Context(), nil, keyOf(n), 0, math.MaxInt)
			if slices.Sort(found); err != nil || !slices.Equal(found, written[keyOf(n)]) {
				t.Fatalf("round %d, key %d: got %v (%v), want %v", round, n, found, err, written[keyOf(n)])
			}
			if few, err := l.AppendPositions(t.Context(), nil, keyOf(n), 0, 2); err != nil || len(few) != min(2, len(found)) {
				t.Fatalf("round %d, key %d: got %v (%v), want at most two of %v", round, n, few, err, found)
			}
		}
	}
	for i, s := range l.sealed {
		kept, isRecent := s.secondKeys.Load(), s.newest == now.UnixMilli()
		if (kept != nil) != isRecent || kept != nil && (kept.list != nil) != (i == len(l.sealed)-1) {
			t.Errorf("segment %d of %d (recent: %t) keeps %+v", i, len(l.sealed), isRecent, kept)
		}
	}
}
