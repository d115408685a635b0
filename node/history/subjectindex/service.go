// Package subjectindex serves the activity of a subject, from the index of tokens in the logs of checks.
package subjectindex

import (
	"cmp"
	"context"
	"math"
	"slices"

	"github.com/risknet/risknet/api/activity"
	"github.com/risknet/risknet/api/rpcerror"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/wire"
	"github.com/risknet/risknet/node/controls/ownlists"
	"github.com/risknet/risknet/node/history/answers"
	"github.com/risknet/risknet/node/serving/decisions"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

var errNoIndex = rpcerror.Errorf(problem.WrongState, "one of the institution's nodes has no token index; enable its journal")

// Service implements the API of the activity.
type Service struct {
	apiv1.UnimplementedActivityServer
	Env     *env.Env
	Answers *answers.Service
	State   *store.Store
	Checker *check.Checker
	Lists   *ownlists.Keeper
}

// GetActivity adds up the newest payments of a subject.
func (s *Service) GetActivity(ctx context.Context, req *apiv1.GetActivityRequest) (*apiv1.SubjectActivity, error) {
	if err := cmp.Or(wire.KnownFieldsOnly(req), validate(req.Subject)); err != nil {
		return nil, rpcerror.From(err, problem.Invalid)
	}
	limit := min(cmp.Or(req.Limit, activity.MaxAnswers), activity.MaxAnswers)
	subject := activity.OwnTokens(req.Subject)
	s.Answers.Copies.CatchUp(ctx)
	found, err := s.Find(ctx, &apiv1.FindAnswersRequest{Subjects: []*apiv1.Subject{subject}, Limits: []uint32{limit + 1}, WithCoverage: true})
	if err != nil {
		return nil, err
	}
	summary := activity.Sum(subject, found.Found[0].Answers, int(limit))
	if req.WithOtherPayees {
		if err := summary.AddOtherPayees(ctx, subject, s); err != nil {
			return nil, err
		}
	}
	summary.OwnLists = s.Lists.ImportsWith(keysOf(subject))
	summary.Coverage = found.Coverage
	coverage := s.Answers.Coverage(0, math.MaxInt64)
	summary.Coverage.Unreachable, summary.Coverage.Missing = coverage.Uncopied, coverage.Missing
	return summary.SubjectActivity, nil
}

func validate(subjects ...*apiv1.Subject) error {
	for _, subject := range subjects {
		filter := &apiv1.ListDecisionsRequest{Subject: cmp.Or(subject, &apiv1.Subject{})}
		if _, err := decisions.ParseFilter(filter, ""); err != nil {
			return err
		}
		if len(subject.Tokens) > risk.MaxTokenLookups {
			return problem.Errorf("subjects: the request has %d items; the limit is %d", len(subject.Tokens), risk.MaxTokenLookups)
		}
	}
	return nil
}

// keysOf needs a valid subject.
func keysOf(subject *apiv1.Subject) (kind risk.Kind, tokens []risk.Token) {
	kind, _ = risk.ParseKind(subject.Kind)
	for _, t := range subject.Tokens {
		tokens = append(tokens, risk.Token(t.Token))
	}
	return kind, tokens
}

// Find implements [activity.Source].
func (s *Service) Find(ctx context.Context, req *apiv1.FindAnswersRequest) (*apiv1.FindAnswersResponse, error) {
	switch {
	case s.Answers.Archive == nil:
		return emptyResponse(req), nil
	case s.Answers.Checks == nil:
		return nil, errNoIndex
	}
	response, err := s.Answers.Archive.FindByTokens(ctx, req, s.Env.Institution())
	return response, answers.LookupError(err)
}

func emptyResponse(req *apiv1.FindAnswersRequest) *apiv1.FindAnswersResponse {
	response := &apiv1.FindAnswersResponse{Coverage: &apiv1.Coverage{}}
	for range req.Subjects {
		response.Found = append(response.Found, &apiv1.FoundAnswers{})
	}
	return response
}

// IsListed implements [activity.Source].
func (s *Service) IsListed(subject *apiv1.Subject) (bool, error) {
	if err := validate(subject); err != nil {
		return false, env.InternalError(err)
	}
	kind, tokens := keysOf(subject)
	version, now := s.Checker.Load().Version, s.Env.Now().UnixMilli()
	for _, token := range tokens {
		listings, _, err := s.State.Reader().StandingAt(version, kind, token, now)
		if err != nil {
			return false, env.InternalError(err)
		}
		if slices.ContainsFunc(listings, func(l risk.ListingDetail) bool { return l.ActiveAt(now) }) {
			return true, nil
		}
	}
	return false, nil
}
