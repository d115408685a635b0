package legacy

import (
	"encoding/binary"
	"math"
	"math/bits"

	"github.com/risknet/risknet/check/internal/attempts"
	"github.com/risknet/risknet/check/internal/counters"
	"github.com/risknet/risknet/rules"
)

// The first byte of a portion is its type; v03.go has the types 1 to 3. Below, the left column is a field's encoding or
// its size in bytes. The declines, frauds and refunds of a subject are the unpaid payments of other subjects, whose
// hashes derive from its own. A fraud has the amount 1, and its withdrawal -1.
//
// Type 4 begins with a uvarint. If that is 0, it has for each attempt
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
//	varint      time from the payment to this portion
//	varint      amount
//
// Type 6 has for each busy subject its hash in 8 bytes, and then a varint for each number that [reader.busy] reads.
//
// Type 7 has for each habit
//
//	8, 4, 2  subject, minute of the last payment, currency
//	2        not needed
//	uvarint  count
//	uvarint  sum, as a byte-reversed float64
//	uvarint  sum of squares, in the same form
//
// Type 8 has for each sketch of evicted payments what [reader.sketch] reads.
//
// The other portions of type 4 have the subjects that have counted each payment of the last day, which are not needed.
const (
	attemptsPortion = 4
	listsPortion    = 5
	busyPortion     = 6
	habitsPortion   = 7
	boundsPortion   = 8

	// lossMarker is the subject of a listed payment whose time is that of the newest evicted one.
	lossMarker uint64 = 0x6c6f7374756e7469
	// signsCurrency marks a habit whose count has two bitmaps of days: the first signs, and above them the second. Bit 0
	// is the UTC day of its last payment.
	signsCurrency = math.MaxUint16

	second, minute, day = int64(1000), int64(60_000), int64(24 * 60 * 60_000)
)

type payment struct {
	subject    uint64
	at, amount int64
	party, id  uint32
	currency   uint16
	isPaid     bool
}

func (r *reader) payment(savedAt int64) payment {
	p := payment{subject: r.subject(), party: r.uint32(), id: r.uint32(), currency: r.uint16(), isPaid: r.byte() == 1}
	p.at = savedAt - r.varint()
	p.amount = r.varint()
	return p
}

func (r *reader) attempt(savedAt int64) (order uint64, a attempts.Attempt) {
	order, hash, flags, at := r.subject(), r.subject(), attempts.Flags(r.byte()), savedAt-r.varint()
	if flags&attempts.Refused == 0 {
		flags |= attempts.Passed | attempts.Usual
	}
	a = attempts.New(hash, r.varint(), at, at, flags|attempts.Converted)
	a.Amounts[1] += r.varint()
	for range r.byte() {
		a.Parties.Put(r.uint32())
	}
	r.require(at > 0 && min(a.Amounts[0], a.Amounts[1]) >= 0)
	return order, a
}

func (r *reader) habit() (subject uint64, last int64, h counters.Habit) {
	subject, last, h.Currency = r.subject(), int64(r.uint32())*minute, r.uint16()
	r.bytes(2)
	h.Count, h.Sum, h.Squares = uint32(r.uvarint()), r.float(), r.float()
	return subject, last, h
}

// The measures of a sketch.
const lostAmount, lostPaidCount = 0, 2

type sketch struct {
	counters.OldSketch
	parts, index          uint64
	expires, coveredUntil int64
	measure               byte
}

func (r *reader) sketch() (k sketch) {
	k.parts, k.index, k.coveredUntil = r.uvarint(), r.uvarint(), r.varint()
	k.measure, k.expires, k.Last = r.byte(), r.varint(), r.varint()
	k.IsCount = k.measure == lostPaidCount
	for i := range k.Cells {
		k.Cells[i] = r.uint16()
	}
	return k
}

const (
	// A window advances in steps of an eighth. It has one more bucket, which is partly outside.
	bucketsPerWindow, bucketSlots = 8, 9

	currencies, newestParties = 8, 18
	// Each counterparty has stamped its time on one cell of a sketch, whose rows get half as many as the row before.
	sketchRows, sketchColumns = 13, 72
)

// busy is a subject that had buckets instead of a list. A bucket's number is its start divided by its width.
type busy struct {
	subject                   uint64
	last, paidNoon, paidCount int64
	numbers, counts           [rules.Windows * bucketSlots]int64
	sums                      []currencySums
	newest                    [newestParties]struct{ party, last, before int64 } // in seconds
	cells                     [sketchRows * sketchColumns]int64
}

type currencySums struct {
	currency uint16
	paid     int64
	amounts  [rules.Windows * bucketSlots]int64
}

func (r *reader) busy() *busy {
	b := &busy{subject: r.subject(), last: r.varint(), paidNoon: r.varint(), paidCount: r.varint()}
	for i := range b.numbers {
		b.numbers[i], b.counts[i] = r.varint(), r.varint()
	}
	for range currencies {
		if r.varint() != 0 { // the time of its last payment
			sums := currencySums{currency: uint16(r.varint()), paid: r.varint()}
			for i := range sums.amounts {
				sums.amounts[i] = r.varint()
			}
			b.sums = append(b.sums, sums)
		}
	}
	for i := range b.newest {
		b.newest[i].party, b.newest[i].last, b.newest[i].before = r.varint(), r.varint(), r.varint()
	}
	for i := range b.cells {
		b.cells[i] = r.varint()
	}
	return b
}

// expectedCells returns how many cells a number of counterparties stamps on average.
func expectedCells(parties int) (cells float64) {
	for row := range sketchRows {
		cells += sketchColumns * (1 - math.Pow(1-math.Ldexp(1.0/sketchColumns, -min(row+1, sketchRows-1)), float64(parties)))
	}
	return cells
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
