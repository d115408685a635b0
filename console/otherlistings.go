package console

import (
	"cmp"
	"slices"
	"strconv"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// canSortAtOnce reports whether a reporter has current listings, and a very short search finds them all. The page of
// listings then begins with the newest ones, so that a person sees the report that he has just made.
func (c *Console) canSortAtOnce(v *visit, reporter string) bool {
	list, next, _, err := c.findListings(v, &apiv1.FindListingsRequest{Reporter: reporter, States: currentStates, Limit: maxFoundListings}, briefWait/5)
	return err == nil && next == "" && len(list) > 0
}

// newestListings shows the listings of an institution, the newest report first. Listings are
// not stored in this order, so the page has to find all of them first. If that takes longer than
// briefWait, the page shows them in the order in which they are stored, and says so.
func (c *Console) newestListings(v *visit, request *apiv1.FindListingsRequest, page *listingsView) error {
	query := v.URL.Query()
	page.OtherID = request.Reporter
	var list []*apiv1.Listing
	var err error
	next := query.Get("after")
	if next == "" {
		request.Limit = maxFoundListings
		list, next, page.Read, err = c.findListings(v, request, briefWait)
	}
	if page.IsNewestFirst = next == "" && err == nil; page.IsNewestFirst {
		slices.SortStableFunc(list, func(a, b *apiv1.Listing) int {
			return cmp.Compare(b.ReportedAtMs, a.ReportedAtMs)
		})
		from, _ := strconv.Atoi(query.Get("from")) // an invalid number shows the first page
		from = max(0, min(from, len(list)))
		if from+pageRows < len(list) {
			query.Set("from", strconv.Itoa(from+pageRows))
			page.Older = address("listings", query)
		}
		list = list[from:min(from+pageRows, len(list))]
	} else if err == nil {
		request.Limit = pageRows
		list, next, page.Read, err = c.findListings(v, request, briefWait)
		if next != "" {
			query.Set("after", next)
			page.Next = address("listings", query)
		}
	}
	for _, l := range list {
		page.Rows = append(page.Rows, c.listingRow(v, l, nil))
	}
	query.Del("after")
	query.Del("from")
	page.Sheet, page.Search = address("listings.csv", query), address("found", query)
	return v.showListings(page, err)
}
