package consensus

import "github.com/hashicorp/raft"

// A leader needs answers to its heartbeats even while the followers wait for their disks. Raft has a
// handler for this, which runs beside its main loop and changes term and role without a lock. A
// candidate can then win with a vote of an earlier term, and a leader can write entries of another
// leader's term (hashicorp/raft#695). Looking at term and role first would leave a gap in which the
// main loop can change them. So that handler is never called.

// SetHeartbeatHandler ignores raft's handler.
func (*transport) SetHeartbeatHandler(func(raft.RPC)) {}

// heartbeat answers a heartbeat of the current term at once, as raft would in any role. Raft's main
// loop gets it afterwards, and answers all other heartbeats itself.
func (t *transport) heartbeat(from *peerReceiver, rpc raft.RPC) {
	if err := t.checkMessage(from, rpc.Command); err != nil {
		rpc.Respond(nil, err)
		return
	}
	r, term := t.replica.Load(), termOf(rpc.Command)
	if r == nil || term != r.raft.CurrentTerm() {
		t.deliver(rpc)
		return
	}
	select {
	case t.answeredHeartbeats <- rpc.Command:
	default: // one is waiting already, and raft needs no more to keep its leader
	}
	rpc.Respond(&raft.AppendEntriesResponse{Term: term, LastLog: r.raft.LastIndex(), Success: true}, nil)
}

// deliverAnsweredHeartbeats passes answered heartbeats to raft until the transport is closed.
func (t *transport) deliverAnsweredHeartbeats() {
	for {
		select {
		case heartbeat := <-t.answeredHeartbeats:
			t.deliver(raft.RPC{Command: heartbeat, RespChan: make(chan raft.RPCResponse, 1)})
		case <-t.done:
			return
		}
	}
}
