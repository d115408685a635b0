package risk

import (
	"strconv"

	"github.com/risknet/risknet/internal/problem"
)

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
