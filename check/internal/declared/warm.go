package declared

import (
	"unsafe"

	"github.com/risknet/risknet/internal/sys/prefetch"
)

// An event follows two pointers, from its shard to its head and on to its list, and would miss the cache three times.
// So a check prefetches each step for all its events together, and does other work before the next step.

// WarmShard is the first step.
func (s *Store) WarmShard(subject uint64, lines *prefetch.List) {
	sh := &s.shards[subject%shards]
	switch start := unsafe.Pointer(sh); {
	case s.hasTotals:
		lines.AddRange(start, int(unsafe.Offsetof(sh.tiles)))
		lines.AddRange(unsafe.Pointer(&sh.totals), int(unsafe.Sizeof(sh.totals)))
	case s.shape.HasDistinct:
		lines.AddRange(start, int(unsafe.Offsetof(sh.totals)))
	default:
		lines.AddRange(start, int(unsafe.Offsetof(sh.sightings)))
	}
}

// WarmHeads is the second step.
func (s *Store) WarmHeads(e *Event, lines *prefetch.List) {
	sh := s.lock(e.Subject)
	if places := sh.recent.placesOf(e.id()); places != nil {
		if sh.recent.evictedUntil == 0 { // only a full table has long runs
			places = places[:probes*3/8]
		}
		prefetch.AddSlice(lines, places)
	}
	if s.hasTotals {
		sh.totals.warmHead(e.Subject, lines)
	} else {
		sh.tiles.warmHead(e.Subject, lines)
	}
	if s.shape.HasDistinct {
		sh.sightings.warmHead(e.Subject, lines)
	}
	sh.mu.Unlock()
}

// WarmLists is the last step.
func (s *Store) WarmLists(subject uint64, lines *prefetch.List) {
	sh := s.lock(subject)
	if s.hasTotals {
		sh.totals.warmList(subject, lines)
	} else {
		sh.tiles.warmList(subject, lines)
	}
	if s.shape.HasDistinct {
		sh.sightings.warmList(subject, lines)
	}
	sh.mu.Unlock()
}

const (
	usualProbes = 4  // how many heads the search for a new key reads
	usualChunks = 12 // the newest chunks, which have nearly all items
)

func (l *lists[T]) warmHead(key uint64, lines *prefetch.List) {
	if len(l.heads) > 0 {
		lines.AddRange(unsafe.Pointer(&l.heads[l.home(key)]), usualProbes*int(unsafe.Sizeof(head{})))
		prefetch.AddSlice(lines, l.items.chunks[max(0, len(l.items.chunks)-usualChunks):])
	}
}

// warmList includes the place of the next item.
func (l *lists[T]) warmList(key uint64, lines *prefetch.List) {
	h := l.find(key)
	if h == nil {
		return
	}
	if h.key != 0 {
		prefetch.AddSlice(lines, l.items.at(h.place, int(min(h.length+1, h.capacity))))
	}
	if h.length == h.capacity {
		if next, hasRoom := l.items.next(h.nextCapacity(1)); hasRoom {
			prefetch.AddSlice(lines, l.items.at(next, int(h.length)+1))
		}
	}
}
