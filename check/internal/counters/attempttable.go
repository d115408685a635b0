package counters

import (
	"math/bits"
	"sync"

	"github.com/risknet/risknet/internal/sys/hugepages"
	"github.com/risknet/risknet/internal/sys/prefetch"
)

// attemptTable holds the newest attempts. An order belongs to one set, where a new attempt replaces the oldest
// or overflows. After that, the table of payments still recognises a check with the same id, payee and amount.
type attemptTable struct {
	heads    []attemptHead
	attempts []attempt // attemptsPerSet for each head
	changed  dirtyBits // a bit for each set with unsaved attempts; nil if they are not saved
}

// attemptHead is the cache line that a check of a new order reads.
type attemptHead struct {
	mu        sync.Mutex
	seconds   [attemptsPerSet]uint32 // as in the attempts; 0 for a free entry
	tags      [attemptsPerSet]uint16 // the low bits of their orders
	unsaved   uint8                  // a bit for each attempt
	displaced uint8                  // a bit for each attempt that has overflowed from an earlier set
	reach     uint8                  // how many following sets may hold attempts of this one
	_         [5]byte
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
}

func (t *attemptTable) lockAt(index int) attemptSet {
	t.heads[index].mu.Lock()
	return attemptSet{&t.heads[index], (*[attemptsPerSet]attempt)(t.attempts[index*attemptsPerSet:])}
}

func (s *attemptSet) unlock() { s.mu.Unlock() }

// addCheck notes a check in the attempt with its hash, or in a new one.
func (r *attemptRun) addCheck(c *Check, isRefused bool) (a *attempt, isNews bool) {
	if a = r.find(c.Order, c.Hash, c.Now); a != nil {
		next := *a
		next.addCheck(c, isRefused)
		return a, r.replace(a, &next)
	}
	first := attempt{order: c.Order, hash: c.Hash, amounts: [2]int64{c.Amount, c.Amount}, parties: c.Parties}
	first.setTime(c.Now)
	first.set(attemptIn, c.IsIn)
	first.set(attemptRefused, isRefused)
	first.set(attemptSettled, !c.IsLater)
	return r.put(r.victim(c.Now), &first), true
}

// end notes that an attempt was approved or has failed, and reports whether that is new.
func (r *attemptRun) end(a *attempt, isApproved bool) bool {
	next := *a
	next.set(attemptApproved, isApproved)
	next.set(attemptRefused, !isApproved)
	next.set(attemptSettled, true)
	return r.replace(a, &next)
}

// restore adds a saved attempt, unless the set is full of newer ones. Of a known one, it takes what cannot be
// taken back.
func (r *attemptRun) restore(saved *attempt, now int64, isCopy bool) {
	known := r.find(saved.order, saved.hash, now)
	if known == nil {
		if index := r.victim(now); r.table.attempts[index].second <= saved.second {
			r.put(index, saved)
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
	r.replace(known, &next)
}
