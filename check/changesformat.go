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

// A portion is one chunk of saved counters; see changes.go. Its first byte is its type. In the
// layouts below, the left column is a field's encoding or its size in bytes.
//
// A subjects portion is the byte 1, then for each subject
//
//	8       hash of its token; see hashKey
//	varint  time from its last payment to this portion, in milliseconds
//	uvarint number of amounts in its [amountHabit]; if it is not 0:
//	  4       currency, as returned by [encodeCurrency]. If the highest bit is set, the lowest
//	          15 bits hold the result of [packCurrency] instead, and the next 14 bits hold
//	          the payer's [stolenCardSigns]
//	  uvarint mean, as a byte-reversed float64, so that common values are short
//	  uvarint sum of squared differences from the mean, in the same form
//	for each time window, which is divided into eight buckets
//	  byte  bitmap of the non-empty buckets; bit 0 is the bucket of the last payment
//	  for each of these buckets
//	    byte    0x80 if it equals the previous bucket in this record, and then nothing
//	            follows; otherwise the number of counterparties, capped at 8
//	    uvarint number of payments
//	    varint  amount
//	    bytes   the bit index of each counterparty; for 8 or more counterparties,
//	            the whole bitmap in 8 bytes
//
// A payments portion is the byte 2, the number of sets in the [paymentTable] as a uvarint, and then
// for each set with entries
//
//	uvarint its index minus the index of the previous set
//	byte    bitmap of the entries that follow
//	8       each entry
//
// A habits portion is the byte 3, then for each subject the 24 bytes of its [habitEntry]. Earlier
// releases skip this portion.
//
// Fixed-size numbers are little-endian.
const (
	subjectsPortion  = 1
	paymentsPortion  = 2
	habitsPortion    = 3
	maxPortionHeader = 1 + binary.MaxVarintLen64

	savedCurrencySignsShift = letterBits * currencyLetters
	hasSignsFlag            = 1 << 31
	repeatedBucket          = 0x80
	maxEnumeratedParties    = 7
	manyParties             = 8

	maxBucketRecord   = 1 + 2*binary.MaxVarintLen64 + 8
	maxSubjectRecord  = 8 + 4*binary.MaxVarintLen64 + 4 + rules.Windows*(1+bucketsPerWindow*maxBucketRecord)
	maxPaymentsRecord = binary.MaxVarintLen64 + 1 + entriesPerSet*8
)

var errBadPortion = errors.New("the saved payment counters have an invalid format")

// appendSubjects appends the changed subjects of a group, and removes those that were idle for too
// long. If concurrent writes prevent a consistent read, the subject stays dirty for the next call.
func (d *VelocityCounters) appendSubjects(dst []byte, group int, now int64) []byte {
	bounds := d.boundsAt(now)
	for changed := d.changed.take(group); changed != 0; changed &= changed - 1 {
		index := group*bitsPerWord + bits.TrailingZeros64(changed)
		if index >= len(d.slots) {
			break
		}
		sl, start, isConsistent := &d.slots[index], len(dst), false
		// Do not write to an empty slot, because that would make the OS allocate its memory page.
		if atomic.LoadUint64(&sl.hash) != 0 && bounds.isIdle(atomic.LoadInt64(&sl.last)) {
			d.removeIdle(sl, bounds)
			continue
		}
		if bounds.isFuture(atomic.LoadInt64(&sl.last)) {
			sl.redate(bounds.latest)
		}
		for attempt := 0; attempt < maxAttempts && !isConsistent; attempt++ {
			sequence := atomic.LoadUint32(&sl.sequence)
			dst = sl.appendTo(dst[:start], now)
			isConsistent = sequence%2 == 0 && atomic.LoadUint32(&sl.sequence) == sequence
		}
		if !isConsistent {
			dst = dst[:start]
			d.changed.set(uint64(index))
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
	amountCount := atomic.LoadUint64(&sl.usualCount)
	if dst = binary.AppendUvarint(dst, amountCount); amountCount > 0 {
		currency := atomic.LoadUint32(&sl.currency)
		if s := atomic.LoadUint32(&sl.signs); s != 0 {
			if letters, ok := packCurrency(currency); ok {
				currency = hasSignsFlag | s<<savedCurrencySignsShift | letters
			}
		}
		dst = binary.LittleEndian.AppendUint32(dst, currency)
		dst = binary.AppendUvarint(dst, bits.ReverseBytes64(atomic.LoadUint64(&sl.mean)))
		dst = binary.AppendUvarint(dst, bits.ReverseBytes64(atomic.LoadUint64(&sl.squaredDeviations)))
	}
	var previous bucket
	for w := range sl.windows {
		maskIndex := len(dst)
		dst = append(dst, 0)
		for age := range int64(bucketsPerWindow) {
			bucketNumber := last/bucketWidths[w] - age
			source := &sl.windows[w][uint64(bucketNumber)%bucketsPerWindow]
			current := bucket{count: atomic.LoadInt64(&source.count), amount: atomic.LoadInt64(&source.amount), parties: atomic.LoadUint64(&source.parties)}
			if atomic.LoadInt64(&source.number) != bucketNumber || current.count <= 0 {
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
		return append(dst, repeatedBucket)
	}
	parties := bits.OnesCount64(b.parties)
	dst = append(dst, byte(min(parties, manyParties)))
	dst = binary.AppendUvarint(dst, uint64(b.count))
	dst = binary.AppendVarint(dst, b.amount)
	if parties > maxEnumeratedParties {
		return binary.LittleEndian.AppendUint64(dst, b.parties)
	}
	for remaining := b.parties; remaining != 0; remaining &= remaining - 1 {
		dst = append(dst, byte(bits.TrailingZeros64(remaining)))
	}
	return dst
}

func appendPaymentsHeader(dst []byte, sets uint64) []byte {
	return binary.AppendUvarint(append(dst, paymentsPortion), sets)
}

// newEntryTicks is the maximum age of an entry that counts as new. It must exceed the interval
// between two saves.
const newEntryTicks = 2 * int64(time.Minute/time.Millisecond) / tickMillis

// appendGroup appends the new payments of a group. For a set whose older entries changed, it
// appends all payments of the last day. *previousSet is the index of the last set written to the
// portion, and is updated.
func (p *paymentTable) appendGroup(dst []byte, group int, previousSet *uint64, now int64) []byte {
	setsWithNewEntries, setsWithChanges := p.setsWithAdditions.take(group), p.changedSets.take(group)
	for marked := setsWithNewEntries | setsWithChanges; marked != 0; marked &= marked - 1 {
		setIndex := uint64(group*bitsPerWord + bits.TrailingZeros64(marked))
		if setIndex >= p.sets {
			break
		}
		maxAge := newEntryTicks
		if setsWithChanges&(marked&-marked) != 0 {
			maxAge = maxEntryAge
		}
		start := len(dst)
		dst = append(binary.AppendUvarint(dst, setIndex-*previousSet), 0)
		bitmapIndex := len(dst) - 1
		for i, set := 0, p.setAt(setIndex); i < entriesPerSet; i++ {
			entry := atomic.LoadUint64(&set[i])
			if age := entryAge(entry, now); entry == 0 || age > maxAge || age < -maxAge {
				continue
			}
			dst[bitmapIndex] |= 1 << i
			dst = binary.LittleEndian.AppendUint64(dst, entry)
		}
		if dst[bitmapIndex] == 0 {
			dst = dst[:start]
			continue
		}
		*previousSet = setIndex
	}
	return dst
}

// portionReader reads a portion. After the first error, failed is true and all results are
// meaningless.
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

// float reads a float64, and fails unless it is finite and non-negative.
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
	habit    amountHabit
	signs    stolenCardSigns
	windows  [rules.Windows][bucketsPerWindow]bucket
}

// read decodes a subject. savedAt is the time of the portion in Unix milliseconds.
func (subject *savedSubject) read(r *portionReader, savedAt int64) {
	*subject = savedSubject{hash: r.uint64(), last: savedAt - r.varint()}
	r.failed = r.failed || subject.hash == 0 || subject.last < 0
	if subject.habit.count = r.uvarint(); subject.habit.count > 0 {
		subject.currency = binary.LittleEndian.Uint32(r.bytes(4))
		if subject.currency&hasSignsFlag != 0 {
			subject.signs, subject.currency = stolenCardSigns(subject.currency>>savedCurrencySignsShift&allSigns), unpackCurrency(subject.currency)
		}
		subject.habit.mean, subject.habit.squaredDeviations = r.float(), r.float()
	}
	var previous bucket
	for w := range subject.windows {
		mask := r.byte()
		for age := range int64(bucketsPerWindow) {
			if mask>>age&1 == 0 || r.failed {
				continue
			}
			previous.read(r)
			target := &subject.windows[w][uint64(subject.last/bucketWidths[w]-age)%bucketsPerWindow]
			*target = previous
			target.number = subject.last/bucketWidths[w] - age
		}
	}
}

// read decodes a bucket. On entry, b must hold the record's previous bucket, because the encoding
// may repeat it.
func (b *bucket) read(r *portionReader) {
	parties := r.byte()
	if parties == repeatedBucket {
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
