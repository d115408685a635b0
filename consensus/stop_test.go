package consensus

import (
	"errors"
	"flag"
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/risknet/risknet/internal/testkit/tier"
)

var stops = flag.Int("stops", tier.Count(3, 100), "number of stops in TestStopDuringReplaySkipsNoEntry")

// delayBatches lets the server apply one batch per interval.
func delayBatches(n *network, s *testServer, interval time.Duration) {
	turn := make(chan struct{})
	s.machine.withLock(func(m *testMachine) { m.hold = turn })
	go func() {
		for {
			select {
			case <-n.t.Context().Done():
				return
			case <-time.After(interval):
			}
			select {
			case turn <- struct{}{}:
			default:
			}
		}
	}()
}

func TestStopDuringReplaySkipsNoEntry(t *testing.T) {
	holes := 0
	for range *stops {
		withFakeNetwork(t, func(t *testing.T, n *network) {
			n.editConfig = likeANode
			n.startVoters(3)
			leader := n.leader()
			follower := withoutServer(n.servers, leader)[0]
			publishMany(n, leader, 200)
			n.waitUntilAllEqual(n.servers...)
			follower.stop()
			follower.machine = follower.machine.crash()
			delayBatches(n, follower, 3*time.Millisecond)
			follower.start()
			follower.store.setFault(func(step string, _ uint64) error {
				if step == "read" {
					n.sleep(100 * time.Microsecond)
				}
				return nil
			})
			for len(follower.machine.texts()) == 0 {
				n.sleep(time.Millisecond)
			}
			follower.stop()
			if len(follower.machine.texts()) == len(leader.machine.texts()) {
				t.Fatal("the replay ended before the stop")
			}
			follower.store.clearFault()
			follower.start()
			n.publish(leader, "last")
			n.waitUntil("the follower has caught up", func() bool { return slices.Contains(follower.machine.texts(), "last") })
			if !slices.Equal(follower.machine.entries(), leader.machine.entries()) {
				holes++
			}
		})
	}
	if holes > 0 {
		t.Errorf("%d of %d clean stops left a hole in the state", holes, *stops)
	}
}

// The test makes the calls that raft may make after it has dropped a batch.
func TestStopKeepsTheStateFromAdvancing(t *testing.T) {
	withFakeNetwork(t, func(t *testing.T, n *network) {
		s := n.startVoters(1)[0]
		n.publish(n.leader(), "first")
		fsm := s.fsm
		s.stop()
		before := s.machine.Position()
		requireUnchanged := func(cause string) {
			t.Helper()
			if at := s.machine.Position(); at.Index != before.Index {
				t.Errorf("%s moved the state from entry %d to %d", cause, before.Index, at.Index)
			}
		}
		fsm.Apply(&raft.Log{Index: before.Index + 10, Term: before.Term, Type: raft.LogCommand, Data: payload(1, "late")})
		requireUnchanged("a command")
		fsm.Apply(&raft.Log{Index: before.Index + 20, Term: before.Term, Type: raft.LogConfiguration, Data: before.Configuration})
		requireUnchanged("a configuration")
		if err := fsm.syncUpTo(before.Index+30, before.Term); err == nil || fsm.synced.Load() > before.Index {
			t.Error("a snapshot allows raft to compact entries that were never applied")
		}
		requireUnchanged("a snapshot")
		if err := fsm.firstErr.Load(); err != nil {
			t.Errorf("a clean stop is reported as a failure: %v", *err)
		}
	})
}

func TestProposalRejectedAtStopHasAnUnknownOutcome(t *testing.T) {
	withFakeNetwork(t, func(t *testing.T, n *network) {
		s := n.startVoters(1)[0]
		n.publish(n.leader(), "first")
		s.fsm.stopApplying()
		_, err := s.propose(n.timeoutContext(time.Minute), "committed")
		if !errors.Is(err, ErrUnknownOutcome) || errors.Is(err, ErrStopped) {
			t.Errorf("got %v, want only ErrUnknownOutcome", err)
		}
		s.stop()
		s.start()
		n.publish(n.leader(), "last")
		if got := s.machine.texts(); !slices.Equal(got, []string{"first", "committed", "last"}) {
			t.Errorf("after a restart, the state has %q", got)
		}
	})
}

func TestStopLeavesNoGoroutineWaitingForRaft(t *testing.T) {
	const proposals = 40
	withFakeNetwork(t, func(t *testing.T, n *network) {
		n.editConfig = likeANode
		s := n.startVoters(1)[0]
		n.publish(n.leader(), "first")
		delayBatches(n, s, time.Second)
		results := make(chan error, proposals)
		for range proposals {
			ctx := n.timeoutContext(time.Minute)
			go func() {
				_, err := s.propose(ctx, "queued")
				results <- err
			}()
			n.sleep(10 * time.Millisecond)
		}
		slots := s.proposalSlots
		s.stop()
		for range proposals {
			if err := <-results; err != nil && !errors.Is(err, ErrUnknownOutcome) {
				t.Errorf("a committed proposal got %v, want ErrUnknownOutcome", err)
			}
		}
		n.waitUntil("no proposal waits for raft", func() bool { return len(slots) == 0 })
		s.machine.withLock(func(m *testMachine) { m.hold = nil })
		s.start()
		n.publish(n.leader(), "last")
		if got := len(s.machine.texts()); got != proposals+2 {
			t.Errorf("after a restart, the state has %d of %d commands", got, proposals+2)
		}
	})
}

// If this fails after an upgrade of raft, awaitFuture needs another way to end its wait.
func TestStopCanInterruptEveryKindOfFuture(t *testing.T) {
	withFakeNetwork(t, func(t *testing.T, n *network) {
		s := n.startVoters(1)[0]
		n.publish(n.leader(), "first")
		check := func(kind string, future raft.Future) {
			if _, ok := shutdownField(future); !ok {
				t.Errorf("%s: %T has no field for the shutdown channel", kind, future)
			}
			_ = s.awaitFuture(future) // raft may refuse the request
		}
		check("barrier or proposal", s.raft.Barrier(0))
		check("configuration change", s.raft.RemoveServer("unknown", 1, 0))
		check("bootstrap", s.raft.BootstrapCluster(raft.Configuration{}))
		check("snapshot", s.raft.Snapshot())
		check("transfer", s.raft.LeadershipTransfer())
	})
}
