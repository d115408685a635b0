package risk

import (
	"encoding/binary"
	"math"
)

// Act pairs a listing with the measure that an institution has taken because of it, such as denying
// a payment. A listing is an entry on one of the shared lists; see [List].
type Act struct {
	Target ListingID
	Action Advice
}

// Feedback is the command with which an institution reports the measures that it has taken because
// of listings. A new measure replaces the institution's earlier measure for the same listing. Acts
// never need to be erased, so they are stored in the signed header rather than in items. The byte
// layout is:
//
//	u16 n { u64 leaf | u16 item | u8 action }
type Feedback struct{ Acts []Act }

const actBytes = ItemIDBytes + 1

// Kind returns [KindFeedback].
func (*Feedback) Kind() CommandKind { return KindFeedback }

func (p *Feedback) appendTo(dst []byte) []byte {
	dst = putU16(dst, uint16(len(p.Acts)))
	for _, a := range p.Acts {
		dst = append(a.Target.AppendTo(dst), uint8(a.Action))
	}
	return dst
}

func (p *Feedback) read(r *reader) {
	p.Acts = make([]Act, r.count(MaxItems, actBytes))
	for i := range p.Acts {
		p.Acts[i] = Act{Target: r.listing(), Action: Advice(r.u8())}
	}
}

// CountsByMeasure holds, for one listing, the number of institutions that have taken each measure.
// The index is an [Advice]. The counts are anonymous.
type CountsByMeasure [adviceCount]uint16

// Total returns the number of institutions that have taken any measure.
func (c *CountsByMeasure) Total() int {
	n := 0
	for _, count := range c {
		n += int(count)
	}
	return n
}

// appendTo appends the counts to a listing's record, as seven u16 in the order of [Advice]. If all
// counts are zero, it appends nothing, so the record is the same as in protocol version 1.
//
// The counts are stored, and not computed on demand, for three reasons:
//
//   - A payment check needs no extra read.
//   - The checksum over a subject's listings covers the counts.
//   - When a listing is removed, the counts show how many [MeasureRecord] entries to delete.
func (c *CountsByMeasure) appendTo(dst []byte) []byte {
	if *c == (CountsByMeasure{}) {
		return dst
	}
	return c.appendAll(dst)
}

func (c *CountsByMeasure) appendAll(dst []byte) []byte {
	for _, n := range c[1:] {
		dst = putU16(dst, n)
	}
	return dst
}

func (c *CountsByMeasure) read(r *reader) {
	if len(r.rest) == 0 {
		return
	}
	for i := range c[1:] {
		c[1+i] = r.u16()
	}
	if *c == (CountsByMeasure{}) && len(r.rest) == 0 {
		r.fail("the measure counts are present but all zero")
	}
}

// MeasureRecord stores the measure that one institution has taken because of one listing.
// It is counted in [Listing.Taken], and is removed together with the listing. The byte layout is:
//
//	key:   'y' | u64 leaf | u16 item | reporter 16
//	value: u8 action | i64 at
type MeasureRecord struct {
	Target   ListingID
	Reporter ID
	Action   Advice
	At       int64
}

func (m *MeasureRecord) key() []byte {
	return keyOf(tableMeasure, m.Target.AppendTo(nil), m.Reporter[:])
}

func (m *MeasureRecord) appendTo(dst []byte) []byte {
	return putI64(append(dst, uint8(m.Action)), m.At)
}

func (m *MeasureRecord) read(r *reader) {
	m.Action, m.At = Advice(r.u8()), r.i64()
	if !m.Action.Valid() {
		r.fail("unknown action %d", m.Action)
	}
}

// ReadMeasureRecord decodes a [MeasureRecord] from its stored key and value.
func ReadMeasureRecord(key, value []byte) (*MeasureRecord, error) {
	measure := &MeasureRecord{Target: ReadItemID(key[1:]), Reporter: ID(key[1+ItemIDBytes:])}
	return measure, readRecord(value, measure.read)
}

// MeasureRecordKeyBytes is the length of the key of a [MeasureRecord].
const MeasureRecordKeyBytes = 1 + ItemIDBytes + 16

// ParseMeasureRecordKey returns the listing and the reporter from the key of a [MeasureRecord].
func ParseMeasureRecordKey(key []byte) (ListingID, ID) {
	return ListingID{Leaf: binary.BigEndian.Uint64(key[1:]), Item: binary.BigEndian.Uint16(key[9:])}, ID(key[11:])
}

// apply applies each act separately, so a refused act does not stop the others.
func (p *Feedback) apply(s *stateMachine) error {
	if len(p.Acts) == 0 {
		return refuse(BadField, "acts", "no listings were specified; add the listings and the measures taken")
	}
	s.outcomes = make([]Outcome, len(p.Acts))
	for i, act := range p.Acts {
		outcome, err := s.applyAct(act)
		if refusal, ok := asRefusal(err); ok {
			outcome, err = Outcome{Status: Refused, Refusal: refusal}, nil
		}
		if err != nil {
			return err
		}
		s.outcomes[i] = outcome
	}
	return nil
}

// applyAct records a measure for its target listing, and for the other listings from the same
// report. It skips any of these other listings whose counter is full.
func (s *stateMachine) applyAct(act Act) (Outcome, error) {
	if !act.Action.Valid() {
		return Outcome{}, refuse(BadField, "action", "must be a valid advice value, such as allow or deny")
	}
	listing, raw, err := s.loadTarget(act.Target)
	if err != nil {
		return Outcome{}, err
	}
	if listing.StateAt(s.now).Terminal() {
		return Outcome{}, endedError(act.Target)
	}
	if err := s.reserveChanges(listing); err != nil {
		return Outcome{}, err
	}
	outcome, err := s.recordMeasure(listing, raw, act.Action)
	if err != nil || outcome.Status != Noted {
		return outcome, err
	}
	for _, member := range listing.others() {
		other, raw, err := s.loadMember(member.Listing)
		if err != nil {
			return Outcome{}, err
		}
		if _, err = s.recordMeasure(other, raw, act.Action); err != nil {
			if _, isRefusal := asRefusal(err); !isRefusal {
				return Outcome{}, err
			}
		}
	}
	return outcome, nil
}

// recordMeasure records the measure that the command's author has taken because of one listing. raw
// is the listing's stored record.
func (s *stateMachine) recordMeasure(listing *Listing, raw []byte, action Advice) (Outcome, error) {
	measure := &MeasureRecord{Target: listing.ID, Reporter: s.cmd.Author}
	previous, err := s.load(measure.key(), measure.read)
	switch {
	case err != nil:
		return Outcome{}, err
	case previous != nil && measure.Action == action:
		return Outcome{Status: Unchanged, Target: listing.ID}, nil
	case listing.Taken[action] == math.MaxUint16:
		return Outcome{}, refuse(TooMany, "action", "%d institutions have already reported this measure; the counter is full", math.MaxUint16)
	}
	if previous != nil {
		listing.Taken[measure.Action]--
	}
	listing.Taken[action]++
	measure.Action, measure.At = action, s.now
	if err := s.save(previous, measure); err != nil {
		return Outcome{}, err
	}
	return Outcome{Status: Noted, Target: listing.ID}, s.saveWithSamePurgeTime(listing, raw)
}

// removeMeasureRecords deletes a listing's [MeasureRecord] entries before the listing is removed.
// It deletes at most *removalsLeft entries, and subtracts their number from *removalsLeft.
// raw is the listing's stored record, and the result is that record with the updated counts.
func (s *stateMachine) removeMeasureRecords(listing *Listing, raw []byte, removalsLeft *int) ([]byte, error) {
	n := min(listing.Taken.Total(), *removalsLeft)
	if n == 0 {
		return raw, nil
	}
	reporters, err := s.Takers(listing.ID, n) // the institutions that took a measure
	if err != nil {
		return nil, err
	}
	for _, reporter := range reporters {
		measure := &MeasureRecord{Target: listing.ID, Reporter: reporter}
		previous, err := s.load(measure.key(), measure.read)
		if err != nil {
			return nil, err
		}
		listing.Taken[measure.Action]--
		if err := s.Put(Change{Key: measure.key(), Old: previous}); err != nil {
			return nil, err
		}
	}
	*removalsLeft -= n
	return listing.appendTo(nil), s.saveWithSamePurgeTime(listing, raw)
}
