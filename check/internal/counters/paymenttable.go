package counters

import (
	"math/bits"
	"sync"
	"sync/atomic"
	"unsafe"

	"github.com/risknet/risknet/internal/sys/hugepages"
	"github.com/risknet/risknet/internal/sys/prefetch"
)

// paymentTable remembers which payments were already counted for which subjects, so that a payment
// that is checked several times is counted only once.
//
// The high bits of a key select a set, and an entry stores only the low bits. So the number of sets is fixed, and
// is part of the saved format. The table grows by giving each set more cache lines, of which the stored bits select
// two. With two choices, almost nothing is evicted until the table is three quarters full.
type paymentTable struct {
	sets        uint64
	maxWidth    uint64 // the most lines that a set can get
	segmentBits int    // a segment has 1<<segmentBits sets
	segments    []paymentSegment
	memory      hugepages.Slab[entryLine]

	lostUntil atomic.Int64 // when the newest payment was counted that was evicted within its day
	newest    atomic.Int64 // when the newest restored payment was counted
}

// entryLine is a cache line of entries. It fills from the front.
type entryLine [entriesPerLine]uint64

// used returns the number of entries, by a binary search without branches.
func (l *entryLine) used() uint64 {
	n := 4 * byteOf(l[3] != 0)
	n += 2 * byteOf(l[n+1] != 0)
	n += byteOf(l[n] != 0)
	return uint64(n + byteOf(l[7] != 0))
}

// paymentSegment is a range of sets that is locked, grown and saved together.
type paymentSegment struct {
	mu         sync.Mutex
	lines      []entryLine
	unsaved    []uint8 // for each line, a bit for each entry
	width      uint32  // lines per set
	hasUnsaved bool
}

func linesWithFlags(lines int) int { return lines + divideUp(lines, lineBytes) }

// useMemory puts g.unsaved after the lines, because another page would cost another address translation.
func (g *paymentSegment) useMemory(memory []entryLine, lines int) {
	g.lines, g.unsaved = memory[:lines], unsafe.Slice((*uint8)(unsafe.Pointer(&memory[lines])), lines)
}

// maxSegmentLines fit into half a portion.
const maxSegmentLines = 512

// newPaymentTable returns a table that can grow to about the given number of entries.
func newPaymentTable(sets, entries uint64) *paymentTable {
	t := &paymentTable{sets: sets, maxWidth: min(maxSegmentLines, max(1, (entries/entriesPerLine+sets/2)/sets))}
	t.segmentBits = bits.Len64(maxSegmentLines/t.maxWidth) - 1
	t.segments = make([]paymentSegment, divideUp(int(sets), 1<<t.segmentBits))
	each := linesWithFlags(min(int(sets), 1<<t.segmentBits))
	memory := hugepages.Make[entryLine](len(t.segments) * each)
	for i := range t.segments {
		t.segments[i].width = 1
		t.segments[i].useMemory(memory[i*each:][:each], min(1<<t.segmentBits, int(sets)-i<<t.segmentBits))
	}
	return t
}

func (t *paymentTable) capacity() uint64 { return t.sets * t.maxWidth * entriesPerLine }

func (t *paymentTable) setOf(key uint64) uint64 {
	i, _ := bits.Mul64(key, t.sets)
	return i
}

func (t *paymentTable) segmentOf(set uint64) *paymentSegment { return &t.segments[set>>t.segmentBits] }

// lock locks the segment of a set, and returns the set's index in it.
func (t *paymentTable) lock(set uint64) (*paymentSegment, uint64) {
	g := t.segmentOf(set)
	g.mu.Lock()
	return g, set & (1<<t.segmentBits - 1)
}

// linesFor returns the two lines of a set that can hold a key. It uses only the stored bits that hold no time.
func (g *paymentSegment) linesFor(set, key uint64) (first, second uint64) {
	width, hash := uint64(g.width), mixBits(key&^timeMask<<hashShift)
	first = hash >> 32 * width >> 32
	second = first + 1 + uint64(uint32(hash))*(width-1)>>32
	second -= width * uint64(byteOf(second >= width)) // a branch would be unpredictable
	return set*width + first, set*width + second
}

func (t *paymentTable) addLines(list *prefetch.List, key uint64) {
	g, set := t.lock(t.setOf(key))
	first, second := g.linesFor(set, key)
	prefetch.Add(list, &g.lines[first])
	prefetch.Add(list, &g.lines[second])
	prefetch.Add(list, &g.unsaved[first])
	g.mu.Unlock()
}

// warmUnsaved loads the lines with unsaved entries into the processor's cache.
func (g *paymentSegment) warmUnsaved() {
	var list prefetch.List
	for line, unsaved := range g.unsaved {
		if unsaved != 0 {
			prefetch.Add(&list, &g.lines[line])
		}
	}
	list.Flush()
}

// distance returns how many ticks an entry is away from a time. A free entry is the farthest.
func distance(entry uint64, tick int64) int64 {
	age := ticksSince(entry, tick)
	age = max(age, -age)
	if entry == 0 {
		age = 1 << tickBits
	}
	return age
}

func (t *paymentTable) find(p *Payment) countedPayment {
	g, set := t.lock(t.setOf(p.Key))
	first, second := g.linesFor(set, p.Key)
	entry := g.lines[first].find(p)
	if entry == 0 {
		entry = g.lines[second].find(p)
	}
	g.mu.Unlock()
	if entry == 0 {
		return countedPayment{}
	}
	return countedPayment{t, entry, true}
}

// find returns the entry of a payment, or zero.
func (l *entryLine) find(p *Payment) uint64 {
	wanted := p.Key << hashShift
	for _, entry := range l {
		if (entry^wanted)>>hashShift == 0 && distance(entry, p.Now/tickMillis) <= maxEntryAge {
			return entry
		}
	}
	return 0
}

// slot is the place of an entry in its segment.
type slot struct{ line, index uint64 }

func (g *paymentSegment) put(at slot, entry uint64, isUnsaved bool) {
	g.lines[at.line][at.index] = entry
	g.unsaved[at.line] |= byteOf(isUnsaved) << at.index
	g.hasUnsaved = g.hasUnsaved || isUnsaved
}

// victim returns the slot for a new entry, and the age of the entry there. That is a free slot in the emptier
// of its lines, or else the oldest entry.
func (g *paymentSegment) victim(set, entry uint64, tick int64) (oldest slot, age int64) {
	first, second := g.linesFor(set, entry>>hashShift)
	lines := [2]uint64{first, second}
	a, b := &g.lines[first], &g.lines[second]
	if a[entriesPerLine-1] == 0 || b[entriesPerLine-1] == 0 {
		usedA, usedB := a.used(), b.used()
		return slot{lines[byteOf(usedB < usedA)], min(usedA, usedB)}, distance(0, tick)
	}
	// Each age carries its position in the low bits, because branches would be unpredictable. Among equal ages,
	// the entry decides, or a burst would keep replacing one slot.
	const positionBits = 4
	shuffle, best := int64(entry>>hashShift)%(1<<positionBits), int64(0)
	for i := range int64(entriesPerLine) {
		best = max(best, distance(a[i], tick)<<positionBits|(i^shuffle), distance(b[i], tick)<<positionBits|((entriesPerLine+i)^shuffle))
	}
	position := uint64(best^shuffle) % (1 << positionBits)
	return slot{lines[position/entriesPerLine], position % entriesPerLine}, best >> positionBits
}

// makeRoom is like victim, but grows the segment rather than evict a payment of the last day.
func (t *paymentTable) makeRoom(g *paymentSegment, set, entry uint64, tick int64) (slot, int64) {
	at, age := g.victim(set, entry, tick)
	for age <= maxEntryAge && uint64(g.width) < t.maxWidth {
		t.grow(g, tick)
		at, age = g.victim(set, entry, tick)
	}
	t.noteEviction(max(age, distance(entry, tick)), tick)
	return at, age
}

func (t *paymentTable) noteEviction(age, tick int64) {
	if age <= maxEntryAge {
		raise(&t.lostUntil, (tick-age)*tickMillis)
	}
}

// raise sets *n to at least value.
func raise(n *atomic.Int64, value int64) {
	for old := n.Load(); old < value && !n.CompareAndSwap(old, value); {
		old = n.Load()
	}
}

// grownSize doubles a size, but avoids a small last step to its limit.
func grownSize(size, limit int) int {
	if 3*size > limit {
		return limit
	}
	return 2 * size
}

func (t *paymentTable) grow(g *paymentSegment, tick int64) {
	old, unsaved, width := g.lines, g.unsaved, int(g.width)
	g.width = uint32(grownSize(width, int(t.maxWidth)))
	lines := len(old) / width * int(g.width)
	g.useMemory(t.memory.Make(linesWithFlags(lines)), lines)
	prefetch.Slice(old)
	prefetch.Slice(g.lines)
	for line := range old {
		set := uint64(line / width)
		for i, entry := range &old[line] {
			if distance(entry, tick) <= maxEntryAge {
				at, age := g.victim(set, entry, tick)
				t.noteEviction(age, tick)
				g.put(at, entry, unsaved[line]>>i&1 == 1)
			}
		}
	}
}

func (t *paymentTable) add(set, entry uint64, tick int64) {
	g, set := t.lock(set)
	at, _ := t.makeRoom(g, set, entry, tick)
	g.put(at, entry, true)
	g.mu.Unlock()
}

// replace does nothing if the old entry has been evicted.
func (t *paymentTable) replace(key, old, next uint64) {
	g, set := t.lock(t.setOf(key))
	defer g.mu.Unlock()
	first, second := g.linesFor(set, key)
	for _, line := range &[...]uint64{first, second} {
		for i, entry := range &g.lines[line] {
			if entry == old {
				g.put(slot{line, uint64(i)}, next, true)
			}
		}
	}
}

// restore adds an entry, unless the table already has it or is full of newer entries. A known entry takes over an approval,
// and the given marks.
func (t *paymentTable) restore(set, entry uint64, tick int64, isUnsaved bool, taken marks) bool {
	g, set := t.lock(set)
	defer g.mu.Unlock()
	first, second := g.linesFor(set, entry>>hashShift)
	for _, line := range &[...]uint64{first, second} {
		for i, known := range &g.lines[line] {
			if known>>hashShift == entry>>hashShift && distance(known, tick) <= maxEntryAge {
				if marks(entry).isApproved() && !marks(known).isApproved() {
					const final = uint64(markApproved | markSecondAmount)
					g.put(slot{line, uint64(i)}, known&^final|entry&final, true)
				} else if marks(entry).has(taken) && !marks(known).has(markDenied|markDeclined) {
					g.put(slot{line, uint64(i)}, known|uint64(taken), true)
				}
				return false // already restored from a newer portion, or counted since startup
			}
		}
	}
	at, age := t.makeRoom(g, set, entry, tick)
	if age <= distance(entry, tick) {
		return false
	}
	g.put(at, entry, isUnsaved)
	raise(&t.newest, (tick-ticksSince(entry, tick))*tickMillis)
	return true
}
