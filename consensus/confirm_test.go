package consensus

import (
	"context"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// tappedConn calls a function before each write, and another after each read.
type tappedConn struct {
	net.Conn
	beforeWrite, afterRead func()
}

func (c *tappedConn) Write(p []byte) (int, error) {
	c.beforeWrite()
	return c.Conn.Write(p)
}

func (c *tappedConn) Read(p []byte) (int, error) {
	defer c.afterRead()
	return c.Conn.Read(p)
}

// tapCalls taps all connections that servers open from now on.
func (n *network) tapCalls(beforeWrite, afterRead func()) {
	n.editConfig = func(c *Config) {
		c.CommitTimeout = time.Second
		c.Dial = func(ctx context.Context, to string) (net.Conn, error) {
			conn, err := n.dial(ctx, to)
			if err != nil {
				return nil, err
			}
			return &tappedConn{conn, beforeWrite, afterRead}, nil
		}
	}
}

func TestReadsCostFewMessagesHoweverManyAsk(t *testing.T) {
	withFakeNetwork(t, func(t *testing.T, n *network) {
		var writes atomic.Int64
		n.tapCalls(func() { writes.Add(1) }, func() {})
		n.startVoters(3)
		for i := range 10 {
			n.add(string(rune('a' + i))).Voter = false
		}
		leader := n.leader()
		n.reconcile(leader, n.listServers()...)
		n.sleep(time.Second)
		writes.Store(0)
		n.sleep(4 * time.Second)
		idle := writes.Swap(0)
		var readers sync.WaitGroup
		for range 400 {
			readers.Go(func() {
				if _, err := leader.ReadIndex(n.timeoutContext(maxRoundInterval)); err != nil {
					t.Error(err)
				}
			})
			n.sleep(10 * time.Millisecond)
		}
		readers.Wait()
		if perSecond := (writes.Load() - idle) / 4; perSecond > 50 {
			t.Errorf("100 reads a second cost %d messages a second; want about 40", perSecond)
		}
	})
}

func TestIdleNonvoterKeepsItsLeaderWithFewHeartbeats(t *testing.T) {
	withFakeNetwork(t, func(t *testing.T, n *network) {
		var writes atomic.Int64
		n.tapCalls(func() { writes.Add(1) }, func() {})
		leader := n.startVoters(1)[0]
		nonvoter := n.add("a")
		nonvoter.Voter = false
		n.reconcile(leader, n.listServers()...)
		n.sleep(time.Second)
		_, leaderChanged := nonvoter.Leadership()
		writes.Store(0)
		select {
		case <-leaderChanged:
			t.Error("the nonvoter has lost its leader")
		case <-time.After(time.Minute):
		}
		if perSecond := writes.Load() / 60; perSecond > 5 {
			t.Errorf("got %d messages a second; want at most 5", perSecond)
		}
	})
}

// TCP resends data within a few hundred milliseconds, but a request to connect only after a second.
// So a heartbeat that has to connect during a gap outlasts the lease.
func TestReadDuringAGapCostsNoElection(t *testing.T) {
	withFakeNetwork(t, func(t *testing.T, n *network) {
		var isDown atomic.Bool
		delayIfDown := func(delay time.Duration) {
			if isDown.Load() {
				n.sleep(delay)
			}
		}
		n.editConfig = func(c *Config) {
			c.Heartbeat = 600 * time.Millisecond
			c.CommitTimeout = time.Hour // only heartbeats renew the lease
			c.Dial = func(ctx context.Context, to string) (net.Conn, error) {
				delayIfDown(time.Second)
				conn, err := n.dial(ctx, to)
				if err != nil {
					return nil, err
				}
				return &tappedConn{conn, func() { delayIfDown(400 * time.Millisecond) }, func() {}}, nil
			}
		}
		n.startVoters(3)
		leader := n.leader()
		n.sleep(time.Second)
		_, leaderChanged := leader.Leadership()

		isDown.Store(true)
		time.AfterFunc(300*time.Millisecond, func() { isDown.Store(false) })
		if _, err := leader.ReadIndex(n.timeoutContext(5 * time.Second)); err != nil {
			t.Error(err)
		}
		select {
		case <-leaderChanged:
			t.Error("the leader has stepped down")
		case <-time.After(2 * time.Second):
		}
	})
}

// A leader that was paused finds answers in its sockets. The voters may have moved on since.
func TestAnswersFromBeforeTheQuestionConfirmNothing(t *testing.T) {
	withFakeNetwork(t, func(t *testing.T, n *network) {
		var isPaused atomic.Bool
		resumed := make(chan struct{})
		n.tapCalls(func() {}, func() {
			if isPaused.Load() {
				<-resumed
			}
		})
		servers := n.startVoters(3)
		leader := n.leader()
		isPaused.Store(true)
		n.sleep(300 * time.Millisecond) // each voter answers a heartbeat
		for _, s := range withoutServer(servers, leader) {
			s.gate.Cut()
		}
		time.AfterFunc(maxRoundInterval, func() { close(resumed) })
		if index, err := leader.ReadIndex(n.timeoutContext(5 * time.Second)); !errors.Is(err, ErrNotLeader) {
			t.Errorf("got %d, %v; want ErrNotLeader", index, err)
		}
	})
}

func TestReadsNeedExactlyAMajority(t *testing.T) {
	for voters := 2; voters <= 5; voters++ {
		withFakeNetwork(t, func(t *testing.T, n *network) {
			servers := n.startVoters(voters)
			leader := n.leader()
			for i, s := range withoutServer(servers, leader) {
				s.gate.Cut()
				left := voters - i - 1
				_, err := leader.ReadIndex(n.timeoutContext(5 * time.Second))
				if (err == nil) != (left > voters/2) {
					t.Errorf("with %d of %d voters: %v", left, voters, err)
				}
			}
		})
	}
}

func TestNoReadMissesAWriteWhileLeadershipMoves(t *testing.T) {
	withFakeNetwork(t, func(t *testing.T, n *network) {
		var acknowledged atomic.Uint64
		var readers sync.WaitGroup
		defer readers.Wait()
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		for _, s := range n.startVoters(3) {
			readers.Go(func() {
				for ctx.Err() == nil {
					want := acknowledged.Load()
					if index, err := s.ReadIndex(ctx); err == nil && index < want {
						t.Errorf("%s returned %d after %d was acknowledged", s.ID, index, want)
					}
					n.sleep(3 * time.Millisecond)
				}
			})
		}
		for range 10 {
			if err := n.leader().TransferLeadership(n.timeoutContext(5 * time.Second)); err != nil {
				t.Fatal(err)
			}
			acknowledged.Store(n.publish(n.leader(), "x"))
			n.sleep(70 * time.Millisecond)
		}
	})
}
