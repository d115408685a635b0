package check

import (
	"cmp"
	"sync/atomic"

	"github.com/risknet/risknet/risk"
)

// PassedPayment is a payment that was not stopped. So its amount became one of the payer's usual amounts.
type PassedPayment struct {
	At       int64 // Unix milliseconds
	Amount   int64 // minor units
	Currency string
}

// ChangeFraud removes the amount of a payment from its payer's usual amounts, because the payment has proved to be fraud.
// Otherwise, each fraud that passes would make the thief's next one look more usual. If isFraud is false, an earlier call
// was wrong, and the amount is added again. Call it once for each such change. It does nothing for subjects other than
// payers, or if checks keep using the payer's slot.
func (d *Dynamics) ChangeFraud(subject *Subject, p PassedPayment, isFraud bool) {
	if !subject.IsPayer() || len(subject.Asked) == 0 || p.Amount <= 0 {
		return
	}
	hash := hashKey(ownKey(subject))
	i, sequence := d.lockSlot(hash)
	if i == noSlot {
		return
	}
	named, _ := risk.Currencies.Named(p.Currency)
	currency := encodeCurrency(cmp.Or(named, p.Currency))
	change := func(h habit) habit {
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
		d.habits.change(hash, currency, p.At, change)
	} else if sl.currency == currency {
		sl.setHabit(change(sl.habit()))
	}
	atomic.StoreUint32(&sl.sequence, sequence+2)
	d.changed.set(i)
}

// mayContain reports whether an amount can be one of the habit. It may not be, for example if the node has lost the payer's
// data since the payment. To remove it anyway would make the mean or the spread far too small.
func (h habit) mayContain(amount int64) bool {
	const rounding = 1.001 // see habitEntry
	count, difference := float64(h.count), float64(amount)-h.mean
	return float64(amount) < float64(h.mean*count) &&
		float64(difference*difference)*count <= float64(h.squares*(count-1))*rounding
}
