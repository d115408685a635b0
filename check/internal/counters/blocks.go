package counters

import (
	"sync"
	"unsafe"
)

// block is the header of a subject's payments, or of its buckets. They follow it in memory, so one prefetch loads both.
// No block holds a pointer.
type block struct {
	subject uint64   // 0 if the block is free
	next    blockRef // in its chain, or among the free blocks
	// length is the number of payments. For buckets, it is their index in [subjectTable.busy].
	length     uint16
	class      sizeClass
	hasUnsaved bool
}

const (
	pageBytes   = 8 << 10
	headerBytes = int(unsafe.Sizeof(block{}))
	entryBytes  = int(unsafe.Sizeof(listEntry{}))
)

func (b *block) body() unsafe.Pointer { return unsafe.Add(unsafe.Pointer(b), headerBytes) }

// entries returns the payments of a block that is not of the busyClass. They are in no particular order.
func (b *block) entries() []listEntry { return unsafe.Slice((*listEntry)(b.body()), b.length) }

// buckets returns nil if b is nil or lists payments.
func (b *block) buckets() *busySubject {
	if b == nil || b.class != busyClass {
		return nil
	}
	return (*busySubject)(b.body())
}

// sizeClass is the size of a block. All blocks of a page have the same.
type sizeClass uint8

const (
	smallestClass sizeClass = 1
	largestClass  sizeClass = 13 // a subject with more payments has several blocks
	busyClass     sizeClass = 14
	classes                 = 16
)

// capacities leave little of a page unused. With its header, no payment takes more than 40 bytes.
var capacities = [classes]uint16{0, 1, 2, 4, 6, 10, 15, 23, 33, 48, 67, 84, 113, 170}

func (c sizeClass) bytes() int   { return headerBytes + int(capacities[c%classes])*entryBytes }
func (c sizeClass) perPage() int { return pageBytes / c.bytes() }

func classFor(payments uint16) sizeClass {
	c := smallestClass
	for capacities[c] < payments {
		c++
	}
	return c
}

// blockRef is the address of a block: from bit 30 down, its class, its page and its slot there. Zero means none.
type blockRef uint32

const (
	slotBits = 8
	pageBits = 19
	// unsavedChain is set in the head of a chain that may have unsaved payments.
	unsavedChain blockRef = 1 << 31
)

func newRef(c sizeClass, page uint32, slot int) blockRef {
	return blockRef(c)<<(pageBits+slotBits) | blockRef(page)<<slotBits | blockRef(slot)
}

func (r blockRef) class() sizeClass { return sizeClass(r>>(pageBits+slotBits)) % classes }
func (r blockRef) page() uint32     { return uint32(r>>slotBits) % (1 << pageBits) }
func (r blockRef) isNil() bool      { return r&^unsavedChain == 0 }

// point changes a link, and keeps its flag.
func (r *blockRef) point(to blockRef) { *r = *r&unsavedChain | to }

// pagePool provides the pages of several shards.
type pagePool struct {
	memory *tableMemory[[pageBytes / chunkEntries / 8]uint64] // a chunk is a page

	_     [64]byte // keeps the fields below off the cache line that checks read
	mu    sync.Mutex
	free  []uint32
	taken int // since the last call of refill
}

// shardsPerPool keeps the pages within pageBits, with room to spare.
const shardsPerPool = pageBytes << pageBits / shardBytes / 2

func newPagePool(bytes int64) *pagePool {
	return &pagePool{memory: newTableMemory[[pageBytes / chunkEntries / 8]uint64](1+int(bytes/pageBytes), chunkEntries)}
}

func (p *pagePool) at(r blockRef) *block {
	return (*block)(unsafe.Add(unsafe.Pointer(p.memory.chunk(r.page())), int(uint8(r))*r.class().bytes()))
}

func (p *pagePool) take() uint32 {
	p.mu.Lock()
	p.taken++
	if last := len(p.free) - 1; last >= 0 {
		defer p.mu.Unlock()
		page := p.free[last]
		p.free = p.free[:last]
		return page
	}
	p.mu.Unlock()
	return p.memory.newChunk()
}

// release clears a page, so that no deleted payment stays in memory.
func (p *pagePool) release(page uint32) {
	clear(p.memory.chunk(page)[:])
	p.addFree(page)
}

func (p *pagePool) addFree(page uint32) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.free = append(p.free, page)
}

// maxSparePages is 4 MiB.
const maxSparePages = 512

// refill provides as many pages as were taken since its last call.
func (p *pagePool) refill() {
	p.mu.Lock()
	missing := min(p.taken, maxSparePages) - len(p.free)
	p.taken = 0
	p.mu.Unlock()
	for range missing {
		p.addFree(p.memory.newChunk())
	}
}

// blockHeap allocates the blocks that list payments in one shard.
type blockHeap struct {
	pool      *pagePool
	usedBytes int
	sparse    uint16 // a bit for each class with two pages' worth of free blocks
	free      [classes]struct {
		first blockRef
		count uint32
	}
	pages [classes][]uint32
}

func (h *blockHeap) allocate(c sizeClass) (blockRef, *block) {
	free := &h.free[c]
	if free.count == 0 {
		page := h.pool.take()
		h.pages[c] = append(h.pages[c], page)
		for slot := c.perPage() - 1; slot >= 0; slot-- {
			h.addFree(newRef(c, page, slot))
		}
	}
	r := free.first
	b := h.pool.at(r)
	free.first, free.count = b.next, free.count-1
	h.usedBytes += c.bytes()
	return r, b
}

func (h *blockHeap) addFree(r blockRef) {
	free := &h.free[r.class()]
	*h.pool.at(r) = block{next: free.first}
	free.first, free.count = r, free.count+1
}

func (h *blockHeap) release(r blockRef) {
	h.addFree(r)
	h.usedBytes -= r.class().bytes()
	if h.isSparse(r.class()) {
		h.sparse |= 1 << r.class()
	}
}

func (h *blockHeap) isSparse(c sizeClass) bool { return int(h.free[c].count)*c.bytes() >= 2*pageBytes }

// detachLastPage takes a page out of use. The caller must move its blocks, and release it to the pool.
func (h *blockHeap) detachLastPage(c sizeClass) uint32 {
	last := len(h.pages[c]) - 1
	page := h.pages[c][last]
	h.pages[c] = h.pages[c][:last]
	for link := &h.free[c].first; *link != 0; {
		if b := h.pool.at(*link); link.page() == page {
			*link = b.next
			h.free[c].count--
		} else {
			link = &b.next
		}
	}
	return page
}
