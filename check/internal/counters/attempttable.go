package counters

import (
	"math/bits"
	"sync"

	"github.com/risknet/risknet/internal/sys/hugepages"
	"github.com/risknet/risknet/internal/sys/prefetch"
)

// attemptTable holds the newest attempts. All attempts of an order are in one set, where a new one replaces the
// oldest. After that, the table of payments still recognises a check with the same id, payee and amount.
type attemptTable struct {
	heads    []attemptHead
	attempts []attempt // attemptsPerSet for each head
	changed  dirtyBits // a bit for each set with unsaved attempts; nil if they are not saved
}

// attemptHead is the cache line that a check of a new order reads.
type attemptHead struct {
	mu      sync.Mutex
	seconds [attemptsPerSet]uint32 // as in the attempts; 0 for a free entry
	tags    [attemptsPerSet]uint16 // the low bits of their orders
	unsaved uint8                  // a bit for each attempt
	_       [7]byte
}

const (
	attemptsPerSet = 8
	// paymentsPerAttempt entries in the table of payments come with one attempt.
	paymentsPerAttempt = 8
	// BytesPerPayment is the memory for an entry in the table of payments, with its share of an attempt.
	BytesPerPayment = 8 + (64+64/attemptsPerSet)/paymentsPerAttempt
)

func newAttemptTable(payments int) attemptTable {
	sets := divideUp(payments, paymentsPerAttempt*attemptsPerSet)
	return attemptTable{heads: hugepages.Make[attemptHead](sets), attempts: hugepages.Make[attempt](sets * attemptsPerSet)}
}

func (t *attemptTable) setIndex(order uint64) int {
	i, _ := bits.Mul64(order, uint64(len(t.heads)))
	return int(i)
}

// PrefetchOrder starts to load the memory in which Identify looks for an order.
func (s *Store) PrefetchOrder(order uint64) {
	prefetch.Line(&s.attempts.heads[s.attempts.setIndex(order)].mu)
}

// attemptSet is a locked set.
type attemptSet struct {
	*attemptHead
	attempts *[attemptsPerSet]attempt
	index    int
	changed  dirtyBits
}

func (t *attemptTable) lock(order uint64) attemptSet { return t.lockAt(t.setIndex(order)) }

func (t *attemptTable) lockAt(index int) attemptSet {
	t.heads[index].mu.Lock()
	return attemptSet{&t.heads[index], (*[attemptsPerSet]attempt)(t.attempts[index*attemptsPerSet:]), index, t.changed}
}

func (s *attemptSet) unlock() { s.mu.Unlock() }

func (s *attemptSet) isOf(i int, order uint64, now int64) bool {
	return s.tags[i] == uint16(order) && s.attempts[i].order == order && s.attempts[i].isOfLastDay(now)
}

func (s *attemptSet) match(c *Check, now int64) (m match) {
	for i := range attemptsPerSet {
		if s.isOf(i, c.Order, now) {
			m.add(&s.attempts[i], c)
		}
	}
	return m
}

// find returns the attempt with a hash, or nil.
func (s *attemptSet) find(order, hash uint64, now int64) *attempt {
	for i := range attemptsPerSet {
		if s.isOf(i, order, now) && s.attempts[i].hash == hash {
			return &s.attempts[i]
		}
	}
	return nil
}

// oldest returns the position that a new attempt takes. An attempt from a wrong clock counts as old too.
func (s *attemptSet) oldest(now int64) (position int) {
	oldestAge := int64(-1)
	for i, began := range s.seconds {
		age := now/second - int64(began)
		if age = max(age, -age); age > oldestAge {
			position, oldestAge = i, age
		}
	}
	return position
}

func (s *attemptSet) prefetchOldest(now int64) { prefetch.Line(&s.attempts[s.oldest(now)].order) }

func (s *attemptSet) put(position int, a *attempt) *attempt {
	s.attempts[position] = *a
	s.seconds[position], s.tags[position] = a.second, uint16(a.order)
	s.unsaved |= 1 << position
	s.changed.set(uint64(s.index))
	return &s.attempts[position]
}

// replace stores a new version of an attempt of the set, and reports whether it differs.
func (s *attemptSet) replace(a, next *attempt) bool {
	if *a == *next {
		return false
	}
	for i := range s.attempts {
		if a == &s.attempts[i] {
			s.put(i, next)
		}
	}
	return true
}

// addCheck notes a check in the attempt with its hash, or in a new one.
func (s *attemptSet) addCheck(c *Check, isRefused bool) (a *attempt, isNews bool) {
	if a = s.find(c.Order, c.Hash, c.Now); a != nil {
		next := *a
		next.addCheck(c, isRefused)
		return a, s.replace(a, &next)
	}
	first := attempt{order: c.Order, hash: c.Hash, amounts: [2]int64{c.Amount, c.Amount}, parties: c.Parties}
	first.setTime(c.Now)
	first.set(attemptIn, c.IsIn)
	first.set(attemptRefused, isRefused)
	first.set(attemptSettled, !c.IsLater)
	return s.put(s.oldest(c.Now), &first), true
}

// end notes that an attempt was approved or has failed, and reports whether that is new.
func (s *attemptSet) end(a *attempt, isApproved bool) bool {
	next := *a
	next.set(attemptApproved, isApproved)
	next.set(attemptRefused, !isApproved)
	next.set(attemptSettled, true)
	return s.replace(a, &next)
}

// restore adds a saved attempt, unless the set is full of newer ones. Of a known one, it takes what cannot be
// taken back.
func (s *attemptSet) restore(saved *attempt, now int64, isCopy bool) {
	known := s.find(saved.order, saved.hash, now)
	if known == nil {
		if position := s.oldest(now); s.seconds[position] <= saved.second {
			s.put(position, saved)
		}
		return
	}
	if !isCopy { // the known version is newer
		return
	}
	next := *known
	if known.amounts[0] == known.amounts[1] && known.amounts[0] == saved.amounts[0] && saved.amounts[0] != saved.amounts[1] {
		next.amounts, next.flags = saved.amounts, saved.flags
	}
	next.flags |= (known.flags | saved.flags) & (attemptIn | attemptApproved | attemptSettled)
	for _, id := range saved.parties {
		next.parties.put(id)
	}
	s.replace(known, &next)
}
