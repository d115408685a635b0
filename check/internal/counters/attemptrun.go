package counters

import (
	"slices"

	"github.com/risknet/risknet/internal/sys/prefetch"
)

// Many merchants can use one transaction id, and a card tester makes many attempts on one order. They would
// evict each other from their set while the table is almost empty, so they overflow into the following sets.

// maxReach is the number of sets into which a set can overflow.
const maxReach = 7

// attemptRun is the range of sets that may hold an order's attempts, in a locked segment. It is nearly always one set.
type attemptRun struct {
	*attemptSegment
	table *attemptTable
	home  int
}

func (r *attemptRun) unlock() { r.mu.Unlock() }

// setAfter returns the set that lies some steps after the home set. The segment's first set follows its last.
func (r *attemptRun) setAfter(steps uint8) int {
	set := r.home + int(steps)
	if set >= len(r.heads) {
		set -= len(r.heads)
	}
	return set
}

func (r *attemptRun) match(c *Check, now int64) (m match) {
	for steps := range r.heads[r.home].reach + 1 {
		set := r.setAfter(steps)
		for i, tag := range &r.heads[set].tags {
			if tag != uint16(c.Order) {
				continue
			}
			if a := r.at(set, i); a != nil && a.order == c.Order && a.isOfLastDay(now) {
				m.add(a, c)
			}
		}
	}
	return m
}

// find returns the attempt with a hash, or nil.
func (r *attemptRun) find(order, hash uint64, now int64) *attempt {
	for steps := range r.heads[r.home].reach + 1 {
		set := r.setAfter(steps)
		for i, tag := range &r.heads[set].tags {
			if tag != uint16(order) {
				continue
			}
			if a := r.at(set, i); a != nil && a.order == order && a.hash == hash && a.isOfLastDay(now) {
				return a
			}
		}
	}
	return nil
}

// oldest returns the position and the age in seconds of the oldest attempt. A free entry and an attempt from
// a wrong clock count as old.
func (h *attemptHead) oldest(now int64) (position int, oldestAge int64) {
	// Each age carries its position in the low bits, because branches would be unpredictable. The first one wins a tie.
	const last = attemptsPerSet - 1
	nowSeconds, best := now/second, int64(0)
	for i, began := range &h.seconds {
		age := nowSeconds - int64(began)
		best = max(best, max(age, -age)*attemptsPerSet+int64(last-i))
	}
	return last - int(best%attemptsPerSet), best / attemptsPerSet
}

// isCrowded reports whether a full set has overflow from another, or several attempts of one order.
func (h *attemptHead) isCrowded() bool {
	for i, tag := range h.tags {
		if slices.Contains(h.tags[:i], tag) {
			return true
		}
	}
	return h.displaced != 0
}

// prefetchVictim loads the memory that a new attempt will probably take.
func (r *attemptRun) prefetchVictim(now int64) {
	position, _ := r.heads[r.home].oldest(now)
	a := r.at(r.home, position)
	if a == nil {
		a = r.nextFree()
	}
	if a != nil {
		prefetch.Line(a)
	}
}

// victim returns the index of the entry that a new attempt takes. That is the oldest of the home set. If that is still
// needed, it is a much older entry of a following set. In a full table, only a crowded set looks beyond the next.
func (r *attemptRun) victim(now int64) (index int, isFree bool) {
	const maxSeconds = day / second
	position, age := r.heads[r.home].oldest(now)
	for steps := uint8(1); int(steps) <= min(maxReach, len(r.heads)-1) && age <= maxSeconds; steps++ {
		set := r.setAfter(steps)
		if next, nextAge := r.heads[set].oldest(now); nextAge > min(maxSeconds, 2*age+minute/second) {
			return set*attemptsPerSet + next, nextAge > maxSeconds
		}
		if r.hasEvicted && !r.heads[set].isCrowded() {
			break
		}
	}
	return r.home*attemptsPerSet + position, age > maxSeconds
}

func (r *attemptRun) put(index int, a *attempt) *attempt {
	set, position := index/attemptsPerSet, index%attemptsPerSet
	stored := r.claim(set, position)
	*stored = *a
	head, home := &r.heads[set], &r.heads[r.home]
	head.seconds[position], head.tags[position] = a.second, uint16(a.order)
	head.unsaved |= 1 << position
	head.displaced = head.displaced&^(1<<position) | byteOf(set != r.home)<<position
	r.hasUnsaved = true

	if set != r.home {
		home.reach = max(home.reach, uint8((set-r.home+len(r.heads))%len(r.heads)))
	}
	for home.reach > 0 && r.heads[r.setAfter(home.reach)].displaced == 0 {
		home.reach--
	}
	return stored
}

// replace stores a new version of an attempt of the run, and reports whether it differs.
func (r *attemptRun) replace(a, next *attempt) bool {
	if *a == *next {
		return false
	}
	index := r.home * attemptsPerSet
	for a != r.at(index/attemptsPerSet, index%attemptsPerSet) {
		index = (index + 1) % (len(r.heads) * attemptsPerSet)
	}
	r.put(index, next)
	return true
}
