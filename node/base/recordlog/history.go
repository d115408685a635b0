package recordlog

import (
	"cmp"
	"encoding/json"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/sys/durable"
)

const (
	historyFile = "history.json"
	// SavedHistoryFile is the name of [Log.SavedHistory] among the segments of a backup.
	SavedHistoryFile = "saved-history.json"
	// maxRuns bounds the history. A cursor from an older run is placed by its time.
	maxRuns = 256
	// marginMillis widens a span whose start is not known exactly. It covers a sync, and the time that a log's
	// owner takes to record that it has dropped records.
	marginMillis = 15_000
)

// A Cause says why records are missing.
type Cause string

// The causes of a [Gap].
const (
	Deleted     Cause = "deleted"
	Damaged     Cause = "damaged"
	SetBack     Cause = "set_back"
	UncleanStop Cause = "unclean_stop"
	Rebuilt     Cause = "rebuilt" // see Options.Life
)

// IsCertain returns false if perhaps nothing is missing.
func (c Cause) IsCertain() bool { return c != UncleanStop && c != Rebuilt }

// Gap is a span in which records are missing, in Unix milliseconds. Both ends belong to it.
type Gap struct {
	From  int64 `json:"from"`
	To    int64 `json:"to"`
	Cause Cause `json:"cause"`
}

func (g *Gap) widen(other Gap) { g.From, g.To = min(g.From, other.From), max(g.To, other.To) }

// appendGap adds a gap, or widens one that it overlaps.
func appendGap(gaps []Gap, gap Gap) []Gap {
	for i, old := range gaps {
		if old.Cause == gap.Cause && old.From <= gap.To && gap.From <= old.To {
			gaps[i].widen(gap)
			return gaps
		}
	}
	return append(gaps, gap)
}

// history lists the runs of a log, oldest first. A cursor names a run, so the log can tell whether the cursor's
// position still means the same, and which gaps its reader has not seen.
type history struct {
	Runs []run `json:"runs"`
	// RemovedEnd is Log.removedEnd at the time of saving.
	RemovedEnd Position `json:"removed_end,omitempty"`
	// RemovedUntil is Log.removedUntil. Releases up to v0.6.0 drop it.
	RemovedUntil int64 `json:"removed_until,omitempty"`
	// CopyingSince is when the log began to copy. Earlier records of other logs are old history; see [Backlog].
	CopyingSince int64 `json:"copying_since,omitempty"`
	// Debt is Log.debt after a clean Close, and otherwise zero.
	Debt int64 `json:"debt,omitempty"`
	// Uncopied has the spans of [Log.NoteUncopied].
	Uncopied []Gap `json:"uncopied,omitempty"`
}

func (h history) current() run { return h.Runs[len(h.Runs)-1] }

func (h history) hasBackup() bool { return len(h.Runs) > 0 && h.Runs[0].ID == 0 }

// run is the time from an Open to the next Close.
type run struct {
	ID      uint64   `json:"id"` // random; zero if its records come from a backup or a copy
	Begin   Position `json:"begin"`
	BeganAt int64    `json:"began_at"`
	End     Position `json:"end"` // End and EndedAt are zero until a clean Close
	EndedAt int64    `json:"ended_at"`
	Life    uint64   `json:"life,omitempty"`
	Gaps    []Gap    `json:"gaps,omitempty"` // found at the start of the run
}

// loadHistory returns an empty history if the file is missing or damaged. Every cursor then counts as set back.
func loadHistory(dir string) (history, error) {
	data, err := os.ReadFile(filepath.Join(dir, historyFile))
	if durable.IsReadError(err) {
		return history{}, durable.WithReadAdvice(err)
	}
	var h history
	if json.Unmarshal(data, &h) != nil {
		return history{}, nil
	}
	return h, nil
}

// currentHistory also returns the number of its changes since Open.
func (l *Log) currentHistory() (h history, changes int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return history{l.history.Runs, l.removedEnd, l.removedUntil, l.history.CopyingSince, 0, l.history.Uncopied}, l.historyChanges
}

func (h history) save(dir string) error {
	data, err := json.Marshal(h)
	if err != nil {
		return err
	}
	return durable.ReplaceFile(filepath.Join(dir, historyFile), data)
}

// beginRun adds this run to the history, with a gap unless the last run has closed the log as it is now.
func (l *Log) beginRun() {
	now := l.opts.Now().UnixMilli()
	next := run{ID: max(1, rand.Uint64()), Begin: l.end(), BeganAt: now, Life: l.opts.Life}
	if runs := l.history.Runs; len(runs) > 0 {
		last := &runs[len(runs)-1]
		if !last.hasEndedAt(next.Begin) {
			next.Gaps = []Gap{l.gapAtEnd(now)}
			last.EndedAt = now
		}
		if last.Life != 0 && last.Life != next.Life {
			next.Gaps = append(next.Gaps, l.history.lastPauses(now)...)
		}
	}
	l.history.Runs = append(l.history.Runs, next)
	for len(l.history.Runs) > maxRuns {
		l.history.joinOldestRuns()
	}
	l.history.CopyingSince = min(now, cmp.Or(l.history.CopyingSince, now))
	l.historyChanges++
	_ = l.saveHistory() // perhaps a full disk; Sync tries again
}

// gapAtEnd returns the span that may be missing after the log's last record. If the log has become shorter, the
// span reaches back to the run in which it now ends.
func (l *Log) gapAtEnd(now int64) Gap {
	runs, end := l.history.Runs, l.end()
	last := len(runs) - 1
	first := last
	for first > 0 && runs[first].Begin > end {
		first--
	}
	from := max(runs[first].BeganAt, l.newestTime()-marginMillis)
	gap := Gap{min(from, now), now, UncleanStop}
	if max(runs[last].Begin, runs[last].End) > end {
		gap.Cause = Damaged
	}
	return gap
}

// lastPauses returns the times before and after the last run. If the files are an old copy, the runs that they lack
// lie there. A node may need a short run to learn that.
func (h history) lastPauses(now int64) (gaps []Gap) {
	resumedAt := now
	for _, r := range slices.Backward(h.Runs[max(0, len(h.Runs)-2):]) {
		if r.EndedAt < resumedAt {
			gaps = append(gaps, Gap{r.EndedAt, resumedAt, Rebuilt})
		}
		resumedAt = r.BeganAt
	}
	return gaps
}

func (r *run) hasEndedAt(end Position) bool {
	return r.EndedAt != 0 && (r.End == end || r.ID == 0)
}

// newestTime returns the time of the newest record in the last segment that has one, or zero.
func (l *Log) newestTime() int64 {
	for _, s := range slices.Backward(l.allSegments()) {
		if s.records > 0 {
			return s.newest
		}
	}
	return 0
}

// joinOldestRuns forgets the oldest run. The next one gets its time, and one gap that covers those of both.
func (h *history) joinOldestRuns() {
	oldest, next := h.Runs[0], &h.Runs[1]
	next.BeganAt = min(oldest.BeganAt, next.BeganAt)
	if gaps := slices.Concat(oldest.Gaps, next.Gaps); len(gaps) > 0 {
		all := Gap{gaps[0].From, gaps[0].To, UncleanStop}
		for _, gap := range gaps {
			all.widen(gap)
		}
		next.Gaps = []Gap{all}
	}
	h.Runs = h.Runs[1:]
}

// endRun syncs the log, and records that it is complete. It requires l.syncMu and l.writeMu.
func (l *Log) endRun() error {
	now := l.opts.Now().UnixMilli()
	if err := l.syncWritten(now); err != nil {
		return err
	}
	if l.isDropping {
		return nil // no record tells of these drops, so the next run must
	}
	ended, _ := l.currentHistory()
	ended.Runs = slices.Clone(ended.Runs) // a reader may still use them
	last := &ended.Runs[len(ended.Runs)-1]
	last.End, last.EndedAt, ended.Debt = l.end(), now, l.debt
	return ended.save(l.dir)
}

// recordedSince returns the first moment, from a time on, at which the log was in a run. It returns now if there
// is none.
func (h history) recordedSince(at, now int64) int64 {
	since := max(at, now)
	for _, r := range h.Runs {
		if r.EndedAt == 0 || r.EndedAt >= at {
			since = min(since, max(at, r.BeganAt))
		}
	}
	return since
}

// SavedHistory returns the history for a backup: one run that stands for all.
func (l *Log) SavedHistory() ([]byte, error) {
	h, _ := l.currentHistory()
	all := run{BeganAt: h.Runs[0].BeganAt, Gaps: slices.Clone(h.Uncopied)}
	for _, r := range h.Runs {
		all.BeganAt = min(all.BeganAt, r.BeganAt)
		for _, gap := range r.Gaps {
			all.Gaps = appendGap(all.Gaps, gap)
		}
	}
	return json.Marshal(all)
}

// addBackup adds the history of the backup in a directory to that of a closed log.
func (l *Log) addBackup(dir string, savedAt int64) error {
	var backup run
	data, err := os.ReadFile(filepath.Join(dir, SavedHistoryFile))
	if durable.IsReadError(err) {
		return err
	}
	_ = json.Unmarshal(data, &backup) // the backup of an earlier release counts as complete
	backup.EndedAt = savedAt
	h := l.history
	if slices.ContainsFunc(h.Runs, func(r run) bool { return r.ID == 0 && r.EndedAt == savedAt }) {
		return nil
	}
	if resumedAt := h.recordedSince(savedAt, l.opts.Now().UnixMilli()); resumedAt > savedAt {
		backup.Gaps = appendGap(backup.Gaps, Gap{savedAt, resumedAt, SetBack})
		h.CopyingSince = min(savedAt, cmp.Or(h.CopyingSince, savedAt)) // later records are worth more than the backup's
	}
	h.Runs = slices.Insert(h.Runs, 0, backup)
	return h.save(l.dir)
}

// NoteGivenBack updates the gaps after a [Source] has sent all that it has of this node's earlier records. That node has
// followed this one since a time, or zero. So it has all records of a loss that came later, except the last moment's.
// newest is the time of the newest record that it has given back to any log, because they are copied together.
func (l *Log) NoteGivenBack(followedSince, newest int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	runs, lane := slices.Clone(l.history.Runs), l.laneOf(l.opts.Node)
	if beganAt := l.history.recordedSince(0, math.MaxInt64); len(lane) > 0 && lane[0].oldest < beganAt && !l.history.hasBackup() {
		runs = slices.Insert(runs, 0, run{BeganAt: lane[0].oldest, EndedAt: lane[0].oldest, Gaps: []Gap{{lane[0].oldest, beganAt, SetBack}}})
	}
	for i := range runs {
		r := &runs[i]
		r.Gaps = slices.Clone(r.Gaps)
		for j := range r.Gaps {
			if gap := &r.Gaps[j]; gap.Cause == SetBack {
				r.EndedAt = max(r.EndedAt, gap.narrow(lane, followedSince, newest))
			}
		}
	}
	l.history.Runs = runs
	l.historyChanges++
}

// narrow returns the time up to which the records of the gap are back.
func (g *Gap) narrow(givenBack []*segment, followedSince, newest int64) int64 {
	if newest < g.To {
		g.From = max(g.From, newest)
	}
	for _, s := range givenBack {
		if s.newest < g.To {
			g.From = max(g.From, s.newest)
		}
	}
	if followedSince == 0 || followedSince >= g.To {
		return g.From
	}
	g.Cause = UncleanStop
	return g.To
}

// NoteUncopied records that another node may have written records in a span, which will never be copied.
func (l *Log) NoteUncopied(from, to int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.history.Uncopied = appendGap(slices.Clone(l.history.Uncopied), Gap{from, to, Deleted})
	l.historyChanges++
}

// WasInterrupted reports whether the last run has ended without Close, or in doubt.
func (l *Log) WasInterrupted() bool {
	h, _ := l.currentHistory()
	return len(h.current().Gaps) > 0
}

// runsAfter returns the runs that have begun since a cursor was made. isKnown is false if the cursor's position
// may mean something else now.
func (h history) runsAfter(c Cursor) (later []run, isKnown bool) {
	i := slices.IndexFunc(h.Runs, func(r run) bool { return r.ID == c.Run })
	if i < 0 {
		return nil, false
	}
	later = h.Runs[i+1:]
	return later, !slices.ContainsFunc(later, func(r run) bool { return r.Begin < c.Next })
}

// Gaps returns the spans in which a crash, damage or a restore may have lost records.
func (l *Log) Gaps() (gaps []Gap) {
	h, _ := l.currentHistory()
	for _, r := range h.Runs {
		gaps = append(gaps, r.Gaps...)
	}
	return gaps
}

// LostPeriods returns the unexpired gaps that are more than the moment of a crash.
func (l *Log) LostPeriods() (lost []*apiv1.LostPeriod) {
	h, _ := l.currentHistory()
	for _, gap := range append(l.Gaps(), h.Uncopied...) {
		if gap.Cause.IsCertain() && gap.To >= l.retentionCutoff() {
			lost = append(lost, &apiv1.LostPeriod{FromMs: gap.From, ToMs: gap.To})
		}
	}
	return lost
}
