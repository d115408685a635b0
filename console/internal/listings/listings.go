package listings

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/jobs/ledgertext"
	"github.com/risknet/risknet/risk"
)

const (
	// endingSoonPeriod is how close to its expiry a listing must be to count as ending soon.
	endingSoonPeriod = 7 * 24 * time.Hour
)

// listingsView is the page that shows the listings reported by one institution.
type listingsView struct {
	web.Table[ListingRow]
	Views          []web.ViewLink
	Filter         []web.Field
	View           string
	Subject        web.SubjectRow // the identifier in the search form
	SubjectOptions web.SubjectOptions
	SearchedKind   string   // identifier kind, when searching by identifier
	SearchLimits   []string // how far back a search by identifier reaches
	Error          *web.ErrorView
	ScannedCount   int    // records scanned so far, if the scan is incomplete
	CurrentCount   string // such as "All current listings: 12"; shown if no listing ends soon
	AllURL         string // URL of the view of all current listings
	FullSearchURL  string // URL of the full background search
	IsHub          bool   // the listings are the hub's own, and there are members
	OtherName      string // name of the other institution whose listings are shown, if any
	OtherID        string // that institution's reporter id

	IsNewestFirst bool   // sorted by report time rather than storage order
	OlderURL      string // URL of the next page when IsNewestFirst is set
}

type ListingRow struct {
	Subject       web.SubjectLink
	Root          string // for the template "listingrows"
	ShowsReporter bool
	PurposeNote   string // set if the listing concerns only onboarding

	StateText                                                     string
	StartsLater                                                   bool
	Identifier                                                    string // the raw identifier, if still in memory
	Case                                                          string // the reporter's case number and note
	LiftURL                                                       string // URL to withdraw the listing; empty if not allowed
	ID, Kind, RiskType, Level, List, Advice, State, Reporter, URL string
	ReportedMS, ExpiresMS                                         int64
	IsOwn                                                         bool
}

func (h *Handlers) NewListingRow(pc *web.Page, listing *apiv1.Listing, reporterNames web.NamesByReporter) ListingRow {
	row := ListingRow{
		Identifier:  h.Identifiers.Label(&apiv1.Subject{Tokens: []*apiv1.AskedToken{{Token: listing.Token}}}),
		Root:        pc.Root(),
		Subject:     pc.LinkSubject(listing.Kind, &apiv1.AskedToken{Epoch: listing.Epoch, Token: listing.Token}),
		ID:          listing.Id,
		Kind:        pc.SubjectLabel("", listing.Kind),
		RiskType:    cmp.Or(pc.RiskTypeName(listing.Code), strconv.Itoa(int(listing.Code))),
		Level:       strconv.Itoa(int(listing.Level)),
		List:        listing.List,
		Advice:      listing.Advice,
		State:       listing.State,
		StateText:   pc.ListingStateText(listing),
		StartsLater: web.StartsLater(listing),
		Reporter:    reporterNames.DisplayName(listing.Reporter),
		ReportedMS:  listing.ReportedAtMs,
		ExpiresMS:   listing.ExpiresAtMs,
		IsOwn:       listing.Reporter == h.Node.Profile().Reporter,
		URL:         ListingURL(listing),
		Case:        pc.JoinWords(listing.Reference, listingNote(pc.Locale, listing)),
	}
	if risk.IsOnboardingOnly(listing.Purposes) {
		row.PurposeNote = web.Capitalize(pc.Format(risk.OnboardingNote(listing.Kind)))
	}
	if ListingHasEnded(listing) {
		row.ExpiresMS = cmp.Or(listing.EndedAtMs, listing.ExpiresAtMs)
	}
	if row.IsOwn && !ListingHasEnded(listing) {
		row.LiftURL = web.URL("listings/"+listing.Id+"/lift", url.Values{"subject": {listingSubject(listing)}})
	}
	return row
}

// listingNote returns a listing's note, in the page's language if available.
func listingNote(l web.Locale, listing *apiv1.Listing) string {
	return cmp.Or(l.Localize(listing.Note, listing.NoteZh), listing.Note, listing.NoteZh)
}

// ListingURL returns the URL of a listing's page.
func ListingURL(l *apiv1.Listing) string {
	return web.URL("listings/"+l.Id, url.Values{"subject": {listingSubject(l)}})
}

// listingSubject encodes a listing's subject for use in a URL.
func listingSubject(l *apiv1.Listing) string {
	return web.EncodeSubject(&apiv1.Subject{Kind: l.Kind, Tokens: []*apiv1.AskedToken{{Epoch: l.Epoch, Token: l.Token}}})
}

func listingViews(pc *web.Page, current string) (links []web.ViewLink) {
	for _, view := range []struct{ name, title string }{
		{uploadsView, pc.Translate("By upload")},
		{"ending", pc.Translate("Expiring within 7 days")},
		{"newest", pc.Translate("Latest reports")},
		{"review", pc.Translate("Review due")},
		{"suspended", pc.Translate("Suspended")},
		{"all", pc.Translate("All current listings")},
	} {
		query := url.Values{"view": {view.name}}
		if reporter := pc.URL.Query().Get("reporter"); reporter != "" {
			query.Set("reporter", reporter)
		}
		links = append(links, web.ViewLink{
			Title:      view.title,
			URL:        web.URL("listings", query),
			IsSelected: view.name == current,
		})
	}
	return links
}

// selectedView returns the view that a URL asks for. By default, users see which of their own listings
// end soon, but all current listings of an institution that they name.
func selectedView(query url.Values) string {
	if query.Get("reporter") != "" {
		return cmp.Or(query.Get("view"), "all")
	}
	return cmp.Or(query.Get("view"), "ending")
}

// resolveReporter returns the reporting id for text, which is such an id or an institution's name.
func (h *Handlers) resolveReporter(pc *web.Page, text string) (string, error) {
	if _, err := risk.ParseID(text); err == nil {
		return text, nil
	}
	names, err := h.LoadNames(pc)
	if err != nil {
		return "", err
	}
	var matches []string
	for reporter, name := range names {
		if name == text {
			matches = append(matches, reporter)
		}
	}
	if len(matches) != 1 {
		return "", web.Errorf("reporter: this is neither a reporter id nor the name of exactly one institution; select the institution on the Ledger page")
	}
	return matches[0], nil
}

// listingFilter parses the filter in the request URL. It returns the node request and the filled
// form.
func (h *Handlers) listingFilter(pc *web.Page) (*apiv1.FindListingsRequest, []web.Field, error) {
	query := pc.URL.Query()
	request := &apiv1.FindListingsRequest{
		Reporter: h.Node.Profile().Reporter,
		Kind:     query.Get("kind"),
		List:     query.Get("list"),
		After:    query.Get("after"),
	}
	form := []web.Field{
		{Name: "kind", Label: "Kind", Options: append([]web.Option{{}}, pc.KindOptions()[1:]...), Value: request.Kind},
		{Name: "code", Label: "Risk type", Options: append([]web.Option{{}}, pc.RiskTypeOptions()...), Value: query.Get("code")},
		{Name: "list", Label: "List", Options: append([]web.Option{{}}, listOptions(pc.Locale)...), Value: request.List},
	}
	switch selectedView(query) {
	case "ending":
		request.EndsBeforeMs = wallclock.Now().Add(endingSoonPeriod).UnixMilli()
	case "review":
		request.States = []string{risk.ReviewDue.String()}
	case "suspended":
		request.States = []string{risk.Suspended.String()}
	case "all", "newest", uploadsView:
		request.States = web.CurrentListingStates
	default:
		return request, form, web.Errorf("view: must be ending, newest, review, suspended or all")
	}
	if text := query.Get("code"); text != "" {
		code, err := strconv.ParseUint(text, 10, 16)
		if err != nil {
			return request, form, web.Errorf("code: must be the number of a risk type, such as 12")
		}
		request.Code = new(uint32(code))
	}
	if text := query.Get("reporter"); text != "" && (h.Role == web.RoleHub || h.Role == web.RoleAuditor) {
		var err error
		if request.Reporter, err = h.resolveReporter(pc, text); err != nil {
			return request, form, err
		}
	}
	if request.Reporter == "" {
		return request, form, web.Errorf("profile: your profile has no reporter id, so your institution's listings cannot be shown; use the profile of a colleague who submits reports")
	}
	return request, form, nil
}

// findListings runs a search and stops it after roughly maxTime, but never before the node's first
// response. next is the cursor for resuming the search. scanned is the number of records examined.
func (h *Handlers) findListings(
	pc *web.Page, request *apiv1.FindListingsRequest, maxTime time.Duration,
) (listings []*apiv1.Listing, next string, scanned int, err error) {
	ctx, cancel := context.WithCancelCause(pc.Context())
	defer cancel(nil)
	start := time.Now()
	_, err = h.Node.Find(ctx, request, func(page *apiv1.FindListingsResponse) error {
		listings = append(listings, page.Listings...)
		next = page.Next
		scanned += int(page.Read)
		timeLeft := maxTime - time.Since(start)
		if next != "" && timeLeft <= 0 {
			return web.ErrTimeBudgetExceeded
		}
		// If the timer cancels a later request, the search can resume from the cursor in next.
		time.AfterFunc(timeLeft, func() { cancel(web.ErrTimeBudgetExceeded) })
		return nil
	})
	if errors.Is(err, web.ErrTimeBudgetExceeded) ||
		next != "" && errors.Is(context.Cause(ctx), web.ErrTimeBudgetExceeded) {
		err = nil
	}
	sortByExpiry(listings)
	return listings, next, scanned, err
}

func sortByExpiry(listings []*apiv1.Listing) {
	slices.SortStableFunc(listings, func(a, b *apiv1.Listing) int { return cmp.Compare(a.ExpiresAtMs, b.ExpiresAtMs) })
}

func (h *Handlers) listingsPage(pc *web.Page) error {
	query := pc.URL.Query()
	if query.Get("subject") != "" {
		return h.showSubjectListings(pc)
	}
	request, form, err := h.listingFilter(pc)
	page := &listingsView{
		Filter:  form,
		View:    selectedView(query),
		Subject: web.SubjectRow{Kind: risk.KindPhone.String()},
	}
	if err == nil && (len(query) == 0 || page.View == uploadsView) {
		if isShown, err := h.showUploads(pc, request); isShown {
			return err
		}
	}
	if err == nil {
		page.OtherName = h.otherReporterName(pc, request)
		if page.OtherName != "" || page.View == "newest" {
			return h.showNewestListings(pc, request, page)
		}
		start := time.Now()
		if len(query) == 0 && h.hasFewListings(pc, request.Reporter) {
			return pc.Redirect("listings?view=newest")
		}
		request.Limit = web.RowsPerPage
		var listings []*apiv1.Listing
		var next string
		listings, next, page.ScannedCount, err = h.findListings(pc, request, web.SlowDataTimeout-time.Since(start))
		page.Table = h.withListingRows(pc, web.NewTable(pc, "listings", listings), nil)
		page.ContinueAt("after", next)
		if next == "" && err == nil && len(page.Rows) == 0 && page.View == "ending" {
			allQuery := maps.Clone(query)
			allQuery.Set("view", "all")
			page.CurrentCount = h.currentCountLabel(pc, request)
			page.AllURL = web.URL("listings", allQuery)
			if page.CurrentCount != "" && !query.Has("view") {
				return pc.Redirect(page.AllURL)
			}
		}
	}
	query.Del("after")
	page.FullSearchURL = web.URL("found", query)
	return showListings(pc, page, err)
}

// otherReporterName returns the name of the institution that request selects, or "" for the user's
// own institution.
func (h *Handlers) otherReporterName(pc *web.Page, request *apiv1.FindListingsRequest) string {
	if request.Reporter == h.Node.Profile().Reporter {
		return ""
	}
	reporterNames, err := h.LoadNames(pc)
	if err != nil { // the page is useful without the name
		return request.Reporter
	}
	return reporterNames.DisplayName(request.Reporter)
}

// currentCountLabel returns a label with the number of current listings that match request,
// ignoring the request's expiry filter. It returns "" if there are none.
func (h *Handlers) currentCountLabel(pc *web.Page, request *apiv1.FindListingsRequest) string {
	allRequest := &apiv1.FindListingsRequest{
		Reporter: request.Reporter,
		Kind:     request.Kind,
		List:     request.List,
		Code:     request.Code,
		States:   web.CurrentListingStates,
		Limit:    web.MaxCSVRows,
	}
	listings, next, _, err := h.findListings(pc, allRequest, web.SlowDataTimeout)
	if err != nil || len(listings) == 0 {
		return ""
	}
	if next != "" {
		return pc.Translate("All current listings: more than %d", len(listings))
	}
	return pc.Translate("All current listings: %d", len(listings))
}

func showListings(pc *web.Page, page *listingsView, err error) error {
	page.Error = pc.ExplainError(err)
	page.SubjectOptions = web.AllSubjectOptions
	page.Views = listingViews(pc, page.View)
	page.IsHub = pc.Session.Role == web.RoleHub && page.OtherName == "" && !pc.Session.IsAlone(pc.Context())
	return pc.Render(web.StatusOf(err), "listings.html", listingsTitle(pc, page.OtherName), web.URL("listings", pc.URL.Query()), page)
}

func listingsTitle(pc *web.Page, otherName string) string {
	switch {
	case otherName != "":
		return pc.Translate("Reports by %s", otherName)
	case pc.Session.Role == web.RoleHub:
		return web.HubListingsTab.Title
	}
	return "Our listings"
}

// showSubjectListings shows all institutions' listings of one identifier.
func (h *Handlers) showSubjectListings(pc *web.Page) error {
	_, form, _ := h.listingFilter(pc)
	page := &listingsView{Filter: form, Subject: web.SubjectRow{Kind: risk.KindPhone.String()}}
	s, err := web.ParseSubject(pc.URL.Query().Get("subject"))
	if err != nil {
		return showListings(pc, page, err)
	}
	page.SearchedKind = pc.SubjectLabel("", s.Kind)
	page.Subject.Kind = s.Kind
	page.SearchLimits = searchLimits(pc.Locale, s)
	page.ExportURL = web.URL("listings.csv", pc.URL.Query())
	page.Rows, err = h.subjectListingRows(pc, s)
	return showListings(pc, page, err)
}

// searchLimits says how far back a search with the subject's tokens reaches.
func searchLimits(l web.Locale, s *apiv1.Subject) []string {
	limits := []string{l.Format(ledgertext.RetentionLimit())}
	if len(s.Tokens) == 0 {
		return limits
	}
	oldest := slices.MinFunc(s.Tokens, func(a, b *apiv1.AskedToken) int { return cmp.Compare(a.Epoch, b.Epoch) })
	if oldest.Epoch > 1 {
		limits = append(limits, l.Format(ledgertext.EpochLimit(oldest.Epoch, time.Time{})))
	}
	return limits
}

func (h *Handlers) subjectListingRows(pc *web.Page, s *apiv1.Subject) (rows []ListingRow, err error) {
	listings, err := h.Node.ListingsOf(pc.Context(), s.Kind, s.Tokens)
	if err != nil {
		return nil, err
	}
	reporterNames, err := h.LoadNames(pc)
	for _, l := range listings {
		row := h.NewListingRow(pc, l, reporterNames)
		row.ShowsReporter = true
		rows = append(rows, row)
	}
	return rows, err
}

// searchListings redirects to the listings of an identifier. The URL contains only keyed hashes of
// the identifier.
func (h *Handlers) searchListings(pc *web.Page) error {
	row := pc.SubmittedSubject()
	kind, err := risk.ParseKind(row.Kind)
	if err == nil && row.Value == "" {
		err = web.Errorf("value: required; enter the identifier to search for")
	}
	var s *apiv1.Subject
	if err == nil {
		s, err = h.Node.ListedSubject(pc.Context(), kind, row.Value)
	}
	if err != nil {
		return err
	}
	return pc.Redirect(web.URL("listings", url.Values{"subject": {web.EncodeSubject(s)}}))
}

func (h *Handlers) showSearchFault(pc *web.Page, formErr error) error {
	_, form, _ := h.listingFilter(pc)
	return showListings(pc, &listingsView{Filter: form, Subject: pc.SubmittedSubject()}, formErr)
}

// maxExportTime limits the search for a CSV file, and leaves time to send the result.
const maxExportTime = web.RequestTimeout * 2 / 3

// listingsCSV exports the listings of one identifier, or those matching the filter. If a search by
// filter exceeds maxExportTime or MaxCSVRows, the file's name says that it is incomplete.
func (h *Handlers) listingsCSV(pc *web.Page) error {
	if text := pc.URL.Query().Get("subject"); text != "" {
		s, err := web.ParseSubject(text)
		if err != nil {
			return err
		}
		listings, err := h.Node.ListingsOf(pc.Context(), s.Kind, s.Tokens)
		if err != nil {
			return err
		}
		return h.sendListingsCSV(pc, "listings", listings)
	}
	request, _, err := h.listingFilter(pc)
	if err != nil {
		return err
	}
	request.Limit = web.MaxCSVRows
	listings, next, readCount, err := h.findListings(pc, request, maxExportTime)
	if err != nil {
		return err
	}
	name := "listings"
	if next != "" {
		name = "listings-of-the-first-" + strconv.Itoa(readCount) + "-records"
	}
	return h.sendListingsCSV(pc, name, listings)
}

func (h *Handlers) sendListingsCSV(pc *web.Page, name string, listings []*apiv1.Listing) error {
	reporterNames, err := h.LoadNames(pc)
	if err != nil {
		return err
	}
	table := h.withListingRows(pc, web.NewTable(pc, "listings", listings), reporterNames)
	table.AddColumn("Listing", func(r ListingRow) string { return web.IDCell(r.ID) })
	table.AddColumn("Kind", func(r ListingRow) string { return r.Kind })
	table.AddColumn("Risk type", func(r ListingRow) string { return r.RiskType })
	table.AddColumn("Risk level", func(r ListingRow) string { return r.Level })
	table.AddColumn("List", func(r ListingRow) string { return r.List })
	table.AddColumn("Advice", func(r ListingRow) string { return r.Advice })
	table.AddColumn("State", func(r ListingRow) string { return r.State })
	table.AddColumn("Reported by", func(r ListingRow) string { return r.Reporter })
	table.AddColumn("Reported", func(r ListingRow) string { return web.FormatTime(r.ReportedMS) })
	table.AddColumn("Ends", func(r ListingRow) string { return web.FormatTime(r.ExpiresMS) })
	table.AddColumn("Current state", func(r ListingRow) string { return r.StateText })
	table.AddMerchantColumns(func(r ListingRow) *apiv1.Subject { return r.Subject.Tokens })
	return table.SendCSV(name)
}

// withListingRows converts the listings of a table for display. reporterNames may be nil.
func (h *Handlers) withListingRows(
	pc *web.Page, table web.Table[*apiv1.Listing], reporterNames web.NamesByReporter,
) web.Table[ListingRow] {
	return web.MapRows(table, func(l *apiv1.Listing) ListingRow { return h.NewListingRow(pc, l, reporterNames) })
}

// hasFewListings reports whether all of a reporter's current listings can be fetched in a fraction
// of SlowDataTimeout. It returns false if there are none. With so few listings, sorting is cheap, so the
// listings page shows the newest first by default.
func (h *Handlers) hasFewListings(pc *web.Page, reporter string) bool {
	listings, next, _, err := h.findListings(pc, &apiv1.FindListingsRequest{
		Reporter: reporter,
		States:   web.CurrentListingStates,
		Limit:    maxFoundListings,
	}, web.SlowDataTimeout/5)
	return err == nil && next == "" && len(listings) > 0
}

// showNewestListings shows an institution's listings, newest first. Sorting requires fetching all
// of them. If that takes longer than SlowDataTimeout, the page falls back to storage order and says so.
func (h *Handlers) showNewestListings(pc *web.Page, request *apiv1.FindListingsRequest, page *listingsView) error {
	query := pc.URL.Query()
	page.OtherID = request.Reporter // the institution whose listings are shown
	var listings []*apiv1.Listing
	var err error
	next := query.Get("after")
	if next == "" {
		request.Limit = maxFoundListings
		listings, next, page.ScannedCount, err = h.findListings(pc, request, web.SlowDataTimeout)
	}
	table := web.NewTable(pc, "listings", listings)
	page.IsNewestFirst = next == "" && err == nil
	if page.IsNewestFirst {
		slices.SortStableFunc(listings, func(a, b *apiv1.Listing) int {
			return cmp.Compare(b.ReportedAtMs, a.ReportedAtMs)
		})
		table = web.NewTable(pc, "listings", listings)
		table.SelectFromOffset(web.RowsPerPage)
		// On this page, NextPageURL means that the search can go on.
		page.OlderURL = table.NextPageURL
		table.NextPageURL = ""
	} else if err == nil {
		request.Limit = web.RowsPerPage
		listings, next, page.ScannedCount, err = h.findListings(pc, request, web.SlowDataTimeout)
		table = web.NewTable(pc, "listings", listings)
		table.ContinueAt("after", next)
	}
	page.Table = h.withListingRows(pc, table, nil)
	query.Del("after")
	query.Del("from")
	page.FullSearchURL = web.URL("found", query)
	return showListings(pc, page, err)
}

func ListingHasEnded(l *apiv1.Listing) bool {
	return !slices.Contains(web.CurrentListingStates, l.State)
}
