package audit

import (
	"bytes"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"
)

// BenchmarkGrowth measures how long the first audit of a ledger takes, and how long an incremental
// audit of 1,000 new commands takes. The peak memory is reported only on Linux, and includes the
// memory of the fake node.
//
//	go test ./jobs/audit -run '^$' -bench Growth -benchtime 3x
func BenchmarkGrowth(b *testing.B) {
	for _, c := range []struct{ commands, lines int }{{2_000, 1}, {50_000, 1}, {500, 512}} {
		b.Run(fmt.Sprintf("commands=%d/lines=%d", c.commands, c.lines), func(b *testing.B) {
			l := newTestLedger(b)
			l.reportMany(c.commands, c.lines)
			log, keepDir := l.log(), b.TempDir()
			_ = os.WriteFile("/proc/self/clear_refs", []byte("5"), 0) // reset the peak memory
			verify := func() time.Duration {
				start := time.Now()
				r, _, err := verifyLedger(b.Context(), log, Options{Network: l.id, Keep: keepDir}) // saves its state in keepDir
				l.must(err)
				l.must(r.Close())
				return time.Since(start)
			}
			firstDuration := verify()
			for b.Loop() {
				b.StopTimer()
				l.reportMany(1_000, 1)
				b.StartTimer()
				verify()
			}
			b.ReportMetric(float64(firstDuration.Microseconds())/float64(c.commands), "first-µs/command")
			b.ReportMetric(float64(b.Elapsed().Milliseconds())/float64(b.N), "next-day-ms")
			b.ReportMetric(peakMiB(), "peak-MiB")
		})
	}
}

func peakMiB() (peak float64) {
	status, _ := os.ReadFile("/proc/self/status")
	for line := range bytes.Lines(status) {
		if value, ok := strings.CutPrefix(string(line), "VmHWM:"); ok {
			_, _ = fmt.Sscan(value, &peak)
		}
	}
	return peak / 1024
}
