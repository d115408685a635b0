package risk

// Correction describes lifts or complaint answers that an institution is about to send for its own
// listings. Either Reason or Act is set.
type Correction struct {
	Reporter ID
	Listings []ListingID
	Reason   LiftReason   // the listings are lifted
	Act      ComplaintAct // the open complaints about the listings get this answer
}

// ApplyCorrection adds a correction to the preview, in place of an undo. It skips listings that have ended
// or belong to another reporter. It writes to scratch, which the caller must discard.
func (p *UndoPreview) ApplyCorrection(scratch State, c *Correction, now int64) error {
	if p.changed == nil {
		p.reporter, p.changed = c.Reporter, map[ListingID]ListingState{}
	}
	if c.Reporter != p.reporter {
		return refuse(BadField, "reporter", "all commands of a preview must have the same reporter and range")
	}
	s := &stateMachine{State: scratch, cmd: &Command{Author: c.Reporter}}
	if err := s.loadTime(now); err != nil || s.net == nil {
		return err
	}
	reputation := p.resumeReputation(s)
	for _, id := range c.Listings {
		l, err := LoadListing(s, id)
		if err != nil {
			return err
		}
		if _, hasEnded := p.changed[id]; hasEnded || l == nil || l.Reporter != c.Reporter || l.StateAt(s.now).Terminal() {
			continue
		}
		if err := p.correctListing(s, c, l); err != nil {
			return err
		}
	}
	p.after = reputation
	return s.saveReputations()
}

// resumeReputation loads the reporter's reputation as the preview's earlier commands have left it.
func (p *UndoPreview) resumeReputation(s *stateMachine) *Reputation {
	reputation := s.loadReputation(p.reporter)
	if p.after == nil {
		p.before = new(*reputation)
	} else {
		*reputation = *p.after
	}
	return reputation
}

// correctListing charges the reporter as the real command would. It rewrites no listing, so that the
// preview of a large sync costs much less than the sync.
func (p *UndoPreview) correctListing(s *stateMachine, c *Correction, l *Listing) error {
	complaint := &Complaint{ID: l.Dispute.Complaint}
	if l.Disputed() {
		if _, err := s.load(complaint.key(), complaint.read); err != nil {
			return err
		}
	}
	isLate := l.isUnansweredAt(s.now)
	if c.Reason != 0 {
		if l.Disputed() {
			s.countConcession(l, complaintPenalty(Conceded, complaint.Ground, isLate), c.Reason)
		}
		if c.Reason != LiftKeepingCase {
			s.countLift(l, c.Reason, l.Disputed())
		}
		p.markEnded(l, c.Reason != LiftKeepingCase)
		return nil
	}
	isLost := c.Act == Concede || c.Act == Amend || c.Act == Overturn
	if !isLost || !l.Disputed() {
		return nil
	}
	state := complaintTransitions[c.Act].toState
	if state != Mitigated {
		p.markEnded(l, complaint.Ground != NotMe)
	}
	return s.countComplaintEnd(l, state, complaintPenalty(state, complaint.Ground, isLate))
}

func (p *UndoPreview) markEnded(l *Listing, endsCase bool) {
	p.changed[l.ID] = Withdrawn
	if endsCase && l.Case != nil {
		for _, member := range l.Case.Members {
			p.changed[member.Listing] = Withdrawn
		}
	}
}
