package risk

// StrikeErrors strikes out errors of a reporter, beginning with those that would count longest. The
// command's byte layout is:
//
//	reporter 16 | u64 count | text comment
type StrikeErrors struct {
	Reporter ID
	// Count must not exceed the reporter's errors. Collecting the signatures takes time, and a larger
	// number could strike out errors that the signers have not seen.
	Count   uint64
	Comment string
}

// Kind returns [KindStrikeErrors].
func (*StrikeErrors) Kind() CommandKind { return KindStrikeErrors }

func (p *StrikeErrors) appendTo(dst []byte) []byte {
	dst = append(dst, p.Reporter[:]...)
	return putText(putU64(dst, p.Count), p.Comment)
}

func (p *StrikeErrors) read(r *reader) {
	p.Reporter, p.Count, p.Comment = r.id(), r.u64(), r.text(MaxNameBytes)
}

// Validate returns the error that the command would get if its reporter has the given number of
// errors, or nil. Clients call it before they collect signatures.
func (p *StrikeErrors) Validate(errors uint64) error {
	switch {
	case errors == 0:
		return refuse(NothingToDo, "reporter", "the institution has no errors")
	case p.Count == 0 || p.Count > errors:
		return refuse(BadField, "errors", "the institution has %d; specify a number from 1 to %[1]d", errors)
	case hasControlCharacter(p.Comment):
		return refuse(BadField, "comment", "must be text on one line")
	}
	return nil
}

func (p *StrikeErrors) apply(s *stateMachine) error {
	stored, err := LoadReputation(s, p.Reporter)
	if err != nil {
		return err
	}
	if err := p.Validate(stored.At(s.now).Errors); err != nil {
		return err
	}
	r := s.loadReputation(p.Reporter)
	list, left := r.penalties.decode(), p.Count
	for i := len(list) - 1; i >= 0; i-- {
		n := min(left, list[i].errors)
		list[i].errors -= n
		left -= n
	}
	r.setPenalties(list)
	if r.Errors < r.Complaints.Errors { // otherwise the next lost complaint would count as a repeat
		r.Complaints = LostComplaints{}
	}
	return nil
}
