package consensus

import (
	"testing"
	"time"
)

// If there are no new entries, raft tells followers of a commit after a CommitTimeout. A hint takes
// one round trip.
func TestHintTellsFollowersOfACommit(t *testing.T) {
	withFakeNetwork(t, func(t *testing.T, n *network) {
		n.editConfig = func(cfg *Config) { cfg.CommitTimeout = 5 * time.Second }
		servers := n.startVoters(3)
		leader := n.leader()
		n.publish(leader, "the first of this leader")
		n.waitUntilAllEqual(servers...)
		n.sleep(20 * time.Second)
		begun := time.Now()
		n.publish(leader, "a report")
		n.waitUntilAllEqual(servers...)
		if took := time.Since(begun); took > time.Second {
			t.Errorf("the last follower had it after %v", took)
		}
	})
}
