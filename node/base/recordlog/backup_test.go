package recordlog

import (
	"errors"
	"math"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"
)

func TestRestoreKeepsEachRecordOnceAndNothingExpired(t *testing.T) {
	now := time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC)
	options := Options{Retention: 80 * time.Hour, Now: func() time.Time { return now }}
	root := t.TempDir()
	source, dir := filepath.Join(root, "source"), filepath.Join(root, "log")
	require := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	// use appends the records twenty hours apart, and returns all records of the log, oldest first.
	use := func(dir string, texts ...string) (all []string) {
		l, err := Open(dir, options)
		require(err)
		for _, text := range texts {
			now = now.Add(20 * time.Hour)
			l.Append(now.UnixMilli(), [2]uint64{1}, []byte(text))
			require(l.Flush())
		}
		require(errors.Join(l.Scan(t.Context(), 0, math.MaxInt64, func(_ string, _ int64, data []byte) bool {
			all = slices.Insert(all, 0, string(data))
			return true
		}), l.Close()))
		return all
	}
	use(source, "expired", "a", "b", "c")
	use(dir, "d", "e")
	for range 2 {
		saved := filepath.Join(root, "saved")
		require(os.CopyFS(saved, os.DirFS(source)))
		require(Restore(saved, dir, "", now.UnixMilli(), options))
		require(Restore(saved, dir, "", now.UnixMilli(), options)) // as after a crash
		if got := use(dir); !slices.Equal(got, []string{"a", "b", "c", "d", "e"}) {
			t.Errorf("got %q", got)
		}
	}
}
