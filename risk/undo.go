package risk

import "slices"

// Undo takes back the changes that a reporter has made to listings by one or several commands, for
// example by an import. Each command is a leaf of the ledger. Many changes can need several Undo
// commands with the same reporter and leaves.
//
//	reporter 16 | u64 from | u64 to | u8 abuse | u16 n { u64 leaf | u16 item }
//
// If the reporter has made a listing in these leaves, the listing ends and its words are destroyed. If the listing is
// older, it is restored as it was before the first change in these leaves. But if its expiry alone was extended, it
// stays as it is. If the command names one listing of a case, the undo is for the whole case.
type Undo struct {
	Reporter ID     // must be the author, unless the hub's threshold of keys signs
	From, To uint64 // the first leaf, and the leaf after the last
	// IsAbuse marks the reports as abuse instead of a mistake. Their listings then end as lifted_error. So each report
	// counts as an error, and is refused if the reporter sends it again. Only the hub may set it, for another
	// institution.
	IsAbuse  bool
	Listings []ListingID
}

// Kind returns [KindUndo].
func (*Undo) Kind() CommandKind { return KindUndo }

func (p *Undo) appendTo(dst []byte) []byte {
	dst = putBool(putU64(putU64(append(dst, p.Reporter[:]...), p.From), p.To), p.IsAbuse)
	dst = putU16(dst, uint16(len(p.Listings)))
	for _, id := range p.Listings {
		dst = id.AppendTo(dst)
	}
	return dst
}

func (p *Undo) read(r *reader) {
	p.Reporter, p.From, p.To, p.IsAbuse = r.id(), r.u64(), r.u64(), r.bool()
	p.Listings = make([]ListingID, r.count(MaxItems, ItemIDBytes))
	for i := range p.Listings {
		p.Listings[i] = r.listing()
	}
}

// coversLeaf reports whether the undo takes back the changes of a leaf.
func (p *Undo) coversLeaf(leaf uint64) bool { return p.From <= leaf && leaf < p.To }

func (p *Undo) validate(s *step) error {
	isForAnother := p.Reporter != s.cmd.Author
	switch {
	case isForAnother && !s.isHub():
		return refuse(NotPermitted, "reporter", "an institution can take back only its own changes; ask the hub to take back others")
	case isForAnother && s.hubSigners() < int(s.net.Threshold):
		return refuse(NeedsCosigner, "signers", "to take back the changes of another institution takes %d hub keys, %d signed", s.net.Threshold, s.hubSigners())
	case p.IsAbuse && !isForAnother:
		return refuse(BadField, "abuse", "can be set only by the hub, for another institution; leave it out")
	case p.From >= p.To || p.To > s.leaf:
		return refuse(BadField, "to", "must be higher than from, and at most the size of the ledger, %d", s.leaf)
	case len(p.Listings) == 0:
		return refuse(BadField, "listings", "the command names no listing; give the changed ones")
	}
	return nil
}

// apply ends the new listings first, and then restores the older ones. The order matters if a listing was withdrawn
// in these leaves and its subject was reported again: the older listing can come back only after the new one has
// ended.
func (p *Undo) apply(s *step) error {
	if err := p.validate(s); err != nil {
		return err
	}
	author, err := LoadInstitution(s, s.cmd.Author)
	if err != nil {
		return err
	}
	s.quarantined = author != nil && author.Stage == StageQuarantined
	s.outcomes = make([]Outcome, len(p.Listings))
	for _, restores := range []bool{false, true} {
		for i, id := range p.Listings {
			if s.outcomes[i].Status != 0 {
				continue
			}
			u := &listingUndo{step: s, Undo: p, recorded: s.recordedAt(i)}
			s.remains = u.recorded.Left
			out, err := u.undoListing(id, restores)
			if refusal, ok := asRefusal(err); ok {
				out, err = Outcome{Status: Refused, Refusal: refusal}, nil
			}
			if err != nil {
				return err
			}
			s.outcomes[i] = out
		}
	}
	return nil
}

// listingUndo takes back the changes of one listing that the command names, and of the other
// listings of its case.
type listingUndo struct {
	*step
	*Undo
	recorded     Outcome // the recorded outcome, in a replay
	caseListings []*undoneListing
}

// undoneListing is one listing of the case, with its earlier versions.
type undoneListing struct {
	storedListing
	isNew        bool              // the listing is from the leaves of the undo, so it ends
	earlier      []*EarlierVersion // versions before each change since From, the newest first
	previous     *Listing          // the version to restore; nil if there is none
	changedLater bool              // the reporter has changed the listing after these leaves
	isLost       bool              // the version to restore has been removed
}

func (u *listingUndo) readListing(id ListingID) (*undoneListing, error) {
	l, raw, err := u.loadTarget(id)
	if err != nil {
		return nil, err
	}
	member := &undoneListing{storedListing: storedListing{l, raw}, isNew: u.coversLeaf(id.Leaf)}
	isComplete := false
	if member.earlier, isComplete, err = u.loadEarlierVersions(l, u.From); err != nil {
		return nil, err
	}
	for _, e := range member.earlier {
		if u.coversLeaf(e.Leaf) {
			member.previous = &e.Listing
		} else {
			member.changedLater = true
		}
	}
	member.isLost = !isComplete && !member.isNew
	if member.isNew {
		member.previous, member.changedLater = nil, !l.State.Terminal() && max(l.Rev.Leaf, l.Speaker().Leaf) >= u.To
	}
	return member, nil
}

// undoListing undoes the changes of one listing that the command names, and of its case. It returns
// the outcome. If restores is false, it only ends new listings. If the undo would also restore an
// older one, it does nothing yet and returns no status.
func (u *listingUndo) undoListing(id ListingID, restores bool) (Outcome, error) {
	first, err := u.readListing(id)
	switch {
	case err != nil:
		return Outcome{}, err
	case first.Reporter != u.Reporter:
		return Outcome{}, refuse(BadField, "listings", "listing %s is of another reporter", id)
	case first.State == Undone && u.IsAbuse && first.isNew:
		return u.markAsAbuse(first)
	case first.isNew && first.hasEndedForGood(u.now), first.State == Undone:
		return Outcome{Status: Unchanged, Target: id}, nil
	}
	if err := u.readCase(first); err != nil {
		return Outcome{}, err
	}
	if !slices.ContainsFunc(u.caseListings, func(member *undoneListing) bool { return member.isNew || member.previous != nil }) {
		return u.outcomeWithoutChange(first)
	}
	olderListings := slices.DeleteFunc(slices.Clone(u.caseListings), func(member *undoneListing) bool { return member.isNew })
	if len(olderListings) > 0 && !restores {
		return Outcome{}, nil
	}
	if err := u.validateUndo(len(olderListings) > 0); err != nil {
		return Outcome{}, err
	}
	versionCount, members := 0, []CaseMember(nil)
	for _, member := range u.caseListings {
		versionCount, members = versionCount+int(member.VersionHistory.Count), append(members, CaseMember{member.ID, member.Item.Kind})
	}
	if err := u.reserveRemovalsFor(versionCount); err != nil {
		return Outcome{}, err
	}
	if err := u.reserveCaseChanges(len(members)-1, members); err != nil {
		return Outcome{}, err
	}
	if len(olderListings) == 0 {
		if err := u.countReport(first); err != nil {
			return Outcome{}, err
		}
	}
	remains, err := u.endNewListings(len(olderListings) > 0)
	if err == nil {
		err = u.restoreOlderListings(olderListings)
	}
	out := Outcome{Status: StatusRestored, Target: id, Left: remains}
	if first.isNew {
		out.Status = StatusUndone
	}
	return out, err
}

// hasEndedForGood reports whether the listing has ended as an error, by a complaint or with its words destroyed.
func (u *undoneListing) hasEndedForGood(now int64) bool {
	return u.StateAt(now).Terminal() && (u.State == LiftedError || u.endsByComplaint() || u.clearedPhase() != 0)
}

func (u *undoneListing) versionRemovedError() error {
	return refuse(TooOld, "listings", "the earlier version of listing %s is gone, because versions are kept for %d days and %d changes; report it again", u.ID, EarlierVersionMillis/dayMillis, MaxEarlierVersions)
}

// outcomeWithoutChange returns the outcome for a listing if the undo finds no change that it could take back.
func (u *listingUndo) outcomeWithoutChange(first *undoneListing) (Outcome, error) {
	switch {
	case first.StateAt(u.now).Terminal():
		return Outcome{}, ended(first.ID)
	case first.isLost || u.coversLeaf(first.Rev.Leaf) || u.coversLeaf(first.Speaker().Leaf):
		return Outcome{}, first.versionRemovedError()
	}
	return Outcome{Status: Unchanged, Target: first.ID}, nil
}

// readCase reads all listings of the case, and the listings that belonged to it before the changes.
func (u *listingUndo) readCase(first *undoneListing) error {
	u.caseListings = []*undoneListing{first}
	ids := []ListingID{first.ID}
	for i := 0; i < len(u.caseListings); i++ {
		members := u.caseListings[i].members()
		if before := u.caseListings[i].previous; before != nil {
			members = slices.Concat(members, before.members())
		}
		for _, m := range members {
			if slices.Contains(ids, m.Listing) {
				continue
			}
			member, err := u.readListing(m.Listing)
			if err != nil {
				return err
			}
			if len(ids) == MaxFollowers {
				return refuse(TooMany, "listings", "listing %s was of a case with more than %d others", first.ID, MaxFollowers)
			}
			ids, u.caseListings = append(ids, m.Listing), append(u.caseListings, member)
		}
	}
	return nil
}

// validateUndo refuses the undo of the whole case if one of its listings cannot be undone.
func (u *listingUndo) validateUndo(restores bool) error {
	newCount := 0
	for _, member := range u.caseListings {
		switch {
		case member.changedLater:
			return refuse(AlreadyExists, "listings", "the reporter of listing %s has changed it again since; undo that first", member.ID)
		case member.hasEndedForGood(u.now), !member.isNew && member.previous == nil && member.StateAt(u.now).Terminal():
			return ended(member.ID)
		case member.isLost, !member.isNew && member.previous == nil:
			return member.versionRemovedError()
		case restores && u.quarantined:
			return refuse(NotPermitted, "author", "a quarantined institution can end listings, but cannot restore any")
		case restores && member.Disputed() && len(u.caseListings) > 1 && !u.hadSameCase():
			return refuse(NotPermitted, "listings", "a complaint about listing %s is open, and the undo would change its case; answer the complaint first", member.ID)
		}
		if member.isNew {
			newCount++
		} else if err := u.refuseRelisted(member); err != nil {
			return err
		}
	}
	if newCount > MaxCase {
		return refuse(TooMany, "listings", "a case has %d new listings; at most %d are possible", newCount, MaxCase)
	}
	return nil
}

// hadSameCase reports whether the case had the same listings before the changes.
func (u *listingUndo) hadSameCase() bool {
	return !slices.ContainsFunc(u.caseListings, func(member *undoneListing) bool {
		return member.previous == nil || !slices.Equal(member.previous.members(), member.members())
	})
}

// refuseRelisted refuses to restore a listing if its reporter has listed the subject again since. It finds the
// subject in the body of the listing. If a replay lacks this body, the recorded outcome decides.
func (u *listingUndo) refuseRelisted(member *undoneListing) error {
	alreadyReported := refuse(AlreadyExists, "listings", "the reporter of listing %s has reported the same again since", member.ID)
	if u.recorded == (Outcome{Status: Refused, Refusal: AlreadyExists}) {
		return alreadyReported
	}
	body, err := u.Body(member.previous.Rev)
	if err != nil || body.Erased() {
		return err
	}
	content, err := DecodeListingBody(body.Data)
	if err != nil {
		return err
	}
	key := member.previous.indexKey(content.Token)
	id, linked, err := u.Find(key)
	if err != nil {
		return err
	}
	if linked && id != member.ID && !u.willEnd(id) {
		other, err := LoadListing(u.step, id)
		if err != nil {
			return err
		}
		// An undo ends a listing as undone or, if it calls the report abuse, as lifted_error.
		isAbuse := u.IsAbuse && u.coversLeaf(id.Leaf) && other != nil && other.State == LiftedError
		if other != nil && other.State != Undone && !isAbuse {
			return alreadyReported
		}
	}
	if key.Beside == (ListingID{}) || len(member.previous.members()) > 1 {
		return nil
	}
	hasOther, err := u.hasListingOfSource(key, member)
	if err == nil && hasOther {
		return alreadyReported
	}
	return err
}

// willEnd reports whether the undo ends a listing.
func (u *listingUndo) willEnd(id ListingID) bool {
	return slices.ContainsFunc(u.caseListings, func(member *undoneListing) bool { return member.isNew && member.ID == id })
}

// hasListingOfSource reports whether the reporter has since made another listing of the same
// subject from the same source. It also looks at listings that were made beside another listing,
// and ignores listings of cases.
func (u *listingUndo) hasListingOfSource(key ListingKey, member *undoneListing) (bool, error) {
	key.Beside = ListingID{}
	list, _, err := u.loadBeside(key)
	if err != nil {
		return false, err
	}
	id, linked, err := u.Find(key)
	if err == nil && linked {
		var indexed storedListing
		var isCurrent bool
		if indexed, isCurrent, err = u.loadCurrent(id); isCurrent {
			list = append(list, indexed)
		}
	}
	return slices.ContainsFunc(list, func(l storedListing) bool {
		return l.ID != member.ID && l.ID.Leaf >= u.From && len(l.members()) == 1 && !u.willEnd(l.ID) && u.sameSource(l.Listing, &member.previous.Item)
	}), err
}

// countReport counts a report that is taken back, and closes the complaint about it.
func (u *listingUndo) countReport(first *undoneListing) error {
	countedListing := *first.Listing // copied before the complaint is closed
	if countedListing.Disputed() {
		if err := u.concedeComplaint(first); err != nil {
			return err
		}
	}
	if countedListing.State != Withdrawn { // a withdrawn report has counted already
		u.countUndone(&countedListing)
	}
	return nil
}

// concedeComplaint closes the complaint about the new listings as conceded, and reads the listings
// again.
func (u *listingUndo) concedeComplaint(first *undoneListing) error {
	if _, _, err := u.closeComplaintOf(first.Listing, first.record, LiftError); err != nil {
		return err
	}
	for _, member := range u.caseListings {
		var err error
		if member.Listing, member.record, err = u.loadMember(member.ID); err != nil {
			return err
		}
	}
	return nil
}

// endNewListings ends the new listings, and returns their remains for the outcome. If leavesCase is
// true, the new listings also leave the case, because its older listings stay.
func (u *listingUndo) endNewListings(leavesCase bool) (allRemains string, err error) {
	var members []CaseMember
	for _, member := range u.caseListings {
		if member.isNew {
			members = append(members, CaseMember{Listing: member.ID, Kind: member.Item.Kind})
		}
	}
	for _, member := range u.caseListings {
		if !member.isNew {
			continue
		}
		l, due := member.Listing, member.purgeAt()
		if leavesCase {
			l.setMembers(members)
		}
		l.DelayFrom = l.delayStartAfterUndo(u.now)
		l.State, l.ChangedAt, l.EndedAt, l.Cause = Undone, u.now, u.now, ItemID{}
		if u.IsAbuse {
			l.State = LiftedError
		}
		if u.IsAbuse && !leavesCase && len(allRemains) == 0 {
			u.countAbuse(l)
		}
		if err := u.saveListing(l, member.record, due); err != nil {
			return "", err
		}
		remains, err := u.destroyWords(l, l.appendTo(nil), len(allRemains)/remainsBytes)
		if err != nil {
			return "", err
		}
		allRemains += string(remains[:])
	}
	return allRemains, nil
}

// markAsAbuse changes listings that an earlier undo has ended to lifted_error, and counts their report as an error.
func (u *listingUndo) markAsAbuse(first *undoneListing) (Outcome, error) {
	if err := u.reserveChanges(first.Listing); err != nil {
		return Outcome{}, err
	}
	u.countAbuse(first.Listing)
	for _, m := range first.members() {
		l, raw, err := u.loadMember(m.Listing)
		if err != nil {
			return Outcome{}, err
		}
		due := l.purgeAt()
		l.State, l.ChangedAt = LiftedError, u.now
		if err := u.saveListing(l, raw, due); err != nil {
			return Outcome{}, err
		}
	}
	return Outcome{Status: StatusUndone, Target: first.ID}, nil
}
