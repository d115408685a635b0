package inbox

import (
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk"
)

// hasSuspectMoved ignores the listings of victims, which create no entry.
func (k *Keeper) hasSuspectMoved(view *check.View, detail *risk.ListingDetail, now int64) (bool, error) {
	if detail.Body.Part == risk.CaseRoleVictim {
		return false, nil
	}
	return k.moves.HasMoved(view, detail, now)
}

// hasAnyMoved reports whether any of a token's listings has moved.
func (k *Keeper) hasAnyMoved(view *check.View, listings []risk.ListingDetail, now int64) (bool, error) {
	for i := range listings {
		if hasMoved, err := k.hasSuspectMoved(view, &listings[i], now); err != nil || hasMoved {
			return hasMoved, err
		}
	}
	return false, nil
}

// hasImportMoved reports whether any of an import's listings has moved.
func (k *Keeper) hasImportMoved(view *check.View, imp *knownImport, now int64) (bool, error) {
	for index := imp.From; index < imp.To; index++ {
		summary, err := k.readSummary(index)
		if err != nil {
			return false, err
		}
		if summary == nil || summary.Author != imp.Reporter {
			continue
		}
		for _, id := range summary.ReportedListings {
			detail, err := k.state.Reader().ByID(view.Version, id)
			if err != nil {
				return false, err
			}
			if detail == nil {
				continue
			}
			if hasMoved, err := k.hasSuspectMoved(view, detail, now); err != nil || hasMoved {
				return hasMoved, err
			}
		}
	}
	return false, nil
}

// follow returns the listing to which a listing has moved, or else id. The caller reads that listing, and so meets any error.
func (k *Keeper) follow(view *check.View, id risk.ListingID) risk.ListingID {
	current, _ := k.moves.Follow(view.Version, id, max(k.Now().UnixMilli(), view.Time))
	return current
}
