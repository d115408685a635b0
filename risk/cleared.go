package risk

import (
	"time"
)

// From protocol 6 on, a listing is cleared if it is lifted as a false report or ended by a
// complaint. Clearing has two phases. First the listing's text is destroyed, that is, everything in
// the body except the token (the hashed identifier). After [ClearedTokenRetentionDays], the token
// is destroyed too.
//
// The network must still recognise the false report if it is sent again. So three values remain
// after the body is destroyed. They are called the remains:
//
//   - the mark, a fingerprint that hashes the token, the reporter and the source
//   - four bytes of the hash of the reporter's reference number
//   - the day of the last fraud
//
// In the listing's record, the remains replace the body's hash (the commitment). The layout is:
//
//	mark 16 | reference 4 | u16 day | u8 phase | zeros 9
//
// The remains are also written to the command's outcome in the ledger, because a later replay of
// the ledger cannot compute them from the destroyed body.
//
// An [Undo] also destroys the text. It needs no remains, because the reporter is allowed to send an
// undone report again. The whole record is removed after [ClearedTokenRetentionDays], unless the
// undo flags the report as abuse.
const (
	// ClearedTokenRetentionDays is the number of days for which a cleared listing keeps its token. Until the token
	// is destroyed, the listing can still be looked up.
	ClearedTokenRetentionDays = 30

	remainsLength = 16 + 4 + 2 // mark, reference and day

	phaseOnlyToken = 1 // the body contains only the token
	phaseOnlyMark  = 2 // the body contains only the mark
)

const clearedTokenRetentionMillis = ClearedTokenRetentionDays * int64(24*time.Hour/time.Millisecond)

// computeMark returns the hash that replaces a destroyed token; see [Mark].
func computeMark(token Token, reporter ID, origin Origin) Token {
	if origin.Kind == OriginOwn {
		origin.Ref = ID{} // one mark for all of the reporter's internal lists
	}
	sum := hashWithDomain(domainCleared, token[:], reporter[:], []byte{uint8(origin.Kind)}, origin.Ref[:])
	return Token(sum[:16])
}

// remains computes the values that are kept when the listing is cleared.
func (l *Listing) remains(body *ListingBody) (remains [remainsLength]byte) {
	mark := computeMark(body.Token, l.Reporter, l.Item.Origin)
	copy(remains[:], mark[:])
	evidence := fingerprintEvidence(body)
	copy(remains[16:], evidence[:])
	return remains
}

// evidenceFingerprint identifies the evidence of a report: reference 4 | u16 day.
type evidenceFingerprint [6]byte

func fingerprintEvidence(body *ListingBody) evidenceFingerprint {
	return evidenceFingerprint(putU16(referenceHash(body.Reference), fraudDay(body)))
}

// isSupersededBy reports whether body has new evidence: a different reference or a later day of fraud.
func (e evidenceFingerprint) isSupersededBy(body *ListingBody) bool {
	return body.Reference != "" && string(referenceHash(body.Reference)) != string(e[:4]) || fraudDay(body) > uint16(e[4])<<8|uint16(e[5])
}

func referenceHash(reference string) []byte {
	if reference == "" {
		return make([]byte, 4)
	}
	sum := hashWithDomain(domainCleared, []byte(reference))
	return sum[:4]
}

func fraudDay(body *ListingBody) uint16 {
	return uint16(max(0, min(max(body.OccurredFrom, body.OccurredTo)/dayMillis, 1<<16-1)))
}

// erasurePhase returns phaseOnlyToken or phaseOnlyMark, or zero if the listing is not cleared. It
// recognises a cleared listing by the nine zero bytes at the end of its commitment. The commitment
// of any other listing is a real hash, which does not end that way.
func (l *Listing) erasurePhase() uint8 {
	c := &l.Item.Commitment
	if [9]byte(c[remainsLength+1:]) != [9]byte{} {
		return 0
	}
	return c[remainsLength]
}

// remainingEvidence returns the evidence in the remains of a cleared listing.
func (l *Listing) remainingEvidence() evidenceFingerprint {
	return evidenceFingerprint(l.Item.Commitment[16:remainsLength])
}

// clearedBody returns the body of a cleared listing, which contains only the tokens or the mark.
func clearedBody(token Token, epoch Epoch, former ...Token) Body {
	body := ListingBody{Token: token, FormerTokens: former, Epoch: epoch, Part: CaseRoleSuspect, Action: Allow, Purposes: AllPurposes}
	data, err := body.Encode()
	if err != nil {
		panic(err) // cannot happen, because no field exceeds a limit
	}
	return Body{Data: data}
}

// MatchesBody reports whether b is the listing's body. It verifies b against the commitment, or
// against the remains if the listing is cleared.
func (l *Listing) MatchesBody(b *Body) bool {
	phase := l.erasurePhase()
	if phase == 0 {
		return !b.Erased() && b.Commit() == l.Item.Commitment
	}
	content, err := DecodeListingBody(b.Data)
	if err != nil {
		return false
	}
	mark, former := content.Token, []Token(nil)
	if phase == phaseOnlyToken {
		mark, former = computeMark(content.Token, l.Reporter, l.Item.Origin), content.FormerTokens
	}
	bare := clearedBody(content.Token, content.Epoch, former...)
	return string(mark[:]) == string(l.Item.Commitment[:16]) && string(bare.Data) == string(b.Data) && b.Salt == [16]byte{}
}

// destroyCaseText destroys the text of an ended listing and of the other listings of its case. It
// returns their concatenated remains, which go into the outcome.
func (s *stateMachine) destroyCaseText(id ListingID) (allRemains string, err error) {
	l, _, err := s.loadTarget(id)
	if err != nil {
		return "", err
	}
	for i, m := range l.members() {
		member, raw, err := s.loadMember(m.Listing)
		if err != nil {
			return "", err
		}
		remains, err := s.destroyText(member, raw, i)
		if err != nil {
			return "", err
		}
		allRemains += string(remains[:])
	}
	return allRemains, nil
}

// destroyText reduces the body of one listing to its token, and returns the listing's remains. In a
// ledger replay the body may be missing. The remains are then copied from the recorded outcome,
// which covers every listing in the case. position is l's index in the case.
func (s *stateMachine) destroyText(l *Listing, raw []byte, position int) (remains [remainsLength]byte, err error) {
	body, err := s.Body(l.Rev)
	if err != nil {
		return remains, err
	}
	var content *ListingBody
	if body.Erased() { // only in a replay
		copy(remains[:], s.recordedRemains[min(len(s.recordedRemains), position*remainsLength):])
	} else if content, err = DecodeListingBody(body.Data); err != nil {
		return remains, err
	} else {
		remains = l.remains(content)
	}
	var commitment Hash
	copy(commitment[:], remains[:])
	commitment[remainsLength] = phaseOnlyToken
	if l.Case != nil {
		l.Case.Says = ItemID{} // the ID of the report that overrode the body
	}
	if err := s.destroyEarlierVersions(l); err != nil {
		return remains, err
	}
	if content == nil {
		return remains, s.replaceWithClearedBody(l, raw, commitment, nil, Token{})
	}
	bare := clearedBody(content.Token, content.Epoch, content.FormerTokens...)
	return remains, s.replaceWithClearedBody(l, raw, commitment, &bare, content.Token)
}

// destroyToken destroys the token of a cleared listing, so that only the mark remains. It needs no
// body, so every replay writes the same record.
func (s *stateMachine) destroyToken(l *Listing, raw []byte) error {
	commitment := l.Item.Commitment
	commitment[remainsLength] = phaseOnlyMark
	mark := Token(commitment[:16])
	bare := clearedBody(mark, 0)
	return s.replaceWithClearedBody(l, raw, commitment, &bare, mark)
}

// replaceWithClearedBody replaces the body of a listing, or removes it if body is nil. The new body is
// stored under an item number of at least MaxItems. Real items have lower numbers, so the body
// cannot be mistaken for part of a signed command.
func (s *stateMachine) replaceWithClearedBody(l *Listing, raw []byte, commitment Hash, body *Body, token Token) error {
	if err := s.unlink(l); err != nil {
		return err
	}
	if err := s.DropBody(l.Rev); err != nil {
		return err
	}
	oldPurgeAt := l.purgeAt()
	l.Rev, l.Item.Commitment = ItemID{Leaf: s.leaf, Item: MaxItems + s.clearedBodyCount}, commitment
	s.clearedBodyCount++
	if body != nil {
		if err := s.KeepBody(l.Rev, *body); err != nil {
			return err
		}
	}
	if err := s.Put(Change{Key: l.key(), Old: raw, New: l.appendTo(nil), OldDue: oldPurgeAt, NewDue: l.purgeAt()}); err != nil || body == nil {
		return err
	}
	return s.indexClearedListing(l, token)
}

// refuseRepeatedFalseReport refuses a report that repeats a false report by the same author, even
// though the earlier listing's token has been destroyed. It finds that listing by its mark. See
// [stateMachine.refuseWithoutNewEvidence].
func (s *stateMachine) refuseRepeatedFalseReport(key ListingKey, item *Item, body Body) error {
	if s.net.Protocol < firstProtocolWithComplaints {
		return nil
	}
	if s.authorHasFalseReports == nil { // most reporters have no false reports, so the lookup can be skipped
		r, err := LoadReputation(s, s.cmd.Author)
		if err != nil {
			return err
		}
		s.authorHasFalseReports = new(r.Errors > 0 || r.hasPenaltyList) // errors expire earlier than marks
	}
	// A link extends a merchant's listing to its new number. False links are not counted in Errors,
	// so a link always needs the lookup.
	if !*s.authorHasFalseReports && item.Origin.Kind != OriginLink {
		return nil
	}
	key.Token = computeMark(key.Token, key.Reporter, item.Origin)
	id, found, err := s.Find(key)
	if err != nil || !found {
		return err
	}
	l, err := LoadListing(s, id)
	if err != nil || l == nil {
		return err
	}
	return s.refuseWithoutNewEvidence(l, item, body)
}

// Erase destroys the content of ended listings and of complaints, on every node. Its byte layout
// is:
//
//	u16 n { u64 leaf | u16 item } | u16 n { complaint 16 }
type Erase struct {
	Listings   []ListingID
	Complaints []ID
}

// Kind returns [KindErase].
func (*Erase) Kind() CommandKind { return KindErase }

func (p *Erase) appendTo(dst []byte) []byte {
	dst = putU16(dst, uint16(len(p.Listings)))
	for _, id := range p.Listings {
		dst = id.AppendTo(dst)
	}
	dst = putU16(dst, uint16(len(p.Complaints)))
	for _, id := range p.Complaints {
		dst = append(dst, id[:]...)
	}
	return dst
}

func (p *Erase) read(r *reader) {
	p.Listings = make([]ListingID, r.count(MaxErased, ItemIDBytes))
	for i := range p.Listings {
		p.Listings[i] = r.listing()
	}
	p.Complaints = make([]ID, r.count(MaxErased, 16))
	for i := range p.Complaints {
		p.Complaints[i] = r.id()
	}
}

func (p *Erase) apply(s *stateMachine) error {
	if len(p.Listings)+len(p.Complaints) == 0 {
		return refuse(BadField, "listings", "no listing or complaint was specified")
	}
	s.outcomes = make([]Outcome, len(p.Listings)+len(p.Complaints))
	for i := range s.outcomes {
		var out Outcome
		var err error
		if i < len(p.Listings) {
			s.recordedRemains = s.recordedOutcome(i).Left // Left holds the remains
			out, err = s.eraseListing(p.Listings[i])
		} else {
			out, err = s.eraseComplaint(p.Complaints[i-len(p.Listings)])
		}
		if refusal, ok := asRefusal(err); ok {
			out, err = Outcome{Status: Refused, Refusal: refusal}, nil
		}
		if err != nil {
			return err
		}
		s.outcomes[i] = out
	}
	return nil
}

func (s *stateMachine) eraseListing(id ListingID) (Outcome, error) {
	l, _, err := s.loadTarget(id)
	switch {
	case err != nil:
		return Outcome{}, err
	case !l.StateAt(s.now).Terminal():
		return Outcome{}, refuse(BadField, "listings", "listing %s has not ended; lift it first", id)
	case l.erasurePhase() == phaseOnlyMark:
		return Outcome{}, refuse(NothingToDo, "listings", "listing %s is already erased", id)
	}
	if err := s.reserveChanges(l); err != nil {
		return Outcome{}, err
	}
	if err := s.reserveCaseVersionRemovals(l); err != nil {
		return Outcome{}, err
	}
	remains := ""
	if l.erasurePhase() == 0 {
		if remains, err = s.destroyCaseText(id); err != nil {
			return Outcome{}, err
		}
	}
	for _, m := range l.members() {
		member, raw, err := s.loadMember(m.Listing)
		if err != nil {
			return Outcome{}, err
		}
		if err := s.destroyToken(member, raw); err != nil {
			return Outcome{}, err
		}
	}
	return Outcome{Status: Erased, Target: id, Left: remains}, s.destroyTextRecord(l.Cause)
}

// destroyTextRecord destroys a stored text and removes its [TextRecord]. The text either explains a change
// to a listing or belongs to a complaint.
func (s *stateMachine) destroyTextRecord(id ItemID) error {
	c := &TextRecord{ID: id}
	raw, err := s.load(c.key(), c.read)
	if err != nil || raw == nil {
		return err
	}
	if err := s.DropBody(id); err != nil {
		return err
	}
	return s.Put(Change{Key: c.key(), Old: raw, OldDue: c.Until})
}

func (s *stateMachine) eraseComplaint(id ID) (Outcome, error) {
	c, err := LoadComplaint(s, id)
	if err != nil {
		return Outcome{}, err
	}
	if c == nil {
		return Outcome{}, refuse(NotFound, "complaints", "no complaint %s", id)
	}
	for _, step := range c.Steps {
		if err := s.destroyTextRecord(step.Words); err != nil { // Words is the ID of the step's text
			return Outcome{}, err
		}
	}
	return Outcome{Status: Noted, Target: c.Listing}, nil
}

// The token index maps each key to one listing. Suppose that a bank lists a phone number, withdraws
// the listing, and later lists the number again. The index then points to the second listing. If
// the hub now erases the first one, the index must keep the second, or checks would not find it.

// firstProtocolKeepingIndexedListings is the first protocol in which an erasure leaves other
// listings in the index. In protocols 6 and 7, an erasure can drop another listing from the index.
// This bug must stay, because old and new nodes must compute the same outcomes. Instead, nodes
// reject such an erasure before it enters the ledger; see [Erase.FindHidden].
const firstProtocolKeepingIndexedListings = 8

// indexClearedListing adds a listing to the index after its text was destroyed. From protocol 8 on,
// it does nothing if that would hide another listing.
func (s *stateMachine) indexClearedListing(l *Listing, token Token) error {
	if s.net.Protocol >= firstProtocolKeepingIndexedListings {
		if _, wouldHide, err := s.findHiddenBy(l, token); err != nil || wouldHide {
			return err
		}
	}
	return s.Link(l.indexKey(token), l.ID)
}

// findHiddenBy returns the listing that currently occupies l's index key. mustStay is true if that
// listing is newer than l or has not ended.
func (s *stateMachine) findHiddenBy(l *Listing, token Token) (other ListingID, mustStay bool, err error) {
	other, isIndexed, err := s.Find(l.indexKey(token))
	if err != nil || !isIndexed || other == l.ID {
		return other, false, err
	}
	if compareIDs(other, l.ID) > 0 {
		return other, true, nil
	}
	_, isCurrent, err := s.loadCurrent(other)
	return other, isCurrent, err
}

// HiddenListing describes a conflict: erasing one listing would drop another from the token index.
type HiddenListing struct{ Erased, Hidden ListingID }

// FindHidden returns a listing that the command would drop from the index if it were applied to st
// at the time now. It returns nil if there is none. From protocol 8 on, it always returns nil.
func (p *Erase) FindHidden(st State, now int64) (*HiddenListing, error) {
	s := &stateMachine{State: st}
	if err := s.loadTime(now); err != nil || s.net == nil || s.net.Protocol >= firstProtocolKeepingIndexedListings {
		return nil, err
	}
	for _, id := range p.Listings {
		l, isCurrent, err := s.loadCurrent(id)
		if err != nil {
			return nil, err
		}
		if l.record == nil || isCurrent {
			continue // the command refuses this listing
		}
		for _, m := range l.members() {
			hidden, isFound, err := s.findHiddenByErasure(m.Listing)
			if err != nil {
				return nil, err
			}
			if isFound {
				return &HiddenListing{Erased: id, Hidden: hidden}, nil
			}
		}
	}
	return nil, nil
}

// findHiddenByErasure looks for a listing that erasing id would hide. It checks both index keys
// that an erasure writes: first the token, then the mark (the hash that replaces the token).
func (s *stateMachine) findHiddenByErasure(id ListingID) (hidden ListingID, isFound bool, err error) {
	l, _, err := s.loadMember(id)
	if err != nil || l.erasurePhase() == phaseOnlyMark {
		return hidden, false, err
	}
	body, err := s.Body(l.Rev)
	if err != nil {
		return hidden, false, err
	}
	content, err := DecodeListingBody(body.Data)
	if err != nil {
		return hidden, false, err
	}
	if l.erasurePhase() == 0 {
		if hidden, isFound, err = s.findHiddenBy(l, content.Token); err != nil || isFound {
			return hidden, isFound, err
		}
	}
	return s.findHiddenBy(l, computeMark(content.Token, l.Reporter, l.Item.Origin))
}

// originallyMissedListing is called when a report matches an existing listing. During a ledger
// replay, it reports whether the nodes originally missed that listing because an erasure had dropped
// it from the index. A replay lacks the erased token and still finds the listing, so it relies on the
// recorded outcome: Created means that the listing was missed.
func (s *stateMachine) originallyMissedListing() bool {
	return s.recordedStatus == Created && s.net.Protocol >= firstProtocolWithComplaints && s.net.Protocol < firstProtocolKeepingIndexedListings
}
