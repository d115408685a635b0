package partners

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/risknet/risknet/api/partner"
	"github.com/risknet/risknet/api/rpcerror"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node/base/wire"
)

// AskHolds requests several holds at once. If any request is invalid, none is sent.
func (s *Service) AskHolds(ctx context.Context, req *apiv1.AskHoldsRequest) (*apiv1.AskHoldsResponse, error) {
	requests, err := s.parseHoldRequests(ctx, req)
	if err != nil {
		return nil, err
	}
	s.copyMessagesFromOwnNodes(ctx)
	s.addStoredMerchants(ctx, requests...)
	holds, err := s.requestHolds(requests)
	if err != nil {
		return nil, err
	}
	s.copyMessagesFromOwnNodes(ctx) // a colleague may have asked at the same moment, at another node
	for i, m := range requests {
		if holds[i] != nil {
			continue
		}
		if holds[i], err = s.resolveConcurrentRequests(m); err != nil {
			return nil, err
		}
	}
	return &apiv1.AskHoldsResponse{Holds: holds}, nil
}

func (s *Service) parseHoldRequests(ctx context.Context, req *apiv1.AskHoldsRequest) (requests []*apiv1.PartnerMessage, err error) {
	if err := wire.KnownFieldsOnly(req); err != nil {
		return nil, rpcerror.From(err, problem.Invalid)
	}
	if len(req.Holds) == 0 || len(req.Holds) > partner.MaxGroup {
		return nil, rpcerror.Errorf(problem.Invalid, "holds: the request has %d holds; send 1 to %d at a time", len(req.Holds), partner.MaxGroup)
	}
	seen := map[[2]string]bool{}
	for _, holdRequest := range req.Holds {
		m, err := s.parseHoldRequest(ctx, holdRequest)
		if err != nil {
			return nil, err
		}
		key := [2]string{m.To, holdRequest.Order}
		if seen[key] {
			return nil, rpcerror.Errorf(problem.Invalid, "order: %q appears twice; remove one of the two requests", holdRequest.Order)
		}
		seen[key], requests = true, append(requests, m)
	}
	return requests, nil
}

// requestHolds sends requests for holds. If requests[i] repeats an earlier request that is still
// open, requests[i] is not sent, and existing[i] is the earlier request's hold. Otherwise
// existing[i] is nil.
func (s *Service) requestHolds(requests []*apiv1.PartnerMessage) (existing []*apiv1.Hold, err error) {
	s.outgoingLock.Lock()
	defer s.outgoingLock.Unlock()
	existing = make([]*apiv1.Hold, len(requests))
	var newRequests []*apiv1.PartnerMessage
	for i, m := range requests {
		if duplicates := s.findSameRequests(m); len(duplicates) > 0 {
			if existing[i], err = s.findHold(duplicates[0].Id); err != nil {
				return nil, err
			}
			continue
		}
		if err := s.validateNoOpenRequest(m); err != nil {
			return nil, err
		}
		m.About = newThreadID() // About is the id of the hold
		s.setTime(m, nil)
		newRequests = append(newRequests, m)
	}
	formGroups(newRequests)
	return existing, s.signAndStore(newRequests...)
}

// formGroups puts requests with the same partner, merchant and terms into one group, if there are several of them.
func formGroups(requests []*apiv1.PartnerMessage) {
	groups := map[string][]*apiv1.PartnerMessage{}
	for _, m := range requests {
		if len(m.MerchantTokens) > 0 && m.Reference == "" {
			key := fmt.Sprintf("%q %x %s %d %d", m.To, m.MerchantTokens[0].Token, m.Currency, m.Code, m.Hours)
			groups[key] = append(groups[key], m)
		}
	}
	for _, members := range groups {
		if len(members) == 1 {
			continue
		}
		id := newThreadID()
		for _, m := range members {
			m.Group = id
		}
	}
}

// wasHeldBefore reports whether the order's money was held under any other request from the same
// partner, whichever request came first. If so, the given request must be answered separately from
// its group. Without this rule, one answer to a group could prolong many holds without anyone
// noticing.
func (s *Service) wasHeldBefore(request *apiv1.PartnerMessage) bool {
	for _, t := range s.messageStore.ThreadsOfOrder(request.Orders[0], s.Institution(), func(first *apiv1.PartnerMessage) bool {
		return first.What == partner.Ask && first.From == request.From && first.To == request.To && first.About != request.About
	}) {
		// Do not check which request came first, because the partner chooses the timestamps.
		if partner.HoldOf(t.Messages, s.Now().UnixMilli()).Held > 0 {
			return true
		}
	}
	return false
}

// holdsOfGroup returns the holds of a group, as this institution sees them.
func (s *Service) holdsOfGroup(id string) (holds []*apiv1.Hold) {
	for _, t := range s.messageStore.ThreadsOfGroup(id, s.Institution()) {
		if h := s.viewHold(t); h.Group == id {
			holds = append(holds, h)
		}
	}
	return holds
}

// AnswerHoldGroup allows or refuses a group's unanswered holds. The settlement system must still
// confirm each hold separately.
func (s *Service) AnswerHoldGroup(ctx context.Context, req *apiv1.AnswerHoldGroupRequest) (*apiv1.AnswerHoldGroupResponse, error) {
	if err := wire.KnownFieldsOnly(req); err != nil {
		return nil, rpcerror.From(err, problem.Invalid)
	}
	if req.Answer != partner.Allow && req.Answer != partner.Refused {
		return nil, rpcerror.Errorf(problem.Invalid, "answer: %q must be allow or refused; other answers must be sent for one order at a time", req.Answer)
	}
	s.copyMessagesFromOwnNodes(ctx) // a colleague may have answered at another node
	s.outgoingLock.Lock()
	defer s.outgoingLock.Unlock()
	group := s.holdsOfGroup(req.Group)
	holds := partner.Answerable(group, req.Answer)
	if len(holds) == 0 {
		return repeatedGroupAnswer(req, group)
	}
	if sum, currency := partner.Sum(holds); req.Count != 0 && int(req.Count) != len(holds) || req.Amount != 0 && req.Amount != sum {
		return nil, rpcerror.Errorf(problem.WrongState, "group: this group has just changed and now has %d unanswered orders totaling %s; review it again", len(holds), partner.Amount(sum, currency))
	}
	answers := make([]*apiv1.PartnerMessage, len(holds))
	for i, h := range holds {
		t := s.messageStore.Thread(h.Id, s.Institution())
		hold, m := partner.HoldOf(t.Messages, s.Now().UnixMilli()), &apiv1.PartnerMessage{What: req.Answer, Reason: req.Reason, Words: req.Words}
		s.addressMessage(ctx, m, hold)
		s.setTime(m, t.Messages)
		if err := s.validateHoldMessage(hold, m, len(t.Messages)); err != nil {
			return nil, rpcerror.From(err, problem.Invalid)
		}
		answers[i] = m
	}
	if err := s.signAndStore(answers...); err != nil {
		return nil, err
	}
	for i, h := range holds {
		holds[i] = s.viewHold(s.messageStore.Thread(h.Id, s.Institution()))
	}
	return &apiv1.AnswerHoldGroupResponse{Holds: holds}, nil
}

// repeatedGroupAnswer handles an answer to a group that has no unanswered holds. The call may be a
// retry by a client that got no response, so it returns the holds that already have this answer.
func repeatedGroupAnswer(req *apiv1.AnswerHoldGroupRequest, group []*apiv1.Hold) (*apiv1.AnswerHoldGroupResponse, error) {
	if len(group) == 0 {
		return nil, rpcerror.Errorf(problem.NotFound, "group: there is no group %q here; see risknet inbox tail", req.Group)
	}
	if !group[0].Received {
		return nil, rpcerror.Errorf(problem.WrongState, "group: only %s can respond, because it has the funds", group[0].Partner)
	}
	answered := slices.DeleteFunc(slices.Clone(group), func(h *apiv1.Hold) bool {
		if req.Answer == partner.Allow {
			return h.AllowedBy == "" || h.EndedAtMs != 0
		}
		return h.State != partner.Refused || h.Reason != cmp.Or(req.Reason, h.Reason)
	})
	if len(answered) == 0 {
		return nil, rpcerror.Errorf(problem.WrongState, "group: this group has no unanswered orders; %s",
			problem.Remedy("see risknet hold list --group %s", "see the holds of group %s", req.Group))
	}
	return &apiv1.AnswerHoldGroupResponse{Holds: answered}, nil
}
