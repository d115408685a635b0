package risk

import "slices"

// A report can name several identifiers of one case, such as a merchant and the phone of its owner.
// Each is an item of the command: the first item has the operation [ItemPublish], and the following
// items have [ItemAlso]. These items are accepted or refused together, and count as one report.
//
// A report continues a current case if it names all identifiers of the case, or if the case has all
// identifiers of the report. New identifiers join the case, even if they had a listing of their
// own. If a newer report omits an identifier, the listing of this identifier is withdrawn. If the
// report is not newer than the case, the listing stays, because one list can have two records of a
// merchant, each with other identifiers. If a report joins several cases, only one listing of each
// identifier is left. A report without [ItemAlso] items withdraws nothing, but changes the whole
// case; see [step.updateOthers].
//
// Reports that only share some identifiers are separate cases, and each case has its own listing of
// a shared identifier. So if a person has two merchants, each case ends by itself. If very many
// cases share an identifier, such as the phone of an agency, newer cases get no listing of this
// identifier, and its outcome is [Shared].

// reportPart is one identifier of a report.
type reportPart struct {
	id      ItemID
	item    Item // the identifier, with the list, dates and so on of the report
	body    Body
	key     ListingKey
	current *Listing // the listing that the report continues; nil if none
	record  []byte   // the stored record of current
	outcome Outcome  // the outcome for this identifier
}

// countReportItems returns the number of items in the report that begins with the item with the
// index firstItem.
func (s *step) countReportItems(firstItem int) int {
	n := 1
	if s.cmd.Items[firstItem].Op == ItemPublish {
		for firstItem+n < len(s.cmd.Items) && s.cmd.Items[firstItem+n].Op == ItemAlso {
			n++
		}
	}
	return n
}

// applyReport applies a report of several identifiers, and returns the outcome of each.
func (s *step) applyReport(firstID ItemID, n int) ([]Outcome, error) {
	bodies := s.entry.Signed.Bodies[firstID.Item:][:n]
	if previous := s.recordedAt(int(firstID.Item)); previous.Status == Refused && slices.ContainsFunc(bodies, func(b Body) bool { return b.Erased() }) {
		return slices.Repeat([]Outcome{previous}, n), nil
	}
	parts, err := s.readParts(firstID, n)
	if err != nil {
		return nil, err
	}
	if s.recorded != nil {
		err = s.readRecordedParts(parts)
	} else {
		err = s.findCases(parts)
	}
	if err != nil {
		return nil, err
	}
	outcomes := make([]Outcome, n)
	listed := parts[:0]
	for _, p := range parts {
		if outcomes[p.id.Item-firstID.Item] = p.outcome; p.outcome.Status != Shared {
			listed = append(listed, p)
		}
	}
	if at := slices.IndexFunc(listed, func(p reportPart) bool { return p.current != nil }); at >= 0 {
		err = s.continueCase(listed, &listed[at], s.recorded != nil)
	} else if len(listed) > 0 {
		err = s.createCase(listed)
	}
	for _, p := range listed {
		outcomes[p.id.Item-firstID.Item] = p.outcome
	}
	return outcomes, err
}

// readParts validates a report as far as this is possible without its listings. Kind, scope and
// commitment are read from each item. All other public fields are read only from the first item,
// and apply to all identifiers. A case has at most one identifier of each kind. Otherwise a
// reporter could report sixteen merchants as one case, and if all of them were wrong, it would
// count as only one error.
func (s *step) readParts(firstID ItemID, n int) ([]reportPart, error) {
	if n > MaxCase {
		return nil, refuse(TooMany, "items", "the report names %d identifiers; at most %d are one case", n, MaxCase)
	}
	parts := make([]reportPart, n)
	for i := range parts {
		p := &parts[i]
		p.id = ItemID{Leaf: firstID.Leaf, Item: firstID.Item + uint16(i)}
		p.item, p.body = s.cmd.Items[firstID.Item], s.entry.Signed.Bodies[p.id.Item]
		public := &s.cmd.Items[p.id.Item]
		if slices.ContainsFunc(parts[:i], func(o reportPart) bool { return o.item.Kind == public.Kind }) {
			return nil, refuse(BadField, "items", "the report names two of kind %s; a case has one identifier of each kind", public.Kind)
		}
		p.item.Kind, p.item.Scope, p.item.Commitment = public.Kind, public.Scope, public.Commitment
		if err := s.validatePublication(&p.item); err != nil {
			return nil, err
		}
	}
	for i := range parts {
		p := &parts[i]
		if p.body.Erased() {
			continue // only in a replay
		}
		var err error
		if p.key, err = s.readKey(&p.item, p.body); err != nil {
			return nil, err
		}
	}
	return parts, nil
}

// createCase saves the listings of a new case. It adds one to the reporter's number of reports,
// unless the case is copied from the list of somebody else.
func (s *step) createCase(parts []reportPart) error {
	members := membersOf(parts)
	for i := range parts {
		l := &Listing{State: Active, ChangedAt: s.now}
		if err := s.createPart(&parts[i], l, members); err != nil {
			return err
		}
	}
	if parts[0].item.Origin.Kind == OriginOwn {
		s.countReports(s.cmd.Author, 1, 0)
	}
	return nil
}

// membersOf returns the identifiers of a report as members of a case.
func membersOf(parts []reportPart) []CaseMember {
	members := make([]CaseMember, len(parts))
	for i, p := range parts {
		if members[i] = (CaseMember{Listing: p.id, Kind: p.item.Kind}); p.current != nil {
			members[i].Listing = p.current.ID
		}
	}
	return members
}

// createPart saves the new listing of one identifier. L already has the fields that all listings of
// the case share.
func (s *step) createPart(p *reportPart, l *Listing, members []CaseMember) error {
	l.ID, l.Reporter, l.Item, l.Rev, l.ReportedAt = p.id, s.cmd.Author, p.item, p.id, s.now
	l.Case = &Case{Beside: p.outcome.Status == CreatedBeside}
	l.setMembers(members)
	s.startDelay(l, p.id)
	if err := s.Put(Change{Key: l.key(), New: l.appendTo(nil), NewDue: l.purgeAt()}); err != nil {
		return err
	}
	s.countScope(l.Item.Scope, 1)
	if p.body.Erased() {
		return nil
	}
	if err := s.KeepBody(p.id, p.body); err != nil {
		return err
	}
	return s.Link(l.indexKey(p.key.Token), p.id)
}

// continueCase applies a report that continues current listings. Base is the first of these parts
// that has a current listing.
func (s *step) continueCase(parts []reportPart, base *reportPart, isReplay bool) error {
	var caseListings []CaseMember // all listings of the cases that the report continues
	cases, ownCases := 0, 0       // number of these cases, and how many are the reporter's own
	for i := range parts {
		if previous := parts[i].current; previous != nil {
			s.recordSuspended(previous, parts[i].id)
		}
		if previous := parts[i].current; previous != nil && !hasMember(caseListings, previous.ID) {
			caseListings = slices.Concat(caseListings, previous.members())
			if cases++; previous.Item.Origin.Kind == OriginOwn {
				ownCases++
			}
		}
	}
	members := membersOf(parts)
	omitted := slices.DeleteFunc(slices.Clone(caseListings), func(m CaseMember) bool { return hasMember(members, m.Listing) })
	withdrawsOmitted := len(omitted) > 0 && (cases > 1 || base.item.SourceDate > base.current.Item.SourceDate)
	isUnchanged := len(members)+len(omitted) == len(caseListings) && cases == 1 && !withdrawsOmitted
	for i := 0; isUnchanged && i < len(parts); i++ {
		var err error
		if isUnchanged, err = s.hasSameContent(&parts[i], isReplay); err != nil {
			return err
		}
	}
	if isUnchanged {
		return s.repeatCase(parts, base, isReplay)
	}
	if err := s.reserveCaseChanges(len(omitted), caseListings); err != nil {
		return err
	}
	defer s.keepEarlierVersions()()
	renewed, err := s.renewsCase(base, isReplay)
	if err != nil {
		return err
	}
	shared := *base.current // has the fields that all listings of the case share
	shared.revise(&base.item, base.id, renewed, s.now)
	s.startDelay(&shared, base.id)
	for i := range parts {
		if previous := parts[i].current; previous != nil && previous.State == Suspended {
			shared.State, shared.Cause = Suspended, previous.Cause // only the hub can resume a listing
		}
		if previous := parts[i].current; previous != nil && previous.Disputed() && !shared.Disputed() {
			expiry := shared.Item.Expiry // a report does not answer a complaint, so the dispute stays
			shared.Dispute = previous.Dispute
			shared.setExpiry(expiry)
		}
	}
	if err := s.extendCauseRetention(&shared); err != nil {
		return err
	}
	if !withdrawsOmitted {
		members = slices.Concat(members, omitted)
	}
	if err := s.saveParts(parts, &shared, members, renewed); err != nil {
		return err
	}
	s.countMerged(ownCases) // several reports have become one
	return s.saveOmitted(omitted, &shared, members, withdrawsOmitted, parts[0].id)
}

func hasMember(members []CaseMember, id ListingID) bool {
	return slices.ContainsFunc(members, func(m CaseMember) bool { return m.Listing == id })
}

// hasSameContent reports whether the identifier's listing already has the content of the report.
func (s *step) hasSameContent(p *reportPart, isReplay bool) (bool, error) {
	if isReplay {
		return p.outcome.Status == Unchanged || p.outcome.Status == Extended, nil
	}
	if p.current == nil || p.current.Speaker() != (ItemID{}) {
		return false, nil
	}
	previous, err := s.Body(p.current.Rev)
	return err == nil && sameContent(&p.current.Item, previous.Data, &p.item, p.body.Data), err
}

// renewsCase reports whether the report renews the case: it has a newer date, and a review of the
// case was due. Otherwise the report only revises the case.
func (s *step) renewsCase(base *reportPart, isReplay bool) (bool, error) {
	if isReplay {
		renewed := base.outcome.Status == WasRenewed
		if renewed && !s.renewable(base.current, &base.item) {
			return false, refuse(BadField, "outcome", "listing %s cannot be renewed by this item", base.current.ID)
		}
		return renewed, nil
	}
	previous, err := s.effectiveBody(base.current)
	if err != nil {
		return false, err
	}
	return s.renews(base.current, &base.item, previous)
}

// repeatCase handles a report that does not change the content of a case. The case may expire later
// than before.
func (s *step) repeatCase(parts []reportPart, base *reportPart, isReplay bool) error {
	status := Unchanged
	if base.current.extendedBy(&base.item) {
		status = Extended
	}
	for i := range parts {
		outcome := Outcome{Status: status, Target: parts[i].current.ID}
		if isReplay && parts[i].outcome != outcome {
			return refuse(BadField, "outcome", "the recorded outcome of listing %s is %s, but the item does not have this outcome", parts[i].current.ID, parts[i].outcome.Status)
		}
		parts[i].outcome = outcome
	}
	if status == Unchanged {
		return nil
	}
	return s.extend(base.current, base.record, &base.item)
}

// saveParts revises or creates the listings of all identifiers in the report.
func (s *step) saveParts(parts []reportPart, shared *Listing, members []CaseMember, renewed bool) error {
	status := Revised
	if renewed {
		status = WasRenewed
	}
	for i := range parts {
		p := &parts[i]
		if p.current == nil {
			p.item.Expiry, p.item.SourceDate = shared.Item.Expiry, shared.Item.SourceDate
			l := &Listing{}
			l.copyShared(shared)
			if err := s.createPart(p, l, members); err != nil {
				return err
			}
			continue
		}
		l := p.current
		if err := s.replaceBody(l, p.id, p.body); err != nil {
			return err
		}
		due := l.purgeAt()
		s.countScope(l.Item.Scope, -1)
		s.countScope(p.item.Scope, 1)
		l.Item, l.Rev = p.item, p.id
		l.copyShared(shared)
		l.setMembers(members)
		s.startDelay(l, p.id)
		p.outcome = Outcome{Status: status, Target: l.ID}
		if err := s.saveListing(l, p.record, due); err != nil {
			return err
		}
		if p.body.Erased() {
			continue
		}
		if err := s.restoreLink(l, p.key.Token); err != nil {
			return err
		}
	}
	return nil
}

// restoreLink adds a listing to the index if it is missing there. This happens only in a replay: an
// earlier command may have lacked the body with the listing's token.
func (s *step) restoreLink(l *Listing, token Token) error {
	key := l.indexKey(token)
	if id, found, err := s.Find(key); err != nil || found && id == l.ID {
		return err
	}
	return s.Link(key, l.ID)
}

// saveOmitted updates the listings of the case that the report does not name. If withdraws is true,
// it ends these listings. Otherwise they stay, and the body of contentItem replaces their content;
// see [Case.Says].
func (s *step) saveOmitted(omitted []CaseMember, shared *Listing, members []CaseMember, withdraws bool, contentItem ItemID) error {
	for _, m := range omitted {
		l, raw, err := s.loadMember(m.Listing)
		if err != nil {
			return err
		}
		due := l.purgeAt()
		if withdraws {
			if err := s.moveComplaint(l, members[0].Listing); err != nil {
				return err
			}
			l.setMembers(nil)
			l.State, l.ChangedAt, l.EndedAt = Withdrawn, s.now, s.now
		} else {
			l.setMembers(members)
			l.copyShared(shared)
			l.Case.Says = contentItem
		}
		if err := s.saveListing(l, raw, due); err != nil {
			return err
		}
	}
	return nil
}
