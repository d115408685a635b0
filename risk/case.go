package risk

import (
	"cmp"
	"slices"
)

// One report can name several identifiers: a merchant's number, its credit code, and the ID number
// and the phone of the person behind it. Together they are one case. Each identifier has a listing
// of its own under its own token, so a check finds it like any other listing. A change to one
// listing of a case usually changes all its listings; see law_casechanges.go.

// CaseMember is one identifier of a case. Its token is in the body of its listing.
type CaseMember struct {
	Listing ListingID
	Kind    Kind
}

// Case connects a listing with the other listings of its case. In the listing's record, the case
// comes after the counters in [Taken]. If there is a case, these counters are written even if all
// are zero. The layout of the case is:
//
//	u8 flags; flag 1 is Beside
//	with flag 2, Says:                           u64 leaf | u16 item
//	with flag 4, the listing's cause:            u64 leaf | u16 item
//	u8 number of members, and for each member:   u64 leaf | u16 item | u8 kind
//	with flag 8, the listing's [Dispute]
//	with flag 16, the listing's [VersionHistory]: u64 leaf | u8 count
//
// If the listing has no case, cause, dispute or version history, all of this is missing, and the
// record is the same as under protocol 2.
type Case struct {
	// Members are all listings of the case, including this one. It is empty if the listing has no
	// case.
	Members []CaseMember
	// Says is the id of a later report that has revised the case without naming this identifier.
	// The listing then keeps its own token, but gets all other fields from the body of that report.
	// Says is zero if there is no such report.
	Says ItemID
	// Beside is set if the reporter already had a current listing with the same [ListingKey] when
	// this one was made. For example, two merchants of one person are two cases, and one can end
	// without the other. The index then has the second listing of this person under a key of its own; see
	// [ListingKey.Beside].
	Beside bool
}

const (
	caseBeside = 1 << iota
	caseSays
	caseCause
	caseDispute
	casePast
	firstUnknownCaseFlag
)

// appendTo appends a case, a cause, a dispute and a version history. The receiver is nil if the
// listing has no case.
func (c *Case) appendTo(dst []byte, cause ItemID, dispute *Dispute, past VersionHistory) []byte {
	flags := uint8(0)
	if c == nil {
		c = &Case{}
	}
	if c.Beside {
		flags |= caseBeside
	}
	if c.Says != (ItemID{}) {
		flags |= caseSays
	}
	if cause != (ItemID{}) {
		flags |= caseCause
	}
	if *dispute != (Dispute{}) {
		flags |= caseDispute
	}
	if past != (VersionHistory{}) {
		flags |= casePast
	}
	if dst = append(dst, flags); flags&caseSays != 0 {
		dst = c.Says.AppendTo(dst)
	}
	if flags&caseCause != 0 {
		dst = cause.AppendTo(dst)
	}
	dst = append(dst, uint8(len(c.Members)))
	for _, m := range c.Members {
		dst = append(m.Listing.AppendTo(dst), uint8(m.Kind))
	}
	if flags&caseDispute != 0 {
		dst = dispute.appendTo(dst)
	}
	if flags&casePast != 0 {
		dst = append(putU64(dst, past.Leaf), past.Count)
	}
	return dst
}

// readCase reads the fields that [Case.appendTo] writes.
func readCase(r *reader) (result *Case, cause ItemID, dispute Dispute, past VersionHistory) {
	if len(r.rest) == 0 {
		return nil, cause, dispute, past
	}
	c, flags := Case{}, r.u8()
	c.Beside = flags&caseBeside != 0
	if flags&caseSays != 0 {
		c.Says = r.listing()
	}
	if flags&caseCause != 0 {
		cause = r.listing()
	}
	n := int(r.u8())
	isEmpty := n == 0 && (flags == 0 || flags&caseSays != 0)
	if flags >= firstUnknownCaseFlag || n == 1 || n > MaxCase || isEmpty || flags&caseSays != 0 && c.Says == (ItemID{}) || flags&caseCause != 0 && cause == (ItemID{}) {
		r.fail("has a case of %d members with flags %d, which this protocol does not know", n, flags)
		return nil, cause, dispute, past
	}
	if n > 0 {
		c.Members = make([]CaseMember, n)
	}
	for i := range c.Members {
		c.Members[i] = CaseMember{Listing: r.listing(), Kind: Kind(r.u8())}
	}
	if flags&caseDispute != 0 {
		dispute = readDispute(r)
	}
	if flags&casePast != 0 {
		if past = (VersionHistory{Leaf: r.u64(), Count: r.u8()}); past == (VersionHistory{}) {
			r.fail("has an empty past")
		}
	}
	if n == 0 && !c.Beside {
		return nil, cause, dispute, past
	}
	result = new(Case) // allocated only here, because most listings have no case
	*result = c
	return result, cause, dispute, past
}

// members returns the listings of the case, or only this listing if it has no case.
func (l *Listing) members() []CaseMember {
	if l.Case == nil || len(l.Case.Members) == 0 {
		return []CaseMember{{Listing: l.ID, Kind: l.Item.Kind}}
	}
	return l.Case.Members
}

// Speaker returns [Case.Says], the item whose body replaces the content of the listing's own. It is
// zero if the listing's own body applies.
func (l *Listing) Speaker() ItemID {
	if l.Case == nil {
		return ItemID{}
	}
	return l.Case.Says
}

// setMembers puts the listing in a case with these members. Without members, it takes the listing
// out of its case. Either way, the listing's own body applies again, because [Case.Says] becomes
// zero.
func (l *Listing) setMembers(members []CaseMember) {
	if len(members) == 1 {
		members = nil // a single listing is no case
	}
	beside := l.Case != nil && l.Case.Beside
	if l.Case = nil; len(members) > 0 || beside {
		l.Case = &Case{Members: members, Beside: beside}
	}
}

// copyShared copies the fields that all listings of a case share from another listing.
func (l *Listing) copyShared(source *Listing) {
	l.State, l.ChangedAt, l.EndedAt, l.Revisions = source.State, source.ChangedAt, source.EndedAt, source.Revisions
	l.Item.Expiry, l.Item.SourceDate = source.Item.Expiry, source.Item.SourceDate
	l.Item.Level, l.Item.Origin = source.Item.Level, source.Item.Origin
	l.Cause, l.Dispute = source.Cause, source.Dispute
	l.DelayFrom = cmp.Or(l.DelayFrom, source.DelayFrom)
}

// For returns the content of this body for another identifier of the case. Target is the body of
// that identifier's listing, and provides the token. If target is about a name, the advice is
// step_up at most, because many people have the same name. If b is about a name and target is not,
// the result has the category and the advice (Action) of target.
func (b *ListingBody) For(target *ListingBody) *ListingBody {
	result := *b
	result.Token, result.Epoch = target.Token, target.Epoch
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
		if m.Listing.Leaf < oldest.Leaf || m.Listing.Leaf == oldest.Leaf && m.Listing.Item < oldest.Item {
			oldest = m.Listing
		}
	}
	return oldest
}

// SameCase reports whether the reason is about this listing, or about another listing of its case.
func (r *Reason) SameCase(listing ListingID) bool {
	return r.Listing == listing || r.Case != nil && slices.ContainsFunc(r.Case.Members, func(m CaseMember) bool { return m.Listing == listing })
}
