package trials

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/risknet/risknet/api/rpcerror"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/wire"
	"github.com/risknet/risknet/node/history/answers"
	"github.com/risknet/risknet/node/serving/hubcall"
)

// signaturePrefix precedes the signed bytes of a question, so that its signature cannot be replayed
// as a ledger command.
const signaturePrefix = "risknet/v1 trials\x00"

// verifyHubQuestion verifies that the hub signed a question recently, and returns the decoded
// question. The hub is the institution that publishes the rules.
func (s *Service) verifyHubQuestion(question *apiv1.HubQuestion) (*apiv1.HubCall, error) {
	call := &apiv1.HubCall{}
	// The string literal is the start of the error message for a bad signature.
	if err := hubcall.Read(s.state, s.Now(), signaturePrefix, "questions to members are", question, call); err != nil {
		return nil, err
	}
	if err := wire.KnownFieldsOnly(call); err != nil {
		return nil, status.Error(codes.InvalidArgument, err.Error())
	}
	if (call.Try == nil) == (call.Hits == nil) {
		return nil, status.Error(codes.InvalidArgument, "call: exactly one question of a supported type is required")
	}
	if call.Try.GetOwn() || call.Hits.GetOwn() {
		return nil, errOwnRulesOfOthers
	}
	return call, nil
}

// dayMillis is the period to which [MaxAnswersPerDay] applies.
const dayMillis = int64(24 * 60 * 60 * 1000)

// AnswerHub answers a question from the hub with noisy counts of this institution's payments. It
// records both the question and the answer before responding. Some errors start with a verb,
// because the hub displays them after the member's name.
func (s *Service) AnswerHub(ctx context.Context, question *apiv1.HubQuestion) (*apiv1.MembersAnswer, error) {
	call, err := s.verifyHubQuestion(question)
	if err != nil {
		return nil, err
	}
	if caller := s.Caller(ctx); caller.Institution != call.Institution {
		return nil, rpcerror.Errorf(problem.Forbidden, "institution: node %s belongs to %s, but the question was signed for nodes of %s", caller.Name, caller.Institution, call.Institution)
	}
	archive, now := s.answers.Archive, s.Now().UnixMilli()
	if archive == nil {
		return nil, status.Error(codes.FailedPrecondition, "does not record decisions")
	}
	running := int(s.runningQuestions.Add(1))
	defer s.runningQuestions.Add(-1)
	recentAnswers, err := archive.Questions(ctx, now-dayMillis, MaxAnswersPerDay)
	if err != nil {
		return nil, answers.LookupError(err)
	}
	if len(recentAnswers) >= MaxAnswersPerDay {
		return nil, rpcerror.Errorf(problem.TooMuch, "has reached the limit of %d answers to the hub in 24 hours; try again at %s", MaxAnswersPerDay, apiv1.FormatMillis(recentAnswers[len(recentAnswers)-1].AtMs+dayMillis))
	}
	if len(recentAnswers)+running > MaxAnswersPerDay {
		return nil, rpcerror.Errorf(problem.TooMuch, "is answering other questions that will reach the limit of %d answers to the hub in 24 hours; try again later", MaxAnswersPerDay)
	}
	secret, err := s.loadNoiseSecret()
	if err != nil {
		return nil, env.InternalError(err)
	}
	anonymizer, institution := Anonymizer{Secret: secret}, s.Institution()
	record := &apiv1.AskedQuestion{AtMs: now, Key: question.Key, Node: s.Caller(ctx).Name, Answer: &apiv1.MembersAnswer{}}
	if tryReq := call.Try; tryReq != nil {
		hash := sha256.Sum256(slices.Concat(tryReq.Source, tryReq.Policy)) // only one of the two is set
		record.Hash, record.Source, record.Policy, record.FromMs, record.ToMs = hash[:], tryReq.Source, tryReq.Policy, tryReq.FromMs, tryReq.ToMs
		if record.Answer.Trial, err = s.tryRules(ctx, institution, tryReq); err != nil {
			return nil, err
		}
		anonymizer.AnonymizeTrial(record.Answer.Trial, tryReq.FromMs)
	} else {
		record.FromMs, record.ToMs = call.Hits.FromMs, call.Hits.ToMs
		if record.Answer.Hits, err = s.countHits(ctx, institution, call.Hits); err != nil {
			return nil, err
		}
		anonymizer.AnonymizeHits(record.Answer.Hits, call.Hits.FromMs)
	}
	if !archive.RecordQuestion(record) {
		return nil, status.Error(codes.FailedPrecondition, "did not answer because the question could not be recorded; see the node's log")
	}
	return record.Answer, nil
}

// loadNoiseSecret returns the secret that seeds the noise in [Anonymizer], creating it on first use. If
// we crash before it reaches the disk, the next question creates a new secret.
func (s *Service) loadNoiseSecret() ([]byte, error) {
	path := filepath.Join(s.Config.Data, "decisions", "secret")
	secret, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) || err == nil && len(secret) != sha256.Size {
		secret = make([]byte, sha256.Size)
		_, _ = rand.Read(secret) // never fails
		err = env.WriteFile(path, secret)
	}
	if err != nil {
		return nil, fmt.Errorf("decisions: cannot load the secret for anonymizing counts: %w", err)
	}
	return secret, nil
}

// questionsTimeout is how long ListQuestions waits for the siblings. Questions are not copied.
const questionsTimeout = 2 * time.Second

// maxQuestions is the maximum page size of ListQuestions.
const maxQuestions = 100

var errQuestionsNotRecorded = rpcerror.Errorf(problem.WrongState, "this node keeps no decisions, so it does not answer the hub's questions; to read earlier questions, set decisions.keep and decisions.bytes to positive values in node.yaml")

func (s *Service) ListQuestions(ctx context.Context, req *apiv1.ListQuestionsRequest) (*apiv1.ListQuestionsResponse, error) {
	if err := wire.KnownFieldsOnly(req); err != nil {
		return nil, rpcerror.From(err, problem.Invalid)
	}
	limit := maxQuestions
	if req.Limit > 0 {
		limit = int(min(req.Limit, maxQuestions))
	}
	resp := &apiv1.ListQuestionsResponse{}
	if archive := s.answers.Archive; archive != nil {
		questions, err := archive.Questions(ctx, 0, limit)
		if err != nil {
			return nil, answers.LookupError(err)
		}
		// The hub also polls each member daily for its counts of refused payments. List these
		// exchanges as questions too.
		dailyAnswers, err := archive.DailyAnswers(ctx, 0, limit)
		if err != nil {
			return nil, answers.LookupError(err)
		}
		resp.Questions = append(questions, dailyAnswers...)
	}
	if !req.ThisNode && s.Caller(ctx).Role != identity.RoleNode {
		siblings, err := s.Siblings()
		if err != nil {
			return nil, err
		}
		ctx, cancel := context.WithTimeout(ctx, questionsTimeout)
		defer cancel()
		s.addSiblingQuestions(ctx, siblings, limit, resp)
	}
	if s.answers.Archive == nil && len(resp.Questions)+len(resp.Unreachable) == 0 && !req.ThisNode {
		// An empty list would suggest that the hub never asked. But this node may have answered
		// before recording was switched off.
		return nil, errQuestionsNotRecorded
	}
	slices.SortStableFunc(resp.Questions, func(a, b *apiv1.AskedQuestion) int { return int(b.AtMs - a.AtMs) })
	resp.Questions = resp.Questions[:min(len(resp.Questions), limit)]
	return resp, nil
}
