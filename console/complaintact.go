package console

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/bilingual"
	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/risk"
)

// handleComplaintForm reads a form with papers (files that prove something), of which it stores
// only the names and hashes. It then asks the person to confirm the objection or the answer.
func (d *complaintDesk) handleComplaintForm(v *visit) error {
	form, err := readFormWithPapers(v, d.node.Profile().Institution)
	if err != nil {
		return err
	}
	if form.Get("do") == "object" {
		return d.prepareObjection(v, form)
	}
	return d.confirmAnswer(v, form, nil)
}

// actView is the page on which a person confirms an answer to a complaint.
type actView struct {
	ID, Chosen     string
	Effects        []string
	Hidden         []field
	Note           string
	Papers         []keptPaper
	KeylessReaders []string // names of readers who have no sealing key
	Auditor        bool     // an auditor has to sign too
	Keys           []signerChoice
	Fault          *fault
}

// signerChoice is a key of an auditor.
type signerChoice struct{ Key, Name string }

func (d *complaintDesk) confirmAnswer(v *visit, form url.Values, fault error) error {
	entered := enteredAnswer(form)
	complaint, err := d.findComplaint(v, form.Get("id"))
	if err != nil {
		return err
	}
	words, err := readNoteAndPapers(form)
	var answer risk.ComplaintAnswer
	if err == nil {
		answer, err = parseAct(form.Get("act"))
	}
	network, nodeErr := d.node.Network(v.Context())
	if nodeErr != nil {
		return nodeErr
	}
	acts, nodeErr := d.possibleAnswers(v, complaint, network.Hub)
	if nodeErr != nil {
		return nodeErr
	}
	index := slices.IndexFunc(acts, func(o option) bool { return o.Value == form.Get("act") })
	if err == nil && index < 0 {
		err = errors.New(v.translate("act: the complaint has changed since you opened the page; choose again"))
	}
	if err == nil && needsReceipt(form.Get("act")) {
		err = client.VerifyReceipt(complaint, form.Get("receipt"))
	}
	if err != nil {
		return d.showComplaint(v, entered, err)
	}
	strictestAdvice := ""
	if answer.AtMost != 0 {
		strictestAdvice = v.word(answer.AtMost.String())
	}
	page := &actView{ID: complaint.Id, Chosen: acts[index].Text, Effects: v.effectsOf(complaint, answer, strictestAdvice), Note: words.Text, Papers: entered.Papers, Fault: v.faultOf(fault),
		Hidden: []field{{Name: "act", Value: form.Get("act")}, {Name: "note", Value: words.Text}, {Name: "seen", Value: complaint.State}, {Name: "receipt", Value: entered.Receipt}}}
	for _, p := range page.Papers {
		page.Hidden = append(page.Hidden, field{Name: "kept", Value: p.Kept})
	}
	if page.Note != "" || len(page.Papers) > 0 {
		sealer, err := client.NewSealer(v.Context(), d.node)
		if err != nil {
			return err
		}
		_, reporters, _ := sealer.PrepareAct(&client.Author{}, complaint, answer, words) // sending shows the error
		page.KeylessReaders = v.readersWithoutKey(sealer, reporters, complaint.Filer)
	}
	if client.NeedsAuditor(complaint, answer.Act, network.Hub) {
		if page.Auditor = true; len(form["cosigner"]) == 0 {
			if page.Keys, err = d.auditorKeys(v); err != nil {
				return err
			}
		}
	}
	status := http.StatusOK
	if fault != nil {
		status = statusOf(fault)
	}
	return v.show(status, "complaintact.html", "Confirm your answer", "", page)
}

// readersWithoutKey names the readers that have no sealing key.
func (l locale) readersWithoutKey(sealer *client.Sealer, reporters []string, filer string) (names []string) {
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

// actOnComplaint sends an answer to a complaint, and returns the ledger size that includes it.
func (v *visit) actOnComplaint(author *client.Author, answer client.Answering) (size uint64, err error) {
	results, size, err := client.SendActs(v.Context(), author, answer)
	if err == nil && len(results) > 0 && results[0].Refusal != "" {
		err = errors.New(v.actRefusal(results[0].Refusal))
	}
	return size, err
}

// sendAnswer sends the answer that the person has confirmed. If an auditor also has to sign it,
// sendAnswer stores it as a draft (a command that still needs signatures).
func (d *complaintDesk) sendAnswer(v *visit) error {
	if err := v.ParseForm(); err != nil {
		return errForm
	}
	form := v.PostForm
	form.Set("id", v.PathValue("id"))
	complaint, err := d.findComplaint(v, v.PathValue("id"))
	if err != nil {
		return err
	}
	words, err := readNoteAndPapers(form)
	if err != nil {
		return err
	}
	answer, err := parseAct(form.Get("act"))
	if err != nil {
		return err
	}
	if shownState := form.Get("seen"); shownState != "" && shownState != complaint.State { // a colleague has answered in the meantime
		return d.showComplaint(v, &complaintView{complaintRow: complaintRow{ID: complaint.Id}, Note: words.Text}, errors.New(v.translate("act: the complaint has changed since you opened the page; choose again")))
	}
	sealer, err := client.NewSealer(v.Context(), d.node)
	if err != nil {
		return err
	}
	author, err := v.author()
	if err != nil {
		return err
	}
	if needsReceipt(form.Get("act")) {
		if err := d.passAnswer(v, complaint, sealer, author, answer.Act, words); err != nil {
			return d.confirmAnswer(v, form, explainMissingReaderKey(v, err))
		}
		return nil
	}
	needsAuditor := client.NeedsAuditor(complaint, answer.Act, sealer.Hub)
	if needsAuditor {
		if author, err = d.withAuditor(v, author); err != nil {
			return d.confirmAnswer(v, form, err)
		}
	}
	sealedAnswer, _, err := sealer.PrepareAct(author, complaint, answer, words)
	if err != nil {
		return d.confirmAnswer(v, form, explainMissingReaderKey(v, err))
	}
	if needsAuditor {
		return d.draftDecision(v, author, sealedAnswer)
	}
	size, err := v.actOnComplaint(author, sealedAnswer)
	if err != nil {
		return d.confirmAnswer(v, form, err)
	}
	return v.redirect(fmt.Sprintf("complaints/%s?size=%d", complaint.Id, size))
}

// explainMissingReaderKey explains what to do if no institution that is allowed to read the text
// has a sealing key.
func explainMissingReaderKey(v *visit, err error) error {
	if strings.HasPrefix(err.Error(), "note: ") {
		return errors.New(v.translate("note: nobody who may read it has a sealing key yet; make yours on the page Complaints, or leave out the text and the papers"))
	}
	return err
}

// complaintRefusal explains why the network has refused a complaint.
func (l locale) complaintRefusal(name string) string {
	switch name {
	case "":
		return ""
	case risk.AlreadyExists.String():
		return l.translate("complaint: there is an open one about this listing already")
	case risk.TooMany.String():
		return l.translate("complaint: the last one about this listing has ended less than 90 days ago and nothing new was reported, or too many of yours are open")
	case risk.Ended.String():
		return l.translate("complaint: it has ended, or its listing has ended")
	case risk.NotPermitted.String():
		return l.translate("listing: it is your own, so you can take it back; or it repeats the report of an authority, and only that authority can change it")
	case risk.NotFound.String():
		return l.translate("listing: the network has none with this id")
	case risk.BadField.String():
		return l.translate("act: the complaint has changed since you opened the page; choose again")
	}
	return l.refusal(name)
}

// actRefusal explains why the network has refused an act on a complaint.
func (l locale) actRefusal(name string) string {
	if err := client.ExplainActRefusal(name); err != nil {
		return l.either(err.Error(), bilingual.Chinese(err))
	}
	return l.complaintRefusal(name)
}

func (d *complaintDesk) auditorKeys(v *visit) (choices []signerChoice, err error) {
	list, err := d.node.Institutions(v.Context())
	if err != nil {
		return nil, err
	}
	reporterNames, err := d.namesOf(v)
	if err != nil {
		return nil, err
	}
	keys, err := client.AuditorKeys(list, wallclock.Now())
	for _, k := range keys {
		choices = append(choices, signerChoice{k.Key.String(), reporterNames.nameOf(k.Reporter.String())})
	}
	return choices, err
}

// withAuditor returns an author whose command also needs the signature of the chosen auditor,
// beside the hub's.
func (d *complaintDesk) withAuditor(v *visit, author *client.Author) (*client.Author, error) {
	list, err := d.node.Institutions(v.Context())
	if err != nil {
		return nil, err
	}
	keys, err := client.AuditorKeys(list, wallclock.Now())
	if err != nil {
		return nil, err
	}
	if chosenKey := v.PostForm.Get("cosigner"); chosenKey != "" {
		keys = slices.DeleteFunc(keys, func(s risk.Signer) bool { return s.Key.String() != chosenKey })
	}
	if len(keys) != 1 {
		v.PostForm.Del("cosigner")
		return nil, errors.New(v.translate("cosigner: choose the auditor who signs; if there is none, the hub has to take one in first"))
	}
	return author.DraftingWith(keys...), nil
}

// draftDecision stores a decision on the hub's node as a draft, because an auditor has to sign it
// too.
func (d *complaintDesk) draftDecision(v *visit, author *client.Author, answer client.Answering) error {
	_, err := client.AnswerComplaints(v.Context(), author, []client.Answering{answer})
	draftedErr, ok := errors.AsType[*client.DraftedError](err)
	if !ok {
		return err
	}
	draftedErr.Draft.Comment = v.translate("Decision about complaint %s", answer.Complaint)
	if err := d.node.PutDraft(v.Context(), draftedErr.Draft); err != nil {
		return fmt.Errorf("draft: %w", err)
	}
	return v.redirect("complaints/" + answer.Complaint.String() + "?draft=" + draftedErr.Draft.ID().String())
}

// draftFile sends a draft as a file, so that the hub can give it to the auditor.
func (d *complaintDesk) draftFile(v *visit) error {
	draft, err := d.findDraft(v)
	if err != nil {
		return err
	}
	return v.saveDraft(draft, "decision")
}

func (v *visit) saveDraft(draft *client.CommandDraft, name string) error {
	text, err := draft.Encode()
	if err != nil {
		return err
	}
	v.w.Header().Set("Content-Type", "application/octet-stream")
	v.w.Header().Set("Content-Disposition", `attachment; filename="`+name+"-"+draft.ID().String()[:12]+`.draft"`)
	_, _ = v.w.Write(text)
	return nil
}

// countersignView is the page on which an auditor reads and signs a decision of the hub.
type countersignView struct {
	Deeds      []deedView
	Complaints []string
	Comment    string
	Text       string // the draft as JSON, for the next form
	Mine       bool   // a key of this profile still has to sign
	Fault      *fault
}

func (d *complaintDesk) countersignPage(v *visit) error {
	return v.show(http.StatusOK, "countersign.html", "Sign a decision of the hub", "complaints/sign", &countersignView{})
}

// countersign explains a draft that an auditor has uploaded. Once the auditor confirms it,
// countersign returns the signed draft as a file.
func (d *complaintDesk) countersign(v *visit) error {
	uploaded, _, err := v.upload("file", maxForm)
	if err != nil {
		return err
	}
	isConfirmed := v.PostForm.Get("do") == "sign"
	text := uploaded
	if isConfirmed {
		text = nil
		err = json.Unmarshal([]byte(v.PostForm.Get("text")), &text)
	}
	page := &countersignView{}
	draft, err := d.readDecision(v, page, text, err)
	if err == nil && isConfirmed {
		var signer *client.Author
		if signer, err = d.node.Cosigner(); err == nil {
			err = signer.Cosign(draft)
		}
		if err == nil {
			return v.saveDraft(draft, "signed")
		}
	}
	status := http.StatusOK
	if err != nil {
		status, page.Fault = statusOf(err), v.faultOf(draftError(err))
	}
	return v.show(status, "countersign.html", "Sign a decision of the hub", "complaints/sign", page)
}

// readDecision parses a draft, and explains its effects with the data of the network. It returns an
// error if that fails, or if the draft does not name a key of this profile as a signer.
func (d *complaintDesk) readDecision(v *visit, page *countersignView, text []byte, fault error) (*client.CommandDraft, error) {
	if fault != nil {
		return nil, errForm
	}
	if len(text) == 0 {
		return nil, errors.New(v.translate("file: is missing; choose the draft that you were given"))
	}
	draft, err := client.ParseCommandDraft(text)
	if err != nil {
		return nil, fmt.Errorf("file: it %w", err)
	}
	d.keys.RLock()
	deeds, _, err := d.explainDraft(v, draft, subjectRow{}, d.node.Profile())
	d.keys.RUnlock()
	if err != nil {
		return nil, err
	}
	ownKeys, err := d.ownKeys()
	if err != nil {
		return nil, err
	}
	if page.Mine, err = draft.MaySign(ownKeys...); err != nil {
		return nil, err
	}
	for i := range deeds {
		page.Deeds = append(page.Deeds, v.deedOf(&deeds[i]))
	}
	commands, _ := draft.Commands()
	for _, command := range commands {
		if p, ok := command.Params.(*risk.AnswerComplaints); ok {
			for _, a := range p.Answers {
				page.Complaints = append(page.Complaints, a.Complaint.String())
			}
		}
	}
	_, page.Comment = client.OpeningsIn(draft.Comment)
	encodedText, err := json.Marshal(text)
	page.Text = string(encodedText)
	return draft, err
}
