package risk

import (
	"fmt"
	"slices"
)

// A case is the group of listings created by one report. If a command lifts, suspends, resumes,
// extends or revises one of them, the other listings change in the same way. A listing can
// end without the rest of its case in only two ways: through [stateMachine.leaveCase], or because a
// newer report omits its identifier (see law_cases.go).
//
// A listing's content is stored in a separate body, and Listing.Rev is the ID of that body. A later
// report can override the content. Case.Says then holds the ID of the overriding body, and
// [Listing.ContentItem] returns that ID.

// loadMember reads a listing of a case. A missing record is an error, because the listings of a
// case are always removed together.
func (s *stateMachine) loadMember(id ListingID) (*Listing, []byte, error) {
	l := &Listing{ID: id}
	raw, err := s.load(l.key(), l.read)
	if err == nil && raw == nil {
		err = fmt.Errorf("listing %s belongs to a case, but has no record", id)
	}
	return l, raw, err
}

// others returns the other listings of the same case.
func (l *Listing) others() []CaseMember {
	if l.Case == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(l.Case.Members), func(m CaseMember) bool { return m.Listing == l.ID })
}

// reserveChanges counts the listings that change together with l: the rest of its case, and the
// listings that are linked to the case (see link.go). It returns an error if the command would
// change too many listings. Call it before the first write.
func (s *stateMachine) reserveChanges(l *Listing) error {
	return s.reserveCaseChanges(len(l.others()), l.members())
}

// reserveCaseChanges is like [stateMachine.reserveChanges], but counts n listings plus the listings
// that are linked to members.
func (s *stateMachine) reserveCaseChanges(n int, members []CaseMember) error {
	links, err := s.countLinks(members)
	if err != nil {
		return err
	}
	return s.reserveIndirectChanges(n + links)
}

func (s *stateMachine) reserveIndirectChanges(n int) error {
	if s.indirectChanges+n > MaxIndirectChanges {
		return refuse(TooMany, "items", "the command would also change more than %d related listings; send fewer items in one command", MaxIndirectChanges)
	}
	s.indirectChanges += n
	return nil
}

// updateRestOfCase copies the shared fields of a changed listing to the other listings of its case. If
// overrideID is not zero, they also take their content from the body with that ID; see [Case.Says].
func (s *stateMachine) updateRestOfCase(changed *Listing, overrideID ItemID) error {
	for _, m := range changed.others() {
		l, raw, err := s.loadMember(m.Listing)
		if err != nil {
			return err
		}
		oldPurgeAt := l.purgeAt()
		if l.copyShared(changed); overrideID != (ItemID{}) {
			l.Case.Says = overrideID
		}
		if err := s.saveListing(l, raw, oldPurgeAt); err != nil {
			return err
		}
	}
	return nil
}

// leaveCase ends one listing of a case and keeps the others, for example when a phone number has a
// new owner. If the others took their content from the ended listing, they revert to their own.
func (s *stateMachine) leaveCase(l *Listing, raw []byte) error {
	if err := s.reserveChanges(l); err != nil {
		return err
	}
	remaining, endedBodyID := l.others(), l.Rev
	l.setMembers(nil)
	if err := s.endListing(l, raw, LiftWithdrawn); err != nil {
		return err
	}
	for _, m := range remaining {
		other, raw, err := s.loadMember(m.Listing)
		if err != nil {
			return err
		}
		overrideID := other.ContentItem()
		oldPurgeAt := other.purgeAt()
		if other.setMembers(remaining); overrideID != endedBodyID && len(remaining) > 1 {
			other.Case.Says = overrideID
		}
		if err := s.saveListing(other, raw, oldPurgeAt); err != nil {
			return err
		}
	}
	return nil
}

// effectiveBody returns the listing's body, merged with the overriding body if there is one; see
// [Listing.ContentItem]. If either body has been erased, it returns an erased body.
func (s *stateMachine) effectiveBody(l *Listing) (Body, error) {
	ownBody, err := s.Body(l.Rev)
	overrideID := l.ContentItem()
	if err != nil || ownBody.Erased() || overrideID == (ItemID{}) {
		return ownBody, err
	}
	overrideBody, err := s.Body(overrideID)
	if err != nil || overrideBody.Erased() {
		return overrideBody, err
	}
	ownContent, err := DecodeListingBody(ownBody.Data)
	if err != nil {
		return Body{}, err
	}
	overrideContent, err := DecodeListingBody(overrideBody.Data)
	if err != nil {
		return Body{}, err
	}
	ownBody.Data, err = overrideContent.ForIdentifier(ownContent).Encode()
	return ownBody, err
}

// removeCase removes a listing whose retention period is over. It also removes the other listings
// of the case, because they may share a body.
//
// Each measure that an institution took because of a listing is stored in a [MeasureRecord] and
// counted in Listing.Taken. removeCase first deletes up to *removalsLeft of these records. If any
// remain, it returns false and a later command continues the work.
func (s *stateMachine) removeCase(l *Listing, raw []byte, removalsLeft *int) (bool, error) {
	listings := []storedListing{{l, raw}}
	for _, m := range l.others() {
		other, raw, err := s.loadMember(m.Listing)
		if err != nil {
			return false, err
		}
		listings = append(listings, storedListing{other, raw})
	}
	for i := range listings {
		var err error
		if listings[i].record, err = s.removeMeasureRecords(listings[i].Listing, listings[i].record, removalsLeft); err != nil || listings[i].Taken != (CountsByMeasure{}) {
			return false, err
		}
	}
	for _, listing := range listings {
		if err := s.removeListing(listing.Listing, listing.record); err != nil {
			return false, err
		}
	}
	return true, nil
}
