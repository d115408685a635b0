package complaints

import (
	"cmp"
	"context"
	"errors"
	"net/url"
	"slices"
	"strconv"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/complaints"
	"github.com/risknet/risknet/console/internal/listings"
	"github.com/risknet/risknet/console/internal/web"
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
	PossibleAnswers   []web.Option // answers available to this institution now
	// ReaderField lets the hub share the complaint's encrypted texts with another institution.
	ReaderField  web.Field
	ChosenAnswer string
	Receipt      string // the complainant's receipt; see NeedsReceipt
	WasForwarded bool   // an answer was just forwarded to the hub
	Note         string
	Papers       []paperFormField
	KeyNotice    *keyNotice // nil unless the encryption key is missing
	AccessHint   string     // how to get access to texts that cannot be decrypted
	DraftID      string     // id of a draft decision that awaits an auditor's signature
	Warnings     []string   // about the step that was just taken
	Error        *web.ErrorView
}

type complaintStep struct {
	Title, Text, DecryptionNote string
	AtMS                        int64
	Papers                      []client.DocumentInfo
}

var stepLabels = []web.Field{
	{Name: "open", Label: "Complaint filed"},
	{Name: "concede", Label: "Reporter accepted the complaint"},
	{Name: "confirm", Label: "Reporter upheld the listing"},
	{Name: "ask_papers", Label: "Reporter requested documents"},
	{Name: "send_papers", Label: "Documents received"},
	{Name: "cancel", Label: "Complaint withdrawn"},
	{Name: "uphold", Label: "Hub decision: listing upheld"},
	{Name: "amend", Label: "Hub decision: listing upheld with milder advice"},
	{Name: "overturn", Label: "Hub decision: listing lifted"},
	{Name: "share", Label: "Text shared with more institutions"},
}

func (h *Handlers) complaintPage(pc *web.Page) error {
	return h.showComplaint(pc, &complaintView{}, nil)
}

func (h *Handlers) showComplaintFault(pc *web.Page, formErr error) error {
	return h.showComplaint(pc, &complaintView{}, formErr)
}

// viewFromAnswerForm returns a page prefilled from a submitted form, so that the user need not
// retype anything.
func viewFromAnswerForm(form url.Values) *complaintView {
	papers, _ := parseHiddenPapers(form) // on error, the user must select the files again
	return &complaintView{
		complaintRow: complaintRow{ID: form.Get("id")},
		ChosenAnswer: form.Get("act"),
		Receipt:      form.Get("receipt"),
		Note:         form.Get("note"),
		Papers:       toHiddenPapers(papers),
	}
}

// findComplaint fetches a complaint by id. The optional query parameter "size" is the minimum
// ledger size that the node must reach before it answers.
func (h *Handlers) findComplaint(pc *web.Page, idText string) (*apiv1.Complaint, error) {
	id, err := risk.ParseID(idText)
	if err != nil {
		return nil, web.ErrPageNotFound
	}
	minSize, _ := strconv.ParseUint(pc.URL.Query().Get("size"), 10, 64) // zero accepts any size
	return h.Node.Complaint(pc.Context(), id.String(), minSize)
}

// showComplaint renders a complaint, keeping any form input already in page.
func (h *Handlers) showComplaint(pc *web.Page, page *complaintView, formErr error) error {
	id := cmp.Or(pc.PathValue("id"), page.ID)
	complaint, err := h.findComplaint(pc, id)
	if web.IsNotFound(err) {
		if entry := h.FindForwardedObjection(pc.Context(), id); entry != nil {
			return showWaitingObjection(pc, entry)
		}
	}
	if err != nil {
		return err
	}
	reporterNames, err := h.LoadNames(pc)
	if err != nil {
		return err
	}
	network, err := h.Node.Network(pc.Context())
	if err != nil {
		return err
	}
	page.complaintRow = h.newComplaintRow(pc, complaint, reporterNames, network.Hub)
	if complaint.WaitsFor == "" {
		holidays, err := h.fetchHolidays(pc)
		if err != nil {
			return err
		}
		page.addLastDeadline(pc.Locale, complaint, holidays)
	}
	if complaint.Basis != "" {
		page.Basis = pc.LookupLabel(basisLabels, complaint.Basis)
	}
	page.MissingAnswerText = missingAnswerText(pc.Locale, complaint)
	page.Steps = h.decryptSteps(pc, complaint)
	if h.role() != web.RoleHub &&
		slices.ContainsFunc(page.Steps, func(s complaintStep) bool { return s.DecryptionNote != "" }) {
		page.AccessHint = accessRequestText(pc.Locale, complaint)
		if page.KeyNotice, err = h.missingKeyNotice(pc, ""); err != nil {
			return err
		}
	}
	page.IsHub = h.role() == web.RoleHub
	if page.PossibleAnswers, err = h.possibleAnswers(pc, complaint, network.Hub); err != nil {
		return err
	}
	page.ReaderField = web.Field{Name: "reader", Label: "Share with another institution"}
	if page.ReaderField.Institutions, err = h.possibleReaders(pc, complaint, network.Hub); err != nil {
		return err
	}
	if len(page.PossibleAnswers) > 0 {
		if page.KeyNotice, err = h.missingKeyNotice(pc, "said"); err != nil { // the answer form has the HTML id "said"
			return err
		}
	}
	query := pc.URL.Query()
	page.WasForwarded = query.Has("passed") // set by applyStep
	if id, err := risk.ParseHash(query.Get("draft")); err == nil {
		page.DraftID = id.String()
	}
	page.Error = pc.ExplainError(formErr)
	return pc.Render(web.StatusOf(formErr), "complaint.html", "Complaint", "complaints/"+complaint.Id, page)
}

// decryptSteps returns the steps of a complaint, decrypting every text for which the profile has a
// key.
func (h *Handlers) decryptSteps(pc *web.Page, complaint *apiv1.Complaint) (steps []complaintStep) {
	h.KeysMu.RLock()
	defer h.KeysMu.RUnlock()
	profile := h.Node.Profile()
	decrypted := profile.DecryptSteps(complaint)
	for i, s := range complaint.Steps {
		step := complaintStep{Title: pc.LookupLabel(stepLabels, s.Act), AtMS: s.AtMs}
		if s.Act == "" { // an automatic step, not sent by an institution
			step.Title = pc.LookupLabel(StateLabels, complaint.State)
		}
		switch {
		case decrypted[i].Err != nil && len(profile.SealingKeys) == 0:
			step.DecryptionNote = pc.Translate("This text is encrypted, and your profile has no key for it.")
		case decrypted[i].Err != nil:
			step.DecryptionNote = pc.Translate("This text is encrypted, and only other institutions can read it.")
		case decrypted[i].Words != nil:
			step.Text = decrypted[i].Words.Text
			step.Papers = decrypted[i].Words.Papers
		}
		steps = append(steps, step)
	}
	return steps
}

// accessRequestText explains how to ask the hub for access to a complaint's encrypted texts.
func accessRequestText(l web.Locale, complaint *apiv1.Complaint) string {
	return l.Translate("Only the hub can share the encrypted texts. Contact the hub about complaint %s. Ask its staff to open the complaint in their console, select your institution under “Share with another institution”, and click “Grant access”. The texts will then appear on this page.", complaint.Id)
}

// missingAnswerText explains what happens if nobody answers the complaint.
func missingAnswerText(l web.Locale, complaint *apiv1.Complaint) string {
	switch complaint.State {
	case risk.Open.String():
		if complaint.Late {
			return l.Translate("The reporter's response is overdue. The listing now advises nothing stricter than identity verification, and adds no weight to other listings. Without a response, the listing will be lifted on %s.",
				web.FormatTime(complaint.EndsMs))
		}
		return l.Translate("If the reporter does not respond by %s, the listing will advise nothing stricter than identity verification. If there is still no response, the listing will be lifted on %s.",
			web.FormatTime(complaint.DueMs), web.FormatTime(complaint.EndsMs))
	case risk.AwaitingDocuments.String():
		return l.Translate("The reporter's deadline is paused for up to 7 days. If no documents arrive, the reporter responds without them.")
	case risk.Confirmed.String(), risk.Referred.String():
		return l.Translate("The listing is unchanged. If the hub's decision is %d days overdue, the listing will advise nothing stricter than identity verification.", risk.HubLateDays)
	}
	return ""
}

// possibleAnswers returns the answers that this institution can give to a complaint.
func (h *Handlers) possibleAnswers(pc *web.Page, complaint *apiv1.Complaint, hub string) (answers []web.Option, err error) {
	if h.role() == web.RoleAuditor {
		return nil, nil
	}
	institutions, err := h.Node.Institutions(pc.Context())
	if err != nil {
		return nil, err
	}
	canReporterAnswer := slices.ContainsFunc(institutions, func(i *apiv1.Institution) bool {
		return i.Reporter == complaint.Reporter && i.Stage == risk.StageLive.String()
	})
	for _, act := range complaints.AllowedActs(complaint, h.Node.Profile().Reporter, hub, canReporterAnswer) {
		switch act {
		case risk.Concede:
			answers = append(answers, web.Option{
				Value: act.String(),
				Text:  pc.Translate("Accept the complaint and lift the listing"),
			})
		case risk.ConfirmListing:
			for _, basis := range basisLabels {
				answers = append(answers, web.Option{
					Value: act.String() + " " + basis.Name,
					Text:  pc.Translate("Uphold the listing: %s", pc.Translate(basis.Label)),
				})
			}
		case risk.AskPapers:
			answers = append(answers, web.Option{Value: act.String(), Text: pc.Translate("Request documents")})
		case risk.SendPapers:
			answers = append(answers, web.Option{
				Value: act.String(),
				Text:  pc.Translate("Confirm receipt of the documents"),
			})
		case risk.Cancel:
			answers = append(answers, web.Option{
				Value: act.String(),
				Text:  pc.Translate("Withdraw the complaint at the person's request"),
			})
		case risk.Uphold:
			answers = append(answers, web.Option{Value: act.String(), Text: pc.Translate("Uphold the listing")})
		case risk.Amend: // one option for each possible cap on the listing's advice
			for strictest := risk.HoldFunds; strictest >= risk.Allow; strictest-- {
				answers = append(answers, web.Option{
					Value: act.String() + " " + strictest.String(),
					Text:  pc.Translate("Uphold the listing, but cap its advice at “%s”", pc.TermLabel(strictest.String())),
				})
			}
			answers = append(answers, web.Option{
				Value: act.String(),
				Text:  pc.Translate("Mark the person as a victim: the listing stops no payments"),
			})
		case risk.Overturn:
			answers = append(answers, web.Option{Value: act.String(), Text: pc.Translate("Lift the listing")})
		}
	}
	return append(answers, h.answersNeedingReceipt(pc, complaint, hub)...), nil
}

// NeedsReceipt reports whether the form must ask for the complainant's receipt, a secret code
// issued with the complaint. The hub requires this code whenever an institution forwards an answer
// on the complainant's behalf.
func (p *complaintView) NeedsReceipt() bool {
	return slices.ContainsFunc(p.PossibleAnswers, func(o web.Option) bool { return needsReceipt(o.Value) })
}

// parseComplaintAnswer parses an option value produced by possibleAnswers.
func parseComplaintAnswer(text string) (answer risk.ComplaintAnswer, err error) {
	name, detail, _ := strings.Cut(text, " ")
	if name == "" {
		return answer, web.Errorf("act: required; select a response")
	}
	if answer.Act, err = risk.ParseComplaintAct(name); err == nil && answer.Act == risk.ConfirmListing {
		answer.Basis, err = risk.ParseBasis(detail)
	} else if err == nil && answer.Act == risk.Amend && detail != "" {
		answer.AtMost, err = risk.ParseAdvice(detail)
	}
	return answer, err
}

// describeEffects describes what an answer would do to the listing, for the confirmation page.
func describeEffects(l web.Locale, complaint *apiv1.Complaint, answer risk.ComplaintAnswer) []string {
	switch answer.Act {
	case risk.Concede:
		return append(describeLiftEffects(l, complaint), penaltyText(l, complaint, risk.Concede))
	case risk.ConfirmListing:
		return []string{
			l.Translate("The listing is unchanged. The hub will read your statement and decide within 14 days."),
			l.Translate("If the hub lifts the listing: %s", penaltyText(l, complaint, risk.Overturn)),
		}
	case risk.AskPapers:
		return []string{l.Translate("The listing is unchanged. Your deadline is paused until the documents arrive, for up to 7 days. You can request documents only once.")}
	case risk.SendPapers:
		return []string{l.Translate("The listing is unchanged. The reporter's deadline resumes.")}
	case risk.Cancel:
		return []string{l.Translate("The listing is unchanged, and the complaint is closed without a decision. A new complaint about the listing can be filed after 90 days, or once its reporter reports something new.")}
	case risk.Uphold:
		return []string{l.Translate("The listing is unchanged, and the complaint is closed. A new complaint can be filed after 90 days, or once the reporter reports something new.")}
	case risk.Amend:
		if answer.AtMost == 0 {
			return []string{
				l.Translate("The listing remains and marks its subject as a victim, so no institution stops a payment because of it."),
				penaltyText(l, complaint, risk.Amend),
			}
		}
		return []string{
			l.Translate("The listing remains. Its strictest advice becomes: %s.", l.TermLabel(answer.AtMost.String())),
			penaltyText(l, complaint, risk.Amend),
		}
	case risk.Overturn:
		return append(describeLiftEffects(l, complaint), penaltyText(l, complaint, risk.Overturn))
	}
	return nil
}

// penaltyText gives each case, because a node does not tell how many complaints a reporter has lost.
func penaltyText(l web.Locale, complaint *apiv1.Complaint, act risk.ComplaintAct) string {
	ground, _ := risk.ParseGround(complaint.Ground)
	usual, first, firstTwo := risk.ComplaintErrors(act, ground, complaint.Late)
	if firstTwo == 0 {
		return l.Translate("Errors counted against the reporter: %d.", usual)
	}
	return l.Translate("Errors counted against the reporter: %d for its first lost complaint in a year. The second brings the total to at least %d, and each later one counts %d.", first, firstTwo, usual)
}

func describeLiftEffects(l web.Locale, complaint *apiv1.Complaint) []string {
	texts := []string{l.Translate("Listing %s is lifted immediately at all institutions. This cannot be undone.", complaint.Listing)}
	if complaint.Ground == risk.NotMe.String() {
		return append(texts, l.Translate("If the listing belongs to a case with several identifiers, the other identifiers stay listed."))
	}
	return append(texts, l.Translate("If the listing belongs to a case with several identifiers, all of their listings are lifted."))
}

// errListingFound stops the search early. It does not indicate a failure.
var errListingFound = errors.New("listing found")

// searchListing starts a background search for a complaint's listing. The complaint stores only the
// listing's id, and nodes have no index by id. The search therefore scans all of the reporter's
// listings, which can take a while.
func (h *Handlers) searchListing(pc *web.Page) error {
	complaint, err := h.findComplaint(pc, pc.PathValue("id"))
	if err != nil {
		return err
	}
	lang := pc.Locale
	number := h.Tasks.Start(func(ctx context.Context, t *web.Task) (any, error) {
		var foundURL string
		var readCount uint64
		_, err := h.Node.Find(ctx, &apiv1.FindListingsRequest{
			Reporter: complaint.Reporter,
			Ended:    true,
		}, func(response *apiv1.FindListingsResponse) error {
			readCount += uint64(response.Read)
			t.SetProgress(web.Progress{Text: lang.Translate("Searching listings."), Done: readCount})
			for _, listing := range response.Listings {
				if listing.Id == complaint.Listing {
					foundURL = listings.ListingURL(listing)
					return errListingFound
				}
			}
			return nil
		})
		if foundURL != "" {
			return foundURL, nil
		}
		if err == nil {
			err = web.Errorf("listing: no listing has this id")
		}
		return "", err
	})
	return pc.Redirect("complaints/listing/" + strconv.Itoa(number))
}

// listingSearchPage shows the progress of the search, and opens the listing once it is found.
func (h *Handlers) listingSearchPage(pc *web.Page) error {
	number, err := strconv.Atoi(pc.PathValue("task"))
	if err != nil {
		return web.ErrPageNotFound
	}
	t := h.Tasks.Get(number)
	if t == nil {
		return web.ErrPageNotFound
	}
	if !t.HasEnded() {
		return pc.ShowProgress(pc.Translate("Listing search"), t)
	}
	foundURL, ok := t.Result.(string)
	switch {
	case !ok: // the number belongs to a different kind of task
		return web.ErrPageNotFound
	case t.Err != nil:
		return t.Err
	}
	return pc.Redirect(foundURL)
}
