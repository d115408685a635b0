package complaints

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// handleComplaintForm reads an objection or an answer and asks the user to confirm it. Attached
// files are called papers. Only their names and hashes are stored.
func (h *Handlers) handleComplaintForm(pc *web.Page) error {
	form, err := readFormWithAttachments(pc, h.Node.Profile().Institution)
	if err != nil {
		return err
	}
	pc.PostForm = form
	if form.Get("do") == "object" {
		return h.prepareObjection(pc, form)
	}
	return h.confirmAnswer(pc, form, nil)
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
	KeylessReaders []string // intended readers that have no encryption key
	NeedsAuditor   bool     // an auditor has to sign too
	AuditorKeys    []signerChoice
	Error          *web.ErrorView
}

func (h *Handlers) confirmAnswer(pc *web.Page, form url.Values, formErr error) error {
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
	network, nodeErr := h.Node.Network(pc.Context())
	if nodeErr != nil {
		return nodeErr
	}
	answerOptions, nodeErr := h.possibleAnswers(pc, complaint, network.Hub)
	if nodeErr != nil {
		return nodeErr
	}
	index := slices.IndexFunc(answerOptions, func(o web.Option) bool { return o.Value == form.Get("act") })
	if err == nil && index < 0 {
		err = web.Errorf("act: the complaint has changed since you opened the page; choose again")
	}
	if err == nil && needsReceipt(form.Get("act")) {
		err = client.VerifyReceipt(complaint, form.Get("receipt"))
	}
	if err != nil {
		return h.showComplaint(pc, prefilled, err)
	}
	strictestAdvice := ""
	if answer.AtMost != 0 {
		strictestAdvice = pc.TermLabel(answer.AtMost.String())
	}
	// The hidden field "seen" holds the current state, so that sendAnswer can detect a change.
	page := &confirmAnswerView{
		ID:         complaint.Id,
		AnswerText: answerOptions[index].Text,
		Effects:    describeEffects(pc.Locale, complaint, answer, strictestAdvice),
		Note:       message.Text,
		Papers:     prefilled.Papers,
		Error:      pc.ExplainError(formErr),
		HiddenFields: []web.Field{
			{Name: "act", Value: form.Get("act")},
			{Name: "note", Value: message.Text},
			{Name: "seen", Value: complaint.State},
			{Name: "receipt", Value: prefilled.Receipt},
		},
	}
	for _, p := range page.Papers {
		// Carries an attached file over to the next form.
		page.HiddenFields = append(page.HiddenFields, web.Field{Name: "kept", Value: p.JSON})
	}
	if page.Note != "" || len(page.Papers) > 0 {
		sealer, err := client.NewSealer(pc.Context(), h.Node)
		if err != nil {
			return err
		}
		// If this fails, sendAnswer reports the error later.
		_, reporters, _ := sealer.PrepareAct(&client.Author{}, complaint, answer, message)
		page.KeylessReaders = readerDisplayNames(pc.Locale, sealer, reporters, complaint.Filer)
	}
	if client.NeedsAuditor(complaint, answer.Act, network.Hub) {
		page.NeedsAuditor = true
		if len(form["cosigner"]) == 0 {
			if page.AuditorKeys, err = h.auditorKeys(pc); err != nil {
				return err
			}
		}
	}
	return pc.Render(web.StatusOf(formErr), "complaintact.html", "Confirm your answer", "", page)
}

// readerDisplayNames converts the reporter ids of a text's readers to display names, such as "the
// hub". The result is sorted and has no duplicates.
func readerDisplayNames(l web.Locale, sealer *client.Sealer, reporters []string, filer string) (names []string) {
	for _, reporter := range reporters {
		name := l.Translate("the reporter of the listing")
		switch reporter {
		case sealer.Hub:
			name = l.Translate("the hub")
		case sealer.Own:
			name = l.Translate("you")
		case filer:
			name = l.Translate("the institution that filed it")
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
func submitComplaintAnswer(pc *web.Page, author *client.Author, answer client.PreparedAct) (size uint64, err error) {
	results, size, err := client.SendActs(pc.Context(), author, answer)
	if err == nil && len(results) > 0 && results[0].Refusal != "" {
		err = errors.New(answerRefusalText(pc.Locale, results[0].Refusal))
	}
	return size, err
}

// sendAnswer sends the answer that the user confirmed. If an auditor must sign too, it stores the
// command as a draft instead.
func (h *Handlers) sendAnswer(pc *web.Page) error {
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
	// A colleague has answered in the meantime.
	if shownState := form.Get("seen"); shownState != "" && shownState != complaint.State {
		return h.showComplaint(pc, &complaintView{
			complaintRow: complaintRow{ID: complaint.Id},
			Note:         message.Text,
		}, web.Errorf("act: the complaint has changed since you opened the page; choose again"))
	}
	sealer, err := client.NewSealer(pc.Context(), h.Node)
	if err != nil {
		return err
	}
	author, err := pc.Author()
	if err != nil {
		return err
	}
	if needsReceipt(form.Get("act")) {
		return explainMissingReaderKey(h.forwardAnswer(pc, complaint, sealer, author, answer.Act, message))
	}
	if err := client.ValidateComplaintParty(complaint, answer.Act, sealer.Own, sealer.Hub); err != nil {
		return h.showComplaint(pc, &complaintView{complaintRow: complaintRow{ID: complaint.Id}, Note: message.Text}, err)
	}
	needsAuditor := client.NeedsAuditor(complaint, answer.Act, sealer.Hub)
	if needsAuditor {
		if author, err = h.withAuditor(pc, author); err != nil {
			return err
		}
	}
	encryptedAnswer, _, err := sealer.PrepareAct(author, complaint, answer, message)
	if err != nil {
		return explainMissingReaderKey(err)
	}
	if needsAuditor {
		return h.draftDecision(pc, author, encryptedAnswer)
	}
	size, err := submitComplaintAnswer(pc, author, encryptedAnswer)
	if err != nil {
		return err
	}
	return pc.Redirect(fmt.Sprintf("complaints/%s?size=%d", complaint.Id, size))
}

func (h *Handlers) showAnswerFault(pc *web.Page, formErr error) error {
	return h.confirmAnswer(pc, pc.PostForm, formErr)
}

// explainMissingReaderKey rewrites the error that occurs when none of the intended readers has an
// encryption key. Other errors are returned unchanged.
func explainMissingReaderKey(err error) error {
	if problem.FieldOf(err) == "note" {
		return web.Errorf("note: cannot be encrypted, because none of its readers has a sealing key yet; make your key on the Complaints page, or leave out the text and the papers")
	}
	return err
}

// complaintRefusalText explains why the network refused a complaint.
func complaintRefusalText(l web.Locale, refusal string) string {
	switch refusal {
	case "":
		return ""
	case risk.AlreadyExists.String():
		return l.Translate("complaint: there is an open one about this listing already")
	case risk.TooMany.String():
		return l.Translate("complaint: cannot be opened now. Either the last complaint about this listing ended less than 90 days ago and nothing new was reported since, or your institution has too many open complaints")
	case risk.Ended.String():
		return l.Translate("complaint: it has ended, or its listing has ended")
	case risk.NotPermitted.String():
		return l.Translate("listing: cannot be disputed here. Either it is your own, and you can take it back yourself, or it comes from an authority, and only that authority can change it")
	case risk.NotFound.String():
		return l.Translate("listing: the network has none with this id")
	case risk.BadField.String():
		return l.Translate("act: the complaint has changed since you opened the page; choose again")
	}
	return l.RefusalText(refusal)
}

// answerRefusalText explains why the network refused an answer to a complaint.
func answerRefusalText(l web.Locale, refusal string) string {
	if err := client.ExplainActRefusal(refusal); err != nil {
		return l.ErrorText(err)
	}
	return complaintRefusalText(l, refusal)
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
		{Value: risk.SendPapers.String(), Text: pc.Translate("Confirm that the papers have arrived")},
		{Value: risk.Cancel.String(), Text: pc.Translate("Take the complaint back, as the person wishes")},
	} {
		act, err := risk.ParseComplaintAct(answer.Value)
		// Skip answers that cannot be forwarded now.
		if err != nil || client.ValidateForwardedAct(complaint, act) != nil ||
			act == risk.Cancel && pc.Method == http.MethodGet && !pc.URL.Query().Has("shown") {
			continue
		}
		answers = append(answers, web.Option{Value: answer.Value + receiptSuffix, Text: answer.Text})
	}
	return answers
}

func needsReceipt(act string) bool { return strings.HasSuffix(act, receiptSuffix) }

// forwardAnswer forwards an answer to the hub and redirects to the complaint's page.
func (h *Handlers) forwardAnswer(
	pc *web.Page,
	complaint *apiv1.Complaint,
	sealer *client.Sealer,
	author *client.Author,
	act risk.ComplaintAct,
	message client.ComplaintContent,
) error {
	if _, err := sealer.PassAct(pc.Context(), h.Node, author.Network, complaint,
		strings.TrimSpace(pc.PostForm.Get("receipt")), act, message); err != nil {
		return err
	}
	return pc.Redirect("complaints/" + complaint.Id + "?passed=1")
}
