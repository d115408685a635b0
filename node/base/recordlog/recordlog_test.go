package recordlog

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sync/errgroup"
)

type foundRecord struct {
	timeMillis int64
	data       string
}

func open(t testing.TB, dir string, o Options) *Log {
	t.Helper()
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	l, err := Open(dir, o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := l.Close(); err != nil {
			t.Error(err)
		}
	})
	return l
}

func reopen(t testing.TB, l *Log) *Log {
	t.Helper()
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	return open(t, l.dir, l.opts)
}

func find(t testing.TB, l *Log, key uint64) (records []foundRecord) {
	t.Helper()
	err := l.Find(t.Context(), key, func(_ string, timeMillis int64, data []byte) bool {
		records = append(records, foundRecord{timeMillis, string(data)})
		return true
	})
	if err != nil {
		t.Fatal(err)
	}
	return records
}

func scan(t testing.TB, l *Log, from, to int64) (records []foundRecord) {
	t.Helper()
	err := l.Scan(t.Context(), from, to, func(_ string, timeMillis int64, data []byte) bool {
		records = append(records, foundRecord{timeMillis, string(data)})
		return true
	})
	if err != nil {
		t.Fatal(err)
	}
	return records
}

func requireRecords(t testing.TB, label string, got []foundRecord, want ...foundRecord) {
	t.Helper()
	if !slices.Equal(got, want) {
		t.Errorf("%s: got %v, want %v", label, got, want)
	}
}

// fill appends one record of 1,000 bytes for each number in [from, to). The number is its time and
// its first key.
func fill(t testing.TB, l *Log, from, to int64) {
	t.Helper()
	for timeMillis := from; timeMillis < to; timeMillis++ {
		if !l.Append(timeMillis, [2]uint64{uint64(timeMillis)}, fmt.Appendf(nil, "%01000d", timeMillis)) {
			t.Fatalf("record %d was refused", timeMillis)
		}
		if timeMillis%16 == 0 {
			if err := l.Flush(); err != nil {
				t.Fatal(err)
			}
		}
	}
	if err := l.Flush(); err != nil {
		t.Fatal(err)
	}
}

func TestRecordIsFoundByKeyAndTime(t *testing.T) {
	l := open(t, t.TempDir(), Options{})
	l.Append(10, [2]uint64{1, 2}, []byte("first"))
	l.Append(12, [2]uint64{1, 0}, []byte("second"))
	l.Append(11, [2]uint64{3, 3}, nil)
	for range 2 {
		requireRecords(t, "by a key that two records share", find(t, l, 1), foundRecord{12, "second"}, foundRecord{10, "first"})
		requireRecords(t, "by a second key", find(t, l, 2), foundRecord{10, "first"})
		requireRecords(t, "by a key that one record has twice", find(t, l, 3), foundRecord{11, ""})
		requireRecords(t, "by key 0", find(t, l, 0))
		var between []foundRecord
		err := l.FindBetween(t.Context(), 1, 10, 12, func(_ string, timeMillis int64, data []byte) bool {
			between = append(between, foundRecord{timeMillis, string(data)})
			return true
		})
		requireRecords(t, "by a key and time", between, foundRecord{10, "first"})
		if err != nil {
			t.Error(err)
		}
		requireRecords(t, "by time", scan(t, l, 11, 13), foundRecord{11, ""}, foundRecord{12, "second"})
		l = reopen(t, l)
	}
}

func TestScanContinuesAfterPage(t *testing.T) {
	l := open(t, t.TempDir(), Options{MaxBytes: 1 << 20})
	fill(t, l, 1, 500)
	before := int64(1000)
	for want := int64(499); want > 0; {
		last := before
		err := l.Scan(t.Context(), 0, before, func(_ string, timeMillis int64, _ []byte) bool {
			if timeMillis != want {
				t.Fatalf("got record %d, want %d", timeMillis, want)
			}
			want, before = want-1, timeMillis
			return want%7 != 0
		})
		if err != nil || before == last {
			t.Fatalf("Scan made no progress: error %v, time %d", err, before)
		}
	}
}

func TestOldestSegmentsAreRemovedAtLimit(t *testing.T) {
	const maxBytes = 256 << 10
	l := open(t, t.TempDir(), Options{MaxBytes: maxBytes})
	for range 3 {
		fill(t, l, 1, 1000)
		if size := diskBytes(t, l.dir); size > maxBytes || size < maxBytes*3/4 {
			t.Errorf("the log uses %d bytes with a limit of %d", size, maxBytes)
		}
		if records := scan(t, l, 0, 1000); len(records) < 150 || records[0].timeMillis != 999 || records[len(records)-1].timeMillis != int64(1000-len(records)) {
			t.Errorf("got %d records starting at %d, want the newest 150 or more", len(records), records[len(records)-1].timeMillis)
		}
		l = reopen(t, l)
	}
	l.opts.MaxBytes = maxBytes / 2
	if l = reopen(t, l); diskBytes(t, l.dir) > maxBytes/2 {
		t.Errorf("after lowering MaxBytes, the log uses %d bytes with a limit of %d", diskBytes(t, l.dir), maxBytes/2)
	}
}

// diskBytes returns the total size of a log's files.
func diskBytes(t testing.TB, dir string) (sum int64) {
	t.Helper()
	files, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range files {
		if info, err := file.Info(); err == nil && file.Name() != historyFile {
			sum += info.Size()
		}
	}
	return sum
}

func TestOldRecordsAreRemovedWithoutAppends(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		l := open(t, dir, Options{Retention: 24 * time.Hour})
		ctx, stop := context.WithCancel(t.Context())
		runErr := make(chan error)
		go func() { runErr <- l.Run(ctx) }()
		start := time.Now()
		for range 24 {
			l.Append(time.Now().UnixMilli(), [2]uint64{7}, []byte("hourly"))
			time.Sleep(time.Hour)
		}
		if n := len(find(t, l, 7)); n != 24 {
			t.Errorf("found %d records after a day, want 24", n)
		}
		time.Sleep(12 * time.Hour)
		if n := len(find(t, l, 7)); n != 12 {
			t.Errorf("found %d records half a day later, want 12", n)
		}
		if oldest := time.UnixMilli(l.Stats().Oldest); oldest.Before(start.Add(12 * time.Hour)) {
			t.Errorf("the oldest record, from %s, should have expired", oldest)
		}
		time.Sleep(16 * time.Hour)
		if s := l.Stats(); s.Records != 0 || diskBytes(t, dir) > segmentHeaderBytes {
			t.Errorf("two days later there are %d records in %d bytes", s.Records, diskBytes(t, dir))
		}
		stop()
		if err := <-runErr; err != nil {
			t.Error(err)
		}
	})
}

// Positions must keep increasing. Otherwise a caller that pages through the log would resume at the
// wrong record after a restart.
func TestPositionsIncreaseAfterAllRecordsExpire(t *testing.T) {
	now := time.UnixMilli(1000)
	var positions []Position
	l := open(t, t.TempDir(), Options{
		Retention: time.Second, Now: func() time.Time { return now },
		OnWrite: func(p Position, _ [2]uint64, _ []byte) { positions = append(positions, p) },
	})
	for range 3 {
		l.Append(now.UnixMilli(), [2]uint64{}, nil)
		requireSuccess(t, l.Flush())
		now = now.Add(time.Minute)
		l.maintain()
		l = reopen(t, l)
	}
	if len(positions) != 3 || positions[0] >= positions[1] || positions[1] >= positions[2] {
		t.Errorf("got the positions %x, want three that increase", positions)
	}
}

func TestRunWritesWithinBatchDelay(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		l := open(t, dir, Options{})
		ctx, stop := context.WithCancel(t.Context())
		runErr := make(chan error)
		go func() { runErr <- l.Run(ctx) }()
		l.Append(1, [2]uint64{}, nil)
		time.Sleep(10 * time.Millisecond)
		if n := l.Stats().Records; n != 1 {
			t.Errorf("got %d written records after 10 ms, want 1", n)
		}
		l.Append(2, [2]uint64{}, nil)
		stop()
		if err := <-runErr; err != nil || l.Stats().Records != 2 {
			t.Errorf("Run returned %v with %d records written, want nil and 2", err, l.Stats().Records)
		}
	})
}

func TestQueueOverflowIsCountedAsLost(t *testing.T) {
	l := open(t, t.TempDir(), Options{QueueBytes: 16 << 10})
	accepted := 0
	for range 100 {
		if l.Append(1, [2]uint64{1}, make([]byte, 1000)) {
			accepted++
		}
	}
	if lost := l.Stats().Lost; accepted < 10 || accepted > 16 || lost != uint64(100-accepted) {
		t.Errorf("got %d accepted and %d lost records, want 10 to 16 accepted and the rest lost", accepted, lost)
	}
	if n := len(find(t, l, 1)); n != accepted {
		t.Errorf("found %d records, want %d", n, accepted)
	}
	if !l.Append(1, [2]uint64{1}, make([]byte, 1000)) {
		t.Error("Append failed although the queue was flushed")
	}
	if l.Append(1, [2]uint64{}, make([]byte, MaxData+1)) {
		t.Error("Append accepted a record that is too long")
	}
}

func TestRecordsAreCountedAsLostWhileDiskIsFull(t *testing.T) {
	var diskErr error
	var log strings.Builder
	l := open(t, t.TempDir(), Options{CheckDiskSpace: func() error { return diskErr }, Logger: slog.New(slog.NewTextHandler(&log, nil))})
	l.Append(1, [2]uint64{1}, []byte("before"))
	diskErr = errors.Join(l.Flush(), errors.New("the disk is nearly full"))
	l.Append(2, [2]uint64{1}, []byte("meanwhile"))
	if err := l.Flush(); !errors.Is(err, diskErr) {
		t.Errorf("Flush returned %v, want the disk space error", err)
	}
	diskErr = nil
	l.Append(3, [2]uint64{1}, []byte("after"))
	requireRecords(t, "after the disk was full", find(t, l, 1), foundRecord{3, "after"}, foundRecord{1, "before"})
	if lost := l.Stats().Lost; lost != 1 || !strings.Contains(log.String(), "nearly full") {
		t.Errorf("%d records are counted as lost; the log says %q", lost, log.String())
	}
}

func TestWritingResumesAfterDiskError(t *testing.T) {
	l := open(t, t.TempDir(), Options{})
	l.Append(1, [2]uint64{1}, []byte("before"))
	if err := l.Flush(); err != nil {
		t.Fatal(err)
	}
	// Simulate a failing disk: leave a partial write in the file, then make writes fail by using a
	// read-only handle.
	writableFile := l.file
	l.file, _ = os.Open(writableFile.Name())
	partialWrite := make([]byte, 3*headerBytes)
	for i := range 3 {
		encodeFrame(partialWrite[i*headerBytes:], 2, [2]uint64{1}, nil)
		setChecksums(partialWrite[i*headerBytes:][:headerBytes], newPosition(l.number, l.size+int64(i*headerBytes)))
	}
	if _, err := writableFile.WriteAt(partialWrite, l.size); err != nil {
		t.Fatal(err)
	}
	for range 3 {
		l.Append(2, [2]uint64{1}, nil)
	}
	if err := l.Flush(); err == nil || l.Stats().Lost != 3 {
		t.Errorf("Flush returned %v with %d lost records, want an error and 3", err, l.Stats().Lost)
	}
	l.file.Close()
	l.file = writableFile
	l.Append(3, [2]uint64{1}, nil)
	requireRecords(t, "after a failure", find(t, l, 1), foundRecord{3, ""}, foundRecord{1, "before"})
	l = reopen(t, l)
	requireRecords(t, "after a restart", find(t, l, 1), foundRecord{3, ""}, foundRecord{1, "before"})
}

func TestNewerSegmentFormatIsRefused(t *testing.T) {
	l := open(t, t.TempDir(), Options{})
	fill(t, l, 1, 3)
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	path := l.path(1, recordsSuffix)
	records, _ := os.ReadFile(path)
	newer := appendChecksum(byteOrder.AppendUint32([]byte(segmentMagic), segmentVersion+1), 0)
	copy(records, newer)
	if err := os.WriteFile(path, records, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := Open(l.dir, l.opts); err == nil || !strings.Contains(err.Error(), "format 2") {
		t.Errorf("Open returned %v, want an error about format 2", err)
	}
	if after, _ := os.ReadFile(path); !slices.Equal(after, records) {
		t.Error("Open changed a segment that it refused")
	}
}

func TestFilesAreReadableOnlyByOwner(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "log")
	l := open(t, dir, Options{MaxBytes: 64 << 10})
	fill(t, l, 1, 50)
	info, err := os.Stat(dir)
	if err != nil || info.Mode().Perm() != 0o700 {
		t.Errorf("the directory has mode %s, %v", info.Mode(), err)
	}
	files, _ := os.ReadDir(dir)
	for _, file := range files {
		if info, _ := file.Info(); info.Mode().Perm() != 0o600 {
			t.Errorf("%s has mode %s", file.Name(), info.Mode())
		}
	}
}

func TestReadSurvivesRemovalOfSegment(t *testing.T) {
	l := open(t, t.TempDir(), Options{MaxBytes: 2 << 20})
	fill(t, l, 1, 200)
	next := int64(199)
	err := l.Scan(t.Context(), 0, 10_000, func(_ string, timeMillis int64, data []byte) bool {
		if timeMillis != next || string(data) != fmt.Sprintf("%01000d", timeMillis) {
			t.Fatalf("record %d is %.20s…, and %d should be next", timeMillis, data, next)
		}
		if next--; next == 190 {
			fill(t, l, 200, 4000)
			if _, err := os.Stat(l.path(1, recordsSuffix)); !errors.Is(err, os.ErrNotExist) {
				t.Errorf("the segment is still there: %v", err)
			}
		}
		return true
	})
	if err != nil || next != 0 {
		t.Errorf("%d records were not read, %v", next, err)
	}
}

func TestConcurrentReadsReturnWholeRecords(t *testing.T) {
	var positions sync.Map // by the record's second key
	l := open(t, t.TempDir(), Options{
		MaxBytes: 256 << 10, QueueBytes: 64 << 10,
		OnWrite: func(p Position, keys [2]uint64, _ []byte) { positions.Store(keys[1], p) },
	})
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	var appending, reading errgroup.Group
	reading.Go(func() error { return l.Run(ctx) })
	for appender := range int64(2) {
		appending.Go(func() error {
			for n := 1 + appender; n < 20_000; n += 2 {
				for !l.Append(n, [2]uint64{uint64(n % 100), hash(n)}, []byte(recordText(n))) {
					runtime.Gosched()
				}
			}
			return nil
		})
		reading.Go(func() error {
			for key := uint64(1); ctx.Err() == nil; key = key%99 + 1 {
				var last Position
				verifyRecord := func(_ string, timeMillis int64, data []byte) bool {
					written, _ := positions.Load(hash(timeMillis))
					p := written.(Position)
					if string(data) != recordText(timeMillis) || last != 0 && p >= last {
						t.Errorf("record %d at %d, after %d, is %.20q…", timeMillis, p, last, data)
					}
					last = p
					return true
				}
				if err := l.Find(t.Context(), key, verifyRecord); err != nil {
					return err
				}
				last = 0
				if err := l.Scan(t.Context(), 0, 20_000, verifyRecord); err != nil {
					return err
				}
			}
			return nil
		})
	}
	_ = appending.Wait() // always nil
	stop()
	if err := reading.Wait(); err != nil {
		t.Error(err)
	}
}

// A read must report a segment that was removed by hand, or the loss would go unnoticed.
func TestReadReportsMissingSegment(t *testing.T) {
	l := open(t, t.TempDir(), Options{MaxBytes: 1 << 20})
	fill(t, l, 1, 600)
	if err := os.Remove(l.path(2, recordsSuffix)); err != nil {
		t.Fatal(err)
	}
	readCount := 0
	err := l.Scan(t.Context(), 0, 1000, func(string, int64, []byte) bool { readCount++; return true })
	if !errors.Is(err, os.ErrNotExist) || readCount < 400 {
		t.Errorf("with a segment missing: got %d records, %v; want at least 400 and ErrNotExist", readCount, err)
	}
}

func TestReadStopsWithContext(t *testing.T) {
	l := open(t, t.TempDir(), Options{MaxBytes: 1 << 20})
	fill(t, l, 1, 600)
	ctx, stop := context.WithCancel(t.Context())
	readCount := 0
	err := l.Scan(ctx, 0, 1000, func(string, int64, []byte) bool {
		readCount++
		stop()
		return true
	})
	if !errors.Is(err, context.Canceled) || readCount > 100 {
		t.Errorf("%d records were read after the context was canceled, %v", readCount, err)
	}
}
