// Package trail records who did what at the desk. It has one file of JSON lines for each day, and each
// line begins with the SHA-256 of the line before it.
//
// The daily limits and the names in timelines are read from the trail, so they survive a restart.
package trail

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/durable"
)

// Step is how far an act has come.
type Step string

// An act is Begun or Refused. A change has further entries.
const (
	Begun     Step = "begun"
	Refused   Step = "refused"
	Proposed  Step = "proposed"
	Released  Step = "released"
	Rejected  Step = "rejected"
	Withdrawn Step = "withdrawn"
	Done      Step = "done"
	Failed    Step = "failed"
)

// StepAfter returns Done, or Failed if there is an error.
func StepAfter(err error) Step {
	if err != nil {
		return Failed
	}
	return Done
}

// Entry is a line of the trail. It must have no identifier and no free text.
type Entry struct {
	Previous string    `json:"previous"` // must stay the first field
	At       time.Time `json:"at"`
	Who      string    `json:"who"` // person/SUBJECT or program/NAME
	Name     string    `json:"name,omitempty"`
	Act      string    `json:"act"`
	Step     Step      `json:"step"`
	Route    string    `json:"route,omitempty"`
	About    string    `json:"about,omitempty"`   // the page of a record, such as holds/ID
	Subject  string    `json:"subject,omitempty"` // kind and tokens
	Proposal string    `json:"proposal,omitempty"`
	Proposer string    `json:"proposer,omitempty"`
	Details  Details   `json:"details,omitempty"`
	Limit    string    `json:"limit,omitempty"` // the daily limit that Count is taken from
	Count    int       `json:"count,omitempty"`
}

// Details are validated values of an act, such as an advice or a date.
type Details map[string]string

// timelineDays is how long timelines have names. Nodes keep closed holds about as long.
const timelineDays = 180

type account struct{ who, limit string }

// Trail is safe for concurrent use.
type Trail struct {
	// OnWrite, if set before the first entry, is told of each attempt to write one.
	OnWrite func(Entry, error)

	dir string
	now func() time.Time

	mu        sync.Mutex
	lastHash  string
	lastFile  string
	err       error // of the last write
	day       string
	spent     map[account]int // on that day
	timelines map[string][]Entry
	actors    map[string]Actor
}

// Open verifies the recent files in dir, and continues their chain.
func Open(dir string, now func() time.Time) (*Trail, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	t := &Trail{dir: dir, now: now, spent: map[account]int{}, timelines: map[string][]Entry{}, actors: map[string]Actor{}}
	t.turnDay(now())
	return t, t.load()
}

func dayOf(at time.Time) string { return at.Local().Format(time.DateOnly) }

func (t *Trail) turnDay(now time.Time) {
	if dayOf(now) == t.day {
		return
	}
	t.day = dayOf(now)
	clear(t.spent)
	oldest := now.AddDate(0, 0, -timelineDays)
	for key, entries := range t.timelines {
		t.timelines[key] = slices.DeleteFunc(entries, func(e Entry) bool { return e.At.Before(oldest) })
		if len(t.timelines[key]) == 0 {
			delete(t.timelines, key)
		}
	}
}

// ErrUnwritable means that an act must not happen, because its entry is not on disk.
var ErrUnwritable = problem.NotNow.Errorf("trail: the audit log cannot be written, so nothing was done; ask your technical staff to check the desk's disk")

// IsEmpty reports whether the trail has no line.
func (t *Trail) IsEmpty() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.lastHash == ""
}

// Write returns when the entry is on disk.
func (t *Trail) Write(e Entry) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.write(e)
}

// Spend writes an entry as Begun if its Count fits into what is left of today's limit, or else as Refused.
func (t *Trail) Spend(e Entry, limit int) (fits bool, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.turnDay(t.now())
	e.Step = Begun
	if t.spent[account{e.Who, e.Limit}]+e.Count > limit {
		e.Step = Refused
	}
	return e.Step == Begun, t.write(e)
}

func (t *Trail) write(e Entry) error {
	e.Previous, e.At = t.lastHash, t.now().Truncate(time.Millisecond)
	t.turnDay(e.At)
	line, err := json.Marshal(e)
	if err != nil {
		return err
	}
	name := max(t.day+extension, t.lastFile) // the files stay in order if the clock goes back
	t.err = appendLine(filepath.Join(t.dir, name), line)
	if t.OnWrite != nil {
		t.OnWrite(e, t.err)
	}
	if t.err != nil {
		return ErrUnwritable
	}
	t.lastHash, t.lastFile = hashOf(line), name
	t.remember(e)
	return nil
}

// appendLine opens the file each time, so that no line goes to a file that somebody has removed.
func appendLine(path string, line []byte) error {
	file, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	defer file.Close()
	before, err := file.Stat()
	if err != nil {
		return err
	}
	if _, err = file.Write(append(line, '\n')); err == nil {
		err = file.Sync()
	}
	if err == nil && before.Size() == 0 {
		err = durable.SyncDir(filepath.Dir(path))
	}
	if err != nil {
		return errors.Join(err, os.Truncate(path, before.Size()))
	}
	return nil
}

// Probe returns nil if the trail can be written. After a failure it tries an entry of its own,
// because a desk that is not ready gets no requests.
func (t *Trail) Probe() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.err == nil {
		return nil
	}
	return t.write(Entry{Who: "desk", Act: "resume", Step: Done})
}
