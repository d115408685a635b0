package risk

import (
	"slices"
)

// complaintParty is a party to a complaint. Each action in complaintTransitions is reserved for one
// party.
type complaintParty uint8

const (
	byReporter complaintParty = 1 + iota // the institution that reported the listing
	byFiler                              // the institution that opened the complaint
	byHub                                // the network's operator
)

// complaintTransitions defines, for each action, who may take it, in which states, and the
// resulting state.
var complaintTransitions = map[ComplaintAct]struct {
	allowedParty complaintParty
	fromStates   []ComplaintState
	toState      ComplaintState
}{
	Concede:        {byReporter, []ComplaintState{Open, AwaitingDocuments, Confirmed}, Conceded},
	ConfirmListing: {byReporter, []ComplaintState{Open, AwaitingDocuments}, Confirmed},
	AskPapers:      {byReporter, []ComplaintState{Open}, AwaitingDocuments},
	SendPapers:     {byFiler, []ComplaintState{AwaitingDocuments}, Open},
	Cancel:         {byFiler, []ComplaintState{Open, AwaitingDocuments, Confirmed, Referred}, Cancelled},
	Uphold:         {byHub, []ComplaintState{Confirmed, Referred}, Upheld},
	Amend:          {byHub, []ComplaintState{Confirmed, Referred}, Mitigated},
	Overturn:       {byHub, []ComplaintState{Confirmed, Referred}, Overturned},
}

// complaintPenalty returns the penalty points charged to the reporter when a complaint ends in the
// given state. Conceding on time costs less than ignoring a complaint or being overturned. The
// ground [NoLongerApplies] costs one point less, because the report was true and the subject has
// since fixed the problem.
func complaintPenalty(endState ComplaintState, ground Ground, isLate bool) uint64 {
	penalty := map[ComplaintState]uint64{Conceded: 1, Lapsed: 2, Mitigated: 1, Overturned: 3}[endState]
	if endState == Conceded && isLate {
		penalty++
	}
	if ground == NoLongerApplies && penalty > 0 {
		penalty--
	}
	return penalty
}

// ComplaintErrors returns the errors that an answer costs the reporter from protocol 8 on: usually, and if it is the
// reporter's first lost complaint of a year. The first two together cost at least firstTwo. An amendment is no loss,
// so firstTwo is then zero.
func ComplaintErrors(act ComplaintAct, ground Ground, isLate bool) (usual, first, firstTwo uint64) {
	endState := complaintTransitions[act].toState
	usual = complaintPenalty(endState, ground, isLate)
	if usual == 0 || endState == Mitigated {
		return usual, usual, 0
	}
	return usual, min(usual, maxErrorsForFirstLoss), minErrorsForTwoLosses
}

// applyWithTexts applies a command that covers n complaints and carries one encrypted text for
// each. Because the texts are encrypted, only their length can be validated.
// A [TextRecord] tracks where each text is stored and when it is destroyed.
func (s *stateMachine) applyWithTexts(n int, apply func(i int, text *TextRecord) (Outcome, error)) error {
	if n != len(s.cmd.Items) {
		return refuse(BadField, "items", "received %d texts for %d complaints; send one text per complaint, even if the text is empty", len(s.cmd.Items), n)
	}
	return s.applyItems(func(id ItemID, item *Item, body Body) (Outcome, error) {
		if s.recorded != nil {
			recorded := s.recordedOutcome(int(id.Item))
			// When a listing's content is destroyed, a few hashes of it remain. A ledger replay cannot
			// compute them again, so it takes them from the recorded outcome.
			s.recordedRemains = recorded.Left
			if recorded.Status == Refused && body.Erased() {
				return recorded, nil
			}
		}
		if len(body.Data) > MaxSealedTextBytes {
			return Outcome{}, refuse(BadField, "words", "the text is %d bytes; at most %d are allowed", len(body.Data), MaxSealedTextBytes)
		}
		text := &TextRecord{ID: id, Commitment: item.Commitment, Until: MaxTimeMillis}
		out, err := apply(int(id.Item), text)
		if err != nil {
			return Outcome{}, err
		}
		if err := s.Put(Change{Key: text.key(), New: text.appendTo(nil), NewDue: text.Until}); err != nil || body.Erased() {
			return out, err
		}
		return out, s.KeepBody(id, body)
	})
}

func (p *Complain) apply(s *stateMachine) error {
	return s.applyWithTexts(len(p.Filings), func(i int, text *TextRecord) (Outcome, error) {
		return s.fileComplaint(&p.Filings[i], text)
	})
}

func (s *stateMachine) fileComplaint(f *Filing, text *TextRecord) (Outcome, error) {
	l, raw, err := s.loadTarget(f.Listing)
	if err == nil {
		err = s.validateFiling(l, f)
	}
	if err != nil {
		return Outcome{}, err
	}
	if err := s.reserveChanges(l); err != nil {
		return Outcome{}, err
	}
	if err := s.addOpenComplaints(s.cmd.Author, 1); err != nil {
		return Outcome{}, err
	}
	// Seen is the listing's revision count at the time of filing. Words is the id of a step's text.
	c := &Complaint{ID: f.Complaint, Listing: l.ID, Reporter: l.Reporter, Filer: s.cmd.Author, Ground: f.Ground, State: Open, Seen: l.Revisions,
		Steps: []ComplaintStep{{Words: text.ID, At: s.now}}}
	canAnswer, err := s.canAnswer(l.Reporter)
	if err != nil {
		return Outcome{}, err
	}
	isRepeat, err := s.mayRepeatRuling(l)
	if err != nil {
		return Outcome{}, err
	}
	if !canAnswer || isRepeat {
		c.State = Referred
	}
	l.Dispute.Complaint = c.ID
	return Outcome{Status: Noted, Target: l.ID}, s.enterState(c, nil, l, raw)
}

// validateFiling validates a new complaint, except for its text.
func (s *stateMachine) validateFiling(l *Listing, f *Filing) error {
	existing, err := LoadComplaint(s, f.Complaint)
	switch {
	case err != nil:
		return err
	case f.Complaint.IsZero() || existing != nil:
		return refuse(AlreadyExists, "complaint", "the id is zero or already in use; file the complaint again with a new id")
	case !f.Ground.Valid():
		return refuse(BadField, "ground", "must be one of not_me, identity_stolen, wrong_facts, cured and no_reason_given")
	case l.StateAt(s.now).Terminal():
		return endedError(l.ID)
	case l.Reporter == s.cmd.Author && !s.isHub():
		return refuse(NotPermitted, "listing", "listing %s is your own; lift it instead of filing a complaint", l.ID)
	case l.Reporter == s.net.Hub && l.Item.Origin.Kind == OriginAuthority:
		return refuse(NotPermitted, "listing", "listing %s comes from an authority's list; only that authority can change it", l.ID)
	case l.Disputed():
		return refuse(AlreadyExists, "listing", "a complaint about listing %s is open", l.ID)
	case l.Dispute.Complaint.IsZero():
		return nil
	case l.Dispute.Complaint == l.Dispute.ruling.complaint && !l.Dispute.isCapped():
		return nil // the last complaint was about other evidence
	}
	if isRepeat, err := s.mayRepeatRuling(l); err != nil || isRepeat {
		return err
	}
	lastComplaint, err := LoadComplaint(s, l.Dispute.Complaint)
	if err != nil || lastComplaint == nil || l.Revisions != lastComplaint.Seen {
		return err
	}
	if allowedFrom := lastComplaint.StateSince() + RepeatComplaintDays*dayMillis; s.now < allowedFrom {
		return refuse(TooMany, "listing", "a complaint about listing %s was closed less than %d days ago, and the listing has not been revised since", l.ID, RepeatComplaintDays)
	}
	return nil
}

// MayComplain returns nil if author could file a complaint about the listing at time now, in Unix
// milliseconds. Otherwise it returns the error that filing would produce. It ignores the limit on
// an institution's open complaints.
func MayComplain(st State, author ID, listing ListingID, now int64) error {
	net, err := LoadNetwork(st)
	if err != nil || net == nil {
		return err
	}
	s := &stateMachine{State: st, net: net, cmd: &Command{Author: author}, now: now}
	l, _, err := s.loadTarget(listing)
	if err != nil {
		return err
	}
	return s.validateFiling(l, &Filing{Listing: listing, Complaint: ID{1}, Ground: WrongFacts})
}

// addOpenComplaints adds delta to an institution's number of open complaints. The number is limited,
// because a listing ends if a complaint about it goes unanswered. A flood of complaints could
// otherwise end correct listings. The hub is exempt, because it reviews complaints before filing
// them.
func (s *stateMachine) addOpenComplaints(filer ID, delta int) error {
	if filer == s.net.Hub {
		return nil
	}
	f := &OpenComplaintCount{Filer: filer}
	raw, err := s.load(f.key(), f.read)
	if err != nil {
		return err
	}
	if delta > 0 && f.Open >= MaxOpenComplaints {
		return refuse(TooMany, "complaint", "your institution has %d open complaints; wait until one is closed, or pass this complaint to the hub", f.Open)
	}
	f.Open = uint16(max(0, int(f.Open)+delta))
	return s.save(raw, f)
}

// canAnswer reports whether a reporter may answer complaints, which requires [StageLive].
func (s *stateMachine) canAnswer(reporter ID) (bool, error) {
	inst, err := LoadInstitution(s, reporter)
	return inst != nil && inst.Stage == StageLive, err
}

// enterState computes the deadlines for the complaint's new state. It saves the complaint, the
// listing, and the listing's case, which is the group of listings from the same report.
func (s *stateMachine) enterState(c *Complaint, complaintRaw []byte, l *Listing, raw []byte) error {
	holidays, err := LoadHolidays(s)
	if err != nil {
		return err
	}
	oldPurgeAt, oldNext := l.purgeAt(), c.Next // Next is when sweepComplaints revisits the complaint
	switch c.State {
	case Open:
		c.By = holidays.AddDays(s.now, AnswerDays) // deadline for the next answer
		c.Ends = holidays.AddDays(c.By, LateDays)  // without an answer, the listing ends then
	case Confirmed, Referred:
		c.By, c.Ends = holidays.AddDays(s.now, DecisionDays), 0
	}
	if c.Ends != 0 {
		l.setDeadlines(c.By, c.Ends)
		c.Next = c.Ends
	} else {
		l.setDeadlines(holidays.AddDays(c.By, HubLateDays), 0)
		c.Next = l.Item.Expiry
	}
	if err := s.Put(Change{Key: c.key(), Old: complaintRaw, New: c.appendTo(nil), OldDue: oldNext, NewDue: c.Next}); err != nil {
		return err
	}
	return s.saveCase(l, raw, oldPurgeAt)
}

// saveCase saves a listing, and copies its shared fields to the other listings of the case.
func (s *stateMachine) saveCase(l *Listing, raw []byte, oldPurgeAt int64) error {
	if err := s.saveListing(l, raw, oldPurgeAt); err != nil {
		return err
	}
	return s.updateRestOfCase(l, ItemID{})
}

func (p *AnswerComplaints) apply(s *stateMachine) error {
	return s.applyWithTexts(len(p.Answers), func(i int, text *TextRecord) (Outcome, error) {
		return s.answerComplaint(&p.Answers[i], text)
	})
}

func (s *stateMachine) answerComplaint(a *ComplaintAnswer, text *TextRecord) (Outcome, error) {
	c := &Complaint{ID: a.Complaint}
	complaintRaw, err := s.load(c.key(), c.read)
	if err == nil && complaintRaw == nil {
		err = refuse(NotFound, "complaint", "no complaint %s", a.Complaint)
	}
	if err == nil && a.Act == ShareKeys {
		return s.shareTexts(a, c, complaintRaw, text)
	}
	if err != nil {
		return Outcome{}, err
	}
	l, raw, err := s.loadTarget(c.Listing)
	if refusal, isRefusal := err.(*Error); isRefusal && refusal.Kind == NotFound || err == nil && (l.StateAt(s.now).Terminal() || l.Dispute.Complaint != c.ID) {
		return Outcome{}, refuse(Ended, "complaint", "the disputed listing %s has ended", c.Listing)
	}
	if err == nil {
		err = s.validateAnswer(a, c, l)
	}
	if err == nil {
		// A command may change only a limited number of listings. An answer can change the case
		// twice: first to clear the deadlines, and then to end the listings.
		err = s.reserveTwoCaseUpdates(l)
	}
	if err == nil {
		err = s.reserveCaseVersionRemovals(l)
	}
	if err != nil {
		return Outcome{}, err
	}
	c.Steps = append(c.Steps, ComplaintStep{Words: text.ID, Act: a.Act, At: s.now})
	out := Outcome{Status: Noted, Target: l.ID}
	switch isLate := l.isUnansweredAt(s.now); a.Act {
	case ConfirmListing:
		c.State, c.Basis = Confirmed, a.Basis
		return out, s.enterState(c, complaintRaw, l, raw)
	case AskPapers, SendPapers:
		return out, s.adjustDeadlinesForPapers(a.Act, c, complaintRaw, l, raw)
	default:
		penalty := complaintPenalty(complaintTransitions[a.Act].toState, c.Ground, isLate)
		text.Until = s.now + SealedTextDays*dayMillis
		if err := s.closeComplaint(c, complaintRaw, complaintTransitions[a.Act].toState, s.now, text.ID); err != nil {
			return out, err
		}
		return s.applyDecision(a, c, l, raw, penalty, int(text.ID.Item))
	}
}

// shareTexts gives more readers access to a complaint's encrypted texts. It is allowed in every
// state, until [SealedTextDays] after the complaint ends, and does not change the state.
func (s *stateMachine) shareTexts(a *ComplaintAnswer, c *Complaint, complaintRaw []byte, text *TextRecord) (Outcome, error) {
	closed := c.State.Closed()
	if closed {
		text.Until = c.StateSince() + SealedTextDays*dayMillis
	}
	shares := 0
	for _, step := range c.Steps {
		if step.Act == ShareKeys {
			shares++
		}
	}
	switch {
	case a.Basis != 0 || a.AtMost != 0:
		return Outcome{}, refuse(BadField, "act", "a basis or advice cannot be specified when sharing a complaint's texts")
	case s.cmd.Author != c.Reporter && s.cmd.Author != c.Filer && !s.isHub():
		return Outcome{}, refuse(NotPermitted, "act", "only the reporter, the hub and the institution that opened the complaint can share its texts")
	case closed && s.now >= text.Until:
		return Outcome{}, refuse(Ended, "complaint", "the complaint was closed more than %d days ago, and its texts have been erased", SealedTextDays)
	case shares >= MaxKeyShares || shares >= MaxKeyShares-KeySharesReservedForHub && !s.isHub():
		return Outcome{}, refuse(TooMany, "complaint", "the texts have already been shared %d times; ask the hub", shares)
	}
	c.Steps = append(c.Steps, ComplaintStep{Words: text.ID, Act: ShareKeys, At: s.now})
	return Outcome{Status: Noted, Target: c.Listing}, s.Put(Change{Key: c.key(), Old: complaintRaw, New: c.appendTo(nil), OldDue: c.Next, NewDue: c.Next})
}

// validateAnswer refuses an act that is not valid or not allowed by [complaintTransitions].
func (s *stateMachine) validateAnswer(a *ComplaintAnswer, c *Complaint, l *Listing) error {
	transition, known := complaintTransitions[a.Act]
	state := c.StateAt(s.now)
	canAnswer, err := s.canAnswer(l.Reporter)
	if err != nil {
		return err
	}
	if !canAnswer && (state == Open || state == AwaitingDocuments) {
		state = Referred // the reporter is no longer allowed to answer
	}
	switch {
	case !known:
		return refuse(BadField, "act", "must be a valid action, such as concede or overturn")
	case transition.allowedParty == byReporter && s.cmd.Author != l.Reporter:
		return refuse(NotPermitted, "act", "only the reporter of listing %s can %s", l.ID, a.Act)
	case transition.allowedParty == byFiler && s.cmd.Author != c.Filer:
		return refuse(NotPermitted, "act", "only the institution that opened the complaint can %s", a.Act)
	case transition.allowedParty == byHub && !s.isHub():
		return refuse(NotPermitted, "act", "only the hub can %s", a.Act)
	case state.Closed():
		return refuse(Ended, "complaint", "the complaint is already closed (%s)", state)
	case !slices.Contains(transition.fromStates, state):
		return refuse(BadField, "act", "this action is not possible while a complaint is %s; see risknet complaint show", state)
	case a.Act == AskPapers && (c.Papers != 0 || s.now >= c.By):
		return refuse(TooMany, "act", "documents can be requested only once, and only before the response is overdue")
	case (a.Act == ConfirmListing) != a.Basis.Valid():
		return refuse(BadField, "basis", "a basis is required to confirm a listing, and is not allowed with any other action")
	case a.Act != Amend && a.AtMost != 0 || a.AtMost != 0 && (!a.AtMost.Valid() || a.AtMost == Deny):
		return refuse(BadField, "at_most", "a cap on the advice is allowed only when amending a listing, and must be milder than deny")
	}
	if transition.allowedParty != byHub || l.Reporter != s.net.Hub {
		return nil
	}
	return s.requireAuditor()
}

// requireAuditor refuses the command unless an auditor in [StageLive] signed it. The hub needs that
// signature to rule on its own listing.
func (s *stateMachine) requireAuditor() error {
	for _, signer := range s.cmd.Signers {
		inst, err := LoadInstitution(s, signer.Reporter)
		if err != nil || inst != nil && inst.Role == RoleAuditor && inst.Stage == StageLive {
			return err
		}
	}
	return refuse(NeedsCosigner, "signers", "the hub reported this listing, so an auditor's key must also sign the decision")
}

// adjustDeadlinesForPapers handles requests for supporting documents (papers). AskPapers postpones
// the complaint's deadlines by the time allowed for sending the papers. SendPapers brings the
// deadlines forward again by the unused part of that time.
func (s *stateMachine) adjustDeadlinesForPapers(act ComplaintAct, c *Complaint, complaintRaw []byte, l *Listing, raw []byte) error {
	holidays, err := LoadHolidays(s)
	if err != nil {
		return err
	}
	oldPurgeAt, oldNext := l.purgeAt(), c.Next
	if act == AskPapers {
		c.State = AwaitingDocuments
		c.Papers = holidays.AddDays(s.now, PapersDays) // deadline for sending the papers
		added := c.Papers - s.now
		c.By, c.Ends = c.By+added, c.Ends+added
	} else {
		c.State = Open
		unused := c.Papers - s.now
		c.By, c.Ends, c.Papers = c.By-unused, c.Ends-unused, s.now
	}
	c.Next = c.Ends
	l.setDeadlines(c.By, c.Ends)
	if err := s.Put(Change{Key: c.key(), Old: complaintRaw, New: c.appendTo(nil), OldDue: oldNext, NewDue: c.Next}); err != nil {
		return err
	}
	return s.saveCase(l, raw, oldPurgeAt)
}

// closeComplaint ends a complaint and schedules the destruction of its texts. newTextID identifies
// the current command's text, which is skipped because it is not saved yet. newTextID is zero if
// the complaint ends without an answer.
func (s *stateMachine) closeComplaint(c *Complaint, complaintRaw []byte, endState ComplaintState, endedAt int64, newTextID ItemID) error {
	for _, step := range c.Steps {
		if step.Words == newTextID || step.Words == (ItemID{}) {
			continue
		}
		text := &TextRecord{ID: step.Words}
		raw, err := s.load(text.key(), text.read)
		if err != nil {
			return err
		}
		if raw == nil {
			continue // the text was erased
		}
		oldUntil := text.Until
		text.Until = endedAt + SealedTextDays*dayMillis
		if err := s.Put(Change{Key: text.key(), Old: raw, New: text.appendTo(nil), OldDue: oldUntil, NewDue: text.Until}); err != nil {
			return err
		}
	}
	if err := s.addOpenComplaints(c.Filer, -1); err != nil {
		return err
	}
	oldNext := c.Next
	if newTextID == (ItemID{}) { // the complaint ends without an answer
		c.Steps = append(c.Steps, ComplaintStep{At: endedAt})
	}
	c.State, c.By, c.Ends, c.Next = endState, 0, 0, endedAt+RetentionMillis
	return s.Put(Change{Key: c.key(), Old: complaintRaw, New: c.appendTo(nil), OldDue: oldNext, NewDue: c.Next})
}

// applyDecision applies the result of a closed complaint to the listing. item is the answer's index.
func (s *stateMachine) applyDecision(a *ComplaintAnswer, c *Complaint, l *Listing, raw []byte, penalty uint64, item int) (Outcome, error) {
	out := Outcome{Status: Noted, Target: l.ID}
	isRepeat, err := s.repeatsRuling(l, a)
	if err == nil && !isRepeat { // a ruling affects the reporter's reputation only once
		err = s.countComplaintEnd(l, c.State, penalty)
	}
	if err != nil {
		return out, err
	}
	oldPurgeAt := l.purgeAt()
	l.setDeadlines(0, 0)
	l.Dispute.Freed = c.State == Conceded || c.State == Overturned // the complaint ends the listing
	if c.State == Mitigated || isRepeat {
		if out.ruling, err = s.makeRuling(l, a, item); err != nil {
			return out, err
		}
	}
	if err := s.saveCase(l, raw, oldPurgeAt); err != nil || !l.Dispute.Freed {
		return out, err
	}
	if err := s.endDisputedListing(c, l.ID); err != nil || c.Ground == NoLongerApplies {
		return out, err
	}
	remains, err := s.destroyCaseText(l.ID)
	return Outcome{Status: Erased, Target: l.ID, Left: remains}, err
}

// endDisputedListing ends the listing after a successful complaint. If the ground is not_me (mistaken
// identity), only this identifier is wrong, so the other listings of the case stay.
func (s *stateMachine) endDisputedListing(c *Complaint, id ListingID) error {
	l, raw, err := s.loadTarget(id)
	if err != nil {
		return err
	}
	wrong := l.withSameNumber()
	if others := l.membersExcept(wrong); c.Ground == NotMe && len(others) > 0 {
		for _, m := range others {
			if err := s.clearEndedByComplaint(m.Listing); err != nil {
				return err
			}
		}
		if err := s.leaveCase(l, raw, wrong); err != nil {
			return err
		}
		if l, raw, err = s.loadTarget(id); err != nil {
			return err
		}
	}
	oldPurgeAt := l.purgeAt()
	l.State = LiftedError
	if c.Ground == NoLongerApplies {
		l.State = Withdrawn
	}
	l.ChangedAt, l.EndedAt = s.now, s.now
	return s.saveCase(l, raw, oldPurgeAt)
}

// clearEndedByComplaint resets [Dispute.Freed]. It is called for the listings that remain when a
// complaint ends only one listing of a case.
func (s *stateMachine) clearEndedByComplaint(id ListingID) error {
	l, raw, err := s.loadMember(id)
	if err != nil {
		return err
	}
	l.Dispute.Freed = false
	return s.saveWithSamePurgeTime(l, raw)
}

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
