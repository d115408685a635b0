package complaints

import (
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/audit"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/risk"
)

// planAnswer lets one person contest a complaint and deal with its papers. Ending it needs two.
func (h *Handlers) planAnswer(pc *web.Page) (*web.Plan, error) {
	form := pc.PostForm
	form.Set("id", pc.PathValue("id"))
	answer, err := parseComplaintAnswer(form.Get("act"))
	if err != nil || slices.Contains([]risk.ComplaintAct{risk.ConfirmListing, risk.AskPapers, risk.SendPapers}, answer.Act) {
		return nil, err
	}
	complaint, err := h.findComplaint(pc, pc.PathValue("id"))
	if err != nil {
		return nil, err
	}
	label, err := h.labelOfAnswer(pc, complaint)
	if err != nil {
		return nil, err
	}
	message, err := readNoteAndAttachments(form)
	if err != nil {
		return nil, err
	}
	plan := &web.Plan{Fields: []string{"act", "seen"}, Lines: describeEffects(pc.Locale, complaint, answer, "")}
	plan.Add(pc.Translate("Your answer"), label)
	plan.Add(pc.Translate("Listing"), complaint.Listing)
	plan.Add(pc.Translate("Note"), message.Text)
	for _, paper := range message.Papers {
		plan.Add(pc.Translate("Papers"), paper.Name)
	}
	if message.Text != "" || len(message.Papers) > 0 || needsReceipt(form.Get("act")) {
		plan.Upload = pc.WholeForm() // the texts of a complaint are stored only sealed
	}
	plan.Subject, err = h.subjectOf(pc, complaint)
	return plan, err
}

// labelOfAnswer returns an error unless the submitted answer is possible, in the state that the person saw.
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
	if chosen < 0 || pc.PostForm.Get("seen") != complaint.State {
		return "", web.Errorf("act: the complaint has changed since you opened the page; choose again")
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
