package fills

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/check/countlog"
	"github.com/risknet/risknet/node/history/trials"
	"github.com/risknet/risknet/rules"
)

// Releases up to v0.10.0 had no count log. The first start converts their files, and leaves them for a rollback.
//
// Such a sibling sends no payments to an upgraded node, which is therefore stale for limits. When the sibling restarts
// with this release, the node counts its stored decisions, so that limits need not wait for its conversion. The sibling's
// converted counters have all that either node has checked without a log, and then replace the node's.

const (
	oldDeclaredDir, oldManifestName = "declared", "filled.json"
	oldFilesMillis                  = 7 * day
	// oldLagMillis is how far the old files may lag behind a sibling's checks.
	oldLagMillis = 2000
)

// upgrade is the part of the manifest about those releases.
type upgrade struct {
	UnloggedUntil int64              // the time of the last save in the old files
	ConvertedAt   int64              // 0 until all their counters are saved anew
	Converted     countlog.Positions // the records that the old files have, because a rollback has counted their decisions
	HasOldSibling bool
	RecountedTo   int64 // the end of the last recount of a sibling's decisions, which must not be repeated after a crash
}

// findOldFiles sets k.oldFiles, unless they have been converted and have not changed since.
func (k *Keeper) findOldFiles() {
	files, err := check.FindOldFiles(k.dir)
	switch m := &k.manifest; {
	case err != nil:
		k.logLoss(err)
	case len(files.Paths) == 0, m.ConvertedAt != 0 && files.Until <= m.UnloggedUntil:
	case m.UnloggedUntil != max(1, files.Until):
		*m = manifest{upgrade: upgrade{UnloggedUntil: max(1, files.Until), Converted: k.log.Ends()}}
		k.logSaveError(k.removeCheckpoints(func(uint64) bool { return false }))
		fallthrough
	default:
		k.oldFiles = files
	}
}

func (k *Keeper) logLoss(cause any) {
	k.env.Log.Warn("some velocity counters were lost, so rules may undercount payments for up to 30 days", "because", cause, "directory", k.dir)
}

// isConvertible needs k.mu.
func (k *Keeper) isConvertible(c *counter) bool {
	return k.oldFiles != nil && !c.hasFile && !c.lacksOldFile && c.Store() == nil && c.Stage() == check.CounterBehind
}

// convert returns the counters of a group that the old files have, by ID.
func (k *Keeper) convert(ctx context.Context, refill *check.Refill, group []*counter) (map[uint64]*start, error) {
	k.mu.Lock()
	files, u := k.oldFiles, k.manifest.upgrade
	group = slices.DeleteFunc(slices.Clone(group), func(c *counter) bool { return !k.isConvertible(c) })
	k.mu.Unlock()
	if len(group) == 0 {
		return nil, nil
	}
	starts := map[uint64]*start{}
	add := func(id uint64, store *check.CounterStore, filledAt, lacksFrom int64) {
		store.Begin(u.Converted)
		starts[id] = &start{store: store, note: note{FilledAt: filledAt, UnloggedUntil: u.UnloggedUntil}, lacksFrom: lacksFrom, source: fromOldRelease}
	}
	var builtIns []*rules.Counter
	for _, c := range group {
		var old struct {
			Until    map[string]int64 // by node
			FilledAt int64
		}
		if c.IsBuiltIn {
			builtIns = append(builtIns, c.Counter.Counter)
		} else if store := k.readCounter(filepath.Join(k.dir, oldDeclaredDir, counterName(c.FormerID)), &old); store != nil {
			add(c.ID, store, old.FilledAt, slices.Min(append(slices.Collect(maps.Values(old.Until)), k.now())))
		}
	}
	_, latest := k.env.TrustedTime.Bounds(k.now())
	stores, err := refill.Convert(ctx, files, builtIns, k.trustedNow(), latest)
	if files.Damaged > 0 {
		k.logLoss("some pages are damaged")
	}
	// After a crash, the files lack the last checks. Those that they have are recognized by their attempts.
	old := struct{ SavedUntil int64 }{files.Until + 1}
	data, _ := os.ReadFile(filepath.Join(k.dir, oldDeclaredDir, oldManifestName)) // v0.9.0 had none
	_ = json.Unmarshal(data, &old)
	for id, store := range stores {
		add(id, store, 0, max(old.SavedUntil, files.Until-day))
		starts[id].lacksAttempts = !files.HasAttempts
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, c := range group {
		c.lacksOldFile = starts[c.ID] == nil && ctx.Err() == nil
	}
	return starts, err
}

// endConversion lets the counters that the old files lack be filled, once no job is left to convert any. The caller holds
// k.mu.
func (k *Keeper) endConversion() {
	isUnconverted := func(c *counter) bool { return k.isConvertible(c) || c.isBusy }
	if k.oldFiles != nil && !k.isStarting.Load() && !slices.ContainsFunc(slices.Collect(maps.Values(k.counters)), isUnconverted) {
		k.oldFiles, k.payments.isOutdated, k.payments.savedAt = nil, true, time.Time{}
	}
}

// removeOldFiles notes when all counters have a checkpoint, and deletes the old files a week later.
func (k *Keeper) removeOldFiles() {
	k.mu.Lock()
	m := &k.manifest
	isUnsaved := func(c *counter) bool {
		return c.Stage() == check.CounterBehind && c.Store() == nil || c.isOutdated || k.payments.isOutdated
	}
	if m.UnloggedUntil != 0 && m.ConvertedAt == 0 && k.oldFiles == nil && !slices.ContainsFunc(slices.Collect(maps.Values(k.counters)), isUnsaved) {
		m.ConvertedAt = k.now()
	}
	isDue := m.ConvertedAt > 1 && k.trustedNow() > m.ConvertedAt+oldFilesMillis
	if isDue {
		m.ConvertedAt = 1
	}
	k.mu.Unlock()
	if !isDue {
		return
	}
	files, err := check.FindOldFiles(k.dir)
	for i := 0; err == nil && i < len(files.Paths); i++ {
		err = os.Remove(files.Paths[i])
	}
	k.logSaveError(errors.Join(err, os.RemoveAll(filepath.Join(k.dir, oldDeclaredDir))))
}

// noteOldSibling needs k.mu, like noteUpgradedSibling.
func (k *Keeper) noteOldSibling(s *sibling) {
	if s.isOldAccepted {
		return
	}
	if s.wasOld, s.isRecounted, k.manifest.HasOldSibling = true, false, true; !k.isOwed {
		k.owe()
	}
	for _, c := range k.counters {
		if c.Stage() == check.CounterReady {
			c.SetStage(check.CounterBehind)
		}
	}
}

func (k *Keeper) noteUpgradedSibling(s *sibling) {
	s.wasOld, s.isOldAccepted, k.manifest.LogSince = false, false, k.now()
	for _, c := range k.counters {
		if until, isOffered := s.counters[c.ID]; isOffered && until == c.unloggedUntil { // neither node has had files
			c.HasGap.Store(true)
		}
	}
}

// startRecount starts to count the decisions of a sibling that converts its files. The caller holds k.mu.
func (k *Keeper) startRecount(ctx context.Context) {
	group := slices.Collect(maps.Values(k.counters))
	isUnready := func(c *counter) bool { return c.isBusy || c.Store() == nil || c.unloggedUntil <= 1 }
	for _, s := range k.siblings {
		to := s.logSince
		if !s.wasOld || to <= k.manifest.RecountedTo || !k.env.Config.Decisions.AreStored() || !k.isCaughtUp() || slices.ContainsFunc(group, isUnready) {
			continue
		}
		from := int64(math.MaxInt64)
		for _, c := range group {
			c.isBusy, from = true, min(from, c.unloggedUntil)
		}
		k.manifest.RecountedTo = to
		k.jobs.Go(func() { k.recount(ctx, s, group, min(from, to), to) })
	}
}

// recount adds a sibling's decisions of a period to the live counters. If that fails, they wait for its conversion.
func (k *Keeper) recount(ctx context.Context, s *sibling, group []*counter, from, to int64) {
	k.saveManifest()
	refill := k.checker.NewLiveRefill(from)
	job := trials.Replay{
		Into: refill, Origin: s.name, From: from - oldLagMillis, To: func() int64 { return to }, IsAwaited: true,
		OnRecord: func(int64) {}, OnProgress: func(uint32) error { return nil },
	}
	for _, c := range group {
		if store := c.Store(); store != nil { // a lack of memory may have dropped it
			refill.Add(c.Counter.Counter, store)
		}
	}
	_, err := k.Histories.Replay(ctx, job)
	if err != nil && ctx.Err() == nil {
		k.env.Log.Warn("failed to copy from another node of this institution", "kind", "decisions", "node", s.id, "error", err)
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	s.isRecounted = err == nil && refill.CompleteSince() <= from
	for _, c := range group {
		c.isBusy = false
	}
	k.wakeUp()
}
