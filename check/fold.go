package check

import (
	"context"
	"math"
)

// maxGrowth is how many times larger a base may become by folding alone than it was after the last
// build.
const maxGrowth = 16

// updateBase moves the changes above the base into the base. If keys were only added, it folds them
// into a copy of the base. Otherwise it builds a new one.
//
// A build reads every token twice. With a build for each growth by a 64th, a growing network would
// read each listing dozens of times. Folding only copies 18 bytes for each token. But it has only
// fingerprints, so it cannot remove keys, and it does not know the sum of two keys with the same
// fingerprint. The next build corrects that. There is a build each time the set has grown to
// sixteen times its size.
func (c *Checker) updateBase(ctx context.Context) error {
	if c.fold() {
		return nil
	}
	return c.Rebuild(ctx)
}

// fold moves the recent layer into the base. It returns false if that is not possible.
func (c *Checker) fold() bool {
	if !c.building.CompareAndSwap(false, true) {
		return false
	}
	defer c.building.Store(false)
	if v := c.Load(); !v.filter.base.canFold(v.filter.recent) {
		return false
	}
	pinned, err := c.freezeRecent()
	if err != nil {
		return false
	}
	f := &pinned.filter
	if !f.base.canFold(f.frozen) { // a key was removed meanwhile
		c.thawRecent(pinned)
		return false
	}
	base := f.base.fold(f.frozen.added, c.hasRoomForHints(len(f.base.fingerprints)+len(f.frozen.added.fingerprints)))
	c.counters.falsePositiveRateBits.Store(math.Float64bits(measureFalsePositives(base)))
	return c.installBase(pinned, base)
}

// canFold reports whether a layer can be folded into the base.
func (x *index) canFold(l *layer) bool {
	return len(l.removed) == 0 && len(x.fingerprints)+len(l.added.fingerprints) < maxGrowth*x.sizeAtFullBuild
}

// fold returns a copy of the base with the fingerprints of a layer. The bloom filter is made again
// only after it has an eighth more keys than it was made for, because that costs seven cache misses
// for each fingerprint.
func (x *index) fold(added *index, hasRoomForHints bool) *index {
	next := &index{sizeAtFullBuild: x.sizeAtFullBuild, blocks: x.blocks}
	more := added.entries()
	next.merge(x, more, hasRoomForHints && x.hints != nil)
	if need := baseBlocks(len(next.fingerprints)); need*8 > x.blocks*9 {
		next.blocks = need
		next.markAll(next.fingerprints)
	} else {
		next.bloom = x.bloom.Copy()
		for _, p := range added.fingerprints {
			next.addToBloom(p)
		}
	}
	next.buildBuckets()
	return next
}

// baseBlocks returns the number of blocks of the bloom filter for a base with n keys, without
// reserve.
func baseBlocks(n int) uint64 { return 1 + uint64(n)*bloomBitsPerKey/blockBits }
