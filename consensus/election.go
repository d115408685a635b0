package consensus

import (
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// election keeps raft's election timer from ending an election whose votes are still being stored.
// First the candidate and then each voter needs six fsyncs for the term and the vote. On slow disks,
// a fixed timeout would end every election before the votes arrive.
//
// So once the pre-vote is won, the timeout is long. It returns to Config.Election as soon as all
// voters that took part in the pre-vote have answered. A voter that is down delays nothing.
type election struct {
	t *transport

	mu       sync.Mutex
	preVote  *raft.RequestPreVoteRequest // of the latest round; raft sends the same value to all voters
	grants   int
	hasVoted map[raft.ServerID]bool // by voter; only voters that are known to be up
	isLong   bool
}

// longElectionFactor times Config.IOTimeout is the timeout while votes are expected. It covers the
// candidate's own writes, and a voter's answer.
const longElectionFactor = 2

// timerChangeDelay lets raft read the long timeout before it gets the deciding pre-vote. If both are
// waiting, raft takes them in random order, and on a slow disk may need another term.
const timerChangeDelay = 5 * time.Millisecond

// beginPreVote is called before each pre-vote request is sent.
func (e *election) beginPreVote(request *raft.RequestPreVoteRequest) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.preVote != request {
		e.preVote, e.grants, e.hasVoted = request, 0, map[raft.ServerID]bool{}
		e.setLong(false)
	}
}

// recordPreVote must be called before raft gets the answer, because raft cannot change its timer
// while it stores the term.
func (e *election) recordPreVote(request *raft.RequestPreVoteRequest, voter raft.ServerID, granted bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.preVote != request {
		return
	}
	if _, isKnown := e.hasVoted[voter]; !isKnown {
		e.hasVoted[voter] = false
	}
	if !granted {
		return
	}
	e.grants++
	if others := len(e.otherVoters()); e.grants == (others+1)/2 { // with our own vote, more than half
		e.setLong(true)
	}
}

// beginHandOver is called when the leader asks this server to take over. Raft then skips the pre-vote.
func (e *election) beginHandOver() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.preVote, e.hasVoted = nil, map[raft.ServerID]bool{}
	for _, voter := range e.otherVoters() {
		e.hasVoted[raft.ServerID(voter)] = false
	}
	e.setLong(len(e.hasVoted) > 0)
}

// recordVote is called when a vote request was answered, or has failed.
func (e *election) recordVote(request *raft.RequestVoteRequest, voter raft.ServerID) {
	e.mu.Lock()
	defer e.mu.Unlock()
	isCurrent := request.LeadershipTransfer
	if e.preVote != nil {
		isCurrent = request.Term == e.preVote.Term
	}
	if !isCurrent || e.hasVoted == nil {
		return
	}
	e.hasVoted[voter] = true
	for _, hasVoted := range e.hasVoted {
		if !hasVoted {
			return
		}
	}
	e.setLong(false)
}

// awaitsVotes reports whether this server is a candidate whose election is not decided yet.
func (e *election) awaitsVotes() bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.isLong && e.t.replica.Load().raft.State() == raft.Candidate
}

func (e *election) otherVoters() []string {
	if r := e.t.replica.Load(); r != nil {
		return r.otherVoters()
	}
	return nil
}

// setLong changes raft's election timeout, and restarts a running timer.
func (e *election) setLong(isLong bool) {
	r := e.t.replica.Load()
	if r == nil || e.isLong == isLong {
		return
	}
	e.isLong = isLong
	timeout := r.cfg.Election
	if isLong {
		timeout = max(timeout, longElectionFactor*r.cfg.IOTimeout)
	}
	// A candidate reads the new value only when the heartbeat timeout falls. So both are raised by a
	// nanosecond first.
	for _, extra := range []time.Duration{time.Nanosecond, 0} {
		settings := r.raft.ReloadableConfig()
		settings.HeartbeatTimeout = r.cfg.Heartbeat + extra
		settings.ElectionTimeout = timeout + extra
		if err := r.raft.ReloadConfig(settings); err != nil {
			e.t.log.Warn("failed to change the election timeout", "error", err)
		}
	}
}
