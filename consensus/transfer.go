package consensus

import (
	"cmp"
	"errors"
	"slices"
	"sync"

	"github.com/hashicorp/raft"
)

var errNoSuccessor = errors.New("no other voter is reachable and up to date")

// lastTransfers records the end of the log after the last transfer of leadership to each server.
type lastTransfers struct {
	mu       sync.Mutex
	byServer map[string]Position // only Index and Term are set
}

func (t *lastTransfers) record(server string, logEnd Position) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.byServer == nil {
		t.byServer = map[string]Position{}
	}
	t.byServer[server] = logEnd
}

func (t *lastTransfers) logEnd(server string) Position {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.byServer[server]
}

// transferToFirst transfers leadership to the first candidate that can take over. It waits for raft.
func (r *Replica) transferToFirst(candidates []Server) error {
	term := r.raft.CurrentTerm()
	i := slices.IndexFunc(candidates, func(s Server) bool { return r.canTransferTo(s.ID, term) })
	if i < 0 {
		return errNoSuccessor
	}
	target := candidates[i]
	err := r.raft.LeadershipTransferToServer(raft.ServerID(target.ID), raft.ServerAddress(target.Address)).Error()
	r.lastTransfers.record(target.ID, Position{Index: r.raft.LastIndex(), Term: term})
	return err
}

// canTransferTo reports whether a server has caught up since the last transfer to it in this term.
// Otherwise, that transfer's request for replication may still wait in raft's queue. A second one
// would block, and raft would refuse all proposals, even in later terms (hashicorp/raft#696).
func (r *Replica) canTransferTo(server string, term uint64) bool {
	logEnd := r.lastTransfers.logEnd(server)
	seen, _ := r.peers.lastSeen(server, term)
	return logEnd.Term != term || seen.matched >= logEnd.Index
}

// successors returns the other reachable voters, sorted by their confirmed entries, most first.
func (r *Replica) successors() []Server {
	term := r.raft.CurrentTerm()
	inTouch := r.currentHealth(term).isReachable
	candidates := slices.DeleteFunc(r.Servers(), func(s Server) bool {
		return !s.Voter || s.ID == r.cfg.ID || !inTouch(s.ID)
	})
	slices.SortStableFunc(candidates, func(a, b Server) int {
		seenA, _ := r.peers.lastSeen(a.ID, term)
		seenB, _ := r.peers.lastSeen(b.ID, term)
		return cmp.Compare(seenB.matched, seenA.matched)
	})
	return candidates
}
