package risk

import "slices"

// In China, a personal account's number is usually that of its debit card. A report of such an account
// therefore has an added card: a second listing of the same number. Tokens do not show that two numbers are
// equal, and a replay may lack the bodies, so the item and the case's record mark that card.
//
// An added card ends with its account. A report that names the card itself gets a separate listing, which
// does not.

const (
	firstProtocolWithAddedCards = 11

	// addedCardBit is set in the encoded operation of an item, and in the encoded kind of a case member.
	addedCardBit = 0x80
)

func markAddedCard(encoded uint8, isAddedCard bool) uint8 {
	if isAddedCard {
		return encoded | addedCardBit
	}
	return encoded
}

func readCaseMember(r *reader) CaseMember {
	m := CaseMember{Listing: r.listing(), Kind: Kind(r.u8())}
	if m.Kind == KindCard|addedCardBit {
		m.Kind, m.IsAddedCard = KindCard, true
	}
	return m
}

// validateAddedCard validates the mark of an item, given the earlier identifiers of its report.
func validateAddedCard(item *Item, earlier []reportIdentifier) error {
	isAccount := func(p reportIdentifier) bool { return p.item.Kind == KindAccount }
	if item.IsAddedCard && (item.Kind != KindCard || !slices.ContainsFunc(earlier, isAccount)) {
		return refuse(BadField, "items", "an added card must have the kind card, and come after an account in the same report")
	}
	return nil
}

// namesOnlyAnAccount reports whether a report consists of an account and its added card. Like any report of
// a single identifier, it withdraws nothing from a case.
func namesOnlyAnAccount(parts []reportIdentifier) bool {
	return len(parts) == 2 && parts[1].item.IsAddedCard
}

func (l *Listing) isAddedCard() bool {
	return l.Case != nil && slices.Contains(l.Case.Members, CaseMember{Listing: l.ID, Kind: KindCard, IsAddedCard: true})
}

// withAddedCard returns the listing and, for an account, its added card.
func (l *Listing) withAddedCard() []CaseMember {
	return l.selectMembers(func(m CaseMember) bool { return m.Listing == l.ID || l.Item.Kind == KindAccount && m.IsAddedCard })
}

// withSameNumber is like withAddedCard, but also returns the account of an added card.
func (l *Listing) withSameNumber() []CaseMember {
	if !l.isAddedCard() {
		return l.withAddedCard()
	}
	return l.selectMembers(func(m CaseMember) bool { return m.Kind == KindAccount || m.IsAddedCard })
}

func (l *Listing) membersExcept(excluded []CaseMember) []CaseMember {
	return l.selectMembers(func(m CaseMember) bool { return !hasMember(excluded, m.Listing) })
}

func (l *Listing) selectMembers(isWanted func(CaseMember) bool) []CaseMember {
	return slices.DeleteFunc(slices.Clone(l.members()), func(m CaseMember) bool { return !isWanted(m) })
}
