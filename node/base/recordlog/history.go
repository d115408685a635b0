package recordlog

import (
	"encoding/json"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"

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
}

// run is the time from an Open to the next Close.
type run struct {
	ID      uint64   `json:"id"` // random; zero once a restore has moved the run's records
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

func (l *Log) historyWith(runs []run) history {
	l.mu.Lock()
	defer l.mu.Unlock()
	return history{runs, l.removedEnd, l.removedUntil}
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
	l.isHistorySaved = l.history.save(l.dir) == nil // perhaps a full disk; Sync tries again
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
	ended := l.historyWith(slices.Clone(l.history.Runs)) // a reader may still use l.history
	last := &ended.Runs[len(ended.Runs)-1]
	last.End, last.EndedAt = l.end(), now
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
	all := run{BeganAt: l.history.Runs[0].BeganAt}
	for _, r := range l.history.Runs {
		all.BeganAt = min(all.BeganAt, r.BeganAt)
		for _, gap := range r.Gaps {
			all.Gaps = appendGap(all.Gaps, gap)
		}
	}
	return json.Marshal(all)
}

// historyAfterRestore returns the history after the backup in a directory was merged into the log.
func (l *Log) historyAfterRestore(dir string, savedAt int64) (history, error) {
	var backup run
	data, err := os.ReadFile(filepath.Join(dir, SavedHistoryFile))
	if durable.IsReadError(err) {
		return history{}, err
	}
	_ = json.Unmarshal(data, &backup) // the backup of an earlier release counts as complete
	backup.EndedAt = savedAt
	resumedAt := max(l.history.recordedSince(savedAt, l.opts.Now().UnixMilli()), l.CompleteSince())
	if resumedAt > savedAt {
		backup.Gaps = appendGap(backup.Gaps, Gap{savedAt, resumedAt, SetBack})
	}
	merged := history{Runs: slices.Concat([]run{backup}, l.history.Runs)}
	for i := range merged.Runs {
		merged.Runs[i].ID = 0
	}
	return merged, nil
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
	for _, r := range l.history.Runs {
		gaps = append(gaps, r.Gaps...)
	}
	return gaps
}
