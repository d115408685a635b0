package counters

import (
	"encoding/binary"
	"math"
	"math/bits"
	"sync/atomic"

	"github.com/risknet/risknet/internal/sys/prefetch"
)

// The tables are saved in groups, which are ranges of entries. The bounds of evicted payments come first, because
// they say which payments a copy skips. Then come lists, busy subjects, habits, attempts, and the tables of payments.
// Lists must precede busy subjects: a subject that moves between them during a pass over all groups is then saved at least once.
const (
	maxHeadsPerGroup = 1024
	busyPerGroup     = 4
	habitsPerGroup   = 8 * chunkEntries

	// MaxPortion is the maximum length of a portion, in bytes.
	MaxPortion = 1 << 17
	// fullPortion is the length at which another group might not fit into a portion.
	fullPortion = MaxPortion / 2
)

// dirtyBits has a bit for each thing that can change. A bit that is already set is not written again,
// which avoids contention.
type dirtyBits []uint64

const bitsPerWord = 64

func newDirtyBits(size int) dirtyBits { return make(dirtyBits, divideUp(size, bitsPerWord)) }

func divideUp(a, b int) int { return (a + b - 1) / b }

// set does nothing if b is nil.
func (b dirtyBits) set(index uint64) {
	word, bit := index/bitsPerWord, uint64(1)<<(index%bitsPerWord)
	if word < uint64(len(b)) && atomic.LoadUint64(&b[word])&bit == 0 {
		atomic.OrUint64(&b[word], bit)
	}
}

// take returns and clears one bit.
func (b dirtyBits) take(index int) bool {
	word, bit := &b[index/bitsPerWord], uint64(1)<<(index%bitsPerWord)
	if atomic.LoadUint64(word)&bit == 0 {
		return false
	}
	atomic.AndUint64(word, ^bit)
	return true
}

// table identifies one of the tables that a shard has, or one of the store's own.
type table int

const (
	ofLost table = iota
	ofRecent
	ofBusy
	ofHabits
	ofAttempts
	ofPayments
	ofResized // plus the index in Store.resized

	tables = ofResized + maxResizedTables
)

// groupsPerShard returns the number of groups that a table has in each shard.
func (s *Store) groupsPerShard(t table) int {
	switch t {
	case ofLost:
		return divideUp(s.limits.lostParts, lostPartsPerGroup)
	case ofRecent:
		return s.limits.groups
	case ofBusy:
		return divideUp(s.limits.busy, busyPerGroup)
	default:
		return divideUp(s.limits.habits, habitsPerGroup)
	}
}

// numberGroups sets s.firstGroups.
func (s *Store) numberGroups() {
	for t := range tables {
		groups := s.maxResizedSegments()
		switch {
		case t < ofAttempts:
			groups = len(s.shards) * s.groupsPerShard(t)
		case t == ofAttempts:
			groups = len(s.attempts.segments)
		case t == ofPayments:
			groups = len(s.payments.segments)
		}
		s.firstGroups[t+1] = s.firstGroups[t] + groups
	}
}

// GroupCount returns the number of groups. It never changes.
func (s *Store) GroupCount() int { return s.firstGroups[tables] }

// TrackChanges starts recording changes. Call it before the first payment.
func (s *Store) TrackChanges() {
	s.changed = newDirtyBits(s.firstGroups[ofAttempts])
	s.marked = newDirtyBits(s.GroupCount())
}

// IsTracked reports whether TrackChanges was called.
func (s *Store) IsTracked() bool { return s.changed != nil }

func (s *Store) touchGroup(t table, sh *shard, group int) {
	s.changed.set(uint64(s.firstGroups[t] + sh.index*s.groupsPerShard(t) + group))
}

func (s *Store) touchEntry(sh *shard, b *block, e *listEntry) {
	e.stamp |= entryUnsaved
	b.hasUnsaved = true
	*sh.counts.head(b.subject) |= unsavedChain
	s.touchGroup(ofRecent, sh, position(b.subject, s.limits.groups))
}

func (s *Store) touchHabitAt(sh *shard, position int) *habit {
	h := sh.habits.at(position)
	if h.flags&habitUnsaved == 0 {
		h.flags |= habitUnsaved
		s.touchGroup(ofHabits, sh, position/habitsPerGroup)
	}
	return h
}

// touchBusy returns a subject's buckets for a change, or nil if the subject is not busy.
func (s *Store) touchBusy(sh *shard, subject uint64) *busySubject {
	return s.touchBuckets(sh, sh.counts.find(subject))
}

// touchBuckets is like touchBusy, given the subject's first block or nil.
func (s *Store) touchBuckets(sh *shard, b *block) *busySubject {
	buckets := b.buckets()
	if buckets != nil {
		b.hasUnsaved = true
		s.touchGroup(ofBusy, sh, int(b.length)/busyPerGroup)
	}
	return buckets
}

// MarkGroupChanged marks everything in a group as changed.
func (s *Store) MarkGroupChanged(group int) { s.marked.set(uint64(group)) }

// AppendChanges appends one portion with the changes in groups [from, to), and returns the group at
// which the next portion starts. A large group takes several portions. If nothing changed, nothing is appended. It also deletes the expired
// entries of these groups.
func (s *Store) AppendChanges(dst []byte, from, to int, now int64) (portion []byte, next int) {
	return s.appendPortion(&portionWriter{data: dst, now: now, bounds: s.boundsAt(now)}, from, to)
}

// AppendCopy is like AppendChanges, but appends all entries and leaves them unsaved. from is 0 or the previous next, which
// can also be a position within a group. After the last portion, it is GroupCount.
func (s *Store) AppendCopy(dst []byte, from int, now int64) (portion []byte, next int) {
	stride := s.GroupCount() + 1
	w := &portionWriter{data: dst, now: now, bounds: s.boundsAt(now), isCopy: true, cursor: decodeCursor(from / stride)}
	portion, next = s.appendPortion(w, from%stride, s.GroupCount())
	next += w.cursor.encode() * stride
	// A check adds a payment to the table and then to the feed, and holds its shard's lock for both. The
	// table was read without that lock. Taking each lock once ensures that the feed has all that was read.
	// Otherwise the other node could get the table's entry first, and skip the payment as a repetition.
	s.eachShard(func(*shard) {})
	return portion, next
}

// portionWriter holds the state of one portion.
type portionWriter struct {
	data        []byte
	now         int64
	bounds      timeBounds
	isCopy      bool
	isWhole     bool       // the current group is written whole
	start       int        // of the portion in data
	cursor      listCursor // within the current group of lists
	previousSet uint64     // the last set of the table of payments that was written
}

func (w *portionWriter) isFull() bool { return len(w.data)-w.start >= fullPortion }

// portionTypes has the first byte of a portion for each table of a shard.
var portionTypes = [...]byte{ofLost: lostPortion, ofRecent: recentPortion, ofBusy: busyPortion, ofHabits: habitsPortion}

func (s *Store) appendPortion(w *portionWriter, from, to int) (portion []byte, next int) {
	t := tables - 1
	for from < s.firstGroups[t] {
		to = min(to, s.firstGroups[t])
		t--
	}
	start, first, payments := len(w.data), s.firstGroups[t], s.payments
	if t >= ofResized {
		payments = s.resized[t-ofResized].Load()
	}
	switch {
	case payments == nil:
		return w.data, to
	case t >= ofPayments:
		w.data = binary.AppendUvarint(append(w.data, paymentsPortion), payments.sets)
	case t == ofAttempts:
		w.data = append(w.data, paymentsPortion, setsOfAttempts)
	default:
		w.data = append(w.data, portionTypes[t])
	}
	headerEnd := len(w.data)
	for w.start = start; from < to && !w.isFull(); from++ {
		w.isWhole = w.isCopy || s.marked.take(from)
		switch {
		case t >= ofPayments:
			w.writePayments(payments, from-first)
		case t == ofAttempts:
			w.writeAttempts(&s.attempts.segments[from-first])
		case t == ofRecent:
			if !s.writeListGroup(w, from) {
				return w.data, from
			}
		case !w.isCopy && s.changed.take(from), w.isWhole:
			s.writeGroup(w, t, from-first)
		}
	}
	if len(w.data) == headerEnd {
		return w.data[:start], from
	}
	return w.data, from
}

func (s *Store) writeGroup(w *portionWriter, t table, index int) {
	sh, group := &s.shards[index/s.groupsPerShard(t)], index%s.groupsPerShard(t)
	sh.mu.Lock()
	defer sh.mu.Unlock()
	if t == ofLost {
		s.writeLostGroup(w, sh, group)
		return
	}
	if t == ofBusy {
		for i := group * busyPerGroup; i < min((group+1)*busyPerGroup, len(sh.counts.busy)); i++ {
			if r := sh.counts.busy[i]; r != 0 {
				w.writeBusy(&sh.counts, sh.counts.pool.at(r))
			}
		}
		return
	}
	for i := group * habitsPerGroup; i < min((group+1)*habitsPerGroup, sh.habits.length); i += chunkEntries {
		w.writeHabitChunk(&sh.habits, i)
	}
}

// writeHabitChunk writes the habits of the chunk that starts at a position.
func (w *portionWriter) writeHabitChunk(t *habitTable, first int) {
	habits := t.memory.chunk(t.chunks[first/chunkEntries])[:min(chunkEntries, t.length-first)]
	prefetch.Slice(habits)
	for i := range habits {
		if h := &habits[i]; w.isWhole || h.flags&habitUnsaved != 0 || w.bounds.isIdle(h.lastUntil()) {
			w.writeHabit(t, first+i)
		}
	}
}

func (w *portionWriter) writeBusy(t *subjectTable, b *block) {
	switch buckets := b.buckets(); {
	case w.bounds.isExpired(buckets.last):
		t.remove(b)
	case w.isWhole || b.hasUnsaved:
		if w.bounds.isFuture(buckets.last) { // or the next start would not restore it
			buckets.last = w.bounds.latest
		}
		b.hasUnsaved = b.hasUnsaved && w.isCopy
		w.data = buckets.appendTo(w.data, b.subject)
	}
}

func (w *portionWriter) writeHabit(t *habitTable, i int) {
	h := t.at(i)
	switch {
	case h.subject == 0:
	case w.bounds.isIdle(h.lastUntil()):
		t.remove(i)
	case w.isWhole || h.flags&habitUnsaved != 0:
		if w.bounds.isFuture(h.last()) { // or it would never be evicted, and not be restored
			h.moveTo(w.bounds.latest)
		}
		if !w.isCopy {
			h.flags &^= habitUnsaved
		}
		w.data = h.appendTo(w.data)
	}
}

// writePayments writes the changed entries of a segment, or all of the last day.
func (w *portionWriter) writePayments(t *paymentTable, segment int) {
	if segment >= len(t.segments) {
		return
	}
	firstSet := uint64(segment) << t.segmentBits
	g, _ := t.lock(firstSet)
	defer g.mu.Unlock()
	if !g.hasUnsaved && !w.isWhole {
		return
	}
	g.warmUnsaved()
	for line, wanted := range g.unsaved {
		if w.isWhole {
			wanted = math.MaxUint8
		}
		if wanted != 0 {
			set := firstSet + uint64(uint32(line)/g.width)
			if approved := w.writeEntries(set, &g.lines[line], wanted, false); approved != 0 {
				w.writeEntries(set, &g.lines[line], approved, true)
			}
		}
	}
	if !w.isCopy {
		clear(g.unsaved)
		g.hasUnsaved = false
	}
}

// writeEntries writes those of the wanted entries that are approved, or those that are not. It returns the others.
func (w *portionWriter) writeEntries(set uint64, line *entryLine, wanted uint8, areApproved bool) (others uint8) {
	data := flagVarint(binary.AppendUvarint(w.data, set-w.previousSet), areApproved)
	bitmap, tick := len(data), w.now/tickMillis
	data = append(data, 0)
	for ; wanted != 0; wanted &= wanted - 1 {
		i := bits.TrailingZeros8(wanted)
		if entry, isApproved := savedEntry(line[i]); isApproved != areApproved {
			others |= 1 << i
		} else if distance(entry, tick) <= maxEntryAge {
			data[bitmap] |= 1 << i
			data = byteOrder.AppendUint64(data, entry)
		}
	}
	if data[bitmap] != 0 {
		w.data, w.previousSet = data, set
	}
	return others
}

// writeAttempts writes the changed attempts of a segment, or all of the last day.
func (w *portionWriter) writeAttempts(g *attemptSegment) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if !g.hasUnsaved && !w.isWhole {
		return
	}
	isUnsaved := g.unsavedPlaces()
	for place := range int(g.used) {
		if !w.isWhole && !isUnsaved[place] {
			continue
		}
		if a := g.atPlace(place); a.isOfLastDay(w.now) {
			w.data = a.appendTo(w.data, w.now)
		}
	}
	if w.isCopy {
		return
	}
	for set := range g.heads {
		if head := &g.heads[set]; head.unsaved != 0 {
			head.unsaved = 0
		}
	}
	g.hasUnsaved = false
}
