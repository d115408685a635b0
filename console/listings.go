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
	// briefWait is the time for which a page waits for listings and other slow data. Nodes have no
	// index of listings by institution. So a node reads the keys of all listings, and there can be
	// millions before the next match.
	briefWait = 150 * time.Millisecond
	// endingSoonPeriod is the time before its end from which on a listing counts as ending soon.
	endingSoonPeriod = 7 * 24 * time.Hour
)

// listingsView is the page of the listings that an institution has reported.
type listingsView struct {
	Views        []viewLink
	Filter       []field
	View         string
	Subject      subjectRow // identifier in the search form
	Choice       subjectChoice
	Named        string // kind of the identifier in a search by identifier
	Fault        *fault
	Rows         []listingRow
	Read         int    // number of records searched so far, if there are more
	Next         string // address of the next page
	CurrentCount string // number of current listings, if none ends soon
	All          string // address of the page with all current listings
	Search       string // address of the search through all listings
	Sheet        string // address of the same listings as a file
	Hub          bool   // the listings are the hub's own
	Other        string // name of the institution that has reported the listings, if it is not the person's own
	OtherID      string // its reporting id

	IsNewestFirst bool   // the listings are in the order of their reports
	Older         string // address of the next page with older reports
}

// viewLink is a link to a selection of listings, such as the suspended ones.
type viewLink struct {
	Title, Address string
	IsOpen         bool
}

type listingRow struct {
	Number                                                        string // the identifier, while the console remembers it
	Case                                                          string // number and note of the case
	Lift                                                          string // address to take it back, if own and current
	ID, Kind, Type, Level, List, Advice, State, Reporter, Address string
	ReportedMS, ExpiresMS                                         int64
	Own                                                           bool
}

func (c *Console) listingRow(v *visit, l *apiv1.Listing, reporterNames names) listingRow {
	row := listingRow{Number: c.identifiers.identifierOf(&apiv1.Subject{Tokens: []*apiv1.AskedToken{{Token: l.Token}}}), ID: l.Id, Kind: v.subject("", l.Kind), Type: cmp.Or(v.riskType(l.Code), strconv.Itoa(int(l.Code))), Level: strconv.Itoa(int(l.Level)),
		List: l.List, Advice: l.Advice, State: l.State, Reporter: reporterNames.nameOf(l.Reporter), ReportedMS: l.ReportedAtMs, ExpiresMS: l.ExpiresAtMs,
		Own: l.Reporter == c.node.Profile().Reporter, Address: listingPage(l), Case: v.joinWords(l.Reference, v.noteOf(l))}
	if hasEnded(l) {
		row.ExpiresMS = cmp.Or(l.EndedAtMs, l.ExpiresAtMs)
	}
	if row.Own && !hasEnded(l) {
		row.Lift = address("listings/"+l.Id+"/lift", url.Values{"subject": {listingSubject(l)}})
	}
	return row
}

// noteOf returns the note of a listing, if possible in the language of the page.
func (l locale) noteOf(listing *apiv1.Listing) string {
	return cmp.Or(l.either(listing.Note, listing.NoteZh), listing.Note, listing.NoteZh)
}

// listingPage is the address of a listing's page.
func listingPage(l *apiv1.Listing) string {
	return address("listings/"+l.Id, url.Values{"subject": {listingSubject(l)}})
}

// listingSubject returns the subject of a listing as a text for addresses; see subjectText.
func listingSubject(l *apiv1.Listing) string {
	return subjectText(&apiv1.Subject{Kind: l.Kind, Tokens: []*apiv1.AskedToken{{Epoch: l.Epoch, Token: l.Token}}})
}

// currentStates are the states of current listings. These have neither expired nor been lifted.
var currentStates = []string{"active", "pending_second", "review_due", "renewed", "suspended", "disputed", "amended"}

func (v *visit) listingViews(current string) (links []viewLink) {
	for _, view := range []struct{ name, title string }{{"ending", v.translate("Ending within 7 days")}, {"newest", v.either("Newest reports", "最新报送")}, {"review", v.translate("Review due")}, {"suspended", v.translate("Suspended")}, {"all", v.translate("All current listings")}} {
		query := url.Values{"view": {view.name}}
		if other := v.URL.Query().Get("reporter"); other != "" {
			query.Set("reporter", other)
		}
		links = append(links, viewLink{view.title, address("listings", query), view.name == current})
	}
	return links
}

// listingFilter reads the filter from the address, and returns the fields of its form.
func (c *Console) listingFilter(v *visit) (*apiv1.FindListingsRequest, []field, error) {
	query := v.URL.Query()
	request := &apiv1.FindListingsRequest{Reporter: c.node.Profile().Reporter, Kind: query.Get("kind"), List: query.Get("list"), After: query.Get("after")}
	form := []field{{Name: "kind", Label: "Kind", Options: append([]option{{}}, v.kinds()[1:]...), Value: request.Kind},
		{Name: "code", Label: "Risk type", Options: append([]option{{}}, v.riskTypes()...), Value: query.Get("code")},
		{Name: "list", Label: "List", Options: append([]option{{}}, v.lists()...), Value: request.List}}
	switch query.Get("view") {
	case "ending", "":
		request.EndsBeforeMs = wallclock.Now().Add(endingSoonPeriod).UnixMilli()
	case "review":
		request.States = []string{risk.ReviewDue.String()}
	case "suspended":
		request.States = []string{risk.Suspended.String()}
	case "all", "newest":
		request.States = currentStates
	default:
		return request, form, newPageError("没有这种筛选方式，请在页面上选择", "view: must be ending, newest, review, suspended or all")
	}
	if text := query.Get("code"); text != "" {
		code, err := strconv.ParseUint(text, 10, 16)
		if err != nil {
			return request, form, newPageError("风险类型应填写代码，如 12", "code: must be the number of a risk type, such as 12")
		}
		request.Code = new(uint32(code))
	}
	if other := query.Get("reporter"); other != "" && c.role == roleHub {
		if _, err := risk.ParseID(other); err != nil {
			return request, form, newPageError("机构的报送编号有误，请从机构页面打开其报送记录", "reporter: is no reporting id; open the reports from the page of the institution")
		}
		request.Reporter = other
	}
	if request.Reporter == "" {
		return request, form, newPageError("当前配置文件没有报送机构编号，因此没有我方名单；请换用报送人员的配置文件打开控制台", "profile: has no reporting id, so your institution has no listings here; use the profile of a colleague who reports")
	}
	return request, form, nil
}

var errTimeIsUp = errors.New("looked for long enough")

// findListings searches for listings for about maxTime, but waits at least for the first answer of
// the node. The result next is the cursor from which a later search continues, and read is the
// number of records that were searched.
func (c *Console) findListings(v *visit, request *apiv1.FindListingsRequest, maxTime time.Duration) (list []*apiv1.Listing, next string, read int, err error) {
	ctx, stop := context.WithCancelCause(v.Context())
	defer stop(nil)
	start := time.Now()
	_, err = c.node.Find(ctx, request, func(page *apiv1.FindListingsResponse) error {
		list, next, read = append(list, page.Listings...), page.Next, read+int(page.Read)
		timeLeft := maxTime - time.Since(start)
		if next != "" && timeLeft <= 0 {
			return errTimeIsUp
		}
		time.AfterFunc(timeLeft, func() { stop(errTimeIsUp) }) // the next search repeats a cancelled request
		return nil
	})
	if errors.Is(err, errTimeIsUp) || next != "" && errors.Is(context.Cause(ctx), errTimeIsUp) {
		err = nil
	}
	sortByEnd(list)
	return list, next, read, err
}

func sortByEnd(list []*apiv1.Listing) {
	slices.SortStableFunc(list, func(a, b *apiv1.Listing) int { return cmp.Compare(a.ExpiresAtMs, b.ExpiresAtMs) })
}

func (c *Console) listingsPage(v *visit) error {
	query := v.URL.Query()
	if query.Get("subject") != "" {
		return c.listingsOfSubject(v)
	}
	request, form, err := c.listingFilter(v)
	page := &listingsView{Filter: form, View: cmp.Or(query.Get("view"), "ending"), Subject: subjectRow{Kind: risk.KindPhone.String()}}
	if err == nil {
		if page.Other = c.otherReporter(v, request); page.Other != "" || page.View == "newest" {
			return c.newestListings(v, request, page)
		}
		start := time.Now()
		if len(query) == 0 && c.canSortAtOnce(v, request.Reporter) {
			return v.redirect("listings?view=newest")
		}
		request.Limit = pageRows
		var list []*apiv1.Listing
		var next string
		list, next, page.Read, err = c.findListings(v, request, briefWait-time.Since(start))
		for _, l := range list {
			page.Rows = append(page.Rows, c.listingRow(v, l, nil))
		}
		if next != "" {
			query.Set("after", next)
			page.Next = address("listings", query)
		} else if err == nil && len(page.Rows) == 0 && page.View == "ending" {
			all := maps.Clone(query)
			all.Set("view", "all")
			page.CurrentCount, page.All = c.countCurrent(v, request), address("listings", all)
			if page.CurrentCount != "" && !query.Has("view") {
				return v.redirect(page.All)
			}
		}
	}
	query.Del("after")
	page.Sheet, page.Search = address("listings.csv", query), address("found", query)
	return v.showListings(page, err)
}

// otherReporter returns the name of the institution whose listings the filter selects. It returns
// an empty text if they are the person's own.
func (c *Console) otherReporter(v *visit, request *apiv1.FindListingsRequest) string {
	if request.Reporter == c.node.Profile().Reporter {
		return ""
	}
	reporterNames, err := c.namesOf(v)
	if err != nil { // the page is useful without the name
		return request.Reporter
	}
	return reporterNames.nameOf(request.Reporter)
}

// countCurrent returns a text with the number of current listings, including listings that end
// later than the filter asks for. The text is empty if none is found.
func (c *Console) countCurrent(v *visit, request *apiv1.FindListingsRequest) string {
	all := &apiv1.FindListingsRequest{Reporter: request.Reporter, Kind: request.Kind, List: request.List, Code: request.Code, States: currentStates, Limit: sheetRows}
	list, next, _, err := c.findListings(v, all, briefWait)
	if err != nil || len(list) == 0 {
		return ""
	}
	count := strconv.Itoa(len(list))
	if next != "" {
		count = v.either("more than ", "超过 ") + count
	}
	return v.translate("All current listings") + v.either(": ", "：") + count
}

func (v *visit) showListings(page *listingsView, err error) error {
	c := v.console
	status := http.StatusOK
	if err != nil {
		status = statusOf(err)
	}
	page.Fault, page.Choice, page.Views = v.faultOf(err), identifierChoices, v.listingViews(page.View)
	title := "Our listings"
	if c.role == roleHub {
		title, page.Hub = hubListings.Title, page.Other == ""
	}
	if page.Other != "" {
		title = v.either("Reports of ", "报送机构：") + page.Other
	}
	return v.show(status, "listings.html", title, address("listings", v.URL.Query()), page)
}

// listingsOfSubject shows the listings of all institutions about one identifier.
func (c *Console) listingsOfSubject(v *visit) error {
	_, form, _ := c.listingFilter(v)
	page := &listingsView{Filter: form, Subject: subjectRow{Kind: risk.KindPhone.String()}}
	s, err := parseSubject(v.URL.Query().Get("subject"))
	if err != nil {
		return v.showListings(page, err)
	}
	page.Named, page.Subject.Kind = v.subject("", s.Kind), s.Kind
	page.Sheet = address("listings.csv", v.URL.Query())
	page.Rows, err = c.rowsOfSubject(v, s)
	return v.showListings(page, err)
}

func (c *Console) rowsOfSubject(v *visit, s *apiv1.Subject) (rows []listingRow, err error) {
	list, err := c.node.ListingsOf(v.Context(), s.Kind, s.Tokens)
	if err != nil {
		return nil, err
	}
	reporterNames, err := c.namesOf(v)
	for _, l := range list {
		rows = append(rows, c.listingRow(v, l, reporterNames))
	}
	return rows, err
}

// searchListings redirects to the listings of an identifier. The address has tokens (keyed hashes)
// in place of the identifier.
func (c *Console) searchListings(v *visit) error {
	if err := v.ParseForm(); err != nil {
		return errForm
	}
	row := subjectRow{Kind: v.PostForm.Get("kind"), Value: strings.TrimSpace(v.PostForm.Get("value"))}
	kind, err := risk.ParseKind(row.Kind)
	if err == nil && row.Value == "" {
		err = newPageError("请填写要查找的主体标识", "value: is missing; type the identifier whose listings you look for")
	}
	var s *apiv1.Subject
	if err == nil {
		s, err = c.node.ListedSubject(v.Context(), kind, row.Value)
	}
	if err != nil {
		_, form, _ := c.listingFilter(v)
		return v.showListings(&listingsView{Filter: form, Subject: row}, err)
	}
	return v.redirect(address("listings", url.Values{"subject": {subjectText(s)}}))
}

// listingsSheet sends a CSV file. It has the listings of one identifier, or else the listings that
// match the filter. A search by filter stops after briefWait, so the file can have only a part
// of the listings.
func (c *Console) listingsSheet(v *visit) error {
	if text := v.URL.Query().Get("subject"); text != "" {
		s, err := parseSubject(text)
		if err != nil {
			return err
		}
		list, err := c.node.ListingsOf(v.Context(), s.Kind, s.Tokens)
		if err != nil {
			return err
		}
		return c.sheetOfListings(v, "listings", list)
	}
	request, _, err := c.listingFilter(v)
	if err != nil {
		return err
	}
	request.Limit = sheetRows
	list, next, readCount, err := c.findListings(v, request, briefWait)
	if err != nil {
		return err
	}
	name := "listings"
	if next != "" {
		name = "listings-of-the-first-" + strconv.Itoa(readCount) + "-records"
	}
	return c.sheetOfListings(v, name, list)
}

func (c *Console) sheetOfListings(v *visit, name string, list []*apiv1.Listing) error {
	reporterNames, err := c.namesOf(v)
	if err != nil {
		return err
	}
	sheet := [][]string{{v.translate("Listing"), v.translate("Kind"), v.translate("Risk type"), v.translate("Risk level"), v.translate("List"), v.translate("Advice"), v.translate("State"), v.translate("Reported by"), v.translate("Reported"), v.translate("Ends")}}
	for _, l := range list {
		r := c.listingRow(v, l, reporterNames)
		sheet = append(sheet, []string{idCell(r.ID), r.Kind, r.Type, r.Level, r.List, r.Advice, r.State, r.Reporter, formatTime(r.ReportedMS), formatTime(r.ExpiresMS)})
	}
	return v.sendSheet(name, sheet)
}
