package console

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/risk"
)

const (
	// slowDataTimeout is how long a page waits for slow data such as listings. Nodes do not index
	// listings by institution, so a search may scan millions of keys between two matches.
	slowDataTimeout = 150 * time.Millisecond
	// endingSoonPeriod is how close to its expiry a listing must be to count as ending soon.
	endingSoonPeriod = 7 * 24 * time.Hour
)

// listingsView is the page that shows the listings reported by one institution.
type listingsView struct {
	Views          []viewLink
	Filter         []field
	View           string
	Subject        subjectRow // the identifier in the search form
	SubjectOptions subjectOptions
	SearchedKind   string // identifier kind, when searching by identifier
	Error          *errorView
	Rows           []listingRow
	ScannedCount   int // records scanned so far, if the scan is incomplete
	NextPageURL    string
	CurrentCount   string // such as "All current listings: 12"; shown if no listing ends soon
	AllURL         string // URL of the view of all current listings
	FullSearchURL  string // URL of the full background search
	ExportURL      string
	IsHub          bool   // the listings are the hub's own
	OtherName      string // name of the other institution whose listings are shown, if any
	OtherID        string // that institution's reporter id

	IsNewestFirst bool   // sorted by report time rather than storage order
	OlderURL      string // URL of the next page when IsNewestFirst is set
}

// viewLink links to a filtered view, such as the suspended listings.
type viewLink struct {
	Title, URL string
	IsSelected bool
}

type listingRow struct {
	Identifier                                                    string // the raw identifier, if still in memory
	Case                                                          string // the reporter's case number and note
	LiftURL                                                       string // URL to withdraw the listing; empty if not allowed
	ID, Kind, RiskType, Level, List, Advice, State, Reporter, URL string
	ReportedMS, ExpiresMS                                         int64
	IsOwn                                                         bool
}

func (c *Console) newListingRow(pc *pageContext, listing *apiv1.Listing, reporterNames namesByReporter) listingRow {
	row := listingRow{Identifier: c.identifiers.lookup(&apiv1.Subject{Tokens: []*apiv1.AskedToken{{Token: listing.Token}}}), ID: listing.Id, Kind: pc.subjectLabel("", listing.Kind), RiskType: cmp.Or(pc.riskTypeName(listing.Code), strconv.Itoa(int(listing.Code))), Level: strconv.Itoa(int(listing.Level)),
		List: listing.List, Advice: listing.Advice, State: listing.State, Reporter: reporterNames.displayName(listing.Reporter), ReportedMS: listing.ReportedAtMs, ExpiresMS: listing.ExpiresAtMs,
		IsOwn: listing.Reporter == c.node.Profile().Reporter, URL: listingURL(listing), Case: pc.joinWords(listing.Reference, pc.listingNote(listing))}
	if listingHasEnded(listing) {
		row.ExpiresMS = cmp.Or(listing.EndedAtMs, listing.ExpiresAtMs)
	}
	if row.IsOwn && !listingHasEnded(listing) {
		row.LiftURL = pageURL("listings/"+listing.Id+"/lift", url.Values{"subject": {listingSubject(listing)}})
	}
	return row
}

// listingNote returns a listing's note, in the page's language if available.
func (l locale) listingNote(listing *apiv1.Listing) string {
	return cmp.Or(l.localize(listing.Note, listing.NoteZh), listing.Note, listing.NoteZh)
}

// listingURL returns the URL of a listing's page.
func listingURL(l *apiv1.Listing) string {
	return pageURL("listings/"+l.Id, url.Values{"subject": {listingSubject(l)}})
}

// listingSubject encodes a listing's subject for use in a URL.
func listingSubject(l *apiv1.Listing) string {
	return encodeSubject(&apiv1.Subject{Kind: l.Kind, Tokens: []*apiv1.AskedToken{{Epoch: l.Epoch, Token: l.Token}}})
}

// currentListingStates are the states of listings that have not expired or been lifted.
var currentListingStates = []string{"active", "pending_second", "review_due", "renewed", "suspended", "disputed", "amended"}

func (pc *pageContext) listingViews(current string) (links []viewLink) {
	for _, view := range []struct{ name, title string }{{"ending", pc.translate("Ending within 7 days")}, {"newest", pc.translate("Newest reports")}, {"review", pc.translate("Review due")}, {"suspended", pc.translate("Suspended")}, {"all", pc.translate("All current listings")}} {
		query := url.Values{"view": {view.name}}
		if reporter := pc.URL.Query().Get("reporter"); reporter != "" {
			query.Set("reporter", reporter)
		}
		links = append(links, viewLink{view.title, pageURL("listings", query), view.name == current})
	}
	return links
}

// listingFilter parses the filter in the request URL. It returns the node request and the filled
// form.
func (c *Console) listingFilter(pc *pageContext) (*apiv1.FindListingsRequest, []field, error) {
	query := pc.URL.Query()
	request := &apiv1.FindListingsRequest{Reporter: c.node.Profile().Reporter, Kind: query.Get("kind"), List: query.Get("list"), After: query.Get("after")}
	form := []field{{Name: "kind", Label: "Kind", Options: append([]option{{}}, pc.kindOptions()[1:]...), Value: request.Kind},
		{Name: "code", Label: "Risk type", Options: append([]option{{}}, pc.riskTypeOptions()...), Value: query.Get("code")},
		{Name: "list", Label: "List", Options: append([]option{{}}, pc.listOptions()...), Value: request.List}}
	switch query.Get("view") {
	case "ending", "":
		request.EndsBeforeMs = wallclock.Now().Add(endingSoonPeriod).UnixMilli()
	case "review":
		request.States = []string{risk.ReviewDue.String()}
	case "suspended":
		request.States = []string{risk.Suspended.String()}
	case "all", "newest":
		request.States = currentListingStates
	default:
		return request, form, newPageError("view: must be ending, newest, review, suspended or all")
	}
	if text := query.Get("code"); text != "" {
		code, err := strconv.ParseUint(text, 10, 16)
		if err != nil {
			return request, form, newPageError("code: must be the number of a risk type, such as 12")
		}
		request.Code = new(uint32(code))
	}
	if reporter := query.Get("reporter"); reporter != "" && c.role == roleHub {
		if _, err := risk.ParseID(reporter); err != nil {
			return request, form, newPageError("reporter: invalid reporting id; open the reports from the institution's page")
		}
		request.Reporter = reporter
	}
	if request.Reporter == "" {
		return request, form, newPageError("profile: your profile has no reporting id, so your institution's listings cannot be shown; use the profile of a colleague who submits reports")
	}
	return request, form, nil
}

var errTimeBudgetExceeded = errors.New("time budget exceeded")

// findListings runs a search and stops it after roughly maxTime, but never before the node's first
// response. next is the cursor for resuming the search. scanned is the number of records examined.
func (c *Console) findListings(pc *pageContext, request *apiv1.FindListingsRequest, maxTime time.Duration) (listings []*apiv1.Listing, next string, scanned int, err error) {
	ctx, cancel := context.WithCancelCause(pc.Context())
	defer cancel(nil)
	start := time.Now()
	_, err = c.node.Find(ctx, request, func(page *apiv1.FindListingsResponse) error {
		listings, next, scanned = append(listings, page.Listings...), page.Next, scanned+int(page.Read)
		timeLeft := maxTime - time.Since(start)
		if next != "" && timeLeft <= 0 {
			return errTimeBudgetExceeded
		}
		// If the timer cancels a later request, the search can resume from the cursor in next.
		time.AfterFunc(timeLeft, func() { cancel(errTimeBudgetExceeded) })
		return nil
	})
	if errors.Is(err, errTimeBudgetExceeded) || next != "" && errors.Is(context.Cause(ctx), errTimeBudgetExceeded) {
		err = nil
	}
	sortByExpiry(listings)
	return listings, next, scanned, err
}

func sortByExpiry(listings []*apiv1.Listing) {
	slices.SortStableFunc(listings, func(a, b *apiv1.Listing) int { return cmp.Compare(a.ExpiresAtMs, b.ExpiresAtMs) })
}

func (c *Console) listingsPage(pc *pageContext) error {
	query := pc.URL.Query()
	if query.Get("subject") != "" {
		return c.showSubjectListings(pc)
	}
	request, form, err := c.listingFilter(pc)
	page := &listingsView{Filter: form, View: cmp.Or(query.Get("view"), "ending"), Subject: subjectRow{Kind: risk.KindPhone.String()}}
	if err == nil {
		if page.OtherName = c.otherReporterName(pc, request); page.OtherName != "" || page.View == "newest" {
			return c.showNewestListings(pc, request, page)
		}
		start := time.Now()
		if len(query) == 0 && c.hasFewListings(pc, request.Reporter) {
			return pc.redirect("listings?view=newest")
		}
		request.Limit = rowsPerPage
		var listings []*apiv1.Listing
		var next string
		listings, next, page.ScannedCount, err = c.findListings(pc, request, slowDataTimeout-time.Since(start))
		for _, l := range listings {
			page.Rows = append(page.Rows, c.newListingRow(pc, l, nil))
		}
		if next != "" {
			query.Set("after", next)
			page.NextPageURL = pageURL("listings", query)
		} else if err == nil && len(page.Rows) == 0 && page.View == "ending" {
			allQuery := maps.Clone(query)
			allQuery.Set("view", "all")
			page.CurrentCount, page.AllURL = c.currentCountLabel(pc, request), pageURL("listings", allQuery)
			if page.CurrentCount != "" && !query.Has("view") {
				return pc.redirect(page.AllURL)
			}
		}
	}
	query.Del("after")
	page.ExportURL, page.FullSearchURL = pageURL("listings.csv", query), pageURL("found", query)
	return pc.showListings(page, err)
}

// otherReporterName returns the name of the institution that request selects, or "" for the user's
// own institution.
func (c *Console) otherReporterName(pc *pageContext, request *apiv1.FindListingsRequest) string {
	if request.Reporter == c.node.Profile().Reporter {
		return ""
	}
	reporterNames, err := c.loadNames(pc)
	if err != nil { // the page is useful without the name
		return request.Reporter
	}
	return reporterNames.displayName(request.Reporter)
}

// currentCountLabel returns a label with the number of current listings that match request,
// ignoring the request's expiry filter. It returns "" if there are none.
func (c *Console) currentCountLabel(pc *pageContext, request *apiv1.FindListingsRequest) string {
	allRequest := &apiv1.FindListingsRequest{Reporter: request.Reporter, Kind: request.Kind, List: request.List, Code: request.Code, States: currentListingStates, Limit: maxCSVRows}
	listings, next, _, err := c.findListings(pc, allRequest, slowDataTimeout)
	if err != nil || len(listings) == 0 {
		return ""
	}
	count := strconv.Itoa(len(listings))
	if next != "" {
		count = pc.translate("more than ") + count
	}
	return pc.translate("All current listings") + pc.translate(": ") + count
}

func (pc *pageContext) showListings(page *listingsView, err error) error {
	status := http.StatusOK
	if err != nil {
		status = httpStatus(err)
	}
	page.Error, page.SubjectOptions, page.Views = pc.explainError(err), allSubjectOptions, pc.listingViews(page.View)
	title := "Our listings"
	if pc.console.role == roleHub {
		title, page.IsHub = hubListingsTab.Title, page.OtherName == ""
	}
	if page.OtherName != "" {
		title = pc.translate("Reports by ") + page.OtherName
	}
	return pc.render(status, "listings.html", title, pageURL("listings", pc.URL.Query()), page)
}

// showSubjectListings shows all institutions' listings of one identifier.
func (c *Console) showSubjectListings(pc *pageContext) error {
	_, form, _ := c.listingFilter(pc)
	page := &listingsView{Filter: form, Subject: subjectRow{Kind: risk.KindPhone.String()}}
	s, err := parseSubject(pc.URL.Query().Get("subject"))
	if err != nil {
		return pc.showListings(page, err)
	}
	page.SearchedKind, page.Subject.Kind = pc.subjectLabel("", s.Kind), s.Kind
	page.ExportURL = pageURL("listings.csv", pc.URL.Query())
	page.Rows, err = c.subjectListingRows(pc, s)
	return pc.showListings(page, err)
}

func (c *Console) subjectListingRows(pc *pageContext, s *apiv1.Subject) (rows []listingRow, err error) {
	listings, err := c.node.ListingsOf(pc.Context(), s.Kind, s.Tokens)
	if err != nil {
		return nil, err
	}
	reporterNames, err := c.loadNames(pc)
	for _, l := range listings {
		rows = append(rows, c.newListingRow(pc, l, reporterNames))
	}
	return rows, err
}

// searchListings redirects to the listings of an identifier. The URL contains only keyed hashes of
// the identifier.
func (c *Console) searchListings(pc *pageContext) error {
	if err := pc.ParseForm(); err != nil {
		return errUnreadableForm
	}
	row := subjectRow{Kind: pc.PostForm.Get("kind"), Value: strings.TrimSpace(pc.PostForm.Get("value"))}
	kind, err := risk.ParseKind(row.Kind)
	if err == nil && row.Value == "" {
		err = newPageError("value: is missing; enter the identifier to search for")
	}
	var s *apiv1.Subject
	if err == nil {
		s, err = c.node.ListedSubject(pc.Context(), kind, row.Value)
	}
	if err != nil {
		_, form, _ := c.listingFilter(pc)
		return pc.showListings(&listingsView{Filter: form, Subject: row}, err)
	}
	return pc.redirect(pageURL("listings", url.Values{"subject": {encodeSubject(s)}}))
}

// listingsCSV exports the listings of one identifier, or those matching the filter. A search by
// filter stops after slowDataTimeout, so the file may be incomplete.
func (c *Console) listingsCSV(pc *pageContext) error {
	if text := pc.URL.Query().Get("subject"); text != "" {
		s, err := parseSubject(text)
		if err != nil {
			return err
		}
		listings, err := c.node.ListingsOf(pc.Context(), s.Kind, s.Tokens)
		if err != nil {
			return err
		}
		return c.sendListingsCSV(pc, "listings", listings)
	}
	request, _, err := c.listingFilter(pc)
	if err != nil {
		return err
	}
	request.Limit = maxCSVRows
	listings, next, readCount, err := c.findListings(pc, request, slowDataTimeout)
	if err != nil {
		return err
	}
	name := "listings"
	if next != "" {
		name = "listings-of-the-first-" + strconv.Itoa(readCount) + "-records"
	}
	return c.sendListingsCSV(pc, name, listings)
}

func (c *Console) sendListingsCSV(pc *pageContext, name string, listings []*apiv1.Listing) error {
	reporterNames, err := c.loadNames(pc)
	if err != nil {
		return err
	}
	table := [][]string{{pc.translate("Listing"), pc.translate("Kind"), pc.translate("Risk type"), pc.translate("Risk level"), pc.translate("List"), pc.translate("Advice"), pc.translate("State"), pc.translate("Reported by"), pc.translate("Reported"), pc.translate("Ends")}}
	for _, l := range listings {
		r := c.newListingRow(pc, l, reporterNames)
		table = append(table, []string{idCell(r.ID), r.Kind, r.RiskType, r.Level, r.List, r.Advice, r.State, r.Reporter, formatTime(r.ReportedMS), formatTime(r.ExpiresMS)})
	}
	return pc.sendCSV(name, table)
}
