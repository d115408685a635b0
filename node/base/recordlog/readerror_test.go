package recordlog

import (
	"errors"
	"math"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/risknet/risknet/internal/testkit/unreadable"
)

// closedLog returns a closed log with ten recent records in segment 1.
func closedLog(t *testing.T, isSealed bool) *Log {
	l := open(t, filepath.Join(t.TempDir(), "log"), Options{Retention: time.Hour})
	now := time.Now().UnixMilli()
	fill(t, l, now-10, now)
	if isSealed {
		l.seal()
	}
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	return l
}

func requireTenRecords(t *testing.T, l *Log) {
	t.Helper()
	if got := len(scan(t, open(t, l.dir, l.opts), 0, math.MaxInt64)); got != 10 {
		t.Errorf("%d of 10 records are left", got)
	}
}

func TestReadErrorKeepsTheNewestSegment(t *testing.T) {
	old := closedLog(t, false)
	writeOnly, err := os.OpenFile(old.path(1, recordsSuffix), os.O_WRONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	l := &Log{dir: old.dir, opts: old.opts, queue: newQueue(defaultQueueBytes), number: 1, byID: map[uint64]*segment{}, segmentFlags: &segmentFlags{}}
	if err := errors.Join(l.resumeSegment(writeOnly), l.prepareFile()); err != nil {
		t.Fatal(err)
	}
	l.maintain()
	if err := l.file.Close(); err != nil {
		t.Fatal(err)
	}
	requireTenRecords(t, old)
}

func TestReadErrorSavesNoPartialIndex(t *testing.T) {
	l := closedLog(t, true)
	if err := os.Remove(l.path(1, indexSuffix)); err != nil {
		t.Fatal(err)
	}
	restore := unreadable.File(t, l.path(1, recordsSuffix))
	l = open(t, l.dir, l.opts)
	l.maintain()
	find(t, l, 1)
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	restore()
	if _, err := os.Stat(l.path(1, indexSuffix)); err == nil {
		t.Error("an index without the unread records was saved")
	}
	requireTenRecords(t, l)
}

func TestReadErrorKeepsTheHistory(t *testing.T) {
	l := closedLog(t, false)
	restore := unreadable.File(t, filepath.Join(l.dir, historyFile))
	if _, err := Open(l.dir, l.opts); err == nil {
		t.Error("the log opened without its history")
	}
	restore()
}

func TestReadErrorStopsARestore(t *testing.T) {
	for name, isSealed := range map[string]bool{"newest segment": false, "sealed segment": true} {
		t.Run(name, func(t *testing.T) {
			l, saved := closedLog(t, isSealed), t.TempDir()
			restore := unreadable.File(t, l.path(1, recordsSuffix))
			if err := Restore(saved, l.dir, "", 0, l.opts); err == nil {
				t.Error("the restore left out the unread records")
			}
			restore()
			if err := Restore(saved, l.dir, "", 0, l.opts); err != nil {
				t.Fatal(err)
			}
			requireTenRecords(t, l)
		})
	}
}
