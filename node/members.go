package node

import (
	"context"
	"sync"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/consensus"
	"github.com/risknet/risknet/risk"
)

// nodeStatusTimeout is how long a node waits for a peer to answer a status request.
const nodeStatusTimeout = 500 * time.Millisecond

// wantedServers returns the desired raft configuration, with one server per node record. A server id
// includes the node's incarnation number, which increases whenever the node's data is reset.
func (r *replication) wantedServers(ctx context.Context, nodes []*risk.NodeRecord) []consensus.Server {
	want, clashes := serversFor(nodes, r.raft.Servers(), r.fetchIncarnationNumbers(ctx, nodes))
	for _, record := range clashes {
		r.log.Error("alarm", "error", "a node record has the raft address of another node and is ignored; the hub must correct the record", "node", record.Name, "raft", record.Raft)
	}
	return want
}

// serversFor returns the servers for the node records. incarnations[i] is the incarnation that
// nodes[i] reported, or 0 if it did not respond. In that case its last known incarnation is used. If
// none is known, the node is omitted.
//
// The hub may assign the same address to two nodes by mistake, and raft would reject such a
// configuration. So an address stays with its current owner. The other node is returned in clashes.
// It keeps its previous address, or is omitted if it has none.
func serversFor(nodes []*risk.NodeRecord, present []consensus.Server, incarnations []uint64) (want []consensus.Server, clashes []*risk.NodeRecord) {
	known, addressByNode, owner := map[risk.ID]uint64{}, map[risk.ID]string{}, map[string]risk.ID{}
	for _, server := range present {
		if node, number, err := parseServerID(server.ID); err == nil {
			known[node] = max(known[node], number)
			addressByNode[node], owner[server.Address] = server.Address, node
		}
	}
	for i, record := range nodes {
		number := max(known[record.Node], incarnations[i]) // ignore a reply from an older incarnation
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

// fetchIncarnationNumbers asks each node for its incarnation. The result is 0 for a node that does not answer.
func (r *replication) fetchIncarnationNumbers(ctx context.Context, nodes []*risk.NodeRecord) []uint64 {
	ctx, cancel := context.WithTimeout(ctx, nodeStatusTimeout)
	defer cancel()
	incarnations := make([]uint64, len(nodes))
	r.lastAlarms.RemoveOthers(nodes)
	var wait sync.WaitGroup
	for i, record := range nodes {
		if record.Node == r.id {
			incarnations[i] = r.recovery.self.Number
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
			if node, number, err := parseServerID(status.Server); err == nil && node == record.Node {
				incarnations[i] = number
			}
		})
	}
	wait.Wait()
	return incarnations
}
