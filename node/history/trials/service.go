package trials

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"sync/atomic"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/risknet/risknet/api/rpcerror"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/wire"
	"github.com/risknet/risknet/node/controls/ownrules"
	"github.com/risknet/risknet/node/history/answers"
	"github.com/risknet/risknet/node/serving/decisions"
	"github.com/risknet/risknet/node/serving/hubcall"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// State is the part of the replicated state that trials need. The store implements it.
type State interface {
	hubcall.Keys
	rules.PublishedRules
	FormerPolicy() (*risk.FormerPolicy, error)
	StagedRules() (risk.StagedRules, error)
}

// Service replays the payments recorded by the institution's nodes against rule sets and policies.
type Service struct {
	apiv1.UnimplementedTrialsServer
	*env.Env
	answers *answers.Service
	checker *check.Checker
	state   State

	// Brake reports whether this node knows enough payers for the brake to work. It may be nil.
	Brake interface{ CanBrake() bool }
	// OwnRules returns an earlier own rule set, or nil. It may be nil.
	OwnRules interface {
		Program(set string) *rules.Program
	}
	// Counters makes an archive apply outcomes to a checker's counters. If it is nil, trials rebuild no counters.
	Counters interface {
		Connect(*decisions.Archive, *check.Checker)
	}

	refusalJobs    *refusalJobQueue
	memberRefusals *memberRefusalCollector // nil until OpenMemberRefusals

	// The numbers of hub requests in progress. An answer is recorded only when it is complete, so
	// the daily limits must include these requests too.
	runningQuestions, runningDailyRequests atomic.Int32
}

// NewService returns a Service that reads recorded answers from answerService.
func NewService(e *env.Env, answerService *answers.Service, checker *check.Checker, state State) *Service {
	return &Service{Env: e, answers: answerService, checker: checker, state: state, refusalJobs: newRefusalJobQueue()}
}

const (
	// maxTrialSeconds bounds the duration of one request.
	maxTrialSeconds = 600
	maxExamples     = 100
	// resultDeliveryTime is the extra time allowed for a result to arrive.
	resultDeliveryTime = 5 * time.Second
	// A trial alternates between running and pausing, to leave CPU time for checks.
	trialRunDuration   = 5 * time.Millisecond
	trialPauseDuration = trialRunDuration
)

// capToDeadline shortens limit so that it ends before ctx's deadline. The caller then still receives
// a partial result.
func capToDeadline(ctx context.Context, limit time.Duration) time.Duration {
	if deadline, ok := ctx.Deadline(); ok {
		return min(limit, time.Until(deadline)*9/10)
	}
	return limit
}

// answerProcessor consumes recorded answers and payment outcomes. [Trial] and [RuleHitCounter] implement it.
type answerProcessor interface {
	Add(*apiv1.Decision) error
	Full() bool
	WantsOutcome(*apiv1.PaymentOutcome) bool
	SeeOutcome(*apiv1.PaymentOutcome)
	setPacer(*pacer)
}

// timeRangeRequest is a request that selects answers by time and has a time limit.
type timeRangeRequest interface {
	GetFromMs() int64
	GetToMs() int64
	GetSeconds() uint32
}

func validateTimeRange(req timeRangeRequest, now time.Time) error {
	switch from := time.UnixMilli(req.GetFromMs()); {
	case req.GetToMs() != 0 && req.GetFromMs() >= req.GetToMs():
		return rpcerror.Errorf(problem.Invalid, "to_ms: must be later than from_ms")
	case from.After(now):
		return rpcerror.Errorf(problem.Invalid, "from_ms: %s is in the future (the current time is %s); specify an earlier time", from.UTC().Format(time.RFC3339), now.UTC().Format(time.RFC3339))
	}
	return nil
}

func requestTimeLimit(req timeRangeRequest) time.Duration {
	if req.GetSeconds() == 0 {
		return maxTrialSeconds * time.Second
	}
	return time.Duration(min(req.GetSeconds(), maxTrialSeconds)) * time.Second
}

// processAnswers feeds the stored answers of an institution to processor. It
// records in reach which part of the requested range was covered.
func (s *Service) processAnswers(ctx context.Context, institution string, req timeRangeRequest, processor answerProcessor, reach *apiv1.Reach) error {
	archive, started := s.answers.Archive, s.Now()
	reach.ToMs = cmp.Or(req.GetToMs(), started.UnixMilli()+1)
	hasWorkedFor := func(d time.Duration) bool { return s.Now().Sub(started) >= d }
	limit := capToDeadline(ctx, requestTimeLimit(req))             // shorter if we had to wait for another trial
	isTimeUp := func() bool { return hasWorkedFor(limit * 2 / 3) } // leave a third of the time for the outcomes
	throttle := pacer{ctx: ctx, workStart: time.Now()}
	processor.setPacer(&throttle)
	walk := &decisions.Walk{Institution: institution, From: req.GetFromMs(), To: reach.ToMs,
		See:  func(d *apiv1.Decision) error { return cmp.Or(throttle.step(), processor.Add(d)) },
		More: func(int64) bool { return !isTimeUp() && !processor.Full() }}
	coveredFrom, err := archive.Walk(ctx, walk)
	if err != nil {
		return err
	}
	walk.From = coveredFrom // skip the outcomes of answers that were not read
	// Leave a tenth of the time for grouping the checks into payments.
	keepGoing := func() bool {
		reach.OutcomesCut = reach.OutcomesCut || throttle.step() != nil || throttle.steps%64 == 0 && hasWorkedFor(limit*9/10)
		return !reach.OutcomesCut
	}
	if err := cmp.Or(archive.Outcomes(ctx, walk, keepGoing, processor.WantsOutcome, processor.SeeOutcome), ctx.Err()); err != nil {
		return err
	}
	reach.FromMs, reach.Institutions = coveredFrom, 1
	switch retainedFrom := archive.CompleteSince(); {
	case coveredFrom > max(req.GetFromMs(), retainedFrom) && processor.Full():
		reach.Cut = "room" // the period was cut short for lack of memory
	case coveredFrom > max(req.GetFromMs(), retainedFrom) && isTimeUp():
		reach.Cut = "time" // cut short by the time limit
	case retainedFrom > req.GetFromMs():
		reach.FromMs, reach.Cut = max(retainedFrom, coveredFrom), "kept" // cut short because older answers were deleted
	}
	reach.OutcomesDeleted, reach.Missing = archive.OutcomesSince() > reach.FromMs, s.missingNodes(s.answers.Coverage(reach.FromMs, reach.ToMs))
	reach.LeftOut, err = archive.CountMissing(ctx, reach.FromMs, reach.ToMs)
	return err
}

// pacer pauses a trial for half of the time, to leave CPU time for checks.
type pacer struct {
	ctx       context.Context
	workStart time.Time
	steps     int
	isOff     bool
}

func (p *pacer) step() error {
	if p.steps++; p.steps%64 != 0 || time.Since(p.workStart) < trialRunDuration {
		return nil
	}
	if !p.isOff {
		env.Pause(p.ctx, trialPauseDuration)
	}
	p.workStart = time.Now()
	return p.ctx.Err()
}

func (s *Service) TryRules(ctx context.Context, req *apiv1.TryRulesRequest) (*apiv1.TrialResult, error) {
	institution, err := s.answers.Authorize(ctx, req.Institution)
	if err != nil {
		return nil, err
	}
	result, err := s.tryRules(ctx, institution, req)
	if err != nil {
		return nil, err
	}
	StripTrialMergeData(result)
	return result, nil
}

// tryRules runs a trial on an institution's history and returns the exact totals.
func (s *Service) tryRules(ctx context.Context, institution string, req *apiv1.TryRulesRequest) (*apiv1.TrialResult, error) {
	if req.Own && institution != s.Institution() {
		return nil, errOwnRulesOfOthers
	}
	candidate, err := s.parseRulesOrPolicy(req)
	if err != nil {
		return nil, err
	}
	result, err := s.tryCandidate(ctx, institution, candidate, req)
	if err != nil || institution != s.Institution() { // a guest must not learn its host's volume
		return result, err
	}
	return result, answers.LookupError(s.addEstimates(ctx, candidate, result))
}

func (s *Service) tryCandidate(ctx context.Context, institution string, candidate candidate, req *apiv1.TryRulesRequest) (*apiv1.TrialResult, error) {
	if trial := s.rebuildingTrial(candidate, exampleLimit(req)); trial != nil {
		return s.tryOnMergedHistory(ctx, trial, req)
	}
	result, err := runAlone(ctx, s, req, func(ctx context.Context) (*apiv1.TrialResult, error) {
		return s.tryLocally(ctx, institution, candidate, req)
	})
	if err != nil {
		return nil, err
	}
	if req.Own {
		newRuleChanges(s.checker.Load().OwnRules().Program, candidate.program).markMissingDecisions(result)
	} else {
		markPartialCoverage(result)
	}
	return result, nil
}

func exampleLimit(req *apiv1.TryRulesRequest) int { return int(min(req.Examples, maxExamples)) }

// candidate is the rule set or the policy being tried. Either program or policy is set.
type candidate struct {
	program *rules.Program
	policy  *risk.Policy
	isOwn   bool
}

func (s *Service) parseRulesOrPolicy(req *apiv1.TryRulesRequest) (c candidate, err error) {
	err = wire.KnownFieldsOnly(req)
	if err == nil && len(req.Source) > risk.MaxRuleSetBytes {
		err = problem.Errorf("source: the rule set has %d bytes; at most %d are allowed", len(req.Source), risk.MaxRuleSetBytes)
	}
	if err == nil && len(req.Source) > 0 && len(req.Policy) > 0 {
		err = problem.Errorf("policy: a trial tests either a rule set or a policy; specify only one of them")
	}
	if err == nil {
		err = validateTimeRange(req, s.Now())
	}
	switch {
	case err != nil:
	case req.Own:
		c.isOwn = true
		if c.program, err = rules.CompileOwn(req.Source); err != nil {
			err = fmt.Errorf("source: %w", err)
		}
	case len(req.Policy) == 0:
		if c.program, err = rules.CompileReceived(s.state, req.Source); err != nil {
			err = fmt.Errorf("source: %w", err)
		}
	default:
		if c.policy, err = risk.DecodePolicy(req.Policy); err == nil {
			err = c.policy.Check()
		}
		if err != nil {
			err = fmt.Errorf("policy: %w", err)
		}
	}
	if _, ok := status.FromError(err); !ok {
		err = rpcerror.From(err, problem.Invalid)
	}
	return c, err
}

func (s *Service) tryLocally(ctx context.Context, institution string, c candidate, req *apiv1.TryRulesRequest) (*apiv1.TrialResult, error) {
	view := s.checker.Load()
	trial, err := s.newTrial(view, c, exampleLimit(req))
	if err != nil {
		return nil, err
	}
	reach := &apiv1.Reach{}
	if err := s.processAnswers(ctx, institution, req, trial, reach); err != nil {
		return nil, err
	}
	result := trial.Result()
	reach.Payments = result.Reach.Payments
	result.Reach = reach
	if c.policy != nil {
		hash := sha256.Sum256(req.Policy)
		result.Hash = hash[:]
	} else if s.Brake != nil && !s.Brake.CanBrake() {
		reach.WithoutBrake = 1
	}
	return result, nil
}

func (s *Service) newTrial(view *check.View, c candidate, examples int) (*Trial, error) {
	if c.policy != nil {
		policies, err := s.knownPolicies(view)
		return NewPolicyTrial(view.Program, c.policy, examples, s.checker.NewPastListings(), policies...), err
	}
	if c.isOwn {
		return s.newOwnTrial(view.OwnRules().Program, c.program, examples).withView(view), nil
	}
	active, _, err := s.activeAndStagedRules() // during a staged rollout, compare with the set being replaced
	return New(active, c.program, examples, s.lookupRecordedCounters).withView(view), err
}

// knownPolicies returns the active policy, followed by any earlier policies still in the state.
func (s *Service) knownPolicies(view *check.View) ([]*risk.Policy, error) {
	policies := []*risk.Policy{view.Policy()}
	former, err := s.state.FormerPolicy()
	if err != nil {
		return policies, err
	}
	if former != nil {
		policies = append(policies, &former.Policy)
	}
	network, err := s.state.Network()
	if err == nil && network != nil {
		policies = append(policies, risk.PolicyOf(network.Protocol))
	}
	return policies, err
}

// CountHits counts how many recorded payments each active rule has matched.
func (s *Service) CountHits(ctx context.Context, req *apiv1.CountHitsRequest) (*apiv1.HitsResult, error) {
	institution, err := s.answers.Authorize(ctx, req.Institution)
	if err != nil {
		return nil, err
	}
	result, err := s.countHits(ctx, institution, req)
	if err != nil {
		return nil, err
	}
	StripHitsMergeData(result)
	return result, nil
}

func (s *Service) countHits(ctx context.Context, institution string, req *apiv1.CountHitsRequest) (*apiv1.HitsResult, error) {
	if err := wire.KnownFieldsOnly(req); err != nil {
		return nil, rpcerror.From(err, problem.Invalid)
	}
	if err := validateTimeRange(req, s.Now()); err != nil {
		return nil, err
	}
	if req.Own && institution != s.Institution() {
		return nil, errOwnRulesOfOthers
	}
	return runAlone(ctx, s, req, func(ctx context.Context) (*apiv1.HitsResult, error) {
		return s.countHitsLocally(ctx, institution, req)
	})
}

var errNoRules = rpcerror.Errorf(problem.WrongState, "rules: no rule set is active, so there are no hits to count; see risknet rules history")

func (s *Service) newHitCounter(isOwn bool) (*RuleHitCounter, error) {
	if isOwn {
		program := s.checker.Load().OwnRules().Program
		if program == nil {
			return nil, ownrules.ErrNoSet
		}
		return s.newOwnHits(program), nil
	}
	program, staged, err := s.activeAndStagedRules()
	if err != nil {
		return nil, err
	}
	if program == nil {
		return nil, errNoRules
	}
	hits := NewHits(program, func(version uint32) map[string]bool {
		source, _, err := s.state.RuleSource(version)
		if err != nil || source == nil {
			return nil
		}
		oldSet, err := rules.Parse(source)
		if err != nil {
			return nil
		}
		return rulesWithSameCondition(program, oldSet)
	})
	if staged != nil {
		hits.AddStaged(staged)
	}
	return hits, nil
}

func (s *Service) countHitsLocally(ctx context.Context, institution string, req *apiv1.CountHitsRequest) (*apiv1.HitsResult, error) {
	hits, err := s.newHitCounter(req.Own)
	if err != nil {
		return nil, err
	}
	reach := &apiv1.Reach{}
	if err := s.processAnswers(ctx, institution, req, hits, reach); err != nil {
		return nil, err
	}
	result := hits.Result()
	reach.Payments = result.Reach.Payments
	result.Reach = reach
	return result, nil
}

var errBusy = rpcerror.Errorf(problem.WrongState, "this node is busy with another trial; try again when that trial has finished")

// runAlone waits until no other trial is running on this node, and then calls run.
func runAlone[Out any](ctx context.Context, s *Service, req timeRangeRequest, run func(context.Context) (Out, error)) (result Out, err error) {
	if s.answers.Archive == nil {
		return result, answers.ErrDecisionsOff
	}
	ctx, cancel := context.WithTimeout(ctx, capToDeadline(ctx, requestTimeLimit(req)+resultDeliveryTime))
	defer cancel()
	release, err := s.answers.Archive.LockWalk(ctx)
	if err != nil {
		return result, errBusy
	}
	defer release()
	s.answers.Copies.CatchUp(ctx)
	result, err = run(ctx)
	if err != nil && status.Code(err) == codes.Unknown {
		err = answers.LookupError(err)
	}
	return result, err
}

// unreachableReason is reported for a node or a member that cannot be reached.
const unreachableReason = "cannot be reached"

// missingReason explains to the user why a node returned no result. The text is displayed after the
// name of the node or member.
func missingReason(err error) i18n.Text {
	st := status.Convert(err)
	switch st.Code() {
	case codes.FailedPrecondition, codes.ResourceExhausted, codes.PermissionDenied, codes.InvalidArgument, codes.Unauthenticated:
		return i18n.Pair(st.Message(), cmp.Or(problem.Chinese(err), rpcerror.Chinese(st)))
	case codes.DeadlineExceeded, codes.Canceled:
		return i18n.Textf("did not answer in time")
	case codes.Unavailable:
		return i18n.Textf(unreachableReason)
	}
	return i18n.Textf("failed to answer; see the node's log")
}

func newMissing(name string, reason i18n.Text) *apiv1.Missing {
	return &apiv1.Missing{Name: name, Why: reason.String(), WhyZh: reason.Chinese()}
}
