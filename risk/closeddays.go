package risk

import (
	"encoding/binary"
	"time"
)

// DayCommitment is the salted hash of an institution's payment totals for one day. Publishing this
// hash is called closing the day. The totals stay private, but a later change to them can be
// detected. The network's operator (the hub) and the auditors receive the totals encrypted.
type DayCommitment struct {
	Day     uint32 // such as 20261203
	Version uint16 // 1 at first, and higher for each correction
	Hash    Hash
}

// CloseDays publishes its author's commitments for one or more days; see [DayCommitment]. Its byte
// layout is:
//
//	u16 n { u32 day | u16 version | hash 32 }
type CloseDays struct{ Days []DayCommitment }

const (
	dayCommitmentBytes = 4 + 2 + 32
	// MaxDaysAtOnce is the maximum number of days that one command can close. It covers a leap year.
	MaxDaysAtOnce = 366
	// MaxDayAgeDays is how many days back an institution can close or correct its totals.
	MaxDayAgeDays = 800
)

const (
	// FirstProtocolWithWalletNames is the first protocol version in which a day's totals include
	// the names of foreign wallets. Older releases cannot verify the hash of such totals.
	FirstProtocolWithWalletNames = 8
	// FirstProtocolWithEarlierTotals is the first protocol in which the hub can close
	// EarlierTotalsDay.
	FirstProtocolWithEarlierTotals = 8
	// EarlierTotalsDay is a dummy day that holds the totals of all payments made before the first
	// closed day. Only the hub can close it. Older protocols refuse it, as they refuse every day
	// before 2001.
	EarlierTotalsDay = 19991231
	// EarlierTotalsDate is EarlierTotalsDay as a date.
	EarlierTotalsDate = "1999-12-31"
)

// Kind returns [KindCloseDays].
func (*CloseDays) Kind() CommandKind { return KindCloseDays }

func (p *CloseDays) appendTo(dst []byte) []byte {
	dst = putU16(dst, uint16(len(p.Days)))
	for _, d := range p.Days {
		dst = append(putU16(putU32(dst, d.Day), d.Version), d.Hash[:]...)
	}
	return dst
}

func (p *CloseDays) read(r *reader) {
	p.Days = make([]DayCommitment, r.count(MaxDaysAtOnce, dayCommitmentBytes))
	for i := range p.Days {
		p.Days[i] = DayCommitment{Day: r.u32(), Version: r.u16(), Hash: r.hash()}
	}
}

// ClosedDay is the stored record of an institution's newest [DayCommitment] for one day. Its byte
// layout is:
//
//	key:   'M' | reporter 16 | u32 day
//	value: u16 version | hash 32 | i64 at
type ClosedDay struct {
	Reporter ID
	DayCommitment
	At int64 // when it was published, in Unix milliseconds
}

func (d *ClosedDay) key() []byte { return putU32(keyOf(tableClosedDay, d.Reporter[:]), d.Day) }

func (d *ClosedDay) appendTo(dst []byte) []byte {
	return putI64(append(putU16(dst, d.Version), d.Hash[:]...), d.At)
}

func (d *ClosedDay) read(r *reader) { d.Version, d.Hash, d.At = r.u16(), r.hash(), r.i64() }

// ReadClosedDay decodes the record of a [ClosedDay].
func ReadClosedDay(key, value []byte) (*ClosedDay, error) {
	d := &ClosedDay{Reporter: ID(key[1:17]), DayCommitment: DayCommitment{Day: binary.BigEndian.Uint32(key[17:])}}
	return d, readRecord(value, d.read)
}

// CommitDay returns the hash for a [DayCommitment]. The text must include a random salt, or the
// totals could be guessed.
func CommitDay(text []byte) Hash { return hashWithDomain(domainClosedDay, text) }

// DayNumber converts a date such as 2026-12-03 to the number 20261203. It returns zero if the text
// is not a date.
func DayNumber(date string) uint32 {
	day, err := time.Parse(time.DateOnly, date)
	if err != nil {
		return 0
	}
	return uint32(day.Year()*10_000 + int(day.Month())*100 + day.Day())
}

// start returns the first millisecond of the day in UTC. It returns false if there is no such day.
func (d *DayCommitment) start() (int64, bool) {
	year, month, day := int(d.Day/10_000), time.Month(d.Day/100%100), int(d.Day%100)
	midnight := time.Date(year, month, day, 0, 0, 0, 0, time.UTC)
	return midnight.UnixMilli(), year > 2000 && year < 3000 && midnight.Month() == month && midnight.Day() == day
}

// apply saves all days, or none if one of them is refused.
func (p *CloseDays) apply(s *stateMachine) error {
	if len(p.Days) == 0 {
		return refuse(NothingToDo, "days", "no day was specified")
	}
	records, previous := make([]*ClosedDay, len(p.Days)), make([][]byte, len(p.Days))
	for i := range p.Days {
		d := &p.Days[i]
		if i > 0 && d.Day <= p.Days[i-1].Day {
			return refuse(BadField, "days", "the days must be in ascending order, without duplicates")
		}
		if err := d.validate(s); err != nil {
			return err
		}
		records[i] = &ClosedDay{Reporter: s.cmd.Author, DayCommitment: DayCommitment{Day: d.Day}}
		var err error
		if previous[i], err = s.load(records[i].key(), records[i].read); err != nil {
			return err
		}
		if previous[i] != nil && d.Version <= records[i].Version {
			return refuse(AlreadyExists, "days", "%d is already closed, with version %d; a correction needs a higher version", d.Day, records[i].Version)
		}
		records[i].DayCommitment, records[i].At = *d, s.now
	}
	for i := range records {
		if err := s.save(previous[i], records[i]); err != nil {
			return err
		}
	}
	return nil
}

func (d *DayCommitment) validate(s *stateMachine) error {
	start, isValidDate := d.start()
	isEarlierTotals := d.Day == EarlierTotalsDay && s.net.Protocol >= FirstProtocolWithEarlierTotals
	switch {
	case isEarlierTotals && !s.isHub():
		return refuse(NotPermitted, "days", "only the hub may submit the totals from before the first closed day")
	case !isEarlierTotals && !isValidDate:
		return refuse(BadField, "days", "%d is not a date; use the form 20261203", d.Day)
	case !isEarlierTotals && (start > s.now+dayMillis || start < s.now-MaxDayAgeDays*dayMillis):
		return refuse(BadField, "days", "%d is in the future, or more than %d days old", d.Day, MaxDayAgeDays)
	case d.Version == 0 || d.Hash == (Hash{}):
		return refuse(BadField, "days", "the version or hash for %d is missing", d.Day)
	}
	return nil
}
