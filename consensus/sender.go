package consensus

import (
	"errors"
	"fmt"

	"github.com/hashicorp/raft"
)

// checkSender verifies that peer may act as the sender listed in the message header, and that the
// sender may send this type of message.
func (t *transport) checkSender(peer Peer, command any) error {
	header, ok := headerOf(command)
	if !ok {
		return fmt.Errorf("unknown message type %T", command)
	}
	server := string(header.ID)
	if server == "" || server == t.id {
		return errors.New("the message's sender id is empty or is this server's own id")
	}
	if err := peer.SpeaksFor(server); err != nil {
		return err
	}
	if err := t.checkRole(server, command); err != nil {
		return err
	}
	return t.checkAddress(peer, server, string(header.Addr))
}

func (t *transport) checkRole(server string, command any) error {
	switch command.(type) {
	case *raft.AppendEntriesRequest, *raft.InstallSnapshotRequest:
		return t.checkLeader(server, termOf(command))
	case *raft.RequestVoteRequest, *raft.RequestPreVoteRequest:
		return t.checkCandidate(server)
	case *raft.TimeoutNowRequest:
		return t.checkHandOver(server)
	}
	return nil
}

// checkCandidate rejects vote requests from non-voters. Raft would not vote for a non-voter, but it
// would adopt the higher term, which makes the leader step down. If this server has no
// configuration yet, it accepts all requests.
func (t *transport) checkCandidate(server string) error {
	servers := t.knownServers()
	if len(servers) == 0 {
		return nil
	}
	for _, s := range servers {
		if s.ID == server && s.Voter {
			return nil
		}
	}
	return fmt.Errorf("%s has no vote, so it cannot be a candidate", server)
}

// checkAddress verifies that the sender is at its configured address. Other servers can reach it
// only at that address. A sender elsewhere may be a duplicate of the real server and must not
// become the leader.
func (t *transport) checkAddress(peer Peer, server, address string) error {
	if t.verifyAddress == nil || address == "" {
		return nil
	}
	for _, s := range t.knownServers() {
		if s.ID == server {
			return t.verifyAddress(peer, s, address)
		}
	}
	return nil
}

// knownServers returns the servers in the latest configuration.
func (t *transport) knownServers() []Server {
	if servers := t.servers.Load(); servers != nil {
		return (*servers)()
	}
	return nil
}

// checkLeader rejects entries and images (snapshots) unless they come from the leader. If this
// server has no configuration yet, it accepts any leader, because it has no peers to ask and no
// data to lose. The application still verifies the data.
func (t *transport) checkLeader(server string, term uint64) error {
	if len(t.knownServers()) == 0 {
		t.leaderClaims.acceptUnverified(server, term)
		return nil
	}
	return t.leaderClaims.verifyLeader(server, term)
}

// checkHandOver rejects a leadership transfer unless this server follows its sender now. The request
// has no term, so a late one would otherwise depose a new leader, or disturb a candidate's election.
func (t *transport) checkHandOver(server string) error {
	leader := ""
	if r := t.replica.Load(); r != nil {
		leader, _ = r.Leader()
	}
	if leader != server {
		return fmt.Errorf("%s is not the leader, so it cannot transfer leadership", server)
	}
	return nil
}

func headerOf(command any) (raft.RPCHeader, bool) {
	switch c := command.(type) {
	case *raft.AppendEntriesRequest:
		return c.RPCHeader, true
	case *raft.RequestVoteRequest:
		return c.RPCHeader, true
	case *raft.RequestPreVoteRequest:
		return c.RPCHeader, true
	case *raft.TimeoutNowRequest:
		return c.RPCHeader, true
	case *raft.InstallSnapshotRequest:
		return c.RPCHeader, true
	}
	return raft.RPCHeader{}, false
}

func termOf(command any) uint64 {
	switch c := command.(type) {
	case *raft.AppendEntriesRequest:
		return c.Term
	case *raft.RequestVoteRequest:
		return c.Term
	case *raft.RequestPreVoteRequest:
		return c.Term
	case *raft.InstallSnapshotRequest:
		return c.Term
	}
	return 0
}
