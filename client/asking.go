package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/rpcerror"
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

// unknownAgeThreshold identifies an answer from a node that has just started. Such a node does not know yet whether
// its data is complete, so it reports an age that is greater than this.
const unknownAgeThreshold = 100 * 365 * 24 * time.Hour

// ErrStale is returned under [StaleRefuse] if no node has sufficiently recent data.
var ErrStale = problem.Errorf("asker: max_age: every node that answered has data older than MaxAge or its own stale.max_age; check the status of the nodes, or increase the smaller of these two limits")

// call receives the outcomes of a check from the lanes. It is reused once the check is no longer pending on any
// lane.
type call struct {
	outcomes chan outcome // has room for all possible outcomes
	timer    *time.Timer
	request  []byte
	buffer   []risk.TokenLookup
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

	pendingLanes    int    // number of lanes on which the check is pending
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
		for s.pendingLanes == 0 {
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
			s.pendingLanes--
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
	if s.pendingLanes == 0 {
		s.asker.calls.Put(s.call)
	}
}

// encode computes the tokens and encodes the request. It allocates a new buffer if a lane is still using the
// previous request.
func (s *pendingCheck) encode(keys *Keyring) {
	buffer := s.call.request[:0]
	if s.pendingLanes > 0 {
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
	s.tried, s.pause = 0, min(max(2*s.pause, minRoundPause), maxRoundPause)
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
	entry := attempt{call: s.call, request: s.call.request}
	hedgeDelay, now := s.asker.hedgeAfter(), s.asker.timeSinceStart()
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
				s.pendingLanes++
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
		return nil, wrapCallError(o.lane.node.address, status.Error(cmp.Or(codes.Code(answer.ErrorCode), codes.InvalidArgument), answer.Error))
	case answer.Advice == "" || answer.Stale && answer.Advice == risk.Allow.String():
		return nil, fmt.Errorf("answer from %s: the advice %q is not valid (stale: %t); use the same version for client and node", o.lane.node.address, answer.Advice, answer.Stale)
	}
	if s.asker.hasOtherInstitutions {
		if err := s.applyOwnExceptions(answer, o.lane); err != nil {
			return nil, fmt.Errorf("answer from %s: %w", o.lane.node.address, err)
		}
	}
	if !answer.Stale || s.asker.cfg.Stale == StaleTake && answer.AgeMs < unknownAgeThreshold.Milliseconds() {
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
	if !s.isHedged && s.pendingLanes == 1 && s.asker.cfg.Hedge.On {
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
	return rpcerror.WithCode(codes.DeadlineExceeded, problem.Errorf("asker: no node has answered within %s; try again, or check the status of the nodes", s.asker.cfg.Timeout))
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
