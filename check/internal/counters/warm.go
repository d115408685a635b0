package counters

import (
	"github.com/risknet/risknet/internal/sys/prefetch"
)

// The tables are far larger than the processor's cache. Each link of a chain is a cache miss, which takes longer
// than all the arithmetic of a Read. So Warm follows the chains of all subjects in turn, and their misses overlap.
// It also leaves shortcuts in a chain, with which the next walk loads several links at once.

// MaxWarmed is the number of subjects that [Store.Warm] takes.
const MaxWarmed = 8

// chainWalk follows the chains of one subject. The entries that it points to are being loaded.
type chainWalk struct {
	shard *shard // locked; nil when the walk is over
	habit *habit // nil at the end of its chain
	link  ringLink

	steps  int
	passed [shortcutLinks]ringLink // the last entries
}

// ringLink is an entry of a ring, or nil, with its age.
type ringLink struct {
	*recentPayment
	age uint64
}

// shortcutLinks is the number of links that a shortcut spans.
const shortcutLinks = 4

// Warm loads the entries that Read needs for the subjects of p into the processor's cache. It changes no fact.
// It holds several locks, so it must not wait for one, and leaves out a subject whose shard is in use.
func (s *Store) Warm(p *Payment, subjects []uint64) {
	var buffer [MaxWarmed]chainWalk
	walks := buffer[:len(subjects)]
	for _, subject := range subjects {
		sh := s.shardOf(subject)
		prefetch.Line(&sh.mu)
		prefetch.Line(&sh.recent.limit)
		prefetch.Line(&sh.busy.entries)
		prefetch.Line(&sh.habits.length)
	}
	for i, subject := range subjects {
		if sh := s.shardOf(subject); sh.mu.TryLock() {
			walks[i].shard = sh
			sh.prefetchHeads(subject)
		}
	}
	readsCounts := p.readsCounts()
	for i := range walks {
		walks[i].start(subjects[i], readsCounts)
	}
	from := p.At - longestWindow(p.Windows)
	for goesOn := true; goesOn; {
		goesOn = false
		for i := range walks {
			if walks[i].shard != nil {
				walks[i].step(from)
				goesOn = true
			}
		}
	}
}

func (sh *shard) prefetchHeads(subject uint64) {
	prefetch.Line(sh.habits.head(subject))
	prefetch.Line(sh.recent.head(subject))
	for i := 0; i < len(sh.busy.subjects); i += 8 {
		prefetch.Line(&sh.busy.subjects[i])
	}
	sh.habits.prefetchChunks()
	sh.recent.prefetchChunks()
}

// prefetchChunks loads the numbers of the chunks.
func (t *chainedTable[Entry]) prefetchChunks() {
	for i := 0; i < len(t.chunks); i += 16 {
		prefetch.Line(&t.chunks[i])
	}
}

// prefetchNext loads the entries that Add will write.
func (sh *shard) prefetchNext() {
	if r := &sh.recent; r.isFull() {
		prefetch.Line(&r.at(r.next).flags)
	} else if r.length < r.capacity() {
		prefetch.Line(&r.at(r.length).flags)
	}
	if t := &sh.habits; t.length < t.capacity() {
		prefetch.Line(&t.at(t.length).flags)
	}
}

func (w *chainWalk) start(subject uint64, readsCounts bool) {
	sh := w.shard
	if sh == nil {
		return
	}
	sh.prefetchNext()
	w.habit = sh.habits.prefetch(*sh.habits.head(subject))
	if b := sh.busy.find(subject); b != nil {
		b.prefetch()
	} else if readsCounts {
		w.link = sh.recent.prefetch(uint64(sh.recent.added - *sh.recent.head(subject)))
	}
	w.unlockIfOver()
}

// step follows one link of each chain. Payments before from are not needed.
func (w *chainWalk) step(from int64) {
	if w.habit != nil {
		w.habit = w.shard.habits.prefetch(w.habit.next)
	}
	if e := w.link; e.recentPayment != nil {
		w.link = ringLink{}
		if e.back != 0 && e.at >= from {
			w.link = w.shard.recent.prefetch(e.age + uint64(e.back))
		}
		if e.shortcut != 0 {
			w.shard.recent.prefetch(e.age + uint64(e.shortcut))
		}
		w.leaveShortcut(e)
	}
	w.unlockIfOver()
}

// leaveShortcut points an earlier entry of the walk to the current one.
func (w *chainWalk) leaveShortcut(current ringLink) {
	earlier := &w.passed[uint(w.steps)%shortcutLinks]
	if earlier.recentPayment != nil && earlier.shortcut == 0 {
		earlier.shortcut = uint16(current.age - earlier.age)
	}
	*earlier = current
	w.steps++
}

func (w *chainWalk) unlockIfOver() {
	if w.habit == nil && w.link.recentPayment == nil {
		w.shard.mu.Unlock()
		w.shard = nil
	}
}

// prefetch loads the entry of an age, if the ring has one. An entry can span two cache lines.
func (r *recentRing) prefetch(age uint64) ringLink {
	if age >= uint64(r.length) {
		return ringLink{}
	}
	e := r.at(r.positionAt(age))
	prefetch.Line(&e.subject)
	prefetch.Line(&e.flags)
	return ringLink{e, age}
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
