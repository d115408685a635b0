package counters

import "math"

// An entry of a [paymentTable] says that a subject has counted a payment.
// From the top bit down, an entry holds the low bits of the payment's key, the time at which the
// payment was counted (see [tickMillis]), and its [marks]. A zero entry is free.
const (
	changeBits     = 7
	tickBits       = 18 // 22 days; after that, an old entry looks new again
	hashShift      = changeBits + tickBits
	marksMask      = 1<<changeBits - 1
	entriesPerLine = 8

	// tickMillis is the bucket width of the shortest window. All other widths are multiples of it, so a
	// time in ticks determines the bucket in every window.
	tickMillis = minute / bucketsPerWindow
	// maxEntryAge is how long a counted payment is remembered, in ticks.
	maxEntryAge = day / tickMillis
)

// timeMask has the bits of a key that do not choose its place in the table. Up to v0.9.0, they held the time of a
// payment without a transaction id.
const timeMask = math.MaxUint16 << 3

// entryAge returns the age of an entry in ticks. The age can be negative if a concurrent check read
// the clock slightly later.
func entryAge(entry uint64, now int64) int64 { return ticksSince(entry, now/tickMillis) }

func ticksSince(entry uint64, tick int64) int64 {
	age := (tick - int64(entry>>changeBits)) << (64 - tickBits)
	return age >> (64 - tickBits)
}

// countedPayment is the result of a search for a payment's entry.
type countedPayment struct {
	table     *paymentTable // nil if no table has the entry
	entry     uint64
	isCounted bool
}

func (c *countedPayment) marks() marks { return marks(c.entry & marksMask) }

// id returns the id that the payment has in its subject's list.
func (c *countedPayment) id() uint32 { return uint32(c.entry >> hashShift) }

// is reports whether e is the payment's entry in its subject's list. The key of a later attempt cannot be computed once
// the attempt is forgotten, so then time and amount also tell.
func (c *countedPayment) is(e *listEntry, p *Payment) bool {
	return e.id == c.id() || c.table == nil && e.isNear(p.Earlier.At) && e.amount == p.Amount && e.currency() == p.Currency
}

// countedAt returns the time at which the payment counts, to the tick.
func (c *countedPayment) countedAt(p *Payment) int64 {
	if c.table == nil {
		return p.Earlier.At
	}
	if c.marks().has(markPast) {
		return p.At
	}
	return (p.Now/tickMillis - entryAge(c.entry, p.Now)) * tickMillis
}

// forgottenEntry returns the entry that the check p.Earlier once had in the table. It is only for reading.
func (p *Payment) forgottenEntry() countedPayment {
	m := marks(0).with(markUsual, p.Earlier.IsUsual && p.Amount > 0)
	m = m.with(markDenied, p.Earlier.IsDenied)
	return countedPayment{entry: p.Key<<hashShift | uint64(m), isCounted: true}
}

// IsRepetition reports whether the table of payments has the payment.
func (s *Store) IsRepetition(p *Payment) bool { return s.findPayment(p).isCounted }

func (s *Store) findPayment(p *Payment) countedPayment {
	if p.Key == 0 {
		return countedPayment{}
	}
	found := s.payments.find(p)
	for i := range s.resized {
		if t := s.resized[i].Load(); t != nil && !found.isCounted {
			found = t.find(p)
		}
	}
	return found
}

// addPayment adds the entry for a payment that findPayment has not found.
func (s *Store) addPayment(p *Payment, m marks) countedPayment {
	tick := p.Now / tickMillis
	entry := newEntry(p.Key, tick, m)
	s.payments.add(s.payments.setOf(p.Key), entry, tick)
	return countedPayment{s.payments, entry, true}
}

func (c *countedPayment) setMarks(key uint64, m marks) {
	old := c.entry
	c.entry = old&^marksMask | uint64(m)
	c.table.replace(key, old, c.entry)
}

// moveTo changes the time at which the payment was counted.
func (c *countedPayment) moveTo(key uint64, at int64) {
	old := c.entry
	c.entry = newEntry(key, at/tickMillis, c.marks()&^markPast)
	c.table.replace(key, old, c.entry)
}

func newEntry(key uint64, tick int64, m marks) uint64 {
	return key<<hashShift | uint64(tick)&(1<<tickBits-1)<<changeBits | uint64(m)
}
