package check

import (
	"math/bits"
	"slices"
	"sync/atomic"

	"github.com/risknet/risknet/internal/blame"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// signs counts, for each of the last days, the payments that suggest that somebody else has a payer's card; see
// [blame.IsSign]. It has two sets of signDays bits: the lower one for the first such payment of a day, and the upper
// one for the second. In both, the lowest bit is the day (UTC) of the payer's last payment, the next one the day
// before, and so on.
//
// Further payments of a day are not counted, so that signs fit into a [habitEntry].
type signs uint32

const (
	signDays   = 7
	firstSigns = 1<<signDays - 1
	allSigns   = 1<<(2*signDays) - 1
)

func dayOf(at int64) int64 { return at / (24 * 60 * 60 * 1000) }

// moveTo returns the signs relative to another last payment, which is not earlier.
func (s signs) moveTo(last, next int64) signs {
	if s == 0 {
		return 0 // most payers have none
	}
	days := uint64(max(0, dayOf(next)-dayOf(last)))
	return s<<days&firstSigns | s>>signDays<<days&firstSigns<<signDays
}

// set adds a sign to the day of a payment, or removes one.
func (s signs) set(last, paidAt int64, isSign bool) signs {
	first := signs(1) << uint64(max(0, dayOf(last)-dayOf(paidAt))) & firstSigns
	second := first << signDays
	switch {
	case isSign && s&first != 0:
		return s | second
	case isSign:
		return s | first
	case s&second != 0:
		return s &^ second
	}
	return s &^ first
}

// setFacts writes the number of signs, as of now, to into.
func (s signs) setFacts(last, now int64, into *rules.Moves) {
	into.Signs = int64(bits.OnesCount32(uint32(s.moveTo(last, now))))
}

// setSign adds or removes a sign in a slot that the caller has locked.
func (sl *slot) setSign(paidAt int64, isSign bool) {
	atomic.StoreUint32(&sl.signs, uint32(signs(sl.signs).set(sl.last, paidAt, isSign)))
}

// ChangeSign records that the outcome of a payment has made it a sign of a stolen card, or that it is no sign any more;
// see [blame.IsSign]. Call it once for each such change. Only payers have signs, so the call does nothing for other
// subjects. It also does nothing if checks keep using the payer's slot.
func (d *Dynamics) ChangeSign(subject *Subject, paidAt int64, isSign bool) {
	if !subject.IsPayer() || len(subject.Asked) == 0 {
		return
	}
	hash := hashKey(ownKey(subject))
	i, sequence := d.lockSlot(hash)
	if i == noSlot {
		return
	}
	d.setSign(&d.slots[i], hash, paidAt, isSign)
	atomic.StoreUint32(&d.slots[i].sequence, sequence+2)
	d.changed.set(i)
}

// setSign adds or removes a sign of a payer. The caller has locked the slot. If another subject has the slot, the payer may
// be in the table of usual amounts.
func (d *Dynamics) setSign(sl *slot, hash uint64, paidAt int64, isSign bool) {
	if atomic.LoadUint64(&sl.hash) == hash {
		sl.setSign(paidAt, isSign)
	} else if e, ok := d.habits.find(hash, paidAt); ok {
		d.habits.current.Load().put(e.withSigns(e.signs().set(e.last(), paidAt, isSign)), replaceKnown)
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
			// A limit depends on the kind of payment, and says nothing about the payer.
			if r.Advice > risk.Observe && r.Advice != risk.Limit && blame.IsAmountRule(r.When) {
				ids = append(ids, r.ID)
			}
		}
	}
	return ids
}

// hasUnusualAmount reports whether a rule about the amount asks to stop the payment. The answer may still be allow,
// because the payer was identified.
func (w *work) hasUnusualAmount() bool {
	for i := range w.verdict.Reasons {
		if r := &w.verdict.Reasons[i]; r.Rule != "" && r.Advice > risk.Observe && slices.Contains(w.view.rules.amountRules, r.Rule) {
			return true
		}
	}
	return false
}
