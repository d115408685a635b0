package risk

import (
	"bytes"
	"maps"
	"slices"
)

// firstProtocolWithConfirmations is the first protocol in which reports count as good only after another
// institution or the hub has confirmed some of them; see [GoodReportsPerConfirmation].
const firstProtocolWithConfirmations = 8

// Reputation counts a reporter's reports and errors. It is kept from protocol 2 on, and the weight of
// the reporter's listings depends on it; see [Policy.Weigh].
//
//	key u reporter 16 | u64 reported | u64 errors | from protocol 8 on, unless all of it is zero:
//	u64 unconfirmed | i64 since | u32 lost | u64 errors of the lost complaints |
//	i64 reported | i64 undone | u64 spared | u8 flags (1 each, 2 disputed, 4 several) of the last import taken back |
//	the same of the last listings that were lifted as errors |
//	i64 since | u8 left of withdrawals |
//	u64 leaf | i64 at | u8 reason | u64 good | u64 errors before the last loss
type Reputation struct {
	Reporter ID
	Reported uint64 // listings of its own cases
	Errors   uint64 // errors for wrong listings of any origin and lost complaints

	UnconfirmedReports uint64 // reports since protocol 8 that do not count as good yet
	Complaints         LostComplaints
	UndoneImport       TakenBackImport // the last import that an undo has ended
	LiftedImport       TakenBackImport // the last import that was lifted as an error
	Withdrawals        Withdrawals
	WeightLoss         WeightLoss
}

func (r *Reputation) key() []byte { return keyOf(tableReputation, r.Reporter[:]) }

func (r *Reputation) appendTo(dst []byte) []byte {
	dst = putU64(putU64(dst, r.Reported), r.Errors)
	if *r == (Reputation{Reporter: r.Reporter, Reported: r.Reported, Errors: r.Errors}) {
		return dst
	}
	dst = putU64(dst, r.UnconfirmedReports)
	dst = r.LiftedImport.appendTo(r.UndoneImport.appendTo(r.Complaints.appendTo(dst)))
	return r.WeightLoss.appendTo(append(putI64(dst, r.Withdrawals.Since), r.Withdrawals.Left))
}

func (r *Reputation) read(from *reader) {
	r.Reported, r.Errors = from.u64(), from.u64()
	if len(from.rest) == 0 {
		return
	}
	r.UnconfirmedReports = from.u64()
	r.Complaints.read(from)
	r.UndoneImport.read(from)
	r.LiftedImport.read(from)
	r.Withdrawals = Withdrawals{Since: from.i64(), Left: from.u8()}
	r.WeightLoss.read(from)
	if from.err == nil && *r == (Reputation{Reporter: r.Reporter, Reported: r.Reported, Errors: r.Errors}) {
		from.fail("has the fields of protocol 8, and all are zero")
	}
}

// GoodReports returns the number of reports that count as good.
func (r *Reputation) GoodReports() uint64 {
	return subtract(subtract(r.Reported, min(r.Errors, maxCounted)), r.UnconfirmedReports)
}

// maxCounted bounds reports and errors, so that no product overflows.
const maxCounted = 1 << 40

// subtract returns a-b, or zero if b is larger.
func subtract(a, b uint64) uint64 { return a - min(a, b) }

// LoadReputation reads the reputation of a reporter. Without a record, all counts are zero.
func LoadReputation(st State, reporter ID) (Reputation, error) {
	r := Reputation{Reporter: reporter}
	_, err := (&stateMachine{State: st}).load(r.key(), r.read)
	return r, err
}

// ReadReputation decodes the record of a [Reputation].
func ReadReputation(key, value []byte) (*Reputation, error) {
	r := &Reputation{Reporter: ID(key[1:])}
	return r, readRecord(value, r.read)
}

// loadedReputation is a reputation that the command changes, with its record in the state.
type loadedReputation struct {
	Reputation
	raw []byte
}

// loadReputation reads a reputation once for each command. If it cannot be read, saveReputations
// returns the error, and nothing of the command is kept.
func (s *stateMachine) loadReputation(reporter ID) *Reputation {
	r := s.reputations[reporter]
	if r == nil {
		r = &loadedReputation{Reputation: Reputation{Reporter: reporter}}
		var err error
		if r.raw, err = s.load(r.key(), r.read); err != nil && s.reputationErr == nil {
			s.reputationErr = err
		}
		if s.reputations == nil {
			s.reputations = map[ID]*loadedReputation{}
		}
		s.reputations[reporter] = r
	}
	return &r.Reputation
}

// countReports counts reports and errors. saveReputations writes the sums of the whole command.
func (s *stateMachine) countReports(reporter ID, reported, errors uint64) {
	if s.net.Protocol < 2 {
		return
	}
	r := s.loadReputation(reporter)
	if s.net.Protocol >= firstProtocolWithConfirmations {
		r.UnconfirmedReports += reported
	}
	r.Reported, r.Errors = r.Reported+reported, r.Errors+errors
}

// countMerged records that several reports of the author have become one.
func (s *stateMachine) countMerged(reports int) {
	if reports > 1 && s.net.Protocol >= 2 {
		s.mergedReports += uint64(reports - 1)
		s.countReports(s.cmd.Author, 0, 0)
	}
}

func (s *stateMachine) saveReputations() error {
	if s.reputationErr != nil {
		return s.reputationErr
	}
	reporters := slices.SortedFunc(maps.Keys(s.reputations), func(a, b ID) int { return bytes.Compare(a[:], b[:]) })
	for _, reporter := range reporters {
		r := s.reputations[reporter]
		if reporter == s.cmd.Author {
			r.Reported = subtract(r.Reported, s.mergedReports) // merged reports may be older than the count
			r.UnconfirmedReports = subtract(r.UnconfirmedReports, s.mergedReports)
		}
		if err := s.save(r.raw, &r.Reputation); err != nil {
			return err
		}
	}
	return nil
}
