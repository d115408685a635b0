package declared

import (
	"cmp"
	"slices"
)

// A subject's distinct identifiers are sorted by their hashes. Up to sampleSize, they are counted. Beyond that, the
// hash at which a window has sampleSize of them tells their number, with a standard error of 9%. An identifier is
// needless once that many with smaller hashes are newer, so a list grows with the logarithm of their number.
const sampleSize = 128

// sighting has the two newest times of an identifier, in seconds. The older one counts when the newer is left out.
type sighting struct{ hash, last, before uint32 }

// toSeconds rounds up, so that a window is never too short.
func toSeconds(at int64) uint32 { return uint32((max(0, at) + second - 1) / second) }

func findSighting(list []sighting, hash uint32) (int, bool) {
	return slices.BinarySearchFunc(list, hash, func(s sighting, hash uint32) int { return cmp.Compare(s.hash, hash) })
}

func (s *sighting) add(at uint32) {
	s.last, s.before = max(s.last, at), max(s.before, min(s.last, at))
}

// remove takes back a payment that now counts at another time.
func (s *sighting) remove(at uint32) {
	switch at {
	case s.last:
		s.last, s.before = s.before, 0
	case s.before:
		s.before = 0
	}
}

func pruneSightings(start int64, list []sighting) []sighting {
	list = slices.DeleteFunc(list, func(s sighting) bool { return int64(s.last)*second < start })
	if len(list) <= sampleSize {
		return list
	}
	var buffer [sampleSize + 1]uint32 // one more, because a check may leave its own out
	newest := buffer[:0]              // the times of the kept identifiers, oldest first
	return slices.DeleteFunc(list, func(s sighting) bool {
		if len(newest) == len(buffer) {
			if s.last <= newest[0] {
				return true
			}
			newest = slices.Delete(newest, 0, 1)
		}
		i, _ := slices.BinarySearch(newest, s.last)
		newest = slices.Insert(newest, i, s.last)
		return false
	})
}

// countSightings returns the number of identifiers from start to latest, without the payment own.
func countSightings(list []sighting, start, latest int64, own sighting) (count int64) {
	from, to := toSeconds(start), toSeconds(latest)
	for _, s := range list {
		if s.hash == own.hash {
			s.remove(own.last)
		}
		if s.last > to {
			s.last = s.before
		}
		if s.last < from || s.last > to || s.last == 0 {
			continue
		}
		if count++; count == sampleSize {
			return max(sampleSize, (sampleSize-1)<<32/int64(s.hash))
		}
	}
	return count
}
