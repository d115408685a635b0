// Package team has what the sessions of a desk share: persons and their roles, daily limits, tasks, and the
// proposals that wait for a second person.
package team

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/risknet/risknet/console/merchants"
	"github.com/risknet/risknet/console/trail"
	"github.com/risknet/risknet/internal/i18n"
)

// Role is what a group of the identity provider may do.
type Role string

// Officers and approvers are viewers too, but neither includes the other.
const (
	Viewer   Role = "viewer"
	Officer  Role = "officer"
	Approver Role = "approver"
)

// Root is the path below which a desk has its pages.
const Root = "/desk"

// Person is somebody who has signed in.
type Person struct {
	ID    string `json:"id"` // the provider's subject, which never changes
	Name  string `json:"name"`
	Roles []Role `json:"-"`
}

// Has reports whether the person has a role.
func (p Person) Has(role Role) bool {
	return slices.Contains(p.Roles, role) || role == Viewer && len(p.Roles) > 0
}

const personPrefix = "person/"

// Entry returns an entry of the trail in the person's name.
func (p Person) Entry(act string, step trail.Step) trail.Entry {
	return trail.Entry{Who: personPrefix + p.ID, Name: p.Name, Act: act, Step: step}
}

// Team is safe for concurrent use.
type Team struct {
	Trail     *trail.Trail
	Proposals *Proposals
	Tasks     *Tasks
	Merchants *merchants.Table // nil if the desk has none
	Limits    Limits
	Now       func() time.Time
	// Warnings are about the settings of the institution's nodes.
	Warnings atomic.Pointer[[]i18n.Text]
	// Shared has what the pages compute once for all sessions.
	Shared sync.Map

	lookups lookups
}

// Seat is one session of a person.
type Seat struct {
	*Team
	// Person returns the person with the roles that the provider has confirmed last.
	Person func() Person
}
