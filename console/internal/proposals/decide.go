package proposals

import (
	"bytes"
	"io"
	"mime"
	"slices"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/console/team"
	"github.com/risknet/risknet/console/trail"
	"github.com/risknet/risknet/risk"
)

// lacksIdentifier reports whether a restart has taken the identifier that the proposer knew.
func lacksIdentifier(p *team.Proposal) bool { return p.HasIdentifier && p.Identifier == "" }

func (h *Handlers) release(pc *web.Page) error {
	p, err := h.proposalFromURL(pc)
	if err != nil {
		return err
	}
	person, plan := h.Desk.Person(), &web.Plan{}
	if p.WaitsFor(person) { // or else Decide says why not
		if plan, err = h.verifySeen(pc, p); err != nil {
			return err
		}
	}
	if err := h.Desk.Proposals.Decide(p.ID, person, team.Decision{Step: trail.Released, Provisional: plan.IfInterrupted}); err != nil {
		return err
	}
	return pc.CarryOut(p)
}

// verifySeen returns an error unless the approver's page showed what the change would do now.
func (h *Handlers) verifySeen(pc *web.Page, p *team.Proposal) (*web.Plan, error) {
	if lacksIdentifier(p) {
		return nil, web.Errorf("value: required; ask the proposer for the identifier, and enter it")
	}
	now, err := h.review(pc, p)
	if err != nil {
		return nil, err
	}
	if now.Digest != pc.PostForm.Get("seen") {
		return nil, web.Errorf("proposal: its effect or the listings have changed since you opened the page, so nothing was done; review it again")
	}
	return now.Plan, nil
}

func (h *Handlers) withdraw(pc *web.Page) error {
	return h.end(pc, team.Decision{Step: trail.Withdrawn})
}

func (h *Handlers) reject(pc *web.Page) error {
	p, err := h.proposalFromURL(pc)
	if err != nil {
		return err
	}
	reason := pc.PostForm.Get("reason")
	if strings.TrimSpace(reason) == "" {
		return web.Errorf("reason: required; tell the proposer why you are rejecting it")
	}
	if len(reason) > web.MaxNoteBytes {
		return web.Errorf("%s: exceeds %d bytes; shorten it", "reason", web.MaxNoteBytes)
	}
	return h.end(pc, team.Decision{Step: trail.Rejected, Reason: h.Desk.MaskNote(reason, p.Identifier)})
}

func (h *Handlers) end(pc *web.Page, decision team.Decision) error {
	if err := h.Desk.Proposals.Decide(pc.PathValue("id"), h.Desk.Person(), decision); err != nil {
		return err
	}
	return pc.Redirect(web.ProposalsPath + "/" + pc.PathValue("id"))
}

// identify takes the identifier that an approver has typed, if it has the proposal's tokens.
func (h *Handlers) identify(pc *web.Page) error {
	p, err := h.proposalFromURL(pc)
	if err != nil {
		return err
	}
	stored, err := web.ParseSubject(p.Subject)
	if err != nil || stored == nil {
		return web.ErrPageNotFound
	}
	kind, _ := risk.ParseKind(stored.Kind) // ParseSubject has checked it
	value := strings.TrimSpace(pc.PostForm.Get("value"))
	typed, err := h.Node.ListedSubject(pc.Context(), kind, value)
	if err != nil {
		return err
	}
	if !covers(typed, stored) {
		return web.Errorf("value: does not match the proposed identifier; ask the proposer for it")
	}
	h.Desk.Proposals.Identify(p.ID, value)
	return pc.Redirect(web.ProposalsPath + "/" + p.ID)
}

// covers reports whether typed has all tokens of stored whose keys are still in use, and at least one.
func covers(typed, stored *apiv1.Subject) (hasMatch bool) {
	for _, token := range stored.Tokens {
		isLive := slices.ContainsFunc(typed.Tokens, func(t *apiv1.AskedToken) bool { return t.Epoch == token.Epoch })
		isMatch := slices.ContainsFunc(typed.Tokens, func(t *apiv1.AskedToken) bool { return bytes.Equal(t.Token, token.Token) })
		if isLive && !isMatch {
			return false
		}
		hasMatch = hasMatch || isMatch
	}
	return hasMatch
}

// sendFile gives an approver the file of a waiting proposal, as it was uploaded.
func (h *Handlers) sendFile(pc *web.Page) error {
	p, err := h.proposalFromURL(pc)
	if err != nil || p.Upload == nil || p.Upload.Open == nil {
		return web.ErrPageNotFound
	}
	return sendUpload(pc, p.Upload)
}

// sendCase gives the proposer the file of an approved termination.
func (h *Handlers) sendCase(pc *web.Page) error {
	p, err := h.proposalFromURL(pc)
	if err != nil || !p.HasFileFor(h.Desk.Person()) {
		return web.ErrPageNotFound
	}
	return sendUpload(pc, p.Kept)
}

func sendUpload(pc *web.Page, upload *team.Upload) error {
	pc.Out.Header().Set("Content-Type", "application/octet-stream")
	pc.Out.Header().Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": upload.Name}))
	_, _ = io.Copy(pc.Out, upload.Open()) // fails only if the browser has gone
	return nil
}
