package counters

import (
	"iter"
	"math/bits"
)

// subjectTable holds the counts of a shard. It is a hash table whose chains link blocks. A subject has either blocks that
// list its payments, which are exact in every window, or one block of buckets.
//
// A block moves when it grows or shrinks, and in compact. No pointer to it may be kept beyond that.
type subjectTable struct {
	heads  []blockRef // a power of two for each group
	blocks int
	blockHeap

	busy      []blockRef // 0 for a free entry
	busyCount int
	// version changes when the blocks of the largest class may have changed their order in a chain.
	version  uint8
	eviction eviction
}

// position returns a number below n. It uses other bits of the hash than the choice of the shard does.
func position(subject uint64, n int) int {
	return int(uint64(uint32(mixBits(subject))) * uint64(n) >> 32)
}

func (t *subjectTable) head(subject uint64) *blockRef {
	return &t.heads[position(subject, len(t.heads))]
}

// find returns the first block of a subject, or nil.
func (t *subjectTable) find(subject uint64) *block { return t.findFrom(*t.head(subject), subject) }

func (t *subjectTable) findFrom(r blockRef, subject uint64) *block {
	for !r.isNil() {
		b := t.pool.at(r)
		if b.subject == subject {
			return b
		}
		r = b.next
	}
	return nil
}

// linkTo returns the link that leads to a block.
func (t *subjectTable) linkTo(b *block) *blockRef {
	link := t.head(b.subject)
	for t.pool.at(*link) != b {
		link = &t.pool.at(*link).next
	}
	return link
}

// payments yields the listed payments of a subject with their blocks.
func (t *subjectTable) payments(subject uint64) iter.Seq2[*block, *listEntry] {
	return func(yield func(*block, *listEntry) bool) {
		for b := t.find(subject); b != nil && b.class != busyClass; b = t.findFrom(b.next, subject) {
			entries := b.entries()
			for i := len(entries) - 1; i >= 0; i-- {
				if !yield(b, &entries[i]) {
					return
				}
			}
		}
	}
}

// copyPayments returns the listed payments of a subject.
func (t *subjectTable) copyPayments(subject uint64) (list []recentPayment) {
	for _, e := range t.payments(subject) {
		list = append(list, e.unpack(subject))
	}
	return list
}

// blocksIn yields the blocks of a page that are in use.
func (t *subjectTable) blocksIn(c sizeClass, page uint32) iter.Seq2[blockRef, *block] {
	return func(yield func(blockRef, *block) bool) {
		for slot := range c.perPage() {
			r := newRef(c, page, slot)
			if b := t.pool.at(r); b.subject != 0 && !yield(r, b) {
				return
			}
		}
	}
}

func (t *subjectTable) link(r blockRef, b *block) {
	head := t.head(b.subject)
	b.next = *head &^ unsavedChain
	head.point(r | blockRef(byteOf(b.hasUnsaved && b.class != busyClass))*unsavedChain)
}

// append lists a payment of a subject that is not busy.
func (t *subjectTable) append(e *recentPayment) (*block, *listEntry) {
	b := t.find(e.subject)
	for b != nil && b.length == capacities[largestClass] {
		b = t.findFrom(b.next, e.subject)
	}
	switch {
	case b == nil:
		var r blockRef
		r, b = t.allocate(smallestClass)
		*b = block{subject: e.subject, class: smallestClass}
		t.link(r, b)
		t.blocks++
	case b.length == capacities[b.class]:
		b = t.resize(b, b.class+1)
	}
	b.length++
	added := &b.entries()[b.length-1]
	*added = e.pack()
	return b, added
}

// move copies a block into a new one, which takes its place in the chain.
func (t *subjectTable) move(b *block, c sizeClass) (old blockRef, moved *block) {
	link := t.linkTo(b)
	r, moved := t.allocate(c)
	*moved = *b
	moved.class = c
	copy(moved.entries(), b.entries())
	old = *link &^ unsavedChain
	link.point(r)
	return old, moved
}

func (t *subjectTable) resize(b *block, c sizeClass) *block {
	t.version += byteOf(b.class == largestClass)
	old, moved := t.move(b, c)
	t.release(old)
	return moved
}

func (t *subjectTable) remove(b *block) {
	link := t.linkTo(b)
	r := *link &^ unsavedChain
	link.point(b.next)
	t.blocks--
	if b.class != busyClass {
		t.version += byteOf(b.class == largestClass)
		t.release(r)
		return
	}
	t.busy[b.length] = 0
	t.busyCount--
	t.pool.release(r.page())
}

// trim removes the payments of a block that are not between two times, and shrinks or removes the block. It returns the
// time of the newest payment before from, or zero.
func (t *subjectTable) trim(b *block, from, to int64) (newestDropped int64) {
	entries, kept := b.entries(), uint16(0)
	for i := range entries {
		switch at := entries[i].at(); {
		case at < from:
			newestDropped = max(newestDropped, at)
		case at <= to:
			if int(kept) != i {
				entries[kept] = entries[i]
			}
			kept++
		}
	}
	if kept == b.length {
		return 0
	}
	clear(entries[kept:])
	if b.length = kept; kept == 0 {
		t.remove(b)
	} else if c := classFor(kept); c != b.class {
		t.resize(b, c)
	}
	return newestDropped
}

// compact returns pages to the pool, so that free blocks of one class do not keep memory from the others.
func (t *subjectTable) compact() {
	for ; t.sparse != 0; t.sparse &= t.sparse - 1 {
		for c := sizeClass(bits.TrailingZeros16(t.sparse)); t.isSparse(c); {
			page := t.detachLastPage(c)
			for _, b := range t.blocksIn(c, page) {
				t.prefetchHead(b.subject)
			}
			for _, b := range t.blocksIn(c, page) {
				t.move(b, c)
				t.usedBytes -= c.bytes()
			}
			t.pool.release(page)
		}
	}
}

// wantedHeads returns the number of heads to which the table should grow, or zero if it has headsPerBlock already.
func (t *subjectTable) wantedHeads(headsPerBlock, limit int) int {
	if t.blocks*headsPerBlock <= len(t.heads) || len(t.heads) == limit {
		return 0
	}
	return 2 * len(t.heads)
}

// rehash links all blocks into new heads, unless the table has grown meanwhile.
func (t *subjectTable) rehash(heads []blockRef) {
	if len(heads) <= len(t.heads) {
		return
	}
	t.heads = heads
	t.version++
	for c := smallestClass; c <= largestClass; c++ {
		for _, page := range t.pages[c] {
			for r, b := range t.blocksIn(c, page) {
				t.link(r, b)
			}
		}
	}
	for _, r := range t.busy {
		if r != 0 {
			t.link(r, t.pool.at(r))
		}
	}
}

// list adds a payment to a subject that is not busy. p supplies the time and the windows.
func (s *Store) list(sh *shard, e *recentPayment, p *Payment) {
	if p.IsOnlyForHabits {
		return
	}
	if s.isCovered(sh, e.subject, e.at) {
		s.keepBound(sh, e, p)
		sh.noteLoss(e.at, p.Now)
		return
	}
	t := &sh.counts
	b, added := t.append(e)
	s.touchEntry(sh, b, added)
	if sh.firstAt == 0 || e.at < sh.firstAt {
		sh.firstAt = e.at
	}
	if heads := t.wantedHeads(1, s.limits.heads); heads != 0 { // in a burst that Grow has not foreseen
		t.rehash(s.headMemory.Make(heads))
	}
	s.fitMemory(sh, p)
}
