package recordlog

import (
	"math"
	"slices"
	"sync"
)

// Shortcut lets a scan use the index in a log whose records are not all indexed. The first scan of a block reads all
// its records, and keeps the traits that they share in memory. If those suffice, later scans read only the records
// with one of the keys.
type Shortcut struct {
	Keys []uint64 // sorted
	// Traits returns a set of bits for a record. All scans of a log must use the same function.
	Traits  func(data []byte) uint64
	Suffice func(shared uint64) bool
}

// blockTraits holds the shared traits of a segment's blocks, by their start.
type blockTraits struct {
	mu      sync.Mutex
	byStart map[uint32]sharedTraits
}

type sharedTraits struct {
	end  uint32 // the newest block grows
	bits uint64
}

func (t *blockTraits) load(b block) (bits uint64, isKnown bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	shared := t.byStart[b.start]
	return shared.bits, shared.end == b.end
}

func (t *blockTraits) store(b block, bits uint64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.byStart == nil {
		t.byStart = map[uint32]sharedTraits{}
	}
	t.byStart[b.start] = sharedTraits{b.end, bits}
}

// blockReader returns a function that is like [Log.readBlock], but takes the shortcut, which may be nil.
func (l *Log) blockReader(s *segment, r *segmentReader, shortcut *Shortcut) (func(block) []record, error) {
	if shortcut == nil {
		return func(b block) []record { return l.readBlock(s, r, b) }, nil
	}
	entries, err := Segment{log: l, segment: s}.findEntries(shortcut.Keys)
	return func(b block) []record {
		shared, isKnown := s.traits.load(b)
		if isKnown && shortcut.Suffice(shared) {
			if records, ok := r.readEntries(entries, b); ok {
				return records
			}
		}
		records := l.readBlock(s, r, b)
		if !isKnown && r.err == nil {
			shared = math.MaxUint64
			for i := 0; i < len(records) && shared != 0; i++ {
				shared &= shortcut.Traits(records[i].data)
			}
			s.traits.store(b, shared)
		}
		return records
	}, err
}

// readEntries returns the records of those entries that lie in a block. ok is false if one is damaged.
func (r *segmentReader) readEntries(entries []entry, b block) (records []record, ok bool) {
	first, _ := slices.BinarySearchFunc(entries, b.start, func(e entry, start uint32) int { return int(e.start) - int(start) })
	r.size, r.readAhead = int64(b.end), recordReadAhead
	for i := first; i < len(entries) && entries[i].start < b.end; i++ {
		if i > first && entries[i].start == entries[i-1].start {
			continue
		}
		rec, ok := r.record(int64(entries[i].start))
		if !ok {
			return nil, false
		}
		rec.data = slices.Clone(rec.data)
		records = append(records, rec)
	}
	return records, true
}
