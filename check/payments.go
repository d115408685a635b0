package check

import (
	"math"
	"math/bits"
	"sync/atomic"
	"time"

	"github.com/risknet/risknet/internal/hugepages"
	"github.com/risknet/risknet/rules"
)

// paymentTable records which payments were counted for which subjects. So a payment counts once,
// even if several queries are about it. And if a payment is checked again, its own first count does
// not influence the answer.
//
// Each entry is one word of a fixed array. A payment belongs to a set of eight places, which share
// a cache line. A new entry replaces the oldest entry of its set. If two goroutines add the same
// payment at once, both choose the same place, because an entry is only replaced by a newer one. So
// one goroutine finds the entry of the other.
type paymentTable struct {
	entries []uint64
	sets    uint64

	// newSets marks the sets with new entries. changed marks the sets with older entries that have
	// changed. Both are nil if payments are not saved.
	newSets, changedSets marks
}

// An entry has three parts, from the upper bits down: a hash of payment and subject, the time when
// the payment was counted, in ticks, and the changes that it made. The changes are one bit for the
// usual amounts, and one bit for each window (time span of the counters) in which the counterparty
// of the payment was new. Zero is a free place.
const (
	changeBits   = 1 + rules.Windows
	tickBits     = 18 // 22 days; after that, an old entry looks new again
	hashShift    = changeBits + tickBits
	placesPerSet = 8

	changedHabit = 1
)

// A payment without a transaction id is identified by its parties, its amount and its time. The
// bits of timeMask in its hash have the time in ticks, so that find also recognises a nearby time.
// The time starts again from zero after five days.
const (
	timeShift = 3 // the bits below choose the place in a set
	timeMask  = math.MaxUint16 << timeShift
)

// maxTimeDifference is the maximum time between two queries about the same payment without a
// transaction id: a minute, in ticks.
const maxTimeDifference = int64(time.Minute/time.Millisecond) / tick

// withTime puts the time of a payment without a transaction id into its hash.
func withTime(hash uint64, at int64) uint64 {
	return hash&^timeMask | uint64(at/tick)<<timeShift&timeMask
}

// isNear reports whether an entry and a hash belong to the same payment without a transaction id.
func isNear(entry, hash uint64) bool {
	stored := entry >> hashShift
	difference := int16(stored>>timeShift) - int16(hash>>timeShift) // int16 wraps around, like the time
	return (stored^hash)&^timeMask<<hashShift == 0 && -maxTimeDifference <= int64(difference) && int64(difference) <= maxTimeDifference
}

// tick is the bucket width of the shortest window, in milliseconds. All other widths are multiples
// of it. So a time in ticks determines the bucket in each window.
const tick = int64(time.Minute/time.Millisecond) / bucketsPerWindow

// maxEntryAge is how long a payment is recognised if a query is about it again: a day, in ticks.
const maxEntryAge = 24 * int64(time.Hour/time.Millisecond) / tick

func newPayments(count int) paymentTable {
	sets := (count + placesPerSet - 1) / placesPerSet
	return paymentTable{entries: hugepages.Make[uint64](sets * placesPerSet), sets: uint64(sets)}
}

func (p *paymentTable) setOf(hash uint64) []uint64 {
	i, _ := bits.Mul64(hash, p.sets)
	return p.setAt(i)
}

// setAt returns a set by its number.
func (p *paymentTable) setAt(i uint64) []uint64 {
	return p.entries[i*placesPerSet : (i+1)*placesPerSet]
}

// markSet marks the set of a payment. It does nothing if payments are not saved, or if the payment
// cannot be identified.
func (p *paymentTable) markSet(in marks, hash uint64) {
	if in == nil || hash == 0 {
		return
	}
	i, _ := bits.Mul64(hash, p.sets)
	in.set(i)
}

// entryOf returns a new entry. It has only the lower bits of the hash, because the number of the
// set follows from the upper bits.
func entryOf(hash uint64, now int64) uint64 {
	when := uint64(now/tick) & (1<<tickBits - 1)
	return hash<<hashShift | when<<changeBits
}

// entryAge returns the age of an entry. It is negative if another check has read the clock a
// little later.
func entryAge(entry uint64, now int64) int64 {
	age := (now/tick - int64(entry>>changeBits)) << (64 - tickBits)
	return age >> (64 - tickBits)
}

func isSamePayment(entry, hash uint64, now int64, hasID bool) bool {
	if entry == 0 || entry>>hashShift != hash<<hashShift>>hashShift && (hasID || !isNear(entry, hash)) {
		return false
	}
	age := entryAge(entry, now)
	return -maxEntryAge < age && age <= maxEntryAge
}

// entryPlace is the place of a payment's entry. If there is no entry yet, it is the place for a new
// entry.
type entryPlace struct {
	word      *uint64 // nil for a payment that cannot be identified
	entry     uint64  // the content of that place
	isCounted bool    // the entry is the payment's, and at most a day old
	hasID     bool    // the payment has a transaction id
}

// prefetch starts to load the cache line of a payment. The caller uses the result, so that the compiler
// does not remove the load.
func (p *paymentTable) prefetch(hash uint64) uint64 { return atomic.LoadUint64(&p.setOf(hash)[0]) }

// find returns the place of a payment. The hash is computed from the payment and one of its
// subjects.
func (p *paymentTable) find(hash uint64, now int64, hasID bool) entryPlace {
	set, oldest, oldestAge := p.setOf(hash), entryPlace{}, int64(-1)
	for i := range uint64(placesPerSet) {
		word := &set[(hash+i)%placesPerSet]
		entry := atomic.LoadUint64(word)
		if isSamePayment(entry, hash, now, hasID) {
			return entryPlace{word, entry, true, hasID}
		}
		age := entryAge(entry, now)
		if age = max(age, -age); entry == 0 {
			age = 1 << tickBits
		}
		if age > oldestAge {
			oldest, oldestAge = entryPlace{word, entry, false, hasID}, age
		}
	}
	return oldest
}

// add writes the entry of a payment that is about to be counted. Place is the result of find. If
// isCounted is set in the returned place, the payment was counted before.
func (p *paymentTable) add(place entryPlace, hash uint64, now int64) entryPlace {
	entry := entryOf(hash, now)
	for range maxAttempts {
		if place.isCounted || place.word == nil {
			return place
		}
		if atomic.CompareAndSwapUint64(place.word, place.entry, entry) {
			return entryPlace{place.word, entry, false, place.hasID}
		}
		place = p.find(hash, now, place.hasID)
	}
	return entryPlace{} // not recorded, so another query counts it again
}

// finish adds the changes that a payment has made to its entry. If the payment was not counted
// after all, finish removes the entry, so that the next query counts the payment.
func (place entryPlace) finish(changed uint64, counted bool) {
	switch {
	case place.word == nil:
	case counted:
		atomic.CompareAndSwapUint64(place.word, place.entry, place.entry|changed)
	default:
		atomic.CompareAndSwapUint64(place.word, place.entry, 0)
	}
}

// mixHashes mixes two numbers into one that depends on each of their bits.
func mixHashes(a, b uint64) uint64 {
	high, low := bits.Mul64(a^0x9e3779b97f4a7c15, b^0xd6e8feb86659fd93)
	return high ^ low
}
