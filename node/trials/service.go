package trials

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"strings"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/node/answers"
	"github.com/risknet/risknet/node/decisions"
	"github.com/risknet/risknet/node/env"
	"github.com/risknet/risknet/node/hubcall"
	"github.com/risknet/risknet/node/wire"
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

// Service runs rules over the answers that the institution's nodes keep.
type Service struct {
	apiv1.UnimplementedTrialsServer
	*env.Env
	answers *answers.Service
	checker *check.Checker
	state   State

	refusals *refusalCounter
	network  *networkRefusals // nil until OpenNetwork
}

// NewService makes the service of a node, with the answers that the node keeps.
func NewService(e *env.Env, kept *answers.Service, checker *check.Checker, state State) *Service {
	return &Service{Env: e, answers: kept, checker: checker, state: state, refusals: newRefusalCounter()}
}

const (
	// maxTrialSeconds bounds the work on one question.
	maxTrialSeconds = 600
	maxExamples     = 100
	// trialSlack is the extra time in which the answers of other nodes can arrive.
	trialSlack = 5 * time.Second
	// trialWork and trialRest leave time for checks. After a trial has worked for trialWork, it rests for trialRest.
	trialWork = 5 * time.Millisecond
	trialRest = trialWork
)

// timeLimitFor returns a time limit that ends before the caller's deadline. So if one node hangs, the caller still gets
// the answers of the others.
func timeLimitFor(ctx context.Context, most time.Duration) time.Duration {
	if deadline, ok := ctx.Deadline(); ok {
		return min(most, time.Until(deadline)*9/10)
	}
	return most
}

// study evaluates earlier answers and outcomes. [Trial] and [Hits] are studies.
type study interface {
	See(*apiv1.Decision) error
	Full() bool
	WantsOutcome(*apiv1.PaymentOutcome) bool
	SeeOutcome(*apiv1.PaymentOutcome)
}

// period says which answers a request is about, and how long a node may work on it.
type period interface {
	GetFromMs() int64
	GetToMs() int64
	GetSeconds() uint32
}

func validatePeriod(p period, now time.Time) error {
	switch from := time.UnixMilli(p.GetFromMs()); {
	case p.GetToMs() != 0 && p.GetFromMs() >= p.GetToMs():
		return status.Error(codes.InvalidArgument, "to_ms: must be later than from_ms")
	case from.After(now):
		return status.Errorf(codes.InvalidArgument, "from_ms: %s is in the future, because it is %s now; give an earlier time", from.UTC().Format(time.RFC3339), now.UTC().Format(time.RFC3339))
	}
	return nil
}

func timeLimitOf(p period) time.Duration {
	if p.GetSeconds() == 0 {
		return maxTrialSeconds * time.Second
	}
	return time.Duration(min(p.GetSeconds(), maxTrialSeconds)) * time.Second
}

// processAnswers passes this node's answers to an institution to a study. It records in reach which part of the period
// they cover.
func (s *Service) processAnswers(ctx context.Context, institution string, p period, processor study, reach *apiv1.Reach) error {
	archive, started := s.answers.Archive, s.Now()
	reach.ToMs = cmp.Or(p.GetToMs(), started.UnixMilli()+1)
	hasWorkedFor := func(long time.Duration) bool { return s.Now().Sub(started) >= long }
	most := timeLimitFor(ctx, timeLimitOf(p))                   // less if another trial was under way
	isLate := func() bool { return hasWorkedFor(most * 2 / 3) } // the rest is for the outcomes
	paced := pacer{ctx: ctx, since: time.Now()}
	walk := &decisions.Walk{Institution: institution, From: p.GetFromMs(), To: reach.ToMs,
		See:  func(d *apiv1.Decision) error { return cmp.Or(paced.step(), processor.See(d)) },
		More: func(int64) bool { return !isLate() && !processor.Full() }}
	since, err := archive.Walk(ctx, walk)
	if err != nil {
		return err
	}
	walk.From = since // outcomes of older answers are of no use
	more := func() bool {
		reach.OutcomesCut = reach.OutcomesCut || paced.step() != nil || paced.steps%64 == 0 && hasWorkedFor(most)
		return !reach.OutcomesCut
	}
	if err := cmp.Or(archive.Outcomes(ctx, walk, more, processor.WantsOutcome, processor.SeeOutcome), ctx.Err()); err != nil {
		return err
	}
	reach.FromMs, reach.Institutions = since, 1
	switch kept := archive.KeptFrom(); {
	case since > max(p.GetFromMs(), kept) && processor.Full():
		reach.Cut = "room"
	case since > max(p.GetFromMs(), kept) && isLate():
		reach.Cut = "time"
	case kept > p.GetFromMs():
		reach.FromMs, reach.Cut = max(kept, since), "kept"
	}
	reach.LeftOut, err = archive.LeftOut(ctx, reach.FromMs, reach.ToMs)
	return err
}

// pacer makes a trial rest for half of the time, so that checks can use the processor.
type pacer struct {
	ctx   context.Context
	since time.Time
	steps int
}

func (p *pacer) step() error {
	if p.steps++; p.steps%64 != 0 || time.Since(p.since) < trialWork {
		return nil
	}
	if !env.Pause(p.ctx, trialRest) {
		return p.ctx.Err()
	}
	p.since = time.Now()
	return nil
}

func (s *Service) TryRules(ctx context.Context, req *apiv1.TryRulesRequest) (*apiv1.TrialResult, error) {
	asker, err := s.answers.Asker(ctx, req.Institution, req.ThisNode)
	if err != nil {
		return nil, err
	}
	out, err := s.tryRules(ctx, asker, req)
	if err != nil {
		return nil, err
	}
	if !asker.IsNode { // a node adds the result to its own
		PlainTrial(out)
	}
	return out, nil
}

// tryRules returns the exact counts of the institution's nodes.
func (s *Service) tryRules(ctx context.Context, asker answers.Asker, req *apiv1.TryRulesRequest) (*apiv1.TrialResult, error) {
	candidate, err := s.readCandidate(req)
	if err != nil {
		return nil, err
	}
	forward := &apiv1.TryRulesRequest{Source: req.Source, FromMs: req.FromMs, ToMs: req.ToMs, Seconds: req.Seconds, Examples: req.Examples, ThisNode: true, Institution: asker.Institution, Policy: req.Policy}
	parts, missing, err := runOnAllNodes(ctx, s, asker, req, func(ctx context.Context) (*apiv1.TrialResult, error) {
		return s.tryHere(ctx, asker.Institution, candidate, req)
	},
		func(ctx context.Context, c apiv1.TrialsClient) (*apiv1.TrialResult, error) {
			return c.TryRules(ctx, forward)
		})
	if err != nil {
		return nil, err
	}
	out := &apiv1.TrialResult{}
	for _, part := range parts {
		JoinTrials(out, part)
	}
	out.Examples = ChooseExamples(out.Examples, examplesOf(req))
	out.Reach.Institutions, out.Reach.Missing = 1, append(out.Reach.Missing, missing...)
	return out, nil
}

func examplesOf(req *apiv1.TryRulesRequest) int { return int(min(req.Examples, maxExamples)) }

// candidate is the rule set or the policy that is tried; the other one is nil.
type candidate struct {
	program *rules.Program
	policy  *risk.Policy
}

func (s *Service) readCandidate(req *apiv1.TryRulesRequest) (c candidate, err error) {
	err = wire.KnownFieldsOnly(req)
	if err == nil && len(req.Source) > risk.MaxRuleSetBytes {
		err = fmt.Errorf("source: has %d bytes; a rule set has at most %d", len(req.Source), risk.MaxRuleSetBytes)
	}
	if err == nil && len(req.Source) > 0 && len(req.Policy) > 0 {
		err = errors.New("policy: a trial is of a rule set or of a policy; give only one of them")
	}
	if err == nil {
		err = validatePeriod(req, s.Now())
	}
	switch {
	case err != nil:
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
		err = status.Error(codes.InvalidArgument, err.Error())
	}
	return c, err
}

func (s *Service) tryHere(ctx context.Context, institution string, c candidate, req *apiv1.TryRulesRequest) (*apiv1.TrialResult, error) {
	view := s.checker.Load()
	trial, err := s.newTrial(view, c, examplesOf(req))
	if err != nil {
		return nil, err
	}
	reach := &apiv1.Reach{}
	if err := s.processAnswers(ctx, institution, req, trial, reach); err != nil {
		return nil, err
	}
	out := trial.Result()
	reach.Payments = out.Reach.Payments
	out.Reach = reach
	if c.policy != nil {
		hash := sha256.Sum256(req.Policy)
		out.Hash = hash[:]
	}
	return out, nil
}

func (s *Service) newTrial(view *check.View, c candidate, examples int) (*Trial, error) {
	if c.policy != nil {
		known, err := s.policiesOfAnswers(view)
		return NewPolicyTrial(view.Program, c.policy, examples, s.checker.NewPastListings(), known...), err
	}
	inForce, _, err := s.activeAndStagedRules() // a staged set is compared with the set that it replaces, also where it is active
	return New(inForce, c.program, examples, func(version uint32) *rules.Wants {
		source, _, err := s.state.RuleSource(version)
		if err != nil || source == nil {
			return nil
		}
		program, err := rules.Compile(source)
		if err != nil {
			return nil
		}
		return program.Wants()
	}), err
}

// policiesOfAnswers returns the active policy, and earlier ones as far as the state has them.
func (s *Service) policiesOfAnswers(view *check.View) ([]*risk.Policy, error) {
	known := []*risk.Policy{view.Policy()}
	former, err := s.state.FormerPolicy()
	if err != nil {
		return known, err
	}
	if former != nil {
		known = append(known, &former.Policy)
	}
	network, err := s.state.Network()
	if err == nil && network != nil {
		known = append(known, risk.PolicyOf(network.Protocol))
	}
	return known, err
}

func (s *Service) CountHits(ctx context.Context, req *apiv1.CountHitsRequest) (*apiv1.HitsResult, error) {
	asker, err := s.answers.Asker(ctx, req.Institution, req.ThisNode)
	if err != nil {
		return nil, err
	}
	out, err := s.countHits(ctx, asker, req)
	if err != nil {
		return nil, err
	}
	if !asker.IsNode {
		PlainHits(out)
	}
	return out, nil
}

func (s *Service) countHits(ctx context.Context, asker answers.Asker, req *apiv1.CountHitsRequest) (*apiv1.HitsResult, error) {
	if err := wire.KnownFieldsOnly(req); err != nil {
		return nil, status.Error(codes.InvalidArgument, err.Error())
	}
	if err := validatePeriod(req, s.Now()); err != nil {
		return nil, err
	}
	forward := &apiv1.CountHitsRequest{FromMs: req.FromMs, ToMs: req.ToMs, Seconds: req.Seconds, ThisNode: true, Institution: asker.Institution}
	parts, missing, err := runOnAllNodes(ctx, s, asker, req, func(ctx context.Context) (*apiv1.HitsResult, error) {
		return s.countHitsHere(ctx, asker.Institution, req)
	},
		func(ctx context.Context, c apiv1.TrialsClient) (*apiv1.HitsResult, error) {
			return c.CountHits(ctx, forward)
		})
	if err != nil {
		return nil, err
	}
	out := &apiv1.HitsResult{}
	for _, part := range parts {
		JoinHits(out, part)
	}
	out.Reach.Institutions, out.Reach.Missing = 1, append(out.Reach.Missing, missing...)
	return out, nil
}

var errNoRules = status.Error(codes.FailedPrecondition, "rules: no rule set is active, so there are no hits to count; see risknet rules history")

func (s *Service) countHitsHere(ctx context.Context, institution string, req *apiv1.CountHitsRequest) (*apiv1.HitsResult, error) {
	program, staged, err := s.activeAndStagedRules()
	if err != nil {
		return nil, err
	}
	if program == nil {
		return nil, errNoRules
	}
	hits := NewHits(program, func(version uint32) map[string]bool {
		same := map[string]bool{}
		source, _, err := s.state.RuleSource(version)
		if err != nil || source == nil {
			return same
		}
		then, err := rules.Parse(source)
		if err != nil {
			return same
		}
		when := map[string]string{}
		for _, r := range then.Rules {
			when[r.ID] = r.When
		}
		for _, r := range program.Rules() {
			same[r.ID] = when[r.ID] == r.When
		}
		return same
	})
	if staged != nil {
		hits.AddStaged(staged)
	}
	reach := &apiv1.Reach{}
	if err := s.processAnswers(ctx, institution, req, hits, reach); err != nil {
		return nil, err
	}
	out := hits.Result()
	reach.Payments = out.Reach.Payments
	out.Reach = reach
	return out, nil
}

// runOnAllNodes runs a request at this node and its siblings at the same time. missing has the nodes whose payments the
// result lacks.
func runOnAllNodes[Out any](ctx context.Context, s *Service, asker answers.Asker, p period, here func(context.Context) (Out, error), there func(context.Context, apiv1.TrialsClient) (Out, error)) (parts []Out, missing []*apiv1.Missing, err error) {
	var siblings []*risk.PutNode
	if !asker.OnlyThisNode {
		if siblings, err = s.Siblings(); err != nil {
			return nil, nil, err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, timeLimitFor(ctx, timeLimitOf(p)+trialSlack))
	defer cancel()
	type others struct {
		said []Out
		errs []error
	}
	asked := make(chan others, 1)
	go func() {
		said, errs := env.CallEach(s.Env, siblings, func(conn grpc.ClientConnInterface) (Out, error) { return there(ctx, apiv1.NewTrialsClient(conn)) })
		asked <- others{said, errs}
	}()
	own, failed := runHere(ctx, s, here)
	rest := <-asked
	for i, err := range rest.errs {
		if err == nil {
			parts = append(parts, rest.said[i])
		} else {
			missing = append(missing, &apiv1.Missing{Name: siblings[i].Name, Why: whyMissing(err)})
		}
	}
	if failed == nil {
		return append(parts, own), missing, nil
	}
	if !errors.Is(failed, answers.ErrDecisionsOff) {
		return nil, nil, failed
	}
	if len(parts) == 0 {
		return nil, nil, noResultError(missing)
	}
	return parts, missing, nil // this node is the one that keeps none
}

// noResultError returns the error if this node keeps no decisions, and no other node has given a result. If another
// node may keep decisions, the error says why it has given none.
func noResultError(others []*apiv1.Missing) error {
	for _, other := range others {
		if other.Why != whyMissing(answers.ErrDecisionsOff) {
			return status.Errorf(codes.FailedPrecondition, "this node keeps no decisions, and %s has given no result: %s", other.Name, other.Why)
		}
	}
	return answers.ErrDecisionsOff
}

var errBusy = status.Error(codes.FailedPrecondition, "this node is busy with another trial; try again when it is finished")

// runHere runs a trial at this node as soon as no other one is under way.
func runHere[Out any](ctx context.Context, s *Service, here func(context.Context) (Out, error)) (out Out, err error) {
	if s.answers.Archive == nil {
		return out, answers.ErrDecisionsOff
	}
	leave, err := s.answers.Archive.Enter(ctx)
	if err != nil {
		return out, errBusy
	}
	defer leave()
	out, err = here(ctx)
	if err != nil && status.Code(err) == codes.Unknown {
		err = answers.LookupError(err)
	}
	return out, err
}

// unreachable is the reason why a member is missing if none of its nodes accepts a connection.
const unreachable = "cannot be reached"

// whyMissing describes in a few words why a node does not take part.
func whyMissing(err error) string {
	said := status.Convert(err)
	if said.Code() == codes.InvalidArgument && strings.Contains(said.Message(), wire.UnknownFields) {
		return "runs an older program"
	}
	switch said.Code() {
	case codes.Unimplemented:
		return "runs an older program"
	case codes.FailedPrecondition, codes.ResourceExhausted, codes.PermissionDenied, codes.InvalidArgument, codes.Unauthenticated:
		return said.Message()
	case codes.DeadlineExceeded, codes.Canceled:
		return "did not answer in time"
	case codes.Unavailable:
		return unreachable
	}
	return "could not answer; see its log"
}
