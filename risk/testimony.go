package risk

import (
	"bytes"
	"cmp"
	"slices"
)

// Testimony is about a payee, but a token in a command's header could never be erased. So a statement
// names one of the payee's listings, is stored under that listing's id, and counts for all of them.

const (
	// TestimonyMillis is how long a witness counts after its last payer.
	TestimonyMillis = 28 * dayMillis
	// MaxWitnesses is the largest number of witnesses that are stored under one listing.
	MaxWitnesses = 256
	// MaxWitnessStatements is the largest number of statements in one command, which then writes about 1 MiB at most.
	MaxWitnessStatements = 128

	// witnessesMarker is the byte in a listing's record that says that it has received testimony. Checks
	// read the witnesses only of such listings.
	witnessesMarker = 0x84
)

// WitnessStatement says that its author has had undisputed payers at the subject of a listing.
type WitnessStatement struct {
	Target      ListingID
	LastPayerAt int64 // Unix milliseconds
}

// Testimony is the command that makes its author a [Witness] for payees. The byte layout is:
//
//	u16 n { u64 leaf | u16 item | i64 last payer }
type Testimony struct{ Statements []WitnessStatement }

// Kind returns [KindTestimony].
func (*Testimony) Kind() CommandKind { return KindTestimony }

func (p *Testimony) appendTo(dst []byte) []byte {
	dst = putU16(dst, uint16(len(p.Statements)))
	for _, statement := range p.Statements {
		dst = putI64(statement.Target.AppendTo(dst), statement.LastPayerAt)
	}
	return dst
}

func (p *Testimony) read(r *reader) {
	p.Statements = make([]WitnessStatement, r.count(MaxWitnessStatements, ItemIDBytes+8))
	for i := range p.Statements {
		p.Statements[i] = WitnessStatement{Target: r.listing(), LastPayerAt: r.i64()}
	}
}

// witnessRecord holds the witnesses that named one listing, sorted by reporter. It is removed when the last
// testimony lapses. The byte layout is:
//
//	key:   'V' | u64 leaf | u16 item
//	value: u16 n { reporter 16 | i64 at | i64 until }
type witnessRecord struct {
	target ListingID
	list   []Witness
}

func (w *witnessRecord) key() []byte { return keyOf(tableWitnesses, w.target.AppendTo(nil)) }

func (w *witnessRecord) appendTo(dst []byte) []byte {
	dst = putU16(dst, uint16(len(w.list)))
	for _, witness := range w.list {
		dst = append(dst, witness.Reporter[:]...)
		dst = putI64(putI64(dst, witness.At), witness.Until)
	}
	return dst
}

func (w *witnessRecord) read(r *reader) {
	w.list = make([]Witness, r.count(MaxWitnesses, len(ID{})+2*8))
	for i := range w.list {
		w.list[i] = Witness{Reporter: r.id(), At: r.i64(), Until: r.i64()}
	}
}

func (w *witnessRecord) purgeAt() (at int64) {
	for _, witness := range w.list {
		at = max(at, witness.Until)
	}
	return at
}

// add drops lapsed testimony. If the record is still full, it drops the testimony that lapses first.
func (w *witnessRecord) add(witness Witness) {
	w.list = slices.DeleteFunc(w.list, func(old Witness) bool { return old.Until <= witness.At })
	if w.list = mergeWitness(w.list, witness); len(w.list) > MaxWitnesses {
		first := slices.MinFunc(w.list, func(a, b Witness) int { return cmp.Compare(a.Until, b.Until) })
		w.list = slices.DeleteFunc(w.list, func(old Witness) bool { return old == first })
	}
}

// mergeWitness adds a witness to a sorted list. A statement that arrives late never shortens a testimony.
func mergeWitness(list []Witness, witness Witness) []Witness {
	i, isKnown := findWitness(list, witness.Reporter)
	if !isKnown {
		return slices.Insert(list, i, witness)
	}
	list[i].At, list[i].Until = max(list[i].At, witness.At), max(list[i].Until, witness.Until)
	return list
}

func findWitness(list []Witness, reporter ID) (index int, isKnown bool) {
	return slices.BinarySearchFunc(list, reporter, func(w Witness, id ID) int { return bytes.Compare(w.Reporter[:], id[:]) })
}

// apply applies each statement separately, so a refused statement does not stop the others.
func (p *Testimony) apply(s *stateMachine) error {
	if len(p.Statements) == 0 {
		return refuse(BadField, "statements", "no listings were specified; add a listing of each payee")
	}
	s.outcomes = make([]Outcome, len(p.Statements))
	for i, statement := range p.Statements {
		err := s.applyStatement(statement)
		s.outcomes[i] = Outcome{Status: Noted, Target: statement.Target}
		if refusal, ok := asRefusal(err); ok {
			s.outcomes[i] = Outcome{Status: Refused, Refusal: refusal}
		} else if err != nil {
			return err
		}
	}
	return nil
}

func (s *stateMachine) applyStatement(statement WitnessStatement) error {
	witness := Witness{Reporter: s.cmd.Author, At: s.now, Until: min(statement.LastPayerAt, s.now) + TestimonyMillis}
	l, rawListing, err := s.loadTarget(statement.Target)
	switch {
	case err != nil:
		return err
	case l.StateAt(s.now).Terminal():
		return endedError(l.ID)
	case witness.Until <= s.now:
		return refuse(TooOld, "statements", "the last payer was more than 28 days ago; leave the payee out")
	}
	record := &witnessRecord{target: l.ID}
	previous, err := s.load(record.key(), record.read)
	if err != nil {
		return err
	}
	change := Change{Key: record.key(), Old: previous, OldDue: record.purgeAt()}
	record.add(witness)
	change.New, change.NewDue = record.appendTo(nil), record.purgeAt()
	if err := s.Put(change); err != nil {
		return err
	}
	// The listing is saved every time, because that tells caches that its subject has changed.
	l.hasWitnesses = true
	return s.saveWithSamePurgeTime(l, rawListing)
}

// sweepWitnesses removes the records whose testimony has all lapsed, as many as one command can add.
func (s *stateMachine) sweepWitnesses(now int64) error {
	keys, err := s.Due(tableWitnesses, now, MaxWitnessStatements)
	if err != nil {
		return err
	}
	for _, key := range keys {
		record := &witnessRecord{}
		previous, err := s.load(key, record.read)
		if err != nil {
			return err
		}
		if err := s.Put(Change{Key: key, Old: previous, OldDue: record.purgeAt()}); err != nil {
			return err
		}
	}
	return nil
}
