package consensus

import (
	"errors"
	"fmt"

	"github.com/hashicorp/raft"
)

// checkSender refuses a message if its peer may not act as the server that it names, or if this
// server may not send such a message.
func (t *transport) checkSender(peer Peer, command any) error {
	from, ok := headerOf(command)
	if !ok {
		return fmt.Errorf("a message of type %T is unknown", command)
	}
	server := string(from.ID)
	if server == "" || server == t.id {
		return errors.New("the message has no sender, or has this server as its sender")
	}
	if err := peer.SpeaksFor(server); err != nil {
		return err
	}
	if err := t.checkRole(server, command); err != nil {
		return err
	}
	return t.checkPlace(peer, server, string(from.Addr))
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

// checkCandidate refuses requests for votes by servers that have no vote. Raft would not vote for
// them, but would accept their higher term, and the leader would step down. A server that knows no
// network accepts all requests.
func (t *transport) checkCandidate(server string) error {
	servers := t.known()
	if len(servers) == 0 {
		return nil
	}
	for _, s := range servers {
		if s.ID == server && s.Voter {
			return nil
		}
	}
	return fmt.Errorf("%s has no vote, so it cannot ask for one", server)
}

// checkPlace refuses a server that sends from an address other than the configured one. The others
// can reach it only there, so the sender may be a copy, and cannot lead them.
func (t *transport) checkPlace(peer Peer, server, address string) error {
	if t.placed == nil || address == "" {
		return nil
	}
	for _, s := range t.known() {
		if s.ID == server {
			return t.placed(peer, s, address)
		}
	}
	return nil
}

// known returns the newest configuration that this server knows.
func (t *transport) known() []Server {
	if servers := t.servers.Load(); servers != nil {
		return (*servers)()
	}
	return nil
}

// checkLeader refuses entries and images from servers that do not lead. A server that knows no
// network accepts any leader: it cannot ask anybody and has nothing to lose, and the caller
// verifies the data.
func (t *transport) checkLeader(server string, term uint64) error {
	if len(t.known()) == 0 {
		t.claims.found(server, term)
		return nil
	}
	return t.claims.lead(server, term)
}

// checkHandOver refuses an order to take over leadership, unless the leader has sent it.
func (t *transport) checkHandOver(server string) error {
	if t.claims.vouch == nil {
		return nil
	}
	t.claims.mu.Lock()
	defer t.claims.mu.Unlock()
	if t.claims.leader != server {
		return fmt.Errorf("%s does not lead, so it has nothing to hand over", server)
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
