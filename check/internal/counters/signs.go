package counters

import (
	"math"
	"math/bits"
)

// signs records a payer's recent payments that suggest a stolen card. Few payers have any, so they
// are kept like a habit in the currency signsCurrency.
//
// The value consists of two bitmaps of signDays bits. The lower one has the first sign of each day,
// and the upper one the second. Bit 0 is the UTC day of the entry's time, bit 1 the day before, and
// so on.
type signs uint32

const (
	signsCurrency Currency = math.MaxUint16

	signDays       = 7
	lowerSignsMask = 1<<signDays - 1
	allSigns       = 1<<(2*signDays) - 1
)

// shiftDays shifts the bitmaps when their time advances from last to next.
func (s signs) shiftDays(last, next int64) signs {
	days := uint64(max(0, next/day-last/day))
	return s<<days&lowerSignsMask | s>>signDays<<days&lowerSignsMask<<signDays
}

// set adds or removes a sign on the day of paidAt. last is the time of the bitmaps.
func (s signs) set(last, paidAt int64, isSign bool) signs {
	firstBit := signs(1) << uint64(max(0, last/day-paidAt/day)) & lowerSignsMask
	secondBit := firstBit << signDays
	switch {
	case isSign && s&firstBit != 0:
		return s | secondBit
	case isSign:
		return s | firstBit
	case s&secondBit != 0:
		return s &^ secondBit
	}
	return s &^ firstBit
}

func (s signs) count() int64 { return int64(bits.OnesCount32(uint32(s))) }

// setSign adds or removes a sign for a payment that was counted at paidAt.
func (s *Store) setSign(sh *shard, p *Payment, paidAt int64, isSign bool) {
	h := s.touchHabit(sh, p, signsCurrency, isSign)
	if h == nil {
		return
	}
	h.count = uint32(signs(h.count).set(h.last(), paidAt, isSign))
	if !isSign {
		h.noteRemoval()
	}
}
