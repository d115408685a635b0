package recordlog

import (
	"fmt"
	"math"
	"os"
	"slices"
	"testing"
)

func TestFinderFindsWhatFindFinds(t *testing.T) {
	const keyCount = 2000
	keyOf := func(i int) uint64 { return uint64(i+1) * 0x9e3779b97f4a7c15 }
	l := open(t, t.TempDir(), Options{})
	for segment := range 4 {
		for i := segment; i < keyCount; i += 3 {
			l.Append(int64(segment), [2]uint64{keyOf(i)}, fmt.Append(nil, i))
		}
		if err := l.Flush(); err != nil {
			t.Fatal(err)
		}
		if segment < 3 {
			l.seal()
		}
	}
	if err := os.Remove(l.path(l.sealed[1].number, indexSuffix)); err != nil {
		t.Fatal(err)
	}
	finder, err := l.NewFinder()
	if err != nil {
		t.Fatal(err)
	}
	defer finder.Close()
	for i := range keyCount + 10 {
		var got []foundRecord
		err := finder.Find(keyOf(i), 0, math.MaxInt64, func(timeMillis int64, data []byte) bool {
			got = append(got, foundRecord{timeMillis, string(data)})
			return true
		})
		if err != nil {
			t.Fatal(err)
		}
		slices.Reverse(got)
		requireRecords(t, fmt.Sprint("key ", i), got, find(t, l, keyOf(i))...)
	}
	cache := &l.sealed[0].digests
	if cache.digest.Load() == nil {
		t.Error("many searches have built no digest")
	}
	l.maintain()
	l.maintain()
	if cache.digest.Load() != nil {
		t.Error("an idle digest was not freed")
	}
}
