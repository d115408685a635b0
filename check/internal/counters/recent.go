package counters

import (
	"cmp"
	"iter"
	"math"
	"math/bits"
	"slices"

	"github.com/risknet/risknet/rules"
)

// recentPayment is one payment of one subject.
type recentPayment struct {
	subject  uint64 // 0 if the entry was removed
	at       int64
	amount   int64
	party    Party
	id       uint32 // the low bits of Payment.Key
	currency Currency
	back     uint16 // distance to the previous entry of its chain; 0 for none
	shortcut uint16 // like back, but several links further; a hint that only Warm sets and reads
	isPaid   bool
	flags    uint8
}

const (
	// recentLate is set if an entry before this one has a later time. Otherwise a search for newer
	// payments can end here.
	recentLate = 1 << iota
	recentUnsaved
)

// recentRing holds a shard's newest payments. A new one replaces the oldest, whoever made it. So
// the memory covers the same time for all subjects, and no subject keeps old payments at the cost of
// another's new ones.
//
// Payments whose subjects have the same low hash bits form a chain, newest first. A link to an
// overwritten entry is recognised by its age, so overwriting needs no unlinking.
type recentRing struct {
	chainedTable[recentPayment] // a head is the value of added after the newest entry of its chain

	added  uint32 // number of entries ever added
	next   int    // position of the oldest entry, once the ring is full
	newest int64  // latest time of an entry
}

const (
	bytesPerRecent = 40 + 4 // the entry, and at most one head
	maxRecent      = math.MaxUint16
	// maxAge is the age beyond which no window has a payment.
	maxAge = 30*day + 30*day/bucketsPerWindow
)

// positionAt returns the position of the entry after which age others were added.
func (r *recentRing) positionAt(age uint64) int {
	position := r.next - 1 - int(age)
	if position < 0 {
		position += r.length
	}
	return position
}

// since yields the positions and payments of a subject from a time on, the last added first.
func (r *recentRing) since(subject uint64, from int64) iter.Seq2[int, *recentPayment] {
	return func(yield func(int, *recentPayment) bool) {
		for age := uint64(r.added - *r.head(subject)); age < uint64(r.length); {
			position := r.positionAt(age)
			e := r.at(position)
			if e.subject == subject && e.at >= from && !yield(position, e) {
				return
			}
			if e.back == 0 || e.at < from && e.flags&recentLate == 0 {
				return
			}
			age += uint64(e.back)
		}
	}
}

// has reports whether the ring has a payment at about its time.
func (r *recentRing) has(p *Payment) bool {
	for _, e := range r.since(p.Subject, p.At-maxLead) {
		if e.id == uint32(p.Key) && e.at <= p.At+maxLead {
			return true
		}
	}
	return false
}

// link makes e the newest entry of its chain.
func (r *recentRing) link(e *recentPayment) {
	head := r.head(e.subject)
	r.added++
	e.back, e.shortcut = 0, 0
	if distance := r.added - *head; *head != 0 && distance <= maxRecent {
		e.back = uint16(distance)
	}
	*head = r.added
	e.flags &^= recentLate
	if e.at < r.newest {
		e.flags |= recentLate
	}
	r.newest = max(r.newest, e.at)
}

// relink rebuilds the chains of a ring whose oldest entry is the first.
func (r *recentRing) relink() {
	clear(r.heads)
	r.added, r.next, r.newest = 0, 0, 0
	for position := range r.length {
		r.link(r.at(position))
	}
}

// pushRecent adds a payment to a shard's ring.
func (s *Store) pushRecent(sh *shard, e *recentPayment, now int64) {
	r := &sh.recent
	position := r.length
	if r.isFull() {
		position = r.next
		r.next++
		if r.next == r.length {
			r.next = 0
		}
		if oldest := r.at(position); oldest.subject != 0 && oldest.at <= now {
			sh.lostUntil = max(sh.lostUntil, oldest.at)
		}
	} else {
		if r.makeRoom() {
			r.relink()
		}
		r.length++
	}
	*r.at(position) = *e
	r.link(r.at(position))
	s.touchRecent(sh, position)
}

// sortRecent orders a ring by time, so that the oldest payment is the next to be replaced. It keeps
// at most the newest limit payments.
func (r *Restorer) sortRecent(sh *shard, limit int) {
	ring, sorted := &sh.recent, r.sorted[:0]
	for position := range ring.length {
		if e := ring.at(position); e.subject != 0 {
			sorted = append(sorted, *e)
		}
	}
	r.sorted = sorted
	slices.SortFunc(sorted, func(a, b recentPayment) int { return cmp.Compare(a.at, b.at) })
	if excess := len(sorted) - limit; excess > 0 {
		sh.lostUntil = max(sh.lostUntil, sorted[excess-1].at)
		sorted = sorted[excess:]
	}
	for position := len(sorted); position < ring.length; position++ {
		*ring.at(position) = recentPayment{}
	}
	ring.length = len(sorted)
	for position := range sorted {
		*ring.at(position) = sorted[position]
		r.store.touchRecent(sh, position) // the entry may have moved into a group that is already saved
	}
	ring.relink()
}

// read sets the facts about windows and about today.
func (r *recentRing) read(p *Payment, earlier *countedPayment, into *rules.Velocity) {
	midnight, latest := p.midnightBefore(p.At), p.latest()
	from := p.earliest()
	var parties partyList
	mustSkip := earlier.isCounted
	for _, e := range r.since(p.Subject, from) {
		if mustSkip && earlier.is(e, p) {
			mustSkip = false
			continue
		}
		if e.at > latest {
			continue
		}
		amount := int64(0)
		if e.currency == p.Currency {
			amount = e.amount
		}
		for windows := p.Windows & AllWindows; windows != 0; windows &= windows - 1 {
			if w := bits.TrailingZeros8(windows); p.At-e.at < windowLengths[w] {
				into.Count[w]++
				into.Amount[w] = addCapped(into.Amount[w], amount)
			}
		}
		if p.ReadsToday && e.isPaid && e.at >= midnight {
			into.PaidCountToday++
			into.PaidAmountToday = addCapped(into.PaidAmountToday, amount)
		}
		parties.add(e.party, e.at)
	}
	for w, length := range windowLengths {
		if p.Windows>>w&1 == 1 {
			into.Parties[w] = parties.countSince(p.At - length + 1)
		}
	}
	if parties.isFull() {
		r.estimateParties(p, from, into)
	}
}

// estimateParties raises the numbers of counterparties of a subject that has too many for a
// partyList. Such a subject is in the ring only if all buckets belong to busier ones.
func (r *recentRing) estimateParties(p *Payment, from int64, into *rules.Velocity) {
	var parties partyCounter
	for _, e := range r.since(p.Subject, from) {
		parties.add(e.party, e.at, p.Now)
	}
	for w, length := range windowLengths {
		if p.Windows>>w&1 == 1 {
			into.Parties[w] = max(into.Parties[w], parties.count(w, p.At-length, p.latest(), 0, 0))
		}
	}
}
