// Package silenced counts the listings that stop no payment any more because their reporter has lost
// weight.
package silenced

import (
	"cmp"
	"context"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// sampleSize is how many of the reporter's listings of one kind are weighed. The index is sorted by keyed
// hashes, so the first ones are a random sample. Weighing a million would hold up an undo for a minute.
const sampleSize = 10_000

// Loss is a change of one reporter's reputation.
type Loss struct {
	Before, After risk.Reputation
	// Undo, if set, is the cause of the loss. The listings are then weighed as they would be after it.
	Undo *risk.UndoPreview
}

// tally counts the reporter's listings of one kind.
type tally struct{ all, weighed, silenced uint64 }

// Count returns how many of the reporter's listings stop payments at now with the reputation before the
// loss, and none with that after it. It scans the keys of the whole index, unless the precision stays
// the same.
func (loss *Loss) Count(ctx context.Context, reader *store.Reader, view *check.View, now int64) (n uint64, err error) {
	policy := view.Policy()
	if policy.Precision(loss.After) >= policy.Precision(loss.Before) {
		return 0, nil
	}
	var tallies [risk.Kinds]tally
	_, err = reader.ListingsAfter(view.Version, risk.ListingKey{}, 0, func(at *store.ListingCursor) (bool, error) {
		if at.Key.Reporter != loss.After.Reporter {
			return true, nil
		}
		t := &tallies[at.Key.Kind]
		if t.all++; t.weighed == sampleSize {
			return true, nil
		}
		t.weighed++
		isSilenced, err := loss.silences(at, view, now)
		if isSilenced {
			t.silenced++
		}
		return true, cmp.Or(err, ctx.Err())
	})
	for _, t := range tallies {
		n += t.silenced * t.all / max(t.weighed, 1)
	}
	return n, err
}

func (loss *Loss) silences(at *store.ListingCursor, view *check.View, now int64) (bool, error) {
	listing, err := at.Listing()
	if err != nil {
		return false, err
	}
	all, err := at.SubjectListings(listing, now)
	if err != nil {
		return false, err
	}
	listings, isInForce := make([]*risk.ListingDetail, len(all)), false
	for i := range all {
		listings[i] = &all[i]
		if loss.Undo != nil {
			if err := at.AfterUndo(loss.Undo, listings[i]); err != nil {
				return false, err
			}
		}
		isInForce = isInForce || all[i].Listing.ID == listing.Listing.ID && all[i].ActiveAt(now)
	}
	stopsWith := func(reputation risk.Reputation) bool {
		for _, other := range listings {
			if report := other.Report(); report.Listing.Reporter == reputation.Reporter {
				report.Reputation = reputation
			}
		}
		return view.StrictestAdvice(at.Key.Kind, at.Key.Token, listings, now) >= risk.StepUp
	}
	return isInForce && stopsWith(loss.Before) && !stopsWith(loss.After), nil
}
