package risk

// The token index maps each key to one listing. Suppose that a bank lists a phone number, withdraws
// the listing, and later lists the number again. The index then points to the second listing. If
// the hub now erases the first one, the index must keep the second, or checks would not find it.

// firstProtocolKeepingIndexedListings is the first protocol in which an erasure leaves other
// listings in the index. In protocols 6 and 7, an erasure can drop another listing from the index.
// This bug must stay, because old and new nodes must compute the same outcomes. Instead, nodes
// reject such an erasure before it enters the ledger; see [Erase.FindHidden].
const firstProtocolKeepingIndexedListings = 8

// indexClearedListing adds a listing to the index after its text was destroyed. From protocol 8 on,
// it does nothing if that would hide another listing.
func (s *stateMachine) indexClearedListing(l *Listing, token Token) error {
	if s.net.Protocol >= firstProtocolKeepingIndexedListings {
		if _, wouldHide, err := s.findHiddenBy(l, token); err != nil || wouldHide {
			return err
		}
	}
	return s.Link(l.indexKey(token), l.ID)
}

// findHiddenBy returns the listing that currently occupies l's index key. mustStay is true if that
// listing is newer than l or has not ended.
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

// HiddenListing describes a conflict: erasing one listing would drop another from the token index.
type HiddenListing struct{ Erased, Hidden ListingID }

// FindHidden returns a listing that the command would drop from the index if it were applied to st
// at the time now. It returns nil if there is none. From protocol 8 on, it always returns nil.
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

// findHiddenByErasure looks for a listing that erasing id would hide. It checks both index keys
// that an erasure writes: first the token, then the mark (the hash that replaces the token).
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

// originallyMissedListing is called when a report matches an existing listing. During a ledger
// replay, it reports whether the nodes originally missed that listing because an erasure had dropped
// it from the index. A replay lacks the erased token and still finds the listing, so it relies on the
// recorded outcome: Created means that the listing was missed.
func (s *stateMachine) originallyMissedListing() bool {
	return s.recordedStatus == Created && s.net.Protocol >= firstProtocolWithComplaints && s.net.Protocol < firstProtocolKeepingIndexedListings
}
