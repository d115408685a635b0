package partners

import (
	"slices"

	"github.com/risknet/risknet/api/partner"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
)

// A hold stops the payout for a purchase order. Normally a person must permit each hold. An
// institution can also agree in advance to a partner's requests, up to a limit. This agreement is
// called an acceptance. The node then permits the hold itself, and records automaticApprover in
// place of a person's name.
const automaticApprover = "acceptance"

// prepareAutomaticPermission prepares the permission for a newly requested hold that an acceptance covers.
// The permission is stored together with the request, so the request never appears to need approval.
func (d *incomingDelivery) prepareAutomaticPermission(m *apiv1.PartnerMessage, encoded []byte) error {
	if m.What != partner.Ask || len(d.messageStore.Thread(m.About, d.Institution()).Messages) > 0 {
		return nil
	}
	isOrderSeen := d.requestedOrders[m.Orders[0]]
	d.requestedOrders[m.Orders[0]] = true
	if isOrderSeen {
		return nil
	}
	thread := []partner.Message{{PartnerMessage: m, Encoded: encoded}}
	permission := d.automaticPermission(thread)
	if permission == nil {
		return nil
	}
	signed, err := d.encodeAndSign(permission)
	if err != nil {
		return tryLaterError{err}
	}
	d.automaticApprovals = append(d.automaticApprovals, &apiv1.KeptMessage{Signed: signed})
	return nil
}

// permitHoldsWithinLimits permits the holds in threadIDs that an acceptance covers.
func (s *Service) permitHoldsWithinLimits(threadIDs []string) error {
	for _, id := range threadIDs {
		if m := s.automaticPermission(s.messageStore.Thread(id, s.Institution()).Messages); m != nil {
			if err := s.signAndStore(m); err != nil {
				return err
			}
		}
	}
	return nil
}

// automaticPermission returns the permission for a hold whose thread contains only the request. It
// returns nil if a person has to decide.
func (s *Service) automaticPermission(thread []partner.Message) *apiv1.PartnerMessage {
	h := partner.HoldOf(thread, s.Now().UnixMilli())
	if h == nil || len(thread) > 1 || h.Holder != s.Institution() || !h.WaitsForPerson() {
		return nil
	}
	acceptance := s.acceptance(h.Asker, h.Currency)
	if !partner.Accepts(acceptance, h) || s.hasCompetingRequest(h) {
		return nil
	}
	m := &apiv1.PartnerMessage{About: h.Id, From: s.Institution(), To: s.Institution(), What: partner.Allow, By: automaticApprover, Hours: acceptance.Hours}
	s.setTime(m, thread)
	return m
}

// hasCompetingRequest reports whether the partner has made another request about the same order, and
// that request is either unanswered or has led to money being held. An acceptance covers only one
// request per order.
func (s *Service) hasCompetingRequest(hold *partner.HoldState) bool {
	return slices.ContainsFunc(s.otherRequests(hold), func(other *apiv1.Hold) bool {
		return other.Partner == hold.Asker && (other.Held > 0 || other.State == partner.Asked)
	})
}

// validateAutomaticHold returns an error if money for the same order would be held a second time
// without a person's permission. This can happen if two nodes each permitted a different request
// about the order.
func (s *Service) validateAutomaticHold(hold *partner.HoldState) error {
	if hold.AllowedBy == automaticApprover && hold.State == partner.Asked && slices.ContainsFunc(s.otherRequests(hold), func(other *apiv1.Hold) bool {
		return other.Partner == hold.Asker && other.Held > 0
	}) {
		return problem.WrongState.Errorf("id: money for this order is already held under another request, so automatic approval does not apply; to approve this request, use risknet hold allow")
	}
	return nil
}
