package trials

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/risknet/risknet/api/rpcerror"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node/base/wire"
	"github.com/risknet/risknet/node/history/answers"
	"github.com/risknet/risknet/node/serving/decisions"
	"github.com/risknet/risknet/rules"
)

// CountRefusals counts the institution's refused payments, grouped by outcome and by the reason that
// decided the answer. At the hub, it also returns the sum over all member institutions. The result's
// Reach field says which period, payments and nodes were covered.
func (s *Service) CountRefusals(ctx context.Context, req *apiv1.CountRefusalsRequest) (*apiv1.RefusalsResult, error) {
	institution, err := s.answers.Authorize(ctx, req.Institution)
	if err != nil {
		return nil, err
	}
	if err := wire.KnownFieldsOnly(req); err != nil {
		return nil, rpcerror.From(err, problem.Invalid)
	}
	if req.DecisionId != "" {
		return s.countSimilarRefusals(ctx, institution, req)
	}
	var networkTotal *apiv1.RefusalsResult
	if institution == s.Institution() {
		if networkTotal, err = s.refreshAndSumMembers(ctx); err != nil {
			return nil, err
		}
	}
	result, err := s.countRefusals(ctx, institution)
	if networkTotal != nil && errors.Is(err, answers.ErrDecisionsOff) { // hub nodes need not record decisions
		result, err = &apiv1.RefusalsResult{Reach: &apiv1.Reach{}}, nil
	}
	if err != nil {
		return nil, err
	}
	filterRefusals(result, s.activeRulesFilter())
	formatRefusalsForUsers(result)
	result.Network = networkTotal
	return result, nil
}

// countSimilarRefusals counts the payments that were refused for the same reason as req.DecisionId.
func (s *Service) countSimilarRefusals(ctx context.Context, institution string, req *apiv1.CountRefusalsRequest) (*apiv1.RefusalsResult, error) {
	d, err := s.answers.GetDecision(ctx, &apiv1.GetDecisionRequest{Id: req.DecisionId, Institution: req.Institution})
	if err != nil {
		return nil, err
	}
	wantGroup, ok := classifyRefusal(d.Answer, s.newRuleConditions())
	if !ok {
		return &apiv1.RefusalsResult{}, nil
	}
	result, err := s.countRefusals(ctx, institution)
	if err != nil {
		return nil, err
	}
	filterRefusals(result, func(row *apiv1.Refusals) bool { return matchesGroup(row, wantGroup) })
	formatRefusalsForUsers(result)
	return result, nil
}

// filterRefusals removes the rows for which isWanted returns false.
func filterRefusals(r *apiv1.RefusalsResult, isWanted func(*apiv1.Refusals) bool) {
	r.Refusals = slices.DeleteFunc(r.Refusals, func(row *apiv1.Refusals) bool { return !isWanted(row) })
}

// activeRulesFilter returns a filter that accepts rows about listings, and rows about rules that
// still have the same condition in the active set.
func (s *Service) activeRulesFilter() func(*apiv1.Refusals) bool {
	conditions := map[string]string{}
	if program := s.checker.Load().Program; program != nil {
		for _, r := range program.Rules() {
			conditions[r.ID] = hashCondition(r.When)
		}
	}
	return func(row *apiv1.Refusals) bool { return row.Rule == "" || conditions[row.Rule] == string(row.Condition) }
}

// newRuleConditions returns a ruleConditions that caches each rule set.
func (s *Service) newRuleConditions() ruleConditions {
	byVersion := map[uint32]map[string]string{}
	return func(version uint32) map[string]string {
		if cached, ok := byVersion[version]; ok {
			return cached
		}
		conditions := map[string]string{}
		byVersion[version] = conditions
		source, _, err := s.state.RuleSource(version)
		if err != nil || source == nil {
			return conditions
		}
		if set, err := rules.Parse(source); err == nil {
			for _, r := range set.Rules {
				conditions[r.ID] = hashCondition(r.When)
			}
		}
		return conditions
	}
}

func (s *Service) countRefusals(ctx context.Context, institution string) (*apiv1.RefusalsResult, error) {
	ctx, cancel := context.WithTimeout(ctx, capToDeadline(ctx, maxTrialSeconds*time.Second))
	defer cancel()
	s.answers.Copies.CatchUp(ctx)
	return s.refusalJobs.get(ctx, s, institution)
}

// refusalJobQueue counts the refusals in the background, because counting millions takes
// seconds. The result of a slow count is cached for a while.
type refusalJobQueue struct {
	mu     sync.Mutex
	latest map[string]*refusalJob // by institution; may still be running
	queue  chan string            // institutions waiting to be counted
}

// refusalJob is a background job that counts one institution's refusals.
type refusalJob struct {
	done       chan struct{} // closed once the other fields are set
	result     *apiv1.RefusalsResult
	err        error
	finishedAt time.Time
	duration   time.Duration
}

const (
	// slowCountThreshold is the running time above which a job's result is cached.
	slowCountThreshold = time.Second
	// cacheFactor is how long a result is cached, as a multiple of the job's running time.
	cacheFactor = 20
)

// isFresh reports whether the job is still running or has a usable cached result.
func (job *refusalJob) isFresh() bool {
	select {
	case <-job.done:
		return job.err == nil && job.duration > slowCountThreshold && time.Since(job.finishedAt) < cacheFactor*job.duration
	default:
		return true
	}
}

var errStillCounting = rpcerror.Errorf(problem.WrongState, "this node is still counting its refusals; ask again in a minute")

// get returns an institution's refusal counts. If ctx expires first, the count continues in the
// background and a later call picks up the result.
func (r *refusalJobQueue) get(ctx context.Context, s *Service, institution string) (*apiv1.RefusalsResult, error) {
	if s.answers.Archive == nil {
		return nil, answers.ErrDecisionsOff
	}
	r.mu.Lock()
	job := r.latest[institution]
	if job == nil || !job.isFresh() {
		job = &refusalJob{done: make(chan struct{})}
		select {
		case r.queue <- institution:
			r.latest[institution] = job
		default: // the queue is full
			r.mu.Unlock()
			return nil, errBusy
		}
	}
	r.mu.Unlock()
	select {
	case <-job.done:
	case <-ctx.Done():
		return nil, errStillCounting
	}
	return proto.CloneOf(job.result), job.err
}

// maxWaitingCounts is the capacity of the queue. It exceeds the number of institutions that a node
// serves.
const maxWaitingCounts = 1_000

func newRefusalJobQueue() *refusalJobQueue {
	return &refusalJobQueue{latest: map[string]*refusalJob{}, queue: make(chan string, maxWaitingCounts)}
}

// Run processes queued counts until ctx is done. At the hub, it also polls the members for their
// counts.
func (s *Service) Run(ctx context.Context) error {
	var wg sync.WaitGroup
	defer wg.Wait()
	wg.Go(func() { s.pollMembers(ctx) })
	for {
		select {
		case institution := <-s.refusalJobs.queue:
			s.refusalJobs.mu.Lock()
			job := s.refusalJobs.latest[institution]
			s.refusalJobs.mu.Unlock()
			started := time.Now()
			job.result, job.err = s.countLocalRefusals(ctx, institution)
			job.finishedAt, job.duration = time.Now(), time.Since(started)
			close(job.done)
		case <-ctx.Done():
			return nil
		}
	}
}

// errMemoryLimit aborts a scan of the stored answers once it has reached the memory limit.
var errMemoryLimit = errors.New("too many refusals to count")

// countLocalRefusals counts an institution's refusals from the answers and outcomes stored on this
// node.
func (s *Service) countLocalRefusals(ctx context.Context, institution string) (*apiv1.RefusalsResult, error) {
	archive, counter, throttle := s.answers.Archive, newRefusalTally(s.newRuleConditions()), pacer{ctx: ctx, workStart: time.Now()}
	release, err := archive.LockWalk(ctx)
	if err != nil {
		return nil, errBusy
	}
	defer release()
	reach := &apiv1.Reach{ToMs: s.Now().UnixMilli() + 1, Institutions: 1}
	walk := &decisions.Walk{Institution: institution, To: reach.ToMs, See: func(d *apiv1.Decision) error {
		if counter.isFull() {
			return errMemoryLimit
		}
		return errors.Join(throttle.step(), counter.Add(d))
	}}
	if reach.FromMs, err = archive.WalkAdvised(ctx, walk); errors.Is(err, errMemoryLimit) {
		reach.Cut, err = "room", nil // the period was cut short for lack of memory
	}
	walk.From = reach.FromMs
	if err == nil {
		// A second pass finds payments that were refused at first but allowed once the payer's
		// identity was verified. They count as legitimate.
		walk.See = func(d *apiv1.Decision) error { return errors.Join(throttle.step(), counter.addVerifiedAnswer(d)) }
		err = archive.WalkVerifiedPayers(ctx, walk)
	}
	if err == nil {
		err = archive.Outcomes(ctx, walk, func() bool { return throttle.step() == nil }, counter.WantsOutcome, counter.SeeOutcome)
	}
	if err != nil || ctx.Err() != nil {
		return nil, answers.LookupError(errors.Join(err, ctx.Err()))
	}
	counter.setPacer(&throttle)
	result := counter.result()
	reach.Payments = result.Reach.Payments
	reach.OutcomesDeleted, reach.Missing = archive.OutcomesSince() > reach.FromMs, s.missingNodes(s.answers.Coverage(reach.FromMs, reach.ToMs))
	result.Reach = reach
	return result, nil
}
