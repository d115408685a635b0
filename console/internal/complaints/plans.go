package complaints

import (
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/jobs/audit"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk"
)

func (h *Handlers) planAnswer(pc *web.Page) (*web.Plan, error) {
	a, err := h.planSubmittedAnswer(pc)
	if err != nil || !a.plan.NeedsSecondPerson {
		return nil, err
	}
	label, err := h.labelOfAnswer(pc, a.complaint)
	if err != nil {
		return nil, err
	}
	warnings, err := h.warningLines(pc, a.plan.Warnings)
	if err != nil {
		return nil, err
	}
	pc.PostForm.Set("seen", a.complaint.State)
	plan := &web.Plan{Fields: []string{"act", "seen"}, Lines: append(describeEffects(pc.Locale, a.complaint, a.Answer), warnings...)}
	plan.Add(pc.Translate("Your response"), label)
	plan.Add(pc.Translate("Listing"), a.complaint.Listing)
	plan.Add(pc.Translate("Note"), a.Content.Text)
	for _, paper := range a.Content.Papers {
		plan.Add(pc.Translate("Documents"), paper.Name)
	}
	if a.Content.Text != "" || len(a.Content.Papers) > 0 || a.ThroughHub {
		plan.Upload = pc.WholeForm() // the texts of a complaint are stored only sealed
	}
	plan.Subject, err = h.subjectOf(pc, a.complaint)
	return plan, err
}

// labelOfAnswer returns an error unless the submitted answer is among those that the page offers now.
func (h *Handlers) labelOfAnswer(pc *web.Page, complaint *apiv1.Complaint) (string, error) {
	network, err := h.Node.Network(pc.Context())
	if err != nil {
		return "", err
	}
	answers, err := h.possibleAnswers(pc, complaint, network.Hub)
	if err != nil {
		return "", err
	}
	chosen := slices.IndexFunc(answers, func(o web.Option) bool { return o.Value == pc.PostForm.Get("act") })
	if chosen < 0 {
		return "", usecase.ErrComplaintChanged
	}
	return answers[chosen].Text, nil
}

// subjectOf returns nil if the listing's text is gone.
func (h *Handlers) subjectOf(pc *web.Page, complaint *apiv1.Complaint) (*apiv1.Subject, error) {
	id, err := risk.ParseItemID(complaint.Listing)
	if err != nil {
		return nil, err
	}
	log, err := h.OpenLedgerReader()
	if err != nil {
		return nil, err
	}
	defer log.Close()
	listing, err := audit.FindListing(pc.Context(), log, h.Node, id)
	if listing == nil {
		return nil, err
	}
	return &apiv1.Subject{Kind: listing.Kind, Tokens: []*apiv1.AskedToken{{Epoch: listing.Epoch, Token: listing.Token}}}, err
}
