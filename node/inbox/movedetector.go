package inbox

import (
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk"
)

// NewMoveDetector returns a function that reports whether a listing was lifted in a move, and may still be in force
// under another id. It lets look-back alerts agree with the inbox. The function is not safe for concurrent use.
func NewMoveDetector(state State) func(view *check.View, detail *risk.ListingDetail, now int64) (bool, error) {
	k := newKeeper(nil)
	k.state = state
	return func(view *check.View, detail *risk.ListingDetail, now int64) (bool, error) {
		if hasMoved, err := k.hasMoved(view, detail, now); err != nil || hasMoved {
			return hasMoved, err
		}
		return k.hasMovedWithinToken(view, detail, now)
	}
}

// hasMovedWithinToken is like hasMoved, for a replacement with the same token. A merger moves a whole case, including
// the identifiers whose tokens do not change. Inbox entries follow tokens, so only alerts need this.
func (k *Keeper) hasMovedWithinToken(view *check.View, detail *risk.ListingDetail, now int64) (bool, error) {
	old := &detail.Listing
	if old.State != risk.Withdrawn || old.Cause == (risk.ItemID{}) {
		return false, nil
	}
	lift, err := k.readLift(old.Cause.Leaf)
	if err != nil || lift == nil || lift.author != old.Reporter || !lift.targets[old.ID] {
		return false, err
	}
	listings, _, err := k.state.Reader().StandingAt(view.Version, old.Item.Kind, detail.Body.Token, now)
	if err != nil {
		return false, err
	}
	for i := range listings {
		other := &listings[i].Listing
		isSameClaim := other.Reporter == old.Reporter && other.Item.List == old.Item.List && other.Item.Code == old.Item.Code
		if !isSameClaim || other.ID.Leaf <= old.ID.Leaf {
			continue
		}
		if isOpen, err := k.isOpenOrMoved(view, &listings[i], now); err != nil || isOpen {
			return isOpen, err
		}
	}
	return false, nil
}
