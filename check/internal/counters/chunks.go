package counters

import (
	"math/bits"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/risknet/risknet/internal/sys/hugepages"
)

const (
	// chunkEntries is the number of entries by which a table grows.
	chunkEntries = 128
	// maxSlabChunks fill five huge pages.
	maxSlabChunks = 2048
)

// tableMemory allocates one kind of table for all shards. A table knows its chunks by number, because the garbage
// collector would have to follow each pointer. A chunk is never freed.
type tableMemory[Entry any] struct {
	slabs    atomic.Pointer[[][][chunkEntries]Entry]
	slabBits uint8 // a slab has 1<<slabBits chunks

	mu     sync.Mutex // for new chunks
	chunks uint32
	heads  hugepages.Slab[uint32]
}

// newTableMemory returns the memory for tables that each have up to limit entries.
func newTableMemory[Entry any](tables, limit int) *tableMemory[Entry] {
	slabChunks := min(maxSlabChunks, tables*divideUp(limit, chunkEntries))
	m := &tableMemory[Entry]{slabBits: uint8(bits.Len(uint(slabChunks - 1)))}
	m.slabs.Store(new([][][chunkEntries]Entry))
	return m
}

func (m *tableMemory[Entry]) chunk(number uint32) *[chunkEntries]Entry {
	slab := (*m.slabs.Load())[number>>m.slabBits]
	return &slab[int(number)&(len(slab)-1)]
}

// newChunk writes to the chunk, because a page fault can take long, and should not happen at some later write.
func (m *tableMemory[Entry]) newChunk() uint32 {
	number := m.takeNumber()
	clear(m.chunk(number)[chunkEntries-1:])
	return number
}

func (m *tableMemory[Entry]) takeNumber() uint32 {
	m.mu.Lock()
	defer m.mu.Unlock()
	if slabs := *m.slabs.Load(); int(m.chunks>>m.slabBits) == len(slabs) {
		m.slabs.Store(new(append(slices.Clip(slabs), hugepages.Make[[chunkEntries]Entry](1<<m.slabBits))))
	}
	m.chunks++
	return m.chunks - 1
}
