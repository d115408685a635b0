package check

import (
	"cmp"
	"sync/atomic"

	"github.com/risknet/risknet/risk"
)

// PassedPayment is a payment that was not stopped, and whose amount was therefore added to the
// payer's amount statistics ([amountHabit]).
type PassedPayment struct {
	At       int64 // Unix milliseconds
	Amount   int64 // minor units
	Currency string
}

// SetFraud removes a fraudulent payment's amount from the payer's habit. Otherwise each successful
// fraud would make the next one look more normal. If isFraud is false, SetFraud reverts an earlier
// call and adds the amount back. Call it only when a payment's status changes, because every call
// adjusts the habit.
//
// It does nothing if subject is not a payer, or if concurrent checks keep the payer's counters
// locked.
func (d *VelocityCounters) SetFraud(subject *Subject, p PassedPayment, isFraud bool) {
	// subject.Asked lists the subject's tokens, which are hashes of its identifier.
	if !subject.IsPayer() || len(subject.Asked) == 0 || p.Amount <= 0 {
		return
	}
	hash := hashKey(counterKey(subject))
	i, sequence := d.lockSlot(hash)
	if i == noSlot {
		return
	}
	canonicalCurrency, _ := risk.Currencies.Canonical(p.Currency)
	currency := encodeCurrency(cmp.Or(canonicalCurrency, p.Currency))
	update := func(h amountHabit) amountHabit {
		switch {
		case !isFraud:
			return h.add(p.Amount)
		case h.mayContain(p.Amount):
			return h.remove(p.Amount)
		}
		return h
	}
	sl := &d.slots[i]
	if atomic.LoadUint64(&sl.hash) != hash {
		d.habits.change(hash, currency, p.At, update)
	} else if sl.currency == currency {
		sl.setHabit(update(sl.habit()))
	}
	atomic.StoreUint32(&sl.sequence, sequence+2) // unlocks the slot
	d.changed.set(i)
}

// mayContain reports whether amount could have been added to h. The amount can be missing, for
// example if the node lost the payer's data after the payment. Removing a missing amount would make
// the mean or the variance far too small.
func (h amountHabit) mayContain(amount int64) bool {
	const tolerance = 1.001 // habitEntry stores rounded values
	count, difference := float64(h.count), float64(amount)-h.mean
	return float64(amount) < float64(h.mean*count) &&
		float64(difference*difference)*count <= float64(h.squaredDeviations*(count-1))*tolerance
}
