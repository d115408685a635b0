package recordlog

import (
	"bytes"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"
)

// Alarms about a disk that stays full become less frequent. A different error still raises an alarm
// within about a minute.
func TestFullDiskAlarmsBackOff(t *testing.T) {
	var out bytes.Buffer
	now := time.UnixMilli(1_790_000_000_000)
	free, reason := 0, "the disk is nearly full"
	l := open(t, t.TempDir(), Options{Logger: slog.New(slog.NewTextHandler(&out, nil)), Now: func() time.Time { return now },
		CheckDiskSpace: func() error { free++; return fmt.Errorf("%s: %d bytes are free", reason, free) }})
	loseRecords := func(d time.Duration) (alarms int) {
		out.Reset()
		for end := now.Add(d); now.Before(end); now = now.Add(10 * time.Second) {
			l.Append(now.UnixMilli(), [2]uint64{}, []byte("lost"))
			if l.Flush() == nil {
				t.Fatal("Flush succeeded on a full disk")
			}
		}
		return strings.Count(out.String(), "records were lost")
	}
	if n := loseRecords(time.Hour); n < 3 || n > 7 {
		t.Errorf("got %d alarms in the first hour, want 3 to 7", n)
	}
	if n := loseRecords(5 * time.Hour); n < 4 || n > 6 {
		t.Errorf("got %d alarms in the next five hours, want 4 to 6", n)
	}
	reason = "input/output error"
	if n := loseRecords(time.Minute + 10*time.Second); n == 0 {
		t.Error("a different error did not raise an alarm")
	}
}
