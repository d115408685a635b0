package node

import (
	"context"
	"sync"
	"time"
)

const (
	// markPollInterval is how often the view is compared with pending marks.
	markPollInterval = 10 * time.Millisecond
	// maxOpenRequests limits the requests that wait for the leader's response at one time.
	maxOpenRequests = 8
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
		if p.sentLag >= minLagToPause && p.lag(p.now()) < minLagToPause/2 {
			p.startRequest(ctx, &requests, responses) // the leader can end its pause now
		}
	}
}

func (p *leaderPoller) startRequest(ctx context.Context, requests *sync.WaitGroup, responses chan<- markResponse) {
	if p.running == maxOpenRequests {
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
