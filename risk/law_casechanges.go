package risk

import (
	"fmt"
	"slices"
)

// If a command lifts, suspends, resumes, extends or revises one listing of a case, it changes all
// listings of the case in the same way. Reports of measures taken also count for all of them. There
// are two exceptions: [step.leaveCase] ends a single listing, and so does a newer report that omits
// an identifier; see law_cases.go.

// loadMember reads a listing of a case. It must exist, because the listings of a case are removed
// together.
func (s *step) loadMember(id ListingID) (*Listing, []byte, error) {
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

// reserveChanges counts the other listings of the case and its links, because a change of one listing
// changes them all. It refuses the item if the command would change too many listings. Call it before the
// first write.
func (s *step) reserveChanges(l *Listing) error {
	return s.reserveCaseChanges(len(l.others()), l.members())
}

// reserveCaseChanges is [step.reserveChanges] for n listings, and for the links of the members of a case.
func (s *step) reserveCaseChanges(n int, members []CaseMember) error {
	links, err := s.countLinks(members)
	if err != nil {
		return err
	}
	return s.reserveChangesFor(n + links)
}

func (s *step) reserveChangesFor(n int) error {
	if s.changedOthers+n > MaxFollowers {
		return refuse(TooMany, "items", "the cases of these listings have more than %d further identifiers; send fewer items in one command", MaxFollowers)
	}
	s.changedOthers += n
	return nil
}

// updateOthers copies the shared fields of a changed listing to the other listings of its case. If
// contentItem is not zero, the body of that item also replaces their content; see [Case.Says].
func (s *step) updateOthers(changed *Listing, contentItem ItemID) error {
	for _, m := range changed.others() {
		l, raw, err := s.loadMember(m.Listing)
		if err != nil {
			return err
		}
		due := l.purgeAt()
		if l.copyShared(changed); contentItem != (ItemID{}) {
			l.Case.Says = contentItem
		}
		if err := s.saveListing(l, raw, due); err != nil {
			return err
		}
	}
	return nil
}

// leaveCase ends one listing of a case, for example if a phone now belongs to somebody else. The
// other listings stay. If the body of the ended listing has replaced their content, their own
// bodies apply again.
func (s *step) leaveCase(l *Listing, raw []byte) error {
	if err := s.reserveChanges(l); err != nil {
		return err
	}
	rest, body := l.others(), l.Rev
	l.setMembers(nil)
	if err := s.endListing(l, raw, LiftWithdrawn); err != nil {
		return err
	}
	for _, m := range rest {
		other, raw, err := s.loadMember(m.Listing)
		if err != nil {
			return err
		}
		contentItem := other.Speaker()
		due := other.purgeAt()
		if other.setMembers(rest); contentItem != body && len(rest) > 1 {
			other.Case.Says = contentItem
		}
		if err := s.saveListing(other, raw, due); err != nil {
			return err
		}
	}
	return nil
}

// effectiveBody returns the content that applies to a listing: its own body, or the body of
// [Listing.Speaker]. The result is erased if a replay lacks one of them.
func (s *step) effectiveBody(l *Listing) (Body, error) {
	ownBody, err := s.Body(l.Rev)
	speaker := l.Speaker()
	if err != nil || ownBody.Erased() || speaker == (ItemID{}) {
		return ownBody, err
	}
	otherBody, err := s.Body(speaker)
	if err != nil || otherBody.Erased() {
		return otherBody, err
	}
	ownContent, err := DecodeListingBody(ownBody.Data)
	if err != nil {
		return Body{}, err
	}
	otherContent, err := DecodeListingBody(otherBody.Data)
	if err != nil {
		return Body{}, err
	}
	ownBody.Data, err = otherContent.For(ownContent).Encode()
	return ownBody, err
}

// removeCase removes a listing after its retention, together with the other listings of its case,
// because one can use the body of another. The records of measures taken are removed first.
// RemovalsLeft is the number of such records that the command can still remove. If there are more,
// removeCase returns false, and a later command continues.
func (s *step) removeCase(l *Listing, raw []byte, removalsLeft *int) (bool, error) {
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
		if listings[i].record, err = s.removeTakings(listings[i].Listing, listings[i].record, removalsLeft); err != nil || listings[i].Taken != (Taken{}) {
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
