package partners

import (
	"context"
	"slices"
	"time"

	"google.golang.org/grpc/codes"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/bilingual"
	"github.com/risknet/risknet/node/env"
	"github.com/risknet/risknet/node/wire"
	"github.com/risknet/risknet/partner"
	"github.com/risknet/risknet/risk"
)

// Complaints reads complaints from the replicated state. The store implements it.
type Complaints interface {
	Head() risk.Head
	Complaint(risk.ID) (c *risk.Complaint, words [][]byte, err error)
	Complaints(context.Context, func(*risk.Complaint)) error
}

// complaintWindow is how long after a complaint ends the holds that it concerns can still be found.
// They are found by the listing's token, and the token of a wrong listing is destroyed after this
// time.
const complaintWindow = risk.TokenDays * 24 * time.Hour

// complaintHolds lists this institution's hold requests that are affected by a complaint against a
// merchant's listing. It includes only the requests that were open when the complaint ended the
// listing.
type complaintHolds struct {
	merchant  *apiv1.AskedToken
	code      uint32        // risk code of the listing
	conceded  []*apiv1.Hold // withdrawn, or to be withdrawn, because this institution lost
	kept      []*apiv1.Hold // not withdrawn, because of a police or court order
	unmatched []*apiv1.Hold // same risk code, but the merchant's tokens cannot be compared
	doubted   []*apiv1.Hold // same merchant, but this institution did not lose the complaint
}

// hasFreedSubject reports whether c ended the listing that it disputed, no more than
// complaintWindow ago.
func hasFreedSubject(c *risk.Complaint, now int64) bool {
	return c != nil && slices.Contains([]risk.ComplaintState{risk.Conceded, risk.Overturned, risk.Lapsed}, c.State) && now-c.Since() < complaintWindow.Milliseconds()
}

// freedMerchants returns the ended merchant listings that belong to the case that c disputed.
func (s *Service) freedMerchants(c *risk.Complaint) (list []*risk.ListingDetail, err error) {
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
		standing, err := s.Listing(id)
		if err != nil {
			return nil, err
		}
		if standing != nil && standing.Listing.Item.Kind == risk.KindMerchant && standing.Listing.StateAt(max(s.Now().UnixMilli(), c.Since())).Terminal() {
			list = append(list, standing)
		}
	}
	return list, nil
}

// requestsOpenAt returns the current state of the institution's hold requests that were open at the
// given time. If a request names no merchant, as in older releases, the merchant is taken from the
// stored answers to payment checks.
func (s *Service) requestsOpenAt(ctx context.Context, at int64) ([]*apiv1.Hold, error) {
	var holds, withoutMerchant []*apiv1.Hold
	var orders []string
	for _, t := range s.box.ThreadsAfter(0, s.Institution(), func(first *apiv1.PartnerMessage) bool {
		return first.What == partner.Ask && first.From == s.Institution() && first.AtMs <= at
	}) {
		h := s.viewHold(t)
		wasWithdrawn := slices.ContainsFunc(t.Messages, func(m partner.Message) bool {
			return m.What == partner.Withdraw && m.From == s.Institution() && m.AtMs < at
		})
		if wasWithdrawn || h.EndedAtMs != 0 && h.EndedAtMs < at {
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
func (s *Service) findComplaintHolds(ctx context.Context, c *risk.Complaint) (found complaintHolds, err error) {
	if !hasFreedSubject(c, s.Now().UnixMilli()) {
		return found, nil
	}
	listings, err := s.freedMerchants(c)
	if err != nil || len(listings) == 0 {
		return found, err
	}
	holds, err := s.requestsOpenAt(ctx, c.Since())
	if err != nil {
		return found, err
	}
	var merchants []*apiv1.AskedToken
	for _, l := range listings {
		found.merchant, found.code = &apiv1.AskedToken{Epoch: uint32(l.Body.Epoch), Token: l.Body.Token[:]}, uint32(l.Listing.Item.Code)
		tokens, err := s.addOtherEpochs(ctx, []*apiv1.AskedToken{found.merchant}, holds)
		if err != nil {
			return found, err
		}
		merchants = append(merchants, tokens...)
	}
	hasLost := c.Reporter == s.ReporterID() && c.State != risk.Lapsed
	for _, h := range holds {
		isOpen, isSame := h.EndedAtMs == 0 && !h.Withdrawn, partner.SameMerchant(merchants, h.MerchantTokens)
		switch {
		case !isOpen && !h.Withdrawn, hasLost && h.Code != found.code:
		case hasLost && isSame && h.Reference == "" && h.Longer == "":
			found.conceded = append(found.conceded, h)
		case !isOpen:
		case hasLost && isSame:
			found.kept = append(found.kept, h)
		case hasLost && !partner.ShareEpoch(merchants, h.MerchantTokens):
			found.unmatched = append(found.unmatched, h)
		case isSame:
			found.doubted = append(found.doubted, h)
		}
	}
	return found, nil
}

// readComplaint returns the complaint with an id that a caller has given.
func (s *Service) readComplaint(text string) (*risk.Complaint, error) {
	id, err := risk.ParseID(text)
	if err != nil {
		return nil, wire.Refuse(codes.InvalidArgument, bilingual.Errorf("异议编号 %q 无效", "complaint: %q is not 32 hex digits; see risknet complaint list", text))
	}
	c, _, err := s.Complaints.Complaint(id)
	if err != nil {
		return nil, env.InternalError(err)
	}
	if c == nil {
		return nil, wire.Refuse(codes.NotFound, bilingual.Errorf("没有编号为 %s 的异议申诉", "complaint: there is no complaint %s; see risknet complaint list", text))
	}
	return c, nil
}

// holdIDsOfComplaint returns the ids of the holds that a complaint concerns.
func (s *Service) holdIDsOfComplaint(ctx context.Context, id string) (map[string]bool, error) {
	c, err := s.readComplaint(id)
	if err != nil {
		return nil, err
	}
	found, err := s.findComplaintHolds(ctx, c)
	if err != nil {
		return nil, env.InternalError(err)
	}
	ids := map[string]bool{}
	for _, h := range slices.Concat(found.conceded, found.kept, found.unmatched, found.doubted) {
		ids[h.Id] = true
	}
	return ids, nil
}
