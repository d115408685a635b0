package registry

import (
	"context"

	"github.com/risknet/risknet/api/rpcerror"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/risk"
)

// CompareReports finds the existing blacklist listings that have the same content as the reports in
// req. Clients call it before submitting the reports.
func (s *Service) CompareReports(_ context.Context, req *apiv1.CompareReportsRequest) (*apiv1.CompareReportsResponse, error) {
	comparison, err := risk.DecodeComparison(req.Comparison)
	if err != nil {
		return nil, rpcerror.From(err, problem.Invalid)
	}
	result, err := s.store.CompareReports(comparison, s.Now().UnixMilli())
	if err != nil {
		return nil, env.InternalError(err)
	}
	response := &apiv1.CompareReportsResponse{Size: result.Size, TimeMs: result.Time}
	for _, m := range result.Matches {
		response.Matches = append(response.Matches, &apiv1.ReportMatch{Index: uint32(m.Index), Leaf: m.Listing.Leaf, Item: uint32(m.Listing.Item), Extends: m.Extends})
	}
	for _, d := range result.Differences {
		response.Differences = append(response.Differences, &apiv1.ReportDifference{
			Index: uint32(d.Index), Status: uint32(d.Status), Refusal: uint32(d.Refusal), EndsOmitted: d.EndsOmitted,
			Leaf: d.Listing.Leaf, Item: uint32(d.Listing.Item), ExpiresAtMs: d.Expiry, SourceDateMs: d.SourceDate,
			PartlyListed: d.IsPartlyListed,
		})
	}
	return response, nil
}
