package console

import (
	"cmp"
	"slices"
	"strconv"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// hasFewListings reports whether all of a reporter's current listings can be fetched in a fraction
// of slowDataTimeout. It returns false if there are none. With so few listings, sorting is cheap, so the
// listings page shows the newest first by default.
func (c *Console) hasFewListings(pc *pageContext, reporter string) bool {
	listings, next, _, err := c.findListings(pc, &apiv1.FindListingsRequest{Reporter: reporter, States: currentListingStates, Limit: maxFoundListings}, slowDataTimeout/5)
	return err == nil && next == "" && len(listings) > 0
}

// showNewestListings shows an institution's listings, newest first. Sorting requires fetching all
// of them. If that takes longer than slowDataTimeout, the page falls back to storage order and says so.
func (c *Console) showNewestListings(pc *pageContext, request *apiv1.FindListingsRequest, page *listingsView) error {
	query := pc.URL.Query()
	page.OtherID = request.Reporter // the institution whose listings are shown
	var listings []*apiv1.Listing
	var err error
	next := query.Get("after")
	if next == "" {
		request.Limit = maxFoundListings
		listings, next, page.ScannedCount, err = c.findListings(pc, request, slowDataTimeout)
	}
	if page.IsNewestFirst = next == "" && err == nil; page.IsNewestFirst {
		slices.SortStableFunc(listings, func(a, b *apiv1.Listing) int {
			return cmp.Compare(b.ReportedAtMs, a.ReportedAtMs)
		})
		offset, _ := strconv.Atoi(query.Get("from")) // defaults to the first page
		offset = max(0, min(offset, len(listings)))
		if offset+rowsPerPage < len(listings) {
			query.Set("from", strconv.Itoa(offset+rowsPerPage))
			page.OlderURL = pageURL("listings", query)
		}
		listings = listings[offset:min(offset+rowsPerPage, len(listings))]
	} else if err == nil {
		request.Limit = rowsPerPage
		listings, next, page.ScannedCount, err = c.findListings(pc, request, slowDataTimeout)
		if next != "" {
			query.Set("after", next)
			page.NextPageURL = pageURL("listings", query)
		}
	}
	for _, l := range listings {
		page.Rows = append(page.Rows, c.newListingRow(pc, l, nil))
	}
	query.Del("after")
	query.Del("from")
	page.ExportURL, page.FullSearchURL = pageURL("listings.csv", query), pageURL("found", query)
	return pc.showListings(page, err)
}
