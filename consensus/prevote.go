package consensus

import (
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// Raft grants a pre-vote to any number of candidates. On slow disks, a second candidate often appears
// while the first one is still storing its term, and the two split the vote. A server therefore
// refuses a pre-vote while another election is likely to be under way.

// firstCandidate is the first server that got this server's pre-vote for a term.
type firstCandidate struct {
	mu     sync.Mutex
	term   uint64
	server string
	at     time.Time
}

func (f *firstCandidate) record(request *raft.RequestPreVoteRequest) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if request.Term != f.term { // later grants do not count, so a losing candidate cannot block the others
		f.term, f.server, f.at = request.Term, string(request.ID), time.Now()
	}
}

// excludes reports whether another candidate got the pre-vote for the same term within headStart.
func (f *firstCandidate) excludes(request *raft.RequestPreVoteRequest, headStart time.Duration) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return request.Term == f.term && string(request.ID) != f.server && time.Since(f.at) < headStart
}

// forwardPreVote passes a pre-vote request to raft, or refuses it. It returns false if the transport
// is closed.
func (t *transport) forwardPreVote(request *raft.RequestPreVoteRequest, rpc raft.RPC) bool {
	// The first candidate's disk is assumed to be like ours. On a fast disk, its head start is a few
	// milliseconds.
	if t.election.awaitsVotes() || t.firstCandidate.excludes(request, t.disk.longestWrite()) {
		rpc.Respond(&raft.RequestPreVoteResponse{Term: t.terms.known.Load()}, nil)
		return true
	}
	return t.deliver(t.watchResponse(rpc, func(response any) {
		if preVote, ok := response.(*raft.RequestPreVoteResponse); ok && preVote.Granted {
			t.firstCandidate.record(request)
		}
	}))
}
