package consensus

import (
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/risknet/risknet/internal/problem/alarmkind"
	"github.com/risknet/risknet/internal/sys/fault"
)

// slowRun is the number of consecutive slow appends after which a leader hands over.
const slowRun = 3

// disk watches the writes to the log. Raft waits for the disk in its main loop. If a leader's disk
// hangs, its heartbeats continue, so no other server would start an election. After a failed write,
// raft would simply continue, although nobody knows what is on the disk.
type disk struct {
	logStore
	after, limit time.Duration
	gate         Gate              // cuts all connections, like the gate of the caller
	fail         func(error) error // ends the replica's work
	log          *raftLogger
	slow         chan time.Duration // receives the time of an append if appends are slow

	mu      sync.Mutex
	lost    error  // the first failure; after it, nothing is written
	hanging int    // number of current writes that take longer than after
	stalls  uint64 // number of such writes since the start
	run     int    // number of consecutive slow appends

	lastSyncs [2]time.Duration // time of one fsync in each of the last two writes
}

func newDisk(store logStore, cfg *Config, fail func(error) error, log *raftLogger) *disk {
	return &disk{logStore: store, after: cfg.StallAfter, limit: cfg.StallLimit,
		fail: fail, log: log, slow: make(chan time.Duration, 1)}
}

// stalled reports whether this server is disconnected because of its disk, and how often this has
// happened.
func (d *disk) stalled() (bool, uint64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.hanging > 0 || d.lost != nil, d.stalls
}

// do runs one write and watches it.
func (d *disk) do(what string, write func() error) (took time.Duration, err error) {
	d.mu.Lock()
	lost := d.lost
	d.mu.Unlock()
	if lost != nil {
		return 0, lost
	}
	start, end := time.Now(), d.watch(what)
	err = write()
	end()
	if err != nil {
		return 0, d.lose(fmt.Errorf("%w: %s: %w; check the disk, then restart the node", ErrDisk, what, err))
	}
	return time.Since(start), nil
}

// watch starts two timers for a write. The returned function stops them.
func (d *disk) watch(what string) (end func()) {
	var mu sync.Mutex
	over, hangs := false, false
	stall := time.AfterFunc(max(d.after, d.longestWrite()), func() {
		mu.Lock()
		defer mu.Unlock()
		if !over {
			hangs = true
			d.hang(what)
		}
	})
	limit := time.AfterFunc(d.limit, func() {
		d.lose(fmt.Errorf("%w: %s: has not returned for %v; check the disk, then restart the node", ErrDisk, what, d.limit))
	})
	return func() {
		stall.Stop()
		limit.Stop()
		mu.Lock()
		defer mu.Unlock()
		if over = true; hangs {
			d.resume()
		}
	}
}

// maxSyncsPerWrite is the number of fsyncs for a vote in a new term, and for an append that has to
// wait for a new file of the log. An ordinary append needs one, and replacing a file two.
const maxSyncsPerWrite = 6

func (d *disk) recordSync(took time.Duration) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.lastSyncs = [2]time.Duration{took, d.lastSyncs[0]}
}

// longestWrite estimates the time of maxSyncsPerWrite fsyncs, up to twice Config.StallAfter. The
// faster of the last two writes counts, because a single large append says little about the disk.
func (d *disk) longestWrite() time.Duration {
	d.mu.Lock()
	defer d.mu.Unlock()
	return min(maxSyncsPerWrite*min(d.lastSyncs[0], d.lastSyncs[1]), 2*d.after)
}

func (d *disk) hang(what string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.hanging++
	d.stalls++
	d.log.alarm(alarmkind.DiskFailing, "the disk hangs: this server cuts its connections until it is back", "doing", what, "for", d.after)
	d.gate.Cut() // with the lock held, so that the end of another write does not reconnect
}

func (d *disk) resume() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.hanging--
	if d.hanging == 0 && d.lost == nil {
		d.log.Warn("the disk is back: this server opens its connections")
		d.gate.Heal()
	}
}

// lose records a failed write. This is final, because this process cannot know whether the data is
// on disk.
func (d *disk) lose(err error) error {
	d.mu.Lock()
	if d.lost != nil {
		defer d.mu.Unlock()
		return d.lost
	}
	d.lost = err
	d.mu.Unlock()
	d.log.alarm(alarmkind.DiskFailing, "the log cannot be written: this server stops taking part", "error", err)
	d.gate.Cut()
	return d.fail(err)
}

func (d *disk) StoreLog(l *raft.Log) error { return d.StoreLogs([]*raft.Log{l}) }

func (d *disk) StoreLogs(logs []*raft.Log) error {
	if len(logs) == 0 {
		return nil
	}
	what := fmt.Sprintf("append entries %d to %d", logs[0].Index, logs[len(logs)-1].Index)
	took, err := d.do(what, func() error {
		// If we crash here, these entries were not acknowledged.
		fault.Point("consensus: before append")
		err := d.logStore.StoreLogs(logs)
		// If we crash here, they are on disk, and the leader sends them again.
		fault.Point("consensus: after append")
		return err
	})
	if err == nil {
		d.pace(took)
		d.recordSync(took)
	}
	return err
}

// pace counts consecutive slow appends.
func (d *disk) pace(took time.Duration) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if took <= d.after/4 {
		d.run = 0
		return
	}
	if d.run++; d.run < slowRun {
		return
	}
	d.run = 0
	select {
	case d.slow <- took:
	default:
	}
}

func (d *disk) DeleteRange(from, to uint64) error {
	last, err := d.LastIndex()
	if err != nil {
		return err
	}
	if to < last {
		return d.compact(from, to)
	}
	_, err = d.do(fmt.Sprintf("truncate the log at %d", from), func() error {
		// If we crash here, the log still contradicts the leader's.
		fault.Point("consensus: before truncation")
		err := d.logStore.DeleteRange(from, to)
		// If we crash here, the leader sends the new entries again.
		fault.Point("consensus: after truncation")
		return err
	})
	return err
}

func (d *disk) compact(from, to uint64) error {
	_, err := d.do(fmt.Sprintf("cut the log up to %d", to), func() error {
		// If we crash here, the log is longer than necessary.
		fault.Point("consensus: before compaction")
		err := d.logStore.DeleteRange(from, to)
		// If we crash here, the machine has the deleted entries on disk.
		fault.Point("consensus: after compaction")
		return err
	})
	return err
}

func (d *disk) Set(key, value []byte) error {
	took, err := d.do("store "+string(key), func() error { return d.logStore.Set(key, value) })
	d.recordSync(took / 2)
	return err
}

func (d *disk) SetUint64(key []byte, value uint64) error {
	took, err := d.do("store "+string(key), func() error {
		// If we crash here, this server has voted for nobody in that term.
		fault.Point("consensus: before vote")
		err := d.logStore.SetUint64(key, value)
		// If we crash here, this server may know the term, but has not voted in it yet.
		fault.Point("consensus: after vote")
		return err
	})
	if string(key) == keyTerm { // the term of a vote is written with its candidate
		d.recordSync(took / 2)
	}
	return err
}

// GetLog also finds damage that has occurred since the start. Raft would panic if it had to apply
// the entry, and would retry for ever if it had to send it. Here, this server stops applying
// entries in both cases.
func (d *disk) GetLog(index uint64, l *raft.Log) error {
	err := d.logStore.GetLog(index, l)
	if err == nil && l.Index != index {
		err = fmt.Errorf("%w: entry %d stands in its place", ErrDamaged, l.Index)
	}
	if err != nil && errors.Is(err, ErrDamaged) {
		err = fmt.Errorf("read entry %d of the log: %w; %s", index, err, damageRemedy)
		d.log.Error("the log is damaged: this server applies nothing more", "error", err)
		return d.fail(err)
	}
	return err
}
