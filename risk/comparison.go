package risk

import "slices"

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

// Difference says what the network would do with a report that has no [Match].
type Difference struct {
	Index int // index in Items of the report's first item
	// Status is [Created], [Revised] or [Refused]. It can be [Unchanged] or [Extended] if the report repeats a
	// part of a case, or if a subject has too many listings.
	Status  Status
	Refusal Refusal
	// Listing is the listing that the report would update, or zero. If there are several, it is the last to expire.
	Listing            ListingID
	Expiry, SourceDate int64 // of Listing; the expiry ignores the deadline of a complaint
	EndsOmitted        bool  // the identifiers that the report omits from the case would end
	IsPartlyListed     bool  // the reporter has listed some of the identifiers, but not all in this case
}

// ComparisonResult is the result of a [Comparison]. Size and Time identify the state that was
// compared. The reporter copies them into its [Extend] command.
type ComparisonResult struct {
	Size    uint64  // number of ledger entries
	Time    int64   // the network's time
	Matches []Match // in the order of the items

	Differences []Difference // all other reports, in the same order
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
		c.Items[i], c.Bodies[i].Data = readItem(r), r.bytesWithU32Length(MaxBodyBytes+maxFormerBytes)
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
	if c.Reporter == s.net.Hub { // the command may have the signatures that a broad scope requires
		s.cmd.Signers = slices.Repeat([]Signer{{Reporter: c.Reporter}}, BroadSigners)
	}
	result := ComparisonResult{Size: ledgerSize, Time: s.clock.Time}
	for i, n := 0, 0; i < len(c.Items); i += n {
		if n = s.countReportItems(i); c.Items[i].Op != ItemPublish {
			continue
		}
		d, isMatch, err := s.compareReport(i, n)
		if refusal, isRefused := asRefusal(err); isRefused {
			d = Difference{Status: Refused, Refusal: refusal}
		} else if err != nil {
			return ComparisonResult{}, err
		}
		if d.Index = i; isMatch {
			result.Matches = append(result.Matches, Match{Index: i, Listing: d.Listing, Extends: d.Status == Extended})
		} else {
			result.Differences = append(result.Differences, d)
		}
	}
	return result, nil
}

// compareReport compares the report that consists of n items, starting at index first. isMatch is true if a
// listing has the same content and identifiers.
func (s *stateMachine) compareReport(first, n int) (d Difference, isMatch bool, err error) {
	if n > 1 {
		return s.compareCase(ItemID{Leaf: s.leaf, Item: uint16(first)}, n)
	}
	item, body := &s.cmd.Items[first], s.entry.Signed.Bodies[first]
	if err := s.validatePublication(item); err != nil {
		return d, false, err
	}
	key, err := s.readKey(item, body)
	if err != nil {
		return d, false, err
	}
	l, out, err := s.findListingToUpdate(key, item, body)
	if out.Status == TooManyListings {
		return Difference{Status: Unchanged}, false, err
	}
	if err != nil || l == nil {
		return Difference{Status: Created}, false, err
	}
	previous, err := s.effectiveBody(l.Listing)
	isSame := err == nil && sameContent(&l.Item, previous.Data, item, body.Data)
	return l.updateBy(item, isSame), isSame && len(l.members()) == 1, err
}

func (s *stateMachine) compareCase(firstID ItemID, n int) (d Difference, isMatch bool, err error) {
	parts, err := s.readReportIdentifiers(firstID, n)
	if err == nil {
		err = s.findCases(parts)
	}
	if err != nil {
		return d, false, err
	}
	parts = slices.DeleteFunc(parts, func(p reportIdentifier) bool { return p.outcome.Status == TooManyListings })
	if len(parts) == 0 {
		return Difference{Status: Unchanged}, false, nil
	}
	var base *reportIdentifier
	for i, p := range parts {
		if p.current != nil && (base == nil || p.current.reporterExpiry() > base.current.reporterExpiry()) {
			base = &parts[i]
		}
	}
	if base == nil {
		for _, p := range parts {
			for _, p.key.Token = range []Token{p.key.Token, computeMark(p.key.Token, p.key.Reporter, p.item.Origin)} {
				if others, err := findSubjectListings(s.State, p.key); err != nil || len(others) > 0 {
					return Difference{Status: Created, IsPartlyListed: true}, false, err
				}
			}
		}
		return Difference{Status: Created}, false, nil
	}
	c, err := s.compareWithCases(parts, base, false)
	d = base.current.updateBy(&base.item, c.isUnchanged)
	isOutside := func(p reportIdentifier) bool {
		return p.current == nil || !hasMember(base.current.members(), p.current.ID)
	}
	d.EndsOmitted, d.IsPartlyListed = c.withdrawOmitted, slices.ContainsFunc(parts, isOutside)
	return d, c.isUnchanged && len(c.omitted) == 0 && len(parts) == n, err
}

// updateBy describes how a report would update the listing.
func (l *Listing) updateBy(item *Item, hasSameContent bool) Difference {
	d := Difference{Status: Unchanged, Listing: l.ID, Expiry: l.reporterExpiry(), SourceDate: l.Item.SourceDate}
	if !hasSameContent {
		d.Status = Revised
	} else if l.extendedBy(item) {
		d.Status = Extended
	}
	return d
}
