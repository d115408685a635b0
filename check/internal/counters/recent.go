package counters

import (
	"math/bits"

	"github.com/risknet/risknet/rules"
)

// recentPayment is one payment of one subject, as it is saved.
type recentPayment struct {
	subject  uint64
	at       int64
	amount   int64
	party    Party
	id       uint32 // the low bits of Payment.Key
	currency Currency

	isPaid, isApproved bool
}

// maxAge is the age beyond which no window has a payment.
const maxAge = 30*day + 30*day/bucketsPerWindow

// listEntry is a recentPayment in a block of its subject.
type listEntry struct {
	stamp  uint64 // from the top bit down: time, flags, currency
	amount int64
	party  Party
	id     uint32
}

const (
	entryPaid      = 1 << 16
	entryUnsaved   = 1 << 17
	entryApproved  = 1 << 18
	entryTimeShift = 19
)

func (e *recentPayment) pack() listEntry {
	packed := listEntry{stamp: uint64(e.at)<<entryTimeShift | uint64(e.currency), amount: e.amount, party: e.party, id: e.id}
	packed.setState(e.isPaid, e.isApproved)
	return packed
}

func (e *listEntry) unpack(subject uint64) recentPayment {
	return recentPayment{
		subject: subject, at: e.at(), amount: e.amount, party: e.party, id: e.id, currency: e.currency(),
		isPaid: e.isPaid(), isApproved: e.isApproved(),
	}
}

func (e *listEntry) at() int64          { return int64(e.stamp >> entryTimeShift) }
func (e *listEntry) currency() Currency { return Currency(e.stamp) }
func (e *listEntry) isPaid() bool       { return e.stamp&entryPaid != 0 }
func (e *listEntry) isApproved() bool   { return e.stamp&entryApproved != 0 }

func (e *listEntry) setTime(at int64) {
	e.stamp = uint64(at)<<entryTimeShift | e.stamp&(1<<entryTimeShift-1)
}

// setState never undoes an approval.
func (e *listEntry) setState(isPaid, isApproved bool) {
	e.stamp |= uint64(byteOf(isApproved)) * entryApproved
	e.stamp = e.stamp&^entryPaid | uint64(byteOf(isPaid || e.isApproved()))*entryPaid
}

// isNear reports whether a time can be that of the same payment at another node.
func (e *listEntry) isNear(at int64) bool { return max(e.at()-at, at-e.at()) <= maxLead }

// findEntry returns the payment with an id at about a time, or nil.
func (t *subjectTable) findEntry(subject uint64, id uint32, at int64) (*block, *listEntry) {
	for b, e := range t.payments(subject) {
		if e.id == id && e.isNear(at) {
			return b, e
		}
	}
	return nil, nil
}

// findOwn returns the entry of a counted payment, or nil. An id can come again after a day, so it is the newest match.
func (t *subjectTable) findOwn(p *Payment, earlier *countedPayment) (in *block, own *listEntry) {
	for b, e := range t.payments(p.Subject) {
		if earlier.is(e, p) && (own == nil || e.at() > own.at()) {
			in, own = b, e
		}
	}
	return in, own
}

// read sets the facts about windows and about today, for a subject that is not busy. first is its first block.
func (t *subjectTable) read(first *block, p *Payment, earlier *countedPayment, into *rules.Velocity) {
	from, latest := p.earliest(), p.latest()
	var parties partyList
	var own *listEntry
	if earlier.isCounted {
		_, own = t.findOwn(p, earlier)
	}
	for b := first; b != nil; b = t.findFrom(b.next, p.Subject) {
		entries := b.entries()
		for windows := p.Windows & AllWindows; windows != 0; windows &= windows - 1 {
			w := bits.TrailingZeros8(windows)
			count, amount := sumEntries(entries, own, max(from, p.At-windowLengths[w]+1), latest, 0, p.Currency)
			into.Count[w], into.Amount[w] = into.Count[w]+count, addCapped(into.Amount[w], amount)
		}
		if p.ReadsToday {
			count, amount := sumEntries(entries, own, max(from, p.midnightBefore(p.At)), latest, entryPaid, p.Currency)
			into.PaidCountToday, into.PaidAmountToday = into.PaidCountToday+count, addCapped(into.PaidAmountToday, amount)
		}
		for i := len(entries) - 1; i >= 0 && p.Windows != 0 && !parties.isFull(); i-- {
			if e := &entries[i]; from <= e.at() && e.at() <= latest && e != own {
				parties.add(e.party, e.at())
			}
		}
	}
	for windows := p.Windows & AllWindows; windows != 0; windows &= windows - 1 {
		w := bits.TrailingZeros8(windows)
		if start := max(from, p.At-windowLengths[w]+1); parties.isFull() {
			into.Parties[w] = t.countManyParties(p.Subject, start, latest, own)
		} else {
			into.Parties[w] = parties.countSince(start)
		}
	}
}

// sumEntries counts the payments between two times that have the given flags, except own. It sums those in one currency.
func sumEntries(entries []listEntry, own *listEntry, from, to int64, flags uint64, currency Currency) (count, amount int64) {
	for i := range entries {
		if e := &entries[i]; from <= e.at() && e.at() <= to && e.stamp&flags == flags && e != own {
			count++
			if e.currency() == currency {
				amount = addCapped(amount, e.amount)
			}
		}
	}
	return count, amount
}

// countManyParties counts the counterparties of one window, without the payment own. The result is an estimate if they
// are too many for a partyList.
func (t *subjectTable) countManyParties(subject uint64, from, to int64, own *listEntry) int64 {
	var exact partyList
	var isStamped [sketchRows * sketchColumns]bool
	stamped := 0
	for _, e := range t.payments(subject) {
		if e == own || e.party == 0 || e.at() < from || e.at() > to {
			continue
		}
		if !exact.isFull() {
			exact.add(e.party, e.at())
		}
		cell := &isStamped[e.party.cell()]
		stamped += int(byteOf(!*cell))
		*cell = true
	}
	if !exact.isFull() {
		return int64(exact.length)
	}
	return max(int64(exact.length), int64(partyEstimates()[stamped]))
}
