package escrow

import (
	"github.com/risknet/risknet/api/partner"
	"github.com/risknet/risknet/internal/problem"
)

// Admit reports whether e may be recorded for a purchase order in escrow. If e would change nothing,
// Admit returns false and no error, so that retries are safe. If the event moves money but has no
// amount, Admit sets e.Amount to the order's remaining (open) amount.
//
// An order starts in the state Withheld, in which its money is withheld from the merchant.
func (o *Order) Admit(e *Event) (isNew bool, err error) {
	switch e.What {
	case Confirmed, Delivered, Pay:
		return o.admitRelease(Due, PaidOut)
	case Return:
		return o.admitRelease(ToReturn, Returned)
	case PaidOut:
		return o.admitPayment(e, Due)
	case Returned:
		return o.admitPayment(e, ToReturn)
	case Refunded:
		return o.admitRefund(e)
	case Remove:
		if o.State != Withheld || o.Open != o.Amount || o.eventCount >= maxOrderEvents {
			return false, problem.WrongState.Errorf("orders: %s cannot be removed, because it has changed since it was added", o.Order)
		}
		return true, nil
	}
	return false, problem.Errorf("change: unknown change %q", e.What)
}

// admitRelease validates an event that moves an order from the state Withheld to nextState. The event
// is a duplicate if the order is already in nextState or has gone on to finalState.
func (o *Order) admitRelease(nextState, finalState string) (bool, error) {
	if o.State == Withheld || o.State == nextState || o.State == finalState {
		return o.State == Withheld, nil
	}
	return false, o.wrongStateError()
}

func (o *Order) admitPayment(e *Event, requiredState string) (bool, error) {
	if earlier := o.findAppliedEvent(e.What, ""); earlier != nil && (e.Amount == 0 || e.Amount == earlier.Amount) {
		return false, nil
	}
	switch {
	case o.State != requiredState:
		return false, o.wrongStateError()
	case o.Hold != "":
		return false, problem.WrongState.Errorf("orders: %s is blocked by hold %s; do not move the money until that hold ends (risknet hold list)", o.Order, o.Hold)
	case e.Amount != 0 && e.Amount != o.Open:
		return false, problem.Errorf("amount: order %s has an open amount of %s, not %s; transfer exactly the open amount", o.Order, o.formatAmount(o.Open), o.formatAmount(e.Amount))
	}
	e.Amount = o.Open
	return true, nil
}

func (o *Order) admitRefund(e *Event) (bool, error) {
	earlier := o.findAppliedEvent(Refunded, e.Reference)
	// A hold is another institution's request to withhold the money. One refund can be recorded
	// twice: under the hold and in the escrow. The record under the hold has already reduced
	// o.Open. The event e may be the escrow's record of that refund, so add back the refunds that
	// are recorded only under holds.
	refundable := o.Open + o.refundTotal() - o.escrowRefunds
	switch {
	case earlier != nil && (e.Amount == earlier.Amount || e.Amount == 0 && o.Open == 0), e.Amount == 0 && o.State == Refunded:
		return false, nil
	case earlier != nil:
		return false, problem.Errorf("reference: order %s already has a refund %q for %s; use a different reference for each refund", o.Order, e.Reference, o.formatAmount(earlier.Amount))
	case o.Open == 0 && o.State != Refunded:
		return false, o.wrongStateError()
	case e.Amount > refundable:
		return false, problem.Errorf("amount: order %s has an open amount of only %s, less than %s", o.Order, o.formatAmount(o.Open), o.formatAmount(e.Amount))
	case e.Amount != 0 && e.Amount < refundable && o.eventCount >= maxOrderEvents:
		return false, problem.Errorf("amount: order %s has reached the limit of %d records; a further refund must cover the whole remaining amount", o.Order, maxOrderEvents)
	}
	if e.Amount == 0 {
		e.Amount = refundable
	}
	return true, nil
}

func (o *Order) formatAmount(minor int64) string { return partner.Amount(minor, o.Currency) }

// wrongStateError returns the error for an event that does not fit the state of the order.
func (o *Order) wrongStateError() error {
	switch o.State {
	case Withheld:
		return problem.WrongState.Errorf("orders: %s is still kept in escrow, because neither the buyer's institution nor the carrier has confirmed delivery, and no manual decision was made; do not move the money", o.Order)
	case Due:
		return problem.WrongState.Errorf("orders: %s is due to the merchant; pay it out (risknet escrow paid)", o.Order)
	case ToReturn:
		return problem.WrongState.Errorf("orders: %s must go back to the buyer after a manual decision; return the money (risknet escrow returned)", o.Order)
	case PaidOut:
		return problem.WrongState.Errorf("orders: %s was paid out to the merchant (%s), so none of its money is left in the escrow", o.Order, o.formatAmount(o.PaidOut))
	case Returned:
		return problem.WrongState.Errorf("orders: %s was returned to the buyer (%s), so none of its money is left in the escrow", o.Order, o.formatAmount(o.Returned))
	}
	return problem.WrongState.Errorf("orders: %s was refunded, so none of its money is left in the escrow", o.Order)
}
