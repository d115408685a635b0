package node

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"
)

// Payment checks read an in-memory view of the state. To learn how old that view is, a node
// periodically asks the leader for the commit index. Once the view reaches that index, it contains
// everything that was committed before the node asked. The age of the view is therefore measured
// from the time at which the node asked.

// commitMark records that, at the given time, nothing beyond index was committed.
type commitMark struct {
	at    time.Time
	index uint64
}

// pendingMarks holds the marks that the view has not reached yet, oldest first. During a large
// import, a node may never reach the newest mark. It still reaches the older marks, so its data
// does not become stale.
type pendingMarks []commitMark

// maxPendingMarks bounds the queue on a node that has stopped applying entries.
const maxPendingMarks = 1024

func (marks *pendingMarks) add(m commitMark) {
	if len(*marks) == maxPendingMarks {
		*marks = (*marks)[:maxPendingMarks-1]
	}
	*marks = append(*marks, m)
}

// lag returns the age of the oldest mark, or zero if there is none.
func (marks pendingMarks) lag(now time.Time) time.Duration {
	if len(marks) == 0 {
		return 0
	}
	return max(0, now.Sub(marks[0].at))
}

// removeUpTo removes the marks up to index, and returns the time of the last mark removed. It returns
// false if it removed none.
func (marks *pendingMarks) removeUpTo(index uint64) (at time.Time, ok bool) {
	for len(*marks) > 0 && (*marks)[0].index <= index {
		at, ok, *marks = (*marks)[0].at, true, (*marks)[1:]
	}
	return at, ok
}

// trackFreshness keeps the view's age up to date until ctx is done.
func (n *Node) trackFreshness(ctx context.Context) error {
	n.replication.followLeader(ctx, &n.isCatchingUp, func(at time.Time, hasCaughtUp bool) {
		if hasCaughtUp {
			n.replication.rejectedStamp.Store(0)
		}
		if err := n.keys.Err(); err != nil {
			if hasCaughtUp {
				n.stop(err) // a required token key is missing
			}
			return
		}
		if n.Head().Size >= uint64(len(n.recovery.founding.commands)) { // until then, the starter rules may be missing
			n.lastGood.Confirm(at)
			n.checker.MarkViewComplete(at)
			if n.checker.Age() <= n.cfg.Stale.MaxAge {
				n.hasBeenCurrent.Store(true)
			}
		}
		if !hasCaughtUp {
			return
		}
		if err := n.recovery.initialSyncState.finish(); err != nil {
			n.log.Warn("cannot record that this node has caught up", "error", err)
		}
	})
	return nil
}

// freshnessCallback is called when the view contains everything committed before the given time.
// hasCaughtUp is true if no marks are pending.
type freshnessCallback func(at time.Time, hasCaughtUp bool)

// followLeader polls the leader for marks until ctx is done. It calls onFresh whenever the view reaches a mark.
func (r *replication) followLeader(ctx context.Context, isCatchingUp *atomic.Bool, onFresh freshnessCallback) {
	poller := &leaderPoller{requestInterval: r.cfg.Stale.AskEvery, now: r.now, fetch: r.fetchCommitMark,
		viewIndex: r.viewIndex, raftIndex: r.raft.Applied, onFresh: onFresh, isCatchingUp: isCatchingUp}
	poller.run(ctx)
}

// viewIndex returns the last log index in the view. The view can lag behind the store: after a
// snapshot, checks use the old view until the new lookup filter is built.
func (r *replication) viewIndex() uint64 { return r.checker.Load().Version }

// fetchCommitMark asks the leader for the commit index. isValid is false if the request fails or
// the response cannot be trusted. For example, a leader whose commit index is below our applied
// index must have a different history.
func (r *replication) fetchCommitMark(ctx context.Context, lag time.Duration) (mark commitMark, isValid bool) {
	requestedAt, applied := r.now(), r.store.Position().Index
	index, leaderTime, err := r.readIndex(ctx, lag)
	isValid = err == nil && index >= applied && loadError(&r.recovery.aheadOfNetworkAlarm) == nil && !errors.Is(loadError(&r.recovery.otherLeader), errTwoNetworks) &&
		(leaderTime.at.IsZero() || r.clocks.compareWithLeader(leaderTime, requestedAt, r.now()))
	return commitMark{requestedAt, index}, isValid && r.checkpoints.diverged.Load() == nil
}

const (
	// markPollInterval is how often the view is compared with pending marks.
	markPollInterval = 10 * time.Millisecond
	// maxOpenRequests limits the requests that wait for the leader's response at one time.
	maxOpenRequests = 8
	// minLagToYield is the lag from which checks leave CPU time for applying entries. Pausing imports comes first.
	minLagToYield = 2 * time.Second
)

// leaderPoller asks the leader for its commit index at a fixed rate. Each response is a mark. The
// poller reports when the view (the state that checks read) reaches a mark.
//
// Requests may overlap, because a response can take more than a second while Badger compacts tables
// on a small machine. With one request at a time, the view's measured age would be twice that delay.
// The leader would also learn too late that it should pause an import to let this node catch up.
type leaderPoller struct {
	requestInterval time.Duration
	now             func() time.Time
	fetch           func(ctx context.Context, lag time.Duration) (mark commitMark, isValid bool)
	viewIndex       func() uint64 // the last log entry in the view
	raftIndex       func() uint64 // also counts raft's internal entries, which never enter the view
	onFresh         freshnessCallback
	isCatchingUp    *atomic.Bool // set while the view lacks a mark for longer than minLagToYield

	pending pendingMarks
	sent    uint64 // number of requests so far
	running int    // requests whose goroutine has not delivered a response
	// unansweredSendTimes has the send times of the latest requests, oldest first. A response removes
	// its own request and all earlier ones, because their marks would add nothing.
	unansweredSendTimes []time.Time
	// roundTrip is the shortest time that the leader has taken to respond, or zero if unknown.
	roundTrip time.Duration
	sentLag   time.Duration // the lag reported in the latest request
}

// markResponse is the result of one request. The first request has the number 1.
type markResponse struct {
	number  uint64
	mark    commitMark
	isValid bool
}

// run polls until ctx is done.
func (p *leaderPoller) run(ctx context.Context) {
	var requests sync.WaitGroup
	defer requests.Wait()
	responses := make(chan markResponse, maxOpenRequests)
	ticker := time.NewTicker(p.requestInterval)
	defer ticker.Stop()
	p.startRequest(ctx, &requests, responses)
	for polls := 0; ; polls++ {
		var poll <-chan time.Time
		if len(p.pending) > 0 {
			poll = time.After(markPollInterval)
		}
		select {
		case <-ticker.C:
			p.startRequest(ctx, &requests, responses)
		case response := <-responses:
			p.addResponse(response)
			polls = 0
		case <-poll:
		case <-ctx.Done():
			return
		}
		p.reportReached(polls%10 == 0) // raftIndex is expensive: it reads a log entry
		p.isCatchingUp.Store(p.pending.lag(p.now()) > minLagToYield)
		if p.sentLag >= minLagToPause && p.lag(p.now()) < minLagToPause/2 {
			p.startRequest(ctx, &requests, responses) // the leader can end its pause now
		}
	}
}

func (p *leaderPoller) startRequest(ctx context.Context, requests *sync.WaitGroup, responses chan<- markResponse) {
	if p.running == maxOpenRequests || ctx.Err() != nil {
		return
	}
	now := p.now()
	lag := p.lag(now)
	p.sentLag = lag
	p.sent++
	p.running++
	p.unansweredSendTimes = append(p.unansweredSendTimes, now)
	number := p.sent
	requests.Go(func() {
		mark, isValid := p.fetch(ctx, lag)
		responses <- markResponse{number, mark, isValid}
	})
}

// lag returns how long the node has been waiting for a response, or for its view to reach a mark.
// It excludes the round-trip time, because pausing an import does not help a node that is merely
// far away.
func (p *leaderPoller) lag(now time.Time) time.Duration {
	wait := p.pending.lag(now)
	if len(p.unansweredSendTimes) > 0 {
		wait = max(wait, now.Sub(p.unansweredSendTimes[0]))
	}
	return max(0, wait-p.roundTrip)
}

// addResponse records a response, unless the response to a later request has overtaken it.
func (p *leaderPoller) addResponse(response markResponse) {
	p.running--
	laterRequests := int(p.sent - response.number)
	if laterRequests >= len(p.unansweredSendTimes) {
		return
	}
	p.unansweredSendTimes = p.unansweredSendTimes[len(p.unansweredSendTimes)-laterRequests:]
	if !response.isValid {
		p.pending, p.roundTrip = nil, 0 // the next leader may be elsewhere
		return
	}
	if took := p.now().Sub(response.mark.at); took > 0 && (p.roundTrip == 0 || took < p.roundTrip) {
		p.roundTrip = took
	}
	p.pending.add(response.mark)
}

// reportReached calls onFresh if the view has reached a pending mark.
func (p *leaderPoller) reportReached(useRaftIndex bool) {
	if len(p.pending) == 0 {
		return
	}
	index := p.viewIndex()
	if useRaftIndex && index < p.pending[len(p.pending)-1].index {
		index = max(index, p.raftIndex())
	}
	if at, ok := p.pending.removeUpTo(index); ok {
		p.onFresh(at, len(p.pending) == 0)
	}
}
