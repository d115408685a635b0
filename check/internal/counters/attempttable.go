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

	headMemory    hugepages.Slab[attemptHead]
	attemptMemory hugepages.Slab[attempt]
}

// attemptSegment is a range of sets that is locked, grown and saved together.
type attemptSegment struct {
	mu         sync.Mutex
	heads      []attemptHead
	attempts   []attempt // attemptsPerSet for each head
	hasUnsaved bool
	hasEvicted bool // the last new attempt replaced one of the last day
}

// attemptHead is the cache line that a check of a new order reads.
type attemptHead struct {
	seconds   [attemptsPerSet]uint32 // as in the attempts; 0 for a free entry
	tags      [attemptsPerSet]uint16 // the low bits of their orders
	unsaved   uint8                  // a bit for each attempt
	displaced uint8                  // a bit for each attempt that has overflowed from an earlier set
	reach     uint8                  // how many following sets may hold attempts of this one
	_         [13]byte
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
	heads, attempts := hugepages.Make[attemptHead](segments*sets), hugepages.Make[attempt](segments*sets*attemptsPerSet)
	for i := range t.segments {
		t.segments[i] = attemptSegment{heads: heads[i*sets:][:sets], attempts: attempts[i*sets*attemptsPerSet:][:sets*attemptsPerSet]}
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

func (t *attemptTable) prefetch(order uint64) {
	r := t.lock(order)
	prefetch.Line(&r.heads[r.home])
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

func (t *attemptTable) grow(g *attemptSegment, now int64) {
	heads, attempts := g.heads, g.attempts
	g.heads = t.headMemory.Make(grownSize(len(heads), t.maxSets))
	g.attempts = t.attemptMemory.Make(len(g.heads) * attemptsPerSet)
	for i := range attempts {
		if a := &attempts[i]; a.order != 0 && a.isOfLastDay(now) {
			r := t.runIn(g, a.order)
			index, _ := r.victim(now)
			r.put(index, a)
			isSaved := heads[i/attemptsPerSet].unsaved>>(i%attemptsPerSet)&1 == 0
			g.heads[index/attemptsPerSet].unsaved &^= byteOf(isSaved) << (index % attemptsPerSet)
		}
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
	first.set(attemptIn, c.IsIn)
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
		if index := r.makeRoom(saved.order, now); r.attempts[index].second <= saved.second {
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
	next.flags |= (known.flags | saved.flags) & (attemptIn | attemptApproved | attemptSettled)
	for _, id := range saved.parties {
		next.parties.put(id)
	}
	r.replace(known, &next)
}
