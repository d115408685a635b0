package recordlog

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	"github.com/risknet/risknet/internal/testkit/quicktests"
)

func TestMain(m *testing.M) { os.Exit(quicktests.New(m).Run()) }

// followed is a log with a clock that the test moves, and with one reader.
type followed struct {
	t   rapid.TB
	dir string
	*Log
	now time.Time

	cursor Cursor
	read   []int64 // the records' times, which identify them
	gaps   []Gap
}

func newFollowed(t rapid.TB, dir string, o Options) *followed {
	f := &followed{t: t, dir: filepath.Join(dir, "log"), now: time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC)}
	o.Logger, o.Now = slog.New(slog.DiscardHandler), func() time.Time { return f.now }
	f.open(o)
	return f
}

func (f *followed) require(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

func (f *followed) open(o Options) {
	f.now = f.now.Add(time.Minute)
	var err error
	f.Log, err = Open(f.dir, o)
	f.require(err)
}

// add appends records, a minute apart, and returns their times.
func (f *followed) add(count int) (times []int64) {
	for range count {
		f.now = f.now.Add(time.Minute)
		times = append(times, f.now.UnixMilli())
		f.Append(f.now.UnixMilli(), [2]uint64{1}, []byte(strings.Repeat("x", 200)))
		f.require(f.Flush())
	}
	return times
}

// crash closes the log as a power cut would: it loses the records that are not synced.
func (f *followed) crash(synced Position) {
	f.require(f.closeFiles())
	if synced.segment() == f.number {
		f.require(os.Truncate(f.path(f.number, recordsSuffix), synced.offset()))
	}
}

func (f *followed) readPage(maxBytes int) (hasMore bool) {
	page, err := f.Follow(f.opts.Node, f.cursor, maxBytes, func(timeMillis int64, _ []byte) error {
		f.read = append(f.read, timeMillis)
		return nil
	})
	f.require(err)
	f.cursor, f.gaps = page.Cursor, append(f.gaps, page.Gaps...)
	return page.HasMore
}

func (f *followed) readAll() {
	f.now = f.now.Add(time.Second)
	f.require(f.Sync())
	for f.readPage(500) {
	}
}

// backUp returns a function that restores the backup into the closed log.
func (f *followed) backUp() (restore func()) {
	f.require(f.Flush())
	if f.Stats().Records == 0 {
		return func() {} // a backup has nothing of an empty log
	}
	savedAt, copied := f.now.UnixMilli(), fmt.Sprint(f.dir, "-", f.now.Unix())
	f.require(os.CopyFS(copied, os.DirFS(f.dir)))
	saved, err := f.SavedHistory()
	f.require(errors.Join(err, os.Remove(filepath.Join(copied, historyFile)), os.WriteFile(filepath.Join(copied, SavedHistoryFile), saved, 0o600)))
	f.now = f.now.Add(time.Minute)
	return func() {
		f.require(os.CopyFS(f.dir+"-saved", os.DirFS(copied)))
		f.require(Restore(f.dir+"-saved", f.dir, f.opts.Node, savedAt, f.opts))
	}
}

func (f *followed) want(read []int64, gaps ...Gap) {
	f.t.Helper()
	f.readAll()
	if !slices.Equal(f.read, read) || !slices.Equal(f.gaps, gaps) {
		f.t.Fatalf("got the records %v and the gaps %v, want %v and %v", f.read, f.gaps, read, gaps)
	}
	f.read, f.gaps = nil, nil
}

func TestFollowGivesOnlySyncedRecordsAndGoesOnAfterARestart(t *testing.T) {
	f := newFollowed(t, t.TempDir(), Options{MaxBytes: 16 << 10})
	f.want(nil)
	times := f.add(20)
	if f.readPage(1 << 20); len(f.read) > 0 {
		t.Fatalf("got %v before a sync", f.read)
	}
	f.require(f.Close())
	f.open(f.opts)
	defer f.Close()
	f.want(append(times, f.add(3)...))
}

func TestRunningLogSyncsWithinSeconds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := open(t, t.TempDir(), Options{})
		go func() { _ = l.Run(t.Context()) }()
		synctest.Wait()
		l.Append(1, [2]uint64{}, []byte("a"))
		<-time.After(syncInterval)
		synctest.Wait()
		if synced := l.lastSync().end; synced != l.end() || synced.offset() == segmentHeaderBytes {
			t.Errorf("got the synced position %x, want %x", synced, l.end())
		}
	})
}

func TestFollowNamesTheSpanOfDeletedRecords(t *testing.T) {
	for name, o := range map[string]Options{"full": {MaxBytes: 16 << 10}, "expired": {Retention: 50 * time.Minute, KeepOnDisk: 5 * time.Hour}} {
		t.Run(name, func(t *testing.T) {
			f := newFollowed(t, t.TempDir(), o)
			defer func() { f.require(f.Close()) }()
			f.want(f.add(3))
			stoppedAt := f.now.UnixMilli()
			times := f.add(200)
			f.now = f.now.Add(time.Second)
			kept := slices.DeleteFunc(times, func(at int64) bool { return at < f.CompleteSince() })
			f.want(kept, Gap{stoppedAt, kept[0], Deleted})
			f.cursor = Cursor{}
			f.want(kept) // a new reader has missed nothing
		})
	}
}

func TestIdleReaderGetsAGapOnlyIfUnreadRecordsWereDeleted(t *testing.T) {
	for name, restart := range map[string]func(*followed){
		"no restart": func(*followed) {},
		"restart": func(f *followed) {
			f.require(f.Close())
			f.open(f.opts)
		},
		"crash": func(f *followed) {
			f.require(f.Sync())
			f.crash(f.lastSync().end)
			f.open(f.opts)
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFollowed(t, t.TempDir(), Options{Retention: time.Hour})
			defer func() { f.require(f.Close()) }()
			expireAll := func() {
				f.now = f.now.Add(2 * time.Hour)
				f.maintain()
			}
			wantGap := func(situation string, want bool) {
				t.Helper()
				restart(f)
				f.gaps = nil
				f.readAll()
				if got := slices.ContainsFunc(f.gaps, func(gap Gap) bool { return gap.Cause == Deleted }); got != want {
					t.Errorf("%s: got the gaps %v", situation, f.gaps)
				}
			}
			f.want(f.add(3))
			expireAll()
			wantGap("all records were read", false)

			f.add(1)
			f.readAll()
			f.add(1)
			expireAll()
			wantGap("the segment has grown", true)

			f.add(1)
			f.readAll()
			expireAll()
			f.add(1)
			expireAll()
			wantGap("the next segment is gone too", true)

			f.add(1)
			f.readAll()
			expireAll()
			f.add(1)
			wantGap("the new record still exists", false)
		})
	}
}

func TestFollowNamesAnUncleanStopOnce(t *testing.T) {
	f := newFollowed(t, t.TempDir(), Options{})
	f.want(f.add(3))
	readAt := f.now.UnixMilli()
	f.add(2)
	f.crash(f.lastSync().end)
	f.open(f.opts)
	startedAt := f.now.UnixMilli()
	f.require(f.Close())
	f.open(f.opts)
	defer f.Close()
	f.want(f.add(2), Gap{readAt - marginMillis, startedAt, UncleanStop})
	f.want(f.add(1))
}

func TestFollowNamesAllRunsThatAShortenedLogHasLost(t *testing.T) {
	f := newFollowed(t, t.TempDir(), Options{})
	kept := f.add(2)
	end := f.end()
	for range 2 {
		f.add(2)
		f.require(f.Close())
		f.open(f.opts)
	}
	f.require(f.Close())
	for number := end.segment() + 1; number <= f.number; number++ {
		f.require(os.Remove(f.path(number, recordsSuffix)))
	}
	f.require(os.Truncate(f.path(end.segment(), recordsSuffix), end.offset()))
	f.open(f.opts)
	defer f.Close()
	f.want(kept, Gap{kept[1] - marginMillis, f.now.UnixMilli(), Damaged})
}

func TestFollowNamesTheTimeThatAnOldCopyLacks(t *testing.T) {
	f := newFollowed(t, t.TempDir(), Options{Life: 1})
	kept := f.add(1)
	f.require(f.Close())
	f.now = f.now.Add(time.Hour) // the runs of this hour were on another disk
	f.open(f.opts)
	f.require(f.Close())
	f.opts.Life++
	f.open(f.opts)
	defer f.Close()
	f.want(kept, Gap{kept[0], f.now.UnixMilli(), Rebuilt})
}

func TestStopDuringDropsIsUnclean(t *testing.T) {
	var diskErr error
	f := newFollowed(t, t.TempDir(), Options{CheckDiskSpace: func() error { return diskErr }})
	f.want(nil)
	diskErr = errors.New("full")
	f.Append(f.now.UnixMilli(), [2]uint64{}, []byte("dropped"))
	_, _ = f.Flush(), f.Close()
	diskErr = nil
	f.open(f.opts)
	defer f.Close()
	if f.readAll(); len(f.gaps) != 1 {
		t.Errorf("got the gaps %v, want one", f.gaps)
	}
}

func TestFollowNamesDamage(t *testing.T) {
	f := newFollowed(t, t.TempDir(), Options{})
	defer f.Close()
	times := f.add(3)
	_, err := f.file.WriteAt([]byte("?"), segmentHeaderBytes+2*(headerBytes+200)-1)
	f.require(err)
	f.want([]int64{times[0], times[2]}, Gap{times[0], times[2], Damaged})
}

func TestFollowGivesTheRecordsThatALaterRestoreAdds(t *testing.T) {
	f := newFollowed(t, t.TempDir(), Options{})
	f.want(f.add(2))
	readAt := f.now.UnixMilli()
	saved := f.add(2)
	restore := f.backUp()
	f.add(2)
	f.require(errors.Join(f.Close(), os.RemoveAll(f.dir)))
	f.open(f.opts)
	startedAt := f.now.UnixMilli()
	later := f.add(2)
	f.want(later, Gap{readAt, startedAt, SetBack})

	f.require(f.Close())
	restore()
	f.open(f.opts)
	defer f.Close()
	f.readAll()
	if want := []Gap{{saved[1], startedAt, SetBack}}; !slices.Equal(f.gaps, want) {
		t.Errorf("got the gaps %v, want %v", f.gaps, want)
	}
	if want := slices.Concat(saved, later); !slices.Equal(f.read[len(f.read)-4:], want) {
		t.Errorf("got the records %v, want them to end in %v", f.read, want)
	}
}

// Whatever happens to a log, its reader gets each record or a gap that covers it.
func TestNoRecordIsMissingInSilence(t *testing.T) {
	root := t.TempDir()
	rapid.Check(t, func(t *rapid.T) {
		dir, err := os.MkdirTemp(root, "")
		if err != nil {
			t.Fatal(err)
		}
		f := newFollowed(t, dir, Options{MaxBytes: 16 << 10})
		defer func() { f.require(f.Close()) }()
		f.readAll()
		var all []int64
		restore := func() {}
		for _, step := range rapid.SliceOfN(rapid.IntRange(0, 9), 1, 12).Draw(t, "steps") {
			switch step {
			case 0, 1, 2:
				all = append(all, f.add(rapid.IntRange(1, 40).Draw(t, "records"))...)
			case 3:
				f.require(f.Sync())
				f.readPage(rapid.IntRange(1, 5000).Draw(t, "bytes"))
			case 4:
				f.readAll()
			case 5:
				restore = f.backUp()
			case 6:
				f.crash(f.lastSync().end)
				f.open(f.opts)
			default:
				f.require(f.Close())
				if step != 7 {
					f.require(os.RemoveAll(f.dir))
				}
				if step != 8 {
					restore()
				}
				f.open(f.opts)
			}
		}
		f.readAll()
		for _, at := range all {
			isCovered := slices.ContainsFunc(f.gaps, func(gap Gap) bool { return gap.From <= at && at <= gap.To })
			if !isCovered && !slices.Contains(f.read, at) {
				t.Fatalf("the record of %d is neither in %v nor in %v", at, f.read, f.gaps)
			}
		}
	})
}
