package console

import (
	"context"
	"net/http"
	"strconv"

	apiv1 "github.com/risknet/risknet/api/v1"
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
func (c *Console) startListingSearch(pc *pageContext) error {
	request, _, err := c.listingFilter(pc)
	if err != nil {
		return err
	}
	request.Limit = maxFoundListings
	lang := pc.locale
	number := c.tasks.start(func(ctx context.Context, t *task) (any, error) {
		result, readCount := &listingSearchResult{}, uint64(0)
		next, err := c.node.Find(ctx, request, func(page *apiv1.FindListingsResponse) error {
			readCount += uint64(page.Read)
			result.listings = append(result.listings, page.Listings...)
			t.setProgress(progress{Text: lang.translate("The records are being searched. Listings found so far: %d.", len(result.listings)), Done: readCount})
			return nil
		})
		result.hasMore = next != ""
		sortByExpiry(result.listings)
		return result, err
	})
	c.tasks.get(number).wait(slowDataTimeout)
	return pc.redirect("found/" + strconv.Itoa(number))
}

type listingSearchView struct {
	Rows        []listingRow
	Count       int
	HasMore     bool
	NextPageURL string
	ExportURL   string
}

// searchResult returns the result and the task of the search identified by the request URL. The
// result is nil while the search is running.
func (c *Console) searchResult(pc *pageContext) (*listingSearchResult, *task, error) {
	number, err := strconv.Atoi(pc.PathValue("number"))
	t := c.tasks.get(number)
	if err != nil || t == nil {
		return nil, nil, errListingSearchExpired
	}
	if !t.hasEnded() {
		return nil, t, nil
	}
	result, ok := t.result.(*listingSearchResult)
	if !ok {
		return nil, nil, errListingSearchExpired
	}
	return result, t, t.err
}

// errListingSearchExpired means that the console has no search with the number in the URL path.
var errListingSearchExpired = newPageError("path: these search results have expired; search again on the “Our listings” page")

func (c *Console) searchResultPage(pc *pageContext) error {
	result, t, err := c.searchResult(pc)
	if err != nil {
		return err
	}
	if result == nil {
		return pc.showProgress("Our listings", t)
	}
	offset, _ := strconv.Atoi(pc.URL.Query().Get("from")) // defaults to the first page
	offset = max(0, min(offset, len(result.listings)))
	searchURL := "found/" + pc.PathValue("number")
	page := &listingSearchView{Count: len(result.listings), HasMore: result.hasMore, ExportURL: searchURL + "/listings.csv"}
	for _, l := range result.listings[offset:min(offset+rowsPerPage, len(result.listings))] {
		page.Rows = append(page.Rows, c.newListingRow(pc, l, nil))
	}
	if offset+rowsPerPage < len(result.listings) {
		page.NextPageURL = searchURL + "?from=" + strconv.Itoa(offset+rowsPerPage)
	}
	return pc.render(http.StatusOK, "found.html", "Our listings", "", page)
}

func (c *Console) searchResultCSV(pc *pageContext) error {
	result, _, err := c.searchResult(pc)
	if err == nil && result == nil {
		err = newPageError("path: the search is still running; download the file after the search finishes")
	}
	if err != nil {
		return err
	}
	name := "listings"
	if result.hasMore {
		name = "listings-10000-of-more"
	}
	return c.sendListingsCSV(pc, name, result.listings)
}
