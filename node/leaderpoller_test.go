package node

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/risknet/risknet/node/base/env"
)

// A node answers checks from a view of its data. It polls the leader for the commit index. The view
// is fresh as of the latest poll whose index it has reached, and its age is the time since then.

// polledLeader simulates the leader for a node that is at log index 7.
type polledLeader struct {
	// respond returns the delay, the commit index and the validity of a response.
	respond func(request int64) (delay time.Duration, index uint64, isValid bool)

	requests, lastLag atomic.Int64
	refreshTimes      []time.Time
	maxAge            time.Duration // the highest age of the view just before it was refreshed
}

// pollFor runs a poller against the leader, in simulated time.
func (l *polledLeader) pollFor(t *testing.T, duration time.Duration) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), duration)
		defer cancel()
		position := func() uint64 { return 7 }
		poller := &leaderPoller{requestInterval: 250 * time.Millisecond, now: time.Now, fetch: l.fetch, viewIndex: position, raftIndex: position, onFresh: l.recordFresh, isCatchingUp: new(atomic.Bool)}
		poller.run(ctx)
	})
}

func (l *polledLeader) fetch(ctx context.Context, lag time.Duration) (commitMark, bool) {
	requestedAt := time.Now()
	l.lastLag.Store(int64(lag))
	delay, index, isValid := l.respond(l.requests.Add(1))
	return commitMark{requestedAt, index}, env.Pause(ctx, delay) && isValid
}

func (l *polledLeader) recordFresh(at time.Time, _ bool) {
	if len(l.refreshTimes) > 0 {
		l.maxAge = max(l.maxAge, time.Since(l.refreshTimes[len(l.refreshTimes)-1]))
	}
	l.refreshTimes = append(l.refreshTimes, at)
}

func TestViewAgeIsAtMostResponseDelayPlusPollInterval(t *testing.T) {
	leader := &polledLeader{respond: func(int64) (time.Duration, uint64, bool) { return 1200 * time.Millisecond, 7, true }}
	leader.pollFor(t, 10*time.Second)
	if want := 1450 * time.Millisecond; leader.maxAge != want {
		t.Errorf("got an age of up to %v, want %v", leader.maxAge, want)
	}
}

// Each poll reports the node's lag. The leader pauses imports if a lag reaches minLagToPause.
func TestOnlyUnusuallySlowResponsesPauseAnImport(t *testing.T) {
	for name, c := range map[string]struct {
		firstDelay time.Duration
		wantPause  bool
	}{"a distant node": {600 * time.Millisecond, false}, "a node that has become slow": {time.Millisecond, true}} {
		leader := &polledLeader{respond: func(request int64) (time.Duration, uint64, bool) {
			if request == 1 {
				return c.firstDelay, 7, true
			}
			return 600 * time.Millisecond, 7, true
		}}
		leader.pollFor(t, 5100*time.Millisecond)
		if lag := time.Duration(leader.lastLag.Load()); lag >= minLagToPause != c.wantPause {
			t.Errorf("%s reports a lag of %v; want a pause: %t", name, lag, c.wantPause)
		}
	}
}

func TestLateResponseDoesNotMakeTheViewOlder(t *testing.T) {
	leader := &polledLeader{respond: func(request int64) (time.Duration, uint64, bool) {
		return time.Duration(request%2)*900*time.Millisecond + time.Millisecond, 7, true
	}}
	leader.pollFor(t, 10*time.Second)
	for i := 1; i < len(leader.refreshTimes); i++ {
		if !leader.refreshTimes[i].After(leader.refreshTimes[i-1]) {
			t.Fatalf("the view went back from %v to %v", leader.refreshTimes[i-1], leader.refreshTimes[i])
		}
	}
	if len(leader.refreshTimes) < 20 {
		t.Errorf("the view was refreshed %d times, want at least 20", len(leader.refreshTimes))
	}
}

func TestViewIsNotRefreshedIfResponseIsInvalidOrLeaderIsAhead(t *testing.T) {
	for name, respond := range map[string]func(int64) (time.Duration, uint64, bool){
		"invalid response":    func(int64) (time.Duration, uint64, bool) { return time.Millisecond, 7, false },
		"the leader is ahead": func(int64) (time.Duration, uint64, bool) { return time.Millisecond, 8, true },
	} {
		leader := &polledLeader{respond: respond}
		if leader.pollFor(t, 10*time.Second); len(leader.refreshTimes) != 0 || leader.requests.Load() < 40 {
			t.Errorf("%s: the view was refreshed %d times after %d requests", name, len(leader.refreshTimes), leader.requests.Load())
		}
	}
}

func TestSilentLeaderGetsALimitedNumberOfRequests(t *testing.T) {
	leader := &polledLeader{respond: func(int64) (time.Duration, uint64, bool) { return time.Hour, 7, true }}
	if leader.pollFor(t, time.Minute); leader.requests.Load() != maxOpenRequests {
		t.Errorf("got %d requests, want %d", leader.requests.Load(), maxOpenRequests)
	}
}

func TestLeaderHearsAtOnceThatTheNodeHasCaughtUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 330*time.Millisecond) // before the third regular request
		defer cancel()
		start := time.Now()
		position := func() uint64 { return uint64(time.Since(start) / (300 * time.Millisecond)) }
		leader := &polledLeader{respond: func(int64) (time.Duration, uint64, bool) { return time.Millisecond, 1, true }}
		poller := &leaderPoller{requestInterval: 250 * time.Millisecond, now: time.Now, fetch: leader.fetch, viewIndex: position, raftIndex: position, onFresh: leader.recordFresh, isCatchingUp: new(atomic.Bool)}
		poller.run(ctx)
		if requests, lag := leader.requests.Load(), leader.lastLag.Load(); requests != 3 || lag != 0 {
			t.Errorf("got %d requests, the last with a lag of %v; want 3, and no lag", requests, time.Duration(lag))
		}
	})
}
