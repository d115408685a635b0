package console

import (
	"cmp"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

// complaintView is the page of one complaint with all its steps. A complaint is a listed person's
// objection to the listing. The institution that reported the listing answers first, then the hub
// decides.
type complaintView struct {
	complaintRow
	Basis             string // the reporter's reason for standing by the listing
	Steps             []complaintStep
	MissingAnswerText string // explains what happens if the answer never comes
	IsHub             bool
	PossibleAnswers   []option // answers available to this institution now
	// ReaderField lets the hub share the complaint's encrypted texts with another institution.
	ReaderField  field
	ChosenAnswer string
	Receipt      string // the complainant's receipt; see NeedsReceipt
	WasForwarded bool   // an answer was just forwarded to the hub
	Note         string
	Papers       []paperFormField
	KeyNotice    *keyNotice // nil unless the encryption key is missing
	AccessHint   string     // how to get access to texts that cannot be decrypted
	DraftID      string     // id of a draft decision that awaits an auditor's signature
	Error        *errorView
}

type complaintStep struct {
	Title, Text, DecryptionNote string
	AtMS                        int64
	Papers                      []client.DocumentInfo
}

var stepLabels = []field{{Name: "open", Label: "Somebody objects"}, {Name: "concede", Label: "The reporter accepts the objection"}, {Name: "confirm", Label: "The reporter stands by the listing"},
	{Name: "ask_papers", Label: "The reporter asks for papers"}, {Name: "send_papers", Label: "The papers have arrived"}, {Name: "cancel", Label: "The complaint is taken back"},
	{Name: "uphold", Label: "The hub decides: the listing stays"}, {Name: "amend", Label: "The hub decides: the listing stays, with milder advice"}, {Name: "overturn", Label: "The hub decides: the listing ends"},
	{Name: "share", Label: "More institutions can read the text"}}

func (h *complaintHandlers) complaintPage(pc *pageContext) error {
	return h.showComplaint(pc, &complaintView{}, nil)
}

// viewFromAnswerForm returns a page prefilled from a submitted form, so that the user need not
// retype anything.
func viewFromAnswerForm(form url.Values) *complaintView {
	papers, _ := parseHiddenPapers(form) // on error, the user must select the files again
	return &complaintView{complaintRow: complaintRow{ID: form.Get("id")}, ChosenAnswer: form.Get("act"), Receipt: form.Get("receipt"), Note: form.Get("note"), Papers: toHiddenPapers(papers)}
}

// findComplaint fetches a complaint by id. The optional query parameter "size" is the minimum
// ledger size that the node must reach before it answers.
func (h *complaintHandlers) findComplaint(pc *pageContext, idText string) (*apiv1.Complaint, error) {
	id, err := risk.ParseID(idText)
	if err != nil {
		return nil, errPageNotFound
	}
	minSize, _ := strconv.ParseUint(pc.URL.Query().Get("size"), 10, 64) // zero accepts any size
	return h.node.Complaint(pc.Context(), id.String(), minSize)
}

// showComplaint renders a complaint, keeping any form input already in page.
func (h *complaintHandlers) showComplaint(pc *pageContext, page *complaintView, formErr error) error {
	id := cmp.Or(pc.PathValue("id"), page.ID)
	complaint, err := h.findComplaint(pc, id)
	if isNotFound(err) {
		if entry := h.findForwardedObjection(pc.Context(), id); entry != nil {
			return pc.showWaitingObjection(entry)
		}
	}
	if err != nil {
		return err
	}
	reporterNames, err := h.loadNames(pc)
	if err != nil {
		return err
	}
	network, err := h.node.Network(pc.Context())
	if err != nil {
		return err
	}
	page.complaintRow = h.newComplaintRow(pc, complaint, reporterNames, network.Hub)
	if complaint.WaitsFor == "" {
		holidays, err := h.fetchHolidays(pc)
		if err != nil {
			return err
		}
		page.addLastDeadline(pc.locale, complaint, holidays)
	}
	if complaint.Basis != "" {
		page.Basis = pc.lookupLabel(basisLabels, complaint.Basis)
	}
	page.MissingAnswerText, page.Steps = pc.missingAnswerText(complaint), h.decryptSteps(pc, complaint)
	if h.role() != roleHub && slices.ContainsFunc(page.Steps, func(s complaintStep) bool { return s.DecryptionNote != "" }) {
		page.AccessHint = pc.accessRequestText(complaint)
		if page.KeyNotice, err = h.missingKeyNotice(pc, ""); err != nil {
			return err
		}
	}
	page.IsHub = h.role() == roleHub
	if page.PossibleAnswers, err = h.possibleAnswers(pc, complaint, network.Hub); err != nil {
		return err
	}
	page.ReaderField = field{Name: "reader", Label: "Let another institution read this"}
	if page.ReaderField.Institutions, err = h.possibleReaders(pc, complaint, network.Hub); err != nil {
		return err
	}
	if len(page.PossibleAnswers) > 0 {
		if page.KeyNotice, err = h.missingKeyNotice(pc, "said"); err != nil { // the answer form has the HTML id "said"
			return err
		}
	}
	query := pc.URL.Query()
	page.WasForwarded = query.Has("passed") // set by forwardAnswer
	if id, err := risk.ParseHash(query.Get("draft")); err == nil {
		page.DraftID = id.String()
	}
	status := http.StatusOK
	if formErr != nil {
		status, page.Error = httpStatus(formErr), pc.explainError(formErr)
	}
	return pc.render(status, "complaint.html", "Complaint", "complaints/"+complaint.Id, page)
}

// decryptSteps returns the steps of a complaint, decrypting every text for which the profile has a
// key.
func (h *complaintHandlers) decryptSteps(pc *pageContext, complaint *apiv1.Complaint) (steps []complaintStep) {
	h.keysMu.RLock()
	defer h.keysMu.RUnlock()
	profile := h.node.Profile()
	decrypted := profile.DecryptSteps(complaint)
	for i, s := range complaint.Steps {
		step := complaintStep{Title: pc.lookupLabel(stepLabels, s.Act), AtMS: s.AtMs}
		if s.Act == "" { // an automatic step, not sent by an institution
			step.Title = pc.lookupLabel(stateLabels, complaint.State)
		}
		switch {
		case decrypted[i].Err != nil && len(profile.SealingKeys) == 0:
			step.DecryptionNote = pc.translate("This text is sealed, and your profile has no key for it.")
		case decrypted[i].Err != nil:
			step.DecryptionNote = pc.translate("This text is encrypted, and only other institutions can read it.")
		case decrypted[i].Words != nil:
			step.Text, step.Papers = decrypted[i].Words.Text, decrypted[i].Words.Papers
		}
		steps = append(steps, step)
	}
	return steps
}

// accessRequestText explains how to ask the hub for access to a complaint's encrypted texts.
func (l locale) accessRequestText(complaint *apiv1.Complaint) string {
	return l.translate("Only the hub can share the sealed texts. Contact the hub about complaint %s. Ask its staff to open the complaint in their console, select your institution under “Let another institution read this”, and press “Let them read it”. The texts will then appear on this page.", complaint.Id)
}

// missingAnswerText explains what happens if nobody answers the complaint.
func (l locale) missingAnswerText(complaint *apiv1.Complaint) string {
	switch complaint.State {
	case risk.Open.String():
		if complaint.Late {
			return l.translate("The reporter's answer is late. The listing now advises at most verifying the person, and adds no weight to other listings. Without an answer, the listing ends on %s.", formatTime(complaint.EndsMs))
		}
		return l.translate("If the reporter does not answer by %s, the listing then advises at most verifying the person. If there is still no answer, the listing ends on %s.", formatTime(complaint.DueMs), formatTime(complaint.EndsMs))
	case risk.AwaitingDocuments.String():
		return l.translate("The reporter's deadline is paused for 7 days at most. If no papers come, the reporter answers without them.")
	case risk.Confirmed.String(), risk.Referred.String():
		return l.translate("The listing stays as it is. If the hub's decision is %d days late, the listing then advises at most verifying the person.", risk.HubLateDays)
	}
	return ""
}

// possibleAnswers returns the answers that this institution can give to a complaint.
func (h *complaintHandlers) possibleAnswers(pc *pageContext, complaint *apiv1.Complaint, hub string) (answers []option, err error) {
	if h.role() == roleAuditor {
		return nil, nil
	}
	institutions, err := h.node.Institutions(pc.Context())
	if err != nil {
		return nil, err
	}
	canReporterAnswer := slices.ContainsFunc(institutions, func(i *apiv1.Institution) bool {
		return i.Reporter == complaint.Reporter && i.Stage == risk.StageLive.String()
	})
	for _, act := range client.AllowedActs(complaint, h.node.Profile().Reporter, hub, canReporterAnswer) {
		switch act {
		case risk.Concede:
			answers = append(answers, option{act.String(), pc.translate("Accept the objection: the listing ends")})
		case risk.ConfirmListing:
			for _, basis := range basisLabels {
				answers = append(answers, option{act.String() + " " + basis.Name, pc.translate("Stand by the listing: %s", pc.translate(basis.Label))})
			}
		case risk.AskPapers:
			answers = append(answers, option{act.String(), pc.translate("Ask for papers")})
		case risk.SendPapers:
			answers = append(answers, option{act.String(), pc.translate("Confirm that the papers have arrived")})
		case risk.Cancel:
			answers = append(answers, option{act.String(), pc.translate("Take the complaint back, as the person wishes")})
		case risk.Uphold:
			answers = append(answers, option{act.String(), pc.translate("The listing stays as it is")})
		case risk.Amend: // one option for each possible cap on the listing's advice
			for strictest := risk.HoldFunds; strictest >= risk.Observe; strictest-- {
				answers = append(answers, option{act.String() + " " + strictest.String(), pc.translate("The listing stays, and advises at most: %s", pc.termLabel(strictest.String()))})
			}
			answers = append(answers, option{act.String(), pc.translate("The person is a victim: the listing stops no payment")})
		case risk.Overturn:
			answers = append(answers, option{act.String(), pc.translate("The listing ends")})
		}
	}
	return append(answers, h.answersNeedingReceipt(pc, complaint, hub)...), nil
}

// NeedsReceipt reports whether the form must ask for the complainant's receipt, a secret code
// issued with the complaint. The hub requires this code whenever an institution forwards an answer
// on the complainant's behalf.
func (p *complaintView) NeedsReceipt() bool {
	return slices.ContainsFunc(p.PossibleAnswers, func(o option) bool { return needsReceipt(o.Value) })
}

// parseComplaintAnswer parses an option value produced by possibleAnswers.
func parseComplaintAnswer(text string) (answer risk.ComplaintAnswer, err error) {
	name, detail, _ := strings.Cut(text, " ")
	if name == "" {
		return answer, newPageError("act: an answer is required; select one")
	}
	if answer.Act, err = risk.ParseComplaintAct(name); err == nil && answer.Act == risk.ConfirmListing {
		answer.Basis, err = risk.ParseBasis(detail)
	} else if err == nil && answer.Act == risk.Amend && detail != "" {
		answer.AtMost, err = risk.ParseAdvice(detail)
	}
	return answer, err
}

// describeEffects describes what an answer would do to the listing, for the confirmation page.
func (l locale) describeEffects(complaint *apiv1.Complaint, answer risk.ComplaintAnswer, adviceText string) (texts []string) {
	switch answer.Act {
	case risk.Concede:
		falseReports := 1 // the penalty for conceding; a late answer adds one
		if complaint.Late {
			falseReports++
		}
		return append(l.describeLiftEffects(complaint), l.penaltyText(complaint, falseReports))
	case risk.ConfirmListing:
		return []string{l.translate("The listing stays as it is. The hub decides within 14 days, and reads your text."), l.translate("If the hub ends the listing:") + " " + l.penaltyText(complaint, 3)}
	case risk.AskPapers:
		return []string{l.translate("The listing stays as it is. Your deadline is paused until the papers come, for 7 days at most. You can ask for papers only once.")}
	case risk.SendPapers:
		return []string{l.translate("The listing stays as it is. The reporter's deadline runs again.")}
	case risk.Cancel:
		return []string{l.translate("The listing stays as it is, and the complaint is closed without a decision. A new complaint about the listing is possible after 90 days, or when its reporter has reported something new.")}
	case risk.Uphold:
		return []string{l.translate("The listing stays as it is, and the complaint is closed. The next one is possible after 90 days, or when the reporter of the listing has reported something new.")}
	case risk.Amend:
		if answer.AtMost == 0 {
			return []string{l.translate("The listing stays, and says that its subject is a victim, so no institution stops a payment because of it."), l.penaltyText(complaint, 1)}
		}
		return []string{l.translate("The listing stays. Its strictest advice is then: %s.", adviceText), l.penaltyText(complaint, 1)}
	case risk.Overturn:
		return append(l.describeLiftEffects(complaint), l.penaltyText(complaint, 3))
	}
	return nil
}

// penaltyText says that n false reports are counted against the reporter. If the complaint's ground
// is risk.NoLongerApplies, the listing was originally correct, so one fewer is counted.
func (l locale) penaltyText(complaint *apiv1.Complaint, n int) string {
	if complaint.Ground == risk.NoLongerApplies.String() {
		n--
	}
	return l.translate("Errors that this counts against the reporter: %d.", n)
}

func (l locale) describeLiftEffects(complaint *apiv1.Complaint) []string {
	texts := []string{l.translate("The listing %s ends at once, at all institutions. That cannot be undone.", complaint.Listing)}
	if complaint.Ground == risk.NotMe.String() {
		return append(texts, l.translate("If the listing belongs to a case with several identifiers, the other identifiers stay listed."))
	}
	return append(texts, l.translate("If the listing belongs to a case with several identifiers, the listings of all of them end."))
}
