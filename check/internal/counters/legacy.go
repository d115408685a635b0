package counters

import (
	"math"
	"math/bits"
	"strings"

	"github.com/risknet/risknet/rules"
)

// Releases up to v0.3.0 saved three types of portions. Type 2 is like type 4, but only the lowest
// mark of an entry has the same meaning.
//
// Type 1 has for each subject
//
//	8       hash of its token
//	varint  time from its last payment to this portion
//	uvarint number of amounts in its habit; if it is not 0:
//	  4       the letters of the currency. If the highest bit is set, the lowest 15 bits hold them
//	          instead, and the next 14 bits hold the [signs]
//	  uvarint mean, as a byte-reversed float64
//	  uvarint sum of squared differences from the mean, in the same form
//	for each window
//	  1     bitmap of the non-empty buckets; bit 0 is the bucket of the last payment
//	  for each of these buckets
//	    1       0x80 if it equals the previous bucket in this record, and then nothing follows;
//	            otherwise the number of counterparties, capped at 8
//	    uvarint number of payments
//	    varint  amount, in all currencies
//	    bytes   six bits of each counterparty's hash; for 8 or more, a bitmap in 8 bytes
//
// Type 3 has for each habit
//
//	8  hash of the subject's token
//	8  from the high bits: the lower bitmap of signs (7 bits), minute of the last payment (26 bits),
//	   number of payments (16 bits), currency (15 bits)
//	8  mean and sum of squared differences, each as a float32. The lowest 7 bits hold the upper
//	   bitmap of signs instead
const (
	legacySubjectsPortion = 1
	legacyPaymentsPortion = 2
	legacyHabitsPortion   = 3

	legacyCurrencyBits = letterBits * currencyLetters
	legacyHasSigns     = 1 << 31
	legacyRepeated     = 0x80
	legacyManyParties  = 8
)

// legacyHabit is a habit as earlier releases kept it.
type legacyHabit struct {
	count            uint64
	mean, deviations float64
	currency         Currency
	signs            signs
}

func legacyCurrency(packed uint64) Currency { return Currency(packed%(1<<legacyCurrencyBits)) + 1 }

func (r *Restorer) addLegacyHabit(in *reader) {
	subject, state, amounts := in.subject(), in.uint64(), in.uint64()
	old := legacyHabit{
		count:      state >> legacyCurrencyBits & math.MaxUint16,
		mean:       float64(math.Float32frombits(uint32(amounts >> 32))),
		deviations: float64(math.Float32frombits(uint32(amounts) &^ lowerSignsMask)),
		currency:   legacyCurrency(state),
		signs:      signs(state>>(64-signDays) | amounts&lowerSignsMask<<signDays),
	}
	in.require(old.mean >= 0 && old.deviations >= 0)
	if !in.failed {
		r.convertHabit(subject, int64(state<<signDays>>(signDays+legacyCurrencyBits+16))*minute, &old)
	}
}

func (r *Restorer) convertHabit(subject uint64, last int64, old *legacyHabit) {
	h := habit{subject: subject, minute: uint32(last / minute), currency: old.currency, count: uint32(min(old.count, math.MaxUint32))}
	if h.count > 0 {
		h.sum = math.Round(old.mean * float64(h.count))
		h.squares = old.deviations + float64(h.sum*h.mean())
	}
	if h.count > 0 && h.squares <= math.MaxFloat64 {
		r.addHabit(h)
	}
	// Only the newest record has the signs, even if it has none.
	if old.signs != 0 && !r.legacySubjects[^subject] {
		r.addHabit(habit{subject: subject, minute: h.minute, currency: signsCurrency, count: uint32(old.signs)})
	}
	if !r.bounds.isFuture(last) {
		r.legacySubjects[^subject] = true
	}
}

// legacyBucket is a bucket of an earlier release, or a part of one.
type legacyBucket struct {
	at            int64
	count, amount int64
	parties       uint64 // a bit for each value of the six bits
}

func (r *Restorer) addLegacySubject(in *reader, savedAt int64) {
	subject, last := in.subject(), savedAt-in.varint()
	in.require(last >= 0)
	// Sums have no currency. They are taken to be in that of the habit.
	old := legacyHabit{count: in.uvarint(), currency: CurrencyOf("CNY")}
	if old.count > 0 {
		code := in.uint32()
		if code&legacyHasSigns != 0 {
			old.currency, old.signs = legacyCurrency(uint64(code)), signs(code>>legacyCurrencyBits&allSigns)
		} else {
			letters := []byte{byte(code >> 24), byte(code >> 16), byte(code >> 8), byte(code)}
			old.currency = CurrencyOf(strings.TrimLeft(string(letters), "\x00"))
		}
		old.mean = in.float()
		old.deviations = in.float()
	}
	parts := in.legacyWindows(last)
	if in.failed || r.isAhead(last) {
		return
	}
	r.convertHabit(subject, last, &old)
	if !r.legacySubjects[subject] {
		r.legacySubjects[subject] = true
		r.convertCounts(subject, old.currency, parts)
	}
}

// legacyWindows reads the buckets of all windows, and returns parts in which each payment appears once.
// A part has the payments of a bucket that no shorter window has, at the latest time that they can have.
func (r *reader) legacyWindows(last int64) (parts []legacyBucket) {
	var b legacyBucket
	shorterFrom := last + 1 // where the next shorter window begins
	for w := range rules.Windows {
		width, mask := windowLengths[w]/bucketsPerWindow, r.byte()
		var placed legacyBucket // the payments of shorter windows that were not met in this one yet
		for _, part := range parts {
			placed.count += part.count
			placed.amount += part.amount
		}
		for age := range int64(bucketsPerWindow) {
			if mask>>age&1 == 0 || r.failed {
				continue
			}
			r.legacyBucket(&b)
			start := (last/width - age) * width
			part := b
			part.at = max(start, min(start+width, shorterFrom)-1)
			part.count = max(0, b.count-placed.count)
			part.amount = max(0, b.amount-placed.amount)
			placed.count = max(0, placed.count-b.count)
			placed.amount = max(0, placed.amount-b.amount)
			if part.count > 0 {
				parts = append(parts, part)
			}
		}
		shorterFrom = last - windowLengths[w] + 1
	}
	return parts
}

// legacyBucket reads a bucket. On entry, b must hold the record's previous bucket.
func (r *reader) legacyBucket(b *legacyBucket) {
	parties := r.byte()
	if parties != legacyRepeated {
		*b = legacyBucket{count: int64(r.uvarint()), amount: r.varint()}
		r.require(parties <= legacyManyParties)
	}
	r.require(b.count > 0 && b.count <= math.MaxUint32)
	switch {
	case r.failed || parties == legacyRepeated:
	case parties == legacyManyParties:
		b.parties = r.uint64()
	default:
		for range parties {
			b.parties |= 1 << (r.byte() % 64)
		}
	}
}

// takeParty removes a counterparty from a bitmap, and returns it. It prefers those that are not in seen,
// because a bucket's bitmap also has the counterparties of the shorter windows.
func takeParty(parties, seen *uint64) Party {
	candidates := *parties &^ *seen
	if candidates == 0 {
		candidates = *parties
	}
	if candidates == 0 {
		return 0
	}
	bit := bits.TrailingZeros64(candidates)
	*parties &^= 1 << bit
	*seen |= 1 << bit
	return Party(shortPartyBit | bit)
}

// convertCounts restores a subject's counts. None of the payments counts as paid, because it is not
// known which were denied.
func (r *Restorer) convertCounts(subject uint64, currency Currency, parts []legacyBucket) {
	total := int64(0)
	for _, part := range parts {
		total += part.count
	}
	seen, id := uint64(0), uint32(0)
	r.buckets = busySubject{}
	for _, part := range parts {
		e := recentPayment{subject: subject, at: part.at, amount: part.amount, currency: currency}
		if total > maxLegacyPayments {
			r.buckets.addSum(&e, uint32(part.count), r.bounds.latest+maxFutureMillis)
			for n := int64(0); n < part.count && part.parties != 0; n++ {
				r.buckets.parties.add(takeParty(&part.parties, &seen), part.at, r.bounds.latest+maxFutureMillis)
			}
			continue
		}
		for left := part.count; left > 0; left-- {
			id++
			e.id, e.amount, e.party = id, part.amount/left, takeParty(&part.parties, &seen)
			part.amount -= e.amount
			r.addRecent(&e)
		}
	}
	if total > maxLegacyPayments {
		r.addBusy(subject, &r.buckets)
	}
}

// maxLegacyPayments is the number of payments that are listed one by one.
const maxLegacyPayments = int64(pageBytes / bytesPerSmallestBlock)
