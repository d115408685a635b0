package risk

// This file closes complaints whose listing has ended before anybody answered them. The listing was
// lifted or undone, or it expired, or its reporter did not answer in time.

// closeComplaintOf closes the complaint about a listing that is undone, or lifted without an answer to the
// complaint. An undo or a lift by the reporter concedes the complaint. closeComplaintOf returns the changed
// listing.
func (s *step) closeComplaintOf(l *Listing, raw []byte, reason LiftReason) (*Listing, []byte, error) {
	if !l.Disputed() {
		return l, raw, nil
	}
	if err := s.reserveChangesTwice(l); err != nil {
		return l, raw, err
	}
	c := &Complaint{ID: l.Dispute.Complaint}
	previous, err := s.load(c.key(), c.read)
	if err != nil || previous == nil {
		return l, raw, err
	}
	endState := Void
	if s.cmd.Params.Kind() == KindUndo {
		endState = Conceded // countUndone counts the complaint
	} else if l.Reporter == s.cmd.Author {
		endState = Conceded
		s.countConcession(l, countComplaintErrors(Conceded, c.Ground, l.isUnansweredAt(s.now)), reason)
	}
	due := l.purgeAt()
	l.setDeadlines(0, 0)
	if err := s.saveCase(l, raw, due); err != nil {
		return l, raw, err
	}
	if err := s.closeComplaint(c, previous, endState, s.now, ItemID{}); err != nil {
		return l, raw, err
	}
	return s.loadTarget(l.ID)
}

// reserveChangesTwice is [step.reserveChanges] for an item that changes the case twice. It refuses
// the item if the command cannot make both changes, but counts only the first. The second change is
// counted when it is made.
func (s *step) reserveChangesTwice(l *Listing) error {
	n, err := s.countLinks(l.members())
	if err != nil {
		return err
	}
	n += len(l.others())
	if err := s.reserveChangesFor(2 * n); err != nil {
		return err
	}
	s.changedOthers -= n
	return nil
}

// moveComplaint moves an open complaint to another listing of the case, because its own listing
// leaves the case.
func (s *step) moveComplaint(l *Listing, to ListingID) error {
	if !l.Disputed() {
		return nil
	}
	c := &Complaint{ID: l.Dispute.Complaint}
	previous, err := s.load(c.key(), c.read)
	l.setDeadlines(0, 0)
	if err != nil || previous == nil || c.Listing != l.ID {
		return err
	}
	c.Listing = to
	return s.Put(Change{Key: c.key(), Old: previous, New: c.appendTo(nil), OldDue: c.Next, NewDue: c.Next})
}

// sweepComplaints closes complaints whose listing has ended, for example because the reporter did
// not answer. It removes closed complaints after their retention. The advice of a listing does not
// depend on this sweep, because checks read the deadlines in the listing.
func (s *step) sweepComplaints(now int64) error {
	keys, err := s.Due(tableComplaint, now, MaxRemovals)
	if err != nil {
		return err
	}
	for _, key := range keys {
		c := &Complaint{ID: ID(key[1:])}
		previous, err := s.load(key, c.read)
		if err == nil && c.State.Closed() {
			err = s.Put(Change{Key: key, Old: previous, OldDue: c.Next})
		} else if err == nil {
			err = s.closeLapsed(c, previous, now)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// closeLapsed closes a complaint if its listing has ended. Otherwise it sets the time of the next
// sweep.
func (s *step) closeLapsed(c *Complaint, previous []byte, now int64) error {
	l, err := LoadListing(s, c.Listing)
	if err != nil {
		return err
	}
	switch {
	case l == nil || l.Dispute.Complaint != c.ID || l.State.Terminal():
		return s.closeComplaint(c, previous, Void, now, ItemID{})
	case c.Ends != 0 && l.endsByComplaint():
		canAnswer, err := s.canAnswer(l.Reporter)
		if canAnswer {
			s.countLostComplaint(l, countComplaintErrors(Lapsed, c.Ground, true))
		}
		if err != nil {
			return err
		}
		return s.closeComplaint(c, previous, Lapsed, c.Ends, ItemID{})
	case l.StateAt(now).Terminal():
		return s.closeComplaint(c, previous, Void, l.Item.Expiry, ItemID{})
	}
	due := c.Next // the listing now expires later
	c.Next = l.Item.Expiry
	return s.Put(Change{Key: c.key(), Old: previous, New: c.appendTo(nil), OldDue: due, NewDue: c.Next})
}
