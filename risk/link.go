package risk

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
// with its source (see law_links.go). It does not affect any reporter's reputation.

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
