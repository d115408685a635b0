package answers

import (
	"context"
	"fmt"

	"github.com/risknet/risknet/api/rpcerror"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/wire"
	"github.com/risknet/risknet/node/serving"
	"github.com/risknet/risknet/risk"
)

// FindEarlierTokens returns the tokens of identifiers under the closed token keys of this node.
func (s *Service) FindEarlierTokens(ctx context.Context, req *apiv1.FindEarlierTokensRequest) (*apiv1.FindEarlierTokensResponse, error) {
	if err := s.MayUse(s.Caller(ctx), env.RawIdentifiers); err != nil {
		return nil, rpcerror.Errorf(problem.Forbidden, "subjects: %w; send tokens", err)
	}
	if err := wire.KnownFieldsOnly(req); err != nil {
		return nil, rpcerror.From(err, problem.Invalid)
	}
	if len(req.Subjects) > maxBatchSize {
		return nil, rpcerror.Errorf(problem.Invalid, "subjects: the request has %d items; the limit is %d", len(req.Subjects), maxBatchSize)
	}
	keys := s.keys.Current()
	if keys == nil {
		return nil, serving.ErrNoState
	}
	oldestOpen, _ := keys.Epochs()
	response := &apiv1.FindEarlierTokensResponse{}
	for i, subject := range req.Subjects {
		kind, err := risk.ParseKind(subject.Kind)
		if err != nil {
			return nil, rpcerror.From(fmt.Errorf("subjects[%d].%w", i, err), problem.Invalid)
		}
		tokens := s.tokensBefore(oldestOpen, kind, subject.Value)
		response.Subjects = append(response.Subjects, &apiv1.Subject{Kind: subject.Kind, Role: subject.Role, Tokens: tokens})
	}
	return response, nil
}

func (s *Service) tokensBefore(epoch risk.Epoch, kind risk.Kind, value string) (tokens []*apiv1.AskedToken) {
	lookups, _ := s.keys.ExactTokens(kind, value) // an unreadable value has no tokens
	for _, lookup := range lookups {
		if lookup.Epoch < epoch {
			tokens = append(tokens, &apiv1.AskedToken{Epoch: uint32(lookup.Epoch), Token: lookup.Token[:]})
		}
	}
	return tokens
}
