package risk

// Extend is a command that sets new dates on the author's listings and leaves their content
// unchanged. It has the same effect as publishing the listings again, but adds only about one bit
// per listing to the ledger. The author first uses a [Comparison] to find out which listings are
// unchanged. The byte layout is:
//
//	u64 size | i64 time | i64 expiry | i64 source_date | u16 leaves { u64 leaf | u16 n | n bytes }
//
// A listing's id is a leaf (a ledger index) and an item number. The n bytes are a bitmap of the
// leaf's items, most significant bit first. Leaves are in ascending order, and no bitmap ends with
// a zero byte.
//
// The outcome for a listing is [Extended], [Unchanged] or [Refused]. If the outcomes end with a run
// of equal ones, the ledger stores only the first of that run; see [AllOutcomes].
type Extend struct {
	// Size and Time are the size of the ledger and the network's time when the author compared the
	// listings. A listing is refused if its content may have changed since.
	Size uint64
	Time int64

	// SourceDate is the date of the data on which the reports are based, such as the date of an
	// imported list. A later Expiry needs a later SourceDate.
	Expiry, SourceDate int64
	// Listings holds up to [MaxItems] ids in ascending order. Extending one listing of a [Case]
	// extends the whole case.
	Listings []ListingID
}

// Kind returns [KindExtend].
func (*Extend) Kind() CommandKind { return KindExtend }

func (p *Extend) appendTo(dst []byte) []byte {
	dst = putI64(putI64(putI64(putU64(dst, p.Size), p.Time), p.Expiry), p.SourceDate)
	var leaves []byte
	count := uint16(0)
	for rest := p.Listings; len(rest) > 0; count++ {
		n := 1 // an out-of-order id starts a new leaf, which read rejects
		for n < len(rest) && rest[n].Leaf == rest[0].Leaf && rest[n].Item > rest[n-1].Item {
			n++
		}
		bits := make([]byte, rest[n-1].Item/8+1)
		for _, id := range rest[:n] {
			bits[id.Item/8] |= 0x80 >> (id.Item % 8)
		}
		leaves = append(putU16(putU64(leaves, rest[0].Leaf), uint16(len(bits))), bits...)
		rest = rest[n:]
	}
	return append(putU16(dst, count), leaves...)
}

func (p *Extend) read(r *reader) {
	p.Size, p.Time, p.Expiry, p.SourceDate = r.u64(), r.i64(), r.i64(), r.i64()
	p.Listings = []ListingID{}
	for range r.count(MaxItems, 8+2+1) {
		leaf := r.u64()
		bits := r.take(r.count(MaxItems/8, 1))
		if n := len(p.Listings); len(bits) == 0 || bits[len(bits)-1] == 0 || n > 0 && leaf <= p.Listings[n-1].Leaf {
			r.fail("the listings are not in ascending order, or a bitmap is empty or ends with a zero byte")
			return
		}
		for item := range uint16(len(bits) * 8) {
			if bits[item/8]&(0x80>>(item%8)) != 0 {
				p.Listings = append(p.Listings, ListingID{Leaf: leaf, Item: item})
			}
		}
		if len(p.Listings) > MaxItems {
			r.fail("more than %d listings were specified; send fewer in one command", MaxItems)
			return
		}
	}
}

func (p *Extend) apply(s *stateMachine) error {
	switch {
	case len(p.Listings) == 0:
		return refuse(BadField, "listings", "no listings were specified; add the listings to extend")
	case p.Size > s.leaf || p.Time > s.now:
		return refuse(BadField, "size", "the comparison is newer than the network's state; compare the listings again")
	}
	if err := s.loadReportingState(s.cmd.Author); err != nil {
		return err
	}
	outcomes, recorded := make([]Outcome, len(p.Listings)), AllOutcomes(p, s.recorded)
	for i := range outcomes {
		wasEpochClosed := i < len(recorded) && recorded[i].Refusal == EpochClosed
		out, err := p.extendListing(s, i, wasEpochClosed)
		if refusal, ok := asRefusal(err); ok {
			out, err = Outcome{Status: Refused, Refusal: refusal}, nil
		}
		if err != nil {
			return err
		}
		outcomes[i] = out
	}
	n := len(outcomes)
	for n > 1 && outcomes[n-1].Status == outcomes[n-2].Status && outcomes[n-1].Refusal == outcomes[n-2].Refusal {
		n--
	}
	s.outcomes = outcomes[:n]
	return nil
}

// extendListing applies the new dates to p.Listings[i]. wasEpochClosed is passed to validateEpoch.
func (p *Extend) extendListing(s *stateMachine, i int, wasEpochClosed bool) (Outcome, error) {
	l, raw, err := s.loadTarget(p.Listings[i])
	switch {
	case err != nil:
		return Outcome{}, err
	case l.Reporter != s.cmd.Author:
		return Outcome{}, refuse(NotPermitted, "listings", "a listing can be extended only by its reporter")
	case l.StateAt(s.now).Terminal():
		return Outcome{}, endedError(l.ID)
	case p.mayHaveChanged(l):
		return Outcome{}, refuse(TooOld, "listings", "listing %s has changed since it was compared; report it again", l.ID)
	}
	item := l.Item
	item.Expiry, item.SourceDate = p.Expiry, p.SourceDate
	if err := s.validatePublication(&item); err != nil {
		return Outcome{}, err
	}
	if err := s.validateEpoch(l, wasEpochClosed); err != nil {
		return Outcome{}, err
	}
	out := Outcome{Status: Unchanged, Target: l.ID}
	if l.extendedBy(&item) {
		out.Status = Extended
		if err := s.extend(l, raw, &item); err != nil {
			return Outcome{}, err
		}
	}
	s.recordIfSuspended(l, ItemID{Leaf: s.leaf, Item: uint16(i)})
	return out, nil
}

// mayHaveChanged reports whether a listing's content may have changed since the comparison. It is
// not enough to check which ledger entry holds the content, because an [Undo] restores content from
// an older entry. An undo counts as a revision, so the time of the last revision is checked too.
func (p *Extend) mayHaveChanged(l *Listing) bool {
	return max(l.Rev.Leaf, l.ContentItem().Leaf) >= p.Size || l.Revisions > 0 && l.ChangedAt >= p.Time
}

// validateEpoch refuses a listing whose identifier was hashed with a key that is no longer in use.
// The key's number, the epoch, is stored in the body. When the ledger is replayed, the body may be
// missing. validateEpoch then relies on wasClosed, which comes from the recorded outcome.
func (s *stateMachine) validateEpoch(l *Listing, wasClosed bool) error {
	body, err := s.Body(l.Rev)
	if err != nil {
		return err
	}
	isClosed := wasClosed
	if !body.Erased() {
		var content ListingBody
		if err := content.decode(body.Data); err != nil {
			return err
		}
		isClosed = !s.isEpochLive(content.Epoch)
	}
	if isClosed {
		return refuse(EpochClosed, "epoch", "the token epoch of listing %s is not in use", l.ID)
	}
	return nil
}

// AllOutcomes expands the outcomes recorded in the ledger or in a [Result]. For an [Extend] it
// restores the omitted outcomes, so that each listing has one. For other commands it returns
// recorded unchanged.
func AllOutcomes(params Params, recorded []Outcome) []Outcome {
	p, isExtend := params.(*Extend)
	if !isExtend || len(recorded) == 0 || len(recorded) >= len(p.Listings) {
		return recorded
	}
	all, last := append(make([]Outcome, 0, len(p.Listings)), recorded...), recorded[len(recorded)-1]
	for _, id := range p.Listings[len(recorded):] {
		if last.Status != Refused {
			last.Target = id
		}
		all = append(all, last)
	}
	return all
}
