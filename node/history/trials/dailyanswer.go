package trials

import (
	"context"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/risknet/risknet/api/rpcerror"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/history/answers"
	"github.com/risknet/risknet/node/serving/hubcall"
	"github.com/risknet/risknet/risk/payment"
)

const (
	// maxDailyAnswers limits how often a node sends its refusal counts to the hub in 24 hours. The
	// hub needs only one answer a day, but two of its nodes may ask at once, and answers can be
	// lost.
	maxDailyAnswers = 4
	// A node of the hub has no signing key. To prove that it acts for the hub, it presents a
	// question that the hub signed earlier. maxProofAge is the maximum age of that question.
	maxProofAge = 90 * 24 * time.Hour
)

// AnswerHubDaily tells the hub how many payments each active rule has refused at this institution.
// The hub is the institution that publishes the rules. The counts are anonymized by [Anonymizer], and
// the answer is recorded before it is sent. Some errors start with a verb, because the hub displays
// them after the member's name.
func (s *Service) AnswerHubDaily(ctx context.Context, question *apiv1.HubQuestion) (*apiv1.RefusalsResult, error) {
	call := &apiv1.HubCall{}
	// Verify the hub's signature on the earlier question. On failure, the error reads "members'
	// refusal counts are only for holders of …".
	if err := hubcall.ReadAsCredential(s.state, s.Now(), maxProofAge, signaturePrefix, "members' refusal counts are", question, call); err != nil {
		return nil, err
	}
	caller := s.Caller(ctx)
	if caller.Institution != call.Institution {
		return nil, rpcerror.Errorf(problem.Forbidden, "institution: node %s belongs to %s, but the question was signed for nodes of %s", caller.Name, caller.Institution, call.Institution)
	}
	archive, now := s.answers.Archive, s.Now().UnixMilli()
	if archive == nil {
		return nil, status.Error(codes.FailedPrecondition, "does not record decisions")
	}
	running := int(s.runningDailyRequests.Add(1))
	defer s.runningDailyRequests.Add(-1)
	recentAnswers, err := archive.DailyAnswers(ctx, now-dayMillis, maxDailyAnswers)
	if err != nil {
		return nil, answers.LookupError(err)
	}
	if len(recentAnswers)+running > maxDailyAnswers {
		return nil, rpcerror.Errorf(problem.TooMuch, "has reached the limit of %d refusal reports to the hub in 24 hours", maxDailyAnswers)
	}
	secret, err := s.loadNoiseSecret()
	if err != nil {
		return nil, env.InternalError(err)
	}
	result, err := s.countRefusals(ctx, s.Institution())
	if err != nil {
		return nil, err
	}
	filterRefusals(result, s.activeRulesFilter())
	s.addEmptyRows(result)
	Anonymizer{Secret: secret}.blurRefusals(result)
	// result.Reach describes the period that the counts cover.
	if !archive.RecordDailyAnswer(&apiv1.AskedQuestion{AtMs: now, Key: question.Key, Node: caller.Name, FromMs: result.Reach.FromMs, ToMs: result.Reach.ToMs, Answer: &apiv1.MembersAnswer{Refusals: result}}) {
		return nil, status.Error(codes.FailedPrecondition, "did not send its counts because they could not be recorded; see the node's log")
	}
	return result, nil
}

// addEmptyRows adds a zero row for each active rule that can refuse payments but has refused none.
// Anonymization reports any small count as "few", and a missing row would reveal that the count is
// zero.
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
		if payment.Stops(rule.Advice) && !hasRow[rule.ID] {
			result.Refusals = append(result.Refusals, &apiv1.Refusals{Rule: rule.ID, Condition: []byte(hashCondition(rule.When)), Payments: &apiv1.Count{}})
		}
	}
}

// blurRefusals blurs all counts in result. It drops a risk code's row if the count is reported as
// "few". Codes without refusals have no row, so keeping the row would reveal that the count is not
// zero.
func (a Anonymizer) blurRefusals(result *apiv1.RefusalsResult) {
	a.blurCoverage(result.Reach, result.Reach.FromMs/minuteMillis*minuteMillis)
	for _, row := range result.Refusals {
		if a.blurCount(row.Payments); row.Payments.Few > 0 {
			row.Fraud, row.Good = nil, nil
		}
		a.blurOutcomes(row)
	}
	filterRefusals(result, func(row *apiv1.Refusals) bool { return row.Rule != "" || row.Payments.Few == 0 })
}

// blurOutcomes blurs a row's counts of fraudulent and legitimate payments. It removes both counts
// if both are "few".
//
// Blurring can also turn a large count into "few", for example if one payee dominates it. The hub
// would read that as at most 19 and compute a wrong fraud rate, so both counts are removed then too.
func (a Anonymizer) blurOutcomes(row *apiv1.Refusals) {
	hasNumericCount := false
	for _, outcomeCount := range []*apiv1.Count{row.Fraud, row.Good} {
		trueCount := outcomeCount.GetPayments()
		if a.blurCount(outcomeCount); outcomeCount.GetFew() > 0 && trueCount >= minPayments {
			hasNumericCount = false
			break
		}
		hasNumericCount = hasNumericCount || outcomeCount.GetPayments() > 0
	}
	if !hasNumericCount {
		row.Fraud, row.Good = nil, nil
	}
}
