package store

import (
	"slices"
	"sync"
	"sync/atomic"
)

// A reader may use the last maxKeptVersions versions, or fewer if their transactions were large. The
// number is limited because badger must rewrite old values in every compaction while a reader may
// need them. The limit is ample: an import commits a few dozen transactions per second, and a check
// takes microseconds.
const (
	maxKeptVersions = 1024
	minKeptVersions = 64
	maxKeptWrites   = 1 << 16 // limit on total writes; minKeptVersions versions are always kept
)

// keptVersion is a version that readers may still use.
type keptVersion struct {
	version uint64
	writes  int64
}

// versions tracks the versions of a database that readers may still use. These are the recent
// versions, extended back to the oldest pinned one.
type versions struct {
	oldest atomic.Uint64 // older versions are gone

	mu     sync.Mutex
	kept   []keptVersion // oldest first
	writes int64         // of all kept versions
	pins   []uint64
}

// begin sets the first version that readers may use.
func (v *versions) begin(version uint64) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.kept, v.writes = []keptVersion{{version: version}}, 0
	v.oldest.Store(version)
}

// keep adds a new version with its number of writes, drops the oldest ones, and returns the
// oldest version that is left.
func (v *versions) keep(version uint64, writes int64) uint64 {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.kept = append(v.kept, keptVersion{version, writes})
	v.writes += writes
	gone := 0
	for left := len(v.kept); left > maxKeptVersions || left > minKeptVersions && v.writes > maxKeptWrites; left-- {
		v.writes -= v.kept[gone].writes
		gone++
	}
	v.kept = slices.Delete(v.kept, 0, gone)
	oldest := v.kept[0].version
	for _, pin := range v.pins {
		oldest = min(oldest, pin)
	}
	v.oldest.Store(max(oldest, v.oldest.Load()))
	return v.oldest.Load()
}

// pin keeps a version for a long query, until release is called.
func (v *versions) pin(version uint64) (release func(), err error) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if version < v.oldest.Load() {
		return nil, ErrVersionGone
	}
	v.pins = append(v.pins, version)
	return func() {
		v.mu.Lock()
		defer v.mu.Unlock()
		if i := slices.Index(v.pins, version); i >= 0 {
			v.pins = slices.Delete(v.pins, i, i+1)
		}
	}, nil
}
