package ask

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"sync/atomic"
	"time"

	"github.com/risknet/risknet/internal/problem"
)

const (
	// hedgeCost makes a check at a second node cost as much as twenty answers earn.
	hedgeCost = 20
	maxDebt   = 32 * hedgeCost
	// longSilence is more than a busy node needs.
	longSilence = 2 * nodeTimeout
)

// hedgeBudget limits the checks that go to two nodes. The zero value is full.
type hedgeBudget struct{ debt atomic.Int64 }

func (b *hedgeBudget) earn(amount int64) {
	if b.debt.Load() >= amount {
		b.debt.Add(-amount)
	}
}

func (b *hedgeBudget) spend() bool {
	if b.debt.Add(hedgeCost) <= maxDebt {
		return true
	}
	b.debt.Add(-hedgeCost)
	return false
}

// race is one check at one or more nodes, as docs/integrate/libraries.md describes it.
type race struct {
	client         *Client
	request        []byte
	header         http.Header
	slow           time.Duration // how long it waits for one node alone
	began          time.Time
	best           *checkResponse
	hasReconnected bool

	// The rest is for one round, which ends when no node is left to wait for.
	untried  []*node
	asked    []*node // and not yet answered
	failed   []*node // to be asked again after the pause
	pause    <-chan time.Time
	replies  chan reply
	alarm    *time.Timer
	failures []error
}

type reply struct {
	node   *node
	answer *checkResponse
	err    error
}

// round returns nil if r.best has an answer.
func (r *race) round(ctx context.Context) error {
	if deadline, _ := ctx.Deadline(); r.slow == 0 {
		r.began = time.Now()
		r.slow = max(time.Millisecond, time.Until(deadline)/4)
	}
	r.untried, r.asked, r.failures = slices.Clone(r.client.nodesInOrder()), nil, nil
	r.failed, r.pause = nil, nil
	r.replies, r.alarm = make(chan reply, 2*len(r.untried)), time.NewTimer(r.slow)
	defer r.alarm.Stop()
	for r.askNext(ctx); len(r.asked) > 0; {
		select {
		case got := <-r.replies:
			if isOver, err := r.take(ctx, got); isOver {
				return err
			}
		case <-r.alarm.C:
			r.alarm.Reset(r.slow / 4)
			r.reconnectIfSilent()
			if r.mayHedge() {
				r.askNext(ctx)
			}
		case <-r.pause:
			r.untried, r.failed = append(r.failed, r.untried...), nil
			r.askNext(ctx)
		case <-ctx.Done():
			r.abandon(ctx)
		}
	}
	if r.best != nil {
		return nil
	}
	return &noAnswerError{r.failures}
}

func (r *race) askNext(ctx context.Context) {
	n, replies := r.untried[0], r.replies
	r.untried, r.asked = r.untried[1:], append(r.asked, n)
	r.alarm.Reset(r.slow)
	r.client.startGoroutine(func() {
		answer, err := n.check(ctx, r.header, r.request)
		replies <- reply{n, answer, err}
	})
}

// silence returns for how long of this race a node has answered no check at all.
func (r *race) silence(n *node) time.Duration {
	return min(time.Since(r.began), time.Since(time.Unix(0, n.answeredAt.Load())))
}

// reconnectIfSilent lets the nodes be asked once more, in case a firewall has dropped the connections.
func (r *race) reconnectIfSilent() {
	if len(r.untried) > 0 || r.best != nil || r.hasReconnected || r.silence(r.asked[0]) < longSilence {
		return
	}
	r.hasReconnected = true
	r.untried = slices.Clone(r.asked)
	for _, n := range r.asked {
		n.transport.CloseIdleConnections()
	}
}

// mayHedge spends no budget on leaving a node that others have found slow, which is a failover.
func (r *race) mayHedge() bool {
	if len(r.untried) == 0 {
		return false
	}
	next, newest := r.untried[0].state.Load(), r.asked[len(r.asked)-1].state.Load()
	return next < newest || (next != unreachable || newest == unreachable) && r.client.hedges.spend()
}

func (r *race) take(ctx context.Context, got reply) (isOver bool, err error) {
	position := slices.Index(r.asked, got.node)
	nodeErr, isOfNode := errors.AsType[*nodeError](got.err)
	switch {
	case isOfNode:
		r.failures = append(r.failures, nodeErr)
		r.client.recordFailure(got.node, nodeErr.state)
		r.scheduleRetry(got.node, nodeErr)
	case got.err != nil:
		return true, got.err // the other nodes would refuse it too
	case got.answer.Stale:
		if r.best == nil || got.answer.AgeMillis < r.best.AgeMillis {
			r.best = got.answer
		}
		r.client.recordFailure(got.node, unready)
		r.untried = slices.DeleteFunc(r.untried, func(n *node) bool { return n.state.Load() >= unready })
	default:
		r.best = got.answer
		for _, overtaken := range r.asked[:position] {
			if r.markSlow(overtaken) {
				r.client.hedges.earn(hedgeCost) // finding a slow node is free
			}
		}
		r.client.hedges.earn(1)
		return true, nil
	}
	r.asked = slices.Delete(r.asked, position, position+1)
	if len(r.untried) > 0 {
		r.askNext(ctx)
	}
	return false, nil
}

// scheduleRetry lets a busy node be asked again while the check waits for another node, which may never answer.
func (r *race) scheduleRetry(n *node, err *nodeError) {
	if err.state == ready && err.retryAfter != noRetry && !slices.Contains(r.failed, n) {
		r.failed, r.pause = append(r.failed, n), time.After(max(err.retryAfter, r.slow/2))
	}
}

// abandon gives up the nodes that have not answered.
func (r *race) abandon(ctx context.Context) {
	for i, n := range r.asked {
		if slices.Index(r.asked, n) < i {
			continue
		}
		r.failures = append(r.failures, n.transportError(context.DeadlineExceeded))
		switch {
		case errors.Is(ctx.Err(), context.Canceled): // that is not the node's fault
		case r.silence(n) > longSilence:
			r.client.recordFailure(n, unreachable)
		case time.Since(r.began) < minConclusiveTimeout:
			r.client.watchNode(n)
		case r.markSlow(n) && r.silence(n) >= minConclusiveTimeout:
			n.transport.CloseIdleConnections() // they may be dead
		}
	}
	r.asked = nil
}

// markSlow reports whether the node was ready until now.
func (r *race) markSlow(n *node) bool {
	n.slowAfter.Store(int64(r.slow))
	wasReady := n.state.CompareAndSwap(ready, slow)
	r.client.watchNode(n)
	return wasReady
}

// check closes the connection if ctx ends before the answer arrives, so that a paused node does not count the check
// when it resumes. But it first gives the node minConclusiveTimeout, because a new connection costs more than a check.
func (n *node) check(ctx context.Context, header http.Header, request []byte) (*checkResponse, error) {
	select {
	case n.openRequests <- struct{}{}:
		defer func() { <-n.openRequests }()
	case <-ctx.Done():
		return nil, &nodeError{state: ready, error: problem.Errorf("too many concurrent requests to %s", n.address)}
	}
	callCtx, hangUp := context.WithTimeout(n.client.ctx, requestTimeout)
	defer hangUp()
	sentAt := time.Now()
	defer context.AfterFunc(ctx, func() { time.AfterFunc(minConclusiveTimeout-time.Since(sentAt), hangUp) })()
	data, err := n.call(callCtx, http.MethodPost, "/risknet.v1.Checks/Check", header, request)
	if errors.Is(callCtx.Err(), context.DeadlineExceeded) && err != nil { // nobody waits for this any more
		n.client.recordFailure(n, unreachable)
	}
	if protoErr, ok := err.(*protocolError); ok && protoErr.Code == "internal" {
		err = &nodeError{error: protoErr, state: unready, retryAfter: noRetry}
	}
	if err != nil {
		return nil, err
	}
	n.answeredAt.Store(time.Now().UnixNano())
	answer := &checkResponse{}
	if err := answer.decode(data); err != nil {
		return nil, n.unreadableError(err)
	}
	return answer, nil
}
