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

// lane is a stream to one node. It is opened again if it breaks, after a pause that grows with each failure.
// The node then has to answer an empty message. After that, the lane sends one check at a time until the first
// one is answered.
type lane struct {
	asker *Asker
	node  *askedNode
	conn  *grpc.ClientConn
	queue chan attempt
	// foreign is the name of the node's institution. It is nil if that is the own institution.
	foreign atomic.Pointer[string]

	state        atomic.Int32
	lastError    atomic.Pointer[error] // why the last stream has ended
	failures     atomic.Int32          // in a row
	oldestSentAt atomic.Int64          // when the oldest unanswered message was sent, as the time since asker.began; 0 if there is none
	pausedUntil  atomic.Int64          // end of the pause after a failure, as the time since asker.began
	shedUntil    atomic.Int64          // end of the pause for which the node has asked because of its load, as the time since asker.began
}

const (
	laneDown int32 = iota
	laneProbed
	laneUp
)

// attempt is a check that was passed to a lane. The lane returns exactly one outcome for it.
type attempt struct {
	call    *call
	request []byte
}

var (
	// errNotRead is the error of messages that were sent after one that the node has refused. They can be sent
	// again.
	errNotRead = errors.New("asker: the node has not read the message")
	errSilent  = status.Error(codes.Unavailable, "no answer came in time")
)

func newLane(a *Asker, node *askedNode) *lane {
	return &lane{asker: a, node: node, queue: make(chan attempt, a.cfg.Queue)}
}

// lane returns the lane with the shortest queue. It returns nil if no lane can be used.
func (n *askedNode) lane(now time.Duration, avoidLate bool, hedgeDelay time.Duration) *lane {
	var best *lane
	for _, l := range n.lanes {
		switch state := l.state.Load(); {
		case time.Duration(l.shedUntil.Load()) > now:
		case state == laneDown, state == laneProbed && len(l.queue) > 0, avoidLate && l.isLate(now, hedgeDelay):
		case best == nil || len(l.queue) < len(best.queue):
			best = l
		}
	}
	return best
}

// pauseForLoad stops sending checks on the lane for the time that its node has asked for. The stream stays
// open, and the node still answers the checks that it has.
func (l *lane) pauseForLoad(rest time.Duration) {
	now, until := l.asker.sinceBegun(), l.shedUntil.Load()
	if time.Duration(until) <= now { // otherwise another check of the same message has set the pause
		l.shedUntil.CompareAndSwap(until, int64(now+jitter(rest)))
	}
}

// isLate reports whether the node has not answered the oldest message for longer than hedgeDelay.
func (l *lane) isLate(now, hedgeDelay time.Duration) bool {
	since := l.oldestSentAt.Load()
	return since != 0 && now-time.Duration(since) > hedgeDelay
}

// enqueue passes an attempt to the lane, which then answers it. It returns false if the queue is full.
func (l *lane) enqueue(one attempt, alone bool) bool {
	if alone {
		return l.asker.spawn(func() { l.callAlone(one) })
	}
	select {
	case l.queue <- one:
		return true
	default:
		return false
	}
}

// run keeps the stream open until the asker is closed.
func (l *lane) run() {
	for l.asker.ctx.Err() == nil {
		rest, err := l.session()
		if rest > 0 {
			timer := time.NewTimer(rest)
			l.refuseQueued(timer.C, err)
			timer.Stop()
		}
	}
}

// startPause records the error of a broken stream. It returns the time until the next one is opened, and
// records the end of that time.
func (l *lane) startPause(opened bool, err error) time.Duration {
	l.lastError.Store(&err)
	rest := l.pauseAfter(opened, err)
	l.pausedUntil.Store(int64(l.asker.sinceBegun() + rest))
	return rest
}

// pauseAfter returns the pause after a broken stream. There is none if the stream had been open and the error
// is about a request, and not about the node.
func (l *lane) pauseAfter(opened bool, err error) time.Duration {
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

// isRequestError reports whether an error is about the request, so that the node may answer the next one.
func isRequestError(code codes.Code) bool {
	return code == codes.InvalidArgument || code == codes.PermissionDenied || code == codes.FailedPrecondition
}

// jitter changes a pause at random, so that the clients of one node do not all return at the same time.
func jitter(wait time.Duration) time.Duration { return wait/2 + rand.N(wait) }

const (
	// defaultRetry is the pause for a node that sheds load without naming a time.
	defaultRetry = 100 * time.Millisecond
	maxRetry     = 30 * time.Second
)

// retryAfter returns the pause for which a node that sheds load has asked.
func retryAfter(err error) time.Duration {
	for _, detail := range status.Convert(err).Details() {
		if info, ok := detail.(*errdetails.RetryInfo); ok && info.GetRetryDelay().AsDuration() > 0 {
			return min(info.GetRetryDelay().AsDuration(), maxRetry)
		}
	}
	return defaultRetry
}

// refuseQueued returns an error for each attempt in the queue, until the lane may send again.
func (l *lane) refuseQueued(until <-chan time.Time, err error) {
	for {
		select {
		case one := <-l.queue:
			one.call.outcomes <- outcome{lane: l, err: err}
		case <-until:
			return
		case <-l.asker.ctx.Done():
			return
		}
	}
}

// comeUp marks the lane as usable, and wakes the checks that wait for a lane.
func (l *lane) comeUp() {
	l.pausedUntil.Store(0)
	if l.failures.Load() > 0 {
		l.state.Store(laneProbed)
	} else {
		l.state.Store(laneUp)
	}
	l.asker.notifyChange()
}

// recordAnswer records that the node has answered a message.
func (l *lane) recordAnswer() {
	if l.state.Load() == laneProbed {
		l.failures.Store(0)
		l.state.Store(laneUp)
		l.asker.notifyChange()
	}
}

// callAlone sends a check in a call of its own, because it may have caused the error of a message with several
// checks.
func (l *lane) callAlone(one attempt) {
	ctx, cancel := context.WithTimeout(l.asker.ctx, l.asker.cfg.AnswerWithin)
	defer cancel()
	answer := &rawAnswers{single: true}
	request := &rawBatch{bytes.Clone(singleCheck(one.request))} // gRPC may use the request after this call has ended
	o := outcome{lane: l, err: l.conn.Invoke(ctx, apiv1.Checks_Check_FullMethodName, request, answer, batchOption)}
	switch {
	case o.err == nil:
		o.answer = answer.checks[0]
	case status.Code(o.err) == codes.ResourceExhausted:
		l.pauseForLoad(retryAfter(o.err))
	}
	one.call.outcomes <- o
}
