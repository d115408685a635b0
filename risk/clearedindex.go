package risk

// The index of tokens has one listing for each key. Suppose that a bank lists a phone, withdraws
// the listing, and later lists the phone again. The index then leads to the second listing. If the
// hub now erases the first one, the index must keep the second, or checks would not find it.

// firstProtocolKeepingIndexedListings is the first protocol in which an erasure leaves other
// listings in the index. Protocols 6 and 7 drop them. That cannot be corrected within these
// protocols, because old and new nodes must compute the same outcomes. Instead, nodes refuse to
// accept such an erasure; see [Erase.FindHidden].
const firstProtocolKeepingIndexedListings = 8

// linkCleared adds a cleared listing to the index, unless it would hide another listing there.
func (s *stateMachine) linkCleared(l *Listing, token Token) error {
	if s.net.Protocol >= firstProtocolKeepingIndexedListings {
		if _, wouldHide, err := s.findHiddenBy(l, token); err != nil || wouldHide {
			return err
		}
	}
	return s.Link(l.indexKey(token), l.ID)
}

// findHiddenBy returns the listing that has the place of l in the index, and reports whether it
// must keep that place. It must if it is newer than l, or has not ended.
func (s *stateMachine) findHiddenBy(l *Listing, token Token) (other ListingID, mustStay bool, err error) {
	other, isIndexed, err := s.Find(l.indexKey(token))
	if err != nil || !isIndexed || other == l.ID {
		return other, false, err
	}
	if compareIDs(other, l.ID) > 0 {
		return other, true, nil
	}
	_, isCurrent, err := s.loadCurrent(other)
	return other, isCurrent, err
}

// HiddenListing says that erasing one listing would drop another from the index of tokens.
type HiddenListing struct{ Erased, Hidden ListingID }

// FindHidden returns a listing that the command would drop from the index if it were applied to st
// at the time now. It returns nil if there is none, which is always so from protocol 8 on.
func (p *Erase) FindHidden(st State, now int64) (*HiddenListing, error) {
	s := &stateMachine{State: st}
	if err := s.loadTime(now); err != nil || s.net == nil || s.net.Protocol >= firstProtocolKeepingIndexedListings {
		return nil, err
	}
	for _, id := range p.Listings {
		l, isCurrent, err := s.loadCurrent(id)
		if err != nil {
			return nil, err
		}
		if l.record == nil || isCurrent {
			continue // the command refuses this listing
		}
		for _, m := range l.members() {
			hidden, isFound, err := s.findHiddenByErasure(m.Listing)
			if err != nil {
				return nil, err
			}
			if isFound {
				return &HiddenListing{Erased: id, Hidden: hidden}, nil
			}
		}
	}
	return nil, nil
}

// findHiddenByErasure looks at both places that a listing takes in the index while it is erased:
// first under its token, and then under its mark.
func (s *stateMachine) findHiddenByErasure(id ListingID) (hidden ListingID, isFound bool, err error) {
	l, _, err := s.loadMember(id)
	if err != nil || l.erasurePhase() == phaseOnlyMark {
		return hidden, false, err
	}
	body, err := s.Body(l.Rev)
	if err != nil {
		return hidden, false, err
	}
	content, err := DecodeListingBody(body.Data)
	if err != nil {
		return hidden, false, err
	}
	if l.erasurePhase() == 0 {
		if hidden, isFound, err = s.findHiddenBy(l, content.Token); err != nil || isFound {
			return hidden, isFound, err
		}
	}
	return s.findHiddenBy(l, computeMark(content.Token, l.Reporter, l.Item.Origin))
}

// wasHidden is called if a report finds a listing to update. It reports whether this is a replay,
// and the nodes did not find that listing at the time, because an erasure had dropped it from their
// index. A replay lacks the erased token, so it cannot repeat that mistake by itself.
func (s *stateMachine) wasHidden() bool {
	return s.recordedStatus == Created && s.net.Protocol >= firstProtocolWithComplaints && s.net.Protocol < firstProtocolKeepingIndexedListings
}
