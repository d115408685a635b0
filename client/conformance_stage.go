package client

import (
	"context"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// ownReporter returns the profile's reporter ID if the node under test belongs to our institution,
// and "" otherwise.
func (c *Client) ownReporter(network *apiv1.NetworkResponse) string {
	for _, n := range network.Nodes {
		if n.Api == c.Endpoint() && n.Institution == c.profile.Institution {
			return c.profile.Reporter
		}
	}
	return ""
}

// errEnforced means that a node lets payment systems act on (enforce) its answers before its
// institution is live. This failure is not counted as a probe in the conformance report, because
// callers expect a fixed number of probes.
var errEnforced = problem.Errorf("enforced: the node marks its answers as enforceable, but its institution is not live; set `reporter` in node.yaml to the institution's reporting id and restart the node")

// verifyStage returns an error if the node marks its answers as enforceable before its institution
// has gone live.
func (r *conformanceRun) verifyStage(ctx context.Context, reporter string) error {
	if !r.enforced {
		return nil
	}
	institutions, _ := r.client.Institutions(ctx) // on error, treat the institution as not live
	for _, institution := range institutions {
		if isLive := institution.Stage == risk.StageLive.String() || institution.Stage == risk.StageQuarantined.String(); institution.Reporter == reporter && isLive {
			return nil
		}
	}
	return errEnforced
}
