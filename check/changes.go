package check

import "sync/atomic"

// A node can save its payment counters and the amount statistics ("habits") of payers and payees,
// so that they survive a restart. It calls [VelocityCounters.TrackChanges] before the first check,
// [VelocityCounters.AppendChanges] periodically, and [VelocityCounters.Restore] at the next start.
// None of these calls blocks a check. The data is saved in chunks of at most [MaxPortion] bytes,
// called portions.

// dirtyBits has one bit per table entry, which is set when the entry changes and cleared by
// [dirtyBits.take]. A bit that is already set is not written again, which avoids contention on busy
// entries.
type dirtyBits []uint64

func newDirtyBits(size int) dirtyBits { return make(dirtyBits, (size+bitsPerWord-1)/bitsPerWord) }

const bitsPerWord = 64

// set marks an entry as dirty. Call it after changing the entry. It does nothing if b is nil, which
// is the case when changes are not tracked.
func (b dirtyBits) set(index uint64) {
	word := index / bitsPerWord
	if word >= uint64(len(b)) {
		return
	}
	if bit := uint64(1) << (index % bitsPerWord); atomic.LoadUint64(&b[word])&bit == 0 {
		atomic.OrUint64(&b[word], bit)
	}
}

// take returns and clears one word of bits.
func (b dirtyBits) take(word int) uint64 {
	if atomic.LoadUint64(&b[word]) == 0 {
		return 0
	}
	return atomic.SwapUint64(&b[word], 0)
}

// TrackChanges starts recording changes. It must be called before the first check.
func (d *VelocityCounters) TrackChanges() {
	d.changed = newDirtyBits(len(d.slots))
	// The payment table has two bitmaps. Each has one bit per hash bucket, which is called a set.
	d.payments.setsWithAdditions, d.payments.changedSets = newDirtyBits(int(d.payments.sets)), newDirtyBits(int(d.payments.sets))
	if d.habits.tracked = true; d.habits.current.Load() != nil {
		d.habits.current.Store(d.habits.newSets(len(d.habits.current.Load().sets)))
	}
}

// GroupCount returns the number of groups. A group is a range of table entries that are saved together.
// The first groups hold the counters of 64 subjects (payers or payees) each. They are followed by
// groups of 512 payments, and then by groups of 64 habits.
func (d *VelocityCounters) GroupCount() int {
	return len(d.changed) + len(d.payments.setsWithAdditions) + d.habits.groups()
}

// MarkGroupChanged marks everything in a group as changed.
func (d *VelocityCounters) MarkGroupChanged(group int) {
	tables := []dirtyBits{d.changed, d.payments.changedSets}
	if habits := d.habits.current.Load(); habits != nil {
		tables = append(tables, habits.changed)
	}
	for _, groups := range tables {
		if group < len(groups) {
			atomic.StoreUint64(&groups[group], ^uint64(0))
			return
		}
		group -= len(groups)
	}
}

// MaxPortion is the maximum length of a portion of changes, in bytes.
const MaxPortion = 1 << 17

// fullPortionLength is the length at which a portion counts as full, because another group might
// not fit into MaxPortion.
const fullPortionLength = MaxPortion - bitsPerWord*max(maxSubjectRecord, maxPaymentsRecord) - maxPortionHeader

// AppendChanges appends one portion with the changes in groups [from, to), and returns the group at
// which the next portion starts. That group may be less than to, because a portion has a maximum
// length and holds only one type of data. If nothing changed, nothing is appended. now is in Unix
// milliseconds.
//
// Call AppendChanges at least every two minutes, because it saves only the payments of the last two
// minutes unless a group is marked. For a marked group, it saves all payments of the last day.
// After a longer pause, first mark all groups with [VelocityCounters.MarkGroupChanged].
func (d *VelocityCounters) AppendChanges(dst []byte, from, to int, now int64) (portion []byte, next int) {
	start, subjectGroups := len(dst), len(d.changed)
	if from < subjectGroups {
		to = min(to, subjectGroups)
		dst = append(dst, subjectsPortion)
		headerEnd := len(dst)
		for ; from < to && len(dst)-start < fullPortionLength; from++ {
			dst = d.appendSubjects(dst, from, now)
		}
		return trimEmptyPortion(dst, start, headerEnd), from
	}
	habitsStart := subjectGroups + len(d.payments.setsWithAdditions)
	if from >= habitsStart {
		dst = append(dst, habitsPortion)
		headerEnd := len(dst)
		for ; from < to && len(dst)-start < fullPortionLength; from++ {
			dst = d.habits.appendGroup(dst, from-habitsStart, d.boundsAt(now))
		}
		return trimEmptyPortion(dst, start, headerEnd), from
	}
	dst = appendPaymentsHeader(dst, d.payments.sets)
	headerEnd, previousSet := len(dst), uint64(0)
	for to = min(to, habitsStart); from < to && len(dst)-start < fullPortionLength; from++ {
		dst = d.payments.appendGroup(dst, from-subjectGroups, &previousSet, now)
	}
	return trimEmptyPortion(dst, start, headerEnd), from
}

// trimEmptyPortion removes the header of a portion that has no records.
func trimEmptyPortion(dst []byte, start, headerEnd int) []byte {
	if len(dst) == headerEnd {
		return dst[:start]
	}
	return dst
}
