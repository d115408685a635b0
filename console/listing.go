package console

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/risk"
)

// listingView is the detail page of one listing. A listing puts one subject, such as a merchant, on
// one of the shared lists.
type listingView struct {
	listingRow
	StateReason  string  // reason for the last change of state
	ReportTexts  []field // text fields of the report, such as its note
	IsCurrent    bool
	ActionsTaken []string // actions that institutions took because of the listing
	Appeals      []appealView
	Confirmation string // shown after a withdrawal
	UndoCommand  string // shell command that undoes the withdrawal
	ExtendURL    string
	SubjectURL   string
	LedgerEntry  string // ledger entry number, if the user may read the ledger
	ObjectionURL string // empty if no objection is possible
}

// listingFromURL returns the listing identified by the request URL.
func (c *Console) listingFromURL(pc *pageContext) (*apiv1.Listing, error) {
	s, err := parseSubject(pc.URL.Query().Get("subject"))
	if err != nil || s == nil {
		return nil, errInvalidSubject
	}
	listings, err := c.node.ListingsOf(pc.Context(), s.Kind, s.Tokens)
	if err != nil {
		return nil, err
	}
	index := slices.IndexFunc(listings, func(l *apiv1.Listing) bool { return l.Id == pc.PathValue("id") })
	if index < 0 {
		return nil, newPageError("listing: this listing no longer exists; listings are deleted half a year after they end")
	}
	return listings[index], nil
}

func (c *Console) listingPage(pc *pageContext) error {
	if !pc.URL.Query().Has("subject") {
		return c.redirectToListing(pc)
	}
	listing, err := c.listingFromURL(pc)
	if err != nil {
		return err
	}
	reporterNames, err := c.loadNames(pc)
	if err != nil {
		return err
	}
	subjectQuery := url.Values{"subject": {pc.URL.Query().Get("subject")}}
	page := &listingView{listingRow: c.newListingRow(pc, listing, reporterNames), StateReason: listing.Why, IsCurrent: slices.Contains(currentListingStates, listing.State),
		ExtendURL: pageURL("listings/"+listing.Id+"/extend", subjectQuery), SubjectURL: pageURL("about", subjectQuery),
		ObjectionURL: c.objectionLink([]*apiv1.Listing{listing})}
	if _, tab := c.findMenuEntry("ledger"); tab != "" {
		page.LedgerEntry, _, _ = strings.Cut(listing.Id, ".")
	}
	for _, f := range []field{{Label: "Note", Value: pc.listingNote(listing)}, {Label: "Number of the case", Value: listing.Reference}, {Label: "Category", Value: listing.Category},
		{Label: "Legal basis", Value: listing.LegalBasis}, {Label: "Other identifiers of the same case", Value: pc.otherIdentifiers(listing)}} {
		if f.Value != "" {
			page.ReportTexts = append(page.ReportTexts, f)
		}
	}
	if leaf, err := strconv.ParseUint(pc.URL.Query().Get("lifted"), 10, 64); err == nil {
		page.Confirmation = c.withdrawalMessage(pc, listing)
		if listing.State == risk.Withdrawn.String() && c.canUndo(pc) {
			page.UndoCommand = client.UndoCommand(leaf, leaf+1)
		}
	}
	for _, t := range listing.Taken {
		page.ActionsTaken = append(page.ActionsTaken, pc.translate("%s: %d institutions", pc.termLabel(t.Action), t.Institutions))
	}
	if appeal := apiv1.ExitOf(listing.Exit); appeal != nil { // Exit holds the appeal instructions
		page.Appeals = []appealView{{Listings: []string{listing.Id}, EN: *appeal, ZH: client.ExitInChinese(*appeal)}}
	}
	return pc.render(http.StatusOK, "listing.html", "Listing", pageURL("listings/"+listing.Id, subjectQuery), page)
}

// redirectToListing handles a URL that has only the listing's id. It looks up the subject in the
// ledger and redirects to the full URL.
func (c *Console) redirectToListing(pc *pageContext) error {
	id := pc.PathValue("id")
	if _, err := risk.ParseItemID(id); err != nil {
		return newPageError("listing: must be a number like 131.0")
	}
	listing, err := c.listingByID(pc.Context(), id)
	if err != nil {
		return err
	}
	if listing == nil {
		reason := cmp.Or(c.missingListingReason(pc, id), "the listing no longer exists")
		return newPageError("listing: not found: %s", reason)
	}
	return pc.redirect(listingURL(listing))
}

// withdrawalMessage returns the confirmation shown after the user withdraws a listing.
func (c *Console) withdrawalMessage(pc *pageContext, listing *apiv1.Listing) string {
	switch listing.State {
	case risk.Withdrawn.String():
		return pc.translate("Taken back: the listing is no longer in force at any institution.")
	case risk.LiftedError.String():
		text := pc.translate("Taken back as an error: the listing is no longer in force at any institution.")
		if weight, _ := c.ownReportWeight(pc); weight != "" {
			text += pc.translate(" The weight of your reports is now %s.", weight)
		}
		return text
	}
	return ""
}

// ownReportWeight returns the weight that the network gives to this institution's reports, such as
// "83.3%". It also returns what the weight would be after one more false report. Unknown values are
// empty.
func (c *Console) ownReportWeight(pc *pageContext) (current, afterFalseReport string) {
	institutions, err := c.node.Institutions(pc.Context())
	ownReporter := c.node.Profile().Reporter
	index := slices.IndexFunc(institutions, func(i *apiv1.Institution) bool { return i.Reporter == ownReporter })
	if err != nil || index < 0 || institutions[index].Precision == 0 {
		return "", ""
	}
	percent := func(perMille uint32) string { return strconv.FormatFloat(float64(perMille)/10, 'f', -1, 64) + "%" }
	current = percent(institutions[index].Precision)
	policy, err := c.node.Policy(pc.Context())
	if err != nil || policy.Trust == 0 {
		return current, ""
	}
	precision := func(confirmedReports, falseReports uint64) uint32 {
		return uint32(policy.Precision(risk.Reputation{Reported: confirmedReports + falseReports, Errors: falseReports}))
	}
	confirmedReports, falseReports := institutions[index].Good, institutions[index].Errors
	if precision(confirmedReports, falseReports) != institutions[index].Precision { // older nodes omit the count of confirmed reports
		return current, ""
	}
	return current, percent(precision(confirmedReports-min(confirmedReports, 1), falseReports+1))
}

// otherIdentifiers lists the kinds of the other identifiers that were reported together with this
// listing.
func (l locale) otherIdentifiers(listing *apiv1.Listing) string {
	var kinds []string
	for _, identifier := range listing.Identifiers {
		if identifier.Listing != listing.Id {
			kinds = append(kinds, l.subjectLabel("", identifier.Kind))
		}
	}
	return strings.Join(kinds, ", ")
}

// confirmView is a page that explains an action and asks for confirmation.
type confirmView struct {
	Title         string
	Texts         []string
	Fields        []field
	PostURL       string
	ButtonText    string
	ReasonButtons []option // if set, they replace the single button
	BackURL       string
	Error         *errorView
}

func (pc *pageContext) showConfirm(page *confirmView, err error) error {
	status := http.StatusOK
	if err != nil {
		status = httpStatus(err)
		for i := range page.Fields {
			page.Fields[i].Value = cmp.Or(pc.PostForm.Get(page.Fields[i].Name), page.Fields[i].Value)
		}
	}
	page.PostURL = pageURL(strings.TrimPrefix(pc.URL.Path, "/"), pc.URL.Query())
	page.Error = pc.explainError(err)
	return pc.render(status, "confirm.html", page.Title, "", page)
}

func (c *Console) extendPage(pc *pageContext) error { return c.showExtend(pc, nil) }

func (c *Console) showExtend(pc *pageContext, formErr error) error {
	listing, err := c.listingFromURL(pc)
	if err != nil {
		return err
	}
	until := time.UnixMilli(max(listing.ExpiresAtMs, wallclock.Now().UnixMilli())).Add(defaultListingPeriod)
	return pc.showConfirm(&confirmView{Title: "Extend a listing", Texts: []string{
		pc.translate("%s, listing %s: %s.", pc.subjectLabel("", listing.Kind), listing.Id, pc.riskTypeName(listing.Code)),
		pc.translate("The listing ends on %s. If you extend it, it stays in force at all institutions until the day that you choose. Its content does not change.", formatTime(listing.ExpiresAtMs)),
	}, Fields: []field{{Name: "until", Label: "Listed until the end of", Type: "date", Value: until.Format(time.DateOnly)}},
		ButtonText: pc.translate("Extend it"), BackURL: c.newListingRow(pc, listing, nil).URL}, formErr)
}

func (c *Console) extendListing(pc *pageContext) error {
	if err := pc.ParseForm(); err != nil {
		return errUnreadableForm
	}
	err := c.actOnListing(pc, func(ctx context.Context, sender client.Sender, listing *apiv1.Listing, _ risk.ListingID) error {
		until, err := endOfDay(pc.PostForm.Get("until"))
		if err == nil {
			_, err = client.Extend(ctx, sender, listing, until)
		}
		return err
	})
	if err != nil {
		return c.showExtend(pc, err)
	}
	return pc.redirect(pageURL("listings/"+pc.PathValue("id"), pc.URL.Query()))
}

// endOfDay parses a date from a form and returns the last millisecond of that day.
func endOfDay(text string) (time.Time, error) {
	day, err := time.ParseInLocation(time.DateOnly, text, time.Local)
	if err != nil {
		return day, newPageError("until: invalid date; use the format 2026-12-31")
	}
	return day.AddDate(0, 0, 1).Add(-time.Millisecond), nil
}

// withdrawPage asks the user to confirm the withdrawal of a listing. The API calls this "lifting"
// the listing, and the page calls it "taking it back".
func (c *Console) withdrawPage(pc *pageContext) error { return c.showWithdraw(pc, nil) }

func (c *Console) showWithdraw(pc *pageContext, formErr error) error {
	listing, err := c.listingFromURL(pc)
	if err != nil {
		return err
	}
	row := c.newListingRow(pc, listing, nil)
	texts := []string{pc.translate("%s, listing %s: %s.", strings.TrimSpace(row.Kind+" "+row.Identifier), listing.Id, row.RiskType)}
	if c.canUndo(pc) {
		texts = append(texts, pc.translate("If you take the listing back, it ends at all institutions. If you choose “the case is over”, you can restore the listing within 7 days; the next page says how. If you choose “it was a mistake”, you cannot restore it."))
	} else {
		texts = append(texts, pc.translate("If you take the listing back, it ends at all institutions. That cannot be undone, but the subject can be reported again."))
	}
	weightText := pc.translate("the weight of your reports falls")
	if currentWeight, reducedWeight := c.ownReportWeight(pc); reducedWeight != "" {
		weightText = pc.translate("the weight of your reports falls from %s to about %s", currentWeight, reducedWeight)
	} else if currentWeight != "" {
		weightText = pc.translate("the weight of your reports falls (currently %s)", currentWeight)
	}
	texts = append(texts, pc.translate("If you choose “it was a mistake”, later imports cannot relist the subject without new evidence. In addition, %s.", weightText),
		pc.translate("If you choose “the case is over” and later import a file that still names the subject, the subject is listed again."))
	if otherIdentifiers := pc.otherIdentifiers(listing); otherIdentifiers != "" {
		texts = append(texts, pc.translate("The listings of the other identifiers of the case end too: %s.", otherIdentifiers))
	}
	return pc.showConfirm(&confirmView{Title: "Take back a listing", Texts: texts, Fields: []field{{Name: "note", Label: "Note; personal numbers are masked"}},
		ReasonButtons: []option{{"error", pc.translate("Take it back: it was a mistake")}, {"withdrawn", pc.translate("Take it back: the case is over")}}, BackURL: row.URL}, formErr)
}

// canUndo reports whether the network's protocol supports undoing a withdrawal.
func (c *Console) canUndo(pc *pageContext) bool {
	network, err := c.node.Network(pc.Context())
	return err == nil && network.Protocol >= client.UndoProtocol
}

func (c *Console) withdrawListing(pc *pageContext) error {
	if err := pc.ParseForm(); err != nil {
		return errUnreadableForm
	}
	pageQuery := pc.URL.Query()
	err := c.actOnListing(pc, func(ctx context.Context, sender client.Sender, _ *apiv1.Listing, id risk.ListingID) error {
		reason, err := risk.ParseLiftReason(pc.PostForm.Get("reason"))
		if err != nil {
			return err
		}
		receipt, err := client.Lift(ctx, sender, reason, pc.PostForm.Get("note"), id)
		pageQuery.Set("lifted", strconv.FormatUint(receipt.GetLeaf(), 10))
		return err
	})
	if err != nil {
		return c.showWithdraw(pc, err)
	}
	return pc.redirect(pageURL("listings/"+pc.PathValue("id"), pageQuery))
}

// actOnListing calls action with the listing identified by the request URL and a sender that signs
// with the user's profile.
func (c *Console) actOnListing(pc *pageContext, action func(context.Context, client.Sender, *apiv1.Listing, risk.ListingID) error) error {
	listing, err := c.listingFromURL(pc)
	if err != nil {
		return err
	}
	id, err := risk.ParseItemID(listing.Id)
	if err != nil {
		return err
	}
	author, err := pc.author()
	if err != nil {
		return err
	}
	return action(pc.Context(), author, listing, id)
}
