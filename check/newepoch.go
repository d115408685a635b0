package check

import (
	"sync/atomic"

	"github.com/risknet/risknet/risk"
)

// formerHash returns the hash that a subject had in the previous epoch, that is, before the network
// rotated the key with which identifiers are hashed. It returns 0 if the subject has tokens for
// only one epoch.
func formerHash(s *Subject) uint64 {
	// s.Asked lists the subject's tokens in all open epochs.
	newest := risk.PrimaryToken(s.Kind, s.Asked)
	for i := range s.Asked {
		if lookup := &s.Asked[i]; lookup.Epoch != newest.Epoch && lookup.Kind == newest.Kind && lookup.Scope == newest.Scope {
			return hashKey(Key{lookup.Kind, lookup.Token})
		}
	}
	return 0
}

// copyToNewHash copies a subject's counters from its former hash to its new hash. It returns false
// if there is nothing to copy, or if concurrent checks keep the slots locked. Counterparties are
// not copied, because their hashes have changed too. Copying them would count each one twice.
func (d *VelocityCounters) copyToNewHash(former, hash uint64, now int64) bool {
	set, src := d.slotsOf(former), (*slot)(nil)
	for i := range set {
		if atomic.LoadUint64(&set[i].hash) == former {
			src = &set[i]
		}
	}
	if src == nil {
		// The table d.habits stores the usual amounts of subjects that were evicted from the slots.
		e, ok := d.habits.find(former, now)
		if e.hash = hash; ok {
			d.habits.put(e)
		}
		return ok
	}
	i, sequence := d.lockSlot(hash)
	if i == noSlot {
		return false
	}
	sl := &d.slots[i]
	switch atomic.LoadUint64(&sl.hash) {
	case hash: // another check already copied the subject
		atomic.StoreUint32(&sl.sequence, sequence)
		return true
	case 0:
		d.subjectCount.Add(1)
	default:
		d.moveHabitOut(sl)
	}
	sl.copyFrom(src, former)
	atomic.StoreUint64(&sl.hash, hash)
	atomic.StoreUint32(&sl.sequence, sequence+2)
	d.changed.set(i)
	return true
}

// copyFrom copies src into sl, which the caller must have locked. It clears sl instead if src no
// longer holds hash, or if concurrent writes prevent a consistent read.
func (sl *slot) copyFrom(src *slot, hash uint64) {
	for range maxAttempts {
		sequence := atomic.LoadUint32(&src.sequence)
		atomic.StoreInt64(&sl.last, atomic.LoadInt64(&src.last))
		atomic.StoreUint32(&sl.currency, atomic.LoadUint32(&src.currency))
		atomic.StoreUint32(&sl.kind, atomic.LoadUint32(&src.kind))
		atomic.StoreUint32(&sl.signs, atomic.LoadUint32(&src.signs))
		atomic.StoreUint64(&sl.usualCount, atomic.LoadUint64(&src.usualCount))
		atomic.StoreUint64(&sl.mean, atomic.LoadUint64(&src.mean))
		atomic.StoreUint64(&sl.squaredDeviations, atomic.LoadUint64(&src.squaredDeviations))
		for w := range sl.windows {
			for b := range sl.windows[w] {
				target, source := &sl.windows[w][b], &src.windows[w][b]
				atomic.StoreInt64(&target.number, atomic.LoadInt64(&source.number))
				atomic.StoreInt64(&target.count, atomic.LoadInt64(&source.count))
				atomic.StoreInt64(&target.amount, atomic.LoadInt64(&source.amount))
				atomic.StoreUint64(&target.parties, 0)
			}
		}
		isSameSlot := src == sl // the new hash may reuse the former hash's slot
		if atomic.LoadUint64(&src.hash) == hash && (isSameSlot || sequence%2 == 0 && atomic.LoadUint32(&src.sequence) == sequence) {
			return
		}
	}
	sl.clear()
}
