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
	"github.com/risknet/risknet/risk"
)

const (
	// mostOpen is the largest number of nodes that have a check at the same time.
	mostOpen = 2
	// mostRefusals is how often nodes that shed load may refuse a check before it fails. More attempts would only add
	// to their load.
	mostRefusals = 3
	// firstPause and lastPause are the shortest and the longest pause before all nodes are tried again.
	firstPause, lastPause = 5 * time.Millisecond, 250 * time.Millisecond
	// maxTried bounds the nodes of an asker.
	maxTried = 64
)

// neverCompared recognises the answer of a node that has just started. Such a node does not know yet whether its data
// is complete, so it reports an age that is greater than this.
const neverCompared = 100 * 365 * 24 * time.Hour

// ErrStale is the error of a check under [StaleRefuse] if no node has data that is new enough.
var ErrStale = errors.New("asker: max_age: the data of every node that answered is older than MaxAge or the node's stale.max_age; check the status of the nodes, or raise the lower limit")

// call receives the outcomes of a check from the lanes. It is reused when no lane has the check any more.
type call struct {
	outcomes chan outcome // has room for all possible outcomes
	timer    *time.Timer
	request  []byte
	buffer   []risk.TokenLookup
}

func newCall() *call {
	timer := time.NewTimer(time.Hour)
	timer.Stop()
	return &call{outcomes: make(chan outcome, mostOpen), timer: timer}
}

// outcome is the encoded answer to a check, or the error.
type outcome struct {
	lane   *lane
	answer []byte
	err    error
	// alone is set if another check of the same message may be the cause of the error.
	alone bool
}

// pendingCheck is one check that is not answered yet. It belongs to the goroutine that has called [Asker.Check].
type pendingCheck struct {
	asker    *Asker
	question *Question
	keys     *Keyring // with which the request was made
	call     *call
	began    time.Duration // after asker.began
	asked    time.Duration // when it was last given to a lane, after asker.began
	pause    time.Duration // last pause between two rounds over the nodes

	openLanes int    // lanes that have it
	tried     uint64 // nodes tried since the last pause, one bit for each
	isAlone   bool   // sent by itself from here on
	isHedged  bool
	refusals  int
	stale     *apiv1.CheckResponse // the stale answer with the newest data
	lastError error                // the reason why there is no answer yet
}

func (s *pendingCheck) run(ctx context.Context) (*apiv1.CheckResponse, error) {
	a := s.asker
	s.call = a.calls.Get().(*call)
	defer s.release()
	s.isAlone = s.question.MinSize > 0 // else the other checks of the message would wait, too
	s.asked = s.began
	if a.keys.Load() == nil {
		if err := s.waitForKeys(ctx); err != nil {
			return s.giveUp(err)
		}
	}
	s.encode(a.keys.Load())
	s.call.timer.Reset(s.nextWake())
	for {
		for s.openLanes == 0 {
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
			s.openLanes--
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
	if s.openLanes == 0 {
		s.asker.calls.Put(s.call)
	}
}

// encode makes the tokens and the request. If a lane still has an older request, encode does not overwrite it.
func (s *pendingCheck) encode(keys *Keyring) {
	room := s.call.request[:0]
	if s.openLanes > 0 {
		room = nil
	}
	s.call.request, s.call.buffer = s.question.appendCheck(room, keys, s.call.buffer)
	s.keys = keys
}

// send gives the check to a lane. If no lane accepts it, send waits until one may do so, and returns false.
func (s *pendingCheck) send(ctx context.Context) (sent bool, err error) {
	a := s.asker
	if f := a.keyringFetch.Load(); f != nil && f.old == s.keys {
		return false, s.wait(ctx, f.done, s.timeLeft())
	}
	if keys := a.keys.Load(); keys != s.keys {
		s.encode(keys)
		s.tried = 0
	}
	changed := *a.changed.Load() // before the look, so that nothing is missed
	full, ok := s.enqueue()
	switch {
	case ok:
		return true, nil
	case a.ctx.Err() != nil:
		return false, ErrAskerClosed
	case full:
		return false, a.errFull()
	case s.stale != nil, s.refusals >= mostRefusals: // no other node is left to ask
		return false, s.lastError
	}
	rest := a.timeToFirstLane()
	if rest > s.timeLeft() && (s.refusals > 0 || a.isShedding()) {
		return false, cmp.Or(s.lastError, errShedding)
	}
	if s.refusals == 0 {
		rest = 0
	}
	s.tried, s.pause = 0, min(max(2*s.pause, firstPause), lastPause)
	return false, s.wait(ctx, changed, min(s.timeLeft(), max(rest, s.pause)))
}

// wait returns after a signal or after the given time. It returns an error if the time of the check is over.
func (s *pendingCheck) wait(ctx context.Context, signal <-chan struct{}, most time.Duration) error {
	s.call.timer.Reset(max(0, most))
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

// enqueue puts the check into the queue of the first node that accepts it. Full reports whether a queue was full.
func (s *pendingCheck) enqueue() (full, ok bool) {
	one := attempt{call: s.call, request: s.call.request}
	hedgeDelay, now := s.asker.hedgeAfter(), s.asker.sinceBegun()
	for _, avoidLate := range []bool{hedgeDelay > 0, false} {
		for _, node := range s.asker.nodes {
			if s.tried&(1<<node.index) != 0 {
				continue
			}
			l := node.lane(now, avoidLate, hedgeDelay)
			switch {
			case l == nil:
			case s.stale != nil && s.asker.cfg.Stale == StaleTake && l.foreign.Load() != nil:
				// It would not be better than the answer of the own node.
			case l.enqueue(one, s.isAlone):
				s.tried |= 1 << node.index
				s.openLanes++
				s.asked = now
				return false, true
			default:
				full = true
			}
		}
		if !avoidLate {
			break
		}
	}
	return full, false
}

// handleOutcome handles the outcome of the check at one node. If it returns neither an answer nor an error, the check goes on.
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
	err := explain(o.lane.node.address, o.err)
	switch code := status.Code(o.err); {
	case errors.Is(o.err, errNotRead): // not the node's fault, so it may be asked again
		s.tried &^= 1 << o.lane.node.index
	case code == codes.FailedPrecondition: // the tokens lack a new scope or epoch
		s.lastError = err
		s.asker.renewKeys(s.keys)
	case code == codes.ResourceExhausted:
		s.lastError = err
		s.refusals++
	case retryable(o.err):
		s.lastError = err
	case o.alone && !s.isAlone:
		s.isAlone = true
		s.tried &^= 1 << o.lane.node.index
	default:
		return nil, err
	}
	return nil, nil
}

// decodeAnswer decodes an answer. It returns an error if the answer has one or is not valid. It keeps a stale answer for later
// if other nodes are to be asked first.
func (s *pendingCheck) decodeAnswer(o outcome) (*apiv1.CheckResponse, error) {
	answer := &apiv1.CheckResponse{}
	err := answer.UnmarshalVT(o.answer)
	switch {
	case err != nil:
		return nil, fmt.Errorf("answer of %s: %w", o.lane.node.address, err)
	case answer.ErrorCode == uint32(codes.ResourceExhausted):
		if answer.RetryAfterMs > 0 {
			most := maxRetry.Milliseconds() // limited first, so that the product cannot overflow
			o.lane.pauseForLoad(time.Duration(min(answer.RetryAfterMs, most)) * time.Millisecond)
		}
		return nil, status.Error(codes.ResourceExhausted, answer.Error)
	case answer.Error != "":
		return nil, explain(o.lane.node.address, status.Error(cmp.Or(codes.Code(answer.ErrorCode), codes.InvalidArgument), answer.Error))
	case answer.Advice == "" || answer.Stale && answer.Advice == risk.Allow.String():
		return nil, fmt.Errorf("answer of %s: the advice %q is not valid (stale: %t); use the same version for client and node", o.lane.node.address, answer.Advice, answer.Stale)
	}
	if s.asker.hasOtherInstitutions {
		if err := s.applyOwnExceptions(answer, o.lane); err != nil {
			return nil, fmt.Errorf("answer of %s: %w", o.lane.node.address, err)
		}
	}
	if !answer.Stale || s.asker.cfg.Stale == StaleTake && answer.AgeMs < neverCompared.Milliseconds() {
		if s.asker.cfg.Hedge.On {
			s.asker.recentLatencies.record(s.asker.sinceBegun() - s.began)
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

// handleTimer runs when the timer ends. It asks a second node if the check may be hedged, or returns an error if the time of
// the check is over.
func (s *pendingCheck) handleTimer() error {
	if s.timeLeft() <= 0 {
		return s.timeout()
	}
	if !s.isHedged && s.openLanes == 1 && s.asker.cfg.Hedge.On {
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

// timeLeft returns the rest of the time for the check.
func (s *pendingCheck) timeLeft() time.Duration {
	return s.asker.cfg.Timeout - (s.asker.sinceBegun() - s.began)
}

// nextWake returns the time until the check has to be hedged or ends.
func (s *pendingCheck) nextWake() time.Duration {
	left := s.timeLeft()
	after := s.asker.hedgeAfter()
	if after == 0 || s.isHedged {
		return left
	}
	return min(left, max(0, after-(s.asker.sinceBegun()-s.asked)))
}

func (s *pendingCheck) timeout() error {
	return status.Errorf(codes.DeadlineExceeded, "asker: no node has answered within %s; try again, or check the status of the nodes", s.asker.cfg.Timeout)
}

// giveUp ends a check without a fresh answer. It returns the stale answer if there is one and the configuration allows
// it. Otherwise it returns the error, with the reason why no node has answered.
func (s *pendingCheck) giveUp(err error) (*apiv1.CheckResponse, error) {
	gone := errors.Is(err, context.Canceled) || errors.Is(err, ErrAskerClosed)
	if s.stale != nil && s.asker.cfg.Stale != StaleRefuse && !gone {
		return s.stale, nil
	}
	if errors.Is(err, context.DeadlineExceeded) {
		err = status.Error(codes.DeadlineExceeded, "asker: no node has answered before the caller's deadline")
	}
	if s.lastError == nil && status.Code(err) == codes.DeadlineExceeded {
		s.lastError = s.asker.firstError()
	}
	if s.lastError != nil && !gone && !errors.Is(err, s.lastError) {
		return nil, &lateError{err: err, why: s.lastError}
	}
	return nil, err
}

// lateError has the code of the error that ended a check, and also the reason why no node had answered before.
type lateError struct{ err, why error }

func (e *lateError) Error() string {
	return status.Convert(e.err).Message() + "; " + e.why.Error()
}

func (e *lateError) GRPCStatus() *status.Status { return status.Convert(e.err) }

func (e *lateError) Unwrap() error { return e.why }
