package lookback

import (
	"slices"

	"github.com/risknet/risknet/node/base/moves"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// If a note contains a subject's tokens of several epochs, the replacement of a moved listing is known exactly.
// The replacement then inherits what the institution was told about the old listing, so the move raises no alert.

// followReplacements returns the notified listings with replacements in the place of moved listings. It adds the listings
// whose alerts must wait to e.current.
func (e *noteExaminer) followReplacements(notified []store.NotifiedListing, checkedAt int64) (told []store.NotifiedListing, err error) {
	inherited, err := e.inheritAcrossEpochs(notified)
	if err != nil {
		return nil, err
	}
	for _, old := range notified {
		if old.Advice > risk.Allow && e.mergeListingsOfCase(e.current, old.Listing) == nil {
			if old, err = e.followMissing(old, checkedAt); err != nil {
				return nil, err
			}
		}
		if !containsListing(told, old.Listing) {
			told = append(told, old)
		}
	}
	return append(told, inherited...), nil
}

func containsListing(listings []store.NotifiedListing, id risk.ListingID) bool {
	return slices.ContainsFunc(listings, func(l store.NotifiedListing) bool { return l.Listing == id })
}

// inheritAcrossEpochs returns an entry for each new listing that repeats a known one under another key. An import
// reports the replacement before it lifts the old listing, so both can be in force.
func (e *noteExaminer) inheritAcrossEpochs(told []store.NotifiedListing) (inherited []store.NotifiedListing, err error) {
	for _, current := range e.current {
		if len(told) == 0 || e.mergeListingsOfCase(told, current.Listing) != nil {
			continue
		}
		_, others, err := e.readAcrossEpochs(current)
		if err != nil {
			return nil, err
		}
		for _, old := range told {
			isRepeat, err := e.keeper.repeats(current, old, others)
			if err != nil {
				return nil, err
			}
			if isRepeat {
				old.Listing = current.Listing
				inherited = append(inherited, old)
			}
		}
	}
	return inherited, nil
}

// repeats reports whether a listing is new only because old's case is moving. others is from readAcrossEpochs.
func (k *Keeper) repeats(current, old store.NotifiedListing, others []*risk.ListingDetail) (bool, error) {
	if old.Code != current.Code || k.stateTime() >= old.Expires {
		return false, nil
	}
	for _, other := range others {
		if isKnown, err := k.inSameReport(old.Listing, other.Listing.ID); err != nil || isKnown {
			return isKnown, err
		}
	}
	// An import can lift the listings of a case in two commands. In between, the rest looks like another case.
	if isRest, err := k.inSameReport(old.Listing, current.Listing); err != nil || !isRest {
		return false, err
	}
	_, hasMoved := k.findMove(old.Listing, false)
	return hasMoved, nil
}

// followMissing returns the entry that represents a listing which is no longer in the answer.
func (e *noteExaminer) followMissing(old store.NotifiedListing, checkedAt int64) (store.NotifiedListing, error) {
	detail, others, err := e.readAcrossEpochs(old)
	if err != nil {
		return old, err
	}
	twin, err := e.findTwin(old, others)
	if err != nil {
		return old, err
	}
	if twin != nil {
		old.Listing = twin.Listing.ID
		return old, nil
	}
	replacement, err := e.keeper.findReplacement(detail, others)
	if err != nil {
		return old, err
	}
	if replacement == nil {
		return e.followInferredMove(old, checkedAt, detail != nil && e.showsAnyReplacement(old, detail))
	}
	next := old
	next.Listing, next.Expires = replacement.Listing.ID, replacement.Listing.Item.Expiry
	switch {
	case e.mergeListingsOfCase(e.current, next.Listing) != nil:
		return next, nil
	case replacement.Listing.ActiveAt(e.keeper.stateTime()): // e.g. it takes effect later
		e.current = append(e.current, old)
		return old, nil
	}
	return e.followMissing(next, checkedAt)
}

// findTwin returns the candidate that repeats an unexpired listing and is in force in an open epoch, or nil.
// After an undone move, that is the older listing.
func (e *noteExaminer) findTwin(old store.NotifiedListing, candidates []*risk.ListingDetail) (*risk.ListingDetail, error) {
	if len(candidates) == 0 || e.keeper.stateTime() >= old.Expires {
		return nil, nil
	}
	oldest, _, err := e.keeper.openEpochs()
	if err != nil {
		return nil, err
	}
	for _, c := range candidates {
		if c.Body.Epoch >= oldest && c.Listing.Item.Code == old.Code && e.mergeListingsOfCase(e.current, c.Listing.ID) != nil {
			return c, nil
		}
	}
	return nil, nil
}

// showsAnyReplacement reports whether the note's tokens would have found the listing's replacement.
func (e *noteExaminer) showsAnyReplacement(old store.NotifiedListing, detail *risk.ListingDetail) bool {
	item := &detail.Listing.Item
	return !moves.MergersAffect(item.Kind) && slices.ContainsFunc(e.query.Subjects[old.Subject].Asked, func(lookup risk.TokenLookup) bool {
		return lookup.Kind == item.Kind && lookup.Scope == item.Scope && lookup.Epoch == detail.Body.Epoch+1
	})
}

// readAcrossEpochs returns a listing, and its reporter's listings of the same subject in other epochs. It returns
// nothing if the subject's tokens are of one epoch, or if the listing is no longer stored.
func (e *noteExaminer) readAcrossEpochs(entry store.NotifiedListing) (detail *risk.ListingDetail, others []*risk.ListingDetail, err error) {
	lookups := e.query.Subjects[entry.Subject].Asked
	if !hasSeveralEpochs(lookups) {
		return nil, nil, nil
	}
	reader, version := e.keeper.state.Reader(), e.keeper.checker.Load().Version
	if detail, err = reader.ByID(version, entry.Listing); err != nil || detail == nil {
		return nil, nil, err
	}
	item := &detail.Listing.Item
	for _, lookup := range lookups {
		if lookup.Epoch == detail.Body.Epoch || lookup.Kind != item.Kind || lookup.Scope != item.Scope {
			continue
		}
		listings, _, err := reader.StandingAt(version, lookup.Kind, lookup.Token, e.keeper.stateTime())
		if err != nil {
			return nil, nil, err
		}
		for i := range listings {
			if listings[i].Listing.Reporter == detail.Listing.Reporter {
				others = append(others, &listings[i])
			}
		}
	}
	return detail, others, nil
}

func hasSeveralEpochs(lookups []risk.TokenLookup) bool {
	return slices.ContainsFunc(lookups, func(lookup risk.TokenLookup) bool { return lookup.Epoch != lookups[0].Epoch })
}

// findReplacedCaseMember returns another listing of old's case whose replacement is known, or nil. A note names
// only one listing of a case, and that listing's subject may be the one without a newer token.
func (e *noteExaminer) findReplacedCaseMember(old store.NotifiedListing) (*store.NotifiedListing, error) {
	for i, subject := range e.query.Subjects {
		if i == int(old.Subject) || !hasSeveralEpochs(subject.Asked) {
			continue
		}
		id, err := e.keeper.findCaseMember(old.Listing, subject.Asked)
		if err != nil {
			return nil, err
		}
		if id == (risk.ListingID{}) {
			continue
		}
		member := old
		member.Listing, member.Subject = id, uint8(i)
		detail, others, err := e.readAcrossEpochs(member)
		if err != nil {
			return nil, err
		}
		if replacement, err := e.keeper.findReplacement(detail, others); err != nil || replacement != nil {
			return &member, err
		}
	}
	return nil, nil
}

// findCaseMember returns the listing of one of the tokens that was reported together with id, or zero.
func (k *Keeper) findCaseMember(id risk.ListingID, lookups []risk.TokenLookup) (risk.ListingID, error) {
	for _, lookup := range lookups {
		listings, _, err := k.state.Reader().StandingAt(k.checker.Load().Version, lookup.Kind, lookup.Token, k.stateTime())
		if err != nil {
			return risk.ListingID{}, err
		}
		for i := range listings {
			if isMember, err := k.inSameReport(id, listings[i].Listing.ID); err != nil || isMember {
				return listings[i].Listing.ID, err
			}
		}
	}
	return risk.ListingID{}, nil
}

func (k *Keeper) inSameReport(a, b risk.ListingID) (bool, error) {
	if a == b {
		return true, nil
	}
	k.moved.mu.Lock()
	defer k.moved.mu.Unlock()
	return k.moved.detector.InSameReport(a, b)
}

// findReplacement returns the candidate to which a listing has moved, or nil.
func (k *Keeper) findReplacement(old *risk.ListingDetail, candidates []*risk.ListingDetail) (*risk.ListingDetail, error) {
	if len(candidates) == 0 {
		return nil, nil
	}
	k.moved.mu.Lock()
	defer k.moved.mu.Unlock()
	return k.moved.detector.ChooseReplacement(old, candidates, k.stateTime())
}
