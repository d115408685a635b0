package trials

import (
	"context"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/answers"
	"github.com/risknet/risknet/node/env"
	"github.com/risknet/risknet/node/hubcall"
)

const (
	// maxDailyAnswers limits how often a node sends its refusal counts to the hub in 24 hours. The
	// hub needs only one answer a day, but two of its nodes may ask at once, and answers can be
	// lost.
	maxDailyAnswers = 4
	// maxProofAge is the maximum age of the signed question that a hub node presents to prove that
	// it belongs to the hub.
	maxProofAge = 90 * 24 * time.Hour
)

// AnswerHubDaily tells the hub how many payments each active rule has refused at this institution.
// The hub is the institution that publishes the rules. The counts are anonymized by [Anonymizer], and
// the answer is recorded before it is sent.
func (s *Service) AnswerHubDaily(ctx context.Context, question *apiv1.HubQuestion) (*apiv1.RefusalsResult, error) {
	call := &apiv1.HubCall{}
	if err := hubcall.ReadEarlier(s.state, s.Now(), maxProofAge, hubDomain, "counts of members are", question, call); err != nil {
		return nil, err
	}
	caller := s.Caller(ctx)
	if caller.Institution != call.Institution {
		return nil, status.Errorf(codes.PermissionDenied, "institution: %s of %s has sent a question that was signed for nodes of %s", caller.Name, caller.Institution, call.Institution)
	}
	archive, now := s.answers.Archive, s.Now().UnixMilli()
	if archive == nil {
		return nil, status.Error(codes.FailedPrecondition, "keeps no decisions")
	}
	recentAnswers, err := archive.DailyAnswers(ctx, now-dayMillis, maxDailyAnswers)
	if err != nil {
		return nil, answers.LookupError(err)
	}
	if len(recentAnswers) >= maxDailyAnswers {
		return nil, status.Errorf(codes.ResourceExhausted, "has sent its refusals to the hub %d times in 24 hours, which is the limit", maxDailyAnswers)
	}
	secret, err := s.loadCrowdSecret()
	if err != nil {
		return nil, env.InternalError(err)
	}
	result, err := s.countRefusals(ctx, answers.Asker{Institution: s.Institution()})
	if err != nil {
		return nil, err
	}
	keepRefusals(result, s.currentRowFilter())
	s.addEmptyRows(result)
	Anonymizer{Secret: secret}.blurRefusals(result)
	if !archive.RecordDailyAnswer(&apiv1.AskedQuestion{AtMs: now, Key: question.Key, Node: caller.Name, FromMs: result.Reach.FromMs, ToMs: result.Reach.ToMs, Answer: &apiv1.MembersAnswer{Refusals: result}}) {
		return nil, status.Error(codes.FailedPrecondition, "cannot record the answer now, so it sends none; see its log")
	}
	return result, nil
}

// addEmptyRows adds a zero row for each active rule that could refuse payments but has not. This
// keeps the hub from distinguishing "none" from "few".
func (s *Service) addEmptyRows(result *apiv1.RefusalsResult) {
	program := s.checker.Load().Program
	if program == nil {
		return
	}
	hasRow := map[string]bool{}
	for _, row := range result.Refusals {
		hasRow[row.Rule] = true
	}
	for _, rule := range program.Rules() {
		if isStopping(rule.Advice) && !hasRow[rule.ID] {
			result.Refusals = append(result.Refusals, &apiv1.Refusals{Rule: rule.ID, Condition: []byte(hashCondition(rule.When)), Payments: &apiv1.Count{}})
		}
	}
}

// blurRefusals blurs all counts in result. It drops the row of each risk code whose listings caused
// few refusals. A code without refusals has no row, so keeping the row would reveal that there was
// at least one.
func (c Anonymizer) blurRefusals(result *apiv1.RefusalsResult) {
	c.blurReach(result.Reach, result.Reach.FromMs/minuteMillis*minuteMillis)
	for _, row := range result.Refusals {
		if c.blurCount(row.Payments); row.Payments.Few > 0 {
			row.Fraud, row.Good = nil, nil
		}
		c.blurOutcomes(row)
	}
	keepRefusals(result, func(row *apiv1.Refusals) bool { return row.Rule != "" || row.Payments.Few == 0 })
}

// blurOutcomes blurs a row's counts of fraudulent and legitimate payments. It removes both counts
// if both are "few".
//
// A large count also becomes "few" if one payee dominates it. Both counts are then removed too,
// because the hub reads "few" as at most 19 and would compute a wrong fraud rate.
func (c Anonymizer) blurOutcomes(row *apiv1.Refusals) {
	hasNumber := false
	for _, outcomeCount := range []*apiv1.Count{row.Fraud, row.Good} {
		trueCount := outcomeCount.GetPayments()
		if c.blurCount(outcomeCount); outcomeCount.GetFew() > 0 && trueCount >= minPayments {
			hasNumber = false
			break
		}
		hasNumber = hasNumber || outcomeCount.GetPayments() > 0
	}
	if !hasNumber {
		row.Fraud, row.Good = nil, nil
	}
}
