package counters

// chainedTable holds the entries of a table of habits, and the heads of their chains. The entries lie in
// chunks, so growing neither copies them nor leaves garbage.
type chainedTable[Entry any] struct {
	heads  []uint32 // a power of two, and never more than limit
	chunks []uint32 // their numbers in memory
	length int
	limit  int
	memory *tableMemory[Entry]
}

// firstHeads is the number of chains with which a table starts, unless its limit is lower.
const firstHeads = 64

func newChainedTable[Entry any](limit int, memory *tableMemory[Entry]) chainedTable[Entry] {
	heads := firstHeads
	for heads > limit {
		heads /= 2
	}
	return chainedTable[Entry]{heads: make([]uint32, heads), limit: limit, memory: memory}
}

func (t *chainedTable[Entry]) at(position int) *Entry {
	return &t.memory.chunk(t.chunks[uint(position)/chunkEntries])[uint(position)%chunkEntries]
}

func (t *chainedTable[Entry]) head(subject uint64) *uint32 {
	return &t.heads[mixBits(subject)&uint64(len(t.heads)-1)]
}

func (t *chainedTable[Entry]) isFull() bool  { return t.length == t.limit }
func (t *chainedTable[Entry]) capacity() int { return len(t.chunks) * chunkEntries }

// need is the memory that a table must get: a chunk, a larger array of heads, or both.
type need struct {
	chunk bool
	heads int
}

// needFor returns the memory needed for more entries. The heads reach their final size before the table is full.
func (t *chainedTable[Entry]) needFor(more int) (n need) {
	length := min(t.length+more, t.limit)
	n.chunk = length > t.capacity()
	if 2*length > len(t.heads) && 2*len(t.heads) <= t.limit {
		n.heads = 2 * len(t.heads)
	}
	return n
}

// nearNeed returns the memory that the table will need soon. A table that is not in use stays empty.
func (t *chainedTable[Entry]) nearNeed() need {
	if t.length == 0 {
		return need{}
	}
	n := t.needFor(chunkEntries / 2)
	n.heads = t.needFor(t.length / 8).heads
	return n
}

// supply is new memory for a table.
type supply struct {
	hasChunk bool
	chunk    uint32
	heads    []uint32
}

func (m *tableMemory[Entry]) allocate(n need) (s supply) {
	if n.chunk {
		s.hasChunk, s.chunk = true, m.newChunk()
	}
	if n.heads > 0 {
		s.heads = m.heads.Make(n.heads)
	}
	return s
}

// take adds the memory that the table can still use, and reports whether its chains must be linked again.
func (t *chainedTable[Entry]) take(s supply) (mustRelink bool) {
	if s.hasChunk && t.capacity() < t.limit {
		t.chunks = append(t.chunks, s.chunk)
	}
	if len(s.heads) <= len(t.heads) {
		return false
	}
	t.heads = s.heads
	return true
}

// makeRoom lets a table that is not full take one more entry, in a burst that [Store.Grow] has not foreseen.
func (t *chainedTable[Entry]) makeRoom() (mustRelink bool) {
	n := t.needFor(1)
	return n != need{} && t.take(t.memory.allocate(n))
}

// Grow enlarges the tables that are nearly full. If it is called every second, a check allocates only when a burst
// fills a table in between. New memory can take the system long to provide, so Grow holds no lock meanwhile.
func (s *Store) Grow() {
	for _, pool := range s.pools {
		pool.refill()
	}
	for i := range s.shards {
		sh := &s.shards[i]
		sh.mu.Lock()
		heads, forHabits := sh.counts.wantedHeads(2, s.limits.heads), sh.habits.nearNeed()
		sh.mu.Unlock()
		if heads != 0 || forHabits != (need{}) {
			sh.grow(s.headMemory.Make(heads), sh.habits.memory.allocate(forHabits))
		}
	}
}

func (sh *shard) grow(heads []blockRef, forHabits supply) {
	sh.mu.Lock()
	defer sh.mu.Unlock()
	sh.counts.rehash(heads)
	if sh.habits.take(forHabits) {
		sh.habits.relink()
	}
}
