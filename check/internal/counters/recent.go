package counters

import (
	"math/bits"
	"unsafe"

	"github.com/risknet/risknet/check/internal/lists"
	"github.com/risknet/risknet/internal/sys/hugepages"
)

// recent holds the entries of the last day's payments. An entry takes the first free place of its bucket. The table
// grows up to a limit, and then replaces the oldest entry of a full bucket. Buckets do not overlap, so an entry is
// missing only if all its places have newer ones, or if it is from before the floor.
type recent struct {
	entries      []entry
	floor        int64
	evictedUntil int64 // becomes the floor when the table is no longer full
	memory       *hugepages.Slab[entry]
}

const (
	// probes is the size of a bucket. It lets the table get about two fifths full before it grows. More would slow
	// down a full table.
	probes     = 16
	minEntries = probes
	entryBytes = int64(unsafe.Sizeof(entry{}))
)

func (r *recent) placesOf(id uint64) []entry {
	if len(r.entries) == 0 {
		return nil
	}
	bucket, _ := bits.Mul64(id<<stateBits, uint64(len(r.entries)/probes))
	return r.entries[bucket*probes:][:probes]
}

// find returns an entry, or nil.
func (r *recent) find(id uint64) *entry {
	places := r.placesOf(id)
	for i := 0; i < len(places) && places[i].tag != 0; i++ {
		if places[i].id() == id {
			return &places[i]
		}
	}
	return nil
}

// victim returns the first place that is free or expired, or else the oldest. The table must not be empty.
func (r *recent) victim(id uint64, expiry int64) *entry {
	places := r.placesOf(id)
	oldest := &places[0]
	for i := range places {
		if e := &places[i]; e.tag == 0 || e.seen < expiry {
			return e
		} else if e.seen < oldest.seen {
			oldest = e
		}
	}
	return oldest
}

// mayHaveForgotten reports whether an entry that was last seen at a time can be gone. Entries before expiry can.
func (r *recent) mayHaveForgotten(id uint64, seen, expiry int64) bool {
	if seen <= r.floor || seen < expiry {
		return true
	}
	return seen <= r.evictedUntil && len(r.entries) > 0 && seen <= r.victim(id, expiry).seen
}

// add adds an entry that find has not found.
func (r *recent) add(e *entry, expiry int64, maxEntries int) {
	if len(r.entries) == 0 {
		r.resize(minEntries, expiry, maxEntries)
	}
	victim := r.victim(e.id(), expiry)
	for victim.tag != 0 && victim.seen >= expiry && len(r.entries) < maxEntries {
		r.resize(nextSize(len(r.entries), maxEntries), expiry, maxEntries)
		victim = r.victim(e.id(), expiry)
	}
	if victim.seen < expiry {
		r.floor = max(r.floor, victim.seen)
	} else {
		r.evictedUntil = max(r.evictedUntil, min(victim.seen, e.seen))
	}
	if victim.seen <= e.seen {
		*victim = *e
	}
}

// nextSize returns about twice the size, and ends at the limit with a full step.
func nextSize(size, limit int) int {
	for limit/2 >= size+size/2 {
		limit /= 2
	}
	return limit
}

// fit drops the entries before expiry, and makes the table about a third full.
func (r *recent) fit(expiry int64, maxEntries int) {
	kept := 0
	for i := range r.entries {
		if e := &r.entries[i]; e.tag != 0 && e.seen >= expiry {
			kept++
		}
	}
	r.resize(max(minEntries*min(1, kept), min(3*kept, maxEntries)), expiry, maxEntries)
}

// resize also drops the entries before expiry.
func (r *recent) resize(entries int, expiry int64, maxEntries int) {
	old := r.entries
	if entries != len(old) {
		r.floor = max(r.floor, r.evictedUntil)
	}
	r.entries = lists.Make(r.memory, entries)
	for i := range old {
		if e := &old[i]; e.seen < expiry {
			r.floor = max(r.floor, e.seen)
		} else if e.tag != 0 {
			r.add(e, expiry, maxEntries)
		}
	}
}
