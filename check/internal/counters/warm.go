package counters

import (
	"unsafe"

	"github.com/risknet/risknet/internal/sys/prefetch"
	"github.com/risknet/risknet/rules"
)

// An event follows two pointers, from its shard to its head and on to its list, and would miss the cache three times.
// So a check prefetches each step for all its events together, and does other work before the next step.

// table is what prefetching needs of a table of lists.
type table interface {
	WarmHead(key uint64, lines *prefetch.List)
	WarmList(key uint64, lines *prefetch.List)
}

// mainTable returns the table that has the payments, and its address.
func (s *Store) mainTable(sh *shard) (table, unsafe.Pointer) {
	switch {
	case s.shape.Only == rules.Usual:
		return &sh.habits, unsafe.Pointer(&sh.habits)
	case s.hasTotals:
		return &sh.totals, unsafe.Pointer(&sh.totals)
	}
	return &sh.tiles, unsafe.Pointer(&sh.tiles)
}

// WarmShard is the first step.
func (s *Store) WarmShard(subject uint64, lines *prefetch.List) {
	sh := &s.shards[subject%shards]
	_, main := s.mainTable(sh)
	lines.AddRange(unsafe.Pointer(sh), int(unsafe.Offsetof(sh.links))+16)
	if lines.AddRange(main, int(unsafe.Sizeof(sh.tiles))); s.shape.HasDistinct {
		lines.AddRange(unsafe.Pointer(&sh.sightings), int(unsafe.Sizeof(sh.sightings)))
	}
}

// WarmHeads is the second step.
func (s *Store) WarmHeads(subject, payment uint64, lines *prefetch.List) {
	sh := s.lock(subject)
	sh.recent.warmSlot(entryID(subject, payment), lines)
	main, _ := s.mainTable(sh)
	if main.WarmHead(subject, lines); s.shape.HasDistinct {
		sh.sightings.WarmHead(subject, lines)
	}
	sh.mu.Unlock()
}

// WarmLists is the last step.
func (s *Store) WarmLists(subject, payment uint64, lines *prefetch.List) {
	sh := s.lock(subject)
	sh.recent.warmEntry(entryID(subject, payment), lines)
	main, _ := s.mainTable(sh)
	if main.WarmList(subject, lines); s.shape.HasDistinct {
		sh.sightings.WarmList(subject, lines)
	}
	sh.mu.Unlock()
}
