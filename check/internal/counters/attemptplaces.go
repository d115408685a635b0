package counters

import "math/bits"

// The attempts of a segment lie in the order of their arrival, and each slot of a head stores the place of its
// attempt. So a free slot takes no memory for an attempt, and growing replaces only the heads.

const (
	attemptsPerChunk = 32
	maxPlaces        = maxSegmentSets * attemptsPerSet

	placeBits     = 10 // enough for maxPlaces
	placesPerWord = 3
)

type attemptChunk [attemptsPerChunk]attempt

// slotPlaces packs the place of each slot of a head, plus 1. A slot keeps its place until the segment grows.
type slotPlaces [(attemptsPerSet + placesPerWord - 1) / placesPerWord]uint32

// get returns -1 for a slot that was never used.
func (p *slotPlaces) get(position int) int {
	word, shift := uint(position)/placesPerWord, uint(position)%placesPerWord*placeBits
	return int(p[word]>>shift%(1<<placeBits)) - 1
}

// set assigns a place to a slot that has none.
func (p *slotPlaces) set(position, place int) {
	word, shift := uint(position)/placesPerWord, uint(position)%placesPerWord*placeBits
	p[word] |= uint32(place+1) << shift
}

// atPlace returns nil if the place has no memory yet.
func (g *attemptSegment) atPlace(place int) *attempt {
	number := place / attemptsPerChunk
	if number == len(g.chunks) || g.chunks[number] == nil { // the compiler's own test for nil would be a cache miss
		return nil
	}
	return &g.chunks[number][place%attemptsPerChunk]
}

// at returns the attempt in a slot, or nil.
func (g *attemptSegment) at(set, position int) *attempt {
	place := g.heads[set].places.get(position)
	if place < 0 {
		return nil
	}
	return g.atPlace(place)
}

// nextFree returns the memory that the next new slot will get, or nil if that needs a new chunk.
func (g *attemptSegment) nextFree() *attempt { return g.atPlace(int(g.used)) }

// claim returns the memory for the attempt in a slot.
func (r *attemptRun) claim(set, position int) *attempt {
	if a := r.at(set, position); a != nil {
		return a
	}
	if r.nextFree() == nil {
		r.chunks = append(r.chunks, &r.table.chunkMemory.Make(1)[0])
	}
	a := r.nextFree()
	r.heads[set].places.set(position, int(r.used))
	r.used++
	return a
}

// unsavedPlaces reports for each place whether its attempt is unsaved.
func (g *attemptSegment) unsavedPlaces() (isUnsaved [maxPlaces]bool) {
	for set := range g.heads {
		head := &g.heads[set]
		for rest := head.unsaved; rest != 0; rest &= rest - 1 {
			isUnsaved[head.places.get(bits.TrailingZeros8(rest))] = true
		}
	}
	return isUnsaved
}
