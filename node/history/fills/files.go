package fills

import (
	"bufio"
	"bytes"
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
	"github.com/risknet/risknet/internal/sys/durable"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/owndata"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// The directory has a file ID.counter for each filled counter, in the format of check's package declared, and a manifest.
const (
	counterSuffix = ".counter"
	manifestName  = "filled.json"

	// A changed counter is saved every minSavePause, but with at most savedBytesPerSecond on average.
	minSavePause        = 30 * time.Second
	savedBytesPerSecond = 1 << 20
	sweepInterval       = time.Hour
)

// manifest says which counters are filled.
type manifest struct {
	Filled []uint64
	Series map[string]savedSeries
	// SavedUntil is the time before which the saved built-in counters have all checks.
	SavedUntil int64
	// HasHabitSeries is missing up to v0.10.0, where a subject's series includes its habits.
	HasHabitSeries bool
}

// note is saved with a counter.
type note struct {
	Until    map[string]int64 // by node; see counter.until
	FilledAt int64
}

func (k *Keeper) pathOf(id uint64) string {
	return filepath.Join(k.dir, fmt.Sprintf("%012x%s", id, counterSuffix))
}

// savedIDs returns the counters that have a file.
func (k *Keeper) savedIDs() (ids []uint64) {
	entries, _ := os.ReadDir(k.dir) // a missing file is filled again
	for _, entry := range entries {
		name, isCounter := strings.CutSuffix(entry.Name(), counterSuffix)
		if id, err := strconv.ParseUint(name, 16, 64); isCounter && err == nil {
			ids = append(ids, id)
		}
	}
	return ids
}

func (k *Keeper) load() {
	k.registry.Manage(k.firstStage)
	if k.dir == "" {
		return
	}
	if err := os.MkdirAll(k.dir, 0o700); err != nil {
		k.logSaveError(err)
	}
	relative, _ := filepath.Rel(k.env.Config.Data, k.dir)
	k.env.OwnData.Register(owndata.Kind{Name: "counters", Files: []string{relative}, IsAuxiliary: true, Save: k.snapshot, Restore: k.restore})
	var m manifest
	if data, err := os.ReadFile(filepath.Join(k.dir, manifestName)); err == nil && json.Unmarshal(data, &m) == nil {
		k.saved, k.written, k.series = &m, data, map[string]*series{}
		for name, saved := range m.Series {
			if m.SavedUntil != 0 && m.SavedUntil <= saved.MergedAt {
				saved.RepeatFrom = wholeHistory
			}
			k.series[name] = &series{savedSeries: saved}
			if !m.HasHabitSeries {
				k.series[name+rules.HabitsSuffix] = &series{savedSeries: saved}
			}
		}
		k.publishSeries()
		if m.SavedUntil != 0 {
			k.recount.from, k.recount.isOwed = min(m.SavedUntil, k.recount.from), true // the clock may have been ahead
		}
	}
	for _, id := range k.savedIDs() {
		file, err := os.Open(k.pathOf(id))
		if err == nil {
			err = errors.Join(k.read(bufio.NewReader(file), id), file.Close())
		}
		if err != nil {
			k.env.Log.Warn("a saved counter cannot be read, so it is copied from another of your nodes, or filled from the stored decisions", "file", k.pathOf(id), "error", err)
		}
	}
	k.noteRestored()
}

// read gives a counter saved contents. It counts from now on, and has a gap since the save.
func (k *Keeper) read(r io.Reader, id uint64) error {
	var n note
	store, err := check.LoadCounter(r, &n)
	if err != nil {
		return err
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	c := k.counters[id]
	switch {
	case c == nil:
		c = &counter{DeclaredCounter: k.registry.Add(id, store)}
		c.SetStage(check.CounterBehind)
		k.counters[id] = c
	case c.until == nil:
	case n.Until[k.env.ID.String()]+2*margin < c.backupAt: // such a time lags by the margin
		return nil // the sibling knows no more than the restored counter
	default:
		c.SetStage(check.CounterBehind)
		c.isUnsaved = true
	}
	c.until = map[risk.ID]int64{}
	for name, until := range n.Until {
		if node, err := risk.ParseID(name); err == nil {
			c.until[node] = min(until, k.now()-margin) // the clock may have been ahead
		}
	}
	k.updateNodes(c)
	c.SetStore(store)
	k.setClocks(c)
	k.registry.ShareMemory()
	c.SetFilledAt(n.FilledAt)
	c.SetCountingSince(k.now())
	return nil
}

func (k *Keeper) write(w io.Writer, c *counter, isSaved bool) error {
	n := note{Until: map[string]int64{}, FilledAt: c.FilledAt()}
	k.mu.Lock()
	store := c.Store()
	for node, until := range c.until {
		if since, liveUntil, _ := k.live(c, node); until+margin >= since { // the replay has met live counting
			until = max(until, liveUntil-margin)
		}
		n.Until[node.String()] = until
	}
	k.mu.Unlock()
	if len(n.Until) == 0 {
		return errNotWanted
	}
	return store.Write(w, n, isSaved)
}

// save replaces the file of a counter.
func (k *Keeper) save(c *counter) {
	if k.dir == "" || k.WriteError() != nil {
		return
	}
	k.saving.Lock()
	defer k.saving.Unlock()
	size, err := k.writeFile(c)
	k.mu.Lock()
	defer k.mu.Unlock()
	c.saveAt, c.isUnsaved = time.Now().Add(max(minSavePause, time.Duration(size/savedBytesPerSecond)*time.Second)), err != nil
	if !errors.Is(err, errNotWanted) {
		k.logSaveError(err)
	}
}

func (k *Keeper) writeFile(c *counter) (size int64, err error) {
	temp := filepath.Join(k.dir, "counter.new")
	file, err := os.OpenFile(temp, os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600)
	if err != nil {
		return 0, err
	}
	synced := &syncingWriter{file: file}
	w := bufio.NewWriterSize(synced, syncBytes)
	if err = errors.Join(k.write(w, c, true), w.Flush(), file.Sync(), file.Close()); err != nil {
		return synced.size, errors.Join(err, os.Remove(temp))
	}
	if err := os.Rename(temp, k.pathOf(c.ID)); err != nil {
		return synced.size, err
	}
	return synced.size, durable.SyncDir(k.dir)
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

func (k *Keeper) logSaveError(err error) {
	if err != nil {
		k.env.Log.Error("alarm", "error", fmt.Errorf("the velocity counters cannot be saved, so a restart would lose them: %w", err))
	}
}

// saveManifest also deletes the files of counters that have ended.
func (k *Keeper) saveManifest() {
	if k.dir == "" || k.isStarting.Load() || k.WriteError() != nil {
		return
	}
	k.saving.Lock()
	defer k.saving.Unlock()
	m, kept := manifest{Series: map[string]savedSeries{}, HasHabitSeries: true}, map[uint64]bool{}
	k.mu.Lock()
	for id, c := range k.counters {
		if kept[id] = c.until != nil; c.Stage() == check.CounterReady || c.Stage() == check.CounterBehind {
			m.Filled = append(m.Filled, id)
		}
	}
	for name, s := range k.series {
		m.Series[name] = s.savedSeries
	}
	m.SavedUntil = k.savedUntil()
	k.mu.Unlock()
	slices.Sort(m.Filled)
	data, _ := json.Marshal(m) // it has only numbers and texts
	if bytes.Equal(data, k.written) {
		return
	}
	err := env.WriteFile(filepath.Join(k.dir, manifestName), data)
	for _, id := range k.savedIDs() {
		if !kept[id] {
			err = errors.Join(err, os.Remove(k.pathOf(id)))
		}
	}
	k.written = data // one alarm is enough
	k.logSaveError(err)
}

// maintain sweeps and saves the counters that are due.
func (k *Keeper) maintain(ctx context.Context) {
	k.fitMemory()
	for _, c := range k.list() {
		k.mu.Lock()
		mustSweep, maySave := time.Since(c.sweptAt) > sweepInterval && c.Stage() == check.CounterReady, time.Now().After(c.saveAt)
		if mustSweep {
			c.sweptAt = time.Now()
		}
		k.mu.Unlock()
		if mustSweep && ctx.Err() == nil {
			c.Store().Sweep(k.now())
		}
		if maySave && ctx.Err() == nil {
			k.saveIfChanged(c)
		}
	}
	k.saveManifest()
	k.endRestore()
}

func (k *Keeper) list() []*counter {
	k.mu.Lock()
	defer k.mu.Unlock()
	return slices.Collect(maps.Values(k.counters))
}

func (k *Keeper) saveIfChanged(c *counter) {
	k.mu.Lock()
	isUnsaved := c.isUnsaved
	k.mu.Unlock()
	if c.Stage() == check.CounterReady && (isUnsaved || c.Store().IsChanged()) {
		k.save(c)
	}
}

// Flush saves all changes. Call it after the last save of the built-in counters.
func (k *Keeper) Flush() {
	if k == nil || k.registry == nil || k.WriteError == nil {
		return
	}
	for _, c := range k.list() {
		k.saveIfChanged(c)
	}
	k.saveManifest()
}
