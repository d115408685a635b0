package risk

import (
	"slices"
)

// A ruling is the hub's decision to cap a listing's advice, or to treat its subject as a victim. From
// protocol 11 on, it holds until the reporter has new evidence:
//
//   - A new listing inherits the ruling from the reporter's other listings of the subject, current or
//     ended, on any list and with any risk code.
//   - The ruling caps a listing unless the listing's report has evidence that the hub did not rule on.
//
// A listing with new evidence still stores the ruling, so the cap returns if the evidence is taken back.
//
// Finding the ruling and comparing the evidence need bodies, which a replay of the ledger may lack. So the
// result is recorded in the outcome; see [rulingOutcome].

// ruling is the ruling that a listing stores in its [Dispute]. The byte layout is:
//
//	complaint 16 | u64 leaf | u32 epoch | u8 at_most | evidence 6
type ruling struct {
	complaint ID
	leaf      uint64 // of the hub's command; zero if it precedes protocol 11
	epoch     Epoch  // the newest epoch at that leaf
	atMost    Advice // zero if the subject is a victim
	evidence  evidenceFingerprint
}

func (r *ruling) appendTo(dst []byte) []byte {
	dst = putU64(append(dst, r.complaint[:]...), r.leaf)
	dst = putU32(dst, uint32(r.epoch))
	return append(append(dst, uint8(r.atMost)), r.evidence[:]...)
}

func readRuling(r *reader) ruling {
	result := ruling{complaint: r.id(), leaf: r.u64(), epoch: Epoch(r.u32()), atMost: Advice(r.u8())}
	r.fill(result.evidence[:])
	if r.err == nil && result.complaint.IsZero() {
		r.fail("a dispute has unknown flags (%d) or no complaint id", disputeHasRuling)
	}
	return result
}

func (d *Dispute) isCapped() bool { return d.AtMost != 0 || d.Victim }

// storesRuling is false for a cap from before protocol 11, until the listing is revised.
func (d *Dispute) storesRuling() bool { return !d.ruling.complaint.IsZero() }

func (d *Dispute) hasRuling() bool { return d.isCapped() || d.storesRuling() }

// setRuling stores r, and sets or removes the cap.
func (d *Dispute) setRuling(r ruling, isSuperseded bool) {
	d.ruling, d.AtMost, d.Victim = r, 0, false
	if isSuperseded {
		return
	}
	d.AtMost, d.Victim = r.atMost, r.atMost == 0
	if d.Complaint.IsZero() {
		d.Complaint = r.complaint
	}
}

// copyRuling copies the ruling and the cap, but not the state of an open complaint.
func (d *Dispute) copyRuling(from *Dispute) {
	d.ruling, d.AtMost, d.Victim = from.ruling, from.AtMost, from.Victim
	if d.isCapped() && d.Complaint.IsZero() {
		d.Complaint = from.Complaint
	}
}

// RulingState returns "binding" if a ruling of the hub caps the listing, or "repeated" if the hub made that
// ruling after opening a newer epoch than the listing's. It returns "superseded" if new evidence has
// removed the cap, and "" if there is no ruling.
func (s *ListingDetail) RulingState() string {
	switch d := &s.Listing.Dispute; {
	case !d.hasRuling():
		return NoRuling
	case !d.isCapped():
		return RulingSuperseded
	case d.ruling.epoch > s.Body.Epoch:
		return RulingRepeated
	}
	return RulingBinding
}

// rulingOutcome is the part of an [Outcome] that says which ruling a listing received. It is zero if there
// is none. The byte layout is:
//
//	u64 leaf | u16 item (of the source) | evidence 6 | u8 superseded
type rulingOutcome struct {
	source       ListingID           // the listing that had the ruling
	evidence     evidenceFingerprint // the evidence that the hub ruled on
	isSuperseded bool                // the report has new evidence
}

// outcomeHasRulingFlag is a flag in the status byte of an encoded outcome.
const outcomeHasRulingFlag = 0x40

func (s Status) canHaveRuling() bool {
	return s == Created || s == CreatedAdditional || hasReplacedBody(s) || s == Noted || s == StatusUndone || s == StatusRestored
}

func (o *rulingOutcome) isZero() bool { return o.source == ListingID{} }

func (o *rulingOutcome) appendTo(dst []byte) []byte {
	return putBool(append(o.source.AppendTo(dst), o.evidence[:]...), o.isSuperseded)
}

func readRulingOutcome(r *reader) rulingOutcome {
	o := rulingOutcome{source: r.listing()}
	r.fill(o.evidence[:])
	o.isSuperseded = r.bool()
	if r.err == nil && o.isZero() {
		r.fail("an item has unknown status %d", outcomeHasRulingFlag)
	}
	return o
}

func (s *stateMachine) keepsRulings() bool { return s.net.Protocol >= FirstProtocolWithRulings }

// makeRuling caps l as the hub has decided. item is the index of the decision in the command.
func (s *stateMachine) makeRuling(l *Listing, a *ComplaintAnswer, item int) (out rulingOutcome, err error) {
	if !s.keepsRulings() {
		l.Dispute.AtMost, l.Dispute.Victim = a.AtMost, a.AtMost == 0
		return out, nil
	}
	out.source = l.ID
	switch {
	case s.recorded != nil:
		out.evidence = s.recordedOutcome(item).ruling.evidence
	case l.Dispute.isCapped(): // the report may since have omitted some of its evidence
		out.evidence, err = s.loadRuledEvidence(l)
	default:
		out.evidence, err = s.loadEvidence(l)
	}
	if err != nil {
		return out, err
	}
	epochs, err := LoadEpochs(s)
	if err != nil {
		return out, err
	}
	r := ruling{complaint: a.Complaint, leaf: s.leaf, epoch: epochs.newest(), atMost: a.AtMost, evidence: out.evidence}
	if a.Act == Uphold {
		r.atMost = l.Dispute.AtMost
	}
	l.Dispute.setRuling(r, false)
	return out, nil
}

func (e *Epochs) newest() Epoch { return e.Live[len(e.Live)-1].Epoch }

// mayRepeatRuling reports whether the author is the hub, and l is capped by a ruling from before the current
// key rotation. The reporter has already been heard, so the hub can open and decide a complaint at once.
func (s *stateMachine) mayRepeatRuling(l *Listing) (bool, error) {
	if !s.keepsRulings() || !s.isHub() || !l.Dispute.isCapped() {
		return false, nil
	}
	epochs, err := LoadEpochs(s)
	return len(epochs.Live) > 1 && l.Dispute.ruling.epoch < epochs.newest(), err
}

// repeatsRuling reports whether a decision confirms the cap of l for the newer epoch.
func (s *stateMachine) repeatsRuling(l *Listing, a *ComplaintAnswer) (bool, error) {
	if a.Act == Uphold || a.Act == Amend && a.AtMost == l.Dispute.AtMost {
		return s.mayRepeatRuling(l)
	}
	return false, nil
}

// inheritRuling sets the ruling in d for the report whose first item is id. continued holds the listings
// that the report updates, and newKey is the key of its subject if that gets a new listing. Call it before
// the report replaces any body or index entry.
func (s *stateMachine) inheritRuling(d *Dispute, id ItemID, item *Item, newKey *ListingKey, continued ...*Listing) (err error) {
	if !s.keepsRulings() {
		return nil
	}
	out := s.recordedOutcome(int(id.Item)).ruling
	if s.recorded == nil {
		out, err = s.findRuling(s.cmd.Author, item, s.entry.Signed.Bodies[id.Item], newKey, continued)
	}
	if err != nil || out.isZero() {
		return err
	}
	if err := s.applyRuling(d, s.cmd.Author, out); err != nil {
		return err
	}
	if s.inheritedRulings == nil {
		s.inheritedRulings = map[int]rulingOutcome{}
	}
	s.inheritedRulings[int(id.Item)] = out
	return nil
}

// inheritCaseRuling is inheritRuling for a report of several identifiers. As for a cleared listing, the
// subject is the first identifier, because the others may also belong to unrelated cases.
func (s *stateMachine) inheritCaseRuling(d *Dispute, parts []reportIdentifier) error {
	var continued []*Listing
	for i := range parts {
		if parts[i].current != nil {
			continued = append(continued, parts[i].current)
		}
	}
	subject := &parts[0]
	if subject.current != nil {
		return s.inheritRuling(d, subject.id, &subject.item, nil, continued...)
	}
	return s.inheritRuling(d, subject.id, &subject.item, &subject.key, continued...)
}

// recordInheritedRulings copies the results of inheritRuling into the outcomes.
func (s *stateMachine) recordInheritedRulings() {
	for i := range s.outcomes {
		s.outcomes[i].ruling = rulingOutcome{}
		if s.outcomes[i].Status.canHaveRuling() {
			s.outcomes[i].ruling = s.inheritedRulings[i]
		}
	}
}

// applyRuling copies the ruling of out.source to d. It reads no bodies.
func (s *stateMachine) applyRuling(d *Dispute, reporter ID, out rulingOutcome) error {
	source, _, err := s.loadTarget(out.source)
	if err != nil {
		return err
	}
	r := source.Dispute.ruling
	if !source.Dispute.storesRuling() {
		r = ruling{complaint: source.Dispute.Complaint, atMost: source.Dispute.AtMost, evidence: out.evidence}
	}
	if source.Reporter != reporter || !source.Dispute.hasRuling() || r.evidence != out.evidence { // only in a forged ledger
		return refuse(BadField, "target", "listing %s does not match the item", source.ID)
	}
	d.setRuling(r, out.isSuperseded)
	return nil
}

// findRuling returns a ruling that caps a report, or else a ruling that it supersedes. Among several, it prefers
// those of listings with the report's list and risk code, and then the newest.
func (s *stateMachine) findRuling(reporter ID, item *Item, body Body, newKey *ListingKey, continued []*Listing) (best rulingOutcome, err error) {
	if reporter == s.net.Hub && item.Origin.Kind == OriginAuthority {
		return best, nil // the hub cannot rule on an authority's listing
	}
	var content ListingBody
	if err := content.decode(body.Data); err != nil {
		return best, err
	}
	related, err := s.loadRelatedListings(&content, newKey)
	if err != nil {
		return best, err
	}
	bestLeaf, isBestExact := uint64(0), false
	for _, l := range append(related, continued...) {
		// The hub reports links, but their evidence is another reporter's.
		if !l.Dispute.hasRuling() || l.Reporter != reporter || l.IsMerchantLink() != (item.Origin.Kind == OriginLink) {
			continue
		}
		evidence, err := s.loadRuledEvidence(l)
		if err != nil {
			return best, err
		}
		isSuperseded := evidence.isSupersededBy(&content)
		isExact := l.Item.List == item.List && l.Item.Code == item.Code
		var isBetter bool
		switch {
		case isSuperseded != best.isSuperseded:
			isBetter = !isSuperseded
		case isExact != isBestExact:
			isBetter = isExact
		default:
			isBetter = l.Dispute.ruling.leaf >= bestLeaf
		}
		if best.isZero() || isBetter {
			best, bestLeaf, isBestExact = rulingOutcome{l.ID, evidence, isSuperseded}, l.Dispute.ruling.leaf, isExact
		}
	}
	return best, nil
}

// loadRelatedListings returns the reporter's listings of the subject of key, unless key is nil, and the
// listings that the report cites. Only the reporter can tell that an older token has the same subject. A false
// citation does no harm, because it can only cap the reporter's own listing.
func (s *stateMachine) loadRelatedListings(content *ListingBody, key *ListingKey) (related []*Listing, err error) {
	var ids []ListingID
	if key != nil {
		if ids, err = findSubjectListings(s.State, *key); err != nil {
			return nil, err
		}
		slices.SortFunc(ids, compareIDs)
		ids = ids[max(0, len(ids)-MaxListingsPerReporter):] // bounds the reads for one item
	}
	for _, e := range content.Evidence {
		if e.Type == RulingEvidenceType {
			ids = append(ids, ReadItemID(e.Hash[:ItemIDBytes]))
		}
	}
	for _, id := range ids {
		l, err := LoadListing(s, id)
		if err != nil {
			return nil, err
		}
		if l != nil {
			related = append(related, l)
		}
	}
	return related, nil
}

// SubjectFinder is a [State] that can search across lists and risk codes. It is a separate interface so that
// older implementations of State still compile.
type SubjectFinder interface {
	// FindAll returns the indexed listings with the key's kind, token and reporter, in any order.
	FindAll(ListingKey) ([]ListingID, error)
}

var _ SubjectFinder = (*previewState)(nil)

func findSubjectListings(st State, key ListingKey) ([]ListingID, error) {
	if index, ok := st.(SubjectFinder); ok {
		return index.FindAll(key)
	}
	id, isFound, err := st.Find(key)
	if err != nil || !isFound {
		return nil, err
	}
	return []ListingID{id}, nil
}

// loadRuledEvidence returns the evidence on which the hub ruled. Older protocols did not store it, so the
// listing's own evidence takes its place.
func (s *stateMachine) loadRuledEvidence(l *Listing) (evidenceFingerprint, error) {
	if l.Dispute.storesRuling() {
		return l.Dispute.ruling.evidence, nil
	}
	return s.loadEvidence(l)
}

func (s *stateMachine) loadEvidence(l *Listing) (evidenceFingerprint, error) {
	if l.erasurePhase() != 0 {
		return l.remainingEvidence(), nil
	}
	body, err := s.effectiveBody(l)
	if err != nil || body.Erased() {
		return evidenceFingerprint{}, err
	}
	content, err := DecodeListingBody(body.Data)
	if err != nil {
		return evidenceFingerprint{}, err
	}
	return fingerprintEvidence(content), nil
}

// findLaterRulings returns the disputes whose rulings an undo may have to keep: those of the case, and that of
// a listing which replaced the case after it had ended. The outcome describes the latter.
func (u *listingUndo) findLaterRulings(olderListings []*listingWithHistory) (later []Dispute, out rulingOutcome, err error) {
	if !u.keepsRulings() || len(olderListings) == 0 {
		return nil, out, nil
	}
	for _, member := range u.caseListings {
		later = append(later, member.Dispute.withCap())
	}
	out = u.recorded.ruling
	if u.stateMachine.recorded == nil {
		out, err = u.findRulingOfSuccessor(olderListings)
	}
	if err != nil || out.isZero() {
		return later, out, err
	}
	var successor Dispute
	err = u.applyRuling(&successor, u.Reporter, out)
	return append(later, successor), out, err
}

func (u *listingUndo) findRulingOfSuccessor(olderListings []*listingWithHistory) (rulingOutcome, error) {
	i := slices.IndexFunc(olderListings, func(member *listingWithHistory) bool {
		return member.StateAt(u.now).Terminal() && member.previous.members()[0].Listing == member.ID
	})
	if i < 0 {
		return rulingOutcome{}, nil
	}
	subject := olderListings[i].previous
	body, err := u.effectiveBody(subject)
	if err != nil || body.Erased() {
		return rulingOutcome{}, err
	}
	content, err := DecodeListingBody(body.Data)
	if err != nil {
		return rulingOutcome{}, err
	}
	return u.findRuling(u.Reporter, &subject.Item, body, new(subject.indexKey(content.Token)), nil)
}

// withCap returns d as it would be without new evidence.
func (d Dispute) withCap() Dispute {
	if d.storesRuling() {
		d.setRuling(d.ruling, false)
	}
	return d
}

// restoreRuling gives d the ruling of the version that an undo restores. An undo reverts only the reporter's
// changes, so a ruling that the hub made at or after the leaf from takes precedence.
func (d *Dispute) restoreRuling(previous *Dispute, from uint64, later ...Dispute) {
	newest := previous
	for i := range later {
		other := &later[i]
		mayBeLater := other.ruling.leaf >= from || other.ruling.leaf == 0
		if other.hasRuling() && mayBeLater && (!newest.storesRuling() || other.ruling.leaf > newest.ruling.leaf) {
			newest = other
		}
	}
	d.copyRuling(newest)
}
