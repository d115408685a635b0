package counters

import (
	"cmp"
	"slices"

	"github.com/risknet/risknet/check/internal/attempts"
	"github.com/risknet/risknet/rules"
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

// partyOf returns the hash that the store has for an identifier, or 0 for none.
func (s *Store) partyOf(hash uint64) uint32 {
	switch {
	case hash == 0:
		return 0
	case s.isConverted:
		return convertedParty(uint32(attempts.MixBits(hash)))
	}
	return max(1, uint32(Key(hash, 0)))
}

// addSighting adds the payment's distinct identifier once, moves it to the payment's new time, or replaces its stand-in.
func (s *Store) addSighting(sh *shard, e *Event, old, next *entry) {
	wasSighted, isRenamed := old.state().Has(sighted), e.State.Has(Names) && !old.state().Has(Names)
	if wasSighted && (old.at == next.at && !isRenamed || old.state().Has(Names) && !e.State.Has(Names)) {
		return
	}
	next.setState(next.state() | sighted | e.State&Names)
	if wasSighted {
		s.removeSighting(sh, e, old)
	}
	sh.sight(e.Subject, s.partyOf(e.Party), next.at, s.expiry(s.clock(e)))
}

func (s *Store) removeSighting(sh *shard, e *Event, old *entry) {
	list := sh.sightings.Get(e.Subject)
	if i, isKnown := findSighting(list, s.sightedParty(e, old)); isKnown {
		list[i].remove(toSeconds(old.at))
	}
}

// sightedParty returns the identifier with which an entry was added.
func (s *Store) sightedParty(e *Event, old *entry) uint32 {
	if e.State.Has(Names) && !old.state().Has(Names) && e.StandIn != 0 {
		return s.partyOf(e.StandIn)
	}
	return s.partyOf(e.Party)
}

func (sh *shard) sight(subject uint64, party uint32, at, expiry int64) {
	list := sh.sightings.Get(subject)
	if i, isKnown := findSighting(list, party); isKnown {
		list[i].add(toSeconds(at))
		return
	}
	if list = sh.sightings.Extend(subject, 1, func(_ uint64, list []sighting) []sighting { return pruneSightings(expiry, list) }); list != nil {
		i, _ := findSighting(list[:len(list)-1], party)
		copy(list[i+1:], list[i:])
		list[i] = sighting{hash: party, last: toSeconds(at)}
	}
}

// readDistinct leaves out the payment own, which may be nil.
func (s *Store) readDistinct(sh *shard, e *Event, own *entry, start, latest int64) int64 {
	var ownSighting sighting
	if own != nil && own.state().Has(sighted) {
		ownSighting = sighting{hash: s.sightedParty(e, own), last: toSeconds(own.at)}
	}
	count := countSightings(sh.sightings.Get(e.Subject), start, latest, ownSighting)
	if s.isConverted {
		var estimate rules.Reading
		sh.tilesOf(e.Subject^UnnamedParties).read(e, start, latest, nil, &estimate)
		return max(count, estimate.Count, countSightings(sh.sightings.Get(e.Subject^UnnamedParties), start, latest, sighting{}))
	}
	return count
}
