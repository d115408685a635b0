package counters

import "math/bits"

// A store with less memory has fewer parts. Copying each of its sketches into all the parts that it overlaps would
// multiply their size, so they stay as they are until they expire. A subject's bound is the sum of both kinds.

// inheritedParts are the parts of such a store that overlap with one shard.
type inheritedParts struct {
	all     uint64 // the number of parts in that store
	byIndex map[uint64]*lostPart
}

// of returns the part of a subject, or nil.
func (in *inheritedParts) of(subject uint64) *lostPart {
	index, _ := bits.Mul64(mixBits(subject), in.all)
	return in.byIndex[index]
}

// inheritedPart returns a part, which it adds if necessary.
func (sh *shard) inheritedPart(all, index uint64) *lostPart {
	for i := range sh.inherited {
		if in := &sh.inherited[i]; in.all == all {
			if in.byIndex[index] == nil {
				in.byIndex[index] = &lostPart{}
			}
			return in.byIndex[index]
		}
	}
	sh.inherited = append(sh.inherited, inheritedParts{all, map[uint64]*lostPart{}})
	return sh.inheritedPart(all, index)
}

// isInherited is like [Store.isCovered] for the inherited parts.
func (sh *shard) isInherited(subject uint64, at int64) bool {
	for i := range sh.inherited {
		if part := sh.inherited[i].of(subject); part != nil && at <= part.coveredUntil {
			return true
		}
	}
	return false
}

// savingGroup returns the shard's group that saves an inherited part: the first that overlaps with it.
func (s *Store) savingGroup(sh *shard, all, index uint64) int {
	first := int(index * uint64(s.allLostParts()) / all)
	return max(0, first-sh.index*s.limits.lostParts) / lostPartsPerGroup
}

func (s *Store) writeInherited(w *portionWriter, sh *shard, group int) {
	own, first := uint64(s.allLostParts()), uint64(sh.index*s.limits.lostParts+group*lostPartsPerGroup)
	for _, in := range sh.inherited {
		for index := first * in.all / own; index*own < (first+lostPartsPerGroup)*in.all; index++ {
			if part := in.byIndex[index]; part != nil && s.savingGroup(sh, in.all, index) == group {
				w.writeLostPart(part, in.all, index)
			}
		}
	}
}
