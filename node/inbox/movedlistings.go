package inbox

import (
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/node/importrun"
	"github.com/risknet/risknet/risk"
)

// After a key rotation or a merger, an import moves a listing: it reports the subject under its new token, and
// lifts the old listing with risk.LiftKeepingCase. The subject is still listed, so its entry must not say "cleared".
//
// Nodes cannot tell that two tokens belong to one subject, and real lifts use that reason too. So a lift counts as
// a move if the reporter had created a possible replacement, and only for as long as one remains. That is a later
// listing with the same kind, list and risk code, which either has a newer token key, or has a kind that mergers
// affect and was reported just before the lift.

// maxCachedLifts is the maximum number of commands in Keeper.lifts.
const maxCachedLifts = 1_000

// liftCommand is a command that has lifted listings.
type liftCommand struct {
	leaf    uint64
	author  risk.ID
	at      int64
	targets map[risk.ListingID]bool // the listings lifted with risk.LiftKeepingCase
	// replacements caches the results of findReplacement. The zero id means that there is none.
	replacements map[listingGroup]risk.ListingID
}

// listingGroup identifies the listings of a liftCommand that have the same possible replacements.
type listingGroup struct {
	leaf  uint64
	kind  risk.Kind
	list  risk.List
	code  uint16
	epoch risk.Epoch
}

func groupOf(detail *risk.ListingDetail) listingGroup {
	item := &detail.Listing.Item
	return listingGroup{detail.Listing.ID.Leaf, item.Kind, item.List, item.Code, detail.Body.Epoch}
}

// hasMoved reports whether a listing was lifted in a move, and may still be in force under another token. It also
// returns true while the commands that would tell are missing from this node's ledger.
func (k *Keeper) hasMoved(view *check.View, detail *risk.ListingDetail, now int64) (bool, error) {
	listing := &detail.Listing
	if listing.State != risk.Withdrawn || listing.Cause == (risk.ItemID{}) || detail.Body.Part == risk.CaseRoleVictim {
		return false, nil
	}
	lift, err := k.readLift(listing.Cause.Leaf)
	if err != nil || lift == nil {
		return true, err
	}
	if lift.author != listing.Reporter || !lift.targets[listing.ID] {
		return false, nil
	}
	group := groupOf(detail)
	if id, isCached := lift.replacements[group]; isCached {
		if id == (risk.ListingID{}) {
			return false, nil
		}
		replacement, err := k.state.Reader().ByID(view.Version, id)
		if err != nil {
			return false, err
		}
		if isOpen, err := k.isOpenOrMoved(view, replacement, now); err != nil || isOpen {
			return isOpen, err
		}
	}
	id, isKnown, err := k.findReplacement(view, lift, group, now)
	if err != nil || !isKnown {
		return true, err
	}
	lift.replacements[group] = id
	return id != risk.ListingID{}, nil
}

// isOpenOrMoved reports whether a listing has not ended, or has moved. detail may be nil.
func (k *Keeper) isOpenOrMoved(view *check.View, detail *risk.ListingDetail, now int64) (bool, error) {
	if detail == nil || !detail.Listing.StateAt(now).Terminal() {
		return detail != nil, nil
	}
	return k.hasMoved(view, detail, now)
}

// readLift returns the command at index, or nil if this node lacks that leaf.
func (k *Keeper) readLift(index uint64) (*liftCommand, error) {
	if lift := k.lifts[index]; lift != nil {
		return lift, nil
	}
	leaf, command, err := importrun.Read(k.state, index)
	if err != nil || leaf == nil {
		return nil, err
	}
	lift := &liftCommand{index, command.Author, leaf.At, map[risk.ListingID]bool{}, map[listingGroup]risk.ListingID{}}
	for _, item := range command.Items {
		if item.Op == risk.ItemLift && item.Reason == risk.LiftKeepingCase {
			lift.targets[item.Target] = true
		}
	}
	if len(k.lifts) >= maxCachedLifts {
		clear(k.lifts)
	}
	k.lifts[index] = lift
	return lift, nil
}

// findReplacement searches the ledger backward from a lift for a possible replacement of the old listings. It
// returns the zero id if there is none. isKnown is false if the search reached a leaf that this node lacks.
func (k *Keeper) findReplacement(view *check.View, lift *liftCommand, old listingGroup, now int64) (id risk.ListingID, isKnown bool, err error) {
	importTime := lift.at // of the earliest command found so far of the import that ended with the lift
	for index := lift.leaf - 1; index > old.leaf; index-- {
		leaf, command, err := importrun.Read(k.state, index)
		if err != nil || leaf == nil {
			return id, false, err
		}
		isInImport := importTime-leaf.At <= importrun.MaxPauseBeforeRemovals
		if _, ok := command.Params.(*risk.Listings); !ok || command.Author != lift.author {
			continue
		}
		if isInImport {
			importTime = leaf.At
		}
		for _, reported := range importrun.SummarizeCommand(index, leaf, command).ReportedListings {
			if reported.Leaf != index { // only renewed or revised
				continue
			}
			detail, err := k.state.Reader().ByID(view.Version, reported)
			if err != nil {
				return id, false, err
			}
			if detail == nil {
				continue
			}
			group := groupOf(detail)
			// A rerun can finish an interrupted rotation much later, so search back to the last use of the old key.
			if !isInImport && group.epoch == old.epoch {
				return id, true, nil
			}
			if !group.mayReplace(old, isInImport) {
				continue
			}
			if isOpen, err := k.isOpenOrMoved(view, detail, now); err != nil || isOpen {
				return reported, true, err
			}
		}
	}
	return id, true, nil
}

func (g listingGroup) mayReplace(old listingGroup, isInImport bool) bool {
	mayBeMerged := isInImport && (risk.KindsWithCodes.Has(g.kind) || g.kind == risk.KindWallet)
	return g.kind == old.kind && g.list == old.list && g.code == old.code && (g.epoch > old.epoch || mayBeMerged)
}

// hasAnyMoved reports whether any of a token's listings has moved.
func (k *Keeper) hasAnyMoved(view *check.View, listings []risk.ListingDetail, now int64) (bool, error) {
	for i := range listings {
		if hasMoved, err := k.hasMoved(view, &listings[i], now); err != nil || hasMoved {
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
			if hasMoved, err := k.hasMoved(view, detail, now); err != nil || hasMoved {
				return hasMoved, err
			}
		}
	}
	return false, nil
}
