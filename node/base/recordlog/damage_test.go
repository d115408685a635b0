package recordlog

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// childDirEnv names the environment variable that tells the child process where to write its log.
const childDirEnv = "RISKNET_TEST_KILLED"

// The test repeatedly kills a child process that appends records. All flushed records must be found
// in order, and no damage may be reported.
func TestKilledProcessLosesOnlyUnflushedRecords(t *testing.T) {
	if dir := os.Getenv(childDirEnv); dir != "" {
		appendForever(t, dir)
	}
	dir, lastFlushed := t.TempDir(), int64(0)
	for round := range 5 {
		cmd := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
		cmd.Env = append(os.Environ(), childDirEnv+"="+dir)
		out, err := cmd.StdoutPipe()
		if err == nil {
			err = cmd.Start()
		}
		if err != nil {
			t.Fatal(err)
		}
		lines := bufio.NewScanner(out)
		for count := 0; count < 10+7*round && lines.Scan(); count++ {
			if _, err := fmt.Sscan(lines.Text(), &lastFlushed); err != nil {
				t.Fatalf("unexpected output from the child process: %q", lines.Text())
			}
		}
		_ = cmd.Process.Kill()
		_ = cmd.Wait() // it was killed

		var log strings.Builder
		l := open(t, dir, Options{Logger: slog.New(slog.NewTextHandler(&log, nil))})
		records := scan(t, l, 0, math.MaxInt64)
		if len(records) == 0 || records[0].timeMillis < lastFlushed || log.Len() > 0 {
			t.Fatalf("after %d records were flushed, %d are found; the log says %q", lastFlushed, len(records), log.String())
		}
		for i, r := range records {
			if r.timeMillis != int64(len(records)-i) || r.data != recordText(r.timeMillis) {
				t.Fatalf("record %d is %d, %.20q…", len(records)-i, r.timeMillis, r.data)
			}
		}
		if err := l.Close(); err != nil {
			t.Fatal(err)
		}
	}
	if lastFlushed < 1000 {
		t.Fatalf("only %d records were flushed", lastFlushed)
	}
}

func recordText(n int64) string { return strings.Repeat("x", int(n*97%900)) }

func appendForever(t *testing.T, dir string) {
	l := open(t, dir, Options{})
	go func() { _ = l.Run(t.Context()) }()
	for n := l.Stats().Records + 1; ; n++ {
		if !l.Append(n, [2]uint64{hash(n)}, []byte(recordText(n))) {
			t.Fatal("a record was refused")
		}
		if n%50 == 0 {
			if err := l.Flush(); err != nil {
				t.Fatal(err)
			}
			fmt.Println(n)
		}
	}
}

func TestMissingIndexIsRebuilt(t *testing.T) {
	for name, damage := range map[string]func(path string) error{
		"missing":               os.Remove,
		"empty":                 func(path string) error { return os.Truncate(path, 0) },
		"cut short":             func(path string) error { return os.Truncate(path, 700) },
		"with one byte changed": func(path string) error { return changeByte(path, 400) },
		"from another segment":  func(path string) error { return os.WriteFile(path, (&index{}).encode(99), 0o600) },
		"with a damaged key":    func(path string) error { return changeByte(path, -9) },
	} {
		t.Run(name, func(t *testing.T) {
			l := open(t, t.TempDir(), Options{MaxBytes: 1 << 20})
			fill(t, l, 1, 600)
			indexes, _ := filepath.Glob(filepath.Join(l.dir, "*.index"))
			if len(indexes) < 4 {
				t.Fatalf("got %d indexes, want at least 4", len(indexes))
			}
			for restart := range 2 {
				for _, path := range indexes {
					if err := damage(path); err != nil {
						t.Fatal(err)
					}
				}
				if restart == 1 {
					l = reopen(t, l)
				}
				for _, timeMillis := range []int64{1, 130, 300, 599} {
					requireRecords(t, fmt.Sprintf("record %d", timeMillis), find(t, l, uint64(timeMillis)), foundRecord{timeMillis, fmt.Sprintf("%01000d", timeMillis)})
				}
				if n := len(scan(t, l, 0, 1000)); n != 599 {
					t.Errorf("Scan found %d records, want 599", n)
				}
			}
		})
	}
}

// changeByte changes a byte of a file. A negative offset counts from the end.
func changeByte(path string, offset int) error {
	b, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	if offset < 0 {
		offset += len(b)
	}
	b[offset]++ // unlike a flipped bit, a second change does not restore the byte
	return os.WriteFile(path, b, 0o600)
}

func TestDamageLosesOnlyDamagedRecords(t *testing.T) {
	var log strings.Builder
	l := open(t, t.TempDir(), Options{MaxBytes: 1 << 20, Logger: slog.New(slog.NewTextHandler(&log, nil))})
	fill(t, l, 1, 600)
	first := l.path(1, recordsSuffix)
	size := headerBytes + 1000
	if err := errors.Join(changeByte(first, segmentHeaderBytes+3*size+500), changeByte(first, segmentHeaderBytes+7*size+5), changeByte(first, 3)); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		records := scan(t, l, 0, 1000)
		if slices.ContainsFunc(records, func(s foundRecord) bool { return s.timeMillis == 4 || s.timeMillis == 8 }) || len(records) != 597 {
			t.Errorf("Scan found %d records, want 597", len(records))
		}
		requireRecords(t, "a damaged record", find(t, l, 4))
		requireRecords(t, "the next record", find(t, l, 5), foundRecord{5, fmt.Sprintf("%01000d", 5)})
		if n := strings.Count(log.String(), "is damaged"); n != 1 {
			t.Errorf("got %d alarms, want 1: %s", n, log.String())
		}
		log.Reset()
		l = reopen(t, l)
	}
}

func TestTruncatedSegmentRaisesAlarm(t *testing.T) {
	var log strings.Builder
	l := open(t, t.TempDir(), Options{MaxBytes: 1 << 20, Logger: slog.New(slog.NewTextHandler(&log, nil))})
	fill(t, l, 1, 600)
	if err := os.Truncate(l.path(1, recordsSuffix), segmentHeaderBytes+10*(headerBytes+1000)); err != nil {
		t.Fatal(err)
	}
	l = reopen(t, l)
	requireRecords(t, "the last remaining record", find(t, l, 10), foundRecord{10, fmt.Sprintf("%01000d", 10)})
	requireRecords(t, "a truncated record", find(t, l, 11))
	if n := strings.Count(log.String(), "the file is truncated"); n != 1 {
		t.Errorf("got %d alarms, want 1: %s", n, log.String())
	}
}

// FuzzDamagedSegment changes bytes of a segment and truncates it. Each edit takes three bytes: a
// 16-bit offset and the new value. The reader must find exactly the undamaged records.
func FuzzDamagedSegment(f *testing.F) {
	l := open(f, f.TempDir(), Options{})
	var embedded []byte // a record nested in another's data must not be found
	for i := range int64(40) {
		data := append(bytes.Repeat([]byte{byte(i), 0, frameMark}, int(i*i%20)), embedded...)
		l.Append(i, [2]uint64{hash(i), uint64(i)}, data)
		if i%8 == 0 {
			embedded = make([]byte, headerBytes+len(data))
			encodeFrame(embedded, i, [2]uint64{}, data)
			setChecksums(embedded, newPosition(1, 100))
			embedded = embedded[:min(len(embedded), 200)]
		}
	}
	if err := l.Flush(); err != nil {
		f.Fatal(err)
	}
	intactSegment, err := os.ReadFile(l.path(1, recordsSuffix))
	if err != nil {
		f.Fatal(err)
	}
	written := parseSegment(intactSegment)
	if len(written) != 40 {
		f.Fatalf("%d records are found in the whole segment", len(written))
	}
	f.Add([]byte{}, uint16(0))
	f.Add([]byte{0, 20, 1, 0, 21, 1}, uint16(0))
	f.Add([]byte{1, 0, 0, 3, 4, 255}, uint16(700))
	f.Fuzz(func(t *testing.T, edits []byte, truncatedBytes uint16) {
		damaged := bytes.Clone(intactSegment)
		for ; len(edits) >= 3; edits = edits[3:] {
			damaged[(int(edits[0])<<8|int(edits[1]))%len(intactSegment)] = edits[2]
		}
		damaged = damaged[:max(0, len(damaged)-int(truncatedBytes))]
		found := parseSegment(damaged)
		for _, r := range written {
			if r.end > int64(len(damaged)) || !bytes.Equal(damaged[r.start:r.end], intactSegment[r.start:r.end]) {
				continue
			}
			if len(found) == 0 || found[0].start != r.start || found[0].timeMillis != r.timeMillis || found[0].keys != r.keys || !bytes.Equal(found[0].data, r.data) {
				t.Fatalf("the record at %d is not found", r.start)
			}
			found = found[1:]
		}
		if len(found) > 0 {
			t.Fatalf("%d records are found that were not written", len(found))
		}
	})
}

func parseSegment(segment []byte) (records []record) {
	r := &reader{from: bytes.NewReader(segment), number: 1, size: int64(len(segment)), readAhead: 100}
	for next := int64(segmentHeaderBytes); ; {
		found, ok := r.next(next)
		if !ok {
			return records
		}
		found.data = bytes.Clone(found.data)
		records = append(records, found)
		next = found.end
	}
}

// failingReader returns read errors like a disk with bad sectors.
type failingReader struct {
	data               []byte
	failStart, failEnd int64
	failures           int
}

func (f *failingReader) ReadAt(b []byte, offset int64) (int, error) {
	n := copy(b, f.data[offset:])
	if offset < f.failEnd && offset+int64(n) > f.failStart {
		f.failures++
		return int(max(0, f.failStart-offset)), errors.New("input/output error")
	}
	if n < len(b) {
		return n, io.EOF
	}
	return n, nil
}

func TestBadSectorsLoseOnlyTheirRecords(t *testing.T) {
	l := open(t, t.TempDir(), Options{})
	fill(t, l, 1, 1000)
	data, err := os.ReadFile(l.path(1, recordsSuffix))
	if err != nil {
		t.Fatal(err)
	}
	disk := &failingReader{data: data, failStart: 100 << 10, failEnd: 108 << 10}
	found := new(Options).readSegment(disk, 1, int64(len(data)))
	if found.records < 970 || found.records > 991 || found.readErr == nil || disk.failures > 3 {
		t.Errorf("%d of 999 records are read, with %d failures", found.records, disk.failures)
	}
}
