package check

import (
	"encoding/binary"
	"errors"
	"math"
	"math/bits"
	"sync/atomic"
	"time"

	"github.com/risknet/risknet/rules"
)

// A portion begins with its type.
//
// subjects: byte 1, then for each subject
//
//	8        hash of its token; see hashKey
//	varint   time from its last payment to this portion, in milliseconds
//	uvarint  number of its usual amounts; if it is not 0:
//	           4        currency; if the highest bit is set, the lowest 15 bits have its letters as
//	                    in a [habitEntry], and the next 14 bits have the [signs] of a stolen card
//	           uvarint  mean, as a float64 with its bytes in reverse, so that common numbers are short
//	           uvarint  sum of squared differences from the mean, in the same form
//	         for each window
//	           byte     a bit for each eighth with payments; bit 0 is the eighth of the last payment
//	           for each of these eighths
//	             byte     0x80 if it has the same content as the eighth before it in this record, and
//	                      nothing else follows; otherwise the number of counterparties, at most 8
//	             uvarint  number of payments
//	             varint   amount
//	             bytes    for up to 7 counterparties, the number of each one's bit; for 8 or more,
//	                      all 64 bits in 8 bytes
//
// payments: byte 2, uvarint number of sets in the table, then for each set with entries
//
//	uvarint  its number, minus the number of the previous set
//	byte     a bit for each place with an entry
//	8        each of these entries
//
// habits: byte 3, then for each subject the 24 bytes of its [habitEntry]. Earlier releases skip
// this portion.
//
// Numbers of a fixed size are little-endian.
const (
	subjectsPortion = 1
	paymentsPortion = 2
	habitsPortion   = 3
	maxPortionHead  = 1 + binary.MaxVarintLen64

	signsInCurrency  = letterBits * currencyLetters
	hasSigns         = 1 << 31
	sameAsBefore     = 0x80
	maxListedParties = 7
	manyParties      = 8

	maxBucketRecord   = 1 + 2*binary.MaxVarintLen64 + 8
	maxSubjectRecord  = 8 + 4*binary.MaxVarintLen64 + 4 + rules.Windows*(1+bucketsPerWindow*maxBucketRecord)
	maxPaymentsRecord = binary.MaxVarintLen64 + 1 + placesPerSet*8
)

var errPortion = errors.New("is not saved data about payments")

// appendSubjects appends the changed subjects of a group. If a subject was idle for too long, its
// data is removed instead. If checks keep writing to a subject, it stays marked for the next call.
func (d *Dynamics) appendSubjects(dst []byte, group int, now int64) []byte {
	for changed := d.changed.take(group); changed != 0; changed &= changed - 1 {
		place := group*places64 + bits.TrailingZeros64(changed)
		if place >= len(d.slots) {
			break
		}
		sl, start, isComplete := &d.slots[place], len(dst), false
		// An empty slot is not written, because a write would allocate its memory.
		if atomic.LoadUint64(&sl.hash) != 0 && now-atomic.LoadInt64(&sl.last) > IdleMillis {
			d.removeIdle(sl, now)
			continue
		}
		for try := 0; try < maxAttempts && !isComplete; try++ {
			sequence := atomic.LoadUint32(&sl.sequence)
			dst = sl.appendTo(dst[:start], now)
			isComplete = sequence%2 == 0 && atomic.LoadUint32(&sl.sequence) == sequence
		}
		if !isComplete {
			dst = dst[:start]
			d.changed.set(uint64(place))
		}
	}
	return dst
}

func (sl *slot) appendTo(dst []byte, now int64) []byte {
	hash, last := atomic.LoadUint64(&sl.hash), atomic.LoadInt64(&sl.last)
	if hash == 0 {
		return dst
	}
	dst = binary.LittleEndian.AppendUint64(dst, hash)
	dst = binary.AppendVarint(dst, now-last)
	payments := atomic.LoadUint64(&sl.usualCount)
	if dst = binary.AppendUvarint(dst, payments); payments > 0 {
		currency := atomic.LoadUint32(&sl.currency)
		if s := atomic.LoadUint32(&sl.signs); s != 0 {
			if letters, ok := packCurrency(currency); ok {
				currency = hasSigns | s<<signsInCurrency | letters
			}
		}
		dst = binary.LittleEndian.AppendUint32(dst, currency)
		dst = binary.AppendUvarint(dst, bits.ReverseBytes64(atomic.LoadUint64(&sl.mean)))
		dst = binary.AppendUvarint(dst, bits.ReverseBytes64(atomic.LoadUint64(&sl.squares)))
	}
	var previous bucket
	for w := range sl.windows {
		maskIndex := len(dst)
		dst = append(dst, 0)
		for age := range int64(bucketsPerWindow) {
			number := last/bucketWidths[w] - age
			at := &sl.windows[w][uint64(number)%bucketsPerWindow]
			current := bucket{count: atomic.LoadInt64(&at.count), amount: atomic.LoadInt64(&at.amount), parties: atomic.LoadUint64(&at.parties)}
			if atomic.LoadInt64(&at.number) != number || current.count <= 0 {
				continue
			}
			dst[maskIndex] |= 1 << age
			dst = current.appendTo(dst, &previous)
			previous = current
		}
	}
	return dst
}

func (b *bucket) appendTo(dst []byte, previous *bucket) []byte {
	if *b == *previous {
		return append(dst, sameAsBefore)
	}
	parties := bits.OnesCount64(b.parties)
	dst = append(dst, byte(min(parties, manyParties)))
	dst = binary.AppendUvarint(dst, uint64(b.count))
	dst = binary.AppendVarint(dst, b.amount)
	if parties > maxListedParties {
		return binary.LittleEndian.AppendUint64(dst, b.parties)
	}
	for remaining := b.parties; remaining != 0; remaining &= remaining - 1 {
		dst = append(dst, byte(bits.TrailingZeros64(remaining)))
	}
	return dst
}

func appendPaymentsHead(dst []byte, sets uint64) []byte {
	return binary.AppendUvarint(append(dst, paymentsPortion), sets)
}

// newEntryTicks is the age up to which an entry is new, in ticks. It must be longer than the time
// between two portions.
const newEntryTicks = 2 * int64(time.Minute/time.Millisecond) / tick

// appendGroup appends the new payments of a group. If older entries of a set have changed, it
// appends all payments of the last day in this set. previous is the number of the last set in the
// portion; appendGroup updates it.
func (p *paymentTable) appendGroup(dst []byte, group int, previous *uint64, now int64) []byte {
	setsWithNewEntries, setsWithChanges := p.newSets.take(group), p.changedSets.take(group)
	for marked := setsWithNewEntries | setsWithChanges; marked != 0; marked &= marked - 1 {
		number := uint64(group*places64 + bits.TrailingZeros64(marked))
		if number >= p.sets {
			break
		}
		oldest := newEntryTicks
		if setsWithChanges&(marked&-marked) != 0 {
			oldest = maxEntryAge
		}
		begin := len(dst)
		dst = append(binary.AppendUvarint(dst, number-*previous), 0)
		places := len(dst) - 1
		for i, set := 0, p.setAt(number); i < placesPerSet; i++ {
			entry := atomic.LoadUint64(&set[i])
			if since := entryAge(entry, now); entry == 0 || since > oldest || since < -oldest {
				continue
			}
			dst[places] |= 1 << i
			dst = binary.LittleEndian.AppendUint64(dst, entry)
		}
		if dst[places] == 0 {
			dst = dst[:begin]
			continue
		}
		*previous = number
	}
	return dst
}

// portionReader reads a portion. After the first error, failed is true and the values mean nothing.
type portionReader struct {
	data   []byte
	failed bool
}

func (r *portionReader) bytes(n int) []byte {
	if r.failed = r.failed || len(r.data) < n; r.failed {
		return make([]byte, n)
	}
	b := r.data[:n]
	r.data = r.data[n:]
	return b
}

func (r *portionReader) byte() byte     { return r.bytes(1)[0] }
func (r *portionReader) uint64() uint64 { return binary.LittleEndian.Uint64(r.bytes(8)) }

func (r *portionReader) uvarint() uint64 {
	v, n := binary.Uvarint(r.data)
	r.bytes(max(n, 0))
	r.failed = r.failed || n <= 0
	return v
}

func (r *portionReader) varint() int64 {
	v := r.uvarint()
	return int64(v>>1) ^ -int64(v&1)
}

// float reads a number that must not be negative.
func (r *portionReader) float() float64 {
	f := math.Float64frombits(bits.ReverseBytes64(r.uvarint()))
	r.failed = r.failed || !(f >= 0 && f <= math.MaxFloat64)
	return f
}

// savedSubject is the saved record of a subject. Buckets with the count 0 are empty.
type savedSubject struct {
	hash     uint64
	last     int64
	currency uint32
	habit    habit
	signs    signs
	windows  [rules.Windows][bucketsPerWindow]bucket
}

// read reads a subject. savedAt is the time of the portion in Unix milliseconds.
func (m *savedSubject) read(r *portionReader, savedAt int64) {
	*m = savedSubject{hash: r.uint64(), last: savedAt - r.varint()}
	r.failed = r.failed || m.hash == 0 || m.last < 0
	if m.habit.count = r.uvarint(); m.habit.count > 0 {
		m.currency = binary.LittleEndian.Uint32(r.bytes(4))
		if m.currency&hasSigns != 0 {
			m.signs, m.currency = signs(m.currency>>signsInCurrency&allSigns), unpackCurrency(m.currency)
		}
		m.habit.mean, m.habit.squares = r.float(), r.float()
	}
	var previous bucket
	for w := range m.windows {
		mask := r.byte()
		for age := range int64(bucketsPerWindow) {
			if mask>>age&1 == 0 || r.failed {
				continue
			}
			previous.read(r)
			target := &m.windows[w][uint64(m.last/bucketWidths[w]-age)%bucketsPerWindow]
			*target = previous
			target.number = m.last/bucketWidths[w] - age
		}
	}
}

// read reads a bucket. Before the call, b has the previous bucket of the record. It stays the same
// if the record says that both buckets are equal.
func (b *bucket) read(r *portionReader) {
	parties := r.byte()
	if parties == sameAsBefore {
		r.failed = r.failed || b.count == 0
		return
	}
	*b = bucket{count: int64(r.uvarint()), amount: r.varint()}
	r.failed = r.failed || b.count <= 0 || parties > manyParties
	if r.failed {
		return
	}
	if parties == manyParties {
		b.parties = r.uint64()
		return
	}
	for range parties {
		b.parties |= 1 << (r.byte() % 64)
	}
}
