package risk

import (
	"cmp"
	"encoding/binary"
	"slices"
)

// From protocol 9 on, every error of a reporter expires. The error of a taken-back import counts for
// [TakenBackImportDays], and all others count for a year. Expiry is computed when a reputation is
// read, so no command is needed; see [Reputation.At].

const firstProtocolWithExpiringErrors = 9

// TakenBackImportDays is how long the error of a taken-back import counts.
const TakenBackImportDays = 90

const takenBackImportMillis = TakenBackImportDays * dayMillis

type penaltyKind uint8

const (
	penaltyOther          penaltyKind = iota // the errors of one day that have no other kind
	penaltyWithdrawal                        // early withdrawals; see [Withdrawals]
	penaltyImport                            // a taken-back import
	penaltyDisputedImport                    // the same, but it was charged as a lost complaint
	penaltyKindCount
)

// penalty is a number of errors that expire together. Its byte layout is:
//
//	i64 until | u64 errors | u8 kind | i64 first | i64 last
type penalty struct {
	until  int64
	errors uint64
	kind   penaltyKind
	// first and last are the times of an import's earliest and latest report that were taken back.
	// For withdrawals, both are the time of the charge.
	first, last int64
}

const penaltyBytes = 8 + 8 + 1 + 8 + 8

func (p *penalty) isImport() bool { return p.kind == penaltyImport || p.kind == penaltyDisputedImport }

// covers reports whether a report made at reportedAt belongs to the same import.
func (p *penalty) covers(reportedAt int64) bool {
	return p.kind != penaltyOther && max(p.last, reportedAt)-min(p.first, reportedAt) <= importWindowMillis
}

// penaltyList holds encoded penalties, sorted by their expiry. It is a string, so that a
// [Reputation] stays comparable, and a payment check can read it without decoding it.
type penaltyList string

func encodePenalties(list []penalty) penaltyList {
	slices.SortStableFunc(list, func(a, b penalty) int { return cmp.Compare(a.until, b.until) })
	dst := make([]byte, 0, len(list)*penaltyBytes)
	for _, p := range list {
		dst = putU64(putI64(dst, p.until), p.errors)
		dst = append(dst, uint8(p.kind))
		dst = putI64(putI64(dst, p.first), p.last)
	}
	return penaltyList(dst)
}

func (l penaltyList) decode() []penalty {
	r := readerOf("penalties", []byte(l))
	list := make([]penalty, len(l)/penaltyBytes)
	for i := range list {
		list[i] = penalty{until: r.i64(), errors: r.u64(), kind: penaltyKind(r.u8()), first: r.i64(), last: r.i64()}
	}
	return list
}

// readPenalties reads u32 n { penalty }.
func readPenalties(r *reader) penaltyList {
	n := min(int(r.u32()), len(r.rest)+1) // the limit prevents an overflow
	list := penaltyList(r.take(n * penaltyBytes))
	for rest := list; len(rest) > 0; rest = rest[penaltyBytes:] {
		if kind := penaltyKind(rest[16]); kind >= penaltyKindCount {
			r.fail("has a penalty of unknown kind %d", kind)
		}
	}
	return list
}

// withoutExpired returns the penalties that still count at now, and the errors of the others.
func (l penaltyList) withoutExpired(now int64) (rest penaltyList, expiredErrors uint64) {
	for len(l) > 0 && int64(binary.BigEndian.Uint64([]byte(l[:8]))) <= now {
		expiredErrors += binary.BigEndian.Uint64([]byte(l[8:16]))
		l = l[penaltyBytes:]
	}
	return l, expiredErrors
}

// At returns the reputation without the errors that have expired at now, in Unix milliseconds.
// Errors expire from protocol 9 on.
func (r Reputation) At(now int64) Reputation {
	var expiredErrors uint64
	r.penalties, expiredErrors = r.penalties.withoutExpired(now)
	r.Errors = saturatingSub(r.Errors, expiredErrors)
	return r
}

// TakenBackImports returns the number of imports that the reporter has taken back in the
// [TakenBackImportDays] before now, and when it took back the last one. It is zero before protocol 9.
func (r Reputation) TakenBackImports(now int64) (n int, lastAt int64) {
	for _, p := range r.At(now).penalties.decode() {
		if p.isImport() {
			n++
			lastAt = p.until - takenBackImportMillis
		}
	}
	return n, lastAt
}

// setPenalties replaces the penalties, and adjusts Errors by the difference.
func (r *Reputation) setPenalties(list []penalty) {
	undatedErrors := r.countUndatedErrors()
	r.penalties, r.hasPenaltyList = encodePenalties(list), true
	r.Errors = undatedErrors + sumErrors(list)
}

func sumErrors(list []penalty) (sum uint64) {
	for _, p := range list {
		sum += p.errors
	}
	return sum
}

// countUndatedErrors returns the number of errors that belong to no penalty yet.
func (r *Reputation) countUndatedErrors() uint64 {
	return saturatingSub(r.Errors, sumErrors(r.penalties.decode()))
}

// dateErrors gives an expiry to the errors that have none. Errors that expire on the same day share
// a penalty, which bounds the size of the record.
func (r *Reputation) dateErrors(until int64) {
	undatedErrors := r.countUndatedErrors()
	if undatedErrors == 0 {
		return
	}
	list := r.penalties.decode()
	i := slices.IndexFunc(list, func(p penalty) bool { return p.kind == penaltyOther && p.until/dayMillis == until/dayMillis })
	if i < 0 {
		i, list = len(list), append(list, penalty{})
	}
	list[i].until = until
	list[i].errors += undatedErrors
	r.penalties, r.hasPenaltyList = encodePenalties(list), true
}

// olderErrorsExpiry is the time at which the errors from before protocol 9 expire, a year after the
// raise. Its byte layout is:
//
//	key:   'U'
//	value: i64 until
type olderErrorsExpiry struct{ until int64 }

func (*olderErrorsExpiry) key() []byte                  { return []byte{tableOlderErrors} }
func (e *olderErrorsExpiry) appendTo(dst []byte) []byte { return putI64(dst, e.until) }
func (e *olderErrorsExpiry) read(r *reader)             { e.until = r.i64() }

// dateOlderErrors gives an expiry to errors from before protocol 9. The raise cannot do that for all
// reporters, because a [State] cannot list them.
func (s *stateMachine) dateOlderErrors(r *Reputation) error {
	if r.hasPenaltyList || r.Errors == 0 {
		return nil
	}
	expiry := &olderErrorsExpiry{}
	raw, err := s.load(expiry.key(), expiry.read)
	if raw != nil {
		r.dateErrors(expiry.until)
	}
	return err
}

// From protocol 9 on, a reporter that takes back its reports gets one error for all reports that it
// made within 24 hours, which are called an import here. An undo and a lift as an error cost the
// same, and the size of the import does not matter. Otherwise a reporter would have a reason to leave
// a wrong list in force.

// AfterTakingBack returns the reputation after the reporter has taken back the report l at now,
// under protocol 9 or later. It leaves out a confirmation of the report, which is cancelled too.
func (r Reputation) AfterTakingBack(l *Listing, now int64) Reputation {
	r = r.At(now)
	if !l.IsMerchantLink() {
		r.chargeTakenBack(l, l.Disputed(), now)
	}
	return r
}

// chargeTakenBack charges a report that was undone, or that its reporter lifted as an error. If the reporter
// thereby concedes an open complaint, the import counts as one lost complaint instead. Otherwise an
// undo would be a cheap way out of every complaint.
func (r *Reputation) chargeTakenBack(l *Listing, isConceded bool, now int64) {
	list := r.penalties.decode()
	i := findPenaltyOfImport(list, l.ReportedAt)
	if i < 0 {
		i, list = len(list), append(list, penalty{first: l.ReportedAt, last: l.ReportedAt})
	}
	p, before := &list[i], list[i]
	if !p.isImport() { // a sync that was charged for its withdrawals is not charged twice
		p.kind, p.errors, p.until = penaltyImport, 1, now+takenBackImportMillis
	}
	p.first, p.last = min(p.first, l.ReportedAt), max(p.last, l.ReportedAt)
	losesComplaint := isConceded && p.kind != penaltyDisputedImport
	if losesComplaint {
		p.kind, p.errors = penaltyDisputedImport, 0
	}
	if *p != before { // most reports of a large import change nothing
		r.setPenalties(list)
	}
	if losesComplaint {
		r.countLostComplaint(1, now)
	}
	r.subtractReport(l)
}

// findPenaltyOfImport returns the index of the penalty for the import of a report, or else of
// withdrawals in the same 24 hours. It returns -1 if there is neither.
func findPenaltyOfImport(list []penalty, reportedAt int64) int {
	if i := slices.IndexFunc(list, func(p penalty) bool { return p.isImport() && p.covers(reportedAt) }); i >= 0 {
		return i
	}
	return slices.IndexFunc(list, func(p penalty) bool { return p.covers(reportedAt) })
}

// chargeWithdrawals charges the error for early withdrawals; see [Withdrawals].
func (r *Reputation) chargeWithdrawals(now int64) {
	p := penalty{until: now + yearMillis, errors: 1, kind: penaltyWithdrawal, first: now, last: now}
	r.setPenalties(append(r.penalties.decode(), p))
}

// chargeAbuse charges one error for a report that the hub found to be abuse. Such errors replace the
// error that the import may have cost already.
func (r *Reputation) chargeAbuse(l *Listing) {
	list := r.penalties.decode()
	if i := findPenaltyOfImport(list, l.ReportedAt); i >= 0 && list[i].isImport() {
		list[i].errors = 0
		r.setPenalties(list)
	}
	r.Errors++
}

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
		return refuse(BadField, "errors", "the institution's error count is %d; specify a number from 1 to %[1]d", errors)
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
