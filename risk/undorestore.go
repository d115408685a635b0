package risk

// restoreOlderListings restores the previous versions of listings that existed before the undone
// changes.
func (u *listingUndo) restoreOlderListings(olderListings []*listingWithHistory) error {
	revisions := uint16(0)
	var current *Listing // a listing of the case that has not ended
	for _, member := range olderListings {
		revisions = max(revisions, member.Revisions)
		if !member.State.Terminal() {
			current = member.Listing
		}
	}
	wasWithdrawn := len(olderListings) > 0 && current == nil
	if wasWithdrawn && olderListings[0].Item.Origin.Kind == OriginOwn && olderListings[0].EndedAt-olderListings[0].ReportedAt < RetractionGraceDays*dayMillis {
		u.countReports(u.Reporter, 1, 0) // an early withdrawal subtracted the report, so add it back
	}
	for _, member := range olderListings {
		next := *member.previous
		// An undo preserves Taken, the number of measures that institutions took because of the
		// listing.
		next.ReportedAt, next.ChangedAt, next.Taken, next.Dispute = member.ReportedAt, u.now, member.Taken, member.Dispute
		next.Revisions = max(revisions, revisions+1) // increment, but do not wrap around to zero
		next.DelayFrom = member.delayStartAfterUndo(u.now)
		next.setExpiry(member.previous.reporterExpiry())
		if u.net.Protocol >= firstProtocolWithImportMarks {
			u.applyLatestSuspension(&next, olderListings)
		} else {
			u.keepSuspension(&next, current)
		}
		if err := u.restoreListing(member, &next); err != nil {
			return err
		}
	}
	return nil
}

// keepSuspension is applyLatestSuspension for protocol 8. It copies a later suspension or resumption
// from current to next, the version being restored. A suspension is dropped if the hub sends the undo.
func (u *listingUndo) keepSuspension(next, current *Listing) {
	switch {
	case current == nil:
	case current.State == Suspended && !u.isHub():
		next.State, next.Cause = Suspended, current.Cause
	case current.State != Suspended && next.State == Suspended: // the hub has resumed it since
		next.State, next.Cause = Active, current.Cause
	}
}

// restoreListing replaces a listing by its earlier version.
func (u *listingUndo) restoreListing(member *listingWithHistory, next *Listing) error {
	body, err := u.Body(next.Rev)
	if err != nil {
		return err
	}
	// The body is the listing's content. It can be missing when the ledger is replayed, because it
	// may have been erased since.
	if body.Erased() {
		if err := u.unlink(member.Listing); err != nil {
			return err
		}
	}
	for _, e := range member.earlier {
		if err := u.dropEarlierVersion(e, next.Rev); err != nil {
			return err
		}
	}
	if member.Rev != next.Rev {
		if err := u.DropBody(member.Rev); err != nil {
			return err
		}
	}
	u.countScope(member.Item.Scope, -1)
	u.countScope(next.Item.Scope, 1)
	// The stored reason for the last suspension or resumption (the cause) must be kept as long as
	// the listing.
	if err := u.extendCauseRetention(next); err != nil {
		return err
	}
	if err := u.Put(Change{Key: next.key(), Old: member.record, New: next.appendTo(nil), OldDue: member.purgeAt(), NewDue: next.purgeAt()}); err != nil || body.Erased() {
		return err
	}
	content, err := DecodeListingBody(body.Data)
	if err != nil {
		return err
	}
	return u.restoreIndexEntry(next, content.Token)
}
