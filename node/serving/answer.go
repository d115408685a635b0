package serving

import (
	"context"
	"errors"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/risknet/risknet/api/rpcerror"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node/base/wire"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/token"
)

// ErrNoState is returned by a node that has no data, because its network has not been founded yet
// or its data is being rebuilt. The caller can try another node.
var ErrNoState = rpcerror.From(check.ErrEmpty, problem.NotNow)

// Answer answers a check for an in-process caller.
func (s *Service) Answer(ctx context.Context, req *apiv1.CheckRequest, caller identity.Identity) (*apiv1.CheckResponse, error) {
	request, err := req.MarshalVT()
	if err != nil {
		return nil, rpcerror.From(err, problem.Invalid)
	}
	scratch := s.takeScratch(caller)
	defer s.releaseScratch(scratch)
	if err := s.RequireCaller(ctx); err != nil {
		return nil, err
	}
	response := &reply{}
	if err := s.answer(ctx, scratch, request, response); err != nil {
		return nil, err
	}
	return &response.message, nil
}

// answer answers one encoded check request. request must not be modified until answer returns.
func (s *Service) answer(ctx context.Context, scratch *checkScratch, request []byte, response *reply) error {
	s.yieldToCatchUp()
	decoded := &scratch.decoded
	if err := s.decodeRequest(decoded, request); err != nil {
		return err
	}
	if !decoded.hasPayment && len(decoded.subjects) == 0 && !s.isReplayingPast { // nodes used to accept empty requests
		return errEmptyRequest
	}
	if decoded.minSize > s.checker.Load().Head.Size {
		if err := s.waitForMinSize(ctx, scratch); err != nil {
			return err
		}
	}
	if s.checker.Load().Head.Size == 0 {
		return ErrNoState
	}
	if err := s.keys.Err(); err != nil {
		return rpcerror.From(err, problem.NotNow)
	}
	s.assignDecisionID(scratch, response)
	for {
		keys := s.keys.Current()
		if err := s.fillQuery(scratch, keys); err != nil {
			return err
		}
		if s.config.Prefetch != nil {
			s.config.Prefetch(&scratch.query)
		}
		if err := s.checker.Check(&scratch.query, &scratch.verdict); errors.Is(err, check.ErrEmpty) {
			return ErrNoState
		} else if err != nil {
			return rpcerror.From(err, problem.Invalid)
		}
		// The check may have missed a listing that arrived meanwhile and uses a new key or scope.
		// Fail if a key is missing, and retry if the scopes changed. s.keys is updated before
		// s.checker, so any such change is visible by now.
		//
		// A key turns identifiers into tokens, by which listings are looked up. A scope is an IP
		// prefix length or a parent domain level, and each scope needs its own token.
		if err := s.keys.Err(); err != nil {
			return rpcerror.From(err, problem.NotNow)
		}
		if s.keys.Current().ScopesVersion == keys.ScopesVersion {
			break
		}
	}
	// What may reach the hub is counted from scratch.verdict, which has no own rules.
	final := scratch.query.FinalVerdict(&scratch.verdict)
	if !decoded.isLookUp && decoded.history == "" {
		scratch.tally.add(decoded.payment.Phase, &scratch.verdict)
		if final.OwnRules != "" {
			s.metrics.ownAnswers[final.Advice].Inc()
		}
	}
	isAboutPayment := !decoded.isLookUp && !decoded.payment.IsRefund
	if isAboutPayment && decoded.history == "" {
		s.countPayment(scratch, final.Advice)
	}
	response.fill(final, scratch.query.Foreign != nil)
	response.message.Unenforced = scratch.isAdvisoryOnly && !final.IsOwnAlone
	if foreign := scratch.query.Foreign; foreign != nil {
		response.message.OtherInstitution = foreignMessage(s.config.Institution, foreign)
	}
	s.recordDecision(scratch, final, response)
	s.noteHistory(&scratch.query, &response.message)
	if isAboutPayment {
		s.config.Record(&scratch.caller, &scratch.query, &scratch.verdict)
	}
	wire.AddChinese(&response.message)
	if decoded.explain {
		return s.explain(&scratch.query, &response.message)
	}
	return nil
}

// fillQuery sets the payment, the subjects and their tokens in the query.
func (s *Service) fillQuery(scratch *checkScratch, keys *KeyState) error {
	q, decoded := &scratch.query, &scratch.decoded
	if scratch.usageErr != nil {
		return scratch.usageErr
	}
	if err := scratch.usage.validatePurpose(decoded.payment.Purpose); err != nil {
		return rpcerror.From(err, problem.Forbidden)
	}
	// Keys.NonIdentifyingNote and Keys.Products read the raw identifiers through q.Origin.
	q.Payment, q.MaxAge, q.Origin = decoded.payment, wire.Millis(decoded.maxAgeMillis), scratch
	q.Subjects, q.Notes, scratch.tokens = q.Subjects[:0], q.Notes[:0], scratch.tokens[:0]
	scratch.identifiers = scratch.identifiers[:0]
	q.Institution, q.IsPast = scratch.caller.Institution, decoded.isPast
	scratch.isAdvisoryOnly = scratch.usage.IsAdvisoryOnly()
	q.IsSuspended = scratch.isAdvisoryOnly && scratch.usage.keepsOwnControls.Load()
	q.OwnFacts, q.IsLookUp = decoded.facts.list, decoded.isLookUp
	if q.Foreign = nil; !scratch.isServedCaller {
		q.Foreign = &scratch.foreign // the caller is a client of another institution
	}
	if err := s.readHistory(scratch); err != nil {
		return err
	}
	var unread unreadableSubjects
	for i := range decoded.subjects {
		subject := &decoded.subjects[i]
		tokens, err := s.subjectTokens(scratch, subject, keys)
		if err != nil {
			if _, hasStatus := status.FromError(err); hasStatus {
				return err
			}
			if !s.acceptListedCard(q, subject, &tokens) {
				s.noteUnreadable(q, &unread, i, subject.kind, err)
			}
		}
		if keys.codes != nil || subject.kind == risk.KindWallet {
			s.noteUnknownCode(q, i, subject, keys.codes)
		}
		if subject.kind == risk.KindIP && token.UnroutedIP(subject.value) {
			s.addNote(q, "subjects.value", nonIdentifyingValueNote(i, token.Unrouted))
			tokens = nil
		}
		q.Subjects = append(q.Subjects, check.Subject{Kind: subject.kind, Role: subject.role, Asked: tokens, Absorbed: uint8(keys.codes.AbsorbedNames(subject.kind))})
		keys.mark(&q.Subjects[i], subject)
	}
	if q.Closed = q.Closed[:0]; len(keys.closed) > 0 && s.checker.ReadsBeforeKeyChange(q.Now.UnixMilli()) {
		scratch.addClosedTokens(keys)
	}
	s.notePayeeMissing(q, decoded, keys)
	return s.handleNoSubjects(q, &unread, decoded.noSubjects)
}

var errEmptySubject = problem.Errorf("value: is empty; specify the identifier or its tokens")

// subjectTokens returns a subject's tokens, either from the request or computed from its
// identifier. An error without a gRPC status means that the identifier is invalid, but the rest of
// the request can be answered. Tokens may be returned along with such an error, so that listings
// made under the laxer rules of earlier releases, and cards without a Luhn digit, are still found.
func (s *Service) subjectTokens(scratch *checkScratch, subject *requestSubject, keys *KeyState) ([]risk.TokenLookup, error) {
	decoded := &scratch.decoded
	switch {
	case subject.unreadable && subject.tokenEnd == subject.tokenStart:
		return nil, subject.unreadableError()
	case subject.value == "" && subject.tokenEnd == subject.tokenStart && (decoded.scopesVersion == 0 || !keys.mayHaveNoTokens(subject.kind)):
		return nil, errEmptySubject
	case subject.isRaw():
		if !scratch.mayUseRaw {
			if err := s.config.MaySendRaw(scratch.caller); err != nil {
				return nil, rpcerror.Errorf(problem.Forbidden, "subjects: %w; send tokens", err)
			}
			scratch.mayUseRaw = true
		}
		return scratch.rawTokens(subject, keys)
	case decoded.scopesVersion != keys.ScopesVersion && !keys.coversAllScopes(decoded.scopesVersion, scratch.caller.Institution == s.config.Institution):
		return nil, rpcerror.Errorf(problem.WrongState, "scopes_version: the tokens were computed with keyring version %d, but version %d is in use; fetch the keyring again", decoded.scopesVersion, keys.ScopesVersion)
	default:
		tokens, _ := keys.cutClosed(decoded.tokens[subject.tokenStart:subject.tokenEnd])
		return tokens, subject.unreadableError()
	}
}

// explain adds the result and the cost of each rule to an answer.
func (s *Service) explain(q *check.Query, resp *apiv1.CheckResponse) error {
	traces, err := s.checker.Explain(q)
	if err != nil {
		return status.Error(codes.Internal, err.Error())
	}
	for _, ruleTrace := range traces {
		trace := &apiv1.RuleTrace{Rule: ruleTrace.Rule.ID, Value: ruleTrace.Fired, Cost: ruleTrace.Cost}
		if ruleTrace.Err != nil {
			trace.Error = ruleTrace.Err.Error()
		}
		resp.Trace = append(resp.Trace, trace)
	}
	return nil
}

// waitForMinSize waits until the ledger has as many entries as the decoded request demands.
func (s *Service) waitForMinSize(ctx context.Context, scratch *checkScratch) error {
	if scratch.stream != nil {
		if err := scratch.stream.flush(); err != nil {
			return err
		}
	}
	err := AwaitSize(ctx, s.checker, scratch.decoded.minSize, s.config.SizeWait)
	scratch.setTime(s.config.Now()) // the wait may have taken seconds
	if err != nil {
		return err
	}
	return s.RequireCaller(ctx)
}

// AwaitSize waits until the checker has applied at least size ledger entries. It returns an error
// if that takes longer than maxWait.
func AwaitSize(ctx context.Context, checker *check.Checker, size uint64, maxWait time.Duration) error {
	if size == 0 || checker.Load().Head.Size >= size {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, maxWait)
	defer cancel()
	if _, err := checker.Wait(ctx, size); err != nil {
		return rpcerror.Errorf(problem.NotNow, "min_size: timed out waiting for ledger size %d; this node is at size %d; retry or use another node", size, checker.Load().Head.Size)
	}
	return nil
}
