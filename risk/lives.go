package risk

import "slices"

// MaxLifetime is the maximum lifetime, in days, of a listing with one code.
type MaxLifetime struct {
	Code uint16
	Days uint16
}

// MaxLifetimes has the maximum lifetimes of listings, in the order of their codes. A code without an entry has
// [MaxListingMillis]. A report with a longer lifetime is refused. A change does not affect the expiry
// of existing listings.
//
//	key d | u16 n { u16 code | u16 days }
type MaxLifetimes struct{ Longest []MaxLifetime }

// SetMaxLifetimes replaces the table of maximum lifetimes.
//
//	u16 n { u16 code | u16 days }
type SetMaxLifetimes struct{ Lives []MaxLifetime }

// Kind returns [KindSetMaxLifetimes].
func (*SetMaxLifetimes) Kind() CommandKind { return KindSetMaxLifetimes }

func (p *SetMaxLifetimes) appendTo(dst []byte) []byte { return appendLives(dst, p.Lives) }
func (p *SetMaxLifetimes) read(r *reader)             { p.Lives = readLives(r) }

func (*MaxLifetimes) key() []byte { return []byte{tableLives} }

func (l *MaxLifetimes) appendTo(dst []byte) []byte { return appendLives(dst, l.Longest) }

func (l *MaxLifetimes) read(r *reader) { l.Longest = readLives(r) }

func appendLives(dst []byte, lives []MaxLifetime) []byte {
	dst = putU16(dst, uint16(len(lives)))
	for _, l := range lives {
		dst = putU16(putU16(dst, l.Code), l.Days)
	}
	return dst
}

func readLives(r *reader) []MaxLifetime {
	lives := make([]MaxLifetime, r.count(MaxLifetimeCodes, 4))
	for i := range lives {
		lives[i] = MaxLifetime{Code: r.u16(), Days: r.u16()}
	}
	return lives
}

// ValidateMaxLifetimes returns an error if a table of lifetimes is not valid under the newest protocol.
func ValidateMaxLifetimes(lives []MaxLifetime) error { return validateLives(lives, ProtocolVersion) }

func validateLives(lives []MaxLifetime, protocol uint32) error {
	for i, l := range lives {
		switch {
		case i > 0 && l.Code <= lives[i-1].Code:
			return refuse(BadField, "lives", "the codes must rise; code %d comes after %d", l.Code, lives[i-1].Code)
		case !isValidCode(l.Code, protocol):
			return refuse(BadField, "lives", "%d is not a code; codes are 0 to %d, and from protocol %d on also %d to %d, for persons",
				l.Code, MaxCode, ProtocolOfPersonTypes, PersonCodeOffset+1, MaxPersonCode)
		case l.Days == 0 || int64(l.Days)*dayMillis > MaxListingMillis:
			return refuse(BadField, "lives", "code %d has %d days; 1 to %d are allowed", l.Code, l.Days, MaxListingMillis/dayMillis)
		}
	}
	return nil
}

// Of returns the maximum lifetime of a code, in milliseconds.
func (l *MaxLifetimes) Of(code uint16) int64 {
	i, found := slices.BinarySearchFunc(l.Longest, code, func(l MaxLifetime, code uint16) int { return int(l.Code) - int(code) })
	if !found {
		return MaxListingMillis
	}
	return int64(l.Longest[i].Days) * dayMillis
}

// Check refuses a publication with a longer lifetime than its code allows.
func (l *MaxLifetimes) Check(item *Item, now int64) error {
	longest := l.Of(item.Code)
	if item.Expiry > now+longest {
		return refuse(BadExpiry, "expiry", "is too far away; a listing of code %d lives %d days at most", item.Code, longest/dayMillis)
	}
	return nil
}

// LoadMaxLifetimes reads the maximum lifetimes.
func LoadMaxLifetimes(st State) (MaxLifetimes, error) {
	l := MaxLifetimes{}
	_, err := (&stateMachine{State: st}).load(l.key(), l.read)
	return l, err
}

func (p *SetMaxLifetimes) apply(s *stateMachine) error {
	if err := validateLives(p.Lives, s.net.Protocol); err != nil {
		return err
	}
	previous := MaxLifetimes{}
	old, err := s.load(previous.key(), previous.read)
	switch {
	case err != nil:
		return err
	case slices.Equal(previous.Longest, p.Lives):
		return refuse(NothingToDo, "lives", "these longest lives are set already")
	}
	return s.save(old, &MaxLifetimes{Longest: p.Lives})
}
