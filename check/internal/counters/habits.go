package counters

import (
	"iter"
	"math"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// habit holds the usual amounts of one subject in one currency. Sums of whole numbers are exact up to
// 2^53, so the order of the payments makes no difference.
//
// The float64 conversions in this file force rounding after each operation. Without them, some
// processors would use fused multiply-add, and nodes would get different results.
type habit struct {
	subject  uint64 // 0 for a free entry
	sum      float64
	squares  float64
	count    uint32 // for signsCurrency: the signs
	minute   uint32 // of the last payment, since 1970
	next     uint32 // position of the next entry in its chain, plus 1
	currency Currency
	removals uint8 // how often something was taken back; see isAheadOf
	flags    uint8
}

const (
	habitUnsaved  = 1 << iota
	habitRestored // its saved record was added
	habitOfAddress
)

const (
	// BytesPerHabit is the memory for one habit: the entry, and at most one head.
	BytesPerHabit = 40 + 4
	// MinUsualAmounts is the number of payments from which a habit is reliable.
	MinUsualAmounts = 10
	// IdleMillis is how long a habit is remembered after its last payment.
	IdleMillis = risk.RetentionMillis
	// spreadDivisor sets a floor of mean/8 on the standard deviation. Otherwise a payment of 10.49 would
	// look unusual for somebody who always pays 9.99.
	spreadDivisor = 8
)

func (h *habit) last() int64 { return int64(h.minute) * minute }

// lastUntil returns the end of the minute of the last payment.
func (h *habit) lastUntil() int64 { return h.last() + minute - 1 }

func (h *habit) add(amount int64) {
	if h.count == math.MaxUint32 {
		return
	}
	h.count++
	h.sum += float64(amount)
	h.squares += float64(float64(amount) * float64(amount))
}

// remove undoes an earlier add of amount.
func (h *habit) remove(amount int64) {
	h.noteRemoval()
	if h.count <= 1 {
		h.count, h.sum, h.squares = 0, 0, 0
		return
	}
	h.count--
	h.sum = max(0, h.sum-float64(amount))
	h.squares = max(0, h.squares-float64(float64(amount)*float64(amount)))
}

func (h *habit) noteRemoval() {
	if h.removals < math.MaxUint8 {
		h.removals++
	}
}

// isAheadOf reports whether h has seen more changes than other.
func (h *habit) isAheadOf(other *habit) bool {
	return uint64(h.count)+2*uint64(h.removals) > uint64(other.count)+2*uint64(other.removals)
}

func (h *habit) mean() float64 { return h.sum / float64(h.count) }

// deviations returns the sum of the squared differences from the mean.
func (h *habit) deviations() float64 { return max(0, h.squares-float64(h.sum*h.mean())) }

// mayContain reports whether amount could have been added to h. The amount can be missing, for
// example if the node lost the payer's data after the payment. Removing a missing amount would make
// the mean or the variance far too small.
func (h *habit) mayContain(amount int64) bool {
	const tolerance = 1.001 // earlier releases saved rounded values
	count, difference := float64(h.count), float64(amount)-h.mean()
	return float64(amount) <= h.sum && float64(difference*difference)*count <= float64(h.deviations()*(count-1))*tolerance
}

// setFacts stores the statistics in facts, along with how far amount exceeds the mean.
func (h *habit) setFacts(amount int64, facts *rules.Velocity) {
	if h.count == 0 {
		return
	}
	const largest = 1 << 62 // beyond int64, conversions differ between processors
	facts.Payments = int64(h.count)
	facts.Mean = int64(min(h.mean(), largest))
	if h.count > 1 {
		facts.Spread = int64(min(math.Sqrt(h.deviations()/float64(h.count-1)), largest))
	}
	if amount > facts.Mean {
		difference := min(amount-facts.Mean, math.MaxInt64/100) * 100
		facts.Excess = difference / max(1, facts.Spread, facts.Mean/spreadDivisor)
	}
}

// rank orders entries for eviction, lowest first. It is the minute of the last payment plus three
// days per payment, at most thirty days. So a one-time visitor is evicted before a weekly customer.
// Addresses go first, because most appear only once and would crowd out the customers.
func (h *habit) rank() int64 {
	const perPayment = 3 * day / minute
	switch {
	case h.flags&habitOfAddress != 0:
		return int64(h.minute) - MinUsualAmounts*perPayment
	case h.currency == signsCurrency:
		return int64(h.minute) + MinUsualAmounts*perPayment
	}
	return int64(h.minute) + int64(min(h.count, MinUsualAmounts))*perPayment
}

// habitTable is a hash table with chains. All habits of a subject are in one chain, and an entry
// keeps its position.
type habitTable struct {
	chainedTable[habit] // a head is the position of the first entry of its chain, plus 1

	cursor int // where the search for an entry to evict continues
	// lostUntil is the time of the last payment of the customer's habit that was evicted last.
	lostUntil int64
}

// of yields the positions and habits of a subject.
func (t *habitTable) of(subject uint64) iter.Seq2[int, *habit] {
	return func(yield func(int, *habit) bool) {
		for link := *t.head(subject); link != 0; link = t.at(int(link - 1)).next {
			if h := t.at(int(link - 1)); h.subject == subject && !yield(int(link-1), h) {
				return
			}
		}
	}
}

// positionOf returns the position of a habit, or -1.
func (t *habitTable) positionOf(subject uint64, currency Currency) int {
	for position, h := range t.of(subject) {
		if h.currency == currency {
			return position
		}
	}
	return -1
}

func (t *habitTable) find(subject uint64, currency Currency) *habit {
	if position := t.positionOf(subject, currency); position >= 0 {
		return t.at(position)
	}
	return nil
}

func (t *habitTable) link(position int) {
	h := t.at(position)
	head := t.head(h.subject)
	h.next, *head = *head, uint32(position+1)
}

func (t *habitTable) remove(position int) {
	h := t.at(position)
	if h.subject == 0 {
		return
	}
	link := t.head(h.subject)
	for int(*link) != position+1 {
		link = &t.at(int(*link - 1)).next
	}
	*link = h.next
	*h = habit{}
}

// relink builds the chains for new heads.
func (t *habitTable) relink() {
	for position := range t.length {
		if t.at(position).subject != 0 {
			t.link(position)
		}
	}
}

// evictionCandidates is the number of entries among which the lowest rank is evicted.
const evictionCandidates = 16

// insert adds a new habit and returns its position. It returns -1 if the table is full of habits
// that rank higher.
func (t *habitTable) insert(h *habit) int {
	position := t.length
	if t.isFull() {
		position = t.evict(h)
	} else {
		if t.makeRoom() {
			t.relink()
		}
		t.length++
	}
	if position >= 0 {
		*t.at(position) = *h
		t.link(position)
	}
	return position
}

// evict frees an entry for h and returns its position, or -1.
func (t *habitTable) evict(h *habit) int {
	position, lowest := -1, h
	for range evictionCandidates {
		t.cursor = (t.cursor + 1) % t.length
		candidate := t.at(t.cursor)
		if candidate.subject == 0 {
			return t.cursor
		}
		// A new customer's habit has no payment yet. It must get its chance, or a full table would
		// never learn another customer.
		isNewCustomer := position < 0 && h.count == 0 && h.flags&habitOfAddress == 0
		if candidate.rank() <= lowest.rank() || isNewCustomer {
			position, lowest = t.cursor, candidate
		}
	}
	if lowest.flags&habitOfAddress == 0 {
		t.lostUntil = lowest.last()
	}
	if position >= 0 {
		t.remove(position)
	}
	return position
}

// putHabit adds a habit that the shard does not have.
func (s *Store) putHabit(sh *shard, h habit) {
	if position := sh.habits.insert(&h); position >= 0 {
		s.touchHabitAt(sh, position)
	}
}

// touchHabit returns a habit for a change, and records that the subject has paid. It returns nil if
// there is no such habit and it may not or cannot be created.
func (s *Store) touchHabit(sh *shard, p *Payment, currency Currency, mayCreate bool) *habit {
	position := sh.habits.positionOf(p.Subject, currency)
	if position < 0 && mayCreate {
		created := habit{subject: p.Subject, currency: currency, minute: uint32(p.At / minute)}
		if p.IsAddress {
			created.flags = habitOfAddress
		}
		position = sh.habits.insert(&created)
	}
	if position < 0 {
		return nil
	}
	h := s.touchHabitAt(sh, position)
	// The first test spares nearly all payments the call of clockBounds.
	if p.Now-h.lastUntil() > IdleMillis && s.boundsAt(p.Now).isIdle(h.lastUntil()) {
		h.count, h.sum, h.squares = 0, 0, 0
	}
	h.moveTo(max(p.At, h.last()))
	return h
}

// moveTo sets the time of the last payment.
func (h *habit) moveTo(last int64) {
	if h.currency == signsCurrency {
		h.count = uint32(signs(h.count).shiftDays(h.last(), last))
	}
	h.minute = uint32(last / minute)
}

// setUsual adds the amount of a counted payment to the habit, or removes it.
func (s *Store) setUsual(sh *shard, p *Payment, isUsual bool) {
	h := s.touchHabit(sh, p, p.Currency, isUsual)
	switch {
	case h == nil:
	case isUsual:
		h.add(p.Amount)
	default:
		h.remove(p.Amount)
	}
}

// readHabit sets the facts about usual amounts and signs.
func (s *Store) readHabit(sh *shard, p *Payment, earlier *countedPayment, into *rules.Velocity) {
	for _, h := range sh.habits.of(p.Subject) {
		switch {
		case h.currency == signsCurrency:
			into.StolenCardSigns = signs(h.count).shiftDays(h.last(), p.Now).count()
		case h.currency == p.Currency && p.Now-h.lastUntil() <= IdleMillis:
			others := *h
			if earlier.isCounted && earlier.marks().has(markUsual) {
				others.remove(p.countedAmount(earlier))
			}
			others.setFacts(p.Amount, into)
		}
	}
}
