package release

import (
	"context"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console/internal/complaints"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk"
)

func (h *Handlers) plan(pc *web.Page, decision *apiv1.Decision) (*usecase.ReleasePlan, error) {
	node, err := h.Client()
	if err != nil {
		return nil, err
	}
	return usecase.Release{Decision: decision}.Plan(pc.Context(), node)
}

// readForm returns an error unless the form showed exactly the listings that the release would hide now.
func (h *Handlers) readForm(pc *web.Page) (*usecase.ReleasePlan, risk.Ground, error) {
	decision, err := h.payments.DecisionFromURL(pc)
	if err != nil {
		return nil, 0, err
	}
	ground, err := risk.ParseGround(pc.PostForm.Get("ground"))
	if err != nil {
		return nil, 0, err
	}
	plan, err := h.plan(pc, decision)
	if err != nil {
		return nil, 0, err
	}
	if plan.Digest() != pc.PostForm.Get("seen") {
		return nil, 0, usecase.ErrReleaseChanged
	}
	return plan, ground, plan.Err()
}

// propose describes the release to an approver. It names no expiry time, because an estimated deadline would
// change between the review and the approval.
func (h *Handlers) propose(pc *web.Page) (*web.Plan, error) {
	release, ground, err := h.readForm(pc)
	if err != nil {
		return nil, err
	}
	plan := &web.Plan{Subject: release.Parties[0].Subject, Fields: []string{"ground", "seen"}}
	plan.Add(pc.Translate("Order"), release.Decision.Payment.GetTransactionId())
	plan.Add(pc.Translate("What is wrong"), pc.ValueText(complaints.GroundField(pc.Locale), ground.String()))
	for _, party := range release.Parties {
		for _, l := range party.Listings {
			plan.Add(pc.SubjectLabel(party.Subject.Role, party.Subject.Kind), pc.Translate("listing %s", l.Id)+" · "+pc.RiskTypeName(l.Code))
		}
	}
	plan.Lines = append(describeSteps(pc.Locale, release), hidingWarning(pc.Locale))
	return plan, nil
}

func (h *Handlers) release(pc *web.Page) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	plan, ground, err := h.readForm(pc)
	if err != nil {
		return err
	}
	author, err := pc.Author()
	if err != nil {
		return err
	}
	// A double click cancels the first request, which must not lose a complaint's receipt.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(pc.Context()), web.RequestTimeout)
	defer cancel()
	if name := h.UserName(); h.Desk == nil && name != "" { // a desk has already named its two persons
		ctx = client.WithPerson(ctx, name)
	}
	id := plan.Decision.Id
	filed, err := plan.Apply(ctx, author, ground, pc.Translate("{comment}false positive"))
	h.filed[id] = append(h.filed[id], filed...)
	if err != nil {
		return err
	}
	return pc.Redirect("decisions/" + id + "/release")
}
