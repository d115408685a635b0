package risk

import (
	"encoding/binary"
	"math"
	"strconv"

	"github.com/risknet/risknet/internal/problem"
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
		return refuse(BadField, "acts", "no listings were specified; add the listings and the actions taken")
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
		return Outcome{}, refuse(TooMany, "action", "%d institutions have already reported this action; the counter is full", math.MaxUint16)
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

// An institution that encounters a listing can investigate it and submit a finding. Other
// institutions see only anonymous counts of the findings. The counts tell the reporter whether the
// listing was correct, and help the network's operator choose listings to review.
//
// A finding does not count as more evidence against the subject, because it is often based on the
// listing alone. But findings matter to the reporter. Its reputation grows only if other
// institutions confirm some of its reports; see [GoodReportsPerConfirmation].

// FindingResult is an institution's conclusion about a listing, or a measure that it took. The
// value is one of the constants below, or a code from the table of the Payment & Clearing
// Association of China (PCAC); see [HandlingResults]. All codes from 1 to 99 are valid, because
// that table may grow.
type FindingResult uint16

// Results that are not in the PCAC's table.
const (
	FoundCorrect FindingResult = 1001
	FoundWrong   FindingResult = 1002
	// FoundClean applies to a merchant or terminal where stolen cards were used. It means that
	// payments there are legitimate again; see [Policy.RestThreshold]. It requires protocol 8.
	FoundClean FindingResult = 1003

	maxHandlingResult FindingResult = 99
)

func (f FindingResult) String() string {
	switch f {
	case FoundCorrect:
		return "confirmed"
	case FoundWrong:
		return "wrong"
	case FoundClean:
		return "clean"
	default:
		return strconv.Itoa(int(f))
	}
}

// Valid reports whether f is a known result.
func (f FindingResult) Valid() bool {
	return f == FoundCorrect || f == FoundWrong || f == FoundClean || f >= 1 && f <= maxHandlingResult
}

// confirms reports whether the result implies that the report was right. That is true of
// FoundCorrect, and of measures that are too severe to be a mere precaution. Milder measures, such as
// suspending settlement, may be a reaction to the listing alone.
func (f FindingResult) confirms() bool {
	const contractEnded, terminalTakenBack, reportedAsSuspicious FindingResult = 1, 9, 11 // see [HandlingResults]
	return f == FoundCorrect || f == contractEnded || f == terminalTakenBack || f == reportedAsSuspicious
}

// ParseFindingResult parses "confirmed", "wrong", "clean", or the number of a handling result.
func ParseFindingResult(text string) (FindingResult, error) {
	for _, f := range []FindingResult{FoundCorrect, FoundWrong, FoundClean} {
		if text == f.String() {
			return f, nil
		}
	}
	n, err := strconv.ParseUint(text, 10, 16)
	if f := FindingResult(n); err == nil && f < FoundCorrect && f.Valid() {
		return f, nil
	}
	return 0, problem.Errorf("result: %q is invalid; use confirmed, wrong, clean or the number of a handling result (see risknet codes)", text)
}

// Finding is an institution's finding about one listing. It replaces any earlier finding of that
// institution about the listing.
type Finding struct {
	Target ListingID
	Result FindingResult
}

// Findings is the command that submits an institution's findings. The byte layout is:
//
//	u16 n { u64 leaf | u16 item | u16 result }
type Findings struct{ List []Finding }

const findingBytes = ItemIDBytes + 2

// Kind returns [KindFindings].
func (*Findings) Kind() CommandKind { return KindFindings }

func (p *Findings) appendTo(dst []byte) []byte {
	dst = putU16(dst, uint16(len(p.List)))
	for _, f := range p.List {
		dst = putU16(f.Target.AppendTo(dst), uint16(f.Result))
	}
	return dst
}

func (p *Findings) read(r *reader) {
	p.List = make([]Finding, r.count(MaxItems, findingBytes))
	for i := range p.List {
		p.List[i] = Finding{Target: r.listing(), Result: FindingResult(r.u16())}
	}
}

// FindingRecord is an institution's newest finding about a listing. It is removed once the listing
// is gone. The byte layout is:
//
//	key:   'F' | u64 leaf | u16 item | reporter 16
//	value: u16 result | i64 at | i64 until
type FindingRecord struct {
	Target   ListingID
	Reporter ID // the author of the finding
	Result   FindingResult
	At       int64
	Until    int64 // when [stateMachine.sweepFindings] checks if the listing still exists
}

func (f *FindingRecord) key() []byte {
	return keyOf(tableFinding, f.Target.AppendTo(nil), f.Reporter[:])
}

func (f *FindingRecord) appendTo(dst []byte) []byte {
	return putI64(putI64(putU16(dst, uint16(f.Result)), f.At), f.Until)
}

func (f *FindingRecord) read(r *reader) {
	f.Result, f.At, f.Until = FindingResult(r.u16()), r.i64(), r.i64()
}

// ReadFinding decodes the record of a finding.
func ReadFinding(key, value []byte) (*FindingRecord, error) {
	f := &FindingRecord{Target: ReadItemID(key[1:]), Reporter: ID(key[1+ItemIDBytes:])}
	return f, readRecord(value, f.read)
}

func (p *Findings) apply(s *stateMachine) error {
	if len(p.List) == 0 {
		return refuse(BadField, "findings", "no listings were specified; add the listings and your findings")
	}
	s.outcomes = make([]Outcome, len(p.List))
	for i, f := range p.List {
		out, err := s.applyFinding(f)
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

func (s *stateMachine) applyFinding(f Finding) (Outcome, error) {
	l, _, err := s.loadTarget(f.Target)
	switch {
	case err != nil:
		return Outcome{}, err
	case !f.Result.Valid():
		return Outcome{}, refuse(BadField, "result", "invalid value; use confirmed, wrong, clean or the number of a handling result")
	case l.Reporter == s.cmd.Author:
		return Outcome{}, refuse(NotPermitted, "listing", "listing %s is your own; revise or lift it", l.ID)
	}
	if f.Result == FoundClean {
		if err := s.validateCleanFinding(l); err != nil {
			return Outcome{}, err
		}
	}
	record := &FindingRecord{Target: f.Target, Reporter: s.cmd.Author}
	previous, err := s.load(record.key(), record.read)
	if err != nil {
		return Outcome{}, err
	}
	// Any change to the listing resets its count of clean findings. So an earlier clean finding may
	// no longer be counted.
	wasClean := previous != nil && l.cleanCountIncludes(record)
	if previous != nil && record.Result == f.Result && (f.Result != FoundClean || wasClean) {
		return Outcome{Status: Unchanged, Target: l.ID}, nil
	}
	if f.Result.confirms() {
		if err := s.countConfirmed(l); err != nil {
			return Outcome{}, err
		}
	}
	if err := s.updateCleanCount(l.ID, wasClean, f.Result == FoundClean); err != nil {
		return Outcome{}, err
	}
	oldUntil := record.Until
	record.Result, record.At, record.Until = f.Result, s.now, l.purgeAt()
	return Outcome{Status: Noted, Target: l.ID}, s.Put(Change{Key: record.key(), Old: previous, New: record.appendTo(nil), OldDue: oldUntil, NewDue: record.Until})
}

// sweepFindings removes findings about listings that have been removed.
func (s *stateMachine) sweepFindings(now int64) error {
	keys, err := s.Due(tableFinding, now, MaxRemovals)
	if err != nil {
		return err
	}
	for _, key := range keys {
		record := &FindingRecord{}
		previous, err := s.load(key, record.read)
		if err != nil {
			return err
		}
		l, err := LoadListing(s, ReadItemID(key[1:]))
		if err != nil {
			return err
		}
		change := Change{Key: key, Old: previous, OldDue: record.Until}
		if l != nil && l.purgeAt() > now {
			record.Until = l.purgeAt()
			change.New, change.NewDue = record.appendTo(nil), record.Until
		}
		if err := s.Put(change); err != nil {
			return err
		}
	}
	return nil
}
