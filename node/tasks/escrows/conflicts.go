package escrows

import (
	"errors"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/risknet/risknet/api/escrow"
	"github.com/risknet/risknet/api/partner"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/tasks/conflicts"
)

// reportConflicts makes an inbox entry for each two events of an order that cannot both count. It
// reads only the orders that have changed since the last call.
func (s *Service) reportConflicts() error {
	var errs []error
	for number, history := range s.book.takeUncheckedHistories() {
		pairs := conflicts.Find(history, isOwnStep, isAcceptedAfter)
		for _, pair := range pairs {
			subject := &apiv1.InboxEntry{Escrow: pair.Later.Escrow, Order: number}
			earlier, later := describeStep(pair.Earlier, number, history), describeStep(pair.Later, number, history)
			if err := conflicts.Report(s.Inbox, s.now(), subject, earlier, later); err != nil {
				s.book.markUnchecked(number)
				errs = append(errs, err)
			}
		}
	}
	return errors.Join(errs...)
}

// takeUncheckedHistories returns the sorted events of each unchecked order, with the end of its escrow.
func (b *escrowBook) takeUncheckedHistories() map[string][]*escrow.Event {
	b.lock()
	defer b.mu.Unlock()
	histories := map[string][]*escrow.Event{}
	for number := range b.uncheckedOrders {
		order := b.orders[number]
		if order == nil || len(order.events) < 2 {
			continue
		}
		history := slices.Clone(order.events)
		stored := b.escrows[history[len(history)-1].Escrow]
		if stored != nil && stored.state != nil && stored.state.End != nil {
			history = append(history, stored.state.End)
			slices.SortFunc(history, escrow.Compare)
		}
		histories[number] = history
	}
	b.uncheckedOrders = map[string]bool{}
	return histories
}

func (b *escrowBook) markUnchecked(number string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.uncheckedOrders[number] = true
}

// isOwnStep reports whether a call made the event. The others copy the end of a hold, at a later time.
func isOwnStep(e *escrow.Event) bool {
	return e.What != escrow.HoldReturned && e.What != escrow.HoldRefunded
}

// isAcceptedAfter reports whether a node that knows only the events in before accepts e.
func isAcceptedAfter(before []*escrow.Event, e *escrow.Event) bool {
	var end *escrow.Event
	if i := slices.IndexFunc(before, func(other *escrow.Event) bool { return other.What == escrow.End }); i >= 0 {
		end = before[i]
	}
	order := escrow.OrderOf(before, end, nil) // it ignores the end among the order's events
	switch {
	case e.What == escrow.End:
		return true
	case order == nil:
		return e.What == escrow.Add || e.What == escrow.Remove
	case e.What == escrow.Add:
		isSameAmount := order.Amount == e.Amount && order.Currency == e.Currency
		return isSameAmount && order.Escrow == e.Escrow && order.PaidBy == e.PaidBy
	case order.State == escrow.Refunded && slices.Contains([]string{escrow.Confirmed, escrow.Delivered}, e.What):
		return true // a delivery moves no money
	}
	_, err := order.Admit(proto.CloneOf(e))
	return err == nil
}

func describeStep(e *escrow.Event, number string, history []*escrow.Event) *apiv1.ConflictingStep {
	step := &apiv1.ConflictingStep{What: "order " + number + ": " + e.What, By: e.By, AtMs: e.AtMs}
	if e.What == escrow.End {
		step.What = "escrow: " + e.What
	}
	i := slices.IndexFunc(history, func(other *escrow.Event) bool { return other.What == escrow.Add })
	switch {
	case e.What == escrow.Add:
		step.What += " " + partner.Amount(e.Amount, e.Currency) + " paid by " + e.PaidBy
	case e.Amount != 0 && i >= 0:
		step.What += " " + partner.Amount(e.Amount, history[i].Currency)
	}
	return step
}
