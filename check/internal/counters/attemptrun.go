package counters

import (
	"slices"

	"github.com/risknet/risknet/internal/sys/prefetch"
)

// Many merchants can use one transaction id, and a card tester makes many attempts on one order. They would
// evict each other from their set while the table is almost empty, so they overflow into the following sets.

// maxReach is the number of sets into which a set can overflow.
const maxReach = 7

// attemptRun is the locked range of sets that may hold an order's attempts. It is nearly always one set.
// Sets are locked in ascending order, so two runs cannot deadlock.
type attemptRun struct {
	table      *attemptTable
	home, last int
}

func (t *attemptTable) lock(order uint64) attemptRun {
	home := t.setIndex(order)
	t.heads[home].mu.Lock()
	r := attemptRun{t, home, home}
	for range t.heads[home].reach {
		r.extend()
	}
	return r
}

func (r *attemptRun) extend() {
	r.last++
	r.table.heads[r.last].mu.Lock()
}

func (r *attemptRun) unlock() {
	for i := r.home; i <= r.last; i++ {
		r.table.heads[i].mu.Unlock()
	}
}

func (r *attemptRun) match(c *Check, now int64) (m match) {
	for set := r.home; set <= r.last; set++ {
		for i, tag := range &r.table.heads[set].tags {
			if tag != uint16(c.Order) {
				continue
			}
			if a := &r.table.attempts[set*attemptsPerSet+i]; a.order == c.Order && a.isOfLastDay(now) {
				m.add(a, c)
			}
		}
	}
	return m
}

// find returns the attempt with a hash, or nil.
func (r *attemptRun) find(order, hash uint64, now int64) *attempt {
	for set := r.home; set <= r.last; set++ {
		for i, tag := range &r.table.heads[set].tags {
			if tag != uint16(order) {
				continue
			}
			if a := &r.table.attempts[set*attemptsPerSet+i]; a.order == order && a.hash == hash && a.isOfLastDay(now) {
				return a
			}
		}
	}
	return nil
}

// oldest returns the position and the age in seconds of the oldest attempt. A free entry and an attempt from
// a wrong clock count as old.
func (h *attemptHead) oldest(now int64) (position int, oldestAge int64) {
	oldestAge = -1
	for i, began := range h.seconds {
		age := now/second - int64(began)
		if age = max(age, -age); age > oldestAge {
			position, oldestAge = i, age
		}
	}
	return position, oldestAge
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

func (r *attemptRun) prefetchOldest(now int64) {
	position, _ := r.table.heads[r.home].oldest(now)
	prefetch.Line(&r.table.attempts[r.home*attemptsPerSet+position].order)
}

// victim returns the index of the entry that a new attempt takes. That is the oldest of the home set, unless
// the set is crowded and a following one has a much older entry.
func (r *attemptRun) victim(now int64) int {
	heads := r.table.heads
	position, age := heads[r.home].oldest(now)
	end := min(r.home+maxReach, len(heads)-1)
	for set := r.home; set < end && age <= day/second && heads[set].isCrowded(); set++ {
		if set == r.last {
			r.extend()
		}
		if next, nextAge := heads[set+1].oldest(now); nextAge > 2*age+minute/second {
			return (set+1)*attemptsPerSet + next
		}
	}
	return r.home*attemptsPerSet + position
}

func (r *attemptRun) put(index int, a *attempt) *attempt {
	t, set, position := r.table, index/attemptsPerSet, index%attemptsPerSet
	t.attempts[index] = *a
	head, home := &t.heads[set], &t.heads[r.home]
	head.seconds[position], head.tags[position] = a.second, uint16(a.order)
	head.unsaved |= 1 << position
	head.displaced = head.displaced&^(1<<position) | byteOf(set != r.home)<<position
	t.changed.set(uint64(set))

	home.reach = max(home.reach, uint8(set-r.home))
	for home.reach > 0 && t.heads[r.home+int(home.reach)].displaced == 0 {
		home.reach--
	}
	return &t.attempts[index]
}

// replace stores a new version of an attempt of the run, and reports whether it differs.
func (r *attemptRun) replace(a, next *attempt) bool {
	if *a == *next {
		return false
	}
	index := r.home * attemptsPerSet
	for a != &r.table.attempts[index] {
		index++
	}
	r.put(index, next)
	return true
}
