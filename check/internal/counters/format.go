package counters

import (
	"encoding/binary"
	"errors"
	"math"
	"math/bits"
	"slices"
)

// A portion is one chunk of saved counters. Its first byte is its type; legacy.go has the types 1
// to 3. Below, the left column is a field's encoding or its size in bytes. Fixed-size numbers are
// little-endian. A varint is flagged by a redundant last byte of zero, which releases up to v0.6.0 read past.
//
// Type 4 has the number of sets in the [paymentTable] as a uvarint, and then for each line with entries
//
//	uvarint its set minus the previous line's set; flagged if the entries are approved, so a line can appear twice
//	1       bitmap of the entries that follow
//	8       each entry
//
// If the number of sets is 0, the portion has attempts instead. So v0.4.0 skips it, like a table of another size.
// For each attempt:
//
//	8, 8    order, hash
//	1       flags
//	varint  time from its first check to this portion
//	varint  first amount
//	varint  second amount minus the first
//	1       number of identifiers, and then 4 bytes for each
//
// Type 5 has for each listed payment
//
//	8, 4, 4, 2  subject, counterparty, id, currency
//	1           1 if it is paid
//	varint      time from the payment to this portion; flagged if it is approved
//	varint      amount
//
// Type 6 has for each busy subject its hash in 8 bytes, and then a varint for each number that
// [busySubject.eachNumber] visits, and for each cell of its sketch.
//
// Type 7 has for each habit
//
//	8, 4, 2  subject, minute of the last payment, currency
//	1, 1     removals; 1 for an address
//	uvarint  count
//	uvarint  sum, as a byte-reversed float64, so that common values are short
//	uvarint  sum of squares, in the same form
//
// Type 8 has for each [lostSketch]
//
//	uvarint, uvarint  number of parts in the store, and index of its part
//	varint            the part's coveredUntil
//	1                 measure
//	varint, varint    expiry, and time of the newest payment
//	2                 each cell
const (
	paymentsPortion = 4
	recentPortion   = 5
	busyPortion     = 6
	habitsPortion   = 7
	lostPortion     = 8

	setsOfAttempts = 0
)

var (
	byteOrder     = binary.LittleEndian
	errBadPortion = errors.New("the saved payment counters have an invalid format")
)

// IsPaymentsPortion reports whether a portion belongs to the tables that recognise repeated payments.
func IsPaymentsPortion(portion []byte) bool {
	return len(portion) > 0 && (portion[0] == paymentsPortion || portion[0] == legacyPaymentsPortion)
}

func byteOf(isSet bool) byte {
	if isSet {
		return 1
	}
	return 0
}

// flagVarint flags the varint at the end of dst, without changing its value.
func flagVarint(dst []byte, isSet bool) []byte {
	if !isSet {
		return dst
	}
	const continues = 0x80
	dst[len(dst)-1] |= continues
	return append(dst, 0)
}

// isFlagged reports whether the next varint is flagged.
func (r *reader) isFlagged() bool {
	_, length := binary.Uvarint(r.data)
	return length > 1 && r.data[length-1] == 0
}

func (e *recentPayment) appendTo(dst []byte, now int64) []byte {
	dst = byteOrder.AppendUint64(dst, e.subject)
	dst = byteOrder.AppendUint32(dst, uint32(e.party))
	dst = byteOrder.AppendUint32(dst, e.id)
	dst = byteOrder.AppendUint16(dst, uint16(e.currency))
	dst = append(dst, byteOf(e.isPaid))
	dst = flagVarint(binary.AppendVarint(dst, now-e.at), e.isApproved)
	return binary.AppendVarint(dst, e.amount)
}

func (r *reader) recent(savedAt int64) (e recentPayment) {
	e.subject = r.subject()
	e.party = Party(r.uint32())
	e.id = r.uint32()
	e.currency = Currency(r.uint16())
	e.isPaid = r.byte() == 1
	e.isApproved = r.isFlagged()
	e.at = savedAt - r.varint()
	e.amount = r.varint()
	r.require(e.at >= 0)
	return e
}

func (a *attempt) appendTo(dst []byte, now int64) []byte {
	dst = byteOrder.AppendUint64(dst, a.order)
	dst = byteOrder.AppendUint64(dst, a.hash)
	dst = append(dst, byte(a.flags))
	dst = binary.AppendVarint(dst, now-a.at())
	dst = binary.AppendVarint(dst, a.amounts[0])
	dst = binary.AppendVarint(dst, a.amounts[1]-a.amounts[0])
	parties := a.parties[:]
	if end := slices.Index(parties, 0); end >= 0 {
		parties = parties[:end]
	}
	dst = append(dst, byte(len(parties)))
	for _, id := range parties {
		dst = byteOrder.AppendUint32(dst, id)
	}
	return dst
}

func (r *reader) attempt(savedAt int64) (a attempt) {
	a.order = r.subject()
	a.hash = r.subject()
	a.flags = attemptFlags(r.byte())
	at := savedAt - r.varint()
	r.require(at >= 0)
	a.setTime(at)
	a.amounts[0] = r.varint()
	a.amounts[1] = a.amounts[0] + r.varint()
	for range r.byte() {
		a.parties.put(r.uint32())
	}
	return a
}

// eachNumber replaces each number of b, except its cells, by the result of visit, in the order of the format.
func (b *busySubject) eachNumber(visit func(int64) int64) {
	short := func(n *uint32) { *n = uint32(visit(int64(*n))) }
	long := func(n *int64) { *n = visit(*n) }
	long(&b.last)
	long(&b.paidDay)
	long(&b.paidCount)
	for i := range allBuckets {
		short(&b.numbers[i])
		short(&b.counts[i])
	}
	for i := range b.currencies {
		c := &b.currencies[i]
		long(&c.last)
		if c.last == 0 {
			continue
		}
		c.currency = Currency(visit(int64(c.currency)))
		long(&c.paidAmount)
		for j := range c.amounts {
			long(&c.amounts[j])
		}
	}
	for i := range b.parties.newest {
		t := &b.parties.newest[i]
		short((*uint32)(&t.party))
		short(&t.last)
		short(&t.before)
	}
}

func (b *busySubject) appendTo(dst []byte, subject uint64) []byte {
	dst = byteOrder.AppendUint64(dst, subject)
	b.eachNumber(func(n int64) int64 {
		dst = binary.AppendVarint(dst, n)
		return n
	})
	return b.parties.appendCells(dst)
}

// appendCells writes a varint for each cell. They are most of a save, so they do not go through eachNumber.
func (c *partyCounter) appendCells(dst []byte) []byte {
	for _, stamp := range &c.cells {
		if stamp == 0 {
			dst = append(dst, 0)
		} else {
			dst = binary.AppendVarint(dst, int64(stamp))
		}
	}
	return dst
}

func (r *reader) busy(into *busySubject) (subject uint64) {
	subject = r.subject()
	*into = busySubject{}
	into.eachNumber(func(int64) int64 { return r.varint() })
	for i := range into.parties.cells {
		into.parties.cells[i] = uint32(r.varint())
	}
	r.require(into.paidCount >= 0)
	return subject
}

func (h *habit) appendTo(dst []byte) []byte {
	dst = byteOrder.AppendUint64(dst, h.subject)
	dst = byteOrder.AppendUint32(dst, h.minute)
	dst = byteOrder.AppendUint16(dst, uint16(h.currency))
	dst = append(dst, h.removals, byteOf(h.flags&habitOfAddress != 0))
	dst = binary.AppendUvarint(dst, uint64(h.count))
	dst = binary.AppendUvarint(dst, bits.ReverseBytes64(math.Float64bits(h.sum)))
	return binary.AppendUvarint(dst, bits.ReverseBytes64(math.Float64bits(h.squares)))
}

func (r *reader) habit() (h habit) {
	h.subject = r.subject()
	h.minute = r.uint32()
	h.currency = Currency(r.uint16())
	h.removals = r.byte()
	if r.byte() == 1 {
		h.flags = habitOfAddress
	}
	h.count = uint32(r.uvarint())
	h.sum = r.float()
	h.squares = r.float()
	return h
}

// reader reads a portion. After the first error, failed is true and all results are meaningless.
type reader struct {
	data   []byte
	failed bool
}

func (r *reader) require(isValid bool) { r.failed = r.failed || !isValid }
func (r *reader) hasMore() bool        { return len(r.data) > 0 && !r.failed }

func (r *reader) bytes(n int) []byte {
	r.require(len(r.data) >= n)
	if r.failed {
		return make([]byte, n)
	}
	b := r.data[:n]
	r.data = r.data[n:]
	return b
}

func (r *reader) byte() byte     { return r.bytes(1)[0] }
func (r *reader) uint16() uint16 { return byteOrder.Uint16(r.bytes(2)) }
func (r *reader) uint32() uint32 { return byteOrder.Uint32(r.bytes(4)) }
func (r *reader) uint64() uint64 { return byteOrder.Uint64(r.bytes(8)) }

func (r *reader) subject() uint64 {
	subject := r.uint64()
	r.require(subject != 0)
	return subject
}

func (r *reader) uvarint() uint64 {
	v, n := binary.Uvarint(r.data)
	r.require(n > 0)
	r.bytes(max(n, 0))
	return v
}

func (r *reader) varint() int64 {
	v := r.uvarint()
	return int64(v>>1) ^ -int64(v&1)
}

// float reads a float64, and fails unless it is finite and non-negative.
func (r *reader) float() float64 {
	f := math.Float64frombits(bits.ReverseBytes64(r.uvarint()))
	r.require(f >= 0 && f <= math.MaxFloat64)
	return f
}
