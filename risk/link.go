package risk

import (
	"maps"
	"slices"
)

// A merchant that moves to another acquirer gets a new merchant number, but keeps its credit code
// (its company registration number). If the credit code is listed, a link applies that listing to
// the new number. The listing of the credit code is the link's source. A link is itself a listing,
// and its [Origin] refers to the source.
//
// Only the network's operator, the hub, reports links. Acquirers report under pseudonyms, and a
// merchant number includes the acquirer's code. If an acquirer reported the link itself, the number
// would reveal who is behind its pseudonym.
//
// A link has no evidence of its own. It has the weight of its source (see [Policy.Weigh]) and ends
// with its source. It does not affect any reporter's reputation.

// LinkProtocol is the first protocol with links.
const LinkProtocol = 8

// LinkOrigin returns the origin of a link. Its Ref is the id of the source, followed by zeros.
func LinkOrigin(source ListingID) Origin {
	origin := Origin{Kind: OriginLink}
	copy(origin.Ref[:], source.AppendTo(nil))
	return origin
}

// IsMerchantLink reports whether the listing is a link.
func (l *Listing) IsMerchantLink() bool { return l.Item.Origin.Kind == OriginLink }

// LinkSource returns the id of a link's source. o must be the origin of a link.
func (o Origin) LinkSource() ListingID { return ReadItemID(o.Ref[:ItemIDBytes]) }

// SetSource attaches the source to a link. It caps the link's advice at the source's advice or
// [StepUp], whichever is milder. The link also inherits the source's permitted purposes.
func (s *ListingDetail) SetSource(source *ListingDetail) {
	s.Source = source
	s.Body.Action = min(s.Body.Action, source.Body.Action, StepUp)
	// Part is the subject's role in the fraud, such as suspect or victim.
	s.Body.Part, s.Body.Purposes, s.Body.Phases = source.Body.Part, source.Body.Purposes, source.Body.Phases
}

// Report returns the report behind the listing. For a link, that is its source. Otherwise it is the
// listing itself. Use it when counting reporters, because a link is not an additional report.
func (s *ListingDetail) Report() *ListingDetail {
	if s.Source != nil {
		return s.Source
	}
	return s
}

// linkList is the record that lists the links of one source. A link stays in the list until its
// hashed identifier is destroyed. The byte layout is:
//
//	key:   'L' | u64 leaf | u16 item (of the source)
//	value: u16 n { u64 leaf | u16 item }
type linkList struct {
	source ListingID
	links  []ListingID
}

func (list *linkList) key() []byte { return keyOf(tableLinks, list.source.AppendTo(nil)) }

func (list *linkList) appendTo(dst []byte) []byte {
	dst = putU16(dst, uint16(len(list.links)))
	for _, id := range list.links {
		dst = id.AppendTo(dst)
	}
	return dst
}

func (list *linkList) read(r *reader) {
	list.links = make([]ListingID, r.count(MaxItems, ItemIDBytes))
	for i := range list.links {
		list.links[i] = r.listing()
	}
}

// A link is a listing that mirrors the state of another listing, called its source.
// The source lists a company by its registration number, which is called a credit code.
//
// Many commands can change a source. To avoid handling links in each of them, [stateMachine.Put]
// records every change to a source or a link, and [stateMachine.updateLinks] updates the links at
// the end of the command.
//
// A listing's content is stored separately in its body, which can be erased. Erasure has two
// phases. In phaseOnlyToken, only the token (the hashed identifier) is left. In phaseOnlyMark, the
// token is replaced by a hash of it, called a [Mark]. Phase zero means that the body is intact.
// updateLinks reads no bodies, so a replay of the ledger gives the same result after an erasure.

// Offsets of further fields in a listing's record; see [Listing].
const (
	listingKindOffset   = 16
	listingOriginOffset = listingExpiryOffset - len(ID{}) - 1
)

// sourceChange records what the current command did to one source and its links.
type sourceChange struct {
	wasSuspended bool // the source was suspended at some time during the command
	newLinks     []ListingID
}

// Put writes a change to the state. It also remembers changes to links and their sources, for
// updateLinks.
func (s *stateMachine) Put(change Change) error {
	if change.Key[0] == tableListing && s.net.Protocol >= LinkProtocol {
		if err := s.recordLinkChange(&change); err != nil {
			return err
		}
	}
	return s.State.Put(change)
}

func (s *stateMachine) recordLinkChange(change *Change) error {
	id, record := ParseListingRecordKey(change.Key), change.Old
	if record == nil {
		record = change.New
	}
	if OriginKind(record[listingOriginOffset]) == OriginLink {
		changed := s.sourceChangeFor(ReadItemID(record[listingOriginOffset+1:]))
		if change.Old == nil {
			changed.newLinks = append(changed.newLinks, id)
		}
		return nil
	}
	if change.Old == nil || Kind(record[listingKindOffset]) != KindCompany {
		return nil
	}
	_, raw, err := s.loadLinks(id)
	if raw != nil {
		changed := s.sourceChangeFor(id)
		changed.wasSuspended = changed.wasSuspended || ListingState(record[listingStateOffset]) == Suspended
	}
	return err
}

func (s *stateMachine) sourceChangeFor(source ListingID) *sourceChange {
	if s.changedSources == nil {
		s.changedSources = map[ListingID]*sourceChange{}
	}
	if s.changedSources[source] == nil {
		s.changedSources[source] = &sourceChange{}
	}
	return s.changedSources[source]
}

func (s *stateMachine) loadLinks(source ListingID) (linkList, []byte, error) {
	list := linkList{source: source}
	raw, err := s.load(list.key(), list.read)
	return list, raw, err
}

// countLinks returns the number of links that change together with the listings of a case.
func (s *stateMachine) countLinks(members []CaseMember) (n int, err error) {
	for _, m := range members {
		if m.Kind != KindCompany || s.net.Protocol < LinkProtocol {
			continue
		}
		list, _, err := s.loadLinks(m.Listing)
		if err != nil {
			return 0, err
		}
		n += len(list.links)
	}
	return n, nil
}

// validateLink validates a link, except for its body. Under an older protocol, it returns BadField,
// as older programs do for an unknown origin.
func (s *stateMachine) validateLink(item *Item) error {
	if s.net.Protocol < LinkProtocol {
		return refuse(BadField, "origin", "a link needs protocol %d, and the network uses protocol %d; the hub must raise the protocol first", LinkProtocol, s.net.Protocol)
	}
	if err := CheckPublish(item, s.now); err != nil {
		return err
	}
	id := item.Origin.LinkSource()
	switch {
	case !s.isHub():
		return refuse(NotPermitted, "origin", "only the hub may create links; to agree to a proposed link, run risknet link yes")
	case item.Kind != KindMerchant || item.Origin != LinkOrigin(id):
		return refuse(BadField, "origin", "a link must list one merchant number, and must refer to the listing of a company")
	}
	source, _, err := s.loadTarget(id)
	switch {
	case err != nil:
		return err
	case source.Item.Kind != KindCompany || source.Item.Code != item.Code || source.Item.List != item.List:
		return refuse(BadField, "origin", "listing %s is not about a credit code, or its risk code or list differs from the link's", id)
	case !source.ActiveAt(s.now):
		return refuse(Ended, "origin", "listing %s is not in force, so nothing can be linked to it", id)
	}
	list, _, err := s.loadLinks(id)
	if changed := s.changedSources[id]; changed != nil {
		list.links = append(list.links, changed.newLinks...)
	}
	if err == nil && len(list.links) >= MaxLinks {
		return refuse(TooMany, "origin", "listing %s already has %d links; report further merchant numbers as separate cases", id, MaxLinks)
	}
	return err
}

// updateLinks brings the links of every changed source up to date with that source.
func (s *stateMachine) updateLinks() error {
	changes := s.changedSources
	s.changedSources = nil
	for _, id := range slices.SortedFunc(maps.Keys(changes), compareIDs) {
		if err := s.updateLinksOf(id, changes[id]); err != nil {
			return err
		}
	}
	return nil
}

func (s *stateMachine) updateLinksOf(id ListingID, change *sourceChange) error {
	list, listRaw, err := s.loadLinks(id)
	if err != nil {
		return err
	}
	source, err := LoadListing(s, id)
	if err != nil {
		return err
	}
	remaining := linkList{source: id}
	for _, linkID := range slices.Concat(list.links, change.newLinks) {
		link := &Listing{ID: linkID}
		raw, err := s.load(link.key(), link.read)
		if err != nil {
			return err
		}
		if raw == nil || source == nil { // a source is removed long after its links have ended
			continue
		}
		if err := s.syncLinkWithSource(link, raw, source, change.wasSuspended); err != nil {
			return err
		}
		if link.erasurePhase() != phaseOnlyMark {
			remaining.links = append(remaining.links, linkID)
		}
	}
	switch {
	case slices.Equal(remaining.links, list.links):
		return nil
	case len(remaining.links) == 0:
		return s.Put(Change{Key: list.key(), Old: listRaw})
	}
	return s.save(listRaw, &remaining)
}

// syncLinkWithSource copies the state, the level and the dates of a source to its link. A link that
// has ended stays ended, even if an undo restores its source.
func (s *stateMachine) syncLinkWithSource(link *Listing, raw []byte, source *Listing, wasSuspended bool) error {
	if !link.StateAt(s.now).Terminal() {
		oldPurgeAt := link.purgeAt()
		switch {
		case source.State.Terminal():
			if err := s.voidComplaint(link); err != nil {
				return err
			}
			link.State, link.EndedAt = source.State, s.now
		case source.State == Suspended && link.State != Suspended:
			link.State, link.Cause = Suspended, ItemID{}
		case source.State != Suspended && wasSuspended && link.State == Suspended && link.Cause == (ItemID{}): // a link with a Cause was suspended directly
			link.State = Active
		}
		link.Item.Level, link.Item.SourceDate = source.Item.Level, source.Item.SourceDate
		link.setExpiry(source.Item.Expiry)
		if string(link.appendTo(nil)) != string(raw) {
			link.ChangedAt = s.now
			if err := s.extendCauseRetention(link); err != nil {
				return err
			}
			if err := s.saveListing(link, raw, oldPurgeAt); err != nil {
				return err
			}
			raw = link.appendTo(nil)
		}
	}
	switch phase := link.erasurePhase(); {
	case phase == 0 && source.erasurePhase() != 0:
		return s.eraseLink(link, raw)
	case phase == phaseOnlyToken && source.erasurePhase() == phaseOnlyMark:
		return s.destroyToken(link, raw)
	}
	return nil
}

// voidComplaint closes the open complaint about a link that ends with its source. The caller saves
// the link.
func (s *stateMachine) voidComplaint(link *Listing) error {
	if !link.Disputed() {
		return nil
	}
	c := &Complaint{ID: link.Dispute.Complaint}
	previous, err := s.load(c.key(), c.read)
	if link.setDeadlines(0, 0); err != nil || previous == nil {
		return err
	}
	return s.closeComplaint(c, previous, Void, s.now, ItemID{})
}

// eraseLink destroys the body of a link after the body of its source was erased. An ordinary
// listing would keep a hash of its identifier (a [Mark]), so that an import cannot add it again.
// Imports never create links, and that hash could reveal the merchant, so eraseLink keeps part of
// the body's salted hash instead.
func (s *stateMachine) eraseLink(link *Listing, raw []byte) error {
	if err := s.destroyEarlierVersions(link); err != nil {
		return err
	}
	var commitment Hash
	copy(commitment[:16], link.Item.Commitment[:])
	commitment[remainsLength] = phaseOnlyMark // an erased listing stores its phase at this offset
	mark := Token(commitment[:16])
	placeholder := clearedBody(mark, 0)
	return s.replaceWithClearedBody(link, raw, commitment, &placeholder, mark)
}
