package counters

// An approval is final: the payment counts as paid whatever the advice was, and whichever decline or denial
// follows. So nodes agree on approved payments in any order of events and copies. The approval is recorded in the
// attempt, and for each subject in its marks and its list entry.

// Approve records the approval of a counted payment. p is as for [Store.Correct]. Unlike NotDeclined, Approve does
// not assume that a payment which the table of payments lacks was ever released.
func (s *Store) Approve(p *Payment) {
	if p.Key == 0 {
		return
	}
	sh := s.lock(p.Subject)
	defer sh.mu.Unlock()
	s.noteLate(lateApproval, p)
	earlier := s.findPayment(p)
	old := p.countedAmount(&earlier)
	single := p.withAmount(old)
	if earlier.isCounted && p.Amounts.counting() > old { // see attempt.isRaisedBy
		single = p.withAmount(p.Amounts.counting())
		if s.changeAmount(sh, &single, &earlier, old) {
			s.feed.Load().appendAmount(&single, old)
		}
	}
	wasReleased := earlier.isCounted && !earlier.marks().isPaid()
	switch isKnown := s.approve(sh, &single); {
	case wasReleased:
		s.feed.Load().appendNotDeclined(&single)
	case isKnown:
		s.feed.Load().append(eventApproval, &single)
	}
}

// approve reports whether the subject has counted the payment.
func (s *Store) approve(sh *shard, p *Payment) (isKnown bool) {
	if earlier := s.findPayment(p); earlier.isCounted {
		s.setMarks(sh, p, &earlier, earlier.marks()|markApproved)
		return true
	}
	b, listed := sh.counts.findEntry(p.Subject, uint32(p.Key), p.At)
	if listed != nil {
		listed.setState(true, true)
		s.touchEntry(sh, b, listed)
	}
	return listed != nil
}

// appendNotDeclined announces an approval in the form that all releases apply. Up to v0.6.0, they ignore it if
// IsDenied is set.
func (f *Feed) appendNotDeclined(p *Payment) {
	approved := *p
	approved.IsDenied = false
	f.append(eventCorrection+event(NotDeclined), &approved)
}

// isRelease reports whether an event takes a payment out of the paid ones, unless it was approved.
func (kind event) isRelease(p *Payment) bool {
	return kind == eventCorrection+event(Declined) || kind == eventAnswerAgain && p.IsDenied
}

// repeatApproval corrects a sibling that has released an approved payment. That sibling has missed the approval, or
// runs a release in which approvals are not final.
func (s *Store) repeatApproval(p *Payment) {
	if earlier := s.findPayment(p); earlier.marks().isApproved() {
		s.feed.Load().appendNotDeclined(p)
	}
}

// isRaisedBy reports whether an approved check has a higher amount that was refused, and so was not counted.
func (a *attempt) isRaisedBy(c *Check) bool {
	return !a.hasAmount(c.Amount) && c.Amount > max(a.amounts[0], a.amounts[1])
}

// savedEntry returns an entry of the table of payments without markApproved, which is saved separately.
func savedEntry(entry uint64) (saved uint64, isApproved bool) {
	if marks(entry).isApproved() {
		return entry &^ uint64(markApproved), true
	}
	return entry, false
}

// loadedEntry is the inverse of savedEntry.
func loadedEntry(saved uint64, isApproved bool) uint64 {
	switch {
	case isApproved:
		return saved | uint64(markApproved)
	case marks(saved).has(markDeclined): // up to v0.6.0, a payment could be both denied and declined
		return saved &^ uint64(markDenied)
	}
	return saved
}
