package risk

// Comparison is a query that finds out which reports merely repeat an existing listing.
// The reporter can then send a much smaller [Extend] command instead of those reports. A
// Comparison is not replicated: a single node answers it from local state. It is encoded as:
//
//   - the reporter's id (16 bytes)
//   - the number of items (2 bytes)
//   - for each item: the encoded item, the length of its body's data (4 bytes), and that data
type Comparison struct {
	Reporter ID
	// Items and Bodies are the same as in a [Listings] command. Body.Salt may be left empty,
	// because the bodies are only compared and not stored.
	Items  []Item
	Bodies []Body
}

// Match is a report that has exactly the same content and identifiers as an existing listing or
// group of listings (a [Case]).
type Match struct {
	Index   int       // index in Items of the report's first item
	Listing ListingID // the existing listing that this item matches
	Extends bool      // whether the report's dates would extend the listing
}

// ComparisonResult is the result of a [Comparison]. Size and Time identify the state that was
// compared. The reporter copies them into its [Extend] command.
type ComparisonResult struct {
	Size    uint64  // number of ledger entries
	Time    int64   // the network's time
	Matches []Match // in the order of the items
}

// Encode returns the bytes that [DecodeComparison] reads. There must be a body for each item.
func (c *Comparison) Encode() []byte {
	size := len(c.Reporter) + 2
	for i := range c.Bodies {
		size += maxItemBytes + 4 + len(c.Bodies[i].Data)
	}
	dst := putU16(append(make([]byte, 0, size), c.Reporter[:]...), uint16(len(c.Items)))
	for i := range c.Items {
		dst = putBytesWithU32Length(c.Items[i].appendTo(dst), c.Bodies[i].Data)
	}
	return dst
}

// DecodeComparison decodes a comparison and rejects malformed input. The returned bodies share
// memory with data.
func DecodeComparison(data []byte) (*Comparison, error) {
	r := readerOf("comparison", data)
	c := &Comparison{Reporter: r.id()}
	n := r.count(MaxItems, minItemBytes+4)
	c.Items, c.Bodies = make([]Item, n), make([]Body, n)
	for i := range n {
		c.Items[i], c.Bodies[i].Data = readItem(r), r.bytesWithU32Length(MaxBodyBytes)
	}
	if err := r.done(); err != nil {
		return nil, err
	}
	return c, nil
}

// Run compares the reports with st at time now, without changing st. ledgerSize is the number of
// ledger entries. Run matches reports to listings as a [Listings] command does, except that earlier
// reports do not affect later ones. A report that the network would refuse has no match.
func (c *Comparison) Run(st State, ledgerSize uint64, now int64) (ComparisonResult, error) {
	nextEntryIndex := ledgerSize // ledger entries, or leaves, are numbered from 0
	s := &stateMachine{State: st, leaf: nextEntryIndex, cmd: &Command{Author: c.Reporter, Items: c.Items}, entry: &Entry{Signed: &Signed{Bodies: c.Bodies}}}
	if err := s.loadTime(now); err != nil || s.net == nil {
		return ComparisonResult{}, err
	}
	if err := s.loadReportingState(c.Reporter); err != nil {
		return ComparisonResult{}, err
	}
	result := ComparisonResult{Size: ledgerSize, Time: s.clock.Time}
	for i, n := 0, 0; i < len(c.Items); i += n {
		if n = s.countReportItems(i); c.Items[i].Op != ItemPublish {
			continue
		}
		l, err := s.findSameReport(i, n)
		if _, isRefused := asRefusal(err); err != nil && !isRefused {
			return ComparisonResult{}, err
		}
		if l != nil {
			result.Matches = append(result.Matches, Match{Index: i, Listing: l.ID, Extends: l.extendedBy(&c.Items[i])})
		}
	}
	return result, nil
}

// findSameReport returns the listing with the same content and identifiers as a report, or nil if
// there is none. The report consists of n items, starting at index first.
func (s *stateMachine) findSameReport(first, n int) (*Listing, error) {
	if n > 1 {
		return s.findSameCase(ItemID{Leaf: s.leaf, Item: uint16(first)}, n)
	}
	item, body := &s.cmd.Items[first], s.entry.Signed.Bodies[first]
	if err := s.validatePublication(item); err != nil {
		return nil, err
	}
	key, err := s.readKey(item, body)
	if err != nil {
		return nil, err
	}
	l, _, err := s.findListingToUpdate(key, item, body)
	if err != nil || l == nil || len(l.members()) > 1 {
		return nil, err
	}
	previous, err := s.effectiveBody(l.Listing)
	if err != nil || !sameContent(&l.Item, previous.Data, item, body.Data) {
		return nil, err
	}
	return l.Listing, nil
}

func (s *stateMachine) findSameCase(firstID ItemID, n int) (*Listing, error) {
	identifiers, err := s.readReportIdentifiers(firstID, n)
	if err == nil {
		err = s.findCases(identifiers)
	}
	if err != nil || identifiers[0].current == nil || len(identifiers[0].current.members()) != n {
		return nil, err
	}
	for i := range identifiers {
		if isSame, err := s.hasSameContent(&identifiers[i], false); !isSame || !hasMember(identifiers[0].current.members(), identifiers[i].current.ID) {
			return nil, err
		}
	}
	return identifiers[0].current, nil
}
