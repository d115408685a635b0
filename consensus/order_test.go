package consensus

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

func TestEveryServerAppliesTheSameOrder(t *testing.T) {
	for _, count := range []int{1, 3, 5} {
		t.Run(fmt.Sprint(count), func(t *testing.T) {
			withFakeNetwork(t, func(t *testing.T, n *network) {
				servers := n.startVoters(count)
				leader := n.leader()
				var all sync.WaitGroup
				for i := range 100 {
					all.Go(func() { n.publish(leader, fmt.Sprint("entry ", i)) })
				}
				all.Wait()
				n.waitUntilAllEqual(servers...)
				texts := leader.machine.texts()
				if len(texts) != 100 {
					t.Fatalf("%d entries are applied, want 100", len(texts))
				}
				slices.Sort(texts)
				if len(slices.Compact(texts)) != 100 {
					t.Fatal("an entry is applied twice")
				}
			})
		})
	}
}

func TestResultAndIndexBelongToTheProposal(t *testing.T) {
	withFakeNetwork(t, func(t *testing.T, n *network) {
		n.startVoters(1)
		leader := n.leader()
		for _, text := range []string{"a", "b", "c"} {
			index := n.publish(leader, text)
			applied := leader.machine.entries()
			if last := applied[len(applied)-1]; last.Text != text || last.Index != index {
				t.Fatalf("proposed %q and got index %d; the machine has %+v", text, index, last)
			}
		}
	})
}

func TestTimesOfEntriesNeverDecrease(t *testing.T) {
	withFakeNetwork(t, func(t *testing.T, n *network) {
		var mu sync.Mutex
		skew := map[string]time.Duration{}
		n.editConfig = func(c *Config) {
			id := c.ID
			c.Now = func() time.Time {
				mu.Lock()
				defer mu.Unlock()
				return time.Now().Add(skew[id])
			}
		}
		servers := n.startVoters(3)
		leader := n.leader()
		set := func(id string, d time.Duration) {
			mu.Lock()
			defer mu.Unlock()
			skew[id] = d
		}
		for i, d := range []time.Duration{0, time.Hour, -time.Hour, 0} {
			set(leader.ID, d)
			n.publish(leader, fmt.Sprint(i))
		}
		// The next leader's clock is an hour behind the times of the existing entries.
		if err := leader.TransferLeadership(n.timeoutContext(5 * time.Second)); err != nil {
			t.Fatal(err)
		}
		next := n.leader()
		n.publish(next, "by the next leader")
		n.waitUntilAllEqual(servers...)

		applied := next.machine.entries()
		byTime := func(a, b testEntry) int { return int(a.At - b.At) }
		if len(applied) != 5 || !slices.IsSortedFunc(applied, byTime) {
			t.Fatalf("want 5 entries whose times never decrease, got %+v", applied)
		}
		if applied[4].At != applied[1].At {
			t.Fatalf("the new leader's entry has time %d, want the latest existing time %d", applied[4].At, applied[1].At)
		}
	})
}

func TestKilledLeaderLosesNothingAcknowledged(t *testing.T) {
	withFakeNetwork(t, func(t *testing.T, n *network) {
		servers := n.startVoters(5)
		var want []string
		for round := range 2 {
			leader := n.leader()
			for i := range 10 {
				text := fmt.Sprintf("round %d entry %d", round, i)
				n.publish(leader, text)
				want = append(want, text)
			}
			leader.gate.Cut() // no hand-over, as when the process is killed
			leader.stop()
			servers = withoutServer(servers, leader)
			n.leader(servers...)
		}
		n.waitUntilAllEqual(servers...)
		if got := servers[0].machine.texts(); !slices.Equal(got, want) {
			t.Fatalf("applied %v, want %v", got, want)
		}
	})
}

func TestIsolatedLeaderStepsDown(t *testing.T) {
	withFakeNetwork(t, func(t *testing.T, n *network) {
		servers := n.startVoters(3)
		old := n.leader()
		old.gate.Cut()
		if _, err := old.propose(n.timeoutContext(10*time.Second), "lost"); !errors.Is(err, ErrUnknownOutcome) {
			t.Fatalf("proposing without a majority: got %v, want ErrUnknownOutcome", err)
		}
		n.waitUntil("the old leader steps down", func() bool { return !old.Ready() })
		if _, err := old.propose(n.timeoutContext(time.Second), "refused"); !errors.Is(err, ErrNotLeader) {
			t.Fatalf("proposing to the old leader: got %v, want ErrNotLeader", err)
		}
		others := withoutServer(servers, old)
		next := n.leader(others...)
		n.publish(next, "kept")
		old.gate.Heal()
		n.waitUntilAllEqual(servers...)
		if got := old.machine.texts(); !slices.Equal(got, []string{"kept"}) {
			t.Fatalf("the old leader has %v after it came back", got)
		}
		if id, address := old.Leader(); id != next.ID || address != next.Address {
			t.Fatalf("it follows %q at %q, want %q at %q", id, address, next.ID, next.Address)
		}
	})
}

func TestFullQueueIsBusy(t *testing.T) {
	withFakeNetwork(t, func(t *testing.T, n *network) {
		n.startVoters(1)
		leader := n.leader()
		unblockApply := make(chan struct{})
		leader.machine.withLock(func(m *testMachine) { m.hold = unblockApply })
		var all sync.WaitGroup
		for i := range maxInFlight {
			all.Go(func() { n.publish(leader, fmt.Sprint(i)) })
		}
		synctest.Wait()
		_, err := leader.propose(n.timeoutContext(100*time.Millisecond), "one too many")
		if !errors.Is(err, ErrBusy) || !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("proposing to a full queue: got %v, want ErrBusy and the deadline", err)
		}
		close(unblockApply)
		all.Wait()
		if got := len(leader.machine.texts()); got != maxInFlight {
			t.Errorf("%d entries are applied, want %d", got, maxInFlight)
		}
	})
}

func TestOutcomeIsUnknownAfterATimeout(t *testing.T) {
	withFakeNetwork(t, func(t *testing.T, n *network) {
		n.startVoters(1)
		leader := n.leader()
		unblockApply := make(chan struct{})
		leader.machine.withLock(func(m *testMachine) { m.hold = unblockApply })
		_, err := leader.propose(n.timeoutContext(10*time.Millisecond), "slow")
		if !errors.Is(err, ErrUnknownOutcome) {
			t.Errorf("got error %v, want ErrUnknownOutcome", err)
		}
		close(unblockApply)
		n.waitUntil("it is applied after all", func() bool { return len(leader.machine.texts()) == 1 })
	})
}

func TestNoEntryIsAppliedAfterStateMachineFails(t *testing.T) {
	withFakeNetwork(t, func(t *testing.T, n *network) {
		n.startVoters(1)
		leader := n.leader()
		n.publish(leader, "good")
		broken := errors.New("entry of a later version")
		leader.machine.withLock(func(m *testMachine) { m.broken = broken })
		if _, err := leader.propose(n.timeoutContext(time.Second), "bad"); !errors.Is(err, ErrUnknownOutcome) || !errors.Is(err, broken) {
			t.Errorf("got error %v, want ErrUnknownOutcome and the state machine's error", err)
		}
		if err := <-leader.Failed(); !errors.Is(err, broken) {
			t.Errorf("the failure is %v", err)
		}
		leader.machine.withLock(func(m *testMachine) { m.broken = nil })
		if _, err := leader.propose(n.timeoutContext(time.Second), "after"); !errors.Is(err, ErrUnknownOutcome) {
			t.Errorf("proposing after the failure: got %v, want ErrUnknownOutcome", err)
		}
		if got := leader.machine.texts(); !slices.Equal(got, []string{"good"}) {
			t.Errorf("applied %v, want nothing after the failure", got)
		}
	})
}

func TestStopTransfersLeadership(t *testing.T) {
	withFakeNetwork(t, func(t *testing.T, n *network) {
		servers := n.startVoters(3)
		leader := n.leader()
		rest := withoutServer(servers, leader)
		before := time.Now()
		leader.stop()
		n.leader(rest...)
		if gap := time.Since(before); gap > 500*time.Millisecond {
			t.Errorf("the network had no leader for %v; an election alone takes a second", gap)
		}
	})
}

func TestStoppedReplicaReturnsErrors(t *testing.T) {
	withFakeNetwork(t, func(t *testing.T, n *network) {
		n.startVoters(1)
		r := n.leader().Replica
		if err := r.Stop(); err != nil {
			t.Fatal(err)
		}
		if err := r.Stop(); err != nil {
			t.Errorf("the second Stop returned %v", err)
		}
		_, _, err := r.Propose(t.Context(), func(int64) []byte { return nil })
		if !errors.Is(err, ErrNotLeader) && !errors.Is(err, ErrStopped) {
			t.Errorf("Propose returned %v, want ErrNotLeader or ErrStopped", err)
		}
		if _, err := r.ReadIndex(t.Context()); err == nil {
			t.Error("ReadIndex returned no error")
		}
		if err := r.TransferLeadership(t.Context()); err == nil {
			t.Error("TransferLeadership returned no error")
		}
	})
}

func TestChangesChannelSignalsLeadership(t *testing.T) {
	withFakeNetwork(t, func(t *testing.T, n *network) {
		s := n.add("s1")
		if s.Ready() {
			t.Fatal("an empty server is ready")
		}
		if err := s.Bootstrap(); err != nil {
			t.Fatal(err)
		}
		for !s.Ready() {
			select {
			case <-s.Changes():
			case <-time.After(time.Minute):
				t.Fatal("Changes did not signal that the server became the leader")
			}
		}
		if err := s.Bootstrap(); !errors.Is(err, ErrNotEmpty) {
			t.Errorf("a second Bootstrap returned %v, want ErrNotEmpty", err)
		}
	})
}

func TestSingleVoterLeadsWithoutWaitingForATimeout(t *testing.T) {
	withFakeNetwork(t, func(t *testing.T, n *network) {
		n.editConfig = func(c *Config) { c.Heartbeat, c.Election = time.Hour, time.Hour }
		s := n.startVoters(1)[0]
		watcher := n.add("watcher")
		watcher.Voter = false
		n.reconcile(s, n.listServers()...)
		s.stop()
		s.start()
		n.waitUntil("it leads again after a restart", s.Ready)
		n.publish(s, "after")
		n.waitUntilAllEqual(n.servers...)
	})
}
