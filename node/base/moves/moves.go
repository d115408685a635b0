// Package moves tells a moved listing from a lifted one.
//
// After a key rotation or a merger, an import moves a listing: it reports the subject under its new token, and
// lifts the old listing with risk.LiftKeepingCase. The subject is still listed, so no inbox entry or alert may call it cleared.
//
// Real lifts use that reason too. A replacement under a new key names the old token, so [Detector.Successor] is exact.
// One from v0.10.0 does not, nor does one after a merger that the directory has not marked. Then a lift counts as
// a move if the reporter had created a possible replacement, and only for as long as one remains. That is a later
// listing with the same kind, list and risk code, which either has a newer token key and no former tokens, or has a kind
// that mergers affect and was reported just before the lift.
package moves

import (
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/node/base/importrun"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/token"
	"github.com/risknet/risknet/store"
)

// maxCachedLifts is the maximum number of commands in each cache of a Detector.
const maxCachedLifts = 1_000

// State provides the ledger and the listings. The store implements it.
type State interface {
	importrun.Leaves
	Reader() *store.Reader
}

var _ State = (*store.Store)(nil)

// Detector finds moved listings. It is not safe for concurrent use.
type Detector struct {
	state     State
	converter token.Converter
	lifts     map[uint64]*liftCommand // by ledger index
	// reports caches, by ledger index, the first item of the report to which each item of a command belongs.
	reports map[uint64][]uint16
}

// NewDetector returns a Detector with an empty cache.
func NewDetector(state State, converter token.Converter) *Detector {
	return &Detector{state, converter, map[uint64]*liftCommand{}, map[uint64][]uint16{}}
}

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

// HasMoved reports whether a listing was lifted in a move, and may still be in force under another token. It also
// returns true while the commands that would tell are missing from this node's ledger.
func (d *Detector) HasMoved(view *check.View, detail *risk.ListingDetail, now int64) (bool, error) {
	listing := &detail.Listing
	if listing.State != risk.Withdrawn || listing.Cause == (risk.ItemID{}) {
		return false, nil
	}
	lift, err := d.readLift(listing.Cause.Leaf)
	if err != nil || lift == nil {
		return true, err
	}
	if lift.author != listing.Reporter || !lift.targets[listing.ID] {
		return false, nil
	}
	if successor, err := d.Successor(view.Version, detail, now); err != nil {
		return false, err
	} else if successor != nil {
		return d.IsOpenOrMoved(view, successor, now)
	}
	group := groupOf(detail)
	if id, isCached := lift.replacements[group]; isCached {
		if id == (risk.ListingID{}) {
			return false, nil
		}
		replacement, err := d.state.Reader().ByID(view.Version, id)
		if err != nil {
			return false, err
		}
		if isOpen, err := d.IsOpenOrMoved(view, replacement, now); err != nil || isOpen {
			return isOpen, err
		}
	}
	id, isKnown, err := d.findReplacement(view, lift, group, now)
	if err != nil || !isKnown {
		return true, err
	}
	lift.replacements[group] = id
	return id != risk.ListingID{}, nil
}

// Successor returns the listing that names a moved listing's token, or nil. It may have ended or moved since.
func (d *Detector) Successor(version uint64, detail *risk.ListingDetail, now int64) (*risk.ListingDetail, error) {
	if detail.Listing.State != risk.Withdrawn {
		return nil, nil
	}
	var candidates []*risk.ListingDetail
	for _, former := range d.converter.Convert(detail.Body.Epoch, detail.Body.Token) {
		listings, _, err := d.state.Reader().StandingAt(version, detail.Listing.Item.Kind, former, now)
		if err != nil {
			return nil, err
		}
		for i := range listings {
			// An import reports before it lifts, so a later listing is a new report.
			if l := &listings[i].Listing; l.Reporter == detail.Listing.Reporter && l.ID.Leaf <= detail.Listing.Cause.Leaf {
				candidates = append(candidates, &listings[i])
			}
		}
	}
	return d.ChooseReplacement(detail, candidates, now)
}

// Follow returns the last successor of a listing, or else its own id.
func (d *Detector) Follow(version uint64, id risk.ListingID, now int64) (risk.ListingID, error) {
	detail, err := d.state.Reader().ByID(version, id)
	for detail != nil && err == nil {
		id = detail.Listing.ID
		detail, err = d.Successor(version, detail, now)
	}
	return id, err
}

// IsOpenOrMoved reports whether a listing has not ended, or has moved. detail may be nil.
func (d *Detector) IsOpenOrMoved(view *check.View, detail *risk.ListingDetail, now int64) (bool, error) {
	if detail == nil || !detail.Listing.StateAt(now).Terminal() {
		return detail != nil, nil
	}
	return d.HasMoved(view, detail, now)
}

// readLift returns the command at index, or nil if this node lacks that leaf.
func (d *Detector) readLift(index uint64) (*liftCommand, error) {
	if lift := d.lifts[index]; lift != nil {
		return lift, nil
	}
	leaf, command, err := importrun.Read(d.state, index)
	if err != nil || leaf == nil {
		return nil, err
	}
	lift := &liftCommand{index, command.Author, leaf.At, map[risk.ListingID]bool{}, map[listingGroup]risk.ListingID{}}
	for _, item := range command.Items {
		if item.Op == risk.ItemLift && item.Reason == risk.LiftKeepingCase {
			lift.targets[item.Target] = true
		}
	}
	if len(d.lifts) >= maxCachedLifts {
		clear(d.lifts)
	}
	d.lifts[index] = lift
	return lift, nil
}

// findReplacement searches the ledger backward from a lift for a possible replacement of the old listings. It
// returns the zero id if there is none. isKnown is false if the search reached a leaf that this node lacks.
func (d *Detector) findReplacement(view *check.View, lift *liftCommand, old listingGroup, now int64) (id risk.ListingID, isKnown bool, err error) {
	importTime := lift.at // of the earliest command found so far of the import that ended with the lift
	for index := lift.leaf - 1; index > old.leaf; index-- {
		leaf, command, err := importrun.Read(d.state, index)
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
			detail, err := d.state.Reader().ByID(view.Version, reported)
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
			if !group.mayReplace(old, isInImport) || group.epoch > old.epoch && len(detail.Body.FormerTokens) > 0 {
				continue
			}
			if isOpen, err := d.IsOpenOrMoved(view, detail, now); err != nil || isOpen {
				return reported, true, err
			}
		}
	}
	return id, true, nil
}

func (g listingGroup) mayReplace(old listingGroup, isInImport bool) bool {
	mayBeMerged := isInImport && MergersAffect(g.kind)
	return g.kind == old.kind && g.list == old.list && g.code == old.code && (g.epoch > old.epoch || mayBeMerged)
}

// InSameReport reports whether two listings were created as one case. Their records cannot tell after a move,
// because a moved listing leaves its case.
func (d *Detector) InSameReport(a, b risk.ListingID) (bool, error) {
	if a.Leaf != b.Leaf {
		return false, nil
	}
	firstItems, isCached := d.reports[a.Leaf]
	if !isCached {
		leaf, command, err := importrun.Read(d.state, a.Leaf)
		if err != nil || leaf == nil {
			return false, err
		}
		var first uint16
		for i := range command.Items {
			if command.Items[i].Op != risk.ItemAddIdentifier {
				first = uint16(i)
			}
			firstItems = append(firstItems, first)
		}
		if len(d.reports) >= maxCachedLifts {
			clear(d.reports)
		}
		d.reports[a.Leaf] = firstItems
	}
	return int(max(a.Item, b.Item)) < len(firstItems) && firstItems[a.Item] == firstItems[b.Item], nil
}

// MergersAffect reports whether a merger of institutions can change the tokens of a kind.
func MergersAffect(kind risk.Kind) bool {
	return risk.KindsWithCodes.Has(kind) || kind == risk.KindWallet
}

// ChooseReplacement returns the listing to which a key rotation has moved a listing, or nil. The candidates are
// the reporter's listings of the same subject. The replacement may have ended since.
func (d *Detector) ChooseReplacement(detail *risk.ListingDetail, candidates []*risk.ListingDetail, now int64) (best *risk.ListingDetail, err error) {
	old := &detail.Listing
	if old.State != risk.Withdrawn || old.Cause == (risk.ItemID{}) {
		return nil, nil
	}
	lift, err := d.readLift(old.Cause.Leaf)
	if err != nil {
		return nil, err
	}
	if lift != nil && (lift.author != old.Reporter || !lift.targets[old.ID]) {
		return nil, nil
	}
	bestRank := -1
	for _, candidate := range candidates {
		rank := 0
		if candidate.Listing.Item.Code == old.Item.Code { // an import can change the code as it moves a listing
			rank += 2
		}
		if !candidate.Listing.StateAt(now).Terminal() {
			rank++
		}
		if candidate.Body.Epoch > detail.Body.Epoch && rank > bestRank {
			best, bestRank = candidate, rank
		}
	}
	return best, nil
}

// HasMovedWithinToken is like HasMoved, for a replacement with the same token. A merger moves a whole case, including
// the identifiers whose tokens do not change. Inbox entries follow tokens, so only alerts need this.
func (d *Detector) HasMovedWithinToken(view *check.View, detail *risk.ListingDetail, now int64) (bool, error) {
	old := &detail.Listing
	if old.State != risk.Withdrawn || old.Cause == (risk.ItemID{}) {
		return false, nil
	}
	lift, err := d.readLift(old.Cause.Leaf)
	if err != nil || lift == nil || lift.author != old.Reporter || !lift.targets[old.ID] {
		return false, err
	}
	listings, _, err := d.state.Reader().StandingAt(view.Version, old.Item.Kind, detail.Body.Token, now)
	if err != nil {
		return false, err
	}
	for i := range listings {
		other := &listings[i].Listing
		isSameClaim := other.Reporter == old.Reporter && other.Item.List == old.Item.List && other.Item.Code == old.Item.Code
		if !isSameClaim || other.ID.Leaf <= old.ID.Leaf {
			continue
		}
		if isOpen, err := d.IsOpenOrMoved(view, &listings[i], now); err != nil || isOpen {
			return isOpen, err
		}
	}
	return false, nil
}
