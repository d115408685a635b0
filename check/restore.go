package check

import (
	"runtime"
	"sync/atomic"
	"time"
)

// Restorer loads the chunks ("portions") that an earlier process saved with
// [VelocityCounters.AppendChanges]. Checks can run meanwhile, but a Restorer itself is not safe for
// concurrent use.
type Restorer struct {
	d   *VelocityCounters
	now int64
	// bounds decides which subjects are too old or too new to be restored.
	bounds timeBounds
	// restored holds, for each slot of d, the fingerprint of the subject (payer or payee) that was
	// restored into it. Portions arrive newest first, so any further record of that subject is out
	// of date and is ignored.
	restored []uint32
	record   savedSubject

	Subjects int   // restored subjects
	Payments int   // restored payments; checking one again will not count it twice
	Newest   int64 // time of the newest payment in Unix ms; 0 if none
	// Ahead is the number of records that were ignored because they are ahead of this node's clock.
	Ahead int
	// Resized is true if saved payments were ignored, because the size passed to
	// [NewVelocityCountersWithPayments] has changed since they were saved. Such a payment is
	// counted twice if it is checked again.
	Resized bool
}

// maxFutureMillis is how far a record may be ahead of this node's clock, in milliseconds. Timestamps
// can come from the network's shared clock, which may be up to 5 minutes ahead.
const maxFutureMillis = 5 * int64(time.Minute/time.Millisecond)

// Restore returns a Restorer for loading saved portions. The time now is in Unix milliseconds.
// Until [Restorer.Done] is called, answers that depend on counters include a warning that payments
// may be missing.
func (d *VelocityCounters) Restore(now int64) *Restorer {
	d.isRestoring.Store(true)
	return &Restorer{d: d, now: now, bounds: d.boundsAt(now), restored: make([]uint32, len(d.slots))}
}

// Done ends the restore.
func (r *Restorer) Done() { r.d.isRestoring.Store(false) }

// Add loads a portion that was saved at savedAt, in Unix milliseconds. If the portion is damaged,
// Add loads the records before the damage and returns an error.
//
// Portions must be added newest first, because only the first record of each subject is used. Add
// the payment portions (see [IsPaymentsPortion]) before all others. Otherwise a payment that is
// checked again during the restore may be counted twice.
func (r *Restorer) Add(portion []byte, savedAt int64) error {
	reader := &portionReader{data: portion}
	switch reader.byte() {
	case subjectsPortion:
		for len(reader.data) > 0 && !reader.failed {
			if r.record.read(reader, savedAt); !reader.failed {
				r.restoreSubject(&r.record)
			}
		}
	case paymentsPortion:
		r.restorePayments(reader, savedAt)
	case habitsPortion:
		for len(reader.data) > 0 && !reader.failed {
			if e := (habitEntry{reader.uint64(), reader.uint64(), reader.uint64()}); !reader.failed {
				r.restoreHabit(e)
			}
		}
	default:
		reader.failed = true
	}
	if reader.failed {
		return errBadPortion
	}
	return nil
}

// IsPaymentsPortion reports whether a portion contains payments.
func IsPaymentsPortion(portion []byte) bool { return len(portion) > 0 && portion[0] == paymentsPortion }

// restoreSubject merges a saved record into the counters collected since startup.
func (r *Restorer) restoreSubject(subject *savedSubject) {
	if r.bounds.isFuture(subject.last) {
		r.Ahead++
		return
	}
	if r.bounds.isIdle(subject.last) {
		return
	}
	// A habit summarizes a subject's usual amounts. Signs are recent payments that suggest a stolen
	// card.
	if e, ok := r.d.habits.take(subject.hash, r.bounds.earliest); ok { // a newer habit was already restored
		last := max(subject.last, e.lastPaymentMillis())
		subject.last, subject.currency, subject.habit, subject.signs = last, e.currency(), e.habit(), e.signs().shiftDays(e.lastPaymentMillis(), last)
	}
	i, sequence := r.lockSlot(subject.hash)
	sl := &r.d.slots[i]
	slotHash := atomic.LoadUint64(&sl.hash)
	switch {
	case slotHash == subject.hash && r.restored[i] == subjectFingerprint(subject.hash): // a newer record was restored
		atomic.StoreUint32(&sl.sequence, sequence)
		return
	case slotHash != 0 && slotHash != subject.hash && sl.last >= subject.last: // all candidate slots hold newer subjects
		atomic.StoreUint32(&sl.sequence, sequence)
		if e, ok := newHabitEntry(subject.hash, subject.habit, subject.currency, subject.last, subject.signs); ok && subject.habit.count > 0 {
			r.d.habits.put(e)
		}
		return
	case slotHash == 0: // a free slot
		r.d.subjectCount.Add(1)
	case slotHash != subject.hash:
		r.d.moveHabitOut(sl)
		sl.clear()
		atomic.StoreInt64(&sl.last, 0)
	}
	atomic.StoreUint64(&sl.hash, subject.hash)
	sl.merge(subject)
	atomic.StoreUint32(&sl.sequence, sequence+2)
	r.restored[i] = subjectFingerprint(subject.hash)
	r.Subjects++
	r.Newest = max(r.Newest, subject.last)
}

// lockSlot locks the subject's slot, or a slot for a new subject. It retries until it succeeds,
// because giving up would lose up to a month of the subject's history.
func (r *Restorer) lockSlot(hash uint64) (index uint64, sequence uint32) {
	r.d.GrowHabits()
	for {
		if index, sequence = r.d.lockSlot(hash); index != noSlot {
			return index, sequence
		}
		runtime.Gosched()
	}
}

// restoreHabit merges a subject's saved usual amounts into those collected since startup.
func (r *Restorer) restoreHabit(e habitEntry) {
	if r.bounds.isFuture(e.lastPaymentMillis()) {
		r.Ahead++
		return
	}
	_, exists := r.d.habits.find(e.hash, r.bounds.earliest)
	if exists || e.hash == 0 || r.bounds.isIdle(e.lastPaymentMillis()) {
		return // a newer record was restored, or the subject was idle for too long
	}
	r.d.GrowHabits()
	for i := range r.d.slotsOf(e.hash) {
		if atomic.LoadUint64(&r.d.slotsOf(e.hash)[i].hash) == e.hash {
			r.restoreSubject(&savedSubject{hash: e.hash, last: e.lastPaymentMillis(), currency: e.currency(), habit: e.habit(), signs: e.signs()})
			return
		}
	}
	r.d.habits.put(e)
	r.Subjects++
	r.Newest = max(r.Newest, e.lastPaymentMillis())
}

// subjectFingerprint returns a non-zero fingerprint of a subject's hash.
func subjectFingerprint(hash uint64) uint32 { return uint32(hash>>32^hash) | 1 }

// merge adds a record to a slot that the caller has locked.
func (sl *slot) merge(subject *savedSubject) {
	last := max(sl.last, subject.last)
	atomic.StoreUint32(&sl.signs, uint32(stolenCardSigns(sl.signs).shiftDays(sl.last, last)|subject.signs.shiftDays(subject.last, last)))
	atomic.StoreInt64(&sl.last, last)
	for w := range subject.windows {
		for b := range subject.windows[w] {
			saved, current := &subject.windows[w][b], &sl.windows[w][b]
			if saved.count == 0 || current.number > saved.number {
				continue // empty, or replaced by a newer bucket
			}
			sum := *saved
			if current.number == saved.number {
				sum.count, sum.amount, sum.parties = saved.count+current.count, addCapped(saved.amount, current.amount), saved.parties|current.parties
			}
			atomic.StoreInt64(&current.number, sum.number)
			atomic.StoreInt64(&current.count, sum.count)
			atomic.StoreInt64(&current.amount, sum.amount)
			atomic.StoreUint64(&current.parties, sum.parties)
		}
	}
	switch {
	case subject.habit.count == 0 || sl.usualCount > 0 && sl.currency != subject.currency: // nothing to add, or the currency has changed
	default:
		atomic.StoreUint32(&sl.currency, subject.currency)
		sl.setHabit(sl.habit().merge(subject.habit))
	}
}

func (r *Restorer) restorePayments(reader *portionReader, savedAt int64) {
	p := &r.d.payments
	// The payment table is a hash table, and its buckets are called sets.
	if sets := reader.uvarint(); sets != p.sets {
		r.Resized = true
		return
	}
	for set := uint64(0); len(reader.data) > 0 && !reader.failed; {
		set += reader.uvarint()
		if reader.failed = reader.failed || set >= p.sets; reader.failed {
			return
		}
		for bitmap := reader.byte(); bitmap != 0; bitmap &= bitmap - 1 {
			entry := reader.uint64()
			if reader.failed {
				return
			}
			// An entry stores only the lower bits of its time. The upper bits come from savedAt.
			entryTicks := savedAt/tickMillis - entryAge(entry, savedAt)
			if age := r.now/tickMillis - entryTicks; -maxFutureMillis/tickMillis <= age && age <= maxEntryAge && p.restoreEntry(p.setAt(set), entry, r.now) {
				r.Payments++
			}
		}
	}
}

// restoreEntry writes an entry, unless the set already has this entry or is full of newer entries.
func (p *paymentTable) restoreEntry(set []uint64, entry uint64, now int64) bool {
	for range maxAttempts {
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
	return false
}
