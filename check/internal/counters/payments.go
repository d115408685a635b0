package counters

import (
	"math"
	"math/bits"
	"sync/atomic"

	"github.com/risknet/risknet/internal/sys/hugepages"
	"github.com/risknet/risknet/internal/sys/prefetch"
)

// paymentTable remembers which payments were already counted for which subjects, so that a payment
// that is checked several times is counted only once.
//
// The table is a fixed array of 64-bit entries, grouped into sets of eight that share a cache line.
// A new entry replaces the oldest entry of its set. The lock of the subject's shard orders the
// checks of one payment. Payments of other shards use the same sets, so all access is atomic.
type paymentTable struct {
	entries []uint64
	sets    uint64

	// setsWithAdditions marks the sets that have new entries. changedSets marks the sets that must be
	// saved whole. Both are nil if payments are not saved to disk.
	setsWithAdditions, changedSets dirtyBits
}

// From the top bit down, an entry holds the low bits of the payment's key, the time at which the
// payment was counted (see [tickMillis]), and its [marks]. A zero entry is free.
const (
	changeBits    = 7
	tickBits      = 18 // 22 days; after that, an old entry looks new again
	hashShift     = changeBits + tickBits
	marksMask     = 1<<changeBits - 1
	entriesPerSet = 8

	// tickMillis is the bucket width of the shortest window. All other widths are multiples of it, so a
	// time in ticks determines the bucket in every window.
	tickMillis = minute / bucketsPerWindow
	// maxEntryAge is how long a counted payment is remembered, in ticks.
	maxEntryAge = day / tickMillis
)

// A payment without a transaction id is identified by its parties, amount and time. The time, in
// ticks, is stored in the timeMask bits of the key, so that find can match a nearby time. The
// stored time wraps around after five days.
const (
	timeShift = 3 // the lower bits select the position in a set
	timeMask  = math.MaxUint16 << timeShift
	// Without a transaction id, checks that are more than maxRepeatGapTicks apart are different payments.
	maxRepeatGapTicks = minute / tickMillis
)

// WithTime puts the time of a payment without a transaction id into its key.
func WithTime(key uint64, paymentTime int64) uint64 {
	return key&^timeMask | uint64(paymentTime/tickMillis)<<timeShift&timeMask
}

// matchesWithNearbyTime reports whether an entry and a key are equal except for their times, which
// may differ by up to maxRepeatGapTicks.
func matchesWithNearbyTime(entry, key uint64) bool {
	stored := entry >> hashShift
	difference := int64(int16(stored>>timeShift) - int16(key>>timeShift)) // int16 wraps around, like the time
	return (stored^key)&^timeMask<<hashShift == 0 && -maxRepeatGapTicks <= difference && difference <= maxRepeatGapTicks
}

func newPaymentTable(count int) paymentTable {
	sets := (count + entriesPerSet - 1) / entriesPerSet
	return paymentTable{entries: hugepages.Make[uint64](sets * entriesPerSet), sets: uint64(sets)}
}

func (t *paymentTable) setIndex(key uint64) uint64 {
	i, _ := bits.Mul64(key, t.sets)
	return i
}

func (t *paymentTable) setAt(i uint64) []uint64 {
	return t.entries[i*entriesPerSet : (i+1)*entriesPerSet]
}

// entryAge returns the age of an entry in ticks. The age can be negative if a concurrent check read
// the clock slightly later.
func entryAge(entry uint64, now int64) int64 { return ticksSince(entry, now/tickMillis) }

func ticksSince(entry uint64, tick int64) int64 {
	age := (tick - int64(entry>>changeBits)) << (64 - tickBits)
	return age >> (64 - tickBits)
}

// countedPayment is the entry of a payment, or the place at which a new entry would go.
type countedPayment struct {
	word      *uint64 // nil for a payment without a key, and from forgottenEntry
	entry     uint64  // the value that was loaded from word
	isCounted bool    // entry belongs to this payment and has not expired
}

func (c *countedPayment) marks() marks { return marks(c.entry & marksMask) }

// id returns the id that the payment has in the ring.
func (c *countedPayment) id() uint32 { return uint32(c.entry >> hashShift) }

// is reports whether e is the payment's entry in the ring. The key of a later attempt cannot be computed once the
// attempt is forgotten, so then time and amount also tell.
func (c *countedPayment) is(e *recentPayment, p *Payment) bool {
	if e.id == c.id() {
		return true
	}
	isAtItsTime := max(e.at-p.Earlier.At, p.Earlier.At-e.at) <= maxLead
	return c.word == nil && isAtItsTime && e.amount == p.Amount && e.currency == p.Currency
}

// countedAt returns the time at which the payment counts, to the tick.
func (c *countedPayment) countedAt(p *Payment) int64 {
	if c.word == nil {
		return p.Earlier.At
	}
	if c.marks().has(markPast) {
		return p.At
	}
	return (p.Now/tickMillis - entryAge(c.entry, p.Now)) * tickMillis
}

// forgottenEntry returns the entry that the check p.Earlier once had in the table. It is only for reading.
func (p *Payment) forgottenEntry() countedPayment {
	m := marks(0).with(markUsual, p.Earlier.IsUsual && p.Amount > 0)
	m = m.with(markDenied, p.Earlier.IsDenied)
	return countedPayment{entry: p.Key<<hashShift | uint64(m), isCounted: true}
}

// IsRepetition reports whether the table of payments has the payment.
func (s *Store) IsRepetition(p *Payment) bool { return s.payments.find(p).isCounted }

// Prefetch starts to load the memory in which Read looks for a key.
func (s *Store) Prefetch(key uint64) {
	prefetch.Line(&s.payments.entries[s.payments.setIndex(key)*entriesPerSet])
}

func (t *paymentTable) find(p *Payment) countedPayment {
	if p.Key == 0 {
		return countedPayment{}
	}
	key, tick, hasID := p.Key, p.Now/tickMillis, p.HasID
	set := (*[entriesPerSet]uint64)(t.setAt(t.setIndex(key)))
	oldest, oldestEntry, oldestAge := uint64(0), uint64(0), int64(-1)
	for i := range uint64(entriesPerSet) {
		index := (key + i) % entriesPerSet
		entry := atomic.LoadUint64(&set[index])
		age := ticksSince(entry, tick)
		age = max(age, -age)
		if entry == 0 {
			age = 1 << tickBits
		}
		if ((entry>>hashShift^key)<<hashShift == 0 || !hasID && matchesWithNearbyTime(entry, key)) && age <= maxEntryAge {
			return countedPayment{&set[index], entry, true}
		}
		if age > oldestAge {
			oldest, oldestEntry, oldestAge = index, entry, age
		}
	}
	return countedPayment{word: &set[oldest], entry: oldestEntry}
}

// add writes the entry for a payment that find has not found, and updates *place.
func (t *paymentTable) add(place *countedPayment, p *Payment, m marks) {
	ticks := uint64(p.Now/tickMillis) & (1<<tickBits - 1)
	entry := p.Key<<hashShift | ticks<<changeBits | uint64(m)
	for !atomic.CompareAndSwapUint64(place.word, place.entry, entry) { // another payment took the place
		*place = t.find(p)
	}
	place.entry, place.isCounted = entry, true
	t.setsWithAdditions.set(t.setIndex(p.Key))
}

func (t *paymentTable) setMarks(c *countedPayment, key uint64, m marks) {
	atomic.CompareAndSwapUint64(c.word, c.entry, c.entry&^marksMask|uint64(m)) // it may have been replaced
	c.entry = c.entry&^marksMask | uint64(m)
	t.changedSets.set(t.setIndex(key))
}

// restoreEntry writes an entry, unless the set already has this entry or is full of newer entries.
func restoreEntry(set []uint64, entry uint64, now int64) bool {
	for {
		var oldest *uint64
		replacedEntry, oldestAge := uint64(0), entryAge(entry, now)
		for i := range set {
			existing := atomic.LoadUint64(&set[i])
			if existing != 0 && existing>>hashShift == entry>>hashShift {
				return false // already restored from a newer portion, or counted since startup
			}
			existingAge := entryAge(existing, now)
			if existing == 0 {
				existingAge = 1 << tickBits
			}
			if existingAge > oldestAge {
				oldest, replacedEntry, oldestAge = &set[i], existing, existingAge
			}
		}
		if oldest == nil {
			return false
		}
		if atomic.CompareAndSwapUint64(oldest, replacedEntry, entry) {
			return true
		}
	}
}
