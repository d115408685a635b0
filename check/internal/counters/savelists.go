package counters

import (
	"math"
	"slices"
)

// Blocks move, so a group of lists is a range of hashes. Its size has no limit, and a portion can end within it.

// listCursor is a position in a group of lists.
type listCursor struct {
	head int // as if the group had maxHeadsPerGroup heads
	// large is the number of blocks of the largest class that were written of this head's chain. It holds for one
	// version of the table. Smaller blocks are written again.
	large   int
	version uint8
}

func (c listCursor) encode() int { return (c.large<<8|int(c.version))*maxHeadsPerGroup + c.head }

func decodeCursor(n int) listCursor {
	return listCursor{head: n % maxHeadsPerGroup, large: n / maxHeadsPerGroup >> 8, version: uint8(n / maxHeadsPerGroup)}
}

// unfinishedGroup is a group within which a portion of changes has ended.
type unfinishedGroup struct {
	group   int
	cursor  listCursor
	isWhole bool
}

// lossMarker is the subject of a saved payment whose time is a shard's lostUntil. For v0.5.0, it is an ordinary payment.
const lossMarker uint64 = 0x6c6f7374756e7469

// writeListGroup reports whether the group is finished. Otherwise w.cursor says where it continues.
func (s *Store) writeListGroup(w *portionWriter, group int) (isFinished bool) {
	isResumed := false
	if u := s.unfinished.Load(); u != nil && u.group == group && !w.isCopy {
		s.unfinished.Store(nil)
		if isResumed = !w.isWhole; isResumed {
			w.cursor, w.isWhole = u.cursor, u.isWhole
		}
	}
	if !w.isCopy && !isResumed && !s.changed.take(group) && !w.isWhole {
		return true
	}
	index := group - s.firstGroups[ofRecent]
	sh := &s.shards[index/s.limits.groups]
	sh.mu.Lock()
	defer sh.mu.Unlock()
	w.writeLoss(sh, max(sh.lostUntil, s.lostEarlier.Load()), w.isWhole && index%s.limits.groups == 0)
	perGroup := len(sh.counts.heads) / s.limits.groups
	isFinished = w.writeChains(&sh.counts, sh.counts.heads[index%s.limits.groups*perGroup:][:perGroup])
	sh.counts.compact()
	if !isFinished && !w.isCopy {
		s.unfinished.Store(&unfinishedGroup{group, w.cursor, w.isWhole})
	}
	return isFinished
}

func (w *portionWriter) writeLoss(sh *shard, lostUntil int64, mustRepeat bool) {
	if lostUntil != 0 && !w.bounds.isExpired(lostUntil) && (mustRepeat || lostUntil != sh.savedLostUntil) {
		marker := recentPayment{subject: lossMarker, at: lostUntil}
		w.data = marker.appendTo(w.data, w.now)
		if !w.isCopy {
			sh.savedLostUntil = lostUntil
		}
	}
}

// chainsPerStep chains are loaded into the processor's cache together.
const chainsPerStep = 32

func (w *portionWriter) writeChains(t *subjectTable, heads []blockRef) (isFinished bool) {
	scale := maxHeadsPerGroup / len(heads)
	if w.cursor.version != t.version {
		w.cursor.large = 0
	}
	var buffer [maxHeadsPerGroup]uint16
	for step := range slices.Chunk(w.wantedChains(&buffer, heads, w.cursor.head/scale), chainsPerStep) {
		t.warmChains(heads, step)
		for _, i := range step {
			if w.isFull() || !w.writeChain(t, &heads[i]) {
				w.cursor.head, w.cursor.version = int(i)*scale, t.version
				return false
			}
			w.cursor.large = 0
		}
	}
	w.cursor = listCursor{}
	return true
}

// wantedChains returns the indexes of the heads to write, from first on. It avoids branches, which would be unpredictable.
func (w *portionWriter) wantedChains(buffer *[maxHeadsPerGroup]uint16, heads []blockRef, first int) []uint16 {
	mask, count := unsavedChain, 0
	if w.isWhole {
		mask = math.MaxUint32
	}
	if w.cursor.large > 0 { // the last portion has ended within this chain
		buffer[0] = uint16(first)
		count++
		first++
	}
	for i := first; i < len(heads); i++ {
		buffer[count] = uint16(i)
		count += int(byteOf(heads[i]&mask != 0))
	}
	return buffer[:count]
}

func (w *portionWriter) writeChain(t *subjectTable, head *blockRef) (isFinished bool) {
	large, hasExpired := 0, false
	for r := *head; !r.isNil(); {
		b := t.pool.at(r)
		r = b.next
		isWhole := w.isWhole
		if b.class == largestClass {
			if w.isFull() {
				w.cursor.large = max(w.cursor.large, large)
				return false
			}
			large++
			isWhole = isWhole && large > w.cursor.large
		}
		if b.class != busyClass && (isWhole || b.hasUnsaved && !w.isCopy) {
			hasExpired = w.writeList(b, isWhole) || hasExpired
		}
	}
	if !w.isCopy {
		*head &^= unsavedChain
	}
	for r := *head; hasExpired && !r.isNil(); {
		b := t.pool.at(r)
		if r = b.next; b.class != busyClass {
			t.trim(b, w.bounds.earliest-maxAge, math.MaxInt64)
		}
	}
	return true
}

func (w *portionWriter) writeList(b *block, isWhole bool) (hasExpired bool) {
	entries := b.entries()
	for i := range entries {
		switch e := &entries[i]; {
		case w.bounds.isExpired(e.at()):
			hasExpired = true
		case isWhole || e.stamp&entryUnsaved != 0:
			if !w.isCopy {
				e.stamp &^= entryUnsaved
			}
			unpacked := e.unpack(b.subject)
			w.data = unpacked.appendTo(w.data, w.now)
		}
	}
	b.hasUnsaved = b.hasUnsaved && w.isCopy
	return hasExpired
}
