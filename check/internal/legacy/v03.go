package legacy

import (
	"math"
	"math/bits"

	"github.com/risknet/risknet/check/internal/counters"
	"github.com/risknet/risknet/rules"
)

// Releases up to v0.3.0 saved three types of portions. Type 2 is not needed.
//
// Type 1 has for each subject
//
//	8       hash of its token
//	varint  time from its last payment to this portion
//	uvarint number of amounts in its habit; if it is not 0:
//	  4       the letters of the currency. If the highest bit is set, the lowest 15 bits hold them
//	          instead, and the next 14 bits hold the signs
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
	v03SubjectsPortion = 1
	v03PaymentsPortion = 2
	v03HabitsPortion   = 3

	legacyCurrencyBits       = 15
	legacyHasSigns           = 1 << 31
	legacyRepeated           = 0x80
	legacyManyParties        = 8
	signDays                 = rules.SignDays
	lowerSignsMask, allSigns = 1<<signDays - 1, 1<<(2*signDays) - 1
)

// legacyHabit is a habit as earlier releases kept it.
type legacyHabit struct {
	count            uint64
	mean, deviations float64
	currency         uint16
	signs            uint32
}

func legacyCurrency(packed uint64) uint16 { return uint16(packed%(1<<legacyCurrencyBits)) + 1 }

func (c *converter) addLegacyHabit(in *reader) {
	subject, state, amounts := in.subject(), in.uint64(), in.uint64()
	old := legacyHabit{
		count:      state >> legacyCurrencyBits & math.MaxUint16,
		mean:       float64(math.Float32frombits(uint32(amounts >> 32))),
		deviations: float64(math.Float32frombits(uint32(amounts) &^ lowerSignsMask)),
		currency:   legacyCurrency(state),
		signs:      uint32(state>>(64-signDays) | amounts&lowerSignsMask<<signDays),
	}
	in.require(old.mean >= 0 && old.deviations >= 0)
	if !in.failed {
		c.convertHabit(subject, int64(state<<signDays>>(signDays+legacyCurrencyBits+16))*minute, &old)
	}
}

func (c *converter) convertHabit(subject uint64, last int64, old *legacyHabit) {
	h := counters.Habit{Currency: old.currency, Count: uint32(min(old.count, math.MaxUint32))}
	h.Sum = math.Round(old.mean * float64(h.Count))
	if h.Squares = old.deviations + h.Sum*h.Sum/float64(h.Count); h.Count > 0 && h.Squares <= math.MaxFloat64 {
		c.addHabit(subject, last, h)
	}
	c.addHabit(subject, last, counters.Habit{Currency: signsCurrency, Count: old.signs})
}

// legacyBucket is a bucket of an earlier release, or a part of one.
type legacyBucket struct {
	at            int64
	count, amount int64
	parties       uint64 // a bit for each value of the six bits
}

func (c *converter) addLegacySubject(in *reader, savedAt int64) {
	subject, last := in.subject(), savedAt-in.varint()
	in.require(last >= 0)
	// Sums have no currency. They are taken to be in that of the habit.
	old := legacyHabit{count: in.uvarint(), currency: packLetters('C'<<16 | 'N'<<8 | 'Y')}
	if old.count > 0 {
		code := in.uint32()
		if code&legacyHasSigns != 0 {
			old.currency, old.signs = legacyCurrency(uint64(code)), code>>legacyCurrencyBits&allSigns
		} else {
			old.currency = packLetters(code)
		}
		old.mean = in.float()
		old.deviations = in.float()
	}
	parts := in.legacyWindows(last)
	if in.failed || c.isAhead(last) {
		return
	}
	if c.convertHabit(subject, last, &old); !c.isComplete[subject] {
		c.isComplete[subject] = true
		c.convertCounts(subject, old.currency, parts)
	}
}

// packLetters packs the three letters of a currency, or returns 0 if there are none.
func packLetters(code uint32) uint16 {
	if code == 0 {
		return 0
	}
	return uint16((code>>16-'A')&31<<10|(code>>8-'A')&31<<5|(code-'A')&31) + 1
}

// legacyWindows reads the buckets of all windows, and returns parts in which each payment appears once.
// A part has the payments of a bucket that no shorter window has, at the latest time that they can have.
func (r *reader) legacyWindows(last int64) (parts []legacyBucket) {
	var b legacyBucket
	shorterFrom := last + 1 // where the next shorter window begins
	for w := range rules.Windows {
		width, mask := rules.WindowMillis[w]/bucketsPerWindow, r.byte()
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
		shorterFrom = last - rules.WindowMillis[w] + 1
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
func takeParty(parties, seen *uint64) uint32 {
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
	return uint32(64 | bit)
}

// convertCounts converts a subject's counts. None of the payments counts as paid, because it is not known which were
// denied. Six bits of a counterparty cannot tell whether it returns.
func (c *converter) convertCounts(subject uint64, currency uint16, parts []legacyBucket) {
	key, seen := counters.Key(subject, 0), uint64(0)
	for _, part := range parts {
		for _, t := range c.targets[rules.Attempts] {
			t.AddPayments(key, counters.Payments{First: part.at, Last: part.at, Sum: part.amount, Count: uint32(part.count), Currency: currency}, c.now)
		}
		for n := int64(0); n < part.count && part.parties != 0; n++ {
			c.addParty(key, takeParty(&part.parties, &seen), false, part.at)
		}
	}
}
