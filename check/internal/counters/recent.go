package counters

import (
	"math"
	"math/bits"
	"slices"
	"unsafe"

	"github.com/risknet/risknet/check/internal/checkpoint"
	"github.com/risknet/risknet/internal/sys/hugepages"
	"github.com/risknet/risknet/internal/sys/prefetch"
)

// recent holds the entries of the last day's payments, in the order of their arrival. So a new entry takes no random
// place in memory, and growing copies none. If it is full, it drops the oldest quarter.
type recent struct {
	chunks [][]entry // each has chunkEntries, unless it is the only one
	index  []slot    // open addressing; at most two thirds are used
	count  int
	floor  int64 // only entries that were last seen up to this time are missing
	memory *recentMemory
}

// recentMemory is shared by the shards of a store.
type recentMemory struct {
	entries hugepages.Slab[entry]
	slots   hugepages.Slab[slot]
}

// slot is the number of an entry, from 1, above the last byte of its id. A free one is 0.
type slot uint32

const (
	chunkEntries           = 1024
	minEntries, mostRecent = 16, 1<<24 - 1
	// Up to one chunk, a table grows by this factor, so that a check rarely allocates.
	smallGrowth = 8
	// entryBytes includes the index.
	entryBytes = int64(unsafe.Sizeof(entry{}) + unsafe.Sizeof(slot(0))*3/2)
)

func (r *recent) at(i int) *entry { return &r.chunks[i/chunkEntries][i%chunkEntries] }

func (r *recent) home(id uint64) int {
	i, _ := bits.Mul64(id<<stateBits, uint64(len(r.index)))
	return int(i)
}

// search returns the entry of an id, or else the free slot for it. The index must not be empty.
func (r *recent) search(id uint64) (*entry, *slot) {
	for i := r.home(id); ; i++ {
		if i == len(r.index) {
			i = 0
		}
		if s := r.index[i]; s == 0 {
			return nil, &r.index[i]
		} else if byte(s) == byte(id) && r.at(int(s>>8)-1).id() == id {
			return r.at(int(s>>8) - 1), nil
		}
	}
}

// find returns an entry, or nil.
func (r *recent) find(id uint64) (e *entry) {
	if r.count > 0 {
		e, _ = r.search(id)
	}
	return e
}

// warmSlot adds the memory that finding or adding an entry begins with.
func (r *recent) warmSlot(id uint64, lines *prefetch.List) {
	if r.count > 0 {
		prefetch.Add(lines, &r.index[r.home(id)])
		prefetch.Add(lines, &r.chunks[(r.count-1)/chunkEntries])
	}
}

// warmEntry follows warmSlot. It adds the entry of an id, or else the place for it.
func (r *recent) warmEntry(id uint64, lines *prefetch.List) {
	if r.count == 0 {
		return
	}
	for _, s := range r.index[r.home(id):] {
		if s == 0 {
			break
		} else if byte(s) == byte(id) {
			prefetch.Add(lines, r.at(int(s>>8)-1))
			return
		}
	}
	lines.AddRange(unsafe.Pointer(r.at(r.count-1)), 2*int(unsafe.Sizeof(entry{})))
}

// mayHaveForgotten reports whether an entry that was last seen at a time can be gone. Entries before expiry can.
func (r *recent) mayHaveForgotten(seen, expiry int64) bool { return seen <= r.floor || seen < expiry }

// add adds an entry that find has not found.
func (r *recent) add(e *entry, expiry int64, maxEntries int) {
	if maxEntries = min(max(minEntries, maxEntries), mostRecent); r.count >= maxEntries {
		r.fit(max(expiry, r.oldestQuarter()+1), maxEntries)
	} else if (r.count+1)*3 > len(r.index)*2 {
		r.fit(expiry, maxEntries)
	}
	r.push(e, max(maxEntries, r.count+1))
	r.enter(r.count - 1)
}

// push adds an entry, but not to the index.
func (r *recent) push(e *entry, maxEntries int) {
	switch chunk := r.count / chunkEntries; {
	case r.chunks == nil:
		r.chunks = append(make([][]entry, 0, 2), make([]entry, minEntries))
	case chunk == len(r.chunks):
		r.chunks = append(r.chunks, r.memory.entries.Make(chunkEntries))
	case chunk == 0 && r.count == len(r.chunks[0]):
		first := make([]entry, min(smallGrowth*r.count, chunkEntries, maxEntries))
		copy(first, r.chunks[0])
		r.chunks[0] = first
	}
	*r.at(r.count) = *e
	r.count++
}

// enter adds an entry to the index.
func (r *recent) enter(i int) {
	id := r.at(i).id()
	if _, free := r.search(id); free != nil {
		*free = slot(i+1)<<8 | slot(byte(id))
	}
}

// oldestQuarter returns a time up to which about a quarter of the entries were last seen.
func (r *recent) oldestQuarter() int64 {
	var times [minEntries]int64
	for i := range times {
		times[i] = r.at(i * r.count / len(times)).seen
	}
	slices.Sort(times[:])
	return times[len(times)/4]
}

// fit drops the entries before expiry, frees their memory, and gives the index room for as many again.
func (r *recent) fit(expiry int64, maxEntries int) {
	kept := 0
	for i := range r.count {
		if e := r.at(i); e.seen < expiry {
			r.floor = max(r.floor, e.seen)
		} else {
			*r.at(kept), kept = *e, kept+1
		}
	}
	needed := min(len(r.chunks), (kept+chunkEntries-1)/chunkEntries)
	if r.count, r.chunks = kept, slices.Delete(r.chunks, needed, len(r.chunks)); kept == 0 {
		r.chunks = nil
	}
	wanted := max(2*kept, min(smallGrowth*max(minEntries, kept), chunkEntries))
	if slots := max(kept+1, min(wanted, maxEntries)) * 3 / 2; slots+1 == len(r.index) {
		clear(r.index)
	} else {
		r.index = r.memory.slots.Make(slots + 1)
	}
	for i := range kept {
		r.enter(i)
	}
}

// append writes the entries as one table.
func (r *recent) append(data []byte) []byte {
	data = checkpoint.AppendLength(checkpoint.Append(data, []int64{r.floor, 0}), r.count, r.count)
	for i, chunk := range r.chunks {
		data = checkpoint.AppendItems(data, chunk[:min(len(chunk), r.count-i*chunkEntries)])
	}
	return data
}

// read reports whether the start of data was valid. v0.10.0 has written two floors, and also free entries.
func (r *recent) read(data *[]byte) bool {
	var floors []int64
	var entries []entry
	if !checkpoint.Take(data, &floors) || len(floors) != 2 || !checkpoint.Take(data, &entries) || len(entries) > mostRecent {
		return false
	}
	for i := range entries {
		if entries[i].tag != 0 {
			r.push(&entries[i], len(entries))
		}
	}
	if r.floor = slices.Max(floors); r.count > 0 {
		r.fit(math.MinInt64, r.count*3/2)
	}
	return true
}
