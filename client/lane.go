package client

import (
	"bytes"
	"context"
	"errors"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
)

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
	now, until := l.asker.timeSinceStart(), l.shedUntil.Load()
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
	request := &rawBatch{bytes.Clone(singleCheck(check.request))} // gRPC may use the request after this call has ended
	o := outcome{lane: l, err: l.conn.Invoke(ctx, apiv1.Checks_Check_FullMethodName, request, answer, batchOption)}
	switch {
	case o.err == nil:
		o.answer = answer.checks[0]
	case status.Code(o.err) == codes.ResourceExhausted:
		l.pauseForLoad(retryAfter(o.err))
	}
	check.call.outcomes <- o
}
