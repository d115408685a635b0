package recordlog

import (
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"reflect"
	"testing"
	"time"
)

func requireSuccess(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// After a crash at any step, a second Restore gives the same records and gaps as an uninterrupted one.
func TestInterruptedRestoreIsFinished(t *testing.T) {
	const savedAt = 1500
	options := Options{Logger: slog.New(slog.DiscardHandler), Retention: time.Hour, Now: func() time.Time { return time.UnixMilli(3000) }}
	write := func(t *testing.T, dir string, at int64, text string) {
		o := options
		o.Now = func() time.Time { return time.UnixMilli(at) }
		l, err := Open(dir, o)
		requireSuccess(t, err)
		l.Append(at, [2]uint64{1}, []byte(text))
		requireSuccess(t, l.Flush(), l.Close())
	}
	var wantGaps []Gap
	for stepsDone, name := range []string{"uninterrupted", "backup moved", "history added", "segments added", "backup removed"} {
		t.Run(name, func(t *testing.T) {
			root := t.TempDir()
			saved, dir := filepath.Join(root, "saved"), filepath.Join(root, "log")
			write(t, saved, 1000, "saved")
			requireSuccess(t, os.Rename(filepath.Join(saved, historyFile), filepath.Join(saved, SavedHistoryFile)))
			write(t, dir, 2000, "local")
			steps := []func() error{
				func() error { return moveDir(saved, dir+".restored") },
				func() error {
					l, err := openFiles(dir, options)
					requireSuccess(t, err)
					return errors.Join(l.addBackup(dir+".restored", savedAt), l.closeFiles())
				},
				func() error { return addStaged(dir+".restored", dir, "", savedAt, options) },
				func() error { return os.RemoveAll(dir + ".restored") },
			}
			for _, step := range steps[:stepsDone] {
				requireSuccess(t, step())
			}

			requireSuccess(t, Restore(saved, dir, "", savedAt, options))
			l := open(t, dir, options)
			requireRecords(t, "after the restore", find(t, l, 1), foundRecord{2000, "local"}, foundRecord{1000, "saved"})
			if gaps := l.Gaps(); stepsDone == 0 {
				wantGaps = gaps
			} else if !reflect.DeepEqual(gaps, wantGaps) {
				t.Errorf("got the gaps %+v, want %+v", gaps, wantGaps)
			}
			if leftovers, _ := filepath.Glob(dir + ".*"); len(leftovers) > 0 {
				t.Errorf("%q remain", leftovers)
			}
		})
	}
}

// An index holds the keys of its records, so it must not outlast them.
func TestOpenRemovesIndexesThatACrashLeftBehind(t *testing.T) {
	l := open(t, t.TempDir(), Options{MaxBytes: 1 << 20})
	fill(t, l, 1, 300)
	requireSuccess(t, l.Close())
	orphan, unfinished := l.path(1, indexSuffix), l.path(2, indexSuffix+tempSuffix)
	_, err := os.Stat(orphan)
	requireSuccess(t, err, os.Remove(l.path(1, recordsSuffix)), os.WriteFile(unfinished, []byte{1}, 0o600))

	l = open(t, l.dir, l.opts)
	for _, path := range []string{orphan, unfinished} {
		if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("%s remains (%v)", filepath.Base(path), err)
		}
	}
	if got := find(t, l, 299); len(got) != 1 {
		t.Errorf("the newest record is found %d times, want once", len(got))
	}
}
