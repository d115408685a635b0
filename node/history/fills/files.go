package fills

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/check/countlog"
	"github.com/risknet/risknet/internal/sys/durable"
	"github.com/risknet/risknet/internal/sys/fault"
	"github.com/risknet/risknet/node/base/env"
)

// The directory has the count log, and the checkpoints. These are a file ID.counter for each filled counter, one with
// the ID 0 for the table of payments, and a manifest.
const (
	logDir, checkpointDir = "log", "counters"
	counterSuffix         = ".counter"
	manifestName          = "manifest.json"

	// A counter is saved every minSavePause, but with at most savedBytesPerSecond on average. It is saved earlier once the
	// log has grown by a part of its size, because replaying takes longer than loading.
	minSavePause        = 30 * time.Second
	savedBytesPerSecond = 1 << 20
	replayDivisor       = 8
	sweepInterval       = time.Hour

	// logMemoryDivisor gives the log a part of its size in memory, for the times that the disk takes nothing.
	logMemoryDivisor, maxLogMemory = 16, 64 << 20
)

type manifest struct {
	Filled  []uint64         // nil until the node has had its rules
	Dropped map[uint64]int64 // when each counter was dropped whose checkpoint is kept
	// LogSince is the time from which every payment was logged, and EmptySince that at which the counters began from
	// nothing. It is 0 if they come from a sibling or an earlier release.
	LogSince, EmptySince int64
	upgrade
}

// note is saved with a counter.
type note struct {
	SavedAt, FilledAt, UnloggedUntil int64
	IsIncomplete                     bool // a sibling may have payments that the counter lacks
}

// saved describes a checkpoint on disk. Keeper.mu guards its fields.
type saved struct {
	positions        countlog.Positions
	bytes            int64
	savedAt, sweptAt time.Time
	isOutdated       bool // for another reason than new records
}

func (s *saved) isDue(ends countlog.Positions) bool {
	newBytes, pause := ends.BytesAfter(s.positions), time.Since(s.savedAt)
	isLate := pause > time.Duration(s.bytes/savedBytesPerSecond)*time.Second || newBytes > s.bytes/replayDivisor
	return (s.isOutdated || newBytes > 0) && pause > minSavePause && isLate
}

func counterName(id uint64) string { return fmt.Sprintf("%012x%s", id, counterSuffix) }

func (k *Keeper) pathOf(name string) string { return filepath.Join(k.dir, checkpointDir, name) }

func (k *Keeper) isSaved(id uint64) bool {
	_, err := os.Stat(k.pathOf(counterName(id)))
	return err == nil && k.dir != ""
}

// removeCheckpoints deletes those for which keep returns false.
func (k *Keeper) removeCheckpoints(keep func(id uint64) bool) (err error) {
	entries, _ := os.ReadDir(k.pathOf("")) // saving reports a missing directory
	for _, entry := range entries {
		name, isCounter := strings.CutSuffix(entry.Name(), counterSuffix)
		if id, parseErr := strconv.ParseUint(name, 16, 64); isCounter && parseErr == nil && !keep(id) {
			err = errors.Join(err, os.Remove(k.pathOf(entry.Name())))
		}
	}
	return err
}

// removeUnused deletes a part of the directory.
func (k *Keeper) removeUnused(name string) {
	if err := os.RemoveAll(filepath.Join(k.dir, name)); err != nil {
		k.env.Log.Warn("failed to delete velocity counters that are no longer saved", "error", err)
	}
}

func readManifest(path string) (m manifest) {
	if data, err := os.ReadFile(path); err != nil || json.Unmarshal(data, &m) != nil {
		return manifest{}
	}
	return m
}

// openFiles opens the log and the manifest. If that fails, the counters are only in memory.
func (k *Keeper) openFiles() {
	var err error
	if memory := min(k.logBytes/logMemoryDivisor, maxLogMemory); k.dir == "" {
		k.log = countlog.New(memory)
	} else if k.log, err = countlog.Open(filepath.Join(k.dir, logDir), memory); cmp.Or(err, os.MkdirAll(k.pathOf(""), 0o700)) != nil {
		k.env.Log.Error("alarm", "error", fmt.Errorf("failed to open the saved velocity counters; counting starts from zero, and the counts will be lost on restart: %w", err))
		k.log, k.dir = countlog.New(memory), ""
	} else {
		k.registerBackups()
		k.manifest = readManifest(k.pathOf(manifestName))
		k.findOldFiles()
	}
	if k.isOwed = k.isOwedOnDisk(); k.manifest.LogSince == 0 && k.oldFiles == nil {
		k.manifest.EmptySince = k.now()
		k.owe()
	}
	if k.wereFilled = k.manifest.Filled; k.manifest.LogSince == 0 || len(k.log.Ends()) == 0 {
		k.manifest.LogSince = k.now()
	}
	k.payments.sweptAt = time.Now()
	k.writeManifest(k.manifest)
}

func (k *Keeper) loadPayments() {
	defer k.wakeUp()
	defer close(k.hasPayments)
	var checkpoint io.Reader
	if file, err := os.Open(k.pathOf(counterName(0))); err == nil && k.dir != "" {
		defer file.Close()
		checkpoint = bufio.NewReader(file)
	}
	positions, _ := k.checker.LoadPayments(checkpoint) // the log takes the place of a damaged one
	k.mu.Lock()
	defer k.mu.Unlock()
	k.payments.positions = positions
}

func (k *Keeper) readCounter(path string, note any) *check.CounterStore {
	file, err := os.Open(path)
	var store *check.CounterStore
	if err == nil {
		defer file.Close()
		store, err = check.LoadCounter(bufio.NewReader(file), note)
	}
	if err != nil {
		k.env.Log.Warn("a saved counter cannot be read, so it is copied from another of your nodes, or filled from the stored decisions", "file", path, "error", err)
	}
	return store
}

// load returns nil unless the counter has a file that this process has yet to load.
func (k *Keeper) load(c *counter) *start {
	k.mu.Lock()
	hasFile := c.hasFile
	k.mu.Unlock()
	if !hasFile {
		return nil
	}
	s := &start{source: fromDisk}
	s.store = k.readCounter(k.pathOf(counterName(c.ID)), &s.note)
	k.mu.Lock()
	defer k.mu.Unlock()
	if c.hasFile = s.store != nil; !c.hasFile {
		return nil
	}
	s.lacksFrom, c.unloggedUntil, c.savedAt = s.SavedAt, s.UnloggedUntil, time.Now()
	return s
}

// write writes the checkpoint of a counter, or that of the payments if c is nil.
func (k *Keeper) write(w io.Writer, c *counter) (countlog.Positions, error) {
	if c == nil {
		return k.velocity.WritePayments(w)
	}
	k.mu.Lock()
	n := note{SavedAt: k.now(), FilledAt: c.FilledAt.Load(), UnloggedUntil: c.unloggedUntil, IsIncomplete: c.HasGap.Load()}
	k.mu.Unlock()
	return k.velocity.WriteCounter(w, c.Counter, n)
}

// save replaces the file of a counter, or that of the payments if c is nil.
func (k *Keeper) save(c *counter) {
	state, id := &k.payments, uint64(0)
	if c != nil {
		state, id = &c.saved, c.ID
	}
	k.saving.Lock()
	defer k.saving.Unlock()
	var positions countlog.Positions
	size, err := int64(0), k.WriteError()
	if k.dir != "" && err == nil {
		size, err = k.writeFile(counterName(id), func(w io.Writer) (err error) {
			positions, err = k.write(w, c)
			return err
		})
		if !errors.Is(err, check.ErrReplaced) {
			k.logSaveError(err)
		}
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	if state.savedAt, state.isOutdated = time.Now(), err != nil; err == nil {
		state.positions, state.bytes = positions, size
	}
}

func (k *Keeper) writeFile(name string, write func(io.Writer) error) (size int64, err error) {
	temp := k.pathOf("counter.new")
	file, err := os.OpenFile(temp, os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600)
	if err != nil {
		return 0, err
	}
	synced := &syncingWriter{file: file}
	w := bufio.NewWriterSize(synced, syncBytes)
	if err = errors.Join(write(w), w.Flush(), file.Sync(), file.Close()); err != nil {
		return synced.size, errors.Join(err, os.Remove(temp))
	}
	fault.Point("node: velocity checkpoint written, not renamed")
	if err := os.Rename(temp, k.pathOf(name)); err != nil {
		return synced.size, err
	}
	return synced.size, durable.SyncDir(k.pathOf(""))
}

// syncBytes limits the bytes between two syncs, because a large sync would stall Raft's writes.
const syncBytes = 1 << 20

type syncingWriter struct {
	file *os.File
	size int64
}

func (w *syncingWriter) Write(data []byte) (int, error) {
	n, err := w.file.Write(data)
	if w.size += int64(n); err == nil && n >= syncBytes {
		err = w.file.Sync()
	}
	return n, err
}

// logSaveError raises an alarm, but at most once a minute.
func (k *Keeper) logSaveError(err error) {
	if err != nil && !k.isFailing.Swap(true) {
		time.AfterFunc(time.Minute, func() { k.isFailing.Store(false) })
		k.env.Log.Error("alarm", "error", fmt.Errorf("the velocity counters cannot be saved, so a restart would lose them: %w", err))
	}
}

// saveManifest also deletes the files of counters that have ended.
func (k *Keeper) saveManifest() {
	if k.isStarting.Load() || k.WriteError() != nil {
		return
	}
	k.saving.Lock()
	defer k.saving.Unlock()
	kept := map[uint64]bool{0: true}
	k.mu.Lock()
	k.manifest.Filled = []uint64{}
	for id, c := range k.counters {
		if kept[id] = c.hasFile || c.Store() != nil; c.Stage() == check.CounterReady || c.Stage() == check.CounterBehind {
			k.manifest.Filled = append(k.manifest.Filled, id)
		}
	}
	slices.Sort(k.manifest.Filled)
	maps.DeleteFunc(k.manifest.Dropped, func(_ uint64, at int64) bool { return k.trustedNow()-at > keptDroppedMillis })
	for id := range k.manifest.Dropped {
		kept[id] = true
	}
	m := k.manifest
	m.Dropped = maps.Clone(m.Dropped)
	k.mu.Unlock()
	if k.writeManifest(m) {
		k.logSaveError(k.removeCheckpoints(func(id uint64) bool { return kept[id] }))
	}
}

// writeManifest reports whether it has changed the file.
func (k *Keeper) writeManifest(m manifest) bool {
	data, _ := json.Marshal(m) // it has only numbers
	if k.dir == "" || bytes.Equal(data, k.written) {
		return false
	}
	err := env.WriteFile(k.pathOf(manifestName), data)
	if k.logSaveError(err); err == nil {
		k.written = data
	}
	return err == nil
}

// maintain sweeps and saves the counters that are due.
func (k *Keeper) maintain(ctx context.Context) {
	k.fitMemory()
	k.maintainOne(ctx, nil, &k.payments, func() { k.velocity.SweepPayments(k.trustedNow()) })
	for _, c := range k.list() {
		if store := c.Store(); store != nil {
			k.maintainOne(ctx, c, &c.saved, func() { store.Sweep(k.now()) })
		}
	}
	k.saveManifest()
	k.removeOldFiles()
}

func (k *Keeper) maintainOne(ctx context.Context, c *counter, s *saved, sweep func()) {
	k.mu.Lock()
	mustSweep := time.Since(s.sweptAt) > sweepInterval
	if mustSweep {
		s.sweptAt, s.isOutdated = time.Now(), true
	}
	isDue := s.isDue(k.log.Ends()) && (c == nil || !c.isBusy)
	k.mu.Unlock()
	if mustSweep && ctx.Err() == nil {
		sweep()
	}
	if isDue && ctx.Err() == nil {
		k.save(c)
	}
}
