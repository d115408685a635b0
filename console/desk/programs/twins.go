package programs

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// After a change of the token key, a repeated report makes a second listing. A lift must end both. So
// for each token key, a further record has the program's listings of a subject.

// twinIDs returns the ids of those records.
func twinIDs(program Program, request *apiv1.DeskReportRequest, subjects []*apiv1.Subject) (ids []string) {
	byEpoch := map[uint32][]byte{}
	for _, subject := range subjects {
		for _, token := range subject.Tokens {
			byEpoch[token.Epoch] = append(byEpoch[token.Epoch], token.Token...)
		}
	}
	for _, tokens := range byEpoch {
		claim := fmt.Appendf(nil, "%q %d %q %x", program.Name, request.Code, cmp.Or(request.List, "black"), tokens)
		ids = append(ids, "subject-"+hashOf(claim))
	}
	return ids
}

// maxTwins keeps a lift small if a subject is reported again and again. Older listings have ended.
const maxTwins = 8

func (s *Service) addTwin(r *record) error {
	s.twinsMu.Lock()
	defer s.twinsMu.Unlock()
	for _, id := range r.TwinIDs {
		twins, err := s.load(id)
		if err != nil {
			return err
		}
		if !slices.Contains(twins.Listings, r.Report.Listing) {
			twins.Listings = append(twins.Listings[max(0, len(twins.Listings)-maxTwins):], r.Report.Listing)
		}
		twins.ExpiresAtMs = max(twins.ExpiresAtMs, r.ExpiresAtMs)
		if err := s.save(twins); err != nil {
			return err
		}
	}
	return nil
}

// listingsOf returns the listing of a report, and its twins. Once that listing has ended, a later one
// belongs to another report.
func (s *Service) listingsOf(ctx context.Context, r *record) ([]risk.ListingID, error) {
	own, err := risk.ParseItemID(r.Report.Listing)
	if err != nil {
		return nil, err
	}
	report, err := s.describe(ctx, r)
	if err != nil {
		return nil, err
	}
	state, err := risk.ParseListingState(report.State)
	hasEnded := err != nil || state.Terminal() // a deleted listing has no state
	ids := []risk.ListingID{own}
	for _, twinID := range r.TwinIDs {
		twins, err := s.load(twinID)
		if err != nil {
			return nil, err
		}
		for _, listing := range twins.Listings {
			id, err := risk.ParseItemID(listing)
			if err != nil {
				return nil, err
			}
			isOfLaterReport := hasEnded && id.Leaf > own.Leaf
			if !isOfLaterReport && !slices.Contains(ids, id) {
				ids = append(ids, id)
			}
		}
	}
	return ids, nil
}
