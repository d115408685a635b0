package answers

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/risknet/risknet/api/rpcerror"
	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/wire"
	"github.com/risknet/risknet/node/history/copies"
	"github.com/risknet/risknet/node/serving/decisions"
	"github.com/risknet/risknet/risk"
)

// ErrDecisionsOff is returned if this node is configured not to store decisions, the records of its
// answers to checks.
var ErrDecisionsOff = rpcerror.Errorf(problem.WrongState, "this node keeps no decisions; set decisions.keep and decisions.bytes in node.yaml")

// errOldSibling makes a node of v0.10.0 treat this one as down. It would add this node's results to its own.
var errOldSibling = status.Error(codes.Unavailable, "this node answers no searches of other nodes; upgrade the calling node")

// Authorize returns the caller's institution, whose decisions alone it may see. named is the one in the request.
func (s *Service) Authorize(ctx context.Context, named string) (institution string, err error) {
	caller := s.Caller(ctx)
	if caller.Role == identity.RoleNode {
		return "", errOldSibling
	}
	if named != "" && named != caller.Institution {
		return "", rpcerror.Errorf(problem.Forbidden, "institution: you can see only the decisions of %s; omit this field", caller.Institution)
	}
	return caller.Institution, nil
}

func (s *Service) GetDecision(ctx context.Context, req *apiv1.GetDecisionRequest) (*apiv1.Decision, error) {
	institution, err := s.Authorize(ctx, req.Institution)
	if err != nil {
		return nil, err
	}
	id, err := decisions.ParseID(strings.ToLower(req.Id))
	if err = cmp.Or(wire.KnownFieldsOnly(req), err); err != nil {
		return nil, rpcerror.From(err, problem.Invalid)
	}
	if s.Archive == nil {
		return nil, ErrDecisionsOff
	}
	s.Copies.CatchUp(ctx)
	d, err := s.Archive.Get(ctx, id, institution)
	if notFound, ok := errors.AsType[*decisions.NotFoundError](err); ok {
		return nil, s.explainMissing(id, notFound)
	}
	wire.AddChinese(d.GetAnswer())
	return d, LookupError(err)
}

const clockSkew = 5_000 // milliseconds

// explainMissing adds to an error that the history lacks the time of a decision, if it does.
func (s *Service) explainMissing(id decisions.ID, notFound *decisions.NotFoundError) error {
	coverage := s.Coverage(id.Time(), id.Time()+clockSkew)
	absent := coverage.Uncopied
	for _, m := range coverage.Missing {
		if m.SilentNode == "" {
			return LookupError(notFound.With(stored.DescribeMissing(m, apiv1.FormatMillis)))
		}
		absent = append(absent, m.SilentNode)
	}
	if len(absent) > 0 && id.Node() != decisions.NodeIDPrefixOf(s.ID) {
		return rpcerror.Errorf(problem.NotNow, "this decision may be stored on %s, which cannot be reached now; try again later", strings.Join(absent, ", "))
	}
	return LookupError(notFound)
}

// Coverage is [copies.Keeper.Coverage], with the time before a lost disk if nothing has come back.
func (s *Service) Coverage(from, to int64) copies.Coverage {
	c := s.Copies.Coverage(from, to)
	if s.LostAt == nil || s.Archive == nil || !s.Copies.IsAlone() {
		return c
	}
	oldest := s.Archive.OldestTime()
	if lostAt := s.LostAt(); lostAt > max(from, s.logs.Advised.ExpiredBefore()) && oldest >= lostAt {
		c.Missing = slices.Insert(c.Missing, 0, &apiv1.MissingHistory{ToMs: lostAt})
	}
	return c
}

// LookupError converts an error of [decisions.Archive] to a gRPC error.
func LookupError(err error) error {
	if _, isNotFound := errors.AsType[*decisions.NotFoundError](err); isNotFound {
		return rpcerror.From(err, problem.NotFound)
	}
	if err == nil || errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded) {
		return status.FromContextError(err).Err()
	}
	return env.InternalError(err)
}

func (s *Service) ListDecisions(ctx context.Context, req *apiv1.ListDecisionsRequest) (*apiv1.ListDecisionsResponse, error) {
	institution, err := s.Authorize(ctx, req.Institution)
	if err != nil {
		return nil, err
	}
	req = proto.CloneOf(req)
	if err := s.validateAndTokenize(ctx, req); err != nil {
		return nil, err
	}
	filter, err := decisions.ParseFilter(req, institution)
	if err != nil {
		return nil, rpcerror.From(err, problem.Invalid)
	}
	if s.Archive == nil {
		return nil, ErrDecisionsOff
	}
	if req.After == "" {
		s.Copies.CatchUp(ctx)
	}
	coverage := s.Coverage(req.FromMs, cmp.Or(req.ToMs, math.MaxInt64))
	page, err := s.Archive.List(ctx, filter)
	if err != nil {
		return nil, LookupError(err)
	}
	page.Unreachable, page.Missing = coverage.Uncopied, coverage.Missing
	for _, m := range page.Missing {
		if m.SilentNode != "" && s.Archive.MayLackFindings(filter) { // so that no fraud is reported that was taken back
			page.Unreachable = append(page.Unreachable, m.SilentNode)
		}
	}
	for _, d := range page.Decisions {
		wire.AddChinese(d.Answer)
	}
	return page, nil
}

// validateAndTokenize rejects unknown fields and replaces the request's identifier with its keyed
// hashes (tokens). The identifier itself must not leave this node.
func (s *Service) validateAndTokenize(ctx context.Context, req *apiv1.ListDecisionsRequest) error {
	if err := wire.KnownFieldsOnly(req); err != nil {
		return rpcerror.From(err, problem.Invalid)
	}
	return s.replaceWithTokens(ctx, req.Subject)
}

func (s *Service) replaceWithTokens(ctx context.Context, subject *apiv1.Subject) error {
	if subject.GetValue() == "" {
		return nil
	}
	if len(subject.Tokens) > 0 {
		return rpcerror.Errorf(problem.Invalid, "subject.value: specify either the identifier or its tokens, not both")
	}
	if err := s.MayUse(s.Caller(ctx), env.RawIdentifiers); err != nil {
		return rpcerror.Errorf(problem.Forbidden, "subject: %w; send tokens instead of raw identifiers", err)
	}
	kind, err := risk.ParseKind(subject.Kind)
	if err != nil {
		return rpcerror.From(fmt.Errorf("subject.%w", err), problem.Invalid)
	}
	tokens, err := s.keys.ExactTokens(kind, subject.Value)
	if err != nil {
		return rpcerror.From(fmt.Errorf("subject.value: %w", err), problem.Invalid)
	}
	subject.Value = ""
	for _, t := range tokens {
		subject.Tokens = append(subject.Tokens, &apiv1.AskedToken{Epoch: uint32(t.Epoch), Token: t.Token[:]})
	}
	return nil
}
