package listings

import (
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/ledgercount"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/risk"
)

// The uploads of an institution are read from the ledger, because nodes do not index listings by reporter.

const (
	uploadsView    = "uploads"
	uploadDays     = 30
	uploadsPerPage = 20
	maxNamedTypes  = 3
)

type uploadsPage struct {
	web.Table[uploadRow]
	Views     []web.ViewLink
	IsLoading bool
	IsOwn     bool
	Open      *uploadRow // the upload whose listings are shown
	Listings  []ListingRow
}

type uploadRow struct {
	*ledgercount.Upload
	Title, Content string
	URL, UndoURL   string
}

func (h *Handlers) readUploads(pc *web.Page, reporter string, wait time.Duration) (uploads []*ledgercount.Upload, isLoading bool, err error) {
	id, err := risk.ParseID(reporter)
	if err != nil {
		return nil, false, err
	}
	stored, _ := h.uploadCounters.LoadOrStore(id, &ledgercount.Counter{Reporter: id})
	counter := stored.(*ledgercount.Counter)
	since := web.StartOfDay(pc.Now()).AddDate(0, 0, -uploadDays).UnixMilli()
	counter.StartReading(h.Tasks.Context, h.Tasks.Running.Go, since, h.OpenLedgerReader)
	state := counter.WaitForCounts(since, wait)
	return state.Uploads(), !state.ReachedOldest || !state.ReachedNewest, state.Err
}

// showUploads reports whether it has responded. It does not if the user has chosen no view, and there is
// no upload to show.
func (h *Handlers) showUploads(pc *web.Page, request *apiv1.FindListingsRequest) (isShown bool, err error) {
	query := pc.URL.Query()
	uploads, isLoading, err := h.readUploads(pc, request.Reporter, web.BriefWait)
	if !query.Has("view") && (err != nil || len(uploads) == 0 && !isLoading) {
		return false, nil
	}
	if err != nil {
		return true, err
	}
	query.Set("view", uploadsView)
	pc.URL.RawQuery = query.Encode() // for the links to other pages
	otherName := h.otherReporterName(pc, request)
	page := &uploadsPage{Views: listingViews(pc, uploadsView), IsLoading: isLoading, IsOwn: otherName == ""}
	toRow := func(u *ledgercount.Upload) uploadRow { return newUploadRow(pc, u, isLoading) }
	if open := openUpload(pc, uploads); open != nil {
		page.Open = new(toRow(open))
		err = h.addListingsOfUpload(pc, page)
	} else {
		table := web.NewTable(pc, "listings", uploads)
		err = table.SelectPage(uploadsPerPage)
		page.Table = web.MapRows(table, toRow)
	}
	if err != nil {
		return true, err
	}
	page.ExportURL = web.URL("uploads.csv", web.NormalizeQuery(url.Values{"reporter": query["reporter"], "open": query["open"]}))
	return true, pc.Render(http.StatusOK, "uploads.html", listingsTitle(pc, otherName), web.URL("listings", query), page)
}

// openUpload returns the upload that the URL selects, or nil.
func openUpload(pc *web.Page, uploads []*ledgercount.Upload) *ledgercount.Upload {
	for _, u := range uploads {
		if strconv.FormatUint(u.From, 10) == pc.URL.Query().Get("open") {
			return u
		}
	}
	return nil
}

func (h *Handlers) uploadsCSV(pc *web.Page) error {
	request, _, err := h.listingFilter(pc)
	if err != nil {
		return err
	}
	uploads, isLoading, err := h.readUploads(pc, request.Reporter, maxExportTime)
	if err != nil {
		return err
	}
	if open := openUpload(pc, uploads); open != nil {
		ids := listedBy(open)
		listings, err := h.readListings(pc, ids[:min(len(ids), web.MaxCSVRows)], open.Kinds)
		if err != nil {
			return err
		}
		return h.sendListingsCSV(pc, web.CSVName("listings", isLoading || len(ids) > web.MaxCSVRows), listings)
	}
	table := web.MapRows(web.NewTable(pc, "uploads", uploads), func(u *ledgercount.Upload) uploadRow { return newUploadRow(pc, u, isLoading) })
	table.AddColumn("Time", func(r uploadRow) string { return web.FormatTime(r.AtMs) })
	table.AddColumn("What", func(r uploadRow) string { return r.Title })
	table.AddColumn("Kind", func(r uploadRow) string { return r.Content })
	table.AddColumn("Newly listed", func(r uploadRow) string { return web.NumberCell(r.Added) })
	table.AddColumn("Changed or extended", func(r uploadRow) string { return web.NumberCell(r.Revised) })
	table.AddColumn("Lifted", func(r uploadRow) string { return web.NumberCell(r.Lifted) })
	table.AddColumn("{upload}Undone", func(r uploadRow) string { return web.NumberCell(r.Undone) })
	table.AddColumn("{upload}Suspended", func(r uploadRow) string { return web.NumberCell(r.Suspended) })
	return table.SendCSV(web.CSVName("uploads", isLoading))
}

// newUploadRow has no links while the ledger is being read, because the upload may begin earlier.
func newUploadRow(pc *web.Page, u *ledgercount.Upload, isLoading bool) uploadRow {
	row := uploadRow{Upload: u, Title: pc.WithCount(web.Phrase("Upload of %d records"), u.Changes())}
	if u.IsSingles {
		row.Title = pc.WithCount(web.Phrase("%d records, sent individually"), u.Changes())
	}
	var words []string
	for _, kind := range u.Kinds {
		words = append(words, pc.SubjectLabel("", kind.String()))
	}
	for _, code := range u.Codes[:min(len(u.Codes), maxNamedTypes)] {
		words = append(words, pc.RiskTypeName(uint32(code)))
	}
	if len(u.Codes) > maxNamedTypes {
		words = append(words, "…")
	}
	row.Content = strings.Join(words, " · ")
	if isLoading {
		return row
	}
	reporter := pc.URL.Query().Get("reporter")
	query := url.Values{"view": {uploadsView}, "open": {strconv.FormatUint(u.From, 10)}, "reporter": {reporter}}
	row.URL = web.URL("listings", web.NormalizeQuery(query))
	if !u.IsSingles && u.Undone < u.Changes() && pc.Session.CanWrite() {
		row.UndoURL = web.UndoURL(u.From, u.To, reporter)
	}
	return row
}

func listedBy(upload *ledgercount.Upload) []risk.ListingID {
	ids := make([]risk.ListingID, 0, upload.Added)
	for _, command := range upload.Commands {
		for _, item := range command.Listed {
			ids = append(ids, risk.ListingID{Leaf: command.Leaf, Item: item})
		}
	}
	if upload.IsSingles {
		slices.Reverse(ids)
	}
	return ids
}

func (h *Handlers) addListingsOfUpload(pc *web.Page, page *uploadsPage) error {
	table := web.NewTable(pc, "listings", listedBy(page.Open.Upload))
	if err := table.SelectPage(web.RowsPerPage); err != nil {
		return err
	}
	page.Paging = table.Paging
	listings, err := h.readListings(pc, table.Rows, page.Open.Kinds)
	for _, listing := range listings {
		page.Listings = append(page.Listings, h.NewListingRow(pc, listing, nil))
	}
	return err
}

func (h *Handlers) readListings(pc *web.Page, ids []risk.ListingID, kinds []risk.Kind) (listings []*apiv1.Listing, err error) {
	log, err := h.OpenLedgerReader()
	if err != nil {
		return nil, err
	}
	defer log.Close()
	bodies := map[uint64][]risk.Body{}
	for _, id := range ids {
		if bodies[id.Leaf] == nil {
			if bodies[id.Leaf], err = log.Bodies(pc.Context(), id.Leaf); err != nil {
				return nil, err
			}
		}
		listing, err := h.listingInBodies(pc, id, bodies[id.Leaf], kinds)
		if err != nil {
			return nil, err
		}
		if listing != nil {
			listings = append(listings, listing)
		}
	}
	return listings, nil
}

// listingInBodies returns nil once the listing's text is deleted.
func (h *Handlers) listingInBodies(pc *web.Page, id risk.ListingID, bodies []risk.Body, kinds []risk.Kind) (*apiv1.Listing, error) {
	if int(id.Item) >= len(bodies) || bodies[id.Item].Erased() {
		return nil, nil
	}
	body, err := risk.DecodeListingBody(bodies[id.Item].Data)
	if err != nil {
		return nil, err
	}
	for _, kind := range kinds {
		listings, err := h.Node.ListingsOf(pc.Context(), kind.String(), []*apiv1.AskedToken{{Epoch: uint32(body.Epoch), Token: body.Token[:]}})
		if err != nil {
			return nil, err
		}
		if i := slices.IndexFunc(listings, func(l *apiv1.Listing) bool { return l.Id == id.String() }); i >= 0 {
			return listings[i], nil
		}
	}
	return nil, nil
}
