package risk

import (
	"encoding/binary"
	"math"
)

// Act is a measure that an institution has taken because of a listing.
type Act struct {
	Target ListingID
	Action Advice
}

// Feedback reports the measures that its author has taken because of listings. A newer report about
// a listing replaces the author's older one. The command has no items, because it contains nothing
// that must ever be destroyed.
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

// CountsByMeasure counts the institutions that have taken a measure because of a listing, for each measure.
// It does not name them.
type CountsByMeasure [adviceCount]uint16

// Total is the number of institutions.
func (t *CountsByMeasure) Total() int {
	n := 0
	for _, of := range t {
		n += int(of)
	}
	return n
}

// The counts follow the other fields in a listing's record, if any of them is not zero:
//
//	7 u16 institutions, by action
//
// They are stored, and not computed when somebody asks. So a check needs no further read, the
// checksum of the token covers them, and a removal knows how many records it must find. Without
// counts, the record is the same as under protocol 1.
func (t *CountsByMeasure) appendTo(dst []byte) []byte {
	if *t == (CountsByMeasure{}) {
		return dst
	}
	return t.appendAll(dst)
}

func (t *CountsByMeasure) appendAll(dst []byte) []byte {
	for _, n := range t[1:] {
		dst = putU16(dst, n)
	}
	return dst
}

func (t *CountsByMeasure) read(r *reader) {
	if len(r.rest) == 0 {
		return
	}
	for i := range t[1:] {
		t[1+i] = r.u16()
	}
	if *t == (CountsByMeasure{}) && len(r.rest) == 0 {
		r.fail("has counts of measures, and all are zero")
	}
}

// MeasureRecord is the record of a measure that one institution has taken because of one listing. It is
// removed with the listing, whose own record counts it.
//
//	key y u64 leaf u16 item reporter 16 | u8 action | i64 at
type MeasureRecord struct {
	Target   ListingID
	Reporter ID
	Action   Advice
	At       int64
}

func (t *MeasureRecord) key() []byte { return keyOf(tableAct, t.Target.AppendTo(nil), t.Reporter[:]) }

func (t *MeasureRecord) appendTo(dst []byte) []byte {
	return putI64(append(dst, uint8(t.Action)), t.At)
}

func (t *MeasureRecord) read(r *reader) {
	t.Action, t.At = Advice(r.u8()), r.i64()
	if !t.Action.Valid() {
		r.fail("has action %d, which this protocol does not know", t.Action)
	}
}

// ReadMeasureRecord decodes the record of a [MeasureRecord].
func ReadMeasureRecord(key, value []byte) (*MeasureRecord, error) {
	t := &MeasureRecord{Target: ReadItemID(key[1:]), Reporter: ID(key[1+ItemIDBytes:])}
	return t, readRecord(value, t.read)
}

// MeasureRecordKeyBytes is the length of the key of a [MeasureRecord].
const MeasureRecordKeyBytes = 1 + ItemIDBytes + 16

// ParseMeasureRecordKey returns the listing and the reporter from the key of a [MeasureRecord].
func ParseMeasureRecordKey(key []byte) (ListingID, ID) {
	return ListingID{Leaf: binary.BigEndian.Uint64(key[1:]), Item: binary.BigEndian.Uint16(key[9:])}, ID(key[11:])
}

// apply handles each act by itself, so a refused act does not stop the others.
func (p *Feedback) apply(s *stateMachine) error {
	if len(p.Acts) == 0 {
		return refuse(BadField, "acts", "the command names no listing; give the listings and the measures")
	}
	s.outcomes = make([]Outcome, len(p.Acts))
	for i, act := range p.Acts {
		out, err := s.applyAct(act)
		if refusal, ok := asRefusal(err); ok {
			out, err = Outcome{Status: Refused, Refusal: refusal}, nil
		}
		if err != nil {
			return err
		}
		s.outcomes[i] = out
	}
	return nil
}

func (s *stateMachine) applyAct(act Act) (Outcome, error) {
	if !act.Action.Valid() {
		return Outcome{}, refuse(BadField, "action", "must be one of allow … deny")
	}
	l, raw, err := s.loadTarget(act.Target)
	if err != nil {
		return Outcome{}, err
	}
	if l.StateAt(s.now).Terminal() {
		return Outcome{}, ended(act.Target)
	}
	if err := s.reserveChanges(l); err != nil {
		return Outcome{}, err
	}
	out, err := s.recordTaking(l, raw, act.Action)
	if err != nil || out.Status != Noted {
		return out, err
	}
	for _, m := range l.others() {
		other, raw, err := s.loadMember(m.Listing)
		if err != nil {
			return Outcome{}, err
		}
		if _, err = s.recordTaking(other, raw, act.Action); err != nil {
			if _, full := asRefusal(err); !full {
				return Outcome{}, err
			}
		}
	}
	return out, nil
}

// recordTaking records the measure that the author has taken because of one listing.
func (s *stateMachine) recordTaking(l *Listing, raw []byte, action Advice) (Outcome, error) {
	t := &MeasureRecord{Target: l.ID, Reporter: s.cmd.Author}
	previous, err := s.load(t.key(), t.read)
	switch {
	case err != nil:
		return Outcome{}, err
	case previous != nil && t.Action == action:
		return Outcome{Status: Unchanged, Target: l.ID}, nil
	case l.Taken[action] == math.MaxUint16:
		return Outcome{}, refuse(TooMany, "action", "%d institutions did the same; no more are counted", math.MaxUint16)
	}
	if previous != nil {
		l.Taken[t.Action]--
	}
	l.Taken[action]++
	t.Action, t.At = action, s.now
	if err := s.save(previous, t); err != nil {
		return Outcome{}, err
	}
	return Outcome{Status: Noted, Target: l.ID}, s.saveWithSamePurgeTime(l, raw)
}

// removeMeasureRecords removes the [MeasureRecord] records of a listing that is about to be removed, but no more
// than removalsLeft. It subtracts their number from removalsLeft, and returns the listing's new
// record.
func (s *stateMachine) removeMeasureRecords(l *Listing, raw []byte, removalsLeft *int) ([]byte, error) {
	n := min(l.Taken.Total(), *removalsLeft)
	if n == 0 {
		return raw, nil
	}
	reporters, err := s.Takers(l.ID, n)
	if err != nil {
		return nil, err
	}
	for _, reporter := range reporters {
		t := &MeasureRecord{Target: l.ID, Reporter: reporter}
		previous, err := s.load(t.key(), t.read)
		if err != nil {
			return nil, err
		}
		l.Taken[t.Action]--
		if err := s.Put(Change{Key: t.key(), Old: previous}); err != nil {
			return nil, err
		}
	}
	*removalsLeft -= n
	return l.appendTo(nil), s.saveWithSamePurgeTime(l, raw)
}
