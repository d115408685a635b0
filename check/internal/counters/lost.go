package counters

import (
	"cmp"
	"math"
	"math/bits"
	"slices"
	"unsafe"

	"github.com/risknet/risknet/rules"
)

// A built-in counter or an own limit that outgrows its memory evicts the subjects with the smallest sums. Their counts and sums go into a
// count-min sketch, so the node knows how much a subject can have lost at most.

// bounds is the sketch of the subjects that were evicted within half a window.
type bounds struct {
	until int64 // when all its payments have left the window
	cells []bound
}

type bound struct {
	count uint32
	sum   float32 // rounded up; of all currencies
}

const (
	boundBytes = int64(unsafe.Sizeof(bound{}))
	// A sliding window has at most three sketches.
	maxSketches = 3
)

func (b *bounds) cellsOf(key uint64) (first, second *bound) {
	i, _ := bits.Mul64(key, uint64(len(b.cells)))
	j, _ := bits.Mul64(mix(key), uint64(len(b.cells)))
	return &b.cells[i], &b.cells[j]
}

func (b *bounds) of(key uint64) bound {
	first, second := b.cellsOf(key)
	return bound{min(first.count, second.count), min(first.sum, second.sum)}
}

func (b *bounds) add(key uint64, count, sum int64) {
	raised := b.of(key)
	raised.count = uint32(min(math.MaxUint32, int64(raised.count)+count))
	raised.sum = math.Nextafter32(float32(float64(raised.sum)+float64(sum)), math.MaxFloat32)
	first, second := b.cellsOf(key)
	for _, cell := range [...]*bound{first, second} {
		*cell = bound{max(cell.count, raised.count), max(cell.sum, raised.sum)}
	}
}

// lostOf returns how much a subject may have lost.
func (sh *shard) lostOf(key uint64, now int64) (lost Lost) {
	for i := range sh.lost {
		if b := &sh.lost[i]; now < b.until {
			cell := b.of(key)
			lost.Count += int64(cell.count)
			lost.Amount = addCapped(lost.Amount, int64(min(cell.sum, 1<<62)))
		}
	}
	return lost
}

// Lost is an upper bound of the payments that a subject has lost for lack of memory.
type Lost struct{ Count, Amount int64 }

// weigh returns the count and the sum of a subject in all currencies.
func (sh *shard) weigh(key uint64) (all Lost) {
	for _, t := range sh.tilesOf(key).all() {
		all = Lost{all.Count + int64(t.count), addCapped(all.Amount, t.sum)}
	}
	for _, t := range sh.totals.Get(key) {
		all = Lost{all.Count + int64(t.count), addCapped(all.Amount, t.sum)}
	}
	return all
}

// Shrink evicts subjects until the store takes about the given bytes. Half of them go to the bounds.
func (s *Store) Shrink(bytes, now int64) {
	each := bytes / shards
	s.eachShard(func(sh *shard) {
		for sh.bytes() > each && sh.tiles.Keys()+sh.totals.Keys()+sh.habits.Keys() > 0 {
			if s.shape.Only == rules.Usual {
				s.lostUntil.Store(sh.evictHabits())
			} else {
				sh.evictQuarter(sh.sketch(&s.shape.Window, each/2, now))
				s.lostUntil.Store(now)
			}
			s.prune(sh, now)
		}
	})
}

// LostUntil returns about the time of the newest payment that was evicted, or 0.
func (s *Store) LostUntil() int64 { return s.lostUntil.Load() }

// sketch returns the bounds for payments up to now.
func (sh *shard) sketch(w *rules.Window, bytes, now int64) *bounds {
	until := now + maxLead + w.Millis
	if w.Calendar != "" {
		until = w.Start(w.Start(now) + w.Millis) // the start of the next period
	}
	if n := len(sh.lost); n == 0 || sh.lost[n-1].until < until {
		if w.Calendar == "" {
			until, bytes = until+w.Millis/2, bytes/maxSketches
		}
		sh.lost = append(sh.lost, bounds{until, make([]bound, max(1, bytes/boundBytes))})
	}
	return &sh.lost[len(sh.lost)-1]
}

func (sh *shard) evictQuarter(into *bounds) {
	type subject struct {
		key uint64
		Lost
	}
	var all []subject
	for _, key := range sh.subjects() {
		all = append(all, subject{key, sh.weigh(key)})
	}
	slices.SortFunc(all, func(a, b subject) int { return cmp.Or(cmp.Compare(a.Amount, b.Amount), cmp.Compare(a.Count, b.Count)) })
	for _, evicted := range all[:(len(all)+3)/4] {
		into.add(evicted.key, evicted.Count, evicted.Amount)
		sh.tiles.Clear(evicted.key)
		sh.totals.Clear(evicted.key)
		sh.sightings.Clear(evicted.key)
	}
}

// subjects returns the keys that have tiles or totals.
func (sh *shard) subjects() (keys []uint64) {
	for key := range sh.tiles.All() {
		keys = append(keys, key)
	}
	for key := range sh.totals.All() {
		keys = append(keys, key)
	}
	return keys
}
