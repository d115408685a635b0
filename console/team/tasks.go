package team

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/durable"
)

const (
	// TaskRetention is how long a task's owner and notes are kept after their last change.
	TaskRetention = 180 * 24 * time.Hour
	// colleagueDays is how lately a colleague must have signed in to be given a task.
	colleagueDays = 30
	maxNotes      = 200
)

// Task is what the desk knows of an entry of the inbox. The nodes have its state, and only the name of its owner.
type Task struct {
	ID        string    `json:"id"`
	Owner     Person    `json:"owner,omitzero"`
	Giver     Person    `json:"giver,omitzero"` // set if a colleague has given it to the owner
	Notes     []Note    `json:"notes,omitempty"`
	ChangedAt time.Time `json:"changed_at"`
}

// Note has a masked text.
type Note struct {
	At     time.Time `json:"at"`
	Author Person    `json:"author"`
	Text   string    `json:"text"`
}

// Tasks keeps each task in a file. It is safe for concurrent use.
type Tasks struct {
	dir string
	now func() time.Time

	mu   sync.Mutex
	byID map[string]Task
}

// OpenTasks reads the tasks in dir.
func OpenTasks(dir string, now func() time.Time) (*Tasks, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	s := &Tasks{dir: dir, now: now, byID: map[string]Task{}}
	names, err := durable.GlobDir(dir, "*.json")
	for _, name := range names {
		var task Task
		path := filepath.Join(dir, name)
		text, err := os.ReadFile(path)
		if err == nil {
			err = json.Unmarshal(text, &task)
		}
		if err != nil {
			return nil, problem.Errorf("data: cannot read the notes in %s: %w; restore the file from a backup, or remove it", path, err)
		}
		s.byID[task.ID] = task
	}
	return s, err
}

func (s *Tasks) path(id string) string {
	return filepath.Join(s.dir, fmt.Sprintf("%.16x.json", sha256.Sum256([]byte(id))))
}

// Get returns the zero value for a task that nobody has touched.
func (s *Tasks) Get(id string) Task {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.byID[id]
}

// SetOwner records who has a task. Both persons may be zero.
func (s *Tasks) SetOwner(id string, owner, giver Person) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	task := s.byID[id]
	if task.Owner.ID == "" && owner.ID == "" {
		return nil
	}
	task.ID, task.Owner, task.Giver = id, owner, giver
	return s.save(task)
}

// AddNote adds a note, unless it repeats the last one, as a form that is sent twice does.
func (s *Tasks) AddNote(id string, author Person, masked string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	task := s.byID[id]
	switch count := len(task.Notes); {
	case count > 0 && task.Notes[count-1].Author.ID == author.ID && task.Notes[count-1].Text == masked:
		return nil
	case count >= maxNotes:
		return problem.TooMuch.Errorf("note: the task has reached its limit of %d notes; keep further notes in your own system", count)
	}
	task.ID, task.Notes = id, append(slices.Clone(task.Notes), Note{s.now(), author, masked})
	return s.save(task)
}

func (s *Tasks) save(task Task) error {
	task.ChangedAt = s.now()
	text, err := json.Marshal(task)
	if err == nil {
		err = durable.ReplaceFile(s.path(task.ID), text)
	}
	if err != nil {
		return problem.NotNow.Errorf("task: its assignee and notes cannot be saved: %w; ask your technical staff to check the desk's disk", err)
	}
	s.byID[task.ID] = task
	return nil
}

// Prune removes the tasks whose retention has ended at a time.
func (s *Tasks) Prune(now time.Time) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	for id, task := range s.byID {
		if now.Sub(task.ChangedAt) < TaskRetention {
			continue
		}
		if err := os.Remove(s.path(id)); err != nil && !os.IsNotExist(err) {
			return err
		}
		delete(s.byID, id)
	}
	return nil
}

// Officers returns those who can be given a task, by name.
func (t *Team) Officers() (officers []Person) {
	since := t.Now().AddDate(0, 0, -colleagueDays)
	for _, actor := range t.Trail.Actors() {
		if actor.SignedInAt.After(since) && slices.Contains(actor.Roles, string(Officer)) {
			officers = append(officers, Person{ID: strings.TrimPrefix(actor.Who, personPrefix), Name: actor.Name})
		}
	}
	return officers
}
