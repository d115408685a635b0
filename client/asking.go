package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/bits"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"time"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/risknet/risknet/api/rpcerror"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/problem/readiness"
	"github.com/risknet/risknet/risk"
)

const (
	// maxPendingLanes is the maximum number of lanes (streams to nodes) on which a check may be pending at once.
	maxPendingLanes = 2
	// maxRefusals is how many times overloaded nodes may refuse a check before the check fails. More attempts would
	// only add to their load.
	maxRefusals = 3
	// minRoundPause and maxRoundPause bound the pause before all nodes are tried again.
	minRoundPause, maxRoundPause = 5 * time.Millisecond, 250 * time.Millisecond
	// maxAskerNodes is the maximum number of nodes that an Asker can use.
	maxAskerNodes = 64
)

// ErrStale is returned under [StaleRefuse] if no node has sufficiently recent data.
var ErrStale = problem.Errorf("asker: max_age: every node that responded has data older than MaxAge or its own stale.max_age; check the status of the nodes, or increase the smaller of these two limits")

// call receives the outcomes of a check from the lanes. It is reused once the check is no longer pending on any
// lane.
type call struct {
	outcomes chan outcome // has room for all possible outcomes
	timer    *time.Timer
	request  []byte
	buffer   []risk.TokenLookup
	lanes    []*lane // on which the check is pending
}

func newCall() *call {
	timer := time.NewTimer(time.Hour)
	timer.Stop()
	return &call{outcomes: make(chan outcome, maxPendingLanes), timer: timer}
}

// outcome is the encoded answer to a check, or the error.
type outcome struct {
	lane   *lane
	answer []byte
	err    error
	// retryAlone is set if another check in the same message may have caused the error.
	retryAlone bool
	isOwnNode  bool // a node of our institution has answered
}

// pendingCheck is a check that is awaiting an answer. It is owned by the goroutine that called [Asker.Check].
type pendingCheck struct {
	asker    *Asker
	question *Question
	keys     *Keyring // the keyring used to encode the request
	call     *call
	began    time.Duration // start of the check, relative to asker.createdAt
	queuedAt time.Duration // when the check was last queued, relative to asker.createdAt
	pause    time.Duration // last pause between two rounds over the nodes

	tried           uint64 // nodes tried since the last pause, one bit for each
	needsOwnMessage bool   // the check must be sent in a message of its own
	isHedged        bool
	refusals        int
	stale           *apiv1.CheckResponse // the stale answer with the newest data
	lastError       error                // the reason why there is no answer yet
}

func (s *pendingCheck) run(ctx context.Context) (*apiv1.CheckResponse, error) {
	a := s.asker
	s.call = a.calls.Get().(*call)
	defer s.release()
	s.needsOwnMessage = s.question.MinSize > 0 // waiting for MinSize would delay the other checks in the message
	s.queuedAt = s.began
	if a.keys.Load() == nil {
		if err := s.waitForKeys(ctx); err != nil {
			return s.giveUp(err)
		}
	}
	s.encode(a.keys.Load())
	s.call.timer.Reset(s.nextWake())
	for {
		for len(s.call.lanes) == 0 {
			sent, err := s.send(ctx)
			if err != nil {
				return s.giveUp(err)
			}
			if sent {
				break
			}
		}
		select {
		case o := <-s.call.outcomes:
			i := slices.Index(s.call.lanes, o.lane)
			s.call.lanes = slices.Delete(s.call.lanes, i, i+1)
			answer, err := s.handleOutcome(o)
			if answer != nil || err != nil {
				return answer, err
			}
		case <-s.call.timer.C:
			if err := s.handleTimer(); err != nil {
				return s.giveUp(err)
			}
		case <-ctx.Done():
			return s.giveUp(ctx.Err())
		case <-a.ctx.Done():
			return nil, ErrAskerClosed
		}
	}
}

// release returns the call to the pool, unless a lane may still send an outcome to it.
func (s *pendingCheck) release() {
	s.call.timer.Stop()
	if len(s.call.lanes) == 0 {
		s.asker.calls.Put(s.call)
		return
	}
	for _, l := range s.call.lanes {
		if session := l.session.Load(); session != nil && len(s.asker.nodes) > 1 {
			session.noteAbandonedCheck()
		}
	}
}

// encode computes the tokens and encodes the request. It allocates a new buffer if a lane is still using the
// previous request.
func (s *pendingCheck) encode(keys *Keyring) {
	buffer := s.call.request[:0]
	if len(s.call.lanes) > 0 {
		buffer = nil
	}
	s.call.request, s.call.buffer = s.question.appendCheck(buffer, keys, s.call.buffer)
	s.keys = keys
}

// send queues the check on a lane. If no lane accepts the check, send waits until a retry is worthwhile and returns
// false.
func (s *pendingCheck) send(ctx context.Context) (sent bool, err error) {
	a := s.asker
	if f := a.keyringFetch.Load(); f != nil && f.old == s.keys {
		return false, s.wait(ctx, f.done, s.timeLeft())
	}
	if keys := a.keys.Load(); keys != s.keys {
		s.encode(keys)
		s.tried = 0
	}
	changed := *a.changed.Load() // load before enqueue, so that no change is missed
	full, ok := s.enqueue()
	switch {
	case ok:
		return true, nil
	case a.ctx.Err() != nil:
		return false, ErrAskerClosed
	case full:
		return false, a.queueFullError()
	case s.stale != nil, s.refusals >= maxRefusals: // no other node is left to ask
		return false, s.lastError
	}
	laneDelay := a.timeUntilLaneReady()
	if laneDelay > s.timeLeft() && (s.refusals > 0 || a.isShedding()) {
		return false, cmp.Or(s.lastError, errShedding)
	}
	if s.refusals == 0 {
		laneDelay = 0
	}
	s.tried = 0
	s.pause = min(max(2*s.pause, minRoundPause), maxRoundPause)
	return false, s.wait(ctx, changed, min(s.timeLeft(), max(laneDelay, s.pause)))
}

// wait blocks until signal is closed or maxWait elapses. It returns an error if the check has timed out.
func (s *pendingCheck) wait(ctx context.Context, signal <-chan struct{}, maxWait time.Duration) error {
	s.call.timer.Reset(max(0, maxWait))
	select {
	case <-signal:
	case <-s.call.timer.C:
		if s.timeLeft() <= 0 {
			return s.timeout()
		}
	case <-ctx.Done():
		return ctx.Err()
	case <-s.asker.ctx.Done():
		return ErrAskerClosed
	}
	s.call.timer.Reset(max(0, s.nextWake()))
	return nil
}

// enqueue puts the check into the queue of the first node that accepts it. The result full reports whether any
// queue was full.
func (s *pendingCheck) enqueue() (full, ok bool) {
	entry := attempt{call: s.call, request: s.call.request, facts: s.question.encodeFacts()}
	hedgeDelay := s.asker.hedgeAfter()
	now := s.asker.timeSinceStart()
	for _, skipSlowLanes := range []bool{hedgeDelay > 0, false} {
		for _, node := range s.asker.nodes {
			if s.tried&(1<<node.index) != 0 {
				continue
			}
			l := node.pickLane(now, skipSlowLanes, hedgeDelay)
			switch {
			case l == nil:
			case s.stale != nil && s.asker.cfg.Stale == StaleTake && l.otherInstitution.Load() != nil:
				// Another institution's answer would be no better than the stale answer that we already have.
			case l.enqueue(entry, s.needsOwnMessage):
				s.tried |= 1 << node.index
				s.call.lanes = append(s.call.lanes, l)
				s.queuedAt = now
				return false, true
			default:
				full = true
			}
		}
		if !skipSlowLanes {
			break
		}
	}
	return full, false
}

// handleOutcome handles the outcome of the check at one node. If it returns neither an answer nor an error, the
// check remains pending.
func (s *pendingCheck) handleOutcome(o outcome) (*apiv1.CheckResponse, error) {
	if o.err == nil {
		answer, err := s.decodeAnswer(o)
		if status.Code(err) != codes.ResourceExhausted {
			return answer, err
		}
		o.err = err // concerns only this check, not the stream
	}
	if s.asker.ctx.Err() != nil {
		return nil, ErrAskerClosed
	}
	err := wrapCallError(o.lane.node.address, o.err)
	switch code := status.Code(o.err); {
	case errors.Is(o.err, errNotRead): // not the node's fault, so it may be asked again
		s.tried &^= 1 << o.lane.node.index
	case code == codes.FailedPrecondition: // the keyring lacks a new hashing key or scope
		s.lastError = err
		s.asker.renewKeys(s.keys)
	case code == codes.ResourceExhausted:
		s.lastError = err
		s.refusals++
	case retryable(o.err):
		s.lastError = err
	case o.retryAlone && !s.needsOwnMessage:
		s.needsOwnMessage = true
		s.tried &^= 1 << o.lane.node.index
	default:
		return nil, err
	}
	return nil, nil
}

// decodeAnswer decodes an answer. It returns an error if the answer is invalid or reports a failure. If a stale
// answer requires asking other nodes first, it is saved as a fallback.
func (s *pendingCheck) decodeAnswer(o outcome) (*apiv1.CheckResponse, error) {
	answer := &apiv1.CheckResponse{}
	err := answer.UnmarshalVT(o.answer)
	switch {
	case err != nil:
		return nil, fmt.Errorf("answer from %s: %w", o.lane.node.address, err)
	case answer.ErrorCode == uint32(codes.ResourceExhausted):
		if answer.RetryAfterMs > 0 {
			maxMillis := maxOverloadPause.Milliseconds() // cap before multiplying, to avoid overflow
			o.lane.pauseForLoad(time.Duration(min(answer.RetryAfterMs, maxMillis)) * time.Millisecond)
		}
		return nil, status.Error(codes.ResourceExhausted, answer.Error)
	case answer.Error != "":
		return nil, wrapCallError(
			o.lane.node.address, status.Error(cmp.Or(codes.Code(answer.ErrorCode), codes.InvalidArgument), answer.Error),
		)
	case answer.Advice == "" || answer.Stale && answer.Advice == risk.Allow.String():
		return nil, fmt.Errorf("answer from %s: the advice %q is not valid (stale: %t); use the same version for client and node",
			o.lane.node.address, answer.Advice, answer.Stale)
	}
	if s.asker.hasOtherInstitutions {
		if err := s.applyOwnExceptions(answer, o.lane); err != nil {
			return nil, fmt.Errorf("answer from %s: %w", o.lane.node.address, err)
		}
	}
	s.question.markAnswer(answer, o.isOwnNode)
	if !answer.Stale || s.asker.cfg.Stale == StaleTake && answer.AgeMs < readiness.DefaultMaxAge.Milliseconds() {
		if s.asker.cfg.Hedge.On {
			s.asker.recentLatencies.record(s.asker.timeSinceStart() - s.began)
			s.asker.hedges.earn()
		}
		return answer, nil
	}
	if s.stale == nil || answer.AgeMs < s.stale.AgeMs {
		s.stale = answer
	}
	s.lastError = ErrStale
	return nil, nil
}

// handleTimer runs when the timer fires. It asks a second node if the check may be hedged, or returns an error if
// the check has timed out.
func (s *pendingCheck) handleTimer() error {
	if s.timeLeft() <= 0 {
		return s.timeout()
	}
	if !s.isHedged && len(s.call.lanes) == 1 && s.asker.cfg.Hedge.On {
		s.isHedged = true
		if s.asker.hedges.spend() {
			if _, ok := s.enqueue(); !ok {
				s.asker.hedges.giveBack()
			}
		}
	}
	s.call.timer.Reset(max(0, s.nextWake()))
	return nil
}

// timeLeft returns the time remaining until the check times out.
func (s *pendingCheck) timeLeft() time.Duration {
	return s.asker.cfg.Timeout - (s.asker.timeSinceStart() - s.began)
}

// nextWake returns the time until the check should be hedged or times out.
func (s *pendingCheck) nextWake() time.Duration {
	left := s.timeLeft()
	after := s.asker.hedgeAfter()
	if after == 0 || s.isHedged {
		return left
	}
	return min(left, max(0, after-(s.asker.timeSinceStart()-s.queuedAt)))
}

func (s *pendingCheck) timeout() error {
	return rpcerror.WithCode(codes.DeadlineExceeded, problem.Errorf("asker: no node responded within %s; try again, or check the status of the nodes", s.asker.cfg.Timeout))
}

// giveUp ends a check without a fresh answer. It returns the stale answer if there is one and the configuration allows
// it. Otherwise it returns the error, with the reason why no node has answered.
func (s *pendingCheck) giveUp(err error) (*apiv1.CheckResponse, error) {
	isCanceled := errors.Is(err, context.Canceled) || errors.Is(err, ErrAskerClosed)
	if s.stale != nil && s.asker.cfg.Stale != StaleRefuse && !isCanceled {
		return s.stale, nil
	}
	if errors.Is(err, context.DeadlineExceeded) {
		err = status.Error(codes.DeadlineExceeded, "asker: no node has answered before the caller's deadline")
	}
	if s.lastError == nil && status.Code(err) == codes.DeadlineExceeded {
		s.lastError = s.asker.firstError()
	}
	if s.lastError != nil && !isCanceled && !errors.Is(err, s.lastError) {
		return nil, &unansweredError{err: err, why: s.lastError}
	}
	return nil, err
}

// unansweredError combines the error that ended a check with the reason that no node answered. Its gRPC code comes
// from the former.
type unansweredError struct{ err, why error }

func (e *unansweredError) Error() string {
	return status.Convert(e.err).Message() + "; " + e.why.Error()
}

func (e *unansweredError) Chinese() string { return problem.Chinese(errors.Join(e.err, e.why)) }

func (e *unansweredError) GRPCStatus() *status.Status { return status.Convert(e.err) }

func (e *unansweredError) Unwrap() error { return e.why }

// hedgeUnit is one hedge in a hedgeBudget.
const (
	hedgeUnit  = 1 << 20
	hedgeBurst = 32 * hedgeUnit
)

// hedgeBudget limits how many checks are sent to a second node. Each answered check adds a share of a hedge, up to a
// small stock.
type hedgeBudget struct {
	share int64
	left  atomic.Int64
}

// earn adds the share of one answered check.
func (b *hedgeBudget) earn() {
	if b.left.Load() < hedgeBurst {
		b.left.Add(b.share)
	}
}

// spend uses up one hedge. It returns false if there is none.
func (b *hedgeBudget) spend() bool {
	for {
		left := b.left.Load()
		if left < hedgeUnit {
			return false
		}
		if b.left.CompareAndSwap(left, left-hedgeUnit) {
			return true
		}
	}
}

// giveBack returns a hedge that no node has accepted.
func (b *hedgeBudget) giveBack() { b.left.Add(hedgeUnit) }

const (
	latencyRound = 512 // checks between two updates of the percentile
	// There are eight buckets for each power of two of microseconds, up to half a minute.
	latencyBuckets = 200
)

// latencies estimates the 95th percentile of recent checks, to an eighth. Older checks count less, because all counts
// are halved after each round. Many goroutines may use it at a time.
type latencies struct {
	buckets [latencyBuckets]atomic.Int64
	noted   atomic.Int64
	most    atomic.Int64 // the percentile; 0 while little is known
}

func latencyBucket(took time.Duration) int {
	us := uint64(max(8, took.Microseconds()))
	power := bits.Len64(us) - 4 // us>>power is 8 to 15
	return min(power*8+int(us>>power)-8, latencyBuckets-1)
}

// bucketEnd returns the upper end of a bucket.
func bucketEnd(bucket int) time.Duration {
	return time.Duration(bucket%8+9) << (bucket / 8) * time.Microsecond
}

func (l *latencies) record(took time.Duration) {
	l.buckets[latencyBucket(took)].Add(1)
	if l.noted.Add(1)%latencyRound == 0 {
		l.update()
	}
}

// update computes the percentile: it adds up the buckets from the slowest until they have a twentieth of all checks. Then
// it halves the counts. If two goroutines do this at the same time, one of them sees lower counts, and the next round
// corrects that.
func (l *latencies) update() {
	var counts [latencyBuckets]int64
	total := int64(0)
	for i := range l.buckets {
		counts[i] = l.buckets[i].Load()
		l.buckets[i].Add(-counts[i] / 2)
		total += counts[i]
	}
	above := int64(0)
	for i := latencyBuckets - 1; i >= 0; i-- {
		if above += counts[i]; above*20 > total {
			l.most.Store(int64(bucketEnd(i)))
			return
		}
	}
}

// p95 returns the 95th percentile, or zero while too little is known.
func (l *latencies) p95() time.Duration { return time.Duration(l.most.Load()) }

// lane is a stream of checks to one node. If the stream breaks, the lane reopens it after a pause that grows with
// each failure. The lane tests the new stream with an empty message, and then sends one check at a time until a
// check is answered.
type lane struct {
	asker *Asker
	node  *askerTarget
	conn  *grpc.ClientConn
	queue chan attempt
	// otherInstitution is the name of the node's institution, or nil if the node is ours.
	otherInstitution atomic.Pointer[string]

	session   atomic.Pointer[session] // the latest
	state     atomic.Int32
	lastError atomic.Pointer[error] // why the last stream ended
	failures  atomic.Int32          // consecutive failures

	// These times are durations since asker.createdAt.
	oldestSentAt atomic.Int64 // when the oldest unanswered message was sent; 0 if there is none
	pausedUntil  atomic.Int64 // end of the pause after a failure
	shedUntil    atomic.Int64 // end of the pause requested by an overloaded node
}

const (
	laneDown       int32 = iota
	laneRecovering       // reopened after a failure, but no check has been answered yet
	laneUp
)

// attempt is a check that was passed to a lane. The lane returns exactly one outcome for it.
type attempt struct {
	call    *call
	request []byte
	facts   []byte // only for a node of our own
}

var (
	// errNotRead means that the node did not read a message, for example because it rejected an earlier one.
	// The message can be resent.
	errNotRead       = errors.New("asker: the node did not read the message")
	errAnswerTimeout = status.Error(codes.Unavailable, "no answer came in time")
)

func newLane(a *Asker, node *askerTarget) *lane {
	return &lane{asker: a, node: node, queue: make(chan attempt, a.cfg.Queue)}
}

// pickLane returns the lane with the shortest queue. It returns nil if no lane can be used.
func (n *askerTarget) pickLane(now time.Duration, avoidLate bool, hedgeDelay time.Duration) *lane {
	var best *lane
	for _, l := range n.lanes {
		switch state := l.state.Load(); {
		case time.Duration(l.shedUntil.Load()) > now:
		case state == laneDown, state == laneRecovering && len(l.queue) > 0, avoidLate && l.isLate(now, hedgeDelay):
		case best == nil || len(l.queue) < len(best.queue):
			best = l
		}
	}
	return best
}

// pauseForLoad stops sending checks on the lane for as long as the node requested. The stream stays open, and
// the node still answers the checks it has already received.
func (l *lane) pauseForLoad(delay time.Duration) {
	now := l.asker.timeSinceStart()
	until := l.shedUntil.Load()
	if time.Duration(until) <= now { // otherwise another check in the same message already set the pause
		l.shedUntil.CompareAndSwap(until, int64(now+jitter(delay)))
	}
}

// isLate reports whether the oldest unanswered message has waited longer than hedgeDelay.
func (l *lane) isLate(now, hedgeDelay time.Duration) bool {
	since := l.oldestSentAt.Load()
	return since != 0 && now-time.Duration(since) > hedgeDelay
}

// enqueue passes an attempt to the lane. If alone is set, the check bypasses the queue and is sent in a separate
// call. enqueue returns false if the queue is full.
func (l *lane) enqueue(check attempt, alone bool) bool {
	if alone {
		return l.asker.spawn(func() { l.callAlone(check) })
	}
	select {
	case l.queue <- check:
		return true
	default:
		return false
	}
}

// run keeps the stream open until the asker is closed.
func (l *lane) run() {
	for l.asker.ctx.Err() == nil {
		delay, err := l.runSession()
		if delay > 0 {
			timer := time.NewTimer(delay)
			l.failQueued(timer.C, err)
			timer.Stop()
		}
	}
}

// startPause records why a stream broke and when it may be reopened. It returns the length of the pause.
func (l *lane) startPause(opened bool, err error) time.Duration {
	l.lastError.Store(&err)
	delay := l.reconnectDelay(opened, err)
	l.pausedUntil.Store(int64(l.asker.timeSinceStart() + delay))
	return delay
}

// reconnectDelay returns the pause after a broken stream. The pause is zero if the stream had been open and a
// request, rather than the node, caused the error.
func (l *lane) reconnectDelay(opened bool, err error) time.Duration {
	switch code := status.Code(err); {
	case code == codes.ResourceExhausted:
		return jitter(retryAfter(err))
	case opened && isRequestError(code):
		return 0
	}
	failures := l.failures.Add(1)
	wait := minRetryPause
	for range min(failures-1, 10) {
		wait = nextWait(wait)
	}
	return jitter(wait)
}

// isRequestError reports whether code indicates a bad request rather than a problem with the node.
func isRequestError(code codes.Code) bool {
	return code == codes.InvalidArgument || code == codes.PermissionDenied || code == codes.FailedPrecondition
}

// jitter randomises a pause, so that a node's clients do not all retry at the same time.
func jitter(wait time.Duration) time.Duration { return wait/2 + rand.N(wait) }

const (
	// defaultOverloadPause is the pause if an overloaded node does not specify one.
	defaultOverloadPause = 100 * time.Millisecond
	maxOverloadPause     = 30 * time.Second
)

// retryAfter returns the pause that an overloaded node requested.
func retryAfter(err error) time.Duration {
	for _, detail := range status.Convert(err).Details() {
		if info, ok := detail.(*errdetails.RetryInfo); ok && info.GetRetryDelay().AsDuration() > 0 {
			return min(info.GetRetryDelay().AsDuration(), maxOverloadPause)
		}
	}
	return defaultOverloadPause
}

// failQueued fails each queued attempt with err until the pause ends.
func (l *lane) failQueued(until <-chan time.Time, err error) {
	for {
		select {
		case check := <-l.queue:
			check.call.outcomes <- outcome{lane: l, err: err}
		case <-until:
			return
		case <-l.asker.ctx.Done():
			return
		}
	}
}

// markUsable marks the lane as usable, and wakes any checks waiting for a lane.
func (l *lane) markUsable() {
	l.pausedUntil.Store(0)
	if l.failures.Load() > 0 {
		l.state.Store(laneRecovering)
	} else {
		l.state.Store(laneUp)
	}
	l.asker.notifyChange()
}

// recordAnswer records that the node has answered a message.
func (l *lane) recordAnswer() {
	if l.state.Load() == laneRecovering {
		l.failures.Store(0)
		l.state.Store(laneUp)
		l.asker.notifyChange()
	}
}

// callAlone sends a check in a separate call. This isolates a check that might slow down a batch, or
// that is suspected of making a batch fail.
func (l *lane) callAlone(check attempt) {
	ctx, cancel := context.WithTimeout(l.asker.ctx, l.asker.cfg.AnswerWithin)
	defer cancel()
	answer := &rawAnswers{single: true}
	// The request is a copy, because gRPC may use it after this call has ended.
	request := func(isOwnNode bool) any { return &rawBatch{singleCheck(check.appendTo(nil, isOwnNode))} }
	o := outcome{lane: l}
	o.isOwnNode, o.err = l.asker.client.invokeCheck(ctx, l.conn, request, answer)
	switch {
	case o.err == nil:
		o.answer = answer.checks[0]
	case status.Code(o.err) == codes.ResourceExhausted:
		l.pauseForLoad(retryAfter(o.err))
	}
	check.call.outcomes <- o
}
