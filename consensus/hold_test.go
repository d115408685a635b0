package consensus

import (
	"errors"
	"sync/atomic"
	"testing"
	"time"
)

// holdSwitches has a switch for each server, by id. While it is on, the server reports a full disk.
type holdSwitches map[string]*atomic.Bool

var errDiskFull = errors.New("the disk is nearly full")

func (n *network) addHoldSwitches(ids ...string) holdSwitches {
	h := holdSwitches{}
	for _, id := range ids {
		h[id] = new(atomic.Bool)
	}
	n.editConfig = func(c *Config) {
		held := h[c.ID]
		c.Hold = func() error {
			if held != nil && held.Load() {
				return errDiskFull
			}
			return nil
		}
	}
	return h
}

func TestHeldFollowerStoresNothing(t *testing.T) {
	withFakeNetwork(t, func(t *testing.T, n *network) {
		held := n.addHoldSwitches("s1", "s2", "s3")
		n.startVoters(3)
		leader := n.leader()
		n.publish(leader, "before")
		n.waitUntilAllEqual(n.servers...)
		s := withoutServer(n.servers, leader)[0]
		held[s.ID].Store(true)
		publishMany(n, leader, 10)
		n.sleep(5 * time.Second)
		if got := s.machine.texts(); len(got) != 1 || !s.Stats().Held {
			t.Fatalf("a held server took %v", got)
		}
		if id, _ := s.Leader(); id != leader.ID || n.leader() != leader {
			t.Fatal("the held server lost its leader: heartbeats must pass")
		}
		held[s.ID].Store(false)
		n.waitUntilAllEqual(n.servers...)
	})
}

func TestHeldServerRefusesImages(t *testing.T) {
	withFakeNetwork(t, func(t *testing.T, n *network) {
		held := n.addHoldSwitches("late")
		tune := n.editConfig
		n.editConfig = func(c *Config) { tune(c); truncateOften(c) }
		n.startVoters(1)
		leader := n.leader()
		publishMany(n, leader, 50)
		n.waitUntil("the log is cut", func() bool { return leader.Stats().First > 20 })
		held["late"].Store(true)
		late := n.add("late")
		if err := leader.Reconcile(n.timeoutContext(5*time.Second), n.listServers()); err == nil {
			t.Fatal("a held server is given a vote")
		}
		n.sleep(5 * time.Second)
		if st := late.Stats(); st.ImagesReceived+st.ImagesRefused != 0 || st.Applied != 0 {
			t.Fatalf("a held server took an image: %+v", st)
		}
		held["late"].Store(false)
		n.reconcile(leader, n.listServers()...)
		n.waitUntilAllEqual(n.servers...)
		if st := late.Stats(); st.ImagesReceived != 1 {
			t.Fatalf("%d images were installed, want 1", st.ImagesReceived)
		}
		if sent := leader.Stats().ImagesSent; sent == 0 {
			t.Fatal("no image counts as sent")
		}
	})
}

func TestHeldLeaderHandsOver(t *testing.T) {
	withFakeNetwork(t, func(t *testing.T, n *network) {
		held := n.addHoldSwitches("s1", "s2", "s3")
		n.startVoters(3)
		leader := n.leader()
		n.publish(leader, "before")
		// If a second server is also held, the third one must become the leader.
		also := withoutServer(n.servers, leader)[0]
		free := withoutServer(n.servers, leader)[1]
		held[also.ID].Store(true)
		held[leader.ID].Store(true)
		_, err := leader.propose(n.timeoutContext(time.Second), "at the held leader")
		if !errors.Is(err, ErrHeld) || !errors.Is(err, errDiskFull) {
			t.Fatalf("a held leader answers %v", err)
		}
		n.waitUntil("the third leads", func() bool { return free.Stats().Role == "leader" })
		held[leader.ID].Store(false)
		n.waitUntil("and may propose", free.Ready)
		n.publish(free, "after")
		held[also.ID].Store(false)
		n.waitUntilAllEqual(n.servers...)
	})
}

func TestNetworkWorksAfterAllServersWereHeld(t *testing.T) {
	withFakeNetwork(t, func(t *testing.T, n *network) {
		held := n.addHoldSwitches("s1", "s2", "s3")
		n.startVoters(3)
		for _, h := range held {
			h.Store(true)
		}
		n.sleep(10 * time.Second)
		for _, h := range held {
			h.Store(false)
		}
		n.publish(n.leader(), "after")
		n.waitUntilAllEqual(n.servers...)
	})
}
