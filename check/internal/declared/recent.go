package declared

import "unsafe"

// recent holds the entries of the last day's payments. It doubles up to a limit, and then replaces the oldest entry
// of a bucket. So an entry is missing only if its bucket is full of newer ones, or if it is from before the floor.
type recent struct {
	buckets      []bucket // their number is a power of two
	floor        int64
	evictedUntil int64 // becomes the floor when the buckets are no longer full
}

type bucket [4]entry

const (
	bucketBytes = int64(unsafe.Sizeof(bucket{}))
	minBuckets  = 4
)

func (r *recent) bucketOf(id uint64) *bucket { return &r.buckets[id&uint64(len(r.buckets)-1)] }

// find returns an entry, or nil.
func (r *recent) find(id uint64) *entry {
	if len(r.buckets) == 0 {
		return nil
	}
	b := r.bucketOf(id)
	for i := range b {
		if b[i].id() == id {
			return &b[i]
		}
	}
	return nil
}

// oldest returns a free entry if there is one, because its time is zero.
func (b *bucket) oldest() *entry {
	oldest := &b[0]
	for i := range b {
		if b[i].seen < oldest.seen {
			oldest = &b[i]
		}
	}
	return oldest
}

// mayHaveForgotten reports whether an entry that was last seen at a time can be gone. Entries before expiry can.
func (r *recent) mayHaveForgotten(id uint64, seen, expiry int64) bool {
	if seen <= r.floor || seen < expiry {
		return true
	}
	return seen <= r.evictedUntil && len(r.buckets) > 0 && seen <= r.bucketOf(id).oldest().seen
}

// add adds an entry that find has not found.
func (r *recent) add(e *entry, expiry int64, maxBuckets int) {
	if len(r.buckets) == 0 {
		r.resize(minBuckets, expiry)
	}
	victim := r.bucketOf(e.id()).oldest()
	for victim.tag != 0 && victim.seen >= expiry && 2*len(r.buckets) <= maxBuckets {
		r.resize(2*len(r.buckets), expiry)
		victim = r.bucketOf(e.id()).oldest()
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

// resize also drops the entries before expiry.
func (r *recent) resize(buckets int, expiry int64) {
	old := r.buckets
	if buckets > len(old) {
		r.floor = max(r.floor, r.evictedUntil)
	}
	r.buckets = make([]bucket, buckets)
	for i := range old {
		for _, e := range &old[i] {
			if e.seen < expiry {
				r.floor = max(r.floor, e.seen)
			} else if e.tag != 0 {
				r.add(&e, expiry, 0)
			}
		}
	}
}
