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
