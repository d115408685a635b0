package decisions

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/risknet/risknet/internal/sys/trustedtime"
	"github.com/risknet/risknet/node/base/recordlog"
	"github.com/risknet/risknet/node/serving/checklog"
)

// Options configures the logs.
type Options struct {
	Logger *slog.Logger
	// Node names the node that writes the logs.
	Node string
	Keep time.Duration // retention period
	// KeepAllowed is the retention period of "allow" answers. Zero means Keep.
	KeepAllowed time.Duration
	Bytes       int64 // disk space for all logs
	Now         func() time.Time
	Hold        func() error // checks the disk space; writing pauses while it returns an error
	// FreeBytes, if not nil, returns the free space on the disk. While it is below twice Reserve, new answers
	// and outcomes replace the oldest.
	FreeBytes func() int64
	Reserve   int64
	// DiskSpace, if not nil, lets the logs outgrow Bytes while a quarter of the disk stays free.
	DiskSpace func() (free, size uint64, err error)
	// TrustedTime, if not nil, delays the removal of old records while Now may be ahead.
	TrustedTime *trustedtime.Clock
	// UnfinishedBytes is the memory for the checks that await an outcome; see unfinished.go.
	UnfinishedBytes int
	// Life changes with each rebuild of the node.
	Life uint64
	// Journal, if not nil, wants the institution's checks too. If Keep is zero then, only the journal reads
	// the logs, and Outcomes, Findings and Questions are not opened.
	Journal *checklog.Log
}

// Logs holds a node's five logs. Allowed stores the checks that were answered with "allow", and
// Advised stores all stricter answers. There is one special case. If a payer proves their identity,
// a stricter answer can become "allow". Such an answer is stored in Advised instead of Allowed.
// Outcomes stores how payments ended. Questions stores the hub's queries about past payments, and
// the replies.
type Logs struct {
	Allowed, Advised, Outcomes, Questions *recordlog.Log
	// Findings stores copies of the decisions and outcomes of payments with a finding. Nothing displaces them.
	Findings *recordlog.Log

	logger              *slog.Logger
	routineFindingBytes int64       // see hasSpaceForRoutineFindings
	copyLocks           *keyLocks   // by decision id; a pointer keeps Logs comparable
	hasAllFrauds        atomic.Bool // Findings has every fraud and chargeback that Outcomes has

	news              *outcomeNews
	unfinished        *unfinishedChecks
	growth            *growth
	keep, keepAllowed time.Duration
	journal           *checklog.Log // nil if the journal is off
}

// Open opens the logs in a directory.
func Open(dir string, o Options) (*Logs, error) {
	l := &Logs{keep: o.Keep, keepAllowed: cmp.Or(o.KeepAllowed, o.Keep), journal: o.Journal, copyLocks: &keyLocks{}, growth: newGrowth(&o)}
	l.logger, l.routineFindingBytes = cmp.Or(o.Logger, slog.Default()), o.Bytes/8
	l.news = &outcomeNews{node: o.Node}
	l.unfinished = &unfinishedChecks{generationBytes: o.UnfinishedBytes / 2}
	var err error
	open := func(name string, options recordlog.Options) (log *recordlog.Log) {
		if name != "allowed" {
			options.Donor = func() *recordlog.Log { return l.Allowed }
		}
		if name != "questions" && name != "findings" {
			options.ExtraBytes = l.growth.addTo(options.ExtraBytes)
		}
		if err == nil {
			log, err = recordlog.Open(filepath.Join(dir, name), options)
		}
		return log
	}
	allowed, advised := o.LogOptions("allowed"), o.LogOptions("advised")
	allowed.OnWrite, advised.OnWrite = l.unfinished.add, l.unfinished.addAdvised
	allowed.OnCopy, advised.OnCopy = l.journal.NoteCopy, l.journal.NoteCopy
	outcomes := o.LogOptions("outcomes")
	outcomes.OnCopy = l.noteCopiedOutcome
	l.Advised = open("advised", advised)
	if l.keepsDecisions() {
		l.Outcomes = open("outcomes", outcomes)
		l.Findings = open("findings", o.LogOptions("findings"))
		l.Questions = open("questions", o.LogOptions("questions"))
	}
	extraBytes, outcomeQuota := allowed.ExtraBytes, outcomes.MaxBytes
	allowed.ExtraBytes = func() int64 { return extraBytes() + l.unusedBytes(outcomeQuota+l.growth.share.Load()) }
	l.Allowed = open("allowed", allowed)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("decisions: %w", err), l.Close())
	}
	if l.journal != nil {
		l.journal.Logs = []*recordlog.Log{l.Allowed, l.Advised}
	}
	l.measureGrowth()
	return l, nil
}

// keepsDecisions returns false if the logs are only for the journal.
func (l *Logs) keepsDecisions() bool { return l.keep != 0 || l.journal == nil }

func (l *Logs) allLogs() []*recordlog.Log {
	var logs []*recordlog.Log
	for _, log := range []*recordlog.Log{l.Allowed, l.Advised, l.Outcomes, l.Findings, l.Questions} {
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
	group.Go(func() error { return l.followDisk(ctx) })
	if l.Findings != nil {
		l.keepEarlierFindings(ctx)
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
