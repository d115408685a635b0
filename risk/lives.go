package risk

import "slices"

// MaxLifetime is the maximum lifetime of the listings with one risk code, on any [List]. The code
// is the number of a type of risk.
type MaxLifetime struct {
	Code uint16
	Days uint16
}

// MaxLifetimes is the table of maximum lifetimes, sorted by code. For a code that is not in the
// table, the maximum is [MaxListingMillis]. A report with a longer lifetime is refused. Changing
// the table does not affect the expiry of existing listings. The byte layout is:
//
//	key:   'd'
//	value: u16 n { u16 code | u16 days }
type MaxLifetimes struct {
	Longest []MaxLifetime // the entries of the table
}

// SetMaxLifetimes is the command that replaces the table of maximum lifetimes. The byte layout is:
//
//	u16 n { u16 code | u16 days }
type SetMaxLifetimes struct {
	Lives []MaxLifetime // the entries of the new table
}

// Kind returns [KindSetMaxLifetimes].
func (*SetMaxLifetimes) Kind() CommandKind { return KindSetMaxLifetimes }

func (p *SetMaxLifetimes) appendTo(dst []byte) []byte { return appendLifetimes(dst, p.Lives) }
func (p *SetMaxLifetimes) read(r *reader)             { p.Lives = readLifetimes(r) }

func (*MaxLifetimes) key() []byte { return []byte{tableMaxLifetimes} }

func (l *MaxLifetimes) appendTo(dst []byte) []byte { return appendLifetimes(dst, l.Longest) }

func (l *MaxLifetimes) read(r *reader) { l.Longest = readLifetimes(r) }

func appendLifetimes(dst []byte, lifetimes []MaxLifetime) []byte {
	dst = putU16(dst, uint16(len(lifetimes)))
	for _, l := range lifetimes {
		dst = putU16(putU16(dst, l.Code), l.Days)
	}
	return dst
}

func readLifetimes(r *reader) []MaxLifetime {
	lifetimes := make([]MaxLifetime, r.count(MaxLifetimeCodes, 4)) // 4 bytes for each entry
	for i := range lifetimes {
		lifetimes[i] = MaxLifetime{Code: r.u16(), Days: r.u16()}
	}
	return lifetimes
}

// ValidateMaxLifetimes returns an error if a table of lifetimes is not valid under the newest protocol.
func ValidateMaxLifetimes(lifetimes []MaxLifetime) error {
	return validateLifetimes(lifetimes, ProtocolVersion)
}

func validateLifetimes(lifetimes []MaxLifetime, protocol uint32) error {
	for i, l := range lifetimes {
		switch {
		case i > 0 && l.Code <= lifetimes[i-1].Code:
			return refuse(BadField, "lives", "the codes must be in ascending order, but code %d comes after %d", l.Code, lifetimes[i-1].Code)
		case !isValidCode(l.Code, protocol):
			return refuse(BadField, "lives", "%d is not a code; codes are 0 to %d (protocol %d and later also allow %d to %d for persons)",
				l.Code, MaxCode, ProtocolOfPersonTypes, PersonCodeOffset+1, MaxPersonCode)
		case l.Days == 0 || int64(l.Days)*dayMillis > MaxListingMillis:
			return refuse(BadField, "lives", "code %d has a lifetime of %d days; 1 to %d are allowed", l.Code, l.Days, MaxListingMillis/dayMillis)
		}
	}
	return nil
}

// Of returns the maximum lifetime of a listing with the given code, in milliseconds.
func (l *MaxLifetimes) Of(code uint16) int64 {
	i, found := slices.BinarySearchFunc(l.Longest, code, func(l MaxLifetime, code uint16) int { return int(l.Code) - int(code) })
	if !found {
		return MaxListingMillis
	}
	return int64(l.Longest[i].Days) * dayMillis
}

// Check returns an error if the item's expiry is later than the maximum lifetime for its code
// allows.
func (l *MaxLifetimes) Check(item *Item, now int64) error {
	longest := l.Of(item.Code)
	if item.Expiry > now+longest {
		return refuse(BadExpiry, "expiry", "is too far away; a listing with code %d can last at most %d days", item.Code, longest/dayMillis)
	}
	return nil
}

// LoadMaxLifetimes reads the table of maximum lifetimes from the state.
func LoadMaxLifetimes(st State) (MaxLifetimes, error) {
	l := MaxLifetimes{}
	_, err := (&stateMachine{State: st}).load(l.key(), l.read)
	return l, err
}

func (p *SetMaxLifetimes) apply(s *stateMachine) error {
	if err := validateLifetimes(p.Lives, s.net.Protocol); err != nil {
		return err
	}
	previous := MaxLifetimes{}
	old, err := s.load(previous.key(), previous.read)
	switch {
	case err != nil:
		return err
	case slices.Equal(previous.Longest, p.Lives):
		return refuse(NothingToDo, "lives", "these maximum lifetimes are already set")
	}
	return s.save(old, &MaxLifetimes{Longest: p.Lives})
}
