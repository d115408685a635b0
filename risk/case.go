package risk

import (
	"cmp"
	"slices"
)

// A listing is an entry in a shared [List]. One report can contain several identifiers, such
// as a merchant's number and its owner's phone. Each identifier gets a separate listing, so a
// payment check finds it like any other. Together these listings form a case. A change to one
// listing usually applies to the whole case; see law_cases.go.

// CaseMember is one listing of a case. The hashed identifier (the token) is not stored here, but in
// the listing's body.
type CaseMember struct {
	Listing ListingID
	Kind    Kind
	// IsAddedCard is set for the card with the number of the case's account; see [Item.IsAddedCard].
	IsAddedCard bool
}

// Case links a listing to the other listings of its case.
//
// The case is stored in the listing's record, after the [CountsByMeasure] counters. If there is a
// case, the counters are written even if they are all zero.
//
// Three other fields of the listing share the encoding: its [Dispute], its [VersionHistory] and its
// cause. The cause is the ID of a text that explains why the listing was ended, suspended or
// resumed. The layout is:
//
//	u8 flags; flag 1 marks a parallel listing (the field Beside)
//	with flag 2, the ID of the overriding report (the field Says): u64 leaf | u16 item
//	with flag 4, the listing's cause: u64 leaf | u16 item
//	u8 number of members, and for each member: u64 leaf | u16 item | u8 kind, plus 0x80 for an added card
//	with flag 8, the listing's [Dispute]
//	with flag 16, the listing's [VersionHistory]: u64 leaf | u8 count
//
// If the listing has no case, cause, dispute or version history, all of these bytes are omitted.
// The record is then the same as in protocol version 2.
type Case struct {
	// Members holds all listings of the case, including this listing. It is empty if there is no
	// case.
	Members []CaseMember
	// The Says field is the ID of a later report that revised the case but omitted this listing's
	// identifier, or zero if there is none. The listing keeps its token and takes all other fields
	// from that report's body.
	Says ItemID
	// Beside is set if this is a parallel listing: when it was created, the reporter already had a
	// current listing with the same [ListingKey]. For example, two merchants with the same owner
	// are two cases, so the owner is listed twice. A parallel listing is indexed under a separate
	// key; see [ListingKey.Beside].
	Beside bool
}

const (
	caseIsParallel = 1 << iota
	caseHasOverride
	caseCause
	caseDispute
	caseHistory
	firstUnknownCaseFlag
)

// appendTo appends a case, a cause, a dispute and a version history. The receiver is nil if the
// listing has no case.
func (c *Case) appendTo(dst []byte, cause ItemID, dispute *Dispute, history VersionHistory) []byte {
	flags := uint8(0)
	if c == nil {
		c = &Case{}
	}
	if c.Beside {
		flags |= caseIsParallel
	}
	if c.Says != (ItemID{}) {
		flags |= caseHasOverride
	}
	if cause != (ItemID{}) {
		flags |= caseCause
	}
	if *dispute != (Dispute{}) {
		flags |= caseDispute
	}
	if history != (VersionHistory{}) {
		flags |= caseHistory
	}
	if dst = append(dst, flags); flags&caseHasOverride != 0 {
		dst = c.Says.AppendTo(dst)
	}
	if flags&caseCause != 0 {
		dst = cause.AppendTo(dst)
	}
	dst = append(dst, uint8(len(c.Members)))
	for _, m := range c.Members {
		dst = append(m.Listing.AppendTo(dst), markAddedCard(uint8(m.Kind), m.IsAddedCard))
	}
	if flags&caseDispute != 0 {
		dst = dispute.appendTo(dst)
	}
	if flags&caseHistory != 0 {
		dst = append(putU64(dst, history.Leaf), history.Count)
	}
	return dst
}

// readCase reads the fields that [Case.appendTo] writes.
func readCase(r *reader) (result *Case, cause ItemID, dispute Dispute, history VersionHistory) {
	if len(r.rest) == 0 {
		return nil, cause, dispute, history
	}
	c, flags := Case{}, r.u8()
	c.Beside = flags&caseIsParallel != 0
	if flags&caseHasOverride != 0 {
		c.Says = r.listing()
	}
	if flags&caseCause != 0 {
		cause = r.listing()
	}
	n := int(r.u8())
	isEmpty := n == 0 && (flags == 0 || flags&caseHasOverride != 0)
	if flags >= firstUnknownCaseFlag || n == 1 || n > MaxCaseIdentifiers || isEmpty || flags&caseHasOverride != 0 && c.Says == (ItemID{}) || flags&caseCause != 0 && cause == (ItemID{}) {
		r.fail("the record has an invalid case (%d members, flags %d)", n, flags)
		return nil, cause, dispute, history
	}
	if n > 0 {
		c.Members = make([]CaseMember, n)
	}
	for i := range c.Members {
		c.Members[i] = readCaseMember(r)
	}
	if flags&caseDispute != 0 {
		dispute = readDispute(r)
	}
	if flags&caseHistory != 0 {
		if history = (VersionHistory{Leaf: r.u64(), Count: r.u8()}); history == (VersionHistory{}) {
			r.fail("the record has an empty version history")
		}
	}
	if n == 0 && !c.Beside {
		return nil, cause, dispute, history
	}
	result = new(Case) // allocated only here, because most listings have no case
	*result = c
	return result, cause, dispute, history
}

// members returns the listings of the case, or only this listing if it has no case.
func (l *Listing) members() []CaseMember {
	if l.Case == nil || len(l.Case.Members) == 0 {
		return []CaseMember{{Listing: l.ID, Kind: l.Item.Kind}}
	}
	return l.Case.Members
}

// ContentItem returns [Case.Says], the item whose body overrides the listing's body. It returns zero if
// there is no override.
func (l *Listing) ContentItem() ItemID {
	if l.Case == nil {
		return ItemID{}
	}
	return l.Case.Says
}

// setMembers sets the members of the listing's case. With fewer than two members, the listing
// leaves its case. It always resets [Case.Says], so the listing's own body applies again.
func (l *Listing) setMembers(members []CaseMember) {
	if len(members) == 1 {
		members = nil // a case needs at least two listings
	}
	beside := l.Case != nil && l.Case.Beside
	if l.Case = nil; len(members) > 0 || beside {
		l.Case = &Case{Members: members, Beside: beside}
	}
}

// copyShared copies from source the fields that all listings of a case share.
func (l *Listing) copyShared(source *Listing) {
	l.State, l.ChangedAt, l.EndedAt, l.Revisions = source.State, source.ChangedAt, source.EndedAt, source.Revisions
	l.Item.Expiry, l.Item.SourceDate = source.Item.Expiry, source.Item.SourceDate
	l.Item.Level, l.Item.Origin = source.Item.Level, source.Item.Origin
	l.Cause, l.SuspendedImport, l.Dispute = source.Cause, source.SuspendedImport, source.Dispute
	l.DelayFrom = cmp.Or(l.DelayFrom, source.DelayFrom)
}

// ForIdentifier returns a copy of b adapted to another listing of the same case. The token is taken from
// target, which is the body of that listing.
//
// If target's identifier is a person's name, the advice is capped at [StepUp] (extra
// authentication), because many people share a name. If b's identifier is a name and target's is
// not, the copy gets the Category and Action of target.
func (b *ListingBody) ForIdentifier(target *ListingBody) *ListingBody {
	result := *b
	result.Token, result.PlainToken, result.Epoch = target.Token, target.PlainToken, target.Epoch
	result.FormerTokens, result.SinceLeaf = target.FormerTokens, target.SinceLeaf
	switch {
	case target.Category == CategoryName:
		result.Category, result.Action = CategoryName, min(result.Action, StepUp)
	case result.Category == CategoryName:
		result.Category, result.Action = target.Category, target.Action
	}
	return &result
}

// ID returns the id of the case, which is the id of its oldest listing.
func (c *Case) ID() ListingID {
	oldest := c.Members[0].Listing
	for _, m := range c.Members {
		if compareIDs(m.Listing, oldest) < 0 {
			oldest = m.Listing
		}
	}
	return oldest
}

// SameCase reports whether r, a reason for a check's verdict, refers to the given listing or to
// another listing of the same case.
func (r *Reason) SameCase(listing ListingID) bool {
	return r.Listing == listing || r.Case != nil && slices.ContainsFunc(r.Case.Members, func(m CaseMember) bool { return m.Listing == listing })
}

// compareIDs orders listings from oldest to newest.
func compareIDs(a, b ListingID) int {
	return cmp.Or(cmp.Compare(a.Leaf, b.Leaf), cmp.Compare(a.Item, b.Item))
}
