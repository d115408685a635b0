package team

import (
	"io"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/risknet/risknet/console/trail"
	"github.com/risknet/risknet/risk/mask"
)

const (
	// ProposalLife is how long a proposal waits.
	ProposalLife = 24 * time.Hour
	// proposalRetention is how long a proposal is shown. An upload can be undone for seven days.
	proposalRetention = ProposalLife + 7*24*time.Hour
)

// States of a proposal that nobody has caused.
const (
	Expired     trail.Step = "expired"
	Lost        trail.Step = "lost"        // its upload was in memory when the desk stopped
	Interrupted trail.Step = "interrupted" // the desk stopped while it carried the proposal out
)

// Request is a form that waits to be submitted. It never changes.
type Request struct {
	Act     string            `json:"act"`
	Route   string            `json:"route"`
	Record  string            `json:"record,omitempty"`  // the {id} of the route
	About   string            `json:"about,omitempty"`   // see [trail.Entry]
	Subject string            `json:"subject,omitempty"` // kind and tokens
	Fields  trail.Details     `json:"fields,omitempty"`
	Notes   map[string]string `json:"notes,omitempty"` // masked free text, which stays out of the trail
	Basis   string            `json:"basis,omitempty"` // a digest of the values that the change replaces
	// Counts and Source show what was proposed after the upload is gone. Source is a masked rule set.
	Counts trail.Details `json:"counts,omitempty"`
	Source string        `json:"source,omitempty"`
	// HasIdentifier and HasUpload say what was in memory when it was proposed.
	HasIdentifier bool `json:"has_identifier,omitempty"`
	HasUpload     bool `json:"has_upload,omitempty"`
}

// Upload is the part of a proposal that may have any number of identifiers.
type Upload struct {
	Form url.Values
	// Open reads the file with this Name. It is nil if there is none.
	Name string
	Open func() io.Reader
	// Digest is the same if form and file are.
	Digest string
	// Prepared is for the page that made the proposal.
	Prepared any
	// IsForProposer keeps the file after the approval, because the desk has written it and the proposer needs it.
	IsForProposer bool
}

// Proposal is a change that one person wants and another must release.
type Proposal struct {
	Request
	ID        string        `json:"id"`
	Proposer  Person        `json:"proposer"`
	At        time.Time     `json:"at"`
	State     trail.Step    `json:"state"`
	Decider   Person        `json:"decider,omitzero"`
	DecidedAt time.Time     `json:"decided_at,omitzero"`
	Result    trail.Details `json:"result,omitempty"`
	Reason    string        `json:"reason,omitempty"` // of a rejection; masked, and not in the trail
	// IsSeen is set once the proposer has opened a proposal that has ended.
	IsSeen  bool  `json:"seen,omitempty"`
	Failure error `json:"-"` // its text may have identifiers

	// These are only in memory, and only while the proposal waits.
	Identifier string  `json:"-"`
	Upload     *Upload `json:"-"`
	// Kept is an upload for the proposer. It stays in memory for [ProposalLife] after the approval.
	Kept *Upload `json:"-"`
}

// IsWaiting reports whether the proposal can be released.
func (p Proposal) IsWaiting() bool { return p.State == trail.Proposed }

// WaitsFor reports whether a person can release the proposal.
func (p Proposal) WaitsFor(person Person) bool {
	return p.IsWaiting() && person.Has(Approver) && person.ID != p.Proposer.ID
}

// HasFileFor reports whether a person can download the file of an approved proposal.
func (p Proposal) HasFileFor(person Person) bool {
	return p.Kept != nil && p.State == trail.Done && person.ID == p.Proposer.ID
}

// IsBadNewsFor reports whether a person has yet to learn that his proposal has come to nothing.
func (p Proposal) IsBadNewsFor(person Person) bool {
	isUndone := slices.Contains([]trail.Step{trail.Rejected, trail.Failed, Expired, Lost, Interrupted}, p.State)
	return isUndone && !p.IsSeen && person.ID == p.Proposer.ID
}

func (p Proposal) entry(person Person) trail.Entry {
	e := person.Entry(p.Act, p.State)
	e.Route, e.About, e.Subject = p.Route, p.About, p.Subject
	e.Proposal, e.Proposer = p.ID, p.Proposer.Name
	e.Details = trail.Details{}
	maps.Copy(e.Details, p.Fields)
	maps.Copy(e.Details, p.Result)
	return e
}

func (p Proposal) endedAs(state trail.Step) Proposal {
	if state == trail.Released && p.Upload != nil && p.Upload.IsForProposer {
		p.Kept = &Upload{Name: p.Upload.Name, Open: p.Upload.Open}
	}
	p.State, p.Identifier, p.Upload = state, "", nil
	return p
}

// MaskNote is like the function, and also hides the merchants of the desk's table.
func (t *Team) MaskNote(note, identifier string) string {
	return MaskNote(t.Merchants.Mask(note), identifier)
}

// MaskNote hides personal numbers, merchants, and the subject itself.
func MaskNote(note, identifier string) string {
	return mask.Text(strings.TrimSpace(mask.Merchants(mask.Identifiers(note, identifier))))
}
