package recordlog

import (
	"log/slog"
	"testing"
	"time"

	"github.com/risknet/risknet/internal/sys/trustedtime"
)

const clockJump = 250 * 24 * time.Hour

// openWithClock opens a log that keeps records for an hour, by a clock that shows *now.
func openWithClock(t *testing.T, now *time.Time, maxBytes int64) *Log {
	clock := func() time.Time { return *now }
	trusted := trustedtime.Open(t.TempDir(), clock, slog.New(slog.DiscardHandler))
	return open(t, t.TempDir(), Options{Retention: time.Hour, MaxBytes: maxBytes, Now: clock, TrustedTime: trusted})
}

func TestClockThatIsAheadHidesRecordsAndRemovesNone(t *testing.T) {
	start := time.UnixMilli(1_750_000_000_000)
	now := start
	l := openWithClock(t, &now, 0)
	l.Append(now.UnixMilli(), [2]uint64{1}, []byte("a"))
	now = start.Add(clockJump)
	l = reopen(t, l)
	requireRecords(t, "with the wrong clock", find(t, l, 1))
	now = start
	l = reopen(t, l)
	requireRecords(t, "with the right clock", find(t, l, 1), foundRecord{start.UnixMilli(), "a"})
}

func TestRecordFromTheFutureKeepsNoOtherRecordOnDisk(t *testing.T) {
	start := time.UnixMilli(1_750_000_000_000)
	now := start
	l := openWithClock(t, &now, 0)
	for key, offset := range []time.Duration{0, clockJump, 0} {
		now = start.Add(offset)
		l.Append(now.UnixMilli(), [2]uint64{uint64(1 + key)}, []byte("a"))
		if err := l.Flush(); err != nil {
			t.Fatal(err)
		}
	}
	now = start.Add(2 * time.Hour)
	l.opts.TrustedTime.Confirm(now, 0)
	l.maintain()
	if got := l.Stats().Records; got != 1 {
		t.Errorf("%d records are on disk; want only the one from the future", got)
	}
}

func TestSizeLimitHoldsWhileTheClockIsAhead(t *testing.T) {
	const maxBytes = 64 << 10
	now := time.UnixMilli(1_750_000_000_000)
	l := openWithClock(t, &now, maxBytes)
	now = now.Add(clockJump)
	for range 200 {
		l.Append(now.UnixMilli(), [2]uint64{1}, make([]byte, 1000))
	}
	if err := l.Flush(); err != nil {
		t.Fatal(err)
	}
	if got := l.Stats().Bytes; got > maxBytes {
		t.Errorf("the log has %d bytes; the limit is %d", got, maxBytes)
	}
}
