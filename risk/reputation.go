package risk

import (
	"bytes"
	"maps"
	"slices"
)

// firstProtocolWithConfirmations is the first protocol in which a reporter earns good reports only
// through confirmations by another institution or the hub; see [GoodReportsPerConfirmation].
const firstProtocolWithConfirmations = 8

// Reputation counts a reporter's reports and errors. It is stored from protocol 2 on, and affects
// the weight of the reporter's listings; see [Policy.Weigh]. The fields after Errors exist from
// protocol 8 on, and are omitted if they are all zero. The penalties exist from protocol 9 on, if the
// reporter has ever had an error. The record's byte layout is:
//
//	key:    'u' | reporter 16
//	value:  u64 reported | u64 errors | u64 unconfirmed |
//	        i64 since | u32 count | u64 errors |                      (Complaints)
//	        import | import |                                         (UndoneImport, LiftedImport)
//	        i64 since | u8 left |                                     (Withdrawals)
//	        u64 leaf | i64 at | u8 reason | u64 good | u64 errors |   (WeightLoss)
//	        u32 n { penalty }                                         (see penalties.go)
//	import: i64 reported | i64 taken_back | u64 uncounted | u8 flags
//	flags:  1 CountsEachReport, 2 HasCountedComplaint, 4 HasSeveralReports
type Reputation struct {
	Reporter ID
	Reported uint64 // reports based on the reporter's own cases
	Errors   uint64 // penalty points for lost complaints and false listings; see [Reputation.At]

	UnconfirmedReports uint64 // reports since protocol 8 that do not count as good yet
	Complaints         LostComplaints
	UndoneImport       TakenBackImport // the last import that was undone under protocol 8
	LiftedImport       TakenBackImport // the last import that was lifted as an error under protocol 8
	Withdrawals        Withdrawals
	WeightLoss         WeightLoss

	penalties      penaltyList // when the errors expire
	hasPenaltyList bool        // stays set after all penalties have expired
}

func (r *Reputation) key() []byte { return keyOf(tableReputation, r.Reporter[:]) }

func (r *Reputation) appendTo(dst []byte) []byte {
	dst = putU64(putU64(dst, r.Reported), r.Errors)
	if *r == (Reputation{Reporter: r.Reporter, Reported: r.Reported, Errors: r.Errors}) {
		return dst
	}
	dst = putU64(dst, r.UnconfirmedReports)
	dst = r.LiftedImport.appendTo(r.UndoneImport.appendTo(r.Complaints.appendTo(dst)))
	dst = r.WeightLoss.appendTo(append(putI64(dst, r.Withdrawals.Since), r.Withdrawals.Left))
	if !r.hasPenaltyList {
		return dst
	}
	return append(putU32(dst, uint32(len(r.penalties)/penaltyBytes)), r.penalties...)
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
	if r.hasPenaltyList = len(from.rest) > 0; r.hasPenaltyList {
		r.penalties = readPenalties(from)
	}
	if from.err == nil && *r == (Reputation{Reporter: r.Reporter, Reported: r.Reported, Errors: r.Errors}) {
		from.fail("has protocol 8 fields that are all zero, and so must be omitted")
	}
}

// GoodReports returns the number of reports that count as good.
func (r *Reputation) GoodReports() uint64 { return r.goodReportsWith(r.Errors) }

func (r *Reputation) goodReportsWith(errors uint64) uint64 {
	return saturatingSub(saturatingSub(r.Reported, min(errors, maxReputationCount)), r.UnconfirmedReports)
}

// maxReputationCount bounds reports and errors, so that multiplying them cannot overflow.
const maxReputationCount = 1 << 40

// saturatingSub returns a-b, or zero if b is larger.
func saturatingSub(a, b uint64) uint64 { return a - min(a, b) }

// LoadReputation reads the reputation of a reporter. Without a record, all counts are zero.
func LoadReputation(st State, reporter ID) (Reputation, error) {
	r := Reputation{Reporter: reporter}
	_, err := (&stateMachine{State: st}).readReputation(&r)
	return r, err
}

// readReputation fills in r, and returns its stored record.
func (s *stateMachine) readReputation(r *Reputation) (raw []byte, err error) {
	if raw, err = s.load(r.key(), r.read); err != nil {
		return nil, err
	}
	return raw, s.dateOlderErrors(r)
}

// ReadReputation decodes the record of a [Reputation]. Errors from before protocol 9 may lack their
// expiry, which [LoadReputation] adds.
func ReadReputation(key, value []byte) (*Reputation, error) {
	r := &Reputation{Reporter: ID(key[1:])}
	return r, readRecord(value, r.read)
}

// loadedReputation is a reputation that the command is changing. raw is its stored record.
type loadedReputation struct {
	Reputation
	raw []byte
}

// loadReputation reads a reputation and caches it for the current command. If the read fails,
// saveReputations returns the error, and the command's changes are discarded.
func (s *stateMachine) loadReputation(reporter ID) *Reputation {
	r := s.reputations[reporter]
	if r == nil {
		r = &loadedReputation{Reputation: Reputation{Reporter: reporter}}
		var err error
		if r.raw, err = s.readReputation(&r.Reputation); err != nil && s.reputationErr == nil {
			s.reputationErr = err
		}
		r.Reputation = r.At(s.now)
		if s.reputations == nil {
			s.reputations = map[ID]*loadedReputation{}
		}
		s.reputations[reporter] = r
	}
	return &r.Reputation
}

// countReports adds reports and errors to a reputation. saveReputations stores the totals at the
// end of the command.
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

// countMerged records that several of the author's reports were merged into one.
func (s *stateMachine) countMerged(reports int) {
	if reports > 1 && s.net.Protocol >= 2 {
		s.mergedReports += uint64(reports - 1)
		s.countReports(s.cmd.Author, 0, 0) // load the reputation, so that saveReputations updates it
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
			r.Reported = saturatingSub(r.Reported, s.mergedReports) // stop at zero: reports before protocol 2 were never counted
			r.UnconfirmedReports = saturatingSub(r.UnconfirmedReports, s.mergedReports)
		}
		if s.net.Protocol >= firstProtocolWithExpiringErrors {
			r.dateErrors(s.now + yearMillis)
		}
		if err := s.save(r.raw, &r.Reputation); err != nil {
			return err
		}
	}
	return nil
}
