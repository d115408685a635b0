package consensus

import (
	"context"
	"fmt"
	"time"

	"github.com/hashicorp/raft"
)

// A leader is confirmed when a majority of the voters has accepted its term, in answer to messages
// that were sent after the question. No later leader can have been elected before that question.
// This depends only on the order of messages, so it also holds for a paused process, with a wrong
// clock, and during a transfer of leadership.
//
// Raft's VerifyLeader is not used. It sends a heartbeat to every server, and counts servers without
// a vote and answers to earlier heartbeats.

const (
	// roundIntervalPerVoter spaces the rounds, so that they cost 40 heartbeats a second however
	// many servers ask.
	roundIntervalPerVoter = 25 * time.Millisecond
	// maxRoundInterval limits a caller's wait if there are more than five voters.
	maxRoundInterval = 100 * time.Millisecond
)

// verifyReads runs rounds of confirmation. Each round answers the callers who asked before it
// began. Later callers wait for the next round, so that no confirmation is older than its question.
func (r *Replica) verifyReads() {
	for {
		waiting := r.awaitReadRequests()
		if waiting == nil {
			return
		}
		interval := time.Duration(len(r.otherVoters())) * roundIntervalPerVoter
		nextRound := time.After(min(interval, maxRoundInterval))
		err := r.confirm()
		for _, answer := range waiting {
			answer <- err
		}
		select {
		case <-nextRound:
		case <-r.stopping:
			return
		}
	}
}

// awaitReadRequests returns all waiting requests as soon as there is one. It returns nil if the
// replica stops.
func (r *Replica) awaitReadRequests() (waiting []chan error) {
	select {
	case answer := <-r.readRequests:
		waiting = append(waiting, answer)
	case <-r.stopping:
		return nil
	}
	for {
		select {
		case answer := <-r.readRequests:
			waiting = append(waiting, answer)
		default:
			return waiting
		}
	}
}

// confirm makes sure that a majority of the voters still follows this leader.
func (r *Replica) confirm() error {
	_, leaderChanged := r.Leadership()
	term, err := r.awaitReady(context.Background())
	if err != nil {
		return err
	}
	start := r.peers.nextSequence()
	for _, voter := range r.voters() {
		if voter.ID != r.cfg.ID {
			r.startHeartbeat(voter, term)
		}
	}
	patience := 2 * r.cfg.Heartbeat // without a majority, raft usually steps down sooner
	timeout := time.After(patience)
	for {
		isConfirmed, changed := r.hasMajority(term, start)
		if isConfirmed {
			return nil
		}
		select {
		case <-changed:
		case <-leaderChanged:
			return ErrNotLeader
		case <-r.stopping:
			return ErrStopped
		case <-timeout:
			return fmt.Errorf("%w: no majority of the voters answered within %v", ErrNotLeader, patience)
		}
	}
}

// hasMajority reports whether most voters have accepted term since the given sequence number. This
// server counts only if it has a vote. The channel is closed when the result may have changed.
func (r *Replica) hasMajority(term, since uint64) (bool, <-chan struct{}) {
	voters := r.voters()
	var others []string
	for _, voter := range voters {
		if voter.ID != r.cfg.ID {
			others = append(others, voter.ID)
		}
	}
	ownVote := len(voters) - len(others)
	count, changed := r.peers.countLeaderConfirmations(others, term, since)
	return ownVote+count > len(voters)/2, changed
}

func (r *Replica) voters() (voters []Server) {
	for _, s := range r.raft.GetConfiguration().Configuration().Servers {
		if s.Suffrage == raft.Voter {
			voters = append(voters, Server{ID: string(s.ID), Address: string(s.Address), Voter: true})
		}
	}
	return voters
}

// startHeartbeat sends a voter the same heartbeat as raft does. This server must have won term. If
// the voter has not answered an earlier round yet, it sends nothing, so that a hung voter holds only
// one connection. The answer to raft's next heartbeat then counts instead.
func (r *Replica) startHeartbeat(voter Server, term uint64) {
	if _, isOpen := r.openHeartbeats.LoadOrStore(voter.ID, nil); isOpen {
		return
	}
	header := raft.RPCHeader{
		ProtocolVersion: raft.ProtocolVersionMax,
		ID:              []byte(r.cfg.ID),
		Addr:            []byte(r.cfg.Advertise),
	}
	heartbeat := &raft.AppendEntriesRequest{RPCHeader: header, Term: term}
	r.trans.goUnlessClosed(func() {
		defer r.openHeartbeats.Delete(voter.ID)
		r.trans.sendConfirmation(voter, heartbeat)
	})
}

// sendConfirmation sends a heartbeat, and records the answer if the voter has the same term. Raft's
// own heartbeats reveal a failure or a higher term.
func (t *transport) sendConfirmation(voter Server, heartbeat *raft.AppendEntriesRequest) {
	id := raft.ServerID(voter.ID)
	target := dialTarget(id, raft.ServerAddress(voter.Address))
	sent := contact{sentAt: time.Now(), sequence: t.peers.nextSequence(), term: heartbeat.Term}
	var answer raft.AppendEntriesResponse
	if err := t.confirmations.AppendEntries(id, target, heartbeat, &answer); err != nil || answer.Term != heartbeat.Term {
		return
	}
	sent.lastLogIndex, sent.succeeded = answer.LastLog, answer.Success
	t.peers.recordContact(voter.ID, sent)
	t.outages.record(id, heartbeat.Term, nil)
}
