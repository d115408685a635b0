package risk

// This file closes complaints whose listing ends before a decision is made. A listing can be
// lifted or undone, or it can expire. It also ends if its reporter does not answer in time.

// closeListingComplaint closes the open complaint about a listing that is being undone or lifted,
// and returns the updated listing. An undo, or a lift by the listing's reporter, counts
// as conceding the complaint.
func (s *stateMachine) closeListingComplaint(l *Listing, raw []byte, reason LiftReason) (*Listing, []byte, error) {
	if !l.Disputed() {
		return l, raw, nil
	}
	if err := s.reserveTwoCaseUpdates(l); err != nil {
		return l, raw, err
	}
	c := &Complaint{ID: l.Dispute.Complaint}
	complaintRaw, err := s.load(c.key(), c.read)
	if err != nil || complaintRaw == nil {
		return l, raw, err
	}
	endState := Void
	if s.cmd.Params.Kind() == KindUndo {
		endState = Conceded // countUndone lowers the reporter's reputation
	} else if l.Reporter == s.cmd.Author {
		endState = Conceded
		s.countConcession(l, complaintPenalty(Conceded, c.Ground, l.isUnansweredAt(s.now)), reason)
	}
	oldPurgeAt := l.purgeAt()
	l.setDeadlines(0, 0)
	if err := s.saveCase(l, raw, oldPurgeAt); err != nil {
		return l, raw, err
	}
	if err := s.closeComplaint(c, complaintRaw, endState, s.now, ItemID{}); err != nil {
		return l, raw, err
	}
	return s.loadTarget(l.ID)
}

// reserveTwoCaseUpdates is for an operation that changes l twice. Each change also affects the rest
// of l's case, which is the group of listings from the same report. A command may change at most
// MaxIndirectChanges such listings. The function checks that there is room for both changes, and
// reserves it for the first. The second calls [stateMachine.reserveChanges] when it is made.
func (s *stateMachine) reserveTwoCaseUpdates(l *Listing) error {
	n, err := s.countLinks(l.members())
	if err != nil {
		return err
	}
	n += len(l.others())
	if err := s.reserveIndirectChanges(2 * n); err != nil {
		return err
	}
	s.indirectChanges -= n
	return nil
}

// moveComplaint reassigns an open complaint from l, which is leaving its case, to the listing
// targetID.
func (s *stateMachine) moveComplaint(l *Listing, targetID ListingID) error {
	if !l.Disputed() {
		return nil
	}
	c := &Complaint{ID: l.Dispute.Complaint}
	complaintRaw, err := s.load(c.key(), c.read)
	l.setDeadlines(0, 0)
	if err != nil || complaintRaw == nil || c.Listing != l.ID {
		return err
	}
	c.Listing = targetID
	return s.Put(Change{Key: c.key(), Old: complaintRaw, New: c.appendTo(nil), OldDue: c.Next, NewDue: c.Next})
}

// sweepComplaints closes complaints whose listing has ended, and removes closed complaints after
// their retention period. Payment checks do not depend on this sweep, because they read the
// deadlines from the listing itself.
func (s *stateMachine) sweepComplaints(now int64) error {
	keys, err := s.Due(tableComplaint, now, MaxRemovals)
	if err != nil {
		return err
	}
	for _, key := range keys {
		c := &Complaint{ID: ID(key[1:])}
		complaintRaw, err := s.load(key, c.read)
		if err == nil && c.State.Closed() {
			err = s.Put(Change{Key: key, Old: complaintRaw, OldDue: c.Next})
		} else if err == nil {
			err = s.closeIfListingEnded(c, complaintRaw, now)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// closeIfListingEnded closes a complaint if its listing has ended. Otherwise it schedules the complaint's
// next sweep.
func (s *stateMachine) closeIfListingEnded(c *Complaint, complaintRaw []byte, now int64) error {
	l, err := LoadListing(s, c.Listing)
	if err != nil {
		return err
	}
	switch {
	case l == nil || l.Dispute.Complaint != c.ID || l.State.Terminal():
		return s.closeComplaint(c, complaintRaw, Void, now, ItemID{})
	case c.Ends != 0 && l.endsByComplaint(): // the reporter did not answer by c.Ends
		canAnswer, err := s.canAnswer(l.Reporter)
		if canAnswer {
			s.countLostComplaint(l, complaintPenalty(Lapsed, c.Ground, true))
		}
		if err != nil {
			return err
		}
		return s.closeComplaint(c, complaintRaw, Lapsed, c.Ends, ItemID{})
	case l.StateAt(now).Terminal():
		return s.closeComplaint(c, complaintRaw, Void, l.Item.Expiry, ItemID{})
	}
	oldNext := c.Next // the listing was extended
	c.Next = l.Item.Expiry
	return s.Put(Change{Key: c.key(), Old: complaintRaw, New: c.appendTo(nil), OldDue: oldNext, NewDue: c.Next})
}
