package risk

import (
	"cmp"
	"unicode/utf8"
)

// ReviewAt returns the time at which the listing needs a review. The listing's body may specify
// this time. The default is the midpoint of the listing's lifetime, measured from the report time
// or the source date, whichever is later.
func (s *ListingDetail) ReviewAt() int64 { return s.Listing.reviewAt(&s.Body) }

func (l *Listing) reviewAt(body *ListingBody) int64 {
	start := max(l.ReportedAt, l.Item.SourceDate)
	return cmp.Or(body.Review, start+(l.Item.Expiry-start)/2)
}

// StateAt returns the listing's state at time t. After its review date, a listing is [ReviewDue].
// It stays in that state, and in force, until it is renewed with new evidence or expires.
func (s *ListingDetail) StateAt(t int64) ListingState {
	state := s.Listing.StateAt(t)
	if (state == Active || state == Renewed) && t >= s.ReviewAt() {
		return ReviewDue
	}
	return state
}

// mayRenew reports whether an item may renew a listing, without looking at their bodies. The item
// needs a newer source date. A suspended listing cannot be renewed, because only the hub can resume
// it.
func (s *stateMachine) mayRenew(l *Listing, item *Item) bool {
	return s.net.Protocol >= 2 && (l.State == Active || l.State == Renewed) && item.SourceDate > l.Item.SourceDate
}

// isRenewal reports whether an item with changed content renews the listing rather than just
// revising it.
func (s *stateMachine) isRenewal(l *Listing, item *Item, previous Body) (bool, error) {
	if !s.mayRenew(l, item) {
		return false, nil
	}
	body, err := DecodeListingBody(previous.Data)
	if err != nil {
		return false, err
	}
	return s.now >= l.reviewAt(body), nil
}

// suspendOrResume suspends or resumes a listing. Its expiry stays the same. If the listing is
// suspended with its import, it can be suspended again by itself, so that no undo ends the suspension.
func (s *stateMachine) suspendOrResume(item *Item, body Body) (Outcome, error) {
	if err := validateNote(body); err != nil {
		return Outcome{}, err
	}
	l, raw, err := s.loadTarget(item.Target)
	suspends := item.Op == ItemSuspend
	replacesSuspension := suspends && s.suspendedImport == (LeafRange{}) && l.SuspendedImport != (LeafRange{})
	switch {
	case err != nil:
		return Outcome{}, err
	case !s.isHub():
		return Outcome{}, refuse(NotPermitted, "target", "only the hub can suspend and resume a listing; its reporter can lift it")
	case l.StateAt(s.now).Terminal():
		return Outcome{}, endedError(item.Target)
	case suspends == (l.State == Suspended) && !replacesSuspension:
		return Outcome{}, refuse(NothingToDo, "target", "listing %s is %s", item.Target, l.State)
	}
	if err := s.reserveChanges(l); err != nil {
		return Outcome{}, err
	}
	out := Outcome{Status: WasResumed, Target: l.ID}
	l.State, l.ChangedAt = Active, s.now
	if suspends {
		l.State, l.SuspendedImport, out.Status = Suspended, s.suspendedImport, WasSuspended
	}
	l.Cause = s.keepCauseUntil(l.purgeAt())
	if err := s.saveWithSamePurgeTime(l, raw); err != nil {
		return out, err
	}
	return out, s.updateRestOfCase(l, ItemID{})
}

func validateNote(body Body) error {
	if len(body.Data) > MaxTextBytes || !utf8.Valid(body.Data) {
		return refuse(BadField, "note", "must be UTF-8 text of at most %d bytes", MaxTextBytes)
	}
	return nil
}

// endedError returns the refusal for a listing that has already ended.
func endedError(id ItemID) error {
	return refuse(Ended, "target", "listing %s has ended", id)
}

// loadTarget reads the listing that an item refers to. It refuses the item if the listing does not
// exist.
func (s *stateMachine) loadTarget(id ListingID) (*Listing, []byte, error) {
	l := &Listing{ID: id}
	raw, err := s.load(l.key(), l.read)
	if err == nil && raw == nil {
		err = refuse(NotFound, "target", "no listing %s", id)
	}
	return l, raw, err
}

// saveWithSamePurgeTime saves a changed listing. The change must not affect [Listing.purgeAt].
func (s *stateMachine) saveWithSamePurgeTime(l *Listing, raw []byte) error {
	due := l.purgeAt()
	return s.Put(Change{Key: l.key(), Old: raw, New: l.appendTo(nil), OldDue: due, NewDue: due})
}
