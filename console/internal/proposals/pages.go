package proposals

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"net/http"
	"slices"

	"github.com/risknet/risknet/console/internal/listings"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/console/team"
	"github.com/risknet/risknet/console/trail"
)

// stateView is a badge, and a sentence for the proposal's own page.
type stateView struct {
	Tone        string
	Badge, Text web.Phrase
}

var states = map[trail.Step]stateView{
	trail.Proposed:   {"warn", web.Phrase("{proposal}waiting"), web.Phrase("Nothing has changed yet. This proposal needs approval.")},
	trail.Released:   {"info", web.Phrase("{proposal}running"), web.Phrase("The change is being applied.")},
	trail.Done:       {"good", web.Phrase("{proposal}done"), web.Phrase("The change was approved and applied.")},
	trail.Failed:     {"bad", web.Phrase("{proposal}failed"), web.Phrase("The change failed, and may have been partly applied. Check the result before you propose it again.")},
	team.Interrupted: {"bad", web.Phrase("{proposal}interrupted"), web.Phrase("The desk stopped during the change. Check the result before you propose it again.")},
	trail.Rejected:   {"", web.Phrase("{proposal}rejected"), web.Phrase("Nothing was changed.")},
	trail.Withdrawn:  {"", web.Phrase("{proposal}withdrawn"), web.Phrase("Nothing was changed.")},
	team.Expired:     {"", web.Phrase("{proposal}expired"), web.Phrase("No one approved this within 24 hours, so nothing was changed.")},
	team.Lost:        {"", web.Phrase("{proposal}lost"), web.Phrase("The desk was restarted, and it keeps uploads only in memory. Propose this again.")},
}

type proposalRow struct {
	team.Proposal
	Title  string
	Shown  stateView
	EndsMS int64
	// IsInvolved is set for the proposer and for approvers. Others do not see what is proposed.
	IsInvolved bool
}

func (h *Handlers) newRow(p team.Proposal) proposalRow {
	person := h.Desk.Person()
	return proposalRow{
		Proposal:   p,
		Title:      h.Desk.Access[p.Route].Title,
		Shown:      states[p.State],
		EndsMS:     p.At.Add(team.ProposalLife).UnixMilli(),
		IsInvolved: person.ID == p.Proposer.ID || person.Has(team.Approver),
	}
}

func (h *Handlers) proposalTable(pc *web.Page) web.Table[proposalRow] {
	var waiting, ended []proposalRow
	for _, p := range h.Desk.Proposals.All() {
		if p.IsWaiting() {
			waiting = append(waiting, h.newRow(p))
		} else {
			ended = append(ended, h.newRow(p))
		}
	}
	slices.Reverse(waiting) // the oldest ends first
	return web.NewTable(pc, web.ProposalsPath, append(waiting, ended...))
}

func (h *Handlers) proposalsPage(pc *web.Page) error {
	table := h.proposalTable(pc)
	table.SelectFromOffset(web.RowsPerPage)
	return pc.Render(http.StatusOK, "proposals.html", "Proposals", "", table)
}

// proposalsCSV leaves out the identifiers, which the desk keeps only in memory.
func (h *Handlers) proposalsCSV(pc *web.Page) error {
	table := h.proposalTable(pc)
	table.AddColumn("Time", func(r proposalRow) string { return web.FormatTime(r.At.UnixMilli()) })
	table.AddColumn("{proposal}Change", func(r proposalRow) string { return pc.Translate(r.Title) })
	table.AddColumn("Proposed by", func(r proposalRow) string { return r.Proposer.Name })
	table.AddColumn("State", func(r proposalRow) string { return pc.Translate(string(r.Shown.Badge)) })
	table.AddColumn("Decided by", func(r proposalRow) string { return r.Decider.Name })
	table.AddColumn("Id", func(r proposalRow) string { return r.ID })
	return table.SendCSV("proposals")
}

// review is all that an approver sees of a change.
type review struct {
	*web.Plan
	Kind     string
	Listings []listings.ListingRow
	Digest   string
}

func (h *Handlers) review(pc *web.Page, p *team.Proposal) (*review, error) {
	plan, err := pc.PlanOf(p)
	if err != nil {
		return nil, err
	}
	r := &review{Plan: plan}
	hash := sha256.New()
	fmt.Fprintf(hash, "%q %q %q %q", p.ID, plan.Facts, plan.Lines, plan.Source)
	if plan.Subject != nil {
		found, err := h.Node.ListingsOf(pc.Context(), plan.Subject.Kind, plan.Subject.Tokens)
		if err != nil {
			return nil, err
		}
		r.Kind = pc.KindTitle(plan.Subject.Kind)
		for _, listing := range slices.DeleteFunc(found, listings.ListingHasEnded) {
			r.Listings = append(r.Listings, h.listings.NewListingRow(pc, listing, nil))
			fmt.Fprintln(hash, listing.Id, listing.State, listing.ChangedAtMs, listing.ExpiresAtMs)
		}
	}
	r.Digest = hex.EncodeToString(hash.Sum(nil))
	return r, nil
}

type proposalView struct {
	proposalRow
	Review                                  *review // nil if it no longer waits, or cannot be made
	CanDecide, CanWithdraw, LacksIdentifier bool
	HasCaseFile                             bool
	Who                                     web.SubjectLink
	Proposed, Results                       []web.Option // of one that has ended
	Trial                                   *web.Trial
	TrialError                              *web.ErrorView
	TypedReason                             string
	Error                                   *web.ErrorView
}

func (h *Handlers) proposalFromURL(pc *web.Page) (*team.Proposal, error) {
	p, exists := h.Desk.Proposals.Get(pc.PathValue("id"))
	if !exists {
		return nil, web.ErrPageNotFound
	}
	if subject, _ := web.ParseSubject(p.Subject); p.Identifier == "" { // after a restart, only the table knows it
		p.Identifier = h.Identifiers.Merchant(subject).Number
	}
	return &p, nil
}

func (h *Handlers) proposalPage(pc *web.Page) error { return h.showProposal(pc, nil) }

func (h *Handlers) showProposal(pc *web.Page, formErr error) error {
	p, err := h.proposalFromURL(pc)
	if err != nil {
		return err
	}
	person := h.Desk.Person()
	page := &proposalView{
		proposalRow:     h.newRow(*p),
		CanDecide:       p.WaitsFor(person),
		CanWithdraw:     p.IsWaiting() && p.Proposer.ID == person.ID,
		HasCaseFile:     p.HasFileFor(person),
		LacksIdentifier: lacksIdentifier(p),
	}
	if p.IsWaiting() && page.IsInvolved {
		page.Review, err = h.review(pc, p)
	}
	if p.Failure != nil && page.IsInvolved {
		err = p.Failure
	}
	if !p.IsWaiting() && page.IsInvolved {
		page.Proposed = slices.Concat(pc.DescribeDetails(p.Fields), pc.DescribeDetails(p.Notes), pc.DescribeDetails(p.Counts))
		h.Desk.Proposals.MarkSeen(p.ID, person)
	}
	if page.CanDecide && page.Review != nil && page.Review.Try != nil {
		var trialErr error
		page.Trial, trialErr = page.Review.Try()
		page.TrialError = pc.ExplainError(trialErr)
	}
	if subject, _ := web.ParseSubject(p.Subject); subject != nil && page.IsInvolved {
		page.Who = pc.LinkSubject(subject.Kind, subject.Tokens...)
	}
	page.Results, page.TypedReason = pc.DescribeDetails(p.Result), pc.PostForm.Get("reason")
	page.Error = pc.ExplainError(cmp.Or(formErr, err))
	return pc.Render(web.StatusOf(formErr), "proposal.html", page.Title, "", page)
}
