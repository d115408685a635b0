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
	lines.AddRange(unsafe.Pointer(sh), int(unsafe.Sizeof(*sh)))
}

// WarmHeads is the second step.
func (s *Store) WarmHeads(e *Event, lines *prefetch.List) {
	sh := s.lock(e.Subject)
	if places := sh.recent.placesOf(e.id()); places != nil {
		lines.AddRange(unsafe.Pointer(&places[0]), int(probes/2*entryBytes))
	}
	sh.tiles.warmHead(e.Subject, lines)
	sh.totals.warmHead(e.Subject, lines)
	sh.sightings.warmHead(e.Subject, lines)
	sh.mu.Unlock()
}

// WarmLists is the last step.
func (s *Store) WarmLists(subject uint64, lines *prefetch.List) {
	sh := s.lock(subject)
	sh.tiles.warmList(subject, lines)
	sh.totals.warmList(subject, lines)
	sh.sightings.warmList(subject, lines)
	sh.mu.Unlock()
}

func (l *lists[T]) warmHead(key uint64, lines *prefetch.List) {
	if len(l.heads) > 0 {
		prefetch.Add(lines, &l.heads[l.home(key)])
	}
}

// warmList includes the place of the next item.
func (l *lists[T]) warmList(key uint64, lines *prefetch.List) {
	h := l.find(key)
	if h == nil {
		return
	}
	var item T
	size, start := int(unsafe.Sizeof(item)), unsafe.Pointer(unsafe.SliceData(l.items))
	if h.key != 0 {
		lines.AddRange(unsafe.Add(start, int(h.offset)*size), int(min(h.length+1, h.capacity))*size)
	}
	if h.length == h.capacity && len(l.items) < cap(l.items) {
		lines.AddRange(unsafe.Add(start, len(l.items)*size), min(int(h.length)+1, cap(l.items)-len(l.items))*size)
	}
}
