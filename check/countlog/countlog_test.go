package countlog

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

const start = int64(1_800_000_000_000)

func open(t *testing.T, dir string) *Log {
	t.Helper()
	l, err := Open(dir, 1<<20)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	return l
}

func save(t *testing.T, l *Log, now, diskBytes int64, needed Positions) {
	t.Helper()
	if err := errors.Join(l.Flush(), l.Sync(), l.Trim(now, diskBytes, needed)); err != nil {
		t.Fatal(err)
	}
}

// replay returns the times of the records, and the number of gaps.
func replay(l *Log) (times []int64, gaps int) {
	l.Replay(Positions{}, func(Position) { gaps++ }, func(_ Position, frame Frame) bool {
		times = append(times, frame.Time())
		return true
	})
	return times, gaps
}

// follow returns the times of the records that it has copied.
func follow(from, to *Log, now int64) (times []int64) {
	for at, frames := from.Next(to.Ends()); at.Run != 0; at, frames = from.Next(to.Ends()) {
		to.SkipTo(at, now)
		for frame := NextFrame(frames); frame != nil; frame = NextFrame(frames) {
			if to.Receive(at, frame, now) && !to.Receive(at, frame, now) {
				times = append(times, frame.Time())
			}
			at.Offset, frames = at.Offset+int64(len(frame)), frames[len(frame):]
		}
	}
	return times
}

func TestFollowerGetsEachRecordOnceAndAboutInOrder(t *testing.T) {
	rng, dirs := rand.New(rand.NewPCG(1, 176)), []string{t.TempDir(), t.TempDir()}
	logs, now := []*Log{open(t, dirs[0]), open(t, dirs[1])}, start
	var want []int64
	for range 3000 {
		now += 1 + rng.Int64N(40_000)
		i := rng.IntN(2)
		logs[i].Append(now, bytes.Repeat([]byte{1}, rng.IntN(200)))
		if want = append(want, now); rng.IntN(300) == 0 {
			save(t, logs[i], now, 1<<30, nil)
			logs[i] = open(t, dirs[i])
		}
	}
	follow(logs[1], logs[0], now)
	copied, newest := follow(logs[0], New(1<<30), now), int64(0)
	for _, at := range copied {
		if newest = max(newest, at); newest-at > 60_000 {
			t.Fatalf("a record arrives %d ms after newer ones", newest-at)
		}
	}
	replayed, gaps := replay(logs[0])
	if slices.Sort(copied); !slices.Equal(copied, want) || !slices.Equal(replayed, want) || gaps > 0 {
		t.Errorf("of %d records, %d are copied and %d replayed, with %d gaps", len(want), len(copied), len(replayed), gaps)
	}
}

func TestOldRecordsGoUnlessACheckpointNeedsThem(t *testing.T) {
	dir := t.TempDir()
	l := open(t, dir)
	for hour := range int64(72) {
		l.Append(start+hour*segmentMillis, []byte{1})
		save(t, l, start+hour*segmentMillis, 1<<30, nil)
	}
	now, ends := start+72*segmentMillis, l.Ends()
	for _, c := range []struct {
		diskBytes     int64
		needed        Positions
		records, gaps int
	}{{0, nil, 72, 0}, {1 << 30, ends, 48, 1}, {10 * (headerBytes + 1), ends, 10, 1}, {0, ends, 0, 1}} {
		save(t, l, now, c.diskBytes, c.needed)
		l = open(t, dir)
		follower := New(1 << 30)
		follow(l, follower, now)
		for _, l := range []*Log{l, follower} {
			times, gaps := replay(l)
			if len(times) != c.records || gaps != c.gaps || fmt.Sprint(l.Ends()) != fmt.Sprint(ends) || (l.Since() > 0) != (gaps > 0) {
				t.Errorf("with %d bytes: got %d records and %d gaps up to %v, want %d and %d", c.diskBytes, len(times), gaps, l.Ends(), c.records, c.gaps)
			}
		}
	}
}

func TestRecordsOutlastADiskThatTakesNothing(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "log")
	l := open(t, dir)
	l.Append(start, []byte{1})
	if err := errors.Join(os.Remove(dir), l.Trim(start, 0, l.Ends())); err != nil || l.Flush() == nil {
		t.Fatalf("the directory is still there: %v", err)
	}
	l.Append(start+1, []byte{2})
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	save(t, l, start, 1<<30, nil)
	if times, gaps := replay(open(t, dir)); len(times) != 2 || gaps > 0 {
		t.Errorf("got %v and %d gaps", times, gaps)
	}
}

// A file keeps its records up to any damage, and a sibling supplies the rest.
func FuzzDamagedFile(f *testing.F) {
	f.Add(uint16(30), []byte{0xff})
	f.Add(uint16(100), []byte{})
	f.Fuzz(func(t *testing.T, offset uint16, damage []byte) {
		dir := t.TempDir()
		original := open(t, dir)
		for i := range int64(20) {
			original.Append(start+i, []byte("record"))
		}
		save(t, original, start, 1<<30, nil)
		path := original.pathOf(original.runs[original.Own][0])
		data, err := os.ReadFile(path)
		if err = errors.Join(err, os.WriteFile(path, append(data[:int(offset)%len(data)], damage...), 0o600)); err != nil {
			t.Fatal(err)
		}
		l := open(t, dir)
		follow(original, l, start)
		if times, gaps := replay(l); len(times) != 20 || gaps > 0 {
			t.Errorf("got %d records and %d gaps", len(times), gaps)
		}
	})
}
