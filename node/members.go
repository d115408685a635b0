package node

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/consensus"
	"github.com/risknet/risknet/internal/problem/alarmkind"
	"github.com/risknet/risknet/node/replica/statemachine"
	"github.com/risknet/risknet/risk"
)

// nodeStatusTimeout is how long a node waits for a peer to answer a status request.
const nodeStatusTimeout = 500 * time.Millisecond

// wantedServers returns the desired raft configuration, with one server per node record. A server id
// includes the node's incarnation number, which increases whenever the node's data is reset.
func (r *replication) wantedServers(ctx context.Context, nodes []*risk.NodeRecord) []consensus.Server {
	want, clashes := serversFor(nodes, r.raft.Servers(), r.fetchIncarnationNumbers(ctx, nodes))
	for _, record := range clashes {
		r.log.Error("alarm", "error", alarmkind.AddressTwice.Errorf("a node record has the raft address of another node and is ignored; the hub must correct the record"), "node", record.Name, "raft", record.Raft)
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

// validateConfigChange validates one change of the raft configuration. It returns an error unless
// the change is justified by the node records (the network's replicated membership list). It
// evaluates the records as they will be once the pending entries are applied.
func (r *replication) validateConfigChange(before, after []consensus.Server, pending []consensus.Entry) error {
	nodes, err := r.store.PreviewNodes(statemachine.Entries(pending))
	if err != nil {
		r.stopIfTooOld(err)
		return err
	}
	if err := requireVoters(nodes, before, after); err != nil {
		return err
	}
	return verifyAgainstRecords(nodes, before, after)
}

// requireVoters rejects a change that removes a voter if the remaining voters would not be a
// majority of the voters in the node records. Otherwise a leader could remove the voters one by one
// and then decide alone.
func requireVoters(nodes []*risk.NodeRecord, before, after []consensus.Server) error {
	recordedVoters, votersBefore, votersAfter := 0, 0, 0
	for _, record := range nodes {
		if record.Suffrage != risk.Voter {
			continue
		}
		recordedVoters++
		if hasVote(before, record.Node) {
			votersBefore++
		}
		if hasVote(after, record.Node) {
			votersAfter++
		}
	}
	if votersAfter < votersBefore && 2*votersAfter <= recordedVoters {
		return fmt.Errorf("the configuration change leaves only %d of the %d recorded voters", votersAfter, recordedVoters)
	}
	return nil
}

// hasVote reports whether any of servers belongs to node and is a voter.
func hasVote(servers []consensus.Server, node risk.ID) bool {
	return slices.ContainsFunc(servers, func(s consensus.Server) bool {
		id, _, err := parseServerID(s.ID)
		return err == nil && s.Voter && id == node
	})
}

// verifyAgainstRecords returns an error if a change contradicts the node records. Removing a server
// is always allowed, even if its node still has a record. This is necessary because a node that
// loses its data rejoins under a new server id, and its old server must then be removed.
func verifyAgainstRecords(nodes []*risk.NodeRecord, before, after []consensus.Server) error {
	if len(nodes) == 0 {
		return nil // the network is being founded
	}
	for _, s := range after {
		previous, isKnown := findServer(before, s.ID)
		if isKnown && previous == s {
			continue
		}
		id, _, err := parseServerID(s.ID)
		if err != nil {
			return err
		}
		index := slices.IndexFunc(nodes, func(r *risk.NodeRecord) bool { return r.Node == id })
		switch {
		case isKnown && !s.Voter && previous.Voter && (index < 0 || nodes[index].Suffrage != risk.Voter):
			continue
		case index < 0:
			return fmt.Errorf("server %s: no record of its node was found", s.ID)
		case s.Voter != previous.Voter && s.Voter != (nodes[index].Suffrage == risk.Voter):
			return fmt.Errorf("server %s: the change contradicts the record of node %s, whose suffrage is %s", s.ID, nodes[index].Name, nodes[index].Suffrage)
		case s.Address != previous.Address && s.Address != nodes[index].Raft && !hasAddress(before, id, s.Address):
			return fmt.Errorf("server %s: the recorded address of node %s is %s, not %s", s.ID, nodes[index].Name, nodes[index].Raft, s.Address)
		}
	}
	return nil
}

func findServer(servers []consensus.Server, id string) (consensus.Server, bool) {
	index := slices.IndexFunc(servers, func(s consensus.Server) bool { return s.ID == id })
	if index < 0 {
		return consensus.Server{}, false
	}
	return servers[index], true
}

// hasAddress reports whether servers already contains node at address. That address can differ from
// the recorded one: a node that moves keeps its old address while another node still uses the new
// address.
func hasAddress(servers []consensus.Server, node risk.ID, address string) bool {
	return slices.ContainsFunc(servers, func(s consensus.Server) bool {
		id, _, err := parseServerID(s.ID)
		return err == nil && id == node && s.Address == address
	})
}

// validateSnapshotServers validates a snapshot's raft configuration against the node records in the
// same snapshot. A node without data accepts any configuration, because a recovered network may
// legitimately have a single server.
func (r *replication) validateSnapshotServers(position consensus.Position, nodes []*risk.NodeRecord) error {
	if r.head().Size == 0 {
		return nil
	}
	servers, err := position.Servers()
	if err != nil {
		return err
	}
	select {
	case <-r.raftReady:
		return verifyServers(nodes, r.raft.Servers(), servers)
	default:
		return errors.New("received a snapshot before raft was started")
	}
}

// verifyServers validates a configuration without knowing the changes that led to it. The
// configuration must contain a majority of the recorded voters. Each of its voters must appear
// either in the records or in current, this node's present configuration.
func verifyServers(nodes []*risk.NodeRecord, current, servers []consensus.Server) error {
	if sameServers(current, servers) {
		return nil
	}
	recordedVoters, present := map[risk.ID]*risk.NodeRecord{}, map[risk.ID]bool{}
	for _, record := range nodes {
		if record.Suffrage == risk.Voter {
			recordedVoters[record.Node] = record
		}
	}
	for _, s := range servers {
		id, _, err := parseServerID(s.ID)
		if err != nil {
			return err
		}
		record, isKnown := recordedVoters[id], hasAddress(current, id, s.Address)
		switch {
		case !s.Voter || isKnown && record == nil:
		case record == nil || !isKnown && s.Address != record.Raft:
			return fmt.Errorf("invalid raft configuration in snapshot: %s at %s is listed as a voter, but no node record confirms this", s.ID, s.Address)
		default:
			present[id] = true
		}
	}
	if 2*len(present) <= len(recordedVoters) {
		return fmt.Errorf("invalid raft configuration in snapshot: only %d of the %d recorded voters are included; remove the records of permanently lost nodes", len(present), len(recordedVoters))
	}
	return nil
}

func sameServers(a, b []consensus.Server) bool {
	byID := func(x, y consensus.Server) int { return strings.Compare(x.ID, y.ID) }
	return slices.Equal(slices.SortedFunc(slices.Values(a), byID), slices.SortedFunc(slices.Values(b), byID))
}
