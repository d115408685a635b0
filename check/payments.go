package check

import (
	"math"
	"math/bits"
	"sync/atomic"
	"time"

	"github.com/risknet/risknet/internal/hugepages"
	"github.com/risknet/risknet/rules"
)

// paymentTable remembers which payments were already counted for which subjects (payers and
// payees), so that a payment that is checked several times is counted only once.
//
// The table is a fixed array of 64-bit entries, grouped into sets of eight that share a cache line.
// A new entry replaces the oldest entry of its set. Two goroutines that add the same payment at
// once therefore choose the same position. One compare-and-swap then fails, and that goroutine
// searches again and finds the other's entry.
type paymentTable struct {
	entries []uint64
	sets    uint64

	// setsWithAdditions marks the sets that have new entries. changedSets marks the sets in which
	// an existing entry was modified. Both are nil if payments are not saved to disk.
	setsWithAdditions, changedSets dirtyBits
}

// From the top bit down, an entry holds a hash of the payment and the subject, the time at which
// the payment was counted (see [tickMillis]), and change flags. One flag is set if the amount was added
// to the subject's amount statistics (its habit). Each counter window also has a flag, which is set
// if the counterparty was new in that window. A zero entry is free.
const (
	changeBits    = 1 + rules.Windows
	tickBits      = 18 // 22 days; after that, an old entry looks new again
	hashShift     = changeBits + tickBits
	entriesPerSet = 8

	habitChangedBit = 1
)

// A payment without a transaction id is identified by its parties, amount and time. The time, in
// ticks, is stored in the timeMask bits of the hash, so that find can match a nearby time. The
// stored time wraps around after five days.
const (
	timeShift = 3 // the lower bits select the position in a set
	timeMask  = math.MaxUint16 << timeShift
)

// maxRepeatGapTicks is one minute, in ticks. Without a transaction id, checks that are further apart count
// as different payments.
const maxRepeatGapTicks = int64(time.Minute/time.Millisecond) / tickMillis

// withTime puts the time of a payment without a transaction id into its hash.
func withTime(hash uint64, paymentTime int64) uint64 {
	return hash&^timeMask | uint64(paymentTime/tickMillis)<<timeShift&timeMask
}

// matchesWithNearbyTime reports whether an entry and a hash refer to the same payment. It is used for payments
// without a transaction id. The two must be equal except for their times, which may differ by up to
// maxRepeatGapTicks.
func matchesWithNearbyTime(entry, hash uint64) bool {
	stored := entry >> hashShift
	difference := int16(stored>>timeShift) - int16(hash>>timeShift) // int16 wraps around, like the time
	return (stored^hash)&^timeMask<<hashShift == 0 && -maxRepeatGapTicks <= int64(difference) && int64(difference) <= maxRepeatGapTicks
}

// tickMillis is the bucket width of the shortest counter window, in milliseconds. All other widths are
// multiples of it, so a time in ticks determines the bucket in every window.
const tickMillis = int64(time.Minute/time.Millisecond) / bucketsPerWindow

// maxEntryAge is how long a counted payment is remembered: one day, in ticks.
const maxEntryAge = 24 * int64(time.Hour/time.Millisecond) / tickMillis

func newPaymentTable(count int) paymentTable {
	sets := (count + entriesPerSet - 1) / entriesPerSet
	return paymentTable{entries: hugepages.Make[uint64](sets * entriesPerSet), sets: uint64(sets)}
}

func (p *paymentTable) setOf(hash uint64) []uint64 {
	i, _ := bits.Mul64(hash, p.sets)
	return p.setAt(i)
}

func (p *paymentTable) setAt(i uint64) []uint64 {
	return p.entries[i*entriesPerSet : (i+1)*entriesPerSet]
}

// markSet marks a payment's set in dirty. It does nothing if dirty is nil or if hash is zero, which
// means that the payment cannot be identified.
func (p *paymentTable) markSet(dirty dirtyBits, hash uint64) {
	if dirty == nil || hash == 0 {
		return
	}
	i, _ := bits.Mul64(hash, p.sets)
	dirty.set(i)
}

// newPaymentEntry returns an entry for a payment. It stores only the lower bits of the hash,
// because the upper bits select the set.
func newPaymentEntry(hash uint64, now int64) uint64 {
	ticks := uint64(now/tickMillis) & (1<<tickBits - 1)
	return hash<<hashShift | ticks<<changeBits
}

// entryAge returns the age of an entry in ticks. The age can be negative if a concurrent check read
// the clock slightly later.
func entryAge(entry uint64, now int64) int64 {
	age := (now/tickMillis - int64(entry>>changeBits)) << (64 - tickBits)
	return age >> (64 - tickBits)
}

func isSamePayment(entry, hash uint64, now int64, hasID bool) bool {
	if entry == 0 || entry>>hashShift != hash<<hashShift>>hashShift && (hasID || !matchesWithNearbyTime(entry, hash)) {
		return false
	}
	age := entryAge(entry, now)
	return -maxEntryAge < age && age <= maxEntryAge
}

// entryPosition is the position of a payment's entry, or the position at which a new entry would go.
type entryPosition struct {
	word      *uint64 // nil for a payment that cannot be identified
	entry     uint64  // the value that was loaded from word
	isCounted bool    // entry belongs to this payment and has not expired
	hasID     bool    // the payment has a transaction id
}

// prefetch loads the cache line of a payment's set. The caller must use the result, so that the
// compiler keeps the load.
func (p *paymentTable) prefetch(hash uint64) uint64 { return atomic.LoadUint64(&p.setOf(hash)[0]) }

// find returns the position for a payment. hash covers the payment and one of its subjects.
func (p *paymentTable) find(hash uint64, now int64, hasID bool) entryPosition {
	set, oldest, oldestAge := p.setOf(hash), entryPosition{}, int64(-1)
	for i := range uint64(entriesPerSet) {
		word := &set[(hash+i)%entriesPerSet]
		entry := atomic.LoadUint64(word)
		if isSamePayment(entry, hash, now, hasID) {
			return entryPosition{word, entry, true, hasID}
		}
		age := entryAge(entry, now)
		if age = max(age, -age); entry == 0 {
			age = 1 << tickBits
		}
		if age > oldestAge {
			oldest, oldestAge = entryPosition{word, entry, false, hasID}, age
		}
	}
	return oldest
}

// add writes the entry for a payment that is about to be counted. place is the result of find. The
// returned position has isCounted set if the payment was already counted.
func (p *paymentTable) add(place entryPosition, hash uint64, now int64) entryPosition {
	entry := newPaymentEntry(hash, now)
	for range maxAttempts {
		if place.isCounted || place.word == nil {
			return place
		}
		if atomic.CompareAndSwapUint64(place.word, place.entry, entry) {
			return entryPosition{place.word, entry, false, place.hasID}
		}
		place = p.find(hash, now, place.hasID)
	}
	return entryPosition{} // gave up; a repeated query will count the payment again
}

// finish stores the change flags in the payment's entry. If counted is false, it removes the entry
// instead, so that the next query counts the payment.
func (place entryPosition) finish(changeFlags uint64, counted bool) {
	switch {
	case place.word == nil:
	case counted:
		atomic.CompareAndSwapUint64(place.word, place.entry, place.entry|changeFlags)
	default:
		atomic.CompareAndSwapUint64(place.word, place.entry, 0)
	}
}

// mixHashes combines a and b into a hash that depends on all of their bits.
func mixHashes(a, b uint64) uint64 {
	high, low := bits.Mul64(a^0x9e3779b97f4a7c15, b^0xd6e8feb86659fd93)
	return high ^ low
}
