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

// habitTable has the usual amounts of subjects that have lost their slot to another subject. A subject
// takes 26 bytes here, and 1,600 in a slot. So the table can remember every customer for a month,
// although the slots are full after minutes.
//
// A subject is either in a slot or here. Its next payment moves it back to a slot. The table begins small
// and grows when most of it is used, up to a limit; see [Dynamics.GrowHabits].
type habitTable struct {
	current atomic.Pointer[habitSets]
	former  atomic.Pointer[habitSets] // the smaller sets, while GrowHabits copies them; otherwise nil
	limit   int                       // largest number of sets
	tracked bool                      // changes are recorded
	growing atomic.Bool

	_        [64]byte // separates the counter from the data that checks read
	subjects atomic.Int64
}

// habitSets has subjects in sets of ten. Two sets are possible for each subject, and a new one goes to the set
// with more free places, so most sets are full before one of them overflows. If both are full, the new subject
// replaces the one with the lowest rank; see [habitEntry.rank].
type habitSets struct {
	sets    []habitSet
	changed marks // places that have changed; nil if changes are not recorded
}

const (
	habitsPerSet = 10
	minHabitSets = 64
	// BytesPerHabit is the memory that the usual amounts of one subject take. While the table grows, the
	// smaller one exists, too, so this is more than the 26 bytes of an entry.
	BytesPerHabit = 44
)

// habitSet fills four cache lines. Checks read all fields atomically. A reader compares the sequence
// before and after, to notice a change.
type habitSet struct {
	sequence uint64 // odd while a goroutine writes
	hashes   [habitsPerSet]uint64
	states   [habitsPerSet]uint64
	amounts  [habitsPerSet]uint64
	_        uint64
}

// habitEntry has the usual amounts of one subject, in three numbers:
//
//	hash     hash of the subject's token; 0 for a free place
//	state    from the upper bits: the lower half of the [signs] (7 bits), time of the last payment in
//	         minutes (26 bits), number of payments (16 bits), three letters of the currency (5 bits each)
//	amounts  mean and sum of squared differences, each as a float32. The lowest 7 bits have the upper half of
//	         the signs instead, so the sum is exact to five digits
type habitEntry struct{ hash, state, amounts uint64 }

const (
	letterBits      = 5
	currencyLetters = 3
	habitCountBits  = 16
	minuteShift     = habitCountBits + letterBits*currencyLetters
	signShift       = 64 - signDays
	maxHabitCount   = 1<<habitCountBits - 1
)

// packCurrency returns a currency of [encodeCurrency] in 15 bits, or false if it is not a code of three letters.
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
	for at := currencyLetters - 1; at >= 0; at-- {
		currency = currency<<8 | ('A' + letters>>(letterBits*at)&(1<<letterBits-1))
	}
	return currency
}

// newHabitEntry returns an entry, or false if the currency is not a code of three letters.
func newHabitEntry(hash uint64, h habit, currency uint32, last int64, s signs) (e habitEntry, ok bool) {
	letters, ok := packCurrency(currency)
	state := uint64(last/time.Minute.Milliseconds())<<minuteShift | min(h.count, maxHabitCount)<<(letterBits*currencyLetters) | uint64(letters)
	squares := math.Float32bits(float32(h.squares)) + firstSigns/2 // rounds, because withSigns replaces the lowest bits
	e = habitEntry{hash, state, uint64(math.Float32bits(float32(h.mean)))<<32 | uint64(squares)}
	return e.withSigns(s), ok
}

func (e habitEntry) habit() habit {
	return habit{e.count(), float64(math.Float32frombits(uint32(e.amounts >> 32))), float64(math.Float32frombits(uint32(e.amounts) &^ firstSigns))}
}

func (e habitEntry) count() uint64 { return e.state >> (letterBits * currencyLetters) & maxHabitCount }

// last returns the time of the last payment in Unix milliseconds, up to a minute too early.
func (e habitEntry) last() int64 { return int64(e.minutes()) * time.Minute.Milliseconds() }

func (e habitEntry) minutes() uint64 { return e.state << signDays >> (signDays + minuteShift) }

func (e habitEntry) signs() signs { return signs(e.state>>signShift | e.amounts&firstSigns<<signDays) }

func (e habitEntry) withSigns(s signs) habitEntry {
	e.state = e.state<<signDays>>signDays | uint64(s&firstSigns)<<signShift
	e.amounts = e.amounts&^firstSigns | uint64(s>>signDays)
	return e
}

func (e habitEntry) currency() uint32 { return unpackCurrency(uint32(e.state)) }

// withMore returns the entry with the usual amounts of an older entry, if that has more payments in the same
// currency. An older entry stays behind if a check could not read it, because others kept changing its set.
func (e habitEntry) withMore(older habitEntry) habitEntry {
	if older.count() > e.count() && older.currency() == e.currency() {
		const minute = uint64(1)<<minuteShift - 1
		return habitEntry{e.hash, e.state&^minute | older.state&minute, older.amounts}.withSigns(e.signs())
	}
	return e
}

// rankPerPayment is what each of the first minUsualAmounts payments adds to the rank, in minutes.
const rankPerPayment = 3 * 24 * 60

// rank is the time of the last payment, plus three days for each payment, up to thirty days. So a
// subject that came once goes before a customer who comes each week.
func (e habitEntry) rank() uint64 {
	return e.minutes() + min(e.count(), minUsualAmounts)*rankPerPayment
}

// RememberHabits lets the table of usual amounts grow to a number of subjects. It must be called before
// Track and before the first check. Without it, only subjects in the slots have usual amounts.
func (d *Dynamics) RememberHabits(subjects int) {
	d.habits.limit = (subjects + habitsPerSet - 1) / habitsPerSet
	d.habits.current.Store(d.habits.newSets(min(d.habits.limit, max(minHabitSets, len(d.slots)/slotsPerSet))))
}

// HabitsIn returns for how many subjects RememberHabits can be called, if the whole Dynamics may take this
// many bytes. It is at least the number of slots.
func (d *Dynamics) HabitsIn(bytes uint64) int {
	taken := uint64(len(d.slots))*BytesPerSubject + uint64(len(d.payments.entries))*8
	return max(len(d.slots), int((bytes-min(bytes, taken))/BytesPerHabit))
}

func (t *habitTable) newSets(count int) *habitSets {
	s := &habitSets{sets: hugepages.Make[habitSet](max(1, count))}
	if t.tracked {
		s.changed = newMarks(len(s.sets) * habitsPerSet)
	}
	return s
}

// GrowHabits makes the table of usual amounts larger by half, if four fifths of it are used and it may still
// grow. Call it every second. Checks go on meanwhile.
func (d *Dynamics) GrowHabits() {
	t := &d.habits
	if sets := t.current.Load(); sets != nil && len(sets.sets) < t.limit && t.subjects.Load() > int64(len(sets.sets)*habitsPerSet*4/5) {
		t.grow()
	}
}

func (t *habitTable) grow() {
	if !t.growing.CompareAndSwap(false, true) {
		return // another goroutine is at it
	}
	defer t.growing.Store(false)
	small := t.current.Load()
	t.former.Store(small)
	large := t.newSets(min(t.limit, len(small.sets)*3/2))
	t.subjects.Store(0)
	t.current.Store(large)
	for i := range small.sets {
		for _, e := range small.sets[i].entries() {
			if e.hash != 0 {
				t.subjects.Add(large.put(e, keepKnown))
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
			return e, now-e.last() <= IdleMillis
		}
	}
	return e, false
}

// put adds an entry, or replaces the subject's older one.
func (t *habitTable) put(e habitEntry) {
	if sets := t.current.Load(); sets != nil {
		t.subjects.Add(sets.put(e, keepMore))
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

// choices returns the numbers of the two sets that are possible for a subject.
func (s *habitSets) choices(hash uint64) [2]uint64 {
	mixed := mixBits(hash)
	second, _ := bits.Mul64(mixed*0x9e3779b97f4a7c15, uint64(len(s.sets)))
	return [2]uint64{mixed % uint64(len(s.sets)), second}
}

// find returns the entry of a subject, or false if there is none.
func (s *habitSets) find(hash uint64) (e habitEntry, ok bool) {
	for _, number := range s.choices(hash) {
		if e, ok = s.sets[number].find(hash); ok {
			return e, true
		}
	}
	return e, false
}

// find returns the entry of a subject. It returns false if there is none, or if other checks keep changing
// the set.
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

// choose returns the set for an entry: the one that has the subject already, or the one with more free
// places, or the one whose lowest rank is lower.
func (s *habitSets) choose(hash uint64) uint64 {
	choices := s.choices(hash)
	var free [2]int
	var lowest [2]uint64
	for i, number := range choices {
		set := &s.sets[number]
		lowest[i] = math.MaxUint64
		for at := range set.hashes {
			switch atomic.LoadUint64(&set.hashes[at]) {
			case hash:
				return number
			case 0:
				free[i]++
			default:
				lowest[i] = min(lowest[i], habitEntry{state: atomic.LoadUint64(&set.states[at])}.rank())
			}
		}
	}
	if free[1] > free[0] || free[1] == free[0] && lowest[1] < lowest[0] {
		return choices[1]
	}
	return choices[0]
}

// lock locks a set. It returns false if other checks keep it locked.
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
func (s *habitSet) entries() (all [habitsPerSet]habitEntry) {
	for {
		sequence := atomic.LoadUint64(&s.sequence)
		for i := range all {
			all[i] = habitEntry{atomic.LoadUint64(&s.hashes[i]), atomic.LoadUint64(&s.states[i]), atomic.LoadUint64(&s.amounts[i])}
		}
		if sequence%2 == 0 && atomic.LoadUint64(&s.sequence) == sequence {
			return all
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

// What put does if the subject has an entry already.
const (
	keepKnown = iota // the entry stays
	keepMore         // see withMore
	replaceKnown
)

// put adds an entry, and returns by how much the number of subjects has grown. If the set is full of entries
// with a higher rank, the new entry is dropped.
func (s *habitSets) put(e habitEntry, ifKnown int) (added int64) {
	number := s.choose(e.hash)
	set := &s.sets[number]
	if !set.lock() {
		return 0
	}
	defer set.unlock()
	at, lowest := -1, e.rank()
	for i := range set.hashes {
		known := set.entry(i)
		if known.hash == e.hash {
			switch at = i; ifKnown {
			case keepKnown:
				return 0
			case keepMore:
				e = e.withMore(known)
			}
			break
		}
		if known.hash == 0 {
			at, lowest = i, 0
		} else if rank := known.rank(); rank < lowest {
			at, lowest = i, rank
		}
	}
	if at < 0 {
		return 0
	}
	if set.hashes[at] == 0 {
		added = 1
	}
	set.store(at, e)
	s.changed.set(number*habitsPerSet + uint64(at))
	return added
}

// remove removes the entry of a subject, and returns the number of removed entries.
func (s *habitSets) remove(hash uint64) (removed int64) {
	for _, number := range s.choices(hash) {
		set := &s.sets[number]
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

// update adds the amount of a payment to the usual amounts of a subject, or removes it.
func (t *habitTable) update(hash uint64, s *subjectPayment, belongs bool) {
	t.change(hash, s.currency, s.now, func(h habit) habit {
		if belongs {
			return h.add(s.amount)
		}
		return h.remove(s.amount)
	})
}

// change replaces the usual amounts of a subject, if they are in this currency.
func (t *habitTable) change(hash uint64, currency uint32, now int64, changed func(habit) habit) {
	e, ok := t.find(hash, now)
	if !ok || e.currency() != currency {
		return
	}
	if e, ok = newHabitEntry(hash, changed(e.habit()), currency, e.last(), e.signs()); ok {
		t.current.Load().put(e, replaceKnown)
	}
}

// moveHabitOut saves the usual amounts of the subject in a slot, before another subject takes the slot. The
// caller has locked the slot. Addresses are left out: most come only once, and there are so many that no
// customer would be remembered for long.
func (d *Dynamics) moveHabitOut(sl *slot) {
	if sl.hash == 0 || sl.usualCount == 0 || sl.kind == uint32(risk.KindIP) {
		return
	}
	if e, ok := newHabitEntry(sl.hash, sl.habit(), sl.currency, sl.last, signs(sl.signs)); ok {
		d.habits.put(e)
	}
}

// moveHabitIn puts the usual amounts of a subject into its new slot, which the caller has locked and cleared.
func (d *Dynamics) moveHabitIn(sl *slot, hash uint64, now int64) {
	if e, ok := d.habits.take(hash, now); ok {
		atomic.StoreInt64(&sl.last, e.last())
		atomic.StoreUint32(&sl.currency, e.currency())
		atomic.StoreUint32(&sl.signs, uint32(e.signs()))
		sl.setHabit(e.habit())
	}
}

// groups returns the number of groups of 64 places in which changes are recorded.
func (t *habitTable) groups() int {
	if sets := t.current.Load(); sets != nil {
		return len(sets.changed)
	}
	return 0
}

// appendGroup appends the changed entries of a group, each with 24 bytes. If the last payment of a subject
// is too long ago, its entry is removed instead.
func (t *habitTable) appendGroup(dst []byte, group int, now int64) []byte {
	s := t.current.Load()
	for changed := s.changed.take(group); changed != 0; changed &= changed - 1 {
		place := group*places64 + bits.TrailingZeros64(changed)
		if place >= len(s.sets)*habitsPerSet {
			break
		}
		set, i := &s.sets[place/habitsPerSet], place%habitsPerSet
		if atomic.LoadUint64(&set.hashes[i]) == 0 { // not locked, because a write would allocate its memory
			continue
		}
		if !set.lock() {
			s.changed.set(uint64(place))
			continue
		}
		switch e := set.entry(i); {
		case e.hash == 0: // moved to a slot meanwhile
		case now-e.last() > IdleMillis:
			set.store(i, habitEntry{})
			t.subjects.Add(-1)
		default:
			dst = binary.LittleEndian.AppendUint64(dst, e.hash)
			dst = binary.LittleEndian.AppendUint64(dst, e.state)
			dst = binary.LittleEndian.AppendUint64(dst, e.amounts)
		}
		set.unlock()
	}
	return dst
}
