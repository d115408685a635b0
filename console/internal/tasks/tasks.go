// Package tasks changes the entries of the inbox for a user. At a desk, it knows their owners by id, and tells the
// trail of each change.
package tasks

import (
	"context"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/console/team"
	"github.com/risknet/risknet/console/trail"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// Taken is the state of an entry that has an owner.
const Taken = "taken"

// Owner returns the person who has taken an entry at this desk. It is zero if the entry was taken elsewhere.
func Owner(s *web.Session, e *apiv1.InboxEntry) team.Person {
	if s.Desk == nil || e.GetState() != Taken {
		return team.Person{}
	}
	if owner := s.Desk.Tasks.Get(e.Id).Owner; strings.TrimSpace(owner.Name) == e.By {
		return owner
	}
	return team.Person{}
}

// IsMine reports whether the user has an entry. Without a known owner, the name decides.
func IsMine(s *web.Session, e *apiv1.InboxEntry) bool {
	if owner := Owner(s, e); owner.ID != "" {
		return owner.ID == s.Desk.Person().ID
	}
	return e.GetState() == Taken && e.By != "" && strings.EqualFold(e.By, s.UserName())
}

// IsColleagues reports whether somebody else has an entry.
func IsColleagues(s *web.Session, e *apiv1.InboxEntry) bool {
	return e.GetState() == Taken && !IsMine(s, e)
}

// ErrNamesake is the conflict that a node cannot see, because it knows only names.
var ErrNamesake = problem.Exists.Errorf("id: this task is assigned to a colleague with the same name as you; ask them, or click “Do it anyway”")

// Change takes, gives, gives back or closes an entry.
type Change struct {
	Entry   *apiv1.InboxEntry // as it is now; nil if it is not open
	Request *apiv1.HandleEntryRequest
	Measure risk.Advice
	To      team.Person // the colleague who gets it, if any
	Page    string      // of the record that it is about, if any
}

// Apply makes the change.
func (c Change) Apply(ctx context.Context, s *web.Session) (*apiv1.InboxEntry, error) {
	if s.Desk == nil {
		return client.CloseEntry(ctx, s.Node, c.Request, c.Measure)
	}
	person := s.Desk.Person()
	if owner := Owner(s, c.Entry); owner.Name == person.Name && owner.ID != person.ID && !c.Request.Anyway {
		return nil, ErrNamesake
	}
	var owner, giver team.Person
	c.Request.By = person.Name
	switch {
	case c.To.ID != "":
		owner, giver, c.Request.By = c.To, person, c.To.Name
	case c.Request.State == Taken:
		owner = person
	}
	entry, err := client.CloseEntry(ctx, s.Node, c.Request, c.Measure)
	if err != nil {
		return nil, err
	}
	details := trail.Details{"state": entry.State, "result": entry.Result, "to": c.To.Name}
	if c.Measure != 0 {
		details["action"] = c.Measure.String()
	}
	Record(s, entry, c.Page, details)
	return entry, s.Desk.Tasks.SetOwner(entry.Id, owner, giver)
}

// Record tells a desk's trail what was done to an entry. It leaves out the empty details.
func Record(s *web.Session, e *apiv1.InboxEntry, page string, details trail.Details) {
	line := s.Desk.Person().Entry(trail.ActTask, trail.Done)
	line.About, line.Details = web.RecordOfPage(page), trail.Details{trail.DetailTask: e.Id}
	for name, value := range details {
		if value != "" {
			line.Details[name] = value
		}
	}
	if subject := web.SubjectOfEntry(e); subject != nil {
		line.Subject = web.EncodeSubject(subject)
	}
	_ = s.Desk.Trail.Write(line) // the trail has the request's beginning, and reports its own errors
}
