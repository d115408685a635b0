package listings

import (
	"context"
	"net/http"
	"strconv"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/web"
)

// listingSearchResult holds the listings that a full search found, sorted by expiry.
type listingSearchResult struct {
	listings []*apiv1.Listing
	hasMore  bool // there are more than maxFoundListings
}

// maxFoundListings limits the results of a search.
const maxFoundListings = 10_000

// startListingSearch starts a background search through all listings. The node may have to scan ten
// million keys, which is too slow for a page to wait for.
func (h *Handlers) startListingSearch(pc *web.Page) error {
	request, _, err := h.listingFilter(pc)
	if err != nil {
		return err
	}
	request.Limit = maxFoundListings
	lang := pc.Locale
	number := h.Tasks.Start(func(ctx context.Context, t *web.Task) (any, error) {
		result := &listingSearchResult{}
		var readCount uint64
		next, err := h.Node.Find(ctx, request, func(page *apiv1.FindListingsResponse) error {
			readCount += uint64(page.Read)
			result.listings = append(result.listings, page.Listings...)
			t.SetProgress(web.Progress{
				Text: lang.Translate("Searching records. Listings found so far: %d.", len(result.listings)),
				Done: readCount,
			})
			return nil
		})
		result.hasMore = next != ""
		sortByExpiry(result.listings)
		return result, err
	})
	h.Tasks.Get(number).Wait(web.SlowDataTimeout)
	return pc.Redirect("found/" + strconv.Itoa(number))
}

type listingSearchView struct {
	web.Table[ListingRow]
	HasMore bool
}

// searchResult returns the result and the task of the search identified by the request URL. The
// result is nil while the search is running.
func (h *Handlers) searchResult(pc *web.Page) (*listingSearchResult, *web.Task, error) {
	number, err := strconv.Atoi(pc.PathValue("number"))
	t := h.Tasks.Get(number)
	if err != nil || t == nil {
		return nil, nil, errListingSearchExpired
	}
	if !t.HasEnded() {
		return nil, t, nil
	}
	result, ok := t.Result.(*listingSearchResult)
	if !ok {
		return nil, nil, errListingSearchExpired
	}
	return result, t, t.Err
}

// errListingSearchExpired means that the console has no search with the number in the URL path.
var errListingSearchExpired = web.Errorf("path: these search results have expired; search again on the “Our listings” page")

func (h *Handlers) searchResultPage(pc *web.Page) error {
	result, t, err := h.searchResult(pc)
	if err != nil {
		return err
	}
	if result == nil {
		return pc.ShowProgress("Our listings", t)
	}
	searchURL := "found/" + pc.PathValue("number")
	table := web.NewTable(pc, searchURL, result.listings)
	table.SelectFromOffset(web.RowsPerPage)
	table.ExportURL = searchURL + "/listings.csv"
	page := &listingSearchView{Table: h.withListingRows(pc, table, nil), HasMore: result.hasMore}
	return pc.Render(http.StatusOK, "found.html", "Our listings", "", page)
}

func (h *Handlers) searchResultCSV(pc *web.Page) error {
	result, _, err := h.searchResult(pc)
	if err == nil && result == nil {
		err = web.Errorf("path: the search is still running; download the file after the search finishes")
	}
	if err != nil {
		return err
	}
	name := "listings"
	if result.hasMore {
		name = "listings-10000-of-more"
	}
	return h.sendListingsCSV(pc, name, result.listings)
}
