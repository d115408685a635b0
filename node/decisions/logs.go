package decisions

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/risknet/risknet/internal/recordlog"
	"github.com/risknet/risknet/internal/trustedtime"
)

// Options configures the logs.
type Options struct {
	Logger *slog.Logger
	Keep   time.Duration // retention period
	// KeepAllowed is the retention period of "allow" answers. Zero means Keep.
	KeepAllowed time.Duration
	Bytes       int64 // disk space for all logs
	Now         func() time.Time
	Hold        func() error // checks the disk space; writing pauses while it returns an error
	// TrustedTime, if not nil, delays the removal of old records while Now may be ahead.
	TrustedTime *trustedtime.Clock
}

// Logs holds a node's four logs. Allowed stores the checks that were answered with "allow", and
// Advised stores all stricter answers. There is one special case. If a payer proves their identity,
// a stricter answer can become "allow". Such an answer is stored in Advised instead of Allowed.
// Outcomes stores how payments ended. Questions stores the hub's queries about past payments, and
// the replies.
type Logs struct {
	Allowed, Advised, Outcomes, Questions *recordlog.Log

	keep, keepAllowed time.Duration
}

// advisedQueueBytes is the size of the Advised log's write queue. It holds several seconds of
// answers at 20,000 per second.
const advisedQueueBytes = 64 << 20

// minQuestionsBytes is the minimum disk quota of the Questions log. The node enforces a daily limit
// on the hub's questions by counting them in this log, so they must not be evicted early. The quota
// is enough for two days of maximum-length questions.
const minQuestionsBytes = 32 << 20

// Open opens the logs in a directory.
func Open(dir string, o Options) (*Logs, error) {
	l := &Logs{keep: o.Keep, keepAllowed: cmp.Or(o.KeepAllowed, o.Keep)}
	for _, spec := range []struct {
		name       string
		target     **recordlog.Log
		keep       time.Duration
		bytes      int64
		extraBytes func() int64
		queueBytes int
	}{
		{"advised", &l.Advised, o.Keep, o.Bytes * 3 / 8, nil, advisedQueueBytes},
		{"outcomes", &l.Outcomes, o.Keep, o.Bytes / 8, nil, 0},
		{"questions", &l.Questions, o.Keep, max(o.Bytes/64, minQuestionsBytes), nil, 0},
		{"allowed", &l.Allowed, l.keepAllowed, o.Bytes * 31 / 64, l.unusedBytes, 0},
	} {
		log, err := recordlog.Open(filepath.Join(dir, spec.name),
			recordlog.Options{Logger: o.Logger, Retention: spec.keep, MaxBytes: spec.bytes,
				ExtraBytes: spec.extraBytes, QueueBytes: spec.queueBytes,
				Now: o.Now, TrustedTime: o.TrustedTime, CheckDiskSpace: o.Hold})
		if err != nil {
			return nil, errors.Join(fmt.Errorf("decisions: %w", err), l.Close())
		}
		*spec.target = log
	}
	return l, nil
}

// unusedBytes returns the unused quota of the Outcomes and Advised logs. The much busier Allowed
// log borrows this space until those two logs need it.
func (l *Logs) unusedBytes() (bytes int64) {
	for _, log := range []*recordlog.Log{l.Advised, l.Outcomes} {
		stats := log.Stats()
		bytes += max(0, stats.FullBytes-stats.Bytes) // FullBytes is the log's capacity
	}
	return bytes
}

func (l *Logs) allLogs() []*recordlog.Log {
	var logs []*recordlog.Log
	for _, log := range []*recordlog.Log{l.Allowed, l.Advised, l.Outcomes, l.Questions} {
		if log != nil {
			logs = append(logs, log)
		}
	}
	return logs
}

// Run writes new records to disk until the context ends.
func (l *Logs) Run(ctx context.Context) error {
	group, ctx := errgroup.WithContext(ctx)
	for _, log := range l.allLogs() {
		group.Go(func() error { return log.Run(ctx) })
	}
	return group.Wait()
}

// Close closes the logs.
func (l *Logs) Close() error {
	var errs []error
	for _, log := range l.allLogs() {
		errs = append(errs, log.Close())
	}
	return errors.Join(errs...)
}
