package counters

import (
	"github.com/risknet/risknet/internal/prefetch"
)

// The tables are far larger than the processor's cache. Each link of a chain is a cache miss, which takes longer
// than all the arithmetic of a Read. So Warm follows the chains of all subjects in turn, and their misses overlap.
// It also leaves shortcuts in a chain, with which the next walk loads several links at once.

// MaxWarmed is the number of subjects that [Store.Warm] takes.
const MaxWarmed = 8

// chainWalk follows the chains of one subject. The entries that it points to are being loaded.
type chainWalk struct {
	shard *shard // locked; nil when the walk is over
	habit uint32 // a link of the habit table
	age   uint64 // of an entry of the ring

	steps  int
	passed [shortcutLinks]uint64 // ages of the last entries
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
		prefetch.Line(&sh.recent.added)
		prefetch.Line(&sh.busy.entries)
		prefetch.Line(&sh.habits.heads)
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
	if r := &sh.recent; len(r.entries) < cap(r.entries) { // Add writes here
		prefetch.Line(&r.entries[:cap(r.entries)][len(r.entries)].flags)
	} else {
		prefetch.Line(&r.entries[r.next].flags)
	}
}

// endOfChain is older than all entries of a ring.
const endOfChain = maxRecent + 1

func (w *chainWalk) start(subject uint64, readsCounts bool) {
	sh := w.shard
	if sh == nil {
		return
	}
	w.habit, w.age = *sh.habits.head(subject), endOfChain
	if b := sh.busy.find(subject); b != nil {
		b.prefetch()
	} else if readsCounts {
		w.age = uint64(sh.recent.added - *sh.recent.head(subject))
	}
	w.prefetchOrEnd()
}

// step follows one link of each chain. Payments before from are not needed.
func (w *chainWalk) step(from int64) {
	if w.habit != 0 {
		w.habit = w.shard.habits.entries[w.habit-1].next
	}
	if r := &w.shard.recent; w.age < uint64(len(r.entries)) {
		e := &r.entries[r.positionAt(w.age)]
		r.prefetch(w.age + uint64(e.shortcut))
		w.leaveShortcut()
		w.age += uint64(e.back)
		if e.back == 0 || e.at < from {
			w.age = endOfChain
		}
	}
	w.prefetchOrEnd()
}

// leaveShortcut points an earlier entry of the walk to the current one.
func (w *chainWalk) leaveShortcut() {
	r := &w.shard.recent
	earlier := &w.passed[w.steps%shortcutLinks]
	if w.steps >= shortcutLinks {
		if e := &r.entries[r.positionAt(*earlier)]; e.shortcut == 0 {
			e.shortcut = uint16(w.age - *earlier)
		}
	}
	*earlier = w.age
	w.steps++
}

// prefetch loads an entry, which can span two cache lines. It returns false if the ring has none of this age.
func (r *recentRing) prefetch(age uint64) bool {
	if age >= uint64(len(r.entries)) {
		return false
	}
	e := &r.entries[r.positionAt(age)]
	prefetch.Line(&e.subject)
	prefetch.Line(&e.flags)
	return true
}

func (w *chainWalk) prefetchOrEnd() {
	sh := w.shard
	if w.habit != 0 {
		h := &sh.habits.entries[w.habit-1]
		prefetch.Line(&h.subject)
		prefetch.Line(&h.flags)
	}
	if !sh.recent.prefetch(w.age) && w.habit == 0 {
		sh.mu.Unlock()
		w.shard = nil
	}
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
	prefetch.Line(&b.isUnsaved)
}
