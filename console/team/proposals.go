package team

import (
	"crypto/rand"
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"sync"
	"time"

	"github.com/risknet/risknet/console/trail"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/durable"
)

// maxWaiting limits the waiting proposals of one person.
const maxWaiting = 200

// Proposals keeps each proposal in a file, and holds to the rule of two persons.
type Proposals struct {
	dir   string
	trail *trail.Trail
	now   func() time.Time

	mu   sync.Mutex
	byID map[string]Proposal
}

// OpenProposals reads the proposals in dir.
func OpenProposals(dir string, t *trail.Trail, now func() time.Time) (*Proposals, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	s := &Proposals{dir: dir, trail: t, now: now, byID: map[string]Proposal{}}
	names, err := durable.GlobDir(dir, "*.json")
	for _, name := range names {
		path := filepath.Join(dir, name)
		if err := s.load(path); err != nil {
			return nil, problem.Errorf("data: cannot read proposal %s: %w; remove the file, then have the change proposed again", path, err)
		}
	}
	return s, err
}

func (s *Proposals) load(path string) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	var p Proposal
	if err := json.Unmarshal(text, &p); err != nil {
		return err
	}
	switch {
	case p.State == trail.Released:
		p.State = Interrupted
	case p.IsWaiting() && p.HasUpload:
		p.State = Lost
	}
	s.byID[p.ID] = p
	return nil
}

func (s *Proposals) path(id string) string { return filepath.Join(s.dir, id+".json") }

// lock locks s and ends the proposals whose time is over.
func (s *Proposals) lock() {
	s.mu.Lock()
	now := s.now()
	for id, p := range s.byID {
		switch age := now.Sub(p.At); {
		case age >= proposalRetention:
			delete(s.byID, id)
			_ = os.Remove(s.path(id)) // the next start tries again
		case age >= ProposalLife && p.IsWaiting():
			s.byID[id] = p.endedAs(Expired)
		case p.Kept != nil && now.Sub(p.DecidedAt) >= ProposalLife:
			p.Kept = nil
			s.byID[id] = p
		}
	}
}

// save writes the trail first.
func (s *Proposals) save(p Proposal, by Person) error {
	text, err := json.Marshal(p)
	if err != nil {
		return err
	}
	if err := s.trail.Write(p.entry(by)); err != nil {
		return err
	}
	if err := durable.ReplaceFile(s.path(p.ID), text); err != nil {
		_ = s.trail.Write(p.endedAs(trail.Failed).entry(by)) // the trail reports its own errors
		return problem.NotNow.Errorf("proposal: cannot be saved, so nothing was done: %w; ask your technical staff to check the desk's disk", err)
	}
	s.byID[p.ID] = p
	return nil
}

// Add stores a new proposal, and returns its id. A form that is sent twice makes one proposal.
func (s *Proposals) Add(p Proposal) (id string, err error) {
	s.lock()
	defer s.mu.Unlock()
	p.HasIdentifier, p.HasUpload = p.Identifier != "", p.Upload != nil
	waiting := 0
	for _, other := range s.byID {
		if !other.IsWaiting() || other.Proposer.ID != p.Proposer.ID {
			continue
		}
		if reflect.DeepEqual(other.Request, p.Request) && (p.Upload == nil || other.Upload.Digest == p.Upload.Digest) {
			return other.ID, nil
		}
		waiting++
	}
	if waiting >= maxWaiting {
		return "", problem.TooMuch.Errorf("proposal: you already have %d awaiting approval; withdraw some, or ask an approver to review them", waiting)
	}
	p.ID, p.At, p.State = rand.Text(), s.now(), trail.Proposed
	return p.ID, s.save(p, p.Proposer)
}

// Get returns a proposal.
func (s *Proposals) Get(id string) (p Proposal, exists bool) {
	s.lock()
	defer s.mu.Unlock()
	p, exists = s.byID[id]
	return p, exists
}

// All returns the proposals, the newest first.
func (s *Proposals) All() []Proposal {
	s.lock()
	defer s.mu.Unlock()
	return slices.SortedFunc(maps.Values(s.byID), func(a, b Proposal) int { return b.At.Compare(a.At) })
}

// Identify gives a waiting proposal an identifier that the caller has compared with its tokens.
func (s *Proposals) Identify(id, identifier string) {
	s.lock()
	defer s.mu.Unlock()
	if p := s.byID[id]; p.IsWaiting() && p.Identifier == "" {
		p.Identifier = identifier
		s.byID[id] = p
	}
}

// MarkSeen records that the proposer has seen how a proposal has ended.
func (s *Proposals) MarkSeen(id string, person Person) {
	s.lock()
	defer s.mu.Unlock()
	if p := s.byID[id]; p.IsBadNewsFor(person) {
		p.IsSeen = true
		s.keep(p)
	}
}

// keep is for a change that no error can stop.
func (s *Proposals) keep(p Proposal) {
	s.byID[p.ID] = p
	if text, err := json.Marshal(p); err == nil {
		_ = durable.ReplaceFile(s.path(p.ID), text)
	}
}

// Decision ends the wait of a proposal.
type Decision struct {
	Step trail.Step // Released, Rejected or Withdrawn
	// Provisional is the result of a release until Finish is called.
	Provisional trail.Details
	// Reason says why a proposal is rejected, and must be masked.
	Reason string
}

// Decide succeeds once. After a release, the caller makes the change and calls Finish.
func (s *Proposals) Decide(id string, person Person, d Decision) error {
	s.lock()
	defer s.mu.Unlock()
	p, decision := s.byID[id], d.Step
	var refusal error
	switch {
	case !p.IsWaiting():
		return problem.WrongState.Errorf("proposal: no longer awaiting approval, so nothing was done; see its state below")
	case decision == trail.Withdrawn && person.ID != p.Proposer.ID:
		refusal = problem.Errorf("proposal: belongs to someone else; ask an approver to reject it")
	case decision != trail.Withdrawn && !p.WaitsFor(person):
		refusal = problem.Errorf("proposal: requires a second person; ask an approver who did not propose it")
	}
	if refusal != nil {
		_ = s.trail.Write(p.endedAs(trail.Refused).entry(person)) // the trail reports its own errors
		return problem.Forbidden.Wrap(refusal)
	}
	p.Decider, p.DecidedAt, p.Result, p.Reason = person, s.now(), d.Provisional, d.Reason
	return s.save(p.endedAs(decision), person)
}

// Finish records that a released proposal is done, or has failed.
func (s *Proposals) Finish(id string, result trail.Details, failure error) {
	s.lock()
	defer s.mu.Unlock()
	p := s.byID[id]
	p.State, p.Result, p.Failure = trail.StepAfter(failure), result, failure
	// The change has happened, so errors cannot stop it. After a restart the proposal is then Interrupted.
	_ = s.trail.Write(p.entry(p.Decider))
	s.keep(p)
}
