package escrows

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/risknet/risknet/api/escrow"
	"github.com/risknet/risknet/api/partner"
	"github.com/risknet/risknet/api/rpcerror"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/loop"
	"github.com/risknet/risknet/node/base/wire"
	"github.com/risknet/risknet/risk/mask"
)

// AddEscrowOrders adds purchase orders to an escrow. If one order is rejected, none is added.
func (s *Service) AddEscrowOrders(ctx context.Context, req *apiv1.AddEscrowOrdersRequest) (*apiv1.AddEscrowOrdersResponse, error) {
	events, err := s.parseNewOrders(ctx, req)
	if err != nil {
		return nil, withStatus(err)
	}
	s.events.Refresh(ctx)
	if err := s.syncWithListingsByID(req.Id); err != nil {
		return nil, err
	}
	response := &apiv1.AddEscrowOrdersResponse{}
	err = s.saveEvents(func() ([]*escrow.Event, error) {
		added, err := s.filterNewOrders(req.Id, events)
		if response.Added, response.Known = uint32(len(added)), uint32(len(events)-len(added)); req.DryRun {
			return nil, err
		}
		return added, err
	})
	if err != nil {
		return nil, err
	}
	return response, nil
}

// parseNewOrders validates the fields of new orders and returns an event for each order.
func (s *Service) parseNewOrders(ctx context.Context, req *apiv1.AddEscrowOrdersRequest) (events []*escrow.Event, err error) {
	numbers := make([]string, len(req.Orders))
	for i, o := range req.Orders {
		numbers[i] = o.GetOrder()
	}
	if err := cmp.Or(wire.KnownFieldsOnly(req), validateOrderNumbers(numbers, escrow.MaxOrdersPerCall)); err != nil {
		return nil, err
	}
	names, err := s.institutions()
	if err != nil {
		return nil, err
	}
	validNames, callerName := append([]string{escrow.OtherInstitution}, names...), s.Caller(ctx).Name
	for _, o := range req.Orders {
		if err := cmp.Or(wire.KnownFieldsOnly(o), escrow.ValidateNewOrder(o)); err != nil {
			return nil, err
		}
		paidBy := findName(validNames, o.PaidBy)
		if paidBy == "" { // with a misspelled name, the buyer's institution could never confirm the delivery
			return nil, problem.Errorf("paid_by: order %s was paid through %.40q, which has no node in this network; use \"other\" or one of these institutions: %s", o.Order, o.PaidBy, joinNamesTruncated(names))
		}
		events = append(events, &escrow.Event{Escrow: req.Id, Order: o.Order, What: escrow.Add, By: callerName, PaidBy: paidBy, Amount: o.Amount, Currency: o.Currency})
	}
	return events, nil
}

// filterNewOrders returns the events for orders that are not yet in the escrow. The book must
// be locked.
func (s *Service) filterNewOrders(id string, events []*escrow.Event) (added []*escrow.Event, err error) {
	stored, err := s.book.findEscrow(id)
	if err != nil {
		return nil, err
	}
	for _, e := range events {
		switch existing := s.book.order(e.Order); {
		case existing == nil:
			added = append(added, e)
		case existing.Escrow != id:
			return nil, problem.WrongState.Errorf("orders: %s is already in escrow %s; omit this order", e.Order, existing.Escrow)
		case existing.Amount != e.Amount || existing.Currency != e.Currency || existing.PaidBy != e.PaidBy:
			return nil, problem.WrongState.Errorf("orders: %s is already recorded as %s paid by a customer of %s; if that is wrong, remove the order first (risknet escrow remove)", e.Order, partner.Amount(existing.Amount, existing.Currency), existing.PaidBy)
		}
	}
	switch {
	case len(added) == 0:
		return nil, nil
	case len(s.book.orders)+len(added) > maxOrders:
		return nil, rpcerror.Errorf(problem.TooMuch, "orders: too many orders (%d already stored, limit %d); the orders of an ended escrow are deleted after %d days", len(s.book.orders), maxOrders, int(escrow.Retention.Hours()/24))
	}
	return added, stored.state.ValidateTakesOrders()
}

// ChangeEscrowOrders records the same change for each of the given orders. If the change is invalid
// for any order, nothing is recorded.
func (s *Service) ChangeEscrowOrders(ctx context.Context, req *apiv1.ChangeEscrowOrdersRequest) (*apiv1.ListEscrowOrdersResponse, error) {
	req.Reference = strings.TrimSpace(req.Reference)
	if err := cmp.Or(wire.KnownFieldsOnly(req), validateOrderNumbers(req.Orders, escrow.MaxOrdersPerCall), escrow.ValidateChange(req)); err != nil {
		return nil, withStatus(err)
	}
	event := &escrow.Event{What: req.Change, By: s.Caller(ctx).Name, Reference: req.Reference, Amount: req.Amount}
	// Mask personal data in free text, but not in a bare reference number: masking could give two
	// refunds the same reference.
	if req.Change == escrow.Remove || strings.ContainsFunc(req.Reference, func(r rune) bool { return r <= ' ' || r > '~' }) {
		event.Reference = mask.Text(req.Reference)
	} else if isPersonal(req.Reference) || mask.Reference(req.Reference) != mask.IfPersonalNumber(req.Reference) { // as in card:6225…
		return nil, withStatus(problem.Errorf("reference: the value looks like a phone number or other personal data and cannot be stored; use the tracking number or refund number"))
	}
	s.refresh(ctx)
	if err := s.saveEvents(func() ([]*escrow.Event, error) { return s.eventsForOrders(event, req.Orders) }); err != nil {
		return nil, err
	}
	s.book.lock()
	defer s.book.mu.Unlock()
	response := &apiv1.ListEscrowOrdersResponse{}
	for _, number := range req.Orders {
		if o := s.book.order(number); o != nil { // unless it was removed
			response.Orders = append(response.Orders, o.EscrowOrder)
		}
	}
	return response, nil
}

// eventsForOrders returns one copy of event per order, skipping orders that would not change.
// The book must be locked.
func (s *Service) eventsForOrders(event *escrow.Event, numbers []string) (events []*escrow.Event, err error) {
	for _, number := range numbers {
		o := s.book.order(number)
		if o == nil && event.What == escrow.Remove && s.book.orders[number] != nil {
			continue // the order was already removed
		}
		if o == nil {
			return nil, unknownOrderError(number)
		}
		e := proto.CloneOf(event)
		e.Escrow, e.Order = o.Escrow, number
		isNew, err := o.Admit(e)
		if err != nil {
			return nil, err
		}
		if isNew && e.What == escrow.PaidOut && s.Holds.MayLackApproval(number) {
			return nil, rpcerror.Errorf(problem.NotNow, "orders: a hold on order %s may have been approved at a node of your institution that cannot be reached; keep the funds, and retry later. A staff member can also refuse the hold at this node", number)
		}
		if isNew {
			events = append(events, e)
		}
	}
	return events, nil
}

// ListEscrowOrders returns the orders that have changed after a cursor. If there are none, it
// waits up to req.WaitMs for a change.
func (s *Service) ListEscrowOrders(ctx context.Context, req *apiv1.ListEscrowOrdersRequest) (*apiv1.ListEscrowOrdersResponse, error) {
	if err := wire.KnownFieldsOnly(req); err != nil {
		return nil, withStatus(err)
	}
	s.refresh(ctx)
	waitCtx, cancel := context.WithTimeout(ctx, min(time.Duration(req.WaitMs)*time.Millisecond, maxWait))
	defer cancel()
	var response *apiv1.ListEscrowOrdersResponse
	err := loop.Watch(waitCtx, s.Closing, func() (changed <-chan struct{}, err error) {
		response, changed, err = s.listOrders(req)
		if err != nil || len(response.Orders) > 0 || req.WaitMs == 0 {
			return nil, err
		}
		return changed, nil
	})
	switch {
	case err == nil || response == nil: // without a response, listOrders has failed
		return response, err
	case errors.Is(err, loop.ErrClosing):
		return nil, rpcerror.Errorf(problem.NotNow, "this node is shutting down; resume from the last cursor received")
	case ctx.Err() != nil:
		return nil, status.FromContextError(ctx.Err()).Err()
	}
	return response, nil // nothing has changed within req.WaitMs
}

func (s *Service) listOrders(req *apiv1.ListEscrowOrdersRequest) (response *apiv1.ListEscrowOrdersResponse, changed <-chan struct{}, err error) {
	s.book.lock()
	defer s.book.mu.Unlock()
	if _, err := s.book.findEscrow(req.Id); err != nil && req.Id != "" {
		return nil, nil, err
	}
	list := s.book.ordersAfter(req.After, func(o *escrow.Order) bool {
		return (req.Id == "" || o.Escrow == req.Id) && (req.Order == "" || o.Order == req.Order) && (!req.ToDo || o.ToDo != "")
	})
	limit := int(cmp.Or(min(req.Limit, maxPageSize), maxPageSize))
	return &apiv1.ListEscrowOrdersResponse{Orders: list[:min(len(list), limit)], More: len(list) > limit}, s.book.changed, nil
}

// WatchEscrowOrders streams the orders that have changed after a cursor, including future changes.
func (s *Service) WatchEscrowOrders(req *apiv1.ListEscrowOrdersRequest, stream grpc.ServerStreamingServer[apiv1.EscrowOrder]) error {
	req.WaitMs = uint32(maxWait.Milliseconds())
	waitForPage := func(after uint64) ([]*apiv1.EscrowOrder, bool, error) {
		req.After = after
		page, err := s.ListEscrowOrders(stream.Context(), req)
		return page.GetOrders(), true, err // a watch has no last page
	}
	return loop.Items(req.After, (*apiv1.EscrowOrder).GetCursor, waitForPage, stream.Send)
}
