package decisions

import (
	"sync"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/base/recordlog"
)

// The present rate is the mean of the last rateSamples intervals of gapInterval, which is five minutes.
const rateSamples = 30

// minLoadBytes is about a hundred checks. Fewer, right after a start or an idle time, are not yet a load.
const minLoadBytes = 64 << 10

// maxOutcomeRatio is the most bytes of outcomes per byte of checks, because outcomes get a third of the space.
const maxOutcomeRatio = 0.5

// sample has the bytes that were written to the logs Allowed, Advised and Outcomes until a time.
type sample struct {
	at       time.Time
	written  [2]int64
	outcomes int64
}

// writeRate remembers the last samples.
type writeRate struct {
	mu      sync.Mutex
	samples [rateSamples]sample // a ring
	count   int
}

func (w *writeRate) add(s sample) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.samples[max(0, w.count-rateSamples)%rateSamples].written == s.written {
		w.count = 0 // an idle time says nothing about the load that follows it
	}
	w.samples[w.count%rateSamples] = s
	w.count++
}

func (w *writeRate) oldest() (s sample, ok bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.samples[max(0, w.count-rateSamples)%rateSamples], w.count > 0
}

func (r *Recorder) sampleRate(now time.Time) {
	r.rate.add(sample{now, [2]int64{r.logs.Allowed.Stats().Written, r.logs.Advised.Stats().Written}, r.logs.outcomeStats().Written})
}

func (l *Logs) outcomeStats() recordlog.Stats {
	if l.Outcomes == nil {
		return recordlog.Stats{}
	}
	return l.Outcomes.Stats()
}

// Recording says how long the disk holds the checks and their outcomes at the present rate, and how many checks
// were not recorded. freeBytes is the space that the node may still take. The result is nil if no checks are recorded.
func (r *Recorder) Recording(now time.Time, freeBytes int64) *apiv1.Recording {
	if r.logs == nil {
		return nil
	}
	allowed, advised, outcomes := r.logs.Allowed.Stats(), r.logs.Advised.Stats(), r.logs.outcomeStats()
	wanted := r.logs.keepAllowed
	if r.logs.journal != nil {
		wanted = max(wanted, r.logs.journal.Keep)
	}
	recording := &apiv1.Recording{WantedMs: wanted.Milliseconds(), Unrecorded: allowed.Lost + advised.Lost}
	first, hasSample := r.rate.oldest()
	elapsed := now.Sub(first.at)
	advisedBytes := advised.Written - first.written[1]
	allBytes := advisedBytes + allowed.Written - first.written[0]
	if !hasSample || elapsed <= 0 || allBytes == 0 {
		return recording
	}
	if allBytes < minLoadBytes {
		elapsed = max(elapsed, rateSamples*gapInterval)
	}
	// The Allowed log has borrowed the space that the Advised log does not use yet.
	space := min(allowed.FullBytes, allowed.Bytes+max(0, freeBytes)) + advised.Bytes
	// Outcomes may come in a daily file, so the stored ones count even if none has arrived lately.
	outcomeRatio := max(float64(outcomes.Written-first.outcomes)/float64(allBytes), float64(outcomes.Bytes)/float64(max(1, space)))
	withOutcomes := float64(allBytes) * (1 + min(outcomeRatio, maxOutcomeRatio))
	periods := min(float64(space+outcomes.Bytes)/withOutcomes, float64(space)/float64(allBytes), float64(advised.FullBytes)/float64(max(1, advisedBytes)))
	recording.HoldsMs = max(1, int64(periods*float64(elapsed.Milliseconds())))
	// With many stricter answers, their three eighths of the space decide.
	recording.NeededBytes = int64(max(withOutcomes, float64(advisedBytes*8/3)) * wanted.Seconds() / elapsed.Seconds())
	recording.DiskTooSmall = r.logs.growth.diskSpace != nil || allowed.Bytes+freeBytes < allowed.FullBytes
	return recording
}
