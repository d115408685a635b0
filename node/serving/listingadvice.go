package serving

import (
	"cmp"
	"context"

	"github.com/risknet/risknet/api/rpcerror"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// StrictestListingAdvice returns the strictest advice among the listings for the request's
// subjects, ignoring rules. It also returns the ledger size at which the listings were read.
// It neither records the answer nor counts a payment.
func (s *Service) StrictestListingAdvice(ctx context.Context, req *apiv1.CheckRequest, caller identity.Identity) (advice risk.Advice, size uint64, err error) {
	scratch := s.scratch.Get().(*checkScratch)
	defer s.scratch.Put(scratch)
	if err := s.review(ctx, scratch, req, caller, s.checker.Review); err != nil {
		return 0, 0, err
	}
	return scratch.verdict.Advice, scratch.verdict.Head.Size, nil
}

// PreviewAdvice answers Subjects/PreviewAdvice.
func (s *Service) PreviewAdvice(ctx context.Context, subject *apiv1.Subject, caller identity.Identity) (*apiv1.PreviewAdviceResponse, error) {
	keys := s.keys.Current()
	if keys == nil {
		return nil, ErrNoState
	}
	scratch := s.scratch.Get().(*checkScratch)
	defer s.scratch.Put(scratch)
	req := &apiv1.CheckRequest{Subjects: []*apiv1.Subject{cmp.Or(subject, &apiv1.Subject{})}, ScopesVersion: keys.ScopesVersion}
	if err := s.review(ctx, scratch, req, caller, s.checker.Preview); err != nil {
		return nil, err
	}
	verdict := &scratch.verdict
	preview := &apiv1.PreviewAdviceResponse{Advice: verdict.Advice.String()}
	if verdict.Settlement != 0 {
		preview.Settlement = verdict.Settlement.String()
	}
	for _, r := range verdict.Reasons {
		preview.Reasons = append(preview.Reasons, &apiv1.Reason{Rule: r.Rule, Advice: r.Advice.String(), Text: r.Text, TextZh: r.TextZH, ExpiresAtMs: r.Expires})
	}
	return preview, nil
}

// review fills scratch.verdict from a fresh state.
func (s *Service) review(
	ctx context.Context, scratch *checkScratch, req *apiv1.CheckRequest, caller identity.Identity, lookUp func(*check.Query, *risk.Verdict) error,
) error {
	request, err := req.MarshalVT()
	if err != nil {
		return rpcerror.From(err, problem.Invalid)
	}
	s.setCaller(scratch, caller)
	if err := s.decodeRequest(&scratch.decoded, request); err != nil {
		return err
	}
	if err := AwaitSize(ctx, s.checker, req.MinSize, s.config.SizeWait); err != nil {
		return err
	}
	for {
		if err := s.keys.Err(); err != nil {
			return rpcerror.From(err, problem.NotNow)
		}
		keys := s.keys.Current()
		if keys == nil || s.checker.Load().Head.Size == 0 {
			return ErrNoState
		}
		if err := s.fillQuery(scratch, keys); err != nil {
			return err
		}
		if err := lookUp(&scratch.query, &scratch.verdict); err != nil {
			return rpcerror.From(err, problem.Invalid)
		}
		// ScopesVersion changes whenever an identifier may need different tokens.
		if s.keys.Current().ScopesVersion == keys.ScopesVersion {
			break // the tokens are still complete
		}
	}
	if v := &scratch.verdict; v.Stale {
		return rpcerror.Errorf(problem.NotNow, "this node has lost contact with the network, or lacks its own data; retry or use another node")
	}
	return nil
}
