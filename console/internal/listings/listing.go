package listings

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	apilisting "github.com/risknet/risknet/api/listing"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console/internal/payments"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/jobs/audit"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk"
)

// listingView is the detail page of one listing. A listing puts one subject, such as a merchant, on
// one of the shared lists.
type listingView struct {
	ListingRow
	Now          AdviceNow
	StateReason  string      // reason for the last change of state
	ReportTexts  []web.Field // text fields of the report, such as its note
	IsCurrent    bool
	ActionsTaken []string // actions that institutions took because of the listing
	Appeals      []payments.AppealView
	Confirmation string // shown after a withdrawal
	UndoURL      string // of the page that undoes the withdrawal or the edit
	ExtendURL    string
	EditURL      string
	SubjectURL   string
	LedgerEntry  string // ledger entry number, if the user may read the ledger
	ObjectionURL string // empty if no objection is possible
}

// listingFromURL returns the listing identified by the request URL.
func (h *Handlers) listingFromURL(pc *web.Page) (*apiv1.Listing, error) {
	s, err := web.ParseSubject(pc.URL.Query().Get("subject"))
	if err != nil || s == nil {
		return nil, web.ErrInvalidSubject
	}
	listings, err := h.Node.ListingsOf(pc.Context(), s.Kind, s.Tokens)
	if err != nil {
		return nil, err
	}
	index := slices.IndexFunc(listings, func(l *apiv1.Listing) bool { return l.Id == pc.PathValue("id") })
	if index < 0 {
		return nil, web.Errorf("listing: this listing no longer exists; listings are deleted six months after they end")
	}
	return listings[index], nil
}

func (h *Handlers) listingPage(pc *web.Page) error {
	if !pc.URL.Query().Has("subject") {
		return h.redirectToListing(pc)
	}
	listing, err := h.listingFromURL(pc)
	if err != nil {
		return err
	}
	reporterNames, err := h.LoadNames(pc)
	if err != nil {
		return err
	}
	subjectQuery := url.Values{"subject": {pc.URL.Query().Get("subject")}}
	subject, _ := web.ParseSubject(subjectQuery.Get("subject")) // listingFromURL has read it
	all, err := h.Node.ListingsOf(pc.Context(), subject.Kind, subject.Tokens)
	if err != nil {
		return err
	}
	page := &listingView{
		Now:          h.ReadAdviceNow(pc, subject, all),
		ListingRow:   h.NewListingRow(pc, listing, reporterNames),
		StateReason:  listing.Why,
		IsCurrent:    slices.Contains(web.CurrentListingStates, listing.State),
		ExtendURL:    web.URL("listings/"+listing.Id+"/extend", subjectQuery),
		EditURL:      web.URL("listings/"+listing.Id+"/edit", subjectQuery),
		SubjectURL:   web.URL("about", subjectQuery),
		ObjectionURL: h.ObjectionLink([]*apiv1.Listing{listing}),
	}
	if id, err := risk.ParseItemID(listing.Id); err == nil && page.IsOwn {
		pc.ShowReporterOf(id.Leaf, listingSubject(listing))
	}
	if _, tab := h.FindMenuEntry("ledger"); tab != "" {
		page.LedgerEntry, _, _ = strings.Cut(listing.Id, ".")
	}
	for _, f := range []web.Field{
		{Label: "Note", Value: listingNote(pc.Locale, listing)},
		{Label: "Case number", Value: listing.Reference},
		{Label: "Category", Value: listing.Category},
		{Label: "Legal basis", Value: listing.LegalBasis},
		{Label: "Other identifiers in this case", Value: OtherIdentifiers(pc.Locale, listing)},
	} {
		if f.Value != "" {
			page.ReportTexts = append(page.ReportTexts, f)
		}
	}
	if leaf, err := strconv.ParseUint(pc.URL.Query().Get("lifted"), 10, 64); err == nil {
		page.Confirmation = h.withdrawalMessage(pc, listing)
		if listing.State == risk.Withdrawn.String() && pc.URL.Query().Has("undo") {
			page.UndoURL = web.UndoURL(leaf, leaf+1, "")
		}
	}
	if from, to, err := usecase.ParseUndoRange(pc.URL.Query().Get("edited")); err == nil {
		page.UndoURL = web.UndoURL(from, to, "")
	}
	for _, t := range listing.Taken {
		page.ActionsTaken = append(page.ActionsTaken, pc.Translate("%s: %d institutions", pc.TermLabel(t.Action), t.Institutions))
	}
	if appeal := apiv1.ExitOf(listing.Exit); appeal != nil { // Exit holds the appeal instructions
		page.Appeals = []payments.AppealView{{
			Listings: []string{listing.Id},
			EN:       apilisting.AppealInEnglish(*appeal),
			ZH:       client.ExitInChinese(*appeal),
		}}
	}
	return pc.Render(http.StatusOK, "listing.html", "Listing", web.URL("listings/"+listing.Id, subjectQuery), page)
}

// redirectToListing handles a URL that has only the listing's id. It looks up the subject in the
// ledger and redirects to the full URL.
func (h *Handlers) redirectToListing(pc *web.Page) error {
	id := pc.PathValue("id")
	if _, err := risk.ParseItemID(id); err != nil {
		return web.Errorf("listing: must be a number like 131.0")
	}
	listing, err := h.ListingByID(pc.Context(), id)
	if err != nil {
		return err
	}
	if listing == nil {
		reason := cmp.Or(h.MissingListingReason(pc, id), "the listing no longer exists")
		return web.Errorf("listing: not found: %s", reason)
	}
	return pc.Redirect(ListingURL(listing))
}

// withdrawalMessage returns the confirmation shown after the user withdraws a listing.
func (h *Handlers) withdrawalMessage(pc *web.Page, listing *apiv1.Listing) string {
	switch listing.State {
	case risk.Withdrawn.String():
		return pc.Translate("Lifted: the listing is no longer in force at any institution.")
	case risk.LiftedError.String():
		if weight, _ := usecase.ReportWeights(pc.Context(), h.Node, 0); weight != "" {
			return pc.Translate("Lifted as an error: the listing is no longer in force at any institution. The weight of your reports is now %s.", weight)
		}
		return pc.Translate("Lifted as an error: the listing is no longer in force at any institution.")
	}
	return ""
}

// OtherIdentifiers lists the kinds of the other identifiers that were reported together with this
// listing.
func OtherIdentifiers(l web.Locale, listing *apiv1.Listing) string {
	var kinds []string
	for _, identifier := range listing.Identifiers {
		if identifier.Listing != listing.Id {
			kinds = append(kinds, l.SubjectLabel("", identifier.Kind))
		}
	}
	return strings.Join(kinds, ", ")
}

func (h *Handlers) extendPage(pc *web.Page) error { return h.showExtend(pc, nil) }

func (h *Handlers) showExtend(pc *web.Page, formErr error) error {
	listing, err := h.listingFromURL(pc)
	if err != nil {
		return err
	}
	pc.StartEdit(client.ListingFields(listing))
	until := time.UnixMilli(max(listing.ExpiresAtMs, wallclock.Now().UnixMilli())).Add(defaultListingPeriod)
	return pc.ShowConfirm(&web.ConfirmView{Title: "Extend a listing", Texts: []string{
		pc.Translate("%s, listing %s: %s.", pc.SubjectLabel("", listing.Kind), listing.Id, pc.RiskTypeName(listing.Code)),
		pc.Translate("The listing expires on %s. If you extend it, it stays in force at all institutions until the date you choose. Its content does not change.", web.FormatTime(listing.ExpiresAtMs)),
		pc.Translate("If the listing comes from a file with an expiry date, change that row too. Otherwise the next upload shortens the listing again."),
	}, Fields: []web.Field{{
		Name:  "until",
		Label: "Last day of the listing",
		Type:  "date",
		Value: until.Format(time.DateOnly),
	}},
		ButtonText: pc.Translate("Confirm extension"), BackURL: h.NewListingRow(pc, listing, nil).URL}, formErr)
}

// withdrawPage asks the user to confirm the withdrawal of a listing. The API calls this "lifting"
// the listing, and the page calls it "taking it back".
func (h *Handlers) withdrawPage(pc *web.Page) error { return h.showWithdraw(pc, nil) }

func (h *Handlers) showWithdraw(pc *web.Page, formErr error) error {
	listing, err := h.listingFromURL(pc)
	if err != nil {
		return err
	}
	withdrawal, err := usecase.Lift{Listing: listing, Reason: risk.LiftWithdrawn}.Plan(pc.Context(), h.Node)
	if err != nil {
		return err
	}
	mistake, err := usecase.Lift{Listing: listing, Reason: risk.LiftWrongReport}.Plan(pc.Context(), h.Node)
	if err != nil {
		return err
	}
	row := h.NewListingRow(pc, listing, nil)
	texts := []string{pc.Translate("%s, listing %s: %s.", strings.TrimSpace(row.Kind+" "+
		row.Identifier), listing.Id, row.RiskType)}
	if withdrawal.CanUndo {
		texts = append(texts, pc.Translate("Lifting the listing ends it at all institutions. If you choose “case closed”, you can restore the listing within 7 days; the next page explains how. If you choose “reported in error”, you cannot restore it."))
	} else {
		texts = append(texts, pc.Translate("Lifting the listing ends it at all institutions. This cannot be undone, but the subject can be reported again."))
	}
	texts = append(texts, pc.WarningLines(mistake.Warnings)...)
	for _, warning := range withdrawal.Warnings {
		if warning.Kind == usecase.SilencesListings { // the other warnings are the same for both reasons
			texts = append(texts, pc.WarningLines(usecase.Warnings{warning})...)
		}
	}
	texts = append(texts, pc.Translate("If you choose “reported in error”, later imports cannot relist the subject without new evidence."),
		pc.Translate("If you choose “case closed” and later import a file that still contains the subject, the subject is listed again."))
	return pc.ShowConfirm(&web.ConfirmView{
		Title:         "Lift a listing",
		Texts:         texts,
		Fields:        []web.Field{{Name: "note", Label: "Note (personal numbers are masked)"}},
		ReasonButtons: liftReasons(pc.Locale),
		BackURL:       row.URL,
	}, formErr)
}

func liftReasons(l web.Locale) (options []web.Option) {
	for _, reason := range []risk.LiftReason{risk.LiftWrongReport, risk.LiftWithdrawn} {
		options = append(options, web.Option{Value: reason.String(), Text: liftReasonText(l, reason)})
	}
	return options
}

func liftReasonText(l web.Locale, reason risk.LiftReason) string {
	if reason == risk.LiftWrongReport {
		return l.Translate("Lift: reported in error")
	}
	return l.Translate("Lift: case closed")
}

// readLift plans the lift that the form asks for.
func (h *Handlers) readLift(pc *web.Page) (*usecase.LiftPlan, error) {
	listing, err := h.listingFromURL(pc)
	if err != nil {
		return nil, err
	}
	request := usecase.Lift{Listing: listing, Note: pc.PostForm.Get("note")}
	request.Identifier = h.Identifiers.Lookup(&apiv1.Subject{Kind: listing.Kind, Tokens: []*apiv1.AskedToken{{Epoch: listing.Epoch, Token: listing.Token}}})
	request.Reason, _ = risk.ParseLiftReason(pc.PostForm.Get("reason")) // the plan refuses a missing one
	return request.Plan(pc.Context(), h.Node)
}

func (h *Handlers) withdrawListing(pc *web.Page) error {
	lift, err := h.readLift(pc)
	if err != nil {
		return err
	}
	author, err := pc.Author()
	if err != nil {
		return err
	}
	result, err := lift.Apply(pc.Context(), author, nil)
	if err != nil {
		return err
	}
	query := pc.URL.Query()
	query.Set("lifted", strconv.FormatUint(result.FirstLeaf, 10))
	if lift.CanUndo {
		query.Set("undo", "yes")
	}
	return pc.Redirect(web.URL("listings/"+pc.PathValue("id"), query))
}

// ObjectionLink returns the URL of the form for objecting to the listings. It skips a listing if
// it has ended, if it already has a complaint, or if the law forbids disclosing it to the subject.
// The result is "" if no listings remain or if the user is an auditor.
func (h *Handlers) ObjectionLink(listings []*apiv1.Listing) string {
	query := url.Values{}
	for _, l := range listings {
		if !ListingHasEnded(l) && l.Complaint == "" && !risk.IsSecretRisk(l.Code) {
			query.Add("listing", l.Id)
		}
	}
	if len(query) == 0 || h.Role == web.RoleAuditor {
		return ""
	}
	return web.URL("complaints/new", query)
}

// ListingByID returns the listing with the given id, or nil if there is none.
func (h *Handlers) ListingByID(ctx context.Context, text string) (*apiv1.Listing, error) {
	id, err := risk.ParseItemID(text)
	if err != nil {
		return nil, err
	}
	log, err := h.OpenLedgerReader()
	if err != nil {
		return nil, err
	}
	defer log.Close()
	return audit.FindListing(ctx, log, h.Node, id)
}

// MissingListingReason explains why there is no listing with the given id. It returns "" if the
// ledger cannot be read.
func (h *Handlers) MissingListingReason(pc *web.Page, text string) string {
	id, err := risk.ParseItemID(text)
	if err != nil {
		return ""
	}
	log, err := h.OpenLedgerReader()
	if err != nil {
		return ""
	}
	defer log.Close()
	checkpoint, err := log.Checkpoint(pc.Context())
	if err != nil || checkpoint.Size == 0 {
		return ""
	}
	if id.Leaf >= checkpoint.Size {
		return LastEntryText(pc.Locale, checkpoint.Size)
	}
	bodies, err := log.Bodies(pc.Context(), id.Leaf)
	switch {
	case err != nil:
		return ""
	case int(id.Item) < len(bodies) && bodies[id.Item].Erased():
		return pc.Translate("This listing's content has been deleted, because the listing was withdrawn or ended at least six months ago. Search for its subject to see the remaining information. If this number belongs to a renewal, search for the original listing's number instead.")
	}
	return pc.Translate("Ledger entry %d has no listing with this number.", id.Leaf)
}

func LastEntryText(l web.Locale, size uint64) string {
	return l.Translate("The latest ledger entry is %d.", size-1)
}
