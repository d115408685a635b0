package counters

import (
	"math/bits"
	"sync"

	"github.com/risknet/risknet/internal/sys/hugepages"
	"github.com/risknet/risknet/internal/sys/prefetch"
)

// attemptTable holds the newest attempts. An order belongs to one set. Once the table cannot grow, a new attempt
// replaces the oldest. After that, the table of payments still recognises a check with the same id, payee and amount.
type attemptTable struct {
	segments []attemptSegment
	maxSets  int // of a segment

	headMemory  hugepages.Slab[attemptHead]
	chunkMemory hugepages.Slab[attemptChunk]
}

// attemptSegment is a range of sets that is locked, grown and saved together.
type attemptSegment struct {
	mu         sync.Mutex
	heads      []attemptHead
	chunks     []*attemptChunk // see attemptplaces.go
	used       uint16          // places in the chunks
	hasUnsaved bool
	hasEvicted bool // the last new attempt replaced one of the last day
}

// attemptHead is the cache line that a check of a new order reads.
type attemptHead struct {
	seconds   [attemptsPerSet]uint32 // as in the attempts; 0 for a free entry
	tags      [attemptsPerSet]uint16 // the low bits of their orders
	places    slotPlaces
	unsaved   uint8 // a bit for each attempt
	displaced uint8 // a bit for each attempt that has overflowed from an earlier set
	reach     uint8 // how many following sets may hold attempts of this one
}

const (
	attemptsPerSet = 8
	// maxSegmentSets fit into half a portion.
	maxSegmentSets = 96
	// paymentsPerAttempt entries in the table of payments come with one attempt.
	paymentsPerAttempt = 8
	// BytesPerPayment is the memory for an entry in the table of payments, with its share of an attempt.
	BytesPerPayment = 8 + (64+64/attemptsPerSet)/paymentsPerAttempt
)

// newAttemptTable takes the first and the largest size of the table of payments.
func newAttemptTable(payments, maxPayments int) *attemptTable {
	const paymentsPerSet = paymentsPerAttempt * attemptsPerSet
	segments := divideUp(maxPayments, paymentsPerSet*maxSegmentSets)
	t := &attemptTable{segments: make([]attemptSegment, segments), maxSets: divideUp(maxPayments, paymentsPerSet*segments)}
	sets := divideUp(payments, paymentsPerSet*segments)
	chunks, maxChunks := divideUp(sets*attemptsPerSet, attemptsPerChunk), divideUp(t.maxSets*attemptsPerSet, attemptsPerChunk)
	heads, memory := hugepages.Make[attemptHead](segments*sets), hugepages.Make[attemptChunk](segments*chunks)
	pointers := make([]*attemptChunk, segments*maxChunks)
	for i := range t.segments {
		g := &t.segments[i]
		g.heads = heads[i*sets:][:sets]
		g.chunks = pointers[i*maxChunks:][:0:maxChunks]
		for j := range chunks {
			g.chunks = append(g.chunks, &memory[i*chunks+j])
		}
	}
	return t
}

func (t *attemptTable) segmentOf(order uint64) *attemptSegment {
	index, _ := bits.Mul64(order, uint64(len(t.segments)))
	return &t.segments[index]
}

func (t *attemptTable) lock(order uint64) attemptRun {
	g := t.segmentOf(order)
	g.mu.Lock()
	return t.runIn(g, order)
}

func (t *attemptTable) runIn(g *attemptSegment, order uint64) attemptRun {
	home, _ := bits.Mul64(order*uint64(len(t.segments)), uint64(len(g.heads)))
	return attemptRun{g, t, int(home)}
}

func (t *attemptTable) addLines(lines *prefetch.List, order uint64) {
	r := t.lock(order)
	prefetch.Add(lines, &r.heads[r.home])
	prefetch.Add(lines, &r.chunks[len(r.chunks)-1])
	r.unlock()
}

// makeRoom is like victim, but grows the segment rather than evict an attempt of the last day.
func (r *attemptRun) makeRoom(order uint64, now int64) int {
	index, isFree := r.victim(now)
	for !isFree && len(r.heads) < r.table.maxSets {
		r.table.grow(r.attemptSegment, now)
		*r = r.table.runIn(r.attemptSegment, order)
		index, isFree = r.victim(now)
	}
	r.hasEvicted = !isFree
	return index
}

// grow links the attempts of the last day into more heads. They move down into the places of expired attempts.
func (t *attemptTable) grow(g *attemptSegment, now int64) {
	used, isUnsaved := int(g.used), g.unsavedPlaces()
	g.heads = t.headMemory.Make(grownSize(len(g.heads), t.maxSets))
	g.used = 0
	prefetch.Slice(g.heads)
	for place := range used {
		if a := g.atPlace(place); a.isOfLastDay(now) {
			r := t.runIn(g, a.order)
			index, _ := r.victim(now)
			r.put(index, a)
			g.heads[index/attemptsPerSet].unsaved &^= byteOf(!isUnsaved[place]) << (index % attemptsPerSet)
		}
	}
	for place := int(g.used); place < used; place++ {
		*g.atPlace(place) = attempt{}
	}
}

// addCheck notes a check in the attempt with its hash, or in a new one.
func (r *attemptRun) addCheck(c *Check, isRefused bool) (a *attempt, isNews bool) {
	if a = r.find(c.Order, c.Hash, c.Now); a != nil {
		next := *a
		next.addCheck(c, isRefused)
		return a, r.replace(a, &next)
	}
	first := attempt{order: c.Order, hash: c.Hash, amounts: [2]int64{c.Amount, c.Amount}, parties: c.Parties}
	first.setTime(c.Now)
	first.set(c.phaseFlag(), true)
	first.set(attemptRefused, isRefused)
	first.set(attemptSettled, !c.IsLater)
	return r.put(r.makeRoom(c.Order, c.Now), &first), true
}

// end notes that an attempt was approved or has failed, and reports whether that is new. An approval is final.
func (r *attemptRun) end(a *attempt, isApproved bool) bool {
	isApproved = isApproved || a.has(attemptApproved)
	next := *a
	next.set(attemptApproved, isApproved)
	next.set(attemptRefused, !isApproved)
	next.set(attemptSettled, true)
	return r.replace(a, &next)
}

// restore adds a saved attempt, unless the set is full of newer ones. Of a known one, it takes what cannot be
// taken back.
func (r *attemptRun) restore(saved *attempt, now int64, isCopy bool) {
	known := r.find(saved.order, saved.hash, now)
	if known == nil {
		if index := r.makeRoom(saved.order, now); r.heads[index/attemptsPerSet].seconds[index%attemptsPerSet] <= saved.second {
			r.put(index, saved)
		}
		return
	}
	if !isCopy { // the known version is newer
		return
	}
	next := *known
	if known.amounts[0] == known.amounts[1] && known.amounts[0] == saved.amounts[0] && saved.amounts[0] != saved.amounts[1] {
		next.amounts, next.flags = saved.amounts, saved.flags
	}
	next.flags |= (known.flags | saved.flags) & (attemptPre | attemptIn | attemptApproved | attemptSettled)
	for _, id := range saved.parties {
		next.parties.put(id)
	}
	r.replace(known, &next)
}
