package check

import (
	"math/bits"
	"slices"
	"sync/atomic"

	"github.com/risknet/risknet/internal/blame"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// stolenCardSigns records a payer's recent suspicious payments. Each such payment is a "sign" (an indication)
// that the card was stolen; see [blame.SuggestsStolenCard].
//
// The value consists of two bitmaps, each signBitmapBits wide. The lower bitmap records the first
// sign of each day, and the upper bitmap records the second. Bit 0 is the UTC day of the payer's
// last payment, bit 1 the day before, and so on. Further signs on the same day are dropped, so that
// the value fits into a [habitEntry]. That compact record is all that remains of a payer after its
// eviction from the counters.
type stolenCardSigns uint32

const (
	signBitmapBits = 7
	lowerSignsMask = 1<<signBitmapBits - 1
	allSigns       = 1<<(2*signBitmapBits) - 1
)

func unixDay(millis int64) int64 { return millis / (24 * 60 * 60 * 1000) }

// shiftDays shifts the bitmaps when the time of the last payment advances from last to next.
func (s stolenCardSigns) shiftDays(last, next int64) stolenCardSigns {
	if s == 0 {
		return 0 // most payers have none
	}
	days := uint64(max(0, unixDay(next)-unixDay(last)))
	return s<<days&lowerSignsMask | s>>signBitmapBits<<days&lowerSignsMask<<signBitmapBits
}

// set adds or removes a sign on the day of paidAt, depending on isSign. last is the time of the
// payer's last payment.
func (s stolenCardSigns) set(last, paidAt int64, isSign bool) stolenCardSigns {
	firstBit := stolenCardSigns(1) << uint64(max(0, unixDay(last)-unixDay(paidAt))) & lowerSignsMask
	secondBit := firstBit << signBitmapBits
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

// setFacts sets facts.StolenCardSigns to the number of signs at time now.
func (s stolenCardSigns) setFacts(last, now int64, facts *rules.Velocity) {
	facts.StolenCardSigns = int64(bits.OnesCount32(uint32(s.shiftDays(last, now))))
}

// addOrRemoveSign adds or removes a sign in a slot that the caller has locked.
func (sl *slot) addOrRemoveSign(paidAt int64, isSign bool) {
	atomic.StoreUint32(&sl.signs, uint32(stolenCardSigns(sl.signs).set(sl.last, paidAt, isSign)))
}

// SetStolenCardSign adds or removes a sign after the outcome of a payment becomes known; see
// [blame.SuggestsStolenCard]. Call it only when isSign changes for the payment, because every call
// adds or removes one sign. It does nothing if subject is not a payer, or if concurrent checks keep
// the payer's slot locked.
func (d *VelocityCounters) SetStolenCardSign(subject *Subject, paidAt int64, isSign bool) {
	if !subject.IsPayer() || len(subject.Asked) == 0 {
		return
	}
	hash := hashKey(counterKey(subject))
	i, sequence := d.lockSlot(hash)
	if i == noSlot {
		return
	}
	d.addOrRemoveSign(&d.slots[i], hash, paidAt, isSign)
	atomic.StoreUint32(&d.slots[i].sequence, sequence+2)
	d.changed.set(i)
}

// addOrRemoveSign adds or removes a payer's sign. The caller must have locked sl. If sl holds another
// subject, the payer's entry in d.habits is updated instead.
func (d *VelocityCounters) addOrRemoveSign(sl *slot, hash uint64, paidAt int64, isSign bool) {
	if atomic.LoadUint64(&sl.hash) == hash {
		sl.addOrRemoveSign(paidAt, isSign)
	} else if e, ok := d.habits.find(hash, paidAt); ok {
		d.habits.current.Load().put(e.withSigns(e.signs().set(e.lastPaymentMillis(), paidAt, isSign)), replaceExisting)
	}
}

// IsAmountRule reports whether the active rule with this id stops payments because of their amount.
func (c *Checker) IsAmountRule(id string) bool {
	active := c.Load().rules
	return active != nil && slices.Contains(active.amountRules, id)
}

// findAmountRules returns the ids of the rules about the amount of a payment. See [blame.IsAmountRule].
func findAmountRules(programs ...*rules.Program) (ids []string) {
	for _, p := range programs {
		if p == nil {
			continue
		}
		for _, r := range p.Rules() {
			// A rule with the advice "limit" only enforces a cap on a type of payment. Exceeding
			// the cap does not make the payer suspicious.
			if r.Advice > risk.Observe && r.Advice != risk.Limit && blame.IsAmountRule(r.When) {
				ids = append(ids, r.ID)
			}
		}
	}
	return ids
}

// hasUnusualAmount reports whether an amount rule advised stopping the payment. The final advice
// may still be allow, if the payer passed an identity check.
func (w *workspace) hasUnusualAmount() bool {
	for i := range w.verdict.Reasons {
		if r := &w.verdict.Reasons[i]; r.Rule != "" && r.Advice > risk.Observe && slices.Contains(w.view.rules.amountRules, r.Rule) {
			return true
		}
	}
	return false
}
