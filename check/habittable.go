package check

import (
	"encoding/binary"
	"math"
	"math/bits"
	"runtime"
	"sync/atomic"
	"time"

	"github.com/risknet/risknet/internal/hugepages"
	"github.com/risknet/risknet/risk"
)

// habitTable stores the amount statistics ([amountHabit]) of payers and payees ("subjects") that were
// evicted from the main table of [VelocityCounters]. A subject takes 26 bytes here, but 1,600 bytes
// in a slot of the main table. So this table can remember every customer for a month, even if the
// slots fill up within minutes.
//
// A subject is either in a slot or in this table. Its next payment moves it back to a slot. The
// table starts small and grows up to a limit; see [VelocityCounters.GrowHabits].
type habitTable struct {
	current atomic.Pointer[habitSets]
	former  atomic.Pointer[habitSets] // the old sets while grow copies them; otherwise nil
	limit   int                       // largest number of sets
	tracked bool                      // whether changes are tracked for saving
	growing atomic.Bool

	_        [64]byte // keeps the counter off the cache line that checks read
	subjects atomic.Int64
}

// habitSets is a set-associative hash table with ten entries per set. A subject hashes to two sets
// and goes into the emptier one, so the table is nearly full before any set overflows. If both sets
// are full, the entry with the lowest [habitEntry.rank] is evicted.
type habitSets struct {
	sets    []habitSet
	changed dirtyBits // nil if changes are not tracked
}

const (
	habitsPerSet = 10
	minHabitSets = 64
	// BytesPerHabit is the memory to budget per subject. It exceeds the 26 bytes of an entry,
	// because the old and the new table coexist during growth.
	BytesPerHabit = 44
)

// habitSet fills four cache lines. It is guarded by a seqlock: readers load all fields atomically,
// and retry if sequence changed meanwhile.
type habitSet struct {
	sequence uint64 // odd while a goroutine writes
	hashes   [habitsPerSet]uint64
	states   [habitsPerSet]uint64
	amounts  [habitsPerSet]uint64
	_        uint64
}

// habitEntry holds one subject's habit and its [stolenCardSigns], two bitmaps of recent payments that suggest
// a stolen card. The entry is packed into three 64-bit words as follows:
//
//	hash     hash of the subject's token; 0 for a free entry
//	state    from the high bits: the lower bitmap of signs (7 bits), time of the last payment in
//	         minutes (26 bits), number of payments (16 bits), three currency letters (5 bits each)
//	amounts  mean and sum of squared differences, each as a float32. The lowest 7 bits hold the
//	         upper bitmap of signs instead, so the sum is accurate to five digits
type habitEntry struct{ hash, state, amounts uint64 }

const (
	letterBits           = 5
	currencyLetters      = 3
	habitCountBits       = 16
	minuteShift          = habitCountBits + letterBits*currencyLetters
	habitStateSignsShift = 64 - signBitmapBits
	maxHabitCount        = 1<<habitCountBits - 1
)

// packCurrency compresses a result of [encodeCurrency] to 15 bits. It returns false unless the
// currency consists of three capital letters.
func packCurrency(currency uint32) (letters uint32, ok bool) {
	for shift := 8 * (currencyLetters - 1); shift >= 0; shift -= 8 {
		letter := currency >> shift & 0xff
		if letter < 'A' || letter > 'Z' {
			return 0, false
		}
		letters = letters<<letterBits | (letter - 'A')
	}
	return letters, currency>>(8*currencyLetters) == 0
}

// unpackCurrency reverses packCurrency. It reads only the lowest 15 bits.
func unpackCurrency(letters uint32) (currency uint32) {
	for index := currencyLetters - 1; index >= 0; index-- {
		currency = currency<<8 | ('A' + letters>>(letterBits*index)&(1<<letterBits-1))
	}
	return currency
}

// newHabitEntry returns an entry, or false if the currency is not a code of three letters.
func newHabitEntry(hash uint64, h amountHabit, currency uint32, last int64, s stolenCardSigns) (e habitEntry, ok bool) {
	letters, ok := packCurrency(currency)
	state := uint64(last/time.Minute.Milliseconds())<<minuteShift | min(h.count, maxHabitCount)<<(letterBits*currencyLetters) | uint64(letters)
	squares := math.Float32bits(float32(h.squaredDeviations)) + lowerSignsMask/2 // round, because withSigns overwrites the lowest bits
	e = habitEntry{hash, state, uint64(math.Float32bits(float32(h.mean)))<<32 | uint64(squares)}
	return e.withSigns(s), ok
}

func (e habitEntry) habit() amountHabit {
	return amountHabit{e.count(), float64(math.Float32frombits(uint32(e.amounts >> 32))), float64(math.Float32frombits(uint32(e.amounts) &^ lowerSignsMask))}
}

func (e habitEntry) count() uint64 { return e.state >> (letterBits * currencyLetters) & maxHabitCount }

// lastPaymentMillis returns the time of the last payment in Unix milliseconds, rounded down to the minute.
func (e habitEntry) lastPaymentMillis() int64 { return int64(e.minutes()) * time.Minute.Milliseconds() }

func (e habitEntry) minutes() uint64 {
	return e.state << signBitmapBits >> (signBitmapBits + minuteShift)
}

func (e habitEntry) signs() stolenCardSigns {
	return stolenCardSigns(e.state>>habitStateSignsShift | e.amounts&lowerSignsMask<<signBitmapBits)
}

func (e habitEntry) withSigns(s stolenCardSigns) habitEntry {
	e.state = e.state<<signBitmapBits>>signBitmapBits | uint64(s&lowerSignsMask)<<habitStateSignsShift
	e.amounts = e.amounts&^lowerSignsMask | uint64(s>>signBitmapBits)
	return e
}

func (e habitEntry) currency() uint32 { return unpackCurrency(uint32(e.state)) }

// withLongerHistory returns e, but uses the older entry's habit if it covers more payments in the
// same currency. A subject can get a second entry if lock contention kept a check from finding the
// first.
func (e habitEntry) withLongerHistory(older habitEntry) habitEntry {
	if older.count() > e.count() && older.currency() == e.currency() {
		const habitMask = uint64(1)<<minuteShift - 1
		return habitEntry{e.hash, e.state&^habitMask | older.state&habitMask, older.amounts}.withSigns(e.signs())
	}
	return e
}

// rankPerPayment is the rank bonus, in minutes, for each of the first minUsualAmounts payments.
const rankPerPayment = 3 * 24 * 60

// rank orders entries for eviction, lowest first. It is the time of the last payment plus a bonus
// of three days per payment, at most thirty days. So a one-time visitor is evicted before a weekly
// customer.
func (e habitEntry) rank() uint64 {
	return e.minutes() + min(e.count(), minUsualAmounts)*rankPerPayment
}

// SetMaxHabits enables the habit table and lets it grow to the given number of subjects. Call it
// before TrackChanges and before the first check. Without the table, a subject's habit is lost when
// the subject is evicted from its slot.
func (d *VelocityCounters) SetMaxHabits(subjects int) {
	d.habits.limit = (subjects + habitsPerSet - 1) / habitsPerSet
	d.habits.current.Store(d.habits.newSets(min(d.habits.limit, max(minHabitSets, len(d.slots)/slotsPerSet))))
}

// HabitCapacity returns the largest argument for SetMaxHabits that keeps the memory used by d
// within the given number of bytes. The result is at least the number of slots.
func (d *VelocityCounters) HabitCapacity(bytes uint64) int {
	usedBytes := uint64(len(d.slots))*BytesPerSubject + uint64(len(d.payments.entries))*8
	return max(len(d.slots), int((bytes-min(bytes, usedBytes))/BytesPerHabit))
}

func (t *habitTable) newSets(count int) *habitSets {
	s := &habitSets{sets: hugepages.Make[habitSet](max(1, count))}
	if t.tracked {
		s.changed = newDirtyBits(len(s.sets) * habitsPerSet)
	}
	return s
}

// GrowHabits enlarges the habit table by half if it is over 80% full and below its limit. Call it
// every second. It does not block checks.
func (d *VelocityCounters) GrowHabits() {
	t := &d.habits
	if sets := t.current.Load(); sets != nil && len(sets.sets) < t.limit && t.subjects.Load() > int64(len(sets.sets)*habitsPerSet*4/5) {
		t.grow()
	}
}

func (t *habitTable) grow() {
	if !t.growing.CompareAndSwap(false, true) {
		return // another goroutine is growing the table
	}
	defer t.growing.Store(false)
	oldSets := t.current.Load()
	t.former.Store(oldSets)
	newSets := t.newSets(min(t.limit, len(oldSets.sets)*3/2))
	t.subjects.Store(0)
	t.current.Store(newSets)
	for i := range oldSets.sets {
		for _, e := range oldSets.sets[i].entries() {
			if e.hash != 0 {
				t.subjects.Add(newSets.put(e, keepExisting))
			}
		}
	}
	t.former.Store(nil)
}

// find returns the entry of a subject, or false if there is none.
func (t *habitTable) find(hash uint64, now int64) (e habitEntry, ok bool) {
	for _, sets := range [...]*habitSets{t.current.Load(), t.former.Load()} {
		if sets == nil {
			break
		}
		if e, ok = sets.find(hash); ok {
			return e, now-e.lastPaymentMillis() <= IdleMillis
		}
	}
	return e, false
}

// put adds an entry, or replaces the subject's older one.
func (t *habitTable) put(e habitEntry) {
	if sets := t.current.Load(); sets != nil {
		t.subjects.Add(sets.put(e, keepLongerHistory))
	}
}

// take removes the entry of a subject and returns it. If there is none, or it is too old, ok is false.
func (t *habitTable) take(hash uint64, now int64) (e habitEntry, ok bool) {
	if e, ok = t.find(hash, now); !ok {
		return e, false
	}
	if former := t.former.Load(); former != nil {
		former.remove(hash)
	}
	t.subjects.Add(-t.current.Load().remove(hash))
	return e, true
}

// candidateSets returns the indexes of the two sets that can hold a subject.
func (s *habitSets) candidateSets(hash uint64) [2]uint64 {
	mixed := mixBits(hash)
	second, _ := bits.Mul64(mixed*0x9e3779b97f4a7c15, uint64(len(s.sets)))
	return [2]uint64{mixed % uint64(len(s.sets)), second}
}

// find returns the entry of a subject, or false if there is none.
func (s *habitSets) find(hash uint64) (e habitEntry, ok bool) {
	for _, setIndex := range s.candidateSets(hash) {
		if e, ok = s.sets[setIndex].find(hash); ok {
			return e, true
		}
	}
	return e, false
}

// find returns the entry of a subject. It returns false if there is none, or if concurrent writes
// prevent a consistent read.
func (s *habitSet) find(hash uint64) (e habitEntry, ok bool) {
	for range maxAttempts {
		sequence := atomic.LoadUint64(&s.sequence)
		e = habitEntry{}
		for i := range s.hashes {
			if atomic.LoadUint64(&s.hashes[i]) == hash {
				e = habitEntry{hash, atomic.LoadUint64(&s.states[i]), atomic.LoadUint64(&s.amounts[i])}
				break
			}
		}
		if sequence%2 == 0 && atomic.LoadUint64(&s.sequence) == sequence {
			return e, e.hash != 0
		}
	}
	return habitEntry{}, false
}

// choose returns the index of the set to use for a subject. It prefers the set that already holds
// the subject, then the emptier set, then the set with the lowest-ranked entry.
func (s *habitSets) choose(hash uint64) uint64 {
	candidates := s.candidateSets(hash)
	var freeCount [2]int
	var lowestRank [2]uint64
	for i, setIndex := range candidates {
		set := &s.sets[setIndex]
		lowestRank[i] = math.MaxUint64
		for index := range set.hashes {
			switch atomic.LoadUint64(&set.hashes[index]) {
			case hash:
				return setIndex
			case 0:
				freeCount[i]++
			default:
				lowestRank[i] = min(lowestRank[i], habitEntry{state: atomic.LoadUint64(&set.states[index])}.rank())
			}
		}
	}
	if freeCount[1] > freeCount[0] || freeCount[1] == freeCount[0] && lowestRank[1] < lowestRank[0] {
		return candidates[1]
	}
	return candidates[0]
}

// lock tries to lock the set, and returns false after maxAttempts.
func (s *habitSet) lock() bool {
	for range maxAttempts {
		sequence := atomic.LoadUint64(&s.sequence)
		if sequence%2 == 0 && atomic.CompareAndSwapUint64(&s.sequence, sequence, sequence+1) {
			return true
		}
	}
	return false
}

func (s *habitSet) unlock() { atomic.AddUint64(&s.sequence, 1) }

// entries returns a consistent copy of a set, without locking it.
func (s *habitSet) entries() (entries [habitsPerSet]habitEntry) {
	for {
		sequence := atomic.LoadUint64(&s.sequence)
		for i := range entries {
			entries[i] = habitEntry{atomic.LoadUint64(&s.hashes[i]), atomic.LoadUint64(&s.states[i]), atomic.LoadUint64(&s.amounts[i])}
		}
		if sequence%2 == 0 && atomic.LoadUint64(&s.sequence) == sequence {
			return entries
		}
		runtime.Gosched()
	}
}

func (s *habitSet) entry(i int) habitEntry { return habitEntry{s.hashes[i], s.states[i], s.amounts[i]} }

func (s *habitSet) store(i int, e habitEntry) {
	atomic.StoreUint64(&s.hashes[i], e.hash)
	atomic.StoreUint64(&s.states[i], e.state)
	atomic.StoreUint64(&s.amounts[i], e.amounts)
}

// Values for the onConflict parameter of [habitSets.put]. They specify what to do if the subject
// already has an entry.
const (
	keepExisting      = iota
	keepLongerHistory // see withLongerHistory
	replaceExisting
)

// put stores e and returns 1 if the number of subjects grew, or else 0. It drops e if the set cannot
// be locked, or is full of entries with the same or a higher rank.
func (s *habitSets) put(e habitEntry, onConflict int) (added int64) {
	setIndex := s.choose(e.hash)
	set := &s.sets[setIndex]
	if !set.lock() {
		return 0
	}
	defer set.unlock()
	index, lowestRank := -1, e.rank()
	for i := range set.hashes {
		existing := set.entry(i)
		if existing.hash == e.hash {
			switch index = i; onConflict {
			case keepExisting:
				return 0
			case keepLongerHistory:
				e = e.withLongerHistory(existing)
			}
			break
		}
		if existing.hash == 0 {
			index, lowestRank = i, 0
		} else if rank := existing.rank(); rank < lowestRank {
			index, lowestRank = i, rank
		}
	}
	if index < 0 {
		return 0
	}
	if set.hashes[index] == 0 {
		added = 1
	}
	set.store(index, e)
	s.changed.set(setIndex*habitsPerSet + uint64(index))
	return added
}

// remove removes the entry of a subject, and returns the number of removed entries.
func (s *habitSets) remove(hash uint64) (removed int64) {
	for _, setIndex := range s.candidateSets(hash) {
		set := &s.sets[setIndex]
		if _, ok := set.find(hash); !ok || !set.lock() {
			continue
		}
		for i := range set.hashes {
			if set.hashes[i] == hash {
				set.store(i, habitEntry{})
				removed++
			}
		}
		set.unlock()
	}
	return removed
}

// update adds a payment's amount to a subject's habit, or removes the amount if isUsual is false.
func (t *habitTable) update(hash uint64, s *subjectPayment, isUsual bool) {
	t.change(hash, s.currency, s.now, func(h amountHabit) amountHabit {
		if isUsual {
			return h.add(s.amount)
		}
		return h.remove(s.amount)
	})
}

// change applies update to a subject's habit, if the habit is in the given currency.
func (t *habitTable) change(hash uint64, currency uint32, now int64, update func(amountHabit) amountHabit) {
	e, ok := t.find(hash, now)
	if !ok || e.currency() != currency {
		return
	}
	if e, ok = newHabitEntry(hash, update(e.habit()), currency, e.lastPaymentMillis(), e.signs()); ok {
		t.current.Load().put(e, replaceExisting)
	}
}

// moveHabitOut saves a slot's habit in the table before the slot is reused. The caller must hold
// the slot's lock. IP addresses are skipped, because most appear only once and they would crowd out
// the customers.
func (d *VelocityCounters) moveHabitOut(sl *slot) {
	if sl.hash == 0 || sl.usualCount == 0 || sl.kind == uint32(risk.KindIP) {
		return
	}
	if e, ok := newHabitEntry(sl.hash, sl.habit(), sl.currency, sl.last, stolenCardSigns(sl.signs)); ok {
		d.habits.put(e)
	}
}

// moveHabitIn moves a subject's habit from the table to its new slot. The caller must have locked
// and cleared the slot.
func (d *VelocityCounters) moveHabitIn(sl *slot, hash uint64, now int64) {
	if e, ok := d.habits.take(hash, now); ok {
		atomic.StoreInt64(&sl.last, e.lastPaymentMillis())
		atomic.StoreUint32(&sl.currency, e.currency())
		atomic.StoreUint32(&sl.signs, uint32(e.signs()))
		sl.setHabit(e.habit())
	}
}

// groups returns the number of change-tracking groups, which cover 64 entries each.
func (t *habitTable) groups() int {
	if sets := t.current.Load(); sets != nil {
		return len(sets.changed)
	}
	return 0
}

// appendGroup appends the changed entries of a group, 24 bytes each. It removes entries that were
// idle for too long.
func (t *habitTable) appendGroup(dst []byte, group int, bounds timeBounds) []byte {
	s := t.current.Load()
	for changed := s.changed.take(group); changed != 0; changed &= changed - 1 {
		index := group*bitsPerWord + bits.TrailingZeros64(changed)
		if index >= len(s.sets)*habitsPerSet {
			break
		}
		set, i := &s.sets[index/habitsPerSet], index%habitsPerSet
		if atomic.LoadUint64(&set.hashes[i]) == 0 { // locking would make the OS allocate the page
			continue
		}
		if !set.lock() {
			s.changed.set(uint64(index))
			continue
		}
		switch e := set.entry(i); {
		case e.hash == 0: // moved to a slot meanwhile
		case bounds.isIdle(e.lastPaymentMillis()):
			set.store(i, habitEntry{})
			t.subjects.Add(-1)
		default:
			if bounds.isFuture(e.lastPaymentMillis()) { // see slot.redate
				e, _ = newHabitEntry(e.hash, e.habit(), e.currency(), bounds.latest, e.signs())
				set.store(i, e)
			}
			dst = binary.LittleEndian.AppendUint64(dst, e.hash)
			dst = binary.LittleEndian.AppendUint64(dst, e.state)
			dst = binary.LittleEndian.AppendUint64(dst, e.amounts)
		}
		set.unlock()
	}
	return dst
}
