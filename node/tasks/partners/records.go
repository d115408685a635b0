package partners

import (
	"cmp"
	"context"
	"slices"

	"github.com/risknet/risknet/api/partner"
	"github.com/risknet/risknet/api/rpcerror"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/wire"
	"github.com/risknet/risknet/node/tasks/inbox"
	"github.com/risknet/risknet/risk"
)

// A hold stops the payout for a purchase order. A warning flags orders that look fraudulent. An
// acceptance is a limit up to which a partner's holds are permitted automatically.

// ListPartners returns all partners, with statistics on the holds and warnings exchanged with
// each.
func (s *Service) ListPartners(_ context.Context, req *apiv1.ListPartnersRequest) (*apiv1.ListPartnersResponse, error) {
	if err := wire.KnownFieldsOnly(req); err != nil {
		return nil, withInvalidArgument(err)
	}
	names, err := s.partnerNames()
	if err != nil {
		return nil, env.InternalError(err)
	}
	return &apiv1.ListPartnersResponse{Partners: s.partnerSummaries(names, "")}, nil
}

// partnerSummary returns the summary of one partner. It contains the partner's acceptances,
// and the results of the holds and warnings exchanged with the partner.
func (s *Service) partnerSummary(name string) *apiv1.Partner {
	return s.partnerSummaries([]string{name}, name)[0]
}

// partnerSummaries returns a summary for each partner that appears in names or in a stored message.
// If onlyPartner is not empty, only that partner's messages are read.
func (s *Service) partnerSummaries(names []string, onlyPartner string) []*apiv1.Partner {
	byName := map[string]*apiv1.Partner{}
	findOrAdd := func(name string) *apiv1.Partner {
		if byName[name] == nil {
			byName[name] = &apiv1.Partner{Institution: name, Received: &apiv1.PartnerRecord{}, Sent: &apiv1.PartnerRecord{},
				Departure: inbox.DepartureOf(s.Inbox.Get(inbox.PartnerEntryID(name)))} // "suspended", "exited" or empty
		}
		return byName[name]
	}
	for _, name := range names {
		findOrAdd(name)
	}
	statsFor := func(name string, received bool) *apiv1.PartnerRecord {
		if received {
			return findOrAdd(name).Received
		}
		return findOrAdd(name).Sent
	}
	for _, t := range s.messageStore.ThreadsAfter(0, s.Institution(), func(first *apiv1.PartnerMessage) bool {
		return onlyPartner == "" || first.From == onlyPartner || first.To == onlyPartner || first.Partner == onlyPartner
	}) {
		switch last := t.Messages[len(t.Messages)-1]; t.Messages[0].What {
		case partner.Ask:
			h := s.viewHold(t)
			partner.CountHold(statsFor(h.Partner, h.Received), h)
		case partner.Warn:
			w := s.viewWarning(t)
			partner.CountWarning(statsFor(w.Partner, w.Received), w)
		case partner.AllowInAdvance:
			if last.Amount > 0 {
				p := findOrAdd(last.Partner)
				p.Acceptances = append(p.Acceptances, &apiv1.Acceptance{Currency: last.Currency, Amount: last.Amount, Hours: last.Hours, By: last.By, AtMs: last.AtMs})
			}
		}
	}
	records := make([]*apiv1.Partner, 0, len(byName))
	for _, p := range byName {
		slices.SortFunc(p.Acceptances, func(a, b *apiv1.Acceptance) int { return cmp.Compare(a.Currency, b.Currency) })
		records = append(records, p)
	}
	slices.SortFunc(records, func(a, b *apiv1.Partner) int { return cmp.Compare(a.Institution, b.Institution) })
	return records
}

func (s *Service) SetAcceptance(ctx context.Context, req *apiv1.SetAcceptanceRequest) (*apiv1.Partner, error) {
	if err := wire.KnownFieldsOnly(req); err != nil {
		return nil, withInvalidArgument(err)
	}
	if err := s.validatePartner(req.Partner); err != nil {
		return nil, err
	}
	currency, _ := risk.Currencies.Canonical(req.Currency)
	m := &apiv1.PartnerMessage{From: s.Institution(), To: s.Institution(), What: partner.AllowInAdvance, Partner: req.Partner, Currency: cmp.Or(currency, req.Currency), Amount: req.Amount, Hours: req.Hours, By: s.Caller(ctx).Name}
	if m.Hours == 0 {
		m.Hours = partner.MaxHoldHours
	}
	m.About = partner.AcceptanceID(m.Partner, m.Currency)
	s.copyMessagesFromOwnNodes(ctx)
	s.outgoingLock.Lock()
	defer s.outgoingLock.Unlock()
	s.setTime(m, s.messageStore.Thread(m.About, s.Institution()).Messages)
	if err := s.signAndStore(m); err != nil {
		return nil, err
	}
	return s.partnerSummary(req.Partner), nil
}

// acceptance returns the newest acceptance for a partner and a currency, or nil if there is none.
func (s *Service) acceptance(partnerName, currency string) *apiv1.PartnerMessage {
	list := s.messageStore.Thread(partner.AcceptanceID(partnerName, currency), s.Institution()).Messages
	if len(list) == 0 {
		return nil
	}
	return list[len(list)-1].PartnerMessage
}

// ListMessages returns the stored messages. It is available to the node's own institution and to
// auditors.
func (s *Service) ListMessages(ctx context.Context, req *apiv1.ListMessagesRequest) (*apiv1.ListMessagesResponse, error) {
	if err := wire.KnownFieldsOnly(req); err != nil {
		return nil, withInvalidArgument(err)
	}
	list, next, hasMore := s.messageStore.MessagesAfter(req.After, maxCopiesPerCall, "", req.About)
	if len(list) == 0 && req.About != "" && req.After == 0 {
		return nil, rpcerror.Errorf(problem.NotFound, "about: hold or warning %q was not found on this node", req.About)
	}
	response := &apiv1.ListMessagesResponse{Messages: list}
	if hasMore {
		response.Next = next
	}
	return response, nil
}
