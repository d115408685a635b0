package console

import (
	"context"
	"errors"
	"strconv"

	apiv1 "github.com/risknet/risknet/api/v1"
)

var errListingFound = errors.New("found")

// searchListing starts a background search for a complaint's listing. The complaint holds only the
// listing's id, and nodes have no index by id. The search therefore scans all of the reporter's
// listings, which can take a while.
func (h *complaintHandlers) searchListing(v *visit) error {
	complaint, err := h.findComplaint(v, v.PathValue("id"))
	if err != nil {
		return err
	}
	lang := v.locale
	number := h.tasks.start(func(ctx context.Context, t *task) (any, error) {
		listingAddress, readCount := "", uint64(0)
		_, err := h.node.Find(ctx, &apiv1.FindListingsRequest{Reporter: complaint.Reporter, Ended: true}, func(response *apiv1.FindListingsResponse) error {
			readCount += uint64(response.Read)
			t.setProgress(progress{Text: lang.translate("The listings are being searched."), Done: readCount})
			for _, listing := range response.Listings {
				if listing.Id == complaint.Listing {
					listingAddress = listingURL(listing)
					return errListingFound
				}
			}
			return nil
		})
		if listingAddress != "" {
			return listingAddress, nil
		}
		if err == nil {
			err = errors.New(lang.translate("listing: the network has none with this id"))
		}
		return "", err
	})
	return v.redirect("complaints/listing/" + strconv.Itoa(number))
}

// listingSearchPage shows the progress of the search, and opens the listing once it is found.
func (h *complaintHandlers) listingSearchPage(v *visit) error {
	number, err := strconv.Atoi(v.PathValue("task"))
	if err != nil {
		return errNoPage
	}
	t := h.tasks.get(number)
	if t == nil {
		return errNoPage
	}
	if !t.hasEnded() {
		return v.showProgress(v.translate("Search for the listing"), t)
	}
	listingAddress, ok := t.result.(string)
	switch {
	case !ok: // the number belongs to a different kind of task
		return errNoPage
	case t.err != nil:
		return t.err
	}
	return v.redirect(listingAddress)
}
