//go:build guides

package node

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

func TestCosignCallsPerRoundAreLimited(t *testing.T) {
	t.Parallel() // the test is I/O bound
	for _, nodes := range []int{10, 100, 300} {
		t.Run(fmt.Sprint(nodes), func(t *testing.T) {
			const rounds, voters = 3, 5
			cluster := NewFakeCluster(t, nodes, voters)
			for range rounds {
				cluster.AddLeaf(cluster.Members[0], cluster.Now())
				cluster.Round(time.Second)
			}
			var maxSent, maxReceived, total int64
			for _, m := range cluster.Members {
				if cosigners := m.verifyCheckpoint(t); len(cosigners) < min(nodes, maxPeersPerRound) {
					t.Errorf("%s: got only %d cosignatures", m.Record.Name, len(cosigners))
				}
				maxSent, maxReceived, total = max(maxSent, m.Sent.Load()), max(maxReceived, m.Received.Load()), total+m.Sent.Load()
			}
			t.Logf("calls per node and round with %d nodes: on average %.1f, at most %.1f made and %.1f received",
				nodes, float64(total)/float64(nodes*rounds), float64(maxSent)/rounds, float64(maxReceived)/rounds)
			if maxSent > rounds*(maxPeersPerRound+voters-1) || maxReceived > 2*rounds*(maxPeersPerRound+voters-1) {
				t.Errorf("in %d rounds, a node made %d calls and a node received %d calls", rounds, maxSent, maxReceived)
			}
		})
	}
}

// A node whose ledger differs from the voters' ledger must stop signing, even though it asks only a
// few peers. This must also hold if most non-voters share its wrong ledger.
func TestDivergedNodesStopSigning(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct{ diverged, rounds int }{
		"one node": {1, 1}, "most non-voters": {40, 5},
	} {
		t.Run(name, func(t *testing.T) {
			const voters = 5
			cluster, fork := NewFakeCluster(t, 60, voters), NewFakeCluster(t, 60, voters)
			if cluster.ID() != fork.ID() {
				t.Fatal("the two clusters have different network ids")
			}
			cluster.AddLeaf(cluster.Members[0], cluster.Now())
			fork.AddLeaf(cluster.Members[1], cluster.Now()) // a different proposer
			diverged := cluster.Members[voters:][:test.diverged]
			for _, m := range diverged {
				m.useStateOf(fork.testNode)
			}
			for range test.rounds {
				cluster.Round(recosignAfter + time.Second)
			}
			for _, m := range cluster.Members {
				if stopped := m.diverged.Load() != nil; stopped != slices.Contains(diverged, m) {
					t.Errorf("%s: got stopped = %v, want the opposite", m.Record.Name, stopped)
				}
				if calls := m.Sent.Load(); calls > int64(test.rounds*(maxPeersPerRound+voters)) {
					t.Errorf("%s made too many calls: %d", m.Record.Name, calls)
				}
			}
		})
	}
}
