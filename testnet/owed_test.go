//go:build guides

package testnet

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/risk"
)

// A leader that accepts a command promises the client that the ledger will record the command. Here
// a leader makes that promise while it is disconnected from the other nodes, and then crashes.
// Meanwhile the other nodes elect a new leader, and the key that signed the command is retired. The
// ledger must still record the command, even if only as refused.
//
// When Raft drops the command from the old leader's log, that node saves the command in the
// directory "owed" and submits it again. It deletes the file once the command is in the ledger.
func TestPromisedCommandIsRecordedAfterCrash(t *testing.T) {
	t.Parallel()
	n := startWithOptions(t, Options{Nodes: 3, Voters: 3, Tune: func(cfg *config.Config) {
		shortElections(cfg)
		cfg.Limits.SubmitWait = time.Second // limits the call to the disconnected leader
	}})
	member := n.author("member-1")
	var items []risk.Item
	var bodies []risk.Body
	for range 64 { // so many that the log has the command in compressed form
		item, body := newListing(time.Now().Add(time.Hour), "")
		items = append(items, item...)
		bodies = append(bodies, body...)
	}
	signed, err := member.Sign(&risk.Listings{}, items, bodies)
	n.must(err)
	var leader, follower1, follower2 string
	var promise []byte
	for try := 1; promise == nil; try++ {
		leader, follower1, follower2 = n.leaderAndFollowers()
		n.sendFaultCommand(leader, "cut")
		_, err = n.submit("member-1", leader, signed.Encode())
		for _, detail := range status.Convert(err).Details() {
			if promised, ok := detail.(*apiv1.Promised); ok {
				promise = promised.Promise
			}
		}
		if promise == nil { // the node may step down before it gets the command
			if try == 5 {
				t.Fatalf("the disconnected leader returned no promise: %v", err)
			}
			n.sendFaultCommand(leader, "heal")
			n.waitUntil("there is a leader again", func() bool { return n.Leader() != "" && n.Node(leader).Ready() == nil })
		}
	}
	n.waitUntil("another node is the leader", func() bool { return n.Node(follower1).Leads() || n.Node(follower2).Leads() })
	hub, err := client.NewAuthor(n.ctx, n.client(hubName, follower1))
	n.must(err)
	_, err = hub.Do(n.ctx, &risk.RetireKey{Reporter: member.Reporter, Key: publicKey(member.Keys[0]).ID()}, nil, nil)
	n.must(err)
	n.must(n.Kill(leader))
	n.must(n.Start(leader))
	n.waitUntil("the promised command is in the ledger", func() bool {
		answer, err := apiv1.NewCommandsClient(n.conn(hubName, follower1)).Absent(n.ctx, &apiv1.AbsentRequest{Promise: promise})
		return err == nil && answer.Leaf != nil
	})
	planned := n.Plan.Nodes[slices.IndexFunc(n.Plan.Nodes, func(p PlannedNode) bool { return p.Name == leader })]
	n.waitUntil("the old leader has deleted its saved commands", func() bool {
		left, _ := os.ReadDir(filepath.Join(planned.Dir, "data", "owed"))
		return len(left) == 0
	})
}
