package main

import (
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
)

// Types of facts about an acquirer's merchants. They are not replicated. A recovered node has the
// escrows and confirmations only if their files were saved with the backup.
const (
	factEscrow       = "escrow"
	factEscrowOrder  = "order"
	factConfirmation = "confirmation"
	factLink         = "link"
)

// readEscrows records the institution's escrows, their orders, and the deliveries that the
// institution has confirmed to others.
func (s *surveyor) readEscrows(localClient *client.Client) {
	escrows, err := localClient.Escrows(s.ctx, "")
	s.addError(err)
	for _, escrow := range escrows {
		s.addMessage(factEscrow+" "+escrow.Id, escrow)
	}
	orders, err := localClient.EscrowOrders(s.ctx, &apiv1.ListEscrowOrdersRequest{})
	s.addError(err)
	for _, order := range orders {
		order.Cursor = 0 // a cursor is valid only until the node restarts
		s.addMessage(factEscrowOrder+" "+order.Order, order)
	}
	confirmations, err := localClient.Confirmations(s.ctx)
	s.addError(err)
	for _, confirmation := range confirmations {
		s.addMessage(factConfirmation+" "+confirmation.Order, confirmation)
	}
}

// readLinks records the questions about merchants that have moved, and the requests to the hub.
func (s *surveyor) readLinks() {
	links, err := s.hub.Links(s.ctx)
	s.addError(err)
	for _, link := range links {
		s.addMessage(factLink+" "+link.Id, link)
	}
}
