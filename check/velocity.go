package check

import (
	"cmp"
	"sync/atomic"
	"time"

	"github.com/risknet/risknet/check/internal/counters"
	"github.com/risknet/risknet/check/internal/declared"
	"github.com/risknet/risknet/risk/payment"
)

// VelocityCounters tracks each subject's payment activity (指标): its usual amounts, and its
// payment counts, totals and counterparties per time window. This data never leaves the institution.
// The memory is limited. When it is full, the oldest payments are forgotten first.
//
// The same checks in the same order produce the same result on every machine, so replays are reliable.
type VelocityCounters struct {
	store     *counters.Store
	declared  *declared.Registry
	payments  int   // as passed to NewVelocityCounters
	habits    int   // as passed to SetMaxHabits
	bytes     int64 // the memory for counts
	subjects  int   // habits that are kept in addition to those of SetMaxHabits
	usedBytes int64 // the most that the store takes without the habits of SetMaxHabits

	declaredBytes int64 // the memory for declared counters

	isRestoring  atomic.Bool                // saved data is being loaded; see Restore
	isRecounting atomic.Bool                // see SetRecounting
	isIncomplete atomic.Bool                // see SetIncomplete
	keyChanges   atomic.Pointer[keyChanges] // nil while the first token key is the only one
}

const (
	// IdleMillis is how long a subject is remembered after its last payment, in milliseconds. Older
	// amounts are of little use, and the law requires personal data to be deleted.
	IdleMillis = counters.IdleMillis

	// BytesPerSubject is the memory that [NewVelocityCounters] provides for each subject. It is enough
	// for about 27 payments.
	BytesPerSubject = 1600
	// BytesPerHabit is the memory for the usual amounts of one subject in one currency.
	BytesPerHabit = counters.BytesPerHabit
	// MaxPortion is the maximum length of a portion of changes, in bytes.
	MaxPortion = counters.MaxPortion

	// paymentsPerSubject sets the first size of the table that detects repeated queries about a payment. A payment that
	// was evicted from the table is counted again if it is queried again.
	paymentsPerSubject = 32
	// bytesPerTableEntry of counts let that table grow by one entry. It is then three quarters full when the counts
	// have reached the limit of the sizing formula.
	bytesPerTableEntry = bytesPerCount * 3 / 4
	// subjectsStep rounds the size of that table as earlier releases did, so that their saved table fits.
	subjectsStep = 4
)

// NewVelocityCounters returns counters for a number of subjects.
//
// payments is how many payments are recognised if they are checked again. A payment uses one entry
// per counted subject. Zero means 32 entries per subject, or as many as the memory holds if that is more.
//
// bytes is the memory for counts, which is taken as payments arrive. Zero means [BytesPerSubject]
// for each subject. Declared counters can take as much again.
func NewVelocityCounters(subjects, payments int, bytes int64) *VelocityCounters {
	subjects = max(1, (subjects+subjectsStep-1)/subjectsStep) * subjectsStep
	bytes = cmp.Or(bytes, int64(subjects)*BytesPerSubject)
	store := counters.New(bytes, cmp.Or(payments, subjects*paymentsPerSubject), cmp.Or(payments, int(bytes/bytesPerTableEntry)), subjects)
	return &VelocityCounters{
		store:     store,
		declared:  declared.NewRegistry(bytes / recentDivisor),
		payments:  payments,
		bytes:     bytes,
		subjects:  subjects,
		usedBytes: bytes + counters.BytesPerPayment*int64(store.MaxPayments()) + int64(subjects)*BytesPerHabit,

		declaredBytes: bytes,
	}
}

// VelocityCounters returns the checker's payment counters, or nil if it has none.
func (c *Checker) VelocityCounters() *VelocityCounters { return c.config.Dynamics }

// Subjects returns about the number of subjects with counts.
func (d *VelocityCounters) Subjects() int { return d.store.Subjects() }

// SetMaxHabits makes room for the usual amounts of further subjects. Call it before TrackChanges and
// before the first check.
func (d *VelocityCounters) SetMaxHabits(subjects int) {
	d.habits = subjects
	d.store.SetMaxHabits(d.subjects + subjects)
}

// RaiseDeclaredBytes gives declared counters this much memory, if that is more. Call it before the first check.
func (d *VelocityCounters) RaiseDeclaredBytes(bytes int64) {
	d.declaredBytes = max(d.bytes, bytes)
	d.declared = declared.NewRegistry(d.declaredBytes / recentDivisor)
}

// HabitCapacity returns the largest argument for SetMaxHabits that keeps the memory used by d
// within the given number of bytes. The result is at least the number of subjects.
func (d *VelocityCounters) HabitCapacity(bytes uint64) int {
	return max(d.subjects, int((bytes-min(bytes, uint64(d.usedBytes)))/BytesPerHabit))
}

// GrowHabits enlarges the tables that are nearly full, so that checks need not. Call it every second.
func (d *VelocityCounters) GrowHabits() { d.store.Grow() }

// SetClockBounds protects the counters from a clock that may be wrong. For a reading of the clock,
// bounds returns the earliest and the latest time that it may really be, all in Unix milliseconds. A
// subject is removed only if it is idle at the earliest time, and a saved subject is restored unless it
// is dated after the latest time. Answers still follow the clock.
//
// Call SetClockBounds before Restore and before the first check. bounds must neither block nor allocate.
func (d *VelocityCounters) SetClockBounds(bounds func(now int64) (earliest, latest int64)) {
	d.store.SetClockBounds(bounds)
}

// Retention returns how far back the counts are complete. While memory is free, this is roughly the
// time since counting began.
func (d *VelocityCounters) Retention(now time.Time) time.Duration {
	return d.store.Reach(now.UnixMilli())
}

// VelocityRetention returns [VelocityCounters.Retention] for the current time, or zero if the checker has no VelocityCounters.
func (c *Checker) VelocityRetention() time.Duration {
	if c.config.Dynamics == nil {
		return 0
	}
	return c.config.Dynamics.Retention(c.config.Now())
}

// PassedPayment is a payment whose amount counts among the payer's usual amounts, because it was not
// stopped or has proved to be good.
type PassedPayment struct {
	At       int64 // Unix milliseconds
	Amount   int64 // minor units
	Currency string
}

// SetFraud removes a fraudulent payment's amount from the payer's habit. Otherwise each successful
// fraud would make the next one look more normal. If isFraud is false, SetFraud adds the amount. That
// reverts an earlier call, or teaches the habit a stopped payment that has proved to be good. Call it
// only when a payment's status changes, because every call adjusts the habit. It does nothing if
// subject is not a payer.
func (d *VelocityCounters) SetFraud(subject *Subject, p PassedPayment, isFraud bool) {
	correction := NotFraud
	if isFraud {
		correction = Fraud
	}
	currency := counters.CurrencyOf(payment.CurrencyCode(p.Currency))
	d.correctPayer(subject, counters.Payment{At: p.At, Amount: p.Amount, Currency: currency}, correction)
}

// SetStolenCardSign adds or removes a sign that a payer's card is stolen, after the outcome of a payment
// becomes known. Call it only when isSign changes for the payment, because every call adds or removes one
// sign. It does nothing if subject is not a payer.
func (d *VelocityCounters) SetStolenCardSign(subject *Subject, paidAt int64, isSign bool) {
	correction := NotSuspicious
	if isSign {
		correction = Suspicious
	}
	d.correctPayer(subject, counters.Payment{At: paidAt}, correction)
}

func (d *VelocityCounters) correctPayer(subject *Subject, p counters.Payment, correction Correction) {
	p.Subject, p.Now = directedHash(subject, subjectHash(subject)), p.At
	if subject.IsPayer() && p.Subject != 0 {
		d.store.Correct(&p, counters.Correction(correction))
	}
}
