package decisions

import (
	"errors"
	"log/slog"
	"testing"
	"time"
)

func TestRecordingSaysHowLongTheDiskHoldsAndWhatItMissed(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	var diskErr error
	logs, err := Open(t.TempDir(), Options{
		Logger: slog.New(slog.DiscardHandler), Keep: 48 * time.Hour, Bytes: 8e9,
		Now: func() time.Time { return now }, Hold: func() error { return diskErr },
	})
	if err != nil {
		t.Fatal(err)
	}
	defer logs.Close()
	r := NewRecorder(NodeIDPrefix{1}, logs, 1_000_000)
	write := func() { // 100 kB in a second
		r.sampleRate(now)
		now = now.Add(time.Second)
		logs.Allowed.Append(now.UnixMilli(), [2]uint64{}, make([]byte, 100_000))
		_ = logs.Allowed.Flush()
	}
	for range 2 * rateSamples {
		write()
	}
	for freeBytes, wantSeconds := range map[int64]int64{1e12: 80_000, 1e9: 10_100} {
		got := r.Recording(now, freeBytes)
		if seconds := got.HoldsMs / 1000; seconds > wantSeconds || seconds < wantSeconds*95/100 ||
			got.NeededBytes/1e9 != 17 || got.DiskTooSmall != (freeBytes == 1e9) {
			t.Errorf("with %d free bytes: got %v, want about %d seconds", freeBytes, got, wantSeconds)
		}
	}
	diskErr = errors.New("full")
	write()
	(&gapRecorder{log: logs.Allowed}).record(now.UnixMilli(), 0)
	if got := r.Recording(now, 0).Unrecorded; got != 1 {
		t.Errorf("%d checks are counted as not recorded, want 1", got)
	}
}

func TestFewChecksAfterAStartDoNotPredictAFullDisk(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	logs, err := Open(t.TempDir(), Options{
		Logger: slog.New(slog.DiscardHandler), Keep: 180 * 24 * time.Hour, Bytes: 6 << 30,
		Now: func() time.Time { return now },
	})
	if err != nil {
		t.Fatal(err)
	}
	defer logs.Close()
	r := NewRecorder(NodeIDPrefix{1}, logs, 1_000_000)
	r.sampleRate(now)
	now = now.Add(time.Second)
	record := func(checks int) {
		for range checks {
			logs.Allowed.Append(now.UnixMilli(), [2]uint64{}, make([]byte, 600))
		}
		if err := logs.Allowed.Flush(); err != nil {
			t.Fatal(err)
		}
	}

	record(25)
	if got := r.Recording(now, 1e12); got.HoldsMs < got.WantedMs {
		t.Errorf("25 checks predict that the disk is too small: %v", got)
	}
	record(1000)
	if got := r.Recording(now, 1e12); got.HoldsMs > (24 * time.Hour).Milliseconds() {
		t.Errorf("1,000 checks in a second do not predict that the disk fills within a day: %v", got)
	}
}
