// Package silenced counts the listings that stop no payment any more because their reporter has lost
// weight.
package silenced

import (
	"context"
	"slices"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// Loss is a change of one reporter's reputation.
type Loss struct {
	Before, After risk.Reputation
	// Ends, if set, reports whether a listing ends with the change. Such a listing is not counted.
	Ends func(risk.ListingID) bool
}

// Count returns how many of the reporter's listings stop payments at now with the reputation before the
// loss, and none with that after it. It scans the whole index, unless the precision stays the same.
func (loss *Loss) Count(ctx context.Context, reader *store.Reader, view *check.View, now int64) (n uint64, err error) {
	policy := view.Policy()
	if policy.Precision(loss.After) >= policy.Precision(loss.Before) {
		return 0, nil
	}
	_, err = reader.ListingsAfter(view.Version, risk.ListingKey{}, 0, func(at *store.ListingCursor) (bool, error) {
		if at.Key.Reporter != loss.After.Reporter {
			return true, nil
		}
		isSilenced, err := loss.silences(at, view, now)
		if isSilenced {
			n++
		}
		if err == nil {
			err = ctx.Err()
		}
		return true, err
	})
	return n, err
}

func (loss *Loss) silences(at *store.ListingCursor, view *check.View, now int64) (bool, error) {
	listing, err := at.Listing()
	if err != nil || !listing.ActiveAt(now) || loss.ends(listing) {
		return false, err
	}
	all, err := at.SubjectListings(listing, now)
	if err != nil {
		return false, err
	}
	var remaining []*risk.ListingDetail
	for i := range all {
		if !loss.ends(&all[i]) {
			remaining = append(remaining, &all[i])
		}
	}
	stopsWith := func(reputation risk.Reputation) bool {
		for _, other := range remaining {
			if report := other.Report(); report.Listing.Reporter == reputation.Reporter {
				report.Reputation = reputation
			}
		}
		return view.StrictestAdvice(at.Key.Kind, at.Key.Token, remaining, now) >= risk.StepUp
	}
	isRead := slices.ContainsFunc(remaining, func(other *risk.ListingDetail) bool { return other.Listing.ID == listing.Listing.ID })
	return isRead && stopsWith(loss.Before) && !stopsWith(loss.After), nil
}

func (loss *Loss) ends(listing *risk.ListingDetail) bool {
	return loss.Ends != nil && loss.Ends(listing.Listing.ID)
}
