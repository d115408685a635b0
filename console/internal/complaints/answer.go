package complaints

import (
	"errors"
	"fmt"
	"net/http"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/complaints"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk"
)

// handleComplaintForm reads an objection or an answer and asks the user to confirm it. Attached
// files are called papers. Only their names and hashes are stored.
func (h *Handlers) handleComplaintForm(pc *web.Page) error {
	form, err := readFormWithAttachments(pc)
	if err != nil {
		return err
	}
	pc.PostForm = form
	if form.Get("do") == "object" {
		return h.prepareObjection(pc, form)
	}
	return h.confirmAnswer(pc, nil)
}

// showComplaintForm shows the form for an objection or an answer again. If neither was submitted, it
// returns formErr.
func (h *Handlers) showComplaintForm(pc *web.Page, formErr error) error {
	switch pc.PostForm.Get("do") {
	case "object":
		return h.showObjectionForm(pc, pc.PostForm, formErr)
	case "answer":
		return h.showComplaint(pc, viewFromAnswerForm(pc.PostForm), formErr)
	}
	return formErr
}

// confirmAnswerView is the confirmation page for an answer to a complaint.
type confirmAnswerView struct {
	ID, AnswerText string
	Effects        []string
	HiddenFields   []web.Field
	Note           string
	Papers         []paperFormField
	Warnings       []string
	NeedsAuditor   bool // an auditor has to sign too
	AuditorKeys    []signerChoice
	Error          *web.ErrorView
}

// submittedAnswer is an answer that the user has chosen, with its plan.
type submittedAnswer struct {
	usecase.ComplaintAnswer
	plan      *usecase.ComplaintStepsPlan
	complaint *apiv1.Complaint
}

func (h *Handlers) planSubmittedAnswer(pc *web.Page) (a submittedAnswer, err error) {
	form := pc.PostForm
	if id := pc.PathValue("id"); id != "" {
		form.Set("id", id)
	}
	id, err := risk.ParseID(form.Get("id"))
	if err != nil {
		return a, web.ErrPageNotFound
	}
	a.ComplaintAnswer = usecase.ComplaintAnswer{
		Complaints: []risk.ID{id},
		ThroughHub: needsReceipt(form.Get("act")),
		Receipt:    strings.TrimSpace(form.Get("receipt")),
		SeenState:  form.Get("seen"),
	}
	if a.Content, err = readNoteAndAttachments(form); err != nil {
		return a, err
	}
	if a.Answer, err = parseComplaintAnswer(form.Get("act")); err != nil {
		return a, err
	}
	h.KeysMu.RLock()
	defer h.KeysMu.RUnlock()
	if a.plan, err = a.Plan(pc.Context(), h.Node); err != nil {
		return a, explainSealingError(err)
	}
	a.complaint = a.plan.Steps[0].Complaint
	return a, a.plan.Steps[0].WrongParty
}

func (h *Handlers) confirmAnswer(pc *web.Page, formErr error) error {
	form := pc.PostForm
	a, err := h.planSubmittedAnswer(pc)
	page := &confirmAnswerView{}
	if err == nil {
		page.AnswerText, err = h.labelOfAnswer(pc, a.complaint)
	}
	if err != nil {
		return h.showComplaint(pc, viewFromAnswerForm(form), err)
	}
	if page.Warnings, err = h.warningLines(pc, a.plan.Warnings); err != nil {
		return err
	}
	page.ID = a.complaint.Id
	page.Effects = describeEffects(pc.Locale, a.complaint, a.Answer)
	page.Note, page.Papers = a.Content.Text, toHiddenPapers(a.Content.Papers)
	page.Error = pc.ExplainError(formErr)
	page.HiddenFields = []web.Field{
		{Name: "act", Value: form.Get("act")},
		{Name: "note", Value: a.Content.Text},
		{Name: "seen", Value: a.complaint.State},
		{Name: "receipt", Value: a.Receipt},
	}
	for _, p := range page.Papers {
		// Carries an attached file over to the next form.
		page.HiddenFields = append(page.HiddenFields, web.Field{Name: "kept", Value: p.JSON})
	}
	page.NeedsAuditor = a.plan.NeedsAuditor
	if page.NeedsAuditor {
		if page.AuditorKeys, err = h.auditorKeys(pc); err != nil {
			return err
		}
	}
	return pc.Render(web.StatusOf(formErr), "complaintact.html", "Confirm your response", "", page)
}

// warningLines names institutions as the console does, where the warnings have reporting ids.
func (h *Handlers) warningLines(pc *web.Page, warnings usecase.Warnings) ([]string, error) {
	names, err := h.LoadNames(pc)
	if err != nil {
		return nil, err
	}
	for id, name := range names { // a warning has the word "institution" already
		names[id] = strings.TrimPrefix(name, pc.Translate("institution %s", ""))
	}
	lines := pc.WarningLines(warnings)
	for i := range lines {
		lines[i] = names.ReplaceIDs(lines[i])
	}
	return lines, nil
}

// sendAnswer sends the answer that the user confirmed. If an auditor must sign too, it stores the
// command as a draft instead.
func (h *Handlers) sendAnswer(pc *web.Page) error {
	a, err := h.planSubmittedAnswer(pc)
	if err != nil {
		return err
	}
	return h.applyStep(pc, a.plan)
}

// applyStep applies a plan for one complaint, and redirects to the complaint's page.
func (h *Handlers) applyStep(pc *web.Page, plan *usecase.ComplaintStepsPlan) error {
	author, err := pc.Author()
	if err == nil && plan.NeedsAuditor {
		author, err = h.withAuditor(pc, author)
	}
	if err != nil {
		return err
	}
	id := plan.Steps[0].Complaint.Id
	result, err := plan.Apply(pc.Context(), author)
	if drafted, isDrafted := errors.AsType[*client.AddedToDraftError](err); isDrafted {
		return h.storeDecisionDraft(pc, id, drafted.Draft)
	}
	switch {
	case err != nil:
		return explainSealingError(err)
	case result.HubNode != "":
		return pc.Redirect("complaints/" + id + "?passed=1")
	case result.Outcomes[0].Refusal != "":
		return errors.New(answerRefusalText(pc.Locale, result.Outcomes[0].Refusal))
	case len(result.Warnings) > 0: // a redirect would lose them
		return h.showComplaint(pc, &complaintView{Warnings: pc.WarningLines(result.Warnings)}, nil)
	}
	return pc.Redirect(fmt.Sprintf("complaints/%s?size=%d", id, result.LedgerSize))
}

// explainSealingError words the errors of sealing a text for the form. Other errors are returned unchanged.
func explainSealingError(err error) error {
	if problem.FieldOf(err) == "note" {
		return web.Errorf("note: cannot be encrypted, because none of its recipients has a sealing key yet; create your key on the Complaints page, or omit the text and the documents")
	}
	return problem.Rename(err, "words", "note")
}

// complaintRefusalText explains why the network refused a complaint. It returns "" for "".
func complaintRefusalText(l web.Locale, refusal string) string {
	if refusal == "" {
		return ""
	}
	return l.Format(usecase.ComplaintRefusal(refusal).ForConsole())
}

// answerRefusalText explains why the network refused an answer to a complaint. It returns "" for "".
func answerRefusalText(l web.Locale, refusal string) string {
	if refusal == "" {
		return ""
	}
	return l.Format(usecase.ComplaintStepRefusal(refusal).ForConsole())
}

// receiptSuffix marks an answer option that must be forwarded through the hub. When the hub files a
// complaint on an institution's behalf, that institution cannot submit answers directly. Instead,
// it sends them to the hub with the complainant's receipt. This secret code proves that the
// institution acts for the complainant.
const receiptSuffix = " receipt"

// answersNeedingReceipt returns the answers that must be forwarded through the hub. The option to
// cancel the complaint is offered only after the user has entered the receipt, as indicated by the
// query parameter "shown".
func (h *Handlers) answersNeedingReceipt(pc *web.Page, complaint *apiv1.Complaint, hub string) (answers []web.Option) {
	isFiledByHub := complaint.Filer == "" || complaint.Filer == hub // a member sees no filer if it is the hub
	if ownReporter := h.Node.Profile().Reporter; ownReporter == "" || ownReporter == hub ||
		ownReporter == complaint.Reporter || !isFiledByHub {
		return nil
	}
	for _, answer := range []web.Option{
		{Value: risk.SendPapers.String(), Text: pc.Translate("Confirm receipt of the documents")},
		{Value: risk.Cancel.String(), Text: pc.Translate("Withdraw the complaint at the person's request")},
	} {
		act, err := risk.ParseComplaintAct(answer.Value)
		// Skip answers that cannot be forwarded now.
		if err != nil || complaints.ValidateForwardedAct(complaint, act) != nil ||
			act == risk.Cancel && pc.Method == http.MethodGet && !pc.URL.Query().Has("shown") {
			continue
		}
		answers = append(answers, web.Option{Value: answer.Value + receiptSuffix, Text: answer.Text})
	}
	return answers
}

func needsReceipt(act string) bool { return strings.HasSuffix(act, receiptSuffix) }
