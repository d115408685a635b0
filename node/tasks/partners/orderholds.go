package partners

import (
	"context"
	"slices"

	"github.com/risknet/risknet/api/partner"
	apiv1 "github.com/risknet/risknet/api/v1"
)

// A hold stops the payout for a purchase order at a partner's request. The escrow service uses
// these methods, because an order in escrow can also be under a hold.

func (s *Service) isReceivedHold(first *apiv1.PartnerMessage) bool {
	return first.What == partner.Ask && first.To == s.Institution()
}

// ReceivedHolds returns the holds that partners have requested for an order.
func (s *Service) ReceivedHolds(order string) (holds []*apiv1.Hold) {
	for _, t := range s.messageStore.ThreadsOfOrder(order, s.Institution(), s.isReceivedHold) {
		holds = append(holds, s.viewHold(t))
	}
	return holds
}

// MayLackApproval reports whether a hold on an order awaits an approval, which a node that is down may have.
func (s *Service) MayLackApproval(order string) bool {
	isUnapproved := func(h *apiv1.Hold) bool { return h.ToDo == partner.ToLookUpOrder }
	return slices.ContainsFunc(s.ReceivedHolds(order), isUnapproved) && s.isSiblingDown()
}

// OrdersWithChangedHolds returns the orders whose received holds have changed since the given
// position in the message store. It also returns the position for the next call.
func (s *Service) OrdersWithChangedHolds(after uint64) (orders []string, next uint64) {
	if next = s.messageStore.LastCursor(); next == after {
		return nil, next
	}
	for _, t := range s.messageStore.ThreadsAfter(after, s.Institution(), s.isReceivedHold) {
		orders = append(orders, t.Messages[0].Orders[0])
	}
	return orders, next
}

// RefreshHolds copies new messages from the institution's other nodes.
func (s *Service) RefreshHolds(ctx context.Context) { s.copyMessagesFromOwnNodes(ctx) }
