package partners

import (
	"context"
	"slices"

	"github.com/risknet/risknet/api/partner"
	"github.com/risknet/risknet/api/rpcerror"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/risk"
)

// A hold request asks a partner to stop the payout for an order. The request includes the order's
// merchant, if known.

// Answers provides the institution's stored answers to payment checks. Package answers implements it.
type Answers interface {
	AnswersAbout(ctx context.Context, transactions []string) ([][]*apiv1.Decision, error)
	NewestDecisionsAbout(ctx context.Context, subject *apiv1.Subject) ([]*apiv1.Decision, error)
}

// requestedMerchant returns the tokens of the merchant specified in a request, or nil if there is
// none.
func (s *Service) requestedMerchant(ctx context.Context, req *apiv1.AskHoldRequest) ([]*apiv1.AskedToken, error) {
	if req.Merchant == "" {
		return partner.MerchantTokens(req.MerchantTokens), nil
	}
	if len(req.MerchantTokens) > 0 {
		return nil, rpcerror.Errorf(problem.Invalid, "merchant: specify either the identifier or its tokens, not both")
	}
	if err := s.MayUse(s.Caller(ctx), env.RawIdentifiers); err != nil {
		return nil, rpcerror.Errorf(problem.Forbidden, "merchant: %w; send merchant_tokens", err)
	}
	lookups, err := s.Tokenize(risk.KindMerchant, req.Merchant)
	if err != nil {
		return nil, rpcerror.From(err, problem.Invalid)
	}
	var tokens []*apiv1.AskedToken
	for _, lookup := range lookups {
		tokens = append(tokens, &apiv1.AskedToken{Epoch: uint32(lookup.Epoch), Token: lookup.Token[:]})
	}
	return partner.MerchantTokens(tokens), nil
}

// addStoredMerchants fills in the merchant of each request that lacks one, using the stored answers
// to payment checks. Holds are urgent, so if the answers cannot be read, the request is sent
// without a merchant.
func (s *Service) addStoredMerchants(ctx context.Context, requests ...*apiv1.PartnerMessage) {
	requests = slices.DeleteFunc(slices.Clone(requests), func(m *apiv1.PartnerMessage) bool { return len(m.MerchantTokens) > 0 })
	orders := make([]string, len(requests))
	for i, m := range requests {
		orders[i] = m.Orders[0]
	}
	merchants, err := s.findMerchants(ctx, orders)
	if err != nil {
		s.Log.Warn("failed to look up merchants in the stored answers; sending the hold requests without merchants", "error", err)
	}
	for i := range merchants {
		requests[i].MerchantTokens = merchants[i]
	}
}

// findMerchants returns the merchant tokens for each order. An element is nil if no stored answer
// identifies that order's merchant.
func (s *Service) findMerchants(ctx context.Context, orders []string) ([][]*apiv1.AskedToken, error) {
	merchants := make([][]*apiv1.AskedToken, len(orders))
	if s.Answers == nil || len(orders) == 0 {
		return merchants, nil
	}
	decisions, err := s.Answers.AnswersAbout(ctx, orders)
	for i := range decisions {
		merchants[i] = partner.MerchantOfOrder(decisions[i])
	}
	return merchants, err
}

// namedTokens returns the tokens of holds that a listing names as former tokens of its merchant.
func (s *Service) namedTokens(body *risk.ListingBody, holds []*apiv1.Hold) (tokens []*apiv1.AskedToken) {
	for _, h := range holds {
		for _, t := range h.MerchantTokens {
			var token risk.Token
			copy(token[:], t.Token)
			isNamed := slices.Contains(body.FormerTokens, token)
			for _, former := range s.Converter.Convert(risk.Epoch(t.Epoch), token) {
				isNamed = isNamed || slices.Contains(body.FormerTokens, former)
			}
			if isNamed {
				tokens = partner.MerchantTokens(append(tokens, t))
			}
		}
	}
	return tokens
}

// addTokensUnderOtherKeys adds the tokens (keyed hashes) that a merchant has under other token keys. A token
// cannot be converted from one key to another. However, checks and holds made while two keys were
// in use contain both tokens, which shows that the tokens belong together. The same is true of the
// two acquirer codes after a merger.
func (s *Service) addTokensUnderOtherKeys(ctx context.Context, merchant []*apiv1.AskedToken, holds []*apiv1.Hold) ([]*apiv1.AskedToken, error) {
	add := func(tokens []*apiv1.AskedToken) {
		if partner.SameMerchant(merchant, tokens) {
			merchant = partner.MerchantTokens(slices.Concat(merchant, tokens))
		}
	}
	for _, h := range holds {
		add(h.MerchantTokens)
	}
	unmatched := slices.DeleteFunc(slices.Clone(holds), func(h *apiv1.Hold) bool {
		return len(h.MerchantTokens) == 0 || partner.SameMerchant(merchant, h.MerchantTokens)
	})
	if s.Answers == nil || len(unmatched) == 0 {
		return merchant, nil
	}
	hasOtherKey := slices.ContainsFunc(unmatched, func(h *apiv1.Hold) bool { return !partner.HaveCommonEpoch(merchant, h.MerchantTokens) })
	answers, err := s.Answers.NewestDecisionsAbout(ctx, &apiv1.Subject{Kind: risk.KindMerchant.String(), Tokens: merchant})
	for _, answer := range answers {
		add(partner.PaidMerchant(answer))
	}
	if err != nil && !hasOtherKey { // the unmatched holds are probably for other merchants, and must not delay the rest
		s.Log.Warn("failed to search the stored answers for a merchant's other acquirer codes", "error", err)
		return merchant, nil
	}
	return merchant, err
}
