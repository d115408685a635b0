package consensus

import (
	"fmt"
	"testing"
	"time"
)

// After a long outage, raft would wait for up to ten seconds before it sends entries again. The
// transport must prevent this; see reach.go.
func TestRestartedServerGetsEntriesAtOnce(t *testing.T) {
	for _, downtime := range []time.Duration{time.Second, 10 * time.Second, time.Minute} {
		t.Run(fmt.Sprint(downtime), func(t *testing.T) {
			withFakeNetwork(t, func(t *testing.T, n *network) {
				servers := n.startVoters(3)
				leader := n.leader()
				restarted := withoutServer(servers, leader)[0]
				restarted.stop()
				n.sleep(downtime)
				n.publish(leader, "missed")
				restarted.start()
				start := time.Now()
				n.waitUntilAllEqual(leader, restarted)
				if duration := time.Since(start); duration > time.Second {
					t.Errorf("the restarted server got the missed entry only after %v", duration)
				}
			})
		})
	}
}

// The leader must be able to stop while it is blocked sending entries to a dead server.
func TestLeaderStopsWhileBlockedOnDeadServer(t *testing.T) {
	withFakeNetwork(t, func(t *testing.T, n *network) {
		servers := n.startVoters(3)
		leader := n.leader()
		others := withoutServer(servers, leader)
		others[0].stop()
		n.sleep(10 * time.Second)
		n.reconcile(leader, leader.Server, others[1].Server) // removes the lost server from the network
		n.publish(leader, "without it")
		start := time.Now()
		leader.stop()
		if duration := time.Since(start); duration > 5*time.Second {
			t.Errorf("the leader took %v to stop", duration)
		}
	})
}
