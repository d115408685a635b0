package console

import (
	"context"
	"errors"
	"strconv"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// errListingFound stops the search early. It does not indicate a failure.
var errListingFound = errors.New("listing found")

// searchListing starts a background search for a complaint's listing. The complaint stores only the
// listing's id, and nodes have no index by id. The search therefore scans all of the reporter's
// listings, which can take a while.
func (h *complaintHandlers) searchListing(pc *pageContext) error {
	complaint, err := h.findComplaint(pc, pc.PathValue("id"))
	if err != nil {
		return err
	}
	lang := pc.locale
	number := h.tasks.start(func(ctx context.Context, t *task) (any, error) {
		foundURL, readCount := "", uint64(0)
		_, err := h.node.Find(ctx, &apiv1.FindListingsRequest{Reporter: complaint.Reporter, Ended: true}, func(response *apiv1.FindListingsResponse) error {
			readCount += uint64(response.Read)
			t.setProgress(progress{Text: lang.translate("The listings are being searched."), Done: readCount})
			for _, listing := range response.Listings {
				if listing.Id == complaint.Listing {
					foundURL = listingURL(listing)
					return errListingFound
				}
			}
			return nil
		})
		if foundURL != "" {
			return foundURL, nil
		}
		if err == nil {
			err = newPageError("listing: the network has none with this id")
		}
		return "", err
	})
	return pc.redirect("complaints/listing/" + strconv.Itoa(number))
}

// listingSearchPage shows the progress of the search, and opens the listing once it is found.
func (h *complaintHandlers) listingSearchPage(pc *pageContext) error {
	number, err := strconv.Atoi(pc.PathValue("task"))
	if err != nil {
		return errPageNotFound
	}
	t := h.tasks.get(number)
	if t == nil {
		return errPageNotFound
	}
	if !t.hasEnded() {
		return pc.showProgress(pc.translate("Search for the listing"), t)
	}
	foundURL, ok := t.result.(string)
	switch {
	case !ok: // the number belongs to a different kind of task
		return errPageNotFound
	case t.err != nil:
		return t.err
	}
	return pc.redirect(foundURL)
}
