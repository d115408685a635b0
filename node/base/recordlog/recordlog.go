package recordlog

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/risknet/risknet/internal/sys/durable"
	"github.com/risknet/risknet/internal/sys/trustedtime"
)

// Options are the settings of a log.
type Options struct {
	Logger *slog.Logger
	// Node is the name of the node that writes the log.
	Node string
	// Retention is how long a record is kept, counted from its timestamp. Zero means no limit.
	Retention time.Duration
	// KeepOnDisk, if longer than Retention, delays the removal. Only [Log.Segments] finds the records meanwhile.
	KeepOnDisk time.Duration
	// MoreKeys, if not nil, appends further keys of a record, which it derives from the data. keys ends with
	// the record's own two. The further keys are only in the index, and [Segment.Find] finds them.
	MoreKeys func(keys []uint64, data []byte) []uint64
	// OnWrite, if not nil, receives each record once it is written, and before a search can find it. The data is
	// valid until it returns.
	OnWrite func(p Position, keys [2]uint64, data []byte)
	// OnCopy, if not nil, is like OnWrite for each record that arrives from a [Source]. A search that begins
	// meanwhile waits, and finds the record.
	OnCopy func(origin string, timeMillis int64, data []byte)
	// MaxBytes is the approximate limit of the log's disk usage. At the limit, the oldest segment is
	// removed. Zero means no limit.
	MaxBytes int64
	// ExtraBytes, if not nil, returns how many bytes the log may currently use beyond MaxBytes. When
	// the result drops, the oldest segments are removed. If it is negative, the log keeps a quarter of
	// MaxBytes at least.
	ExtraBytes func() int64
	// FreeBytes, if not nil, returns the free space on the disk. While it is below twice Reserve, new records
	// replace the oldest.
	FreeBytes func() int64
	Reserve   int64
	// Donor, if not nil, returns a log on the same disk, or nil. While that log is the larger one, its records
	// are replaced instead. It must have no donor itself.
	Donor func() *Log
	// MaxBytesWithLoan is the size to which the log may outgrow MaxBytes, to reach back as far as its Donor. The
	// donor's ExtraBytes must subtract the excess.
	MaxBytesWithLoan int64
	// NeverReplaces keeps the log's own records on a full disk. Only those of the donor make way.
	NeverReplaces bool
	// QueueBytes is the size of the write buffer. Zero means 16 MiB.
	QueueBytes int
	// CheckDiskSpace, if not nil, returns an error while disk space is low. During that time, records
	// are dropped and counted as lost.
	CheckDiskSpace func() error
	Now            func() time.Time
	// TrustedTime, if not nil, delays the removal of expired records while Now may be ahead. Reads
	// skip these records all the same.
	TrustedTime *trustedtime.Clock
	// Life changes when the log's owner has stopped trusting its disk, which may be an old copy.
	Life uint64
}

const (
	defaultQueueBytes = 16 << 20
	// maxSegmentBytes is the maximum size of a segment and its index. It limits the loss from one bad
	// file, and the data that Open must verify after a crash.
	maxSegmentBytes = 64 << 20
	// A segment covers at most 1/minSegments of Retention and of MaxBytes, because only whole
	// segments can be removed.
	minSegments = 8
	// batchDelay is how long a write is delayed to collect more records.
	batchDelay = 5 * time.Millisecond
	// lockTimeout is how long Open waits for a previous process to exit.
	lockTimeout = time.Second
	// minAlarmInterval is the minimum time between two alarms. While the same error persists, the
	// interval doubles with each alarm, up to maxAlarmInterval.
	minAlarmInterval = time.Minute
	maxAlarmInterval = time.Hour
)

// Log is an append-only log of records. It is safe for concurrent use.
type Log struct {
	dir       string
	opts      Options
	lock      *os.File
	queue     *queue
	uncounted atomic.Uint64 // see UncountLost

	// writeMu is held while files are changed. It guards the fields in this group.
	writeMu       sync.Mutex
	chunks        [][]byte  // chunks that are being written
	keys          []uint64  // keys of the records that are being written
	keyEnds       []int     // for each of these records, the end of its keys
	file          *os.File  // the open segment; nil if it could not be created
	needsTruncate bool      // the file may be longer than size
	firstRecordAt time.Time // when the open segment got its first record
	debt          int64     // see space.go; negative after a removal in advance
	reportedLost  uint64    // lost records already reported in alarms
	lastAlarmAt   time.Time
	alarmInterval time.Duration // time until the same alarm is raised again
	lastAlarm     string        // text of the last alarm, without digits
	pendingError  error         // error for the next alarm
	isDropping    bool          // the last write has failed
	closed        bool
	growing       map[uint64]*growingCopy
	unsynced      map[string]bool // the files that have received parts since the last sync

	keysSince int64 // see KeysSince
	loadErr   error // why a segment could not be read in full during Open
	// syncMu is held during a sync, and is taken before writeMu. It guards the fields below.
	syncMu       sync.Mutex
	savedChanges int // historyChanges at the last save

	idleFiles [idleSegments]atomic.Pointer[segmentFiles] // by the segment's number

	reindexMu sync.Mutex // held while a read rebuilds an index

	// mu guards the fields that reads use. It is never held during disk I/O.
	mu             sync.Mutex
	sealed         []*segment          // oldest first; copy-on-write
	copies         [][]*segment        // a lane for each origin; copy-on-write
	byID           map[uint64]*segment // sealed and copies; changing it requires writeMu too
	version        uint64              // counts the changes of byID
	backlogs       map[*Source]Backlog
	history        history // its runs are copy-on-write
	historyChanges int
	openID         uint64 // id of the open segment; zero while it is empty
	number         uint32 // number of the open segment
	size           int64
	index          index
	written        int64 // see Stats.Written
	synced         syncPoint
	// removedEnd is the end of the segment that was removed last, or zero. A follower there has missed none of it.
	removedEnd   Position
	removedUntil int64 // time of the newest record that was removed; zero if unknown
	// newestSoFar caches, for each sealed segment, the newest time in it or before it.
	newestSoFar  []int64
	lastSnapshot []*segment
	*segmentFlags
}

// Stats describes the content of a log.
type Stats struct {
	Records    int64  // in segments that have a readable record
	Bytes      int64  // on disk, indexes included
	FullBytes  int64  // size at which the log counts as full; 0 if unlimited
	Oldest     int64  // Unix milliseconds of the oldest readable record; 0 if there is none
	Lost       uint64 // records dropped since Open
	Written    int64  // bytes written or copied since Open, indexes included
	HasRemoved bool   // some records have expired or were removed
	IsCapped   bool   // the disk has no space for another segment
}

// Open opens or creates the log in a directory. It scans the newest segment file and any segment that
// has no index. It also removes any record that a crash left incomplete.
func Open(dir string, o Options) (*Log, error) {
	l, err := openFiles(dir, o)
	if err != nil {
		return nil, err
	}
	l.beginRun()
	l.sealInherited()
	l.maintain()
	return l, nil
}

// sealInherited lets each run begin a segment. Another node may have copied records that a crash or an old disk has
// taken from the last one, so their positions must not be used again.
func (l *Log) sealInherited() {
	if l.index.records > 0 {
		l.seal()
	}
}

// openFiles opens a log without beginning a run in its history. Such a log is closed with closeFiles.
func openFiles(dir string, o Options) (*Log, error) {
	o.Logger = cmp.Or(o.Logger, slog.Default())
	o.QueueBytes = cmp.Or(o.QueueBytes, defaultQueueBytes)
	if o.Now == nil {
		o.Now = time.Now
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	lock, err := durable.Lock(dir, lockTimeout)
	if errors.Is(err, durable.ErrLocked) {
		err = fmt.Errorf("%s is in use by another process: stop that process first", dir)
	}
	if err != nil {
		return nil, err
	}
	l := &Log{
		dir: dir, opts: o, lock: lock, queue: newQueue(o.QueueBytes),
		growing: map[uint64]*growingCopy{}, unsynced: map[string]bool{}, byID: map[uint64]*segment{}, backlogs: map[*Source]Backlog{},
	}
	if l.history, err = loadHistory(dir); err != nil {
		return nil, errors.Join(err, lock.Close())
	}
	if err := l.load(); err != nil {
		return nil, errors.Join(err, lock.Close())
	}
	l.debt = cmp.Or(l.history.Debt, l.size)
	l.removedUntil = l.history.RemovedUntil
	l.removedEnd = l.history.RemovedEnd
	for _, s := range l.byID {
		if s.hasOldKeys {
			l.keysSince = max(l.keysSince, s.newest+1)
		}
	}
	return l, nil
}

// Append queues a copy of a record and never blocks on the disk. If the queue is full, it returns false
// and counts the record as lost. timeMillis is the record's Unix time, and need not increase from record
// to record. The record can later be looked up by either of its keys. A key of 0 means no key.
func (l *Log) Append(timeMillis int64, keys [2]uint64, data []byte) bool {
	return l.queue.add(timeMillis, keys, data)
}

// Run writes and syncs queued records, and removes old segments, until ctx is done. It flushes before it
// returns.
func (l *Log) Run(ctx context.Context) error {
	var syncing sync.WaitGroup
	syncing.Go(func() { l.syncRegularly(ctx) })
	defer syncing.Wait()
	tick := time.NewTicker(l.maintenanceInterval())
	defer tick.Stop()
	wait := time.NewTimer(0)
	defer wait.Stop()
	<-wait.C
	for {
		select {
		case <-ctx.Done():
			_ = l.Flush() // Flush logs its errors
			return nil
		case <-tick.C:
			l.maintain()
			l.queue.shrink()
		case <-l.queue.wake:
			wait.Reset(batchDelay)
			select {
			case <-ctx.Done():
			case <-wait.C:
			}
			_ = l.Flush() // Flush logs its errors; later writes may succeed
		}
	}
}

func (l *Log) maintenanceInterval() time.Duration {
	if l.opts.Retention == 0 {
		return time.Minute
	}
	return min(time.Minute, max(l.opts.Retention/(4*minSegments), time.Millisecond))
}

// Flush passes all appended records to the operating system. It returns the first error.
func (l *Log) Flush() error {
	l.writeMu.Lock()
	defer l.writeMu.Unlock()
	if l.closed {
		return os.ErrClosed
	}
	return l.flush()
}

// Stats returns the size of the log, its oldest record and the number of lost records.
func (l *Log) Stats() Stats { return l.StatsSince(l.retentionCutoff()) }

// CompleteSince returns the time from which the log has all its records, in Unix milliseconds. It returns
// zero if the log has never removed any, and lacks no old history of a [Source].
func (l *Log) CompleteSince() int64 {
	cutoff := l.retentionCutoff()
	s, since := l.StatsSince(cutoff), l.copiesDisplacedBefore()
	if !s.HasRemoved {
		return since
	}
	return max(s.Oldest, cutoff, since) // Oldest is zero if all records have expired
}

// ExpiredBefore returns the time before which reads skip the records.
func (l *Log) ExpiredBefore() int64 { return l.retentionCutoff() }

// StatsSince is like [Log.Stats], but takes the records before cutoff as expired.
func (l *Log) StatsSince(cutoff int64) Stats {
	uncounted := l.uncounted.Load()
	s := Stats{Lost: l.queue.lostRecords() - uncounted, IsCapped: l.spareBytes() < maxSegmentBytes}
	if limit := l.maxBytes(); limit > 0 {
		s.FullBytes = limit - l.largestSegmentBytes() // each removal frees a whole segment
	}
	add := func(x summary, bytes int64) {
		s.HasRemoved = s.HasRemoved || x.records > 0 && x.oldest < cutoff
		s.Bytes += bytes
		if x.newest >= cutoff {
			s.Records += int64(x.records)
		}
		if oldest := max(x.oldest, cutoff); x.records > 0 && x.newest >= cutoff && (s.Oldest == 0 || oldest < s.Oldest) {
			s.Oldest = oldest
		}
	}
	l.mu.Lock()
	first := l.number // segments are numbered from 1, so first > 1 means that some were removed
	if len(l.sealed) > 0 {
		first = l.sealed[0].number
	}
	s.HasRemoved = first > 1 || l.removedUntil != 0
	s.Written = l.written
	for _, sealed := range l.sealed {
		add(sealed.summary, sealed.bytesOnDisk())
	}
	add(l.index.summary, l.size+l.index.fileBytes())
	for _, lane := range l.copies {
		s.HasRemoved = s.HasRemoved || lane[0].number > 1
		for _, copied := range lane {
			add(copied.summary, copied.bytesOnDisk())
		}
	}
	l.mu.Unlock()
	return s
}

// UncountLost takes one record out of Stats.Lost, because the caller will append it again.
func (l *Log) UncountLost() { l.uncounted.Add(1) }

// Close syncs and closes the log. Records that are appended afterwards are lost.
func (l *Log) Close() error {
	l.queue.close()
	l.syncMu.Lock()
	defer l.syncMu.Unlock()
	l.writeMu.Lock()
	defer l.writeMu.Unlock()
	if l.closed {
		return nil
	}
	flushErr := l.flush()
	if err := l.endRun(); err != nil {
		l.opts.Logger.Warn("the log is not closed cleanly, so its readers will be told of a gap", "dir", l.dir, "error", err)
	}
	return errors.Join(flushErr, l.closeFiles())
}

func (l *Log) closeFiles() (err error) {
	l.closed = true
	l.closeIdleFiles()
	if l.file != nil {
		err = errors.Join(err, l.file.Close())
	}
	return errors.Join(err, l.lock.Close())
}
