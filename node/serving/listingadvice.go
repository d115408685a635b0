package serving

import (
	"context"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/identity"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/rpcerror"
	"github.com/risknet/risknet/risk"
)

// StrictestListingAdvice returns the strictest advice among the listings for the request's
// subjects, ignoring rules. It also returns the ledger size at which the listings were read.
// It neither records the answer nor counts a payment.
func (s *Service) StrictestListingAdvice(ctx context.Context, req *apiv1.CheckRequest, caller identity.Identity) (advice risk.Advice, size uint64, err error) {
	request, err := req.MarshalVT()
	if err != nil {
		return 0, 0, rpcerror.From(err, problem.Invalid)
	}
	scratch := s.scratch.Get().(*checkScratch)
	defer s.scratch.Put(scratch)
	s.setCaller(scratch, caller)
	if err := s.decodeRequest(&scratch.decoded, request); err != nil {
		return 0, 0, err
	}
	if err := AwaitSize(ctx, s.checker, req.MinSize, s.config.SizeWait); err != nil {
		return 0, 0, err
	}
	for {
		if err := s.keys.Err(); err != nil {
			return 0, 0, rpcerror.From(err, problem.NotNow)
		}
		keys := s.keys.Current()
		if keys == nil || s.checker.Load().Head.Size == 0 {
			return 0, 0, ErrNoState
		}
		if err := s.fillQuery(scratch, keys); err != nil {
			return 0, 0, err
		}
		if err := s.checker.Review(&scratch.query, &scratch.verdict); err != nil {
			return 0, 0, rpcerror.From(err, problem.Invalid)
		}
		// ScopesVersion changes whenever an identifier may need different tokens.
		if s.keys.Current().ScopesVersion == keys.ScopesVersion {
			break // the tokens are still complete
		}
	}
	if v := &scratch.verdict; v.Stale {
		return 0, 0, rpcerror.Errorf(problem.NotNow, "this node has lost contact with the network, so its data may be stale; retry or use another node")
	}
	return scratch.verdict.Advice, scratch.verdict.Head.Size, nil
}
