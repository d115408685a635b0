package console

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/risk"
)

// handleComplaintForm reads an objection or an answer and asks the user to confirm it. Attached
// files are called papers. Only their names and hashes are stored.
func (h *complaintHandlers) handleComplaintForm(pc *pageContext) error {
	form, err := readFormWithAttachments(pc, h.node.Profile().Institution)
	if err != nil {
		return err
	}
	if form.Get("do") == "object" {
		return h.prepareObjection(pc, form)
	}
	return h.confirmAnswer(pc, form, nil)
}

// confirmAnswerView is the confirmation page for an answer to a complaint.
type confirmAnswerView struct {
	ID, AnswerText string
	Effects        []string
	HiddenFields   []field
	Note           string
	Papers         []paperFormField
	KeylessReaders []string // intended readers that have no encryption key
	NeedsAuditor   bool     // an auditor has to sign too
	AuditorKeys    []signerChoice
	Error          *errorView
}

// signerChoice is an auditor's key that the user can select.
type signerChoice struct{ Key, Name string }

func (h *complaintHandlers) confirmAnswer(pc *pageContext, form url.Values, formErr error) error {
	prefilled := viewFromAnswerForm(form)
	complaint, err := h.findComplaint(pc, form.Get("id"))
	if err != nil {
		return err
	}
	message, err := readNoteAndAttachments(form)
	var answer risk.ComplaintAnswer
	if err == nil {
		answer, err = parseComplaintAnswer(form.Get("act"))
	}
	network, nodeErr := h.node.Network(pc.Context())
	if nodeErr != nil {
		return nodeErr
	}
	answerOptions, nodeErr := h.possibleAnswers(pc, complaint, network.Hub)
	if nodeErr != nil {
		return nodeErr
	}
	index := slices.IndexFunc(answerOptions, func(o option) bool { return o.Value == form.Get("act") })
	if err == nil && index < 0 {
		err = newPageError("act: the complaint has changed since you opened the page; choose again")
	}
	if err == nil && needsReceipt(form.Get("act")) {
		err = client.VerifyReceipt(complaint, form.Get("receipt"))
	}
	if err != nil {
		return h.showComplaint(pc, prefilled, err)
	}
	strictestAdvice := ""
	if answer.AtMost != 0 {
		strictestAdvice = pc.termLabel(answer.AtMost.String())
	}
	// The hidden field "seen" holds the current state, so that sendAnswer can detect a change.
	page := &confirmAnswerView{ID: complaint.Id, AnswerText: answerOptions[index].Text, Effects: pc.describeEffects(complaint, answer, strictestAdvice), Note: message.Text, Papers: prefilled.Papers, Error: pc.explainError(formErr),
		HiddenFields: []field{{Name: "act", Value: form.Get("act")}, {Name: "note", Value: message.Text}, {Name: "seen", Value: complaint.State}, {Name: "receipt", Value: prefilled.Receipt}}}
	for _, p := range page.Papers {
		page.HiddenFields = append(page.HiddenFields, field{Name: "kept", Value: p.JSON}) // carries an attached file over to the next form
	}
	if page.Note != "" || len(page.Papers) > 0 {
		sealer, err := client.NewSealer(pc.Context(), h.node)
		if err != nil {
			return err
		}
		_, reporters, _ := sealer.PrepareAct(&client.Author{}, complaint, answer, message) // if this fails, sendAnswer reports the error later
		page.KeylessReaders = pc.readerDisplayNames(sealer, reporters, complaint.Filer)
	}
	if client.NeedsAuditor(complaint, answer.Act, network.Hub) {
		if page.NeedsAuditor = true; len(form["cosigner"]) == 0 {
			if page.AuditorKeys, err = h.auditorKeys(pc); err != nil {
				return err
			}
		}
	}
	status := http.StatusOK
	if formErr != nil {
		status = httpStatus(formErr)
	}
	return pc.render(status, "complaintact.html", "Confirm your answer", "", page)
}

// readerDisplayNames converts the reporter ids of a text's readers to display names, such as "the
// hub". The result is sorted and has no duplicates.
func (l locale) readerDisplayNames(sealer *client.Sealer, reporters []string, filer string) (names []string) {
	for _, reporter := range reporters {
		name := l.translate("the reporter of the listing")
		switch reporter {
		case sealer.Hub:
			name = l.translate("the hub")
		case sealer.Own:
			name = l.translate("you")
		case filer:
			name = l.translate("the institution that filed it")
		}
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// submitComplaintAnswer sends an answer to a complaint, and returns the size of the ledger once the
// answer is recorded.
func (pc *pageContext) submitComplaintAnswer(author *client.Author, answer client.PreparedAct) (size uint64, err error) {
	results, size, err := client.SendActs(pc.Context(), author, answer)
	if err == nil && len(results) > 0 && results[0].Refusal != "" {
		err = errors.New(pc.answerRefusalText(results[0].Refusal))
	}
	return size, err
}

// sendAnswer sends the answer that the user confirmed. If an auditor must sign too, it stores the
// command as a draft instead.
func (h *complaintHandlers) sendAnswer(pc *pageContext) error {
	if err := pc.ParseForm(); err != nil {
		return errUnreadableForm
	}
	form := pc.PostForm
	form.Set("id", pc.PathValue("id"))
	complaint, err := h.findComplaint(pc, pc.PathValue("id"))
	if err != nil {
		return err
	}
	message, err := readNoteAndAttachments(form)
	if err != nil {
		return err
	}
	answer, err := parseComplaintAnswer(form.Get("act"))
	if err != nil {
		return err
	}
	if shownState := form.Get("seen"); shownState != "" && shownState != complaint.State { // a colleague has answered in the meantime
		return h.showComplaint(pc, &complaintView{complaintRow: complaintRow{ID: complaint.Id}, Note: message.Text}, newPageError("act: the complaint has changed since you opened the page; choose again"))
	}
	sealer, err := client.NewSealer(pc.Context(), h.node)
	if err != nil {
		return err
	}
	author, err := pc.author()
	if err != nil {
		return err
	}
	if needsReceipt(form.Get("act")) {
		if err := h.forwardAnswer(pc, complaint, sealer, author, answer.Act, message); err != nil {
			return h.confirmAnswer(pc, form, explainMissingReaderKey(err))
		}
		return nil
	}
	if err := client.ValidateComplaintParty(complaint, answer.Act, sealer.Own, sealer.Hub); err != nil {
		return h.showComplaint(pc, &complaintView{complaintRow: complaintRow{ID: complaint.Id}, Note: message.Text}, err)
	}
	needsAuditor := client.NeedsAuditor(complaint, answer.Act, sealer.Hub)
	if needsAuditor {
		if author, err = h.withAuditor(pc, author); err != nil {
			return h.confirmAnswer(pc, form, err)
		}
	}
	encryptedAnswer, _, err := sealer.PrepareAct(author, complaint, answer, message)
	if err != nil {
		return h.confirmAnswer(pc, form, explainMissingReaderKey(err))
	}
	if needsAuditor {
		return h.draftDecision(pc, author, encryptedAnswer)
	}
	size, err := pc.submitComplaintAnswer(author, encryptedAnswer)
	if err != nil {
		return h.confirmAnswer(pc, form, err)
	}
	return pc.redirect(fmt.Sprintf("complaints/%s?size=%d", complaint.Id, size))
}

// explainMissingReaderKey rewrites the error that occurs when none of the intended readers has an
// encryption key. Other errors are returned unchanged.
func explainMissingReaderKey(err error) error {
	if problem.FieldOf(err) == "note" {
		return newPageError("note: cannot be encrypted, because none of its readers has a sealing key yet; make your key on the Complaints page, or leave out the text and the papers")
	}
	return err
}

// complaintRefusalText explains why the network refused a complaint.
func (l locale) complaintRefusalText(refusal string) string {
	switch refusal {
	case "":
		return ""
	case risk.AlreadyExists.String():
		return l.translate("complaint: there is an open one about this listing already")
	case risk.TooMany.String():
		return l.translate("complaint: cannot be opened now. Either the last complaint about this listing ended less than 90 days ago and nothing new was reported since, or your institution has too many open complaints")
	case risk.Ended.String():
		return l.translate("complaint: it has ended, or its listing has ended")
	case risk.NotPermitted.String():
		return l.translate("listing: cannot be disputed here. Either it is your own, and you can take it back yourself, or it comes from an authority, and only that authority can change it")
	case risk.NotFound.String():
		return l.translate("listing: the network has none with this id")
	case risk.BadField.String():
		return l.translate("act: the complaint has changed since you opened the page; choose again")
	}
	return l.refusalText(refusal)
}

// answerRefusalText explains why the network refused an answer to a complaint.
func (l locale) answerRefusalText(refusal string) string {
	if err := client.ExplainActRefusal(refusal); err != nil {
		return l.errorText(err)
	}
	return l.complaintRefusalText(refusal)
}

func (h *complaintHandlers) auditorKeys(pc *pageContext) (choices []signerChoice, err error) {
	institutions, err := h.node.Institutions(pc.Context())
	if err != nil {
		return nil, err
	}
	reporterNames, err := h.loadNames(pc)
	if err != nil {
		return nil, err
	}
	keys, err := client.AuditorKeys(institutions, wallclock.Now())
	for _, k := range keys {
		choices = append(choices, signerChoice{k.Key.String(), reporterNames.displayName(k.Reporter.String())})
	}
	return choices, err
}

// withAuditor returns a copy of author whose commands also require the chosen auditor's signature.
func (h *complaintHandlers) withAuditor(pc *pageContext, author *client.Author) (*client.Author, error) {
	institutions, err := h.node.Institutions(pc.Context())
	if err != nil {
		return nil, err
	}
	keys, err := client.AuditorKeys(institutions, wallclock.Now())
	if err != nil {
		return nil, err
	}
	if chosenKey := pc.PostForm.Get("cosigner"); chosenKey != "" {
		keys = slices.DeleteFunc(keys, func(s risk.Signer) bool { return s.Key.String() != chosenKey })
	}
	if len(keys) != 1 {
		pc.PostForm.Del("cosigner")
		return nil, newPageError("cosigner: choose the auditor who signs; if there is none, the hub has to take one in first")
	}
	return author.DraftingWith(keys...), nil
}

// draftDecision saves a decision as a draft on the hub's node, to await an auditor's signature.
func (h *complaintHandlers) draftDecision(pc *pageContext, author *client.Author, answer client.PreparedAct) error {
	_, err := client.AnswerComplaints(pc.Context(), author, []client.PreparedAct{answer})
	draftedErr, ok := errors.AsType[*client.AddedToDraftError](err)
	if !ok {
		return err
	}
	draftedErr.Draft.Comment = pc.translate("Decision about complaint %s", answer.Complaint)
	if err := h.node.PutDraft(pc.Context(), draftedErr.Draft); err != nil {
		return fmt.Errorf("draft: %w", err)
	}
	return pc.redirect("complaints/" + answer.Complaint.String() + "?draft=" + draftedErr.Draft.ID().String())
}

// downloadDraft serves a draft as a file, which the hub then sends to the auditor.
func (h *complaintHandlers) downloadDraft(pc *pageContext) error {
	draft, err := h.findDraft(pc)
	if err != nil {
		return err
	}
	return pc.sendDraftFile(draft, "decision")
}

func (pc *pageContext) sendDraftFile(draft *client.CommandDraft, name string) error {
	text, err := draft.Encode()
	if err != nil {
		return err
	}
	pc.w.Header().Set("Content-Type", "application/octet-stream")
	pc.w.Header().Set("Content-Disposition", `attachment; filename="`+name+"-"+draft.ID().String()[:12]+`.draft"`)
	_, _ = pc.w.Write(text)
	return nil
}

// countersignView is the page on which an auditor reads and signs the hub's decision on a
// complaint.
type countersignView struct {
	Effects           []effectView
	ComplaintIDs      []string
	Comment           string
	DraftJSON         string // posted back by the next form
	NeedsOwnSignature bool
	Error             *errorView
}

func (h *complaintHandlers) countersignPage(pc *pageContext) error {
	return pc.render(http.StatusOK, "countersign.html", "Sign a decision of the hub", "complaints/sign", &countersignView{})
}

// countersign shows what an uploaded draft would do. Once the auditor confirms, it serves the
// signed draft as a download.
func (h *complaintHandlers) countersign(pc *pageContext) error {
	fileContent, _, err := pc.readFormFile("file", maxFormBytes)
	if err != nil {
		return err
	}
	isConfirmed := pc.PostForm.Get("do") == "sign"
	text := fileContent
	if isConfirmed {
		text = nil
		err = json.Unmarshal([]byte(pc.PostForm.Get("text")), &text)
	}
	page := &countersignView{}
	draft, err := h.parseDecisionDraft(pc, page, text, err)
	if err == nil && isConfirmed {
		var signer *client.Author
		if signer, err = h.node.Cosigner(); err == nil {
			err = signer.Cosign(draft)
		}
		if err == nil {
			return pc.sendDraftFile(draft, "signed")
		}
	}
	status := http.StatusOK
	if err != nil {
		status, page.Error = httpStatus(err), pc.explainError(draftError(err))
	}
	return pc.render(status, "countersign.html", "Sign a decision of the hub", "complaints/sign", page)
}

// parseDecisionDraft parses a draft and describes its effects in page. It fails if none of the
// profile's keys is among the draft's signers.
func (h *complaintHandlers) parseDecisionDraft(pc *pageContext, page *countersignView, text []byte, formErr error) (*client.CommandDraft, error) {
	if formErr != nil {
		return nil, errUnreadableForm
	}
	if len(text) == 0 {
		return nil, newPageError("file: is missing; choose the draft that you were given")
	}
	draft, err := client.ParseCommandDraft(text)
	if err != nil {
		return nil, fmt.Errorf("file: it %w", err)
	}
	h.keysMu.RLock()
	explanations, _, err := h.explainDraft(pc, draft, subjectRow{}, h.node.Profile())
	h.keysMu.RUnlock()
	if err != nil {
		return nil, err
	}
	ownKeys, err := h.profileKeyIDs()
	if err != nil {
		return nil, err
	}
	if page.NeedsOwnSignature, err = draft.MaySign(ownKeys...); err != nil {
		return nil, err
	}
	for i := range explanations {
		page.Effects = append(page.Effects, pc.newEffectView(&explanations[i]))
	}
	commands, _ := draft.Commands()
	for _, command := range commands {
		if p, ok := command.Params.(*risk.AnswerComplaints); ok {
			for _, a := range p.Answers {
				page.ComplaintIDs = append(page.ComplaintIDs, a.Complaint.String())
			}
		}
	}
	_, page.Comment = client.ParseCommitmentOpenings(draft.Comment) // omit the lines that map reporter ids to names
	encodedText, err := json.Marshal(text)
	page.DraftJSON = string(encodedText)
	return draft, err
}
