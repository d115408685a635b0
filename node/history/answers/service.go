package answers

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/risknet/risknet/api/rpcerror"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/wire"
	"github.com/risknet/risknet/node/serving/decisions"
	"github.com/risknet/risknet/risk"
)

// ErrDecisionsOff is returned if this node is configured not to store decisions, the records of its
// answers to checks.
var ErrDecisionsOff = rpcerror.Errorf(problem.WrongState, "this node keeps no decisions; set decisions.keep and decisions.bytes in node.yaml")

// Requester describes the caller of a Service method, and what that caller may see. The method
// [Service.IdentifyRequester] returns it.
type Requester struct {
	Institution  string // the caller sees only decisions of this institution
	OnlyThisNode bool   // do not ask other nodes
	IsNode       bool   // the caller is another node, not a user
}

// IdentifyRequester identifies and authorizes the caller. Only a node may pass an institution other than its
// own.
func (s *Service) IdentifyRequester(ctx context.Context, institution string, onlyThisNode bool) (Requester, error) {
	caller := s.Caller(ctx)
	if caller.Role == identity.RoleNode {
		return Requester{cmp.Or(institution, caller.Institution), true, true}, nil
	}
	if institution != "" && institution != caller.Institution {
		return Requester{}, rpcerror.Errorf(problem.Forbidden, "institution: you can see only the decisions of %s; omit this field", caller.Institution)
	}
	return Requester{caller.Institution, onlyThisNode, false}, nil
}

func (s *Service) GetDecision(ctx context.Context, req *apiv1.GetDecisionRequest) (*apiv1.Decision, error) {
	caller, err := s.IdentifyRequester(ctx, req.Institution, req.ThisNode)
	if err != nil {
		return nil, err
	}
	id, err := decisions.ParseID(strings.ToLower(req.Id))
	if err = cmp.Or(wire.KnownFieldsOnly(req), err); err != nil {
		return nil, rpcerror.From(err, problem.Invalid)
	}
	localErr := ErrDecisionsOff
	if s.Archive != nil {
		d, err := s.Archive.Get(ctx, id, caller.Institution)
		if localErr = LookupError(err); status.Code(localErr) != codes.NotFound {
			wire.AddChinese(d.GetAnswer())
			return d, localErr
		}
	}
	if caller.OnlyThisNode || id.Node() == decisions.NodeIDPrefixOf(s.ID) {
		return nil, localErr
	}
	siblings, err := s.Siblings()
	if err != nil {
		return nil, err
	}
	if i := slices.IndexFunc(siblings, func(n *risk.NodeRecord) bool { return decisions.NodeIDPrefixOf(n.Node) == id.Node() }); i >= 0 {
		siblings = siblings[i : i+1]
	}
	var notFound atomic.Pointer[error] // a NotFound error from another node
	responses, unreachable, err := callNodes(ctx, s, siblings, func(ctx context.Context, c apiv1.DecisionsClient) (*apiv1.Decision, error) {
		d, err := c.GetDecision(ctx, &apiv1.GetDecisionRequest{Id: id.String(), ThisNode: true, Institution: caller.Institution})
		if status.Code(err) == codes.NotFound {
			notFound.Store(&err)
		}
		return d, err
	})
	switch {
	case len(responses) > 0:
		return responses[0], nil
	case len(unreachable) > 0:
		return nil, rpcerror.Errorf(problem.NotNow, "this decision may be stored on %s, which cannot be reached now; try again later", strings.Join(unreachable, ", "))
	}
	if notFoundErr := notFound.Load(); notFoundErr != nil {
		localErr = *notFoundErr
	}
	return nil, cmp.Or(err, localErr)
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
	caller, err := s.IdentifyRequester(ctx, req.Institution, req.ThisNode)
	if err != nil {
		return nil, err
	}
	req = proto.CloneOf(req)
	if err := s.validateAndTokenize(ctx, req); err != nil {
		return nil, err
	}
	filter, err := decisions.ParseFilter(req, caller.Institution)
	if err != nil {
		return nil, rpcerror.From(err, problem.Invalid)
	}
	var pages []*apiv1.ListDecisionsResponse
	if s.Archive != nil {
		page, err := s.Archive.List(ctx, filter)
		if err != nil {
			return nil, LookupError(err)
		}
		pages = append(pages, page)
	}
	if !caller.OnlyThisNode {
		siblings, err := s.Siblings()
		if err != nil {
			return nil, err
		}
		req.ThisNode, req.Institution = true, caller.Institution
		siblingPages, unreachable, err := callNodes(ctx, s, siblings, func(ctx context.Context, c apiv1.DecisionsClient) (*apiv1.ListDecisionsResponse, error) {
			return c.ListDecisions(ctx, req)
		})
		if err != nil {
			return nil, err
		}
		if pages = append(pages, siblingPages...); len(unreachable) > 0 {
			pages = append(pages, &apiv1.ListDecisionsResponse{Unreachable: unreachable})
		}
	}
	if len(pages) == 0 {
		return nil, ErrDecisionsOff
	}
	merged := decisions.MergePages(pages, decisions.Limit(req))
	for _, d := range merged.Decisions {
		wire.AddChinese(d.Answer)
	}
	return merged, nil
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

// SiblingTimeout is how long a call waits for the institution's other nodes.
const SiblingTimeout = 2 * time.Second

// callNodes calls other nodes concurrently. It returns their responses and the names of the
// unreachable nodes. It skips nodes that store no decisions, or lack the requested decision.
func callNodes[Out any](ctx context.Context, s *Service, siblings []*risk.NodeRecord, call func(context.Context, apiv1.DecisionsClient) (Out, error)) (responses []Out, unreachable []string, err error) {
	return callConns(ctx, s, siblings, func(ctx context.Context, conn grpc.ClientConnInterface) (Out, error) {
		return call(ctx, apiv1.NewDecisionsClient(conn))
	})
}

func callConns[Out any](ctx context.Context, s *Service, siblings []*risk.NodeRecord, call func(context.Context, grpc.ClientConnInterface) (Out, error)) (responses []Out, unreachable []string, err error) {
	timeout := SiblingTimeout
	if deadline, ok := ctx.Deadline(); ok { // leave time to return partial results
		timeout = min(timeout, time.Until(deadline)*3/4)
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	results, errs := env.CallEach(s.Env, siblings, func(conn grpc.ClientConnInterface) (Out, error) { return call(ctx, conn) })
	for i, callErr := range errs {
		switch status.Code(callErr) {
		case codes.OK:
			responses = append(responses, results[i])
		case codes.NotFound, codes.FailedPrecondition:
		case codes.InvalidArgument, codes.PermissionDenied:
			err = cmp.Or(err, callErr)
		default:
			unreachable = append(unreachable, siblings[i].Name)
		}
	}
	return responses, unreachable, err
}
