package check

import (
	"cmp"
	"iter"
	"math"
	"sync/atomic"
	"time"

	"github.com/risknet/risknet/check/countlog"
	"github.com/risknet/risknet/check/internal/attempts"
	"github.com/risknet/risknet/check/internal/counters"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// VelocityCounters tracks each subject's payment activity (指标): its usual amounts, and its
// payment counts, totals and counterparties per time window. This data never leaves the institution.
//
// The same checks in the same order produce the same result on every machine, so replays are reliable.
type VelocityCounters struct {
	// AwaitsSibling says that the counters are behind because another node has yet to send its own.
	AwaitsSibling atomic.Bool

	registry *counters.Registry
	payments *attempts.Table
	log      *countlog.Log // nil unless the counters are a node's

	bytes, room, habitBytes int64

	refilled      *Refill // nil unless these counters are its own
	completeSince int64   // keeps a refill's record from extending a counter's history beyond a gap

	uniques    atomic.Uint64
	lastSeen   [1024]atomic.Int64         // see nextSeen
	keyChanges atomic.Pointer[keyChanges] // nil while the first token key is the only one
}

// Types for the part of a node that fills, saves and copies counters.
type (
	// CounterRegistry holds the counters.
	CounterRegistry = counters.Registry
	// Counter is one of them.
	Counter = counters.Counter
	// CounterStage says what a counter means for its rules.
	CounterStage = counters.Stage
	// CounterStore has its contents.
	CounterStore = counters.Store
)

// The stages of a counter.
const (
	CounterReady    = counters.Ready
	CounterFilling  = counters.Filling
	CounterBehind   = counters.Behind
	CounterTooLarge = counters.TooLarge
)

// NewCounterStore returns empty contents, and LoadCounter those of a checkpoint.
var NewCounterStore, LoadCounter = counters.NewStore, counters.Load

const (
	// IdleMillis is how long a subject is remembered after its last payment, in milliseconds. Older
	// amounts are of little use, and the law requires personal data to be deleted.
	IdleMillis = risk.RetentionMillis

	// BytesPerSubject is the memory that [NewVelocityCounters] provides for each subject.
	BytesPerSubject = 1600
	// BytesPerHabit is the memory for the usual amounts of one subject in one currency.
	BytesPerHabit = counters.BytesPerHabit
	// BytesPerPayment is the memory for recognizing a payment that is checked again.
	BytesPerPayment = attempts.BytesPerPayment

	// bytesPerCount of the memory for counts are enough for one payment of one subject.
	bytesPerCount = 60
	// minRoom lets each shard of a counter have some subjects.
	minRoom = 1 << 20
)

// NewVelocityCounters returns counters that take their memory as payments arrive.
//
// bytes is the memory for counts. Zero means [BytesPerSubject] for each subject. The counters may take twice as much, of
// which a quarter is for their recent payments.
//
// payments is how many payments are recognized if they are checked again. Zero means as many as the counts can hold.
func NewVelocityCounters(subjects, payments int, bytes int64) *VelocityCounters {
	bytes = cmp.Or(bytes, int64(subjects)*BytesPerSubject)
	return &VelocityCounters{
		registry: counters.NewRegistry(bytes / 2), payments: attempts.NewTable(cmp.Or(payments, int(bytes/bytesPerCount))),
		bytes: bytes, room: max(minRoom, bytes*3/2),
	}
}

// BytesFor returns the memory for counts with which counters of this size fit.
func BytesFor(counterBytes int64) int64 { return counterBytes * 2 / 3 }

// SetRoom lets the counters grow to this many bytes, if that is more. Habits get habitBytes on top, which they need not
// give up. Call it before the first check.
func (d *VelocityCounters) SetRoom(bytes, habitBytes int64) {
	d.room, d.habitBytes = max(d.room, bytes), habitBytes
}

// Room returns the memory that the counters' contents may take, besides that for habits.
func (d *VelocityCounters) Room() (bytes, habitBytes int64) { return d.room, d.habitBytes }

// Registry returns the counters.
func (d *VelocityCounters) Registry() *CounterRegistry { return d.registry }

// VelocityCounters returns the checker's payment counters, or nil if it has none.
func (c *Checker) VelocityCounters() *VelocityCounters { return c.config.Dynamics }

// builtIns yields the built-in counters that count. d may be nil.
func (d *VelocityCounters) builtIns() iter.Seq2[*Counter, *CounterStore] {
	return func(yield func(*Counter, *CounterStore) bool) {
		if d == nil {
			return
		}
		for _, c := range d.registry.All() {
			if s := c.Store(); c.IsBuiltIn && s != nil && !yield(c, s) {
				return
			}
		}
	}
}

// Subjects returns about the number of subjects in the largest built-in counter.
func (d *VelocityCounters) Subjects() (count int) {
	for _, s := range d.builtIns() {
		count = max(count, s.Subjects())
	}
	return count
}

// VelocityRetention returns how far back the built-in counts are complete. While memory is free, this is roughly the
// time since counting began.
func (c *Checker) VelocityRetention() time.Duration {
	since, lostUntil := int64(math.MaxInt64), int64(0)
	for counter, s := range c.config.Dynamics.builtIns() {
		if since = min(since, s.Since(0)); counter.Only != rules.Usual {
			lostUntil = max(lostUntil, s.LostUntil())
		}
	}
	return time.Duration(min(max(0, c.config.Now().UnixMilli()-max(since, lostUntil)), rules.HabitReach)) * time.Millisecond
}

// uniquePayment names a payment that has neither a transaction id nor a decision.
func (d *VelocityCounters) uniquePayment(now int64) uint64 {
	return counters.Key(d.uniques.Add(1), uint64(now))
}

// nextSeen puts the corrections of a payment in order, even within one millisecond.
func (d *VelocityCounters) nextSeen(payment uint64, now int64) int64 {
	last := &d.lastSeen[payment%uint64(len(d.lastSeen))]
	for {
		old, next := last.Load(), now
		if now <= old && old < now+time.Second.Milliseconds() { // a later one comes from a wrong clock
			next = old + 1
		}
		if last.CompareAndSwap(old, next) {
			return next
		}
	}
}
