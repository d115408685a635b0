package node

import (
	"context"
	"sync"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/consensus"
	"github.com/risknet/risknet/risk"
)

// nodeStatusTimeout is how long a node waits for the status of another node, such as its server id.
const nodeStatusTimeout = 500 * time.Millisecond

// wantedServers returns the configuration that raft should have: a server for each node record, with the
// node's current incarnation.
func (r *replication) wantedServers(ctx context.Context, nodes []*risk.NodeRecord) []consensus.Server {
	want, clashes := serversFor(nodes, r.raft.Servers(), r.askServers(ctx, nodes))
	for _, record := range clashes {
		r.log.Error("alarm", "error", "a node record has the raft address of another node and is ignored; the hub has to correct it", "node", record.Name, "raft", record.Raft)
	}
	return want
}

// serversFor returns the servers for the node records. If a node does not answer, its last known server
// is used. If none is known, the node is left out. The hub may by mistake give two nodes one address, and
// raft would refuse the whole configuration. So the server that has the address keeps it, and the other
// node keeps its old one, or is left out if it has none.
func serversFor(nodes []*risk.NodeRecord, present []consensus.Server, numbers []uint64) (want []consensus.Server, clashes []*risk.NodeRecord) {
	known, addressByNode, owner := map[risk.ID]uint64{}, map[risk.ID]string{}, map[string]risk.ID{}
	for _, server := range present {
		if node, number, err := splitServer(server.ID); err == nil {
			known[node] = max(known[node], number)
			addressByNode[node], owner[server.Address] = server.Address, node
		}
	}
	for i, record := range nodes {
		number := max(known[record.Node], numbers[i]) // a lower answer is of an older incarnation
		if number == 0 {
			continue
		}
		address := record.Raft
		if other, taken := owner[address]; taken && other != record.Node {
			clashes = append(clashes, record)
			if address = addressByNode[record.Node]; address == "" {
				continue
			}
		}
		owner[address] = record.Node
		want = append(want, consensus.Server{ID: serverID(record.Node, number), Address: address, Voter: record.Suffrage == risk.Voter})
	}
	return want, clashes
}

// askServers asks each node for its incarnation. The result is 0 for a node that does not answer.
func (r *replication) askServers(ctx context.Context, nodes []*risk.NodeRecord) []uint64 {
	ctx, cancel := context.WithTimeout(ctx, nodeStatusTimeout)
	defer cancel()
	numbers := make([]uint64, len(nodes))
	r.lastAlarms.RemoveOthers(nodes)
	var wait sync.WaitGroup
	for i, record := range nodes {
		if record.Node == r.id {
			numbers[i] = r.recovery.self.Number
			continue
		}
		wait.Go(func() {
			conn, err := r.peers.dial(addressOf(record))
			if err != nil {
				return
			}
			status, err := apiv1.NewClusterClient(conn).NodeStatus(ctx, &apiv1.NodeStatusRequest{})
			r.lastAlarms.RecordStatus(record, status)
			if err != nil {
				return
			}
			if node, number, err := splitServer(status.Server); err == nil && node == record.Node {
				numbers[i] = number
			}
		})
	}
	wait.Wait()
	return numbers
}
