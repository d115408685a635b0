package partners

import (
	"cmp"
	"slices"

	"github.com/risknet/risknet/api/partner"
	"github.com/risknet/risknet/api/rpcerror"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node/tasks/messages"
	"github.com/risknet/risknet/risk/mask"
)

// An institution must not request the same hold (a stop on the payout for a purchase order) twice.
// Duplicates can arise if two colleagues use two nodes that have not yet copied each other's
// request, or if someone asks again at another node because the first node has stopped. The nodes
// find duplicates when they copy messages from each other, and withdraw all but the oldest request.
//
// Once the partner holds money for one request, a duplicate is harmless, because the partner will
// not hold more for it. Such a duplicate is withdrawn only if the API call that created it notices
// it before returning.

// isSameRequest reports whether two messages ask for the same hold.
func isSameRequest(a, b *apiv1.PartnerMessage) bool {
	return a.From == b.From && a.To == b.To && a.Orders[0] == b.Orders[0] && a.Amount == b.Amount && a.Currency == b.Currency &&
		a.Code == b.Code && a.Words == b.Words && a.Hours == b.Hours && isSameReference(a, b) && a.UntilMs == b.UntilMs
}

// isSameReference compares masked references, because an older node may have stored one unmasked.
func isSameReference(a, b *apiv1.PartnerMessage) bool {
	return mask.Reference(a.Reference) == mask.Reference(b.Reference)
}

// findSameRequests returns the open requests for the same hold as m. Requests with held money
// come first. Otherwise the oldest come first.
func (s *Service) findSameRequests(m *apiv1.PartnerMessage) (openRequests []*partner.HoldState) {
	for _, t := range s.requestsForSameOrder(m) {
		if h := partner.HoldOf(t.Messages, s.Now().UnixMilli()); isSameRequest(t.Messages[0].PartnerMessage, m) && h.IsOpen() && !h.Withdrawn {
			openRequests = append(openRequests, h)
		}
	}
	slices.SortFunc(openRequests, func(a, b *partner.HoldState) int {
		// min(Held, 1) is 1 if any money is held, and 0 otherwise.
		return cmp.Or(cmp.Compare(min(b.Held, 1), min(a.Held, 1)), cmp.Compare(a.AskedAtMs, b.AskedAtMs), cmp.Compare(a.Id, b.Id))
	})
	return openRequests
}

// requestsForSameOrder returns the hold requests with the same sender, receiver and order as m.
func (s *Service) requestsForSameOrder(m *apiv1.PartnerMessage) []messages.Thread {
	return s.messageStore.ThreadsOfOrder(m.Orders[0], s.Institution(), func(first *apiv1.PartnerMessage) bool {
		return first.What == partner.Ask && first.From == m.From && first.To == m.To
	})
}

// validateNoOpenRequest rejects the request m while another request about the same order awaits an
// answer. If money is already held for the order, m may ask for more, but must not cite a police or
// court document (m.Reference). Such a document must be used to extend the existing hold. If m has
// already been sent, only older requests are considered.
func (s *Service) validateNoOpenRequest(m *apiv1.PartnerMessage) error {
	for _, t := range s.requestsForSameOrder(m) {
		first, h := t.Messages[0], partner.HoldOf(t.Messages, s.Now().UnixMilli())
		// About is the id of a request. It is empty until the request is sent.
		isNewer := m.About != "" && cmp.Or(cmp.Compare(first.AtMs, m.AtMs), cmp.Compare(first.About, m.About)) >= 0
		switch {
		case !h.IsOpen() || h.Withdrawn || isNewer:
		case h.State == partner.Asked:
			return rpcerror.Errorf(problem.Exists, "order: your institution has already asked %s to hold %s of this order and is waiting for a response (request %s); to change the request, withdraw it first", m.To, partner.Amount(h.Amount, h.Currency), h.Id)
		case m.Reference != "":
			return rpcerror.Errorf(problem.Exists, "reference: %s is already held for this order (hold %s); to extend that hold, pass the reference to risknet hold extend", partner.Amount(h.Held, h.Currency), h.Id)
		}
	}
	return nil
}

// resolveConcurrentRequests withdraws the request m if a colleague's request takes precedence, and returns the
// hold that remains.
func (s *Service) resolveConcurrentRequests(m *apiv1.PartnerMessage) (*apiv1.Hold, error) {
	s.outgoingLock.Lock()
	defer s.outgoingLock.Unlock()
	if err := s.withdrawDuplicates(m); err != nil {
		return nil, err
	}
	if duplicates := s.findSameRequests(m); len(duplicates) > 0 && duplicates[0].Id != m.About {
		if slices.ContainsFunc(duplicates, func(h *partner.HoldState) bool { return h.Id == m.About }) { // withdrawDuplicates kept m, because money is held
			if err := s.withdraw(m.About); err != nil {
				return nil, err
			}
		}
		return s.findHold(duplicates[0].Id)
	}
	if err := s.validateNoOpenRequest(m); err != nil {
		return nil, cmp.Or(s.withdraw(m.About), err)
	}
	return s.findHold(m.About)
}

// withdrawCopiedDuplicates withdraws duplicates of requests that were copied from another node.
func (s *Service) withdrawCopiedDuplicates(changedThreads []string) error {
	s.outgoingLock.Lock()
	defer s.outgoingLock.Unlock()
	for _, threadID := range changedThreads {
		thread := s.messageStore.Thread(threadID, s.Institution()).Messages
		if len(thread) == 0 || thread[0].What != partner.Ask || thread[0].From != s.Institution() {
			continue
		}
		if err := s.withdrawDuplicates(thread[0].PartnerMessage); err != nil {
			return err
		}
	}
	return nil
}

// withdrawDuplicates withdraws all but the oldest of the requests for the same hold as m. If money
// is held for one of them, it withdraws nothing. This way, all nodes reach the same result.
func (s *Service) withdrawDuplicates(m *apiv1.PartnerMessage) error {
	duplicates := s.findSameRequests(m)
	if len(duplicates) == 0 || duplicates[0].State != partner.Asked {
		return nil
	}
	for _, h := range duplicates[1:] {
		if err := s.withdraw(h.Id); err != nil {
			return err
		}
	}
	return nil
}

func (s *Service) withdraw(threadID string) error {
	thread := s.messageStore.Thread(threadID, s.Institution()).Messages
	m := &apiv1.PartnerMessage{About: threadID, From: s.Institution(), To: thread[0].To, What: partner.Withdraw}
	s.setTime(m, thread)
	return s.signAndStore(m)
}
