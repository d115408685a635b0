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

// chainWalk follows the chains of one subject. The entries that it points to are being loaded.
type chainWalk struct {
	shard *shard // locked; nil when the walk is over
	habit *habit // nil at the end of its chain
	block *block // likewise
}

// Warm loads the entries for some subjects, keys and orders into the processor's cache. It changes no fact.
// It holds several locks of shards, so it must not wait for one, and leaves out a subject whose shard is in use.
func (s *Store) Warm(subjects, keys, orders []uint64) {
	var buffer [MaxWarmed]chainWalk
	walks := buffer[:len(subjects)]
	for _, subject := range subjects {
		sh := s.shardOf(subject)
		prefetch.Range(unsafe.Pointer(sh), int(unsafe.Offsetof(sh.counts))+2*lineBytes)
	}
	for _, key := range keys {
		prefetch.Line(s.payments.segmentOf(s.payments.setOf(key)))
	}
	for _, order := range orders {
		prefetch.Line(s.attempts.segmentOf(order))
	}
	for i, subject := range subjects {
		if sh := s.shardOf(subject); sh.mu.TryLock() {
			walks[i].shard = sh
			prefetch.Line(sh.habits.head(subject))
			sh.counts.prefetchHead(subject)
			sh.habits.prefetchChunks()
		}
	}
	for _, key := range keys {
		s.payments.prefetch(key)
	}
	for _, order := range orders {
		s.attempts.prefetch(order)
	}
	for i := range walks {
		if w, subject := &walks[i], subjects[i]; w.shard != nil {
			w.habit, w.block = w.shard.habits.prefetch(*w.shard.habits.head(subject)), w.shard.counts.prefetch(*w.shard.counts.head(subject))
		}
	}
	for goesOn := true; goesOn; {
		goesOn = false
		for i := range walks {
			if walks[i].shard != nil {
				walks[i].step(subjects[i])
				goesOn = true
			}
		}
	}
}

// step follows one link of each chain.
func (w *chainWalk) step(subject uint64) {
	if w.habit != nil {
		w.habit = w.shard.habits.prefetch(w.habit.next)
	}
	if b, t := w.block, &w.shard.counts; b != nil {
		if b.subject == subject && b.class < largestClass && b.length == capacities[b.class] {
			t.prefetch(t.free[b.class+1].first) // Add will move it there
		}
		w.block = t.prefetch(b.next)
	}
	if w.habit == nil && w.block == nil {
		w.shard.mu.Unlock()
		w.shard = nil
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
	s.Warm(subjects, keys, orders)
}

func (t *subjectTable) prefetchHead(subject uint64) { prefetch.Line(t.head(subject)) }

// maxPrefetchedBytes of a block are enough for the processor to go on by itself.
const maxPrefetchedBytes = 20 * lineBytes

// prefetch loads a block. It returns nil at the end of a chain.
func (t *subjectTable) prefetch(r blockRef) *block {
	if r.isNil() {
		return nil
	}
	b := t.pool.at(r)
	prefetch.Range(unsafe.Pointer(b), min(maxPrefetchedBytes, r.class().bytes()))
	if r.class() == busyClass {
		(*busySubject)(b.body()).prefetch()
	}
	return b
}

// prefetchChunks loads the numbers of the chunks, unless they take many cache lines.
func (t *habitTable) prefetchChunks() {
	if bytes := len(t.chunks) * 4; 0 < bytes && bytes <= 4*lineBytes {
		prefetch.Range(unsafe.Pointer(&t.chunks[0]), bytes)
	}
}

// prefetch loads the habit to which a link leads. It returns nil at the end of a chain.
func (t *habitTable) prefetch(link uint32) *habit {
	if link == 0 {
		return nil
	}
	h := t.at(int(link - 1))
	prefetch.Line(&h.subject)
	prefetch.Line(&h.flags)
	return h
}

// prefetch loads the buckets of the first currency, and the start of the counterparties.
func (b *busySubject) prefetch() {
	for i := 0; i < allBuckets; i += 16 {
		prefetch.Line(&b.numbers[i])
		prefetch.Line(&b.counts[i])
	}
	for i := 0; i < allBuckets; i += 8 {
		prefetch.Line(&b.currencies[0].amounts[i])
	}
	for i := 0; i < len(b.parties.newest); i += 5 {
		prefetch.Line(&b.parties.newest[i])
	}
	prefetch.Line(&b.parties.tallies[0])
	prefetch.Line(&b.parties.latestStamp)
}
