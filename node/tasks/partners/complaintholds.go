package partners

import (
	"context"
	"slices"
	"time"

	"github.com/risknet/risknet/api/partner"
	"github.com/risknet/risknet/api/rpcerror"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/risk"
)

// A hold stops the payout for a purchase order. A complaint is a listed subject's objection to its
// listing.

// Complaints reads complaints from the replicated state. The store implements it.
type Complaints interface {
	Head() risk.Head
	Complaint(risk.ID) (c *risk.Complaint, texts [][]byte, err error)
	Complaints(context.Context, func(*risk.Complaint)) error
}

// complaintWindow is how long the affected holds can still be found after a complaint ends. The
// search needs the merchant's token (keyed hash), which a cleared listing keeps only this long.
const complaintWindow = risk.ClearedTokenRetentionDays * 24 * time.Hour

// complaintHolds contains this institution's hold requests that are affected by a complaint against
// a merchant's listing. It includes only the requests that were open when the complaint ended the
// listing.
type complaintHolds struct {
	merchant        *apiv1.AskedToken
	code            uint32        // risk code of the listing
	conceded        []*apiv1.Hold // withdrawn, or to be withdrawn, because this institution lost the complaint
	keptByAuthority []*apiv1.Hold // kept in force by a police or court order
	merchantUnknown []*apiv1.Hold // same risk code, but the merchant's tokens cannot be compared
	toReview        []*apiv1.Hold // same merchant, but this institution did not lose the complaint
}

// hasRecentlyEndedListing reports whether c caused the disputed listing to end within the last
// complaintWindow. For a closed complaint, c.StateSince returns when it closed.
func hasRecentlyEndedListing(c *risk.Complaint, now int64) bool {
	return c != nil && slices.Contains([]risk.ComplaintState{risk.Conceded, risk.Overturned, risk.Lapsed}, c.State) && now-c.StateSince() < complaintWindow.Milliseconds()
}

// endedMerchantListings returns the merchant listings that have ended. It considers the listing
// that c disputes, and the others in its case. A case consists of the listings from one report.
func (s *Service) endedMerchantListings(c *risk.Complaint) (listings []*risk.ListingDetail, err error) {
	disputed, err := s.Listing(c.Listing)
	if err != nil || disputed == nil {
		return nil, err
	}
	ids := []risk.ListingID{c.Listing}
	if wholeCase := disputed.Listing.Case; wholeCase != nil {
		for _, member := range wholeCase.Members {
			if member.Kind == risk.KindMerchant && member.Listing != c.Listing {
				ids = append(ids, member.Listing)
			}
		}
	}
	for _, id := range ids {
		detail, err := s.Listing(id)
		if err != nil {
			return nil, err
		}
		if detail != nil && detail.Listing.Item.Kind == risk.KindMerchant && detail.Listing.StateAt(max(s.Now().UnixMilli(), c.StateSince())).Terminal() {
			listings = append(listings, detail)
		}
	}
	return listings, nil
}

// requestsOpenAt returns the current state of the institution's hold requests that were open at the
// given time. If a request omits the merchant, it is looked up in the stored decisions.
func (s *Service) requestsOpenAt(ctx context.Context, atMillis int64) ([]*apiv1.Hold, error) {
	var holds, withoutMerchant []*apiv1.Hold
	var orders []string
	for _, t := range s.messageStore.ThreadsAfter(0, s.Institution(), func(first *apiv1.PartnerMessage) bool {
		return first.What == partner.Ask && first.From == s.Institution() && first.AtMs <= atMillis
	}) {
		h := s.viewHold(t)
		wasWithdrawn := slices.ContainsFunc(t.Messages, func(m partner.Message) bool {
			return m.What == partner.Withdraw && m.From == s.Institution() && m.AtMs < atMillis
		})
		if wasWithdrawn || h.EndedAtMs != 0 && h.EndedAtMs < atMillis {
			continue
		}
		if holds = append(holds, h); len(h.MerchantTokens) == 0 {
			withoutMerchant, orders = append(withoutMerchant, h), append(orders, h.Order)
		}
	}
	merchants, err := s.findMerchants(ctx, orders)
	for i := range merchants {
		withoutMerchant[i].MerchantTokens = merchants[i]
	}
	return holds, err
}

// findComplaintHolds returns the requests that a complaint concerns. It changes nothing. The complaint may be nil.
func (s *Service) findComplaintHolds(ctx context.Context, c *risk.Complaint) (affected complaintHolds, err error) {
	if !hasRecentlyEndedListing(c, s.Now().UnixMilli()) {
		return affected, nil
	}
	listings, err := s.endedMerchantListings(c)
	if err != nil || len(listings) == 0 {
		return affected, err
	}
	holds, err := s.requestsOpenAt(ctx, c.StateSince())
	if err != nil {
		return affected, err
	}
	var merchants []*apiv1.AskedToken
	for _, l := range listings {
		affected.merchant, affected.code = &apiv1.AskedToken{Epoch: uint32(l.Body.Epoch), Token: l.Body.Token[:]}, uint32(l.Listing.Item.Code)
		tokens, err := s.addTokensUnderOtherKeys(ctx, append(s.namedTokens(&l.Body, holds), affected.merchant), holds)
		if err != nil {
			return affected, err
		}
		if merchants = append(merchants, tokens...); len(l.Body.FormerTokens) > 0 { // so a hold under the previous key can be compared
			merchants = append(merchants, &apiv1.AskedToken{Epoch: uint32(l.Body.Epoch) - 1})
		}
	}
	hasLost := c.Reporter == s.ReporterID() && c.State != risk.Lapsed
	for _, h := range holds {
		isOpen, isSameMerchant := h.EndedAtMs == 0 && !h.Withdrawn, partner.SameMerchant(merchants, h.MerchantTokens)
		switch {
		case !isOpen && !h.Withdrawn, hasLost && h.Code != affected.code:
			// The hold ended without a withdrawal, or it concerns a different risk.
		case hasLost && isSameMerchant && h.Reference == "" && h.Longer == "":
			// There is no police or court order (Reference), and no request for an extension (Longer).
			affected.conceded = append(affected.conceded, h)
		case !isOpen:
		case hasLost && isSameMerchant:
			affected.keptByAuthority = append(affected.keptByAuthority, h)
		case hasLost && !partner.HaveCommonEpoch(merchants, h.MerchantTokens):
			affected.merchantUnknown = append(affected.merchantUnknown, h)
		case isSameMerchant:
			affected.toReview = append(affected.toReview, h)
		}
	}
	return affected, nil
}

// readComplaint parses a complaint id and returns the complaint.
func (s *Service) readComplaint(text string) (*risk.Complaint, error) {
	id, err := risk.ParseID(text)
	if err != nil {
		return nil, rpcerror.Errorf(problem.Invalid, "complaint: id %q must be 32 hex digits; see risknet complaint list", text)
	}
	c, _, err := s.Complaints.Complaint(id)
	if err != nil {
		return nil, env.InternalError(err)
	}
	if c == nil {
		return nil, rpcerror.Errorf(problem.NotFound, "complaint: id %s was not found; see risknet complaint list", text)
	}
	return c, nil
}

// holdIDsOfComplaint returns the ids of the holds that a complaint concerns.
func (s *Service) holdIDsOfComplaint(ctx context.Context, id string) (map[string]bool, error) {
	c, err := s.readComplaint(id)
	if err != nil {
		return nil, err
	}
	affected, err := s.findComplaintHolds(ctx, c)
	if err != nil {
		return nil, env.InternalError(err)
	}
	ids := map[string]bool{}
	for _, h := range slices.Concat(affected.conceded, affected.keptByAuthority, affected.merchantUnknown, affected.toReview) {
		ids[h.Id] = true
	}
	return ids, nil
}
