package escrows

import (
	"context"
	"slices"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/risknet/risknet/api/escrow"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store/ledger"
)

// maxSignedBytes is the maximum size of a confirmation with its signature.
const maxSignedBytes = 2 << 10

// isPaidBy reports whether the purchase order o was paid by a customer of institution. o may be
// nil.
func isPaidBy(o *escrow.Order, institution string) bool {
	return o != nil && o.PaidBy == institution && o.PaidBy != escrow.OtherInstitution
}

// FindCustomerOrders returns the open orders paid by customers of the calling institution.
func (s *Service) FindCustomerOrders(ctx context.Context, req *apiv1.ListCustomerOrdersRequest) (*apiv1.ListCustomerOrdersResponse, error) {
	return s.customerOrders(ctx, s.Caller(ctx).Institution, req.After), nil
}

// customerOrders returns a page of the open orders paid by an institution's customers. It omits
// fields that the buyer's institution does not need, such as the escrow id.
func (s *Service) customerOrders(ctx context.Context, institution, after string) *apiv1.ListCustomerOrdersResponse {
	s.events.Refresh(ctx)
	s.book.lock()
	list := s.book.ordersAfter(0, func(o *escrow.Order) bool { return isPaidBy(o, institution) && o.Open > 0 && o.Order > after })
	s.book.mu.Unlock()
	slices.SortFunc(list, func(a, b *apiv1.EscrowOrder) int { return strings.Compare(a.Order, b.Order) })
	response := &apiv1.ListCustomerOrdersResponse{More: len(list) > maxPageSize}
	for _, o := range list[:min(len(list), maxPageSize)] {
		response.Orders = append(response.Orders, &apiv1.EscrowOrder{Order: o.Order, PaidBy: o.PaidBy, Amount: o.Amount, Currency: o.Currency, Open: o.Open, State: o.State})
	}
	return response
}

// SendConfirmations handles an incoming call from a buyer's institution. It stores the signed
// delivery confirmations.
func (s *Service) SendConfirmations(ctx context.Context, req *apiv1.SendConfirmationsRequest) (*apiv1.SendConfirmationsResponse, error) {
	return s.acceptConfirmations(ctx, s.Caller(ctx).Institution, req)
}

// acceptConfirmations records the confirmations of the sending institution, and returns a state for
// each. An order paid through a different institution is reported as unknown, so the sender cannot
// find out whether such an order exists.
func (s *Service) acceptConfirmations(ctx context.Context, sender string, req *apiv1.SendConfirmationsRequest) (*apiv1.SendConfirmationsResponse, error) {
	numbers, err := s.verifyConfirmations(sender, req.Confirmations)
	if err != nil {
		return nil, err
	}
	s.events.Refresh(ctx)
	response := &apiv1.SendConfirmationsResponse{}
	err = s.saveEvents(func() (events []*escrow.Event, err error) {
		for i, number := range numbers {
			o, state := s.book.order(number), escrow.UnknownOrder
			if isPaidBy(o, sender) {
				e := &escrow.Event{Escrow: o.Escrow, Order: number, What: escrow.Confirmed, By: sender, Confirmation: req.Confirmations[i]}
				isNew, err := o.Admit(e) // validates e without storing it
				if state = escrow.Accepted; err != nil {
					state = escrow.TooLate
				} else if isNew {
					events = append(events, e)
				}
			}
			response.States = append(response.States, state)
		}
		return events, nil
	})
	if err != nil {
		return nil, err
	}
	return response, nil
}

// verifyConfirmations checks that each confirmation is signed by one of the sender's nodes and
// addressed to this institution. It returns the order numbers.
func (s *Service) verifyConfirmations(sender string, confirmations []*apiv1.SignedConfirmation) (numbers []string, err error) {
	if len(confirmations) > escrow.MaxConfirmationsPerCall {
		return nil, status.Errorf(codes.InvalidArgument, "confirmations: got %d confirmations; the limit is %d per call", len(confirmations), escrow.MaxConfirmationsPerCall)
	}
	keys, err := s.nodeVerifiers(sender)
	if err != nil {
		return nil, env.InternalError(err)
	}
	for i, signed := range confirmations {
		c := &apiv1.DeliveryConfirmation{}
		if signed.SizeVT() > maxSignedBytes || c.UnmarshalVT(signed.GetMessage()) != nil || c.From != sender || c.Partner != s.Institution() {
			return nil, status.Errorf(codes.InvalidArgument, "confirmations[%d]: expected a valid confirmation from %s to %s", i, sender, s.Institution())
		}
		if key := keys[signed.Node]; key == nil || ledger.VerifyMessage(signed.Signature, signedHash(signed.Message), key) != nil {
			return nil, status.Errorf(codes.InvalidArgument, "confirmations[%d]: the confirmation must be signed by a node of %s", i, sender)
		}
		numbers = append(numbers, c.Order)
	}
	return numbers, validateOrderNumbers(numbers, escrow.MaxConfirmationsPerCall)
}

// nodeVerifiers returns the keys that verify the signatures of an institution's nodes, by node id.
func (s *Service) nodeVerifiers(institution string) (map[string]ledger.Verifier, error) {
	origin, err := s.LedgerName()
	if err != nil {
		return nil, err
	}
	nodes, err := s.Nodes()
	if err != nil {
		return nil, err
	}
	keys := map[string]ledger.Verifier{}
	for _, record := range slices.DeleteFunc(slices.Clone(nodes), func(r *risk.NodeRecord) bool { return r.Institution != institution }) {
		if keys[record.Node.String()], err = ledger.NewVerifier(origin, record.LogKey.Bytes[:]); err != nil {
			return nil, err
		}
	}
	return keys, nil
}
