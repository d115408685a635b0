package counters

import (
	"slices"
	"unsafe"

	"github.com/risknet/risknet/internal/sys/prefetch"
)

// The tables are far larger than the processor's cache. Each link of a chain is a cache miss, which takes longer
// than all the arithmetic of a Read. So Warm follows the chains of all subjects in turn, and their misses overlap.

// MaxWarmed is the number of subjects that [Store.Warm] takes.
const MaxWarmed = 16

const lineBytes = 64

// Use is the operation that follows [Store.Warm]. It selects the entries to prefetch.
type Use uint8

// The uses.
const (
	ToApprove Use = iota // needs only the payment in each subject's first block
	ToCount              // also the habits, the buckets of a busy subject, and room for a payment
	ToRead               // also the subjects' further blocks
)

// chainWalk follows the chains of one subject. The entries that it points to are being loaded.
type chainWalk struct {
	subject uint64
	shard   *shard // locked
	habit   *habit // nil at the end of its chain
	block   *block // likewise
	use     Use
}

// Warm loads the entries for some subjects, keys and orders into the processor's cache. It changes no fact.
// It holds several locks of shards, so it must not wait for one, and leaves out a subject whose shard is in use.
func (s *Store) Warm(subjects, keys, orders []uint64, use Use) {
	var lines prefetch.List
	s.addLockLines(&lines, subjects, keys, orders)
	lines.Flush()

	var buffer [MaxWarmed]chainWalk
	walks := buffer[:0]
	for _, subject := range subjects {
		if sh := s.shardOf(subject); sh.mu.TryLock() {
			walks = append(walks, chainWalk{subject: subject, shard: sh, use: use})
			prefetch.Add(&lines, sh.counts.head(subject))
			if use != ToApprove {
				prefetch.Add(&lines, sh.habits.head(subject))
				sh.habits.addChunkLines(&lines)
			}
		}
	}
	for _, key := range keys {
		s.payments.addLines(&lines, key)
	}
	for _, order := range orders {
		s.attempts.addLines(&lines, order)
	}
	lines.Flush()

	for i := range walks {
		walks[i].start(&lines)
	}
	for lines.Flush() {
		for i := range walks {
			walks[i].step(&lines)
		}
	}
	for i := range walks {
		walks[i].shard.mu.Unlock()
	}
}

// addLockLines adds the shards, segments and turns, whose addresses are known without a lock.
func (s *Store) addLockLines(lines *prefetch.List, subjects, keys, orders []uint64) {
	for _, subject := range subjects {
		sh := s.shardOf(subject)
		lines.AddRange(unsafe.Pointer(sh), int(unsafe.Offsetof(sh.counts))+2*lineBytes)
		prefetch.Add(lines, &sh.counts.busyCount)
	}
	for _, key := range keys {
		prefetch.Add(lines, s.payments.segmentOf(s.payments.setOf(key)))
	}
	for _, order := range orders {
		prefetch.Add(lines, s.attempts.segmentOf(order))
		prefetch.Add(lines, &s.turns[turnLockOf(order)])
	}
}

func (w *chainWalk) start(lines *prefetch.List) {
	if t := &w.shard.habits; w.use != ToApprove {
		w.habit = t.addLines(lines, *t.head(w.subject))
		if w.habit == nil && t.length < t.capacity() {
			t.addLines(lines, uint32(t.length+1)) // Add will put the new habit there
		}
	}
	w.followBlock(lines, *w.shard.counts.head(w.subject))
}

func (w *chainWalk) followBlock(lines *prefetch.List, r blockRef) {
	t := &w.shard.counts
	if w.use == ToApprove && !r.isNil() && r.class() == busyClass {
		w.block = t.pool.at(r)
		prefetch.Add(lines, w.block)
		return
	}
	w.block = t.addLines(lines, r)
	if w.block == nil { // Add may take a new block
		t.addLines(lines, t.free[smallestClass].first)
	}
}

// step follows one link of each chain.
func (w *chainWalk) step(lines *prefetch.List) {
	if w.habit != nil {
		w.habit = w.shard.habits.addLines(lines, w.habit.next)
	}
	b, t := w.block, &w.shard.counts
	switch {
	case b == nil:
	case b.subject != w.subject:
		w.followBlock(lines, b.next)
	case w.use == ToApprove:
		w.block = nil
	default:
		if b.class < largestClass && b.length == capacities[b.class] {
			t.addLines(lines, t.free[b.class+1].first) // Add will move it there
		}
		w.block = nil
		if w.use == ToRead {
			w.block = t.addLines(lines, b.next)
		}
	}
}

// warmEvents is like Warm, for up to MaxWarmed events.
func (s *Store) warmEvents(events []byte) {
	subjects, keys, orders := make([]uint64, 0, MaxWarmed), make([]uint64, 0, MaxWarmed), make([]uint64, 0, MaxWarmed)
	for encoded := range slices.Chunk(events, eventBytes) {
		if kind := event(encoded[0]); kind == eventCount {
			subjects = append(subjects, byteOrder.Uint64(encoded[eventSubject:]))
			keys = append(keys, byteOrder.Uint64(encoded[eventKey:]))
		} else if kind == eventCheck {
			orders = append(orders, byteOrder.Uint64(encoded[eventOrder:]))
		}
	}
	s.Warm(subjects, keys, orders, ToCount)
}

// warmChains loads the first two blocks of some chains.
func (t *subjectTable) warmChains(heads []blockRef, indexes []uint16) {
	var lines prefetch.List
	for _, i := range indexes {
		t.addLines(&lines, heads[i])
	}
	lines.Flush()
	for _, i := range indexes {
		if !heads[i].isNil() {
			t.addLines(&lines, t.pool.at(heads[i]).next)
		}
	}
	lines.Flush()
}

func (t *subjectTable) prefetchHead(subject uint64) { prefetch.Line(t.head(subject)) }

// maxPrefetchedBytes of a block are enough for the processor to go on by itself.
const maxPrefetchedBytes = 20 * lineBytes

// addLines adds a block. It returns nil at the end of a chain.
func (t *subjectTable) addLines(lines *prefetch.List, r blockRef) *block {
	if r.isNil() {
		return nil
	}
	b := t.pool.at(r)
	lines.AddRange(unsafe.Pointer(b), min(maxPrefetchedBytes, r.class().bytes()))
	if r.class() == busyClass {
		(*busySubject)(b.body()).addLines(lines)
	}
	return b
}

// addChunkLines adds the numbers of the chunks, unless they take many cache lines.
func (t *habitTable) addChunkLines(lines *prefetch.List) {
	if bytes := len(t.chunks) * 4; 0 < bytes && bytes <= 4*lineBytes {
		lines.AddRange(unsafe.Pointer(&t.chunks[0]), bytes)
	}
}

// addLines adds the habit to which a link leads. It returns nil at the end of a chain.
func (t *habitTable) addLines(lines *prefetch.List, link uint32) *habit {
	if link == 0 {
		return nil
	}
	h := t.at(int(link - 1))
	lines.AddRange(unsafe.Pointer(h), int(unsafe.Sizeof(*h)))
	return h
}

// addLines adds the buckets of the first currency, and the start of the counterparties.
func (b *busySubject) addLines(lines *prefetch.List) {
	start := unsafe.Pointer(b) // &b.parties would wait for the memory, in its test for nil
	lines.AddRange(start, int(unsafe.Offsetof(b.currencies)+unsafe.Sizeof(b.currencies[0])))
	paidDay := unsafe.Offsetof(b.paidDay)
	lines.AddRange(unsafe.Add(start, paidDay), int(unsafe.Offsetof(b.parties)+unsafe.Offsetof(b.parties.cells)-paidDay))
}
