package consensus

import (
	"testing"
	"time"
)

// If the leader truncated its log while it sends an image, the server would need the next image at
// once, and so on.
func TestLogKeepsEntriesBehindAnImageInTransfer(t *testing.T) {
	withFakeNetwork(t, func(t *testing.T, n *network) {
		n.editConfig = truncateOften
		n.startVoters(3)
		leader := n.leader()
		publishMany(n, leader, 50)
		n.waitUntil("the log is cut", func() bool { return leader.Stats().First > 20 })

		late := n.add("late")
		late.machine.slow = 3 * time.Second
		go n.reconcile(leader, n.listServers()...)
		for range 200 { // ten seconds of writes, against four entries that are kept
			publishMany(n, leader, 1)
			n.sleep(50 * time.Millisecond)
		}
		n.waitUntilAllEqual(n.servers...)
		// The first image may fail because there is no connection yet. Then it is opened a second
		// time.
		if images := leader.machine.countOpenedImages(); images > 2 {
			t.Errorf("%d images were sent, want 1", images)
		}
		n.waitUntil("the log is cut again", func() bool {
			publishMany(n, leader, 1)
			st := leader.Stats()
			return st.Last-st.First < 20
		})
	})
}

func TestKept(t *testing.T) {
	withFakeNetwork(t, func(t *testing.T, n *network) {
		k := new(kept)
		limit := func(to, want uint64) {
			t.Helper()
			if got := k.limit(to, to); got != want {
				t.Errorf("a cut up to %d goes to %d, want %d", to, got, want)
			}
		}
		limit(100, 100)
		releaseOld, releaseNew := k.hold(40), k.hold(60)
		limit(100, 39)
		limit(20, 20)
		limit(50000, 50000-maxKept)
		releaseOld()
		limit(100, 39)
		n.sleep(keptAfter + 1)
		limit(100, 59)
		releaseNew()
		n.sleep(keptAfter + 1)
		limit(100, 100)
	})
}
