package complaints

import (
	"cmp"
	"encoding/json"
	"net/http"
	"slices"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/admin"
	"github.com/risknet/risknet/console/internal/signing"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/risk"
)

// signerChoice is an auditor's key that the user can select.
type signerChoice struct{ Key, Name string }

func (h *Handlers) auditorKeys(pc *web.Page) (choices []signerChoice, err error) {
	institutions, err := h.Node.Institutions(pc.Context())
	if err != nil {
		return nil, err
	}
	reporterNames, err := h.LoadNames(pc)
	if err != nil {
		return nil, err
	}
	keys, err := client.AuditorKeys(institutions, wallclock.Now())
	for _, k := range keys {
		choices = append(choices, signerChoice{k.Key.String(), reporterNames.DisplayName(k.Reporter.String())})
	}
	return choices, err
}

// withAuditor returns a copy of author whose commands also require the chosen auditor's signature.
func (h *Handlers) withAuditor(pc *web.Page, author *client.Author) (*client.Author, error) {
	institutions, err := h.Node.Institutions(pc.Context())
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
		return nil, web.Errorf("cosigner: select the auditor who will sign; if there is none, the hub must onboard one first")
	}
	return author.DraftingWith(keys...), nil
}

// storeDecisionDraft saves a decision as a draft on the hub's node, to await an auditor's signature.
func (h *Handlers) storeDecisionDraft(pc *web.Page, complaint string, draft *client.CommandDraft) error {
	draft.Comment = pc.Translate("Decision on complaint %s", complaint)
	if err := h.Node.PutDraft(pc.Context(), draft); err != nil {
		return problem.InField("draft", err)
	}
	return pc.Redirect("complaints/" + complaint + "?draft=" + draft.ID().String())
}

// downloadDraft serves a draft as a file, which the hub then sends to the auditor.
func (h *Handlers) downloadDraft(pc *web.Page) error {
	draft, err := h.signing.FindDraft(pc)
	if err != nil {
		return err
	}
	return sendDraftFile(pc, draft, "decision")
}

func sendDraftFile(pc *web.Page, draft *client.CommandDraft, name string) error {
	text, err := draft.Encode()
	if err != nil {
		return err
	}
	pc.Out.Header().Set("Content-Type", "application/octet-stream")
	pc.Out.Header().Set("Content-Disposition", `attachment; filename="`+name+"-"+draft.ID().String()[:12]+`.draft"`)
	_, _ = pc.Out.Write(text)
	return nil
}

// countersignView is the page on which an auditor reads and signs the hub's decision on a
// complaint.
type countersignView struct {
	Effects           []signing.EffectView
	ComplaintIDs      []string
	Comment           string
	DraftJSON         string // posted back by the next form
	NeedsOwnSignature bool
	Error             *web.ErrorView
}

func (h *Handlers) countersignPage(pc *web.Page) error {
	return pc.Render(http.StatusOK, "countersign.html", "Countersign a hub decision", "complaints/sign", &countersignView{})
}

// showCountersign shows what the submitted draft would do, as far as it can be read.
func (h *Handlers) showCountersign(pc *web.Page, formErr error) error {
	page := &countersignView{}
	_, err := h.parseDecisionDraft(pc, page)
	if err = cmp.Or(formErr, err); err != nil {
		page.Error = pc.ExplainError(signing.DraftError(err))
	}
	return pc.Render(web.StatusOf(err), "countersign.html", "Countersign a hub decision", "complaints/sign", page)
}

func (h *Handlers) previewDecision(pc *web.Page) error { return h.showCountersign(pc, nil) }

// countersign serves the draft with the auditor's signature as a download.
func (h *Handlers) countersign(pc *web.Page) error {
	draft, err := h.parseDecisionDraft(pc, &countersignView{})
	if err != nil {
		return err
	}
	signer, err := h.Node.Cosigner()
	if err != nil {
		return err
	}
	if err := signer.Cosign(draft); err != nil {
		return err
	}
	return sendDraftFile(pc, draft, "signed")
}

// parseDecisionDraft parses the submitted draft and describes its effects in page. It fails if none of the
// profile's keys is among the draft's signers.
func (h *Handlers) parseDecisionDraft(pc *web.Page, page *countersignView) (*client.CommandDraft, error) {
	text := pc.File.Content
	if pc.PostForm.Get("do") == "sign" { // the preview has put the file into a hidden field
		text = nil
		if json.Unmarshal([]byte(pc.PostForm.Get("text")), &text) != nil {
			return nil, web.ErrUnreadableForm
		}
	}
	if len(text) == 0 {
		return nil, web.Errorf("file: required; choose the draft that you received")
	}
	draft, err := client.ParseCommandDraft(text)
	if err != nil {
		return nil, problem.Errorf("file: it %w", err)
	}
	h.KeysMu.RLock()
	explanations, _, err := h.signing.ExplainDraft(pc, draft, web.SubjectRow{}, h.Node.Profile())
	h.KeysMu.RUnlock()
	if err != nil {
		return nil, err
	}
	ownKeys, err := h.signing.ProfileKeyIDs()
	if err != nil {
		return nil, err
	}
	if page.NeedsOwnSignature, err = draft.MaySign(ownKeys...); err != nil {
		return nil, err
	}
	for i := range explanations {
		page.Effects = append(page.Effects, signing.NewEffectView(pc.Locale, &explanations[i]))
	}
	commands, _ := draft.Commands()
	for _, command := range commands {
		if p, ok := command.Params.(*risk.AnswerComplaints); ok {
			for _, a := range p.Answers {
				page.ComplaintIDs = append(page.ComplaintIDs, a.Complaint.String())
			}
		}
	}
	_, page.Comment = admin.ParseCommitmentOpenings(draft.Comment) // omit the lines that map reporter ids to names
	encodedText, err := json.Marshal(text)
	page.DraftJSON = string(encodedText)
	return draft, err
}
