package consensus

import (
	"context"
	"fmt"
	"time"

	"github.com/hashicorp/raft"
)

// ReadIndex returns the last index that was committed when it was called. To be certain of that, a
// majority of the voters must confirm this leader after the call. A state that covers this index
// (see Covered) was up to date at the time of the call.
//
// Only a leader that is Ready can do this. Others return ErrNotLeader. Callers share the
// confirmations: there is only one round of heartbeats at a time, however many ask.
func (r *Replica) ReadIndex(ctx context.Context) (uint64, error) {
	if _, err := r.awaitReady(ctx); err != nil {
		return 0, err
	}
	index := r.raft.CommitIndex()
	answer := make(chan error, 1)
	select {
	case r.readRequests <- answer:
	case <-r.stopping:
		return 0, ErrStopped
	case <-ctx.Done():
		return 0, fmt.Errorf("read index: %w", context.Cause(ctx))
	}
	select {
	case err := <-answer:
		if err != nil {
			return 0, err
		}
		return index, nil
	case <-ctx.Done():
		return 0, fmt.Errorf("read index: %w", context.Cause(ctx))
	}
}

// verifyReads starts rounds of confirmation. Each round answers the callers who asked before it
// began. Later callers wait for the next round, so that no confirmation is older than its question.
func (r *Replica) verifyReads() {
	for {
		var waiting []chan error
		select {
		case answer := <-r.readRequests:
			waiting = append(waiting, answer)
		case <-r.stopping:
			return
		}
		for more := true; more; {
			select {
			case answer := <-r.readRequests:
				waiting = append(waiting, answer)
			default:
				more = false
			}
		}
		err := r.confirm()
		for _, answer := range waiting {
			answer <- err
		}
	}
}

// confirm makes sure that a majority of the voters still follows this leader. Raft's VerifyLeader
// starts the round, but it also counts servers without a vote, and answers to earlier heartbeats.
// So confirm counts the answers of the voters itself.
func (r *Replica) confirm() error {
	start := r.peers.nextSequence()
	term := r.raft.CurrentTerm()
	if err := r.raft.VerifyLeader().Error(); err != nil {
		return fmt.Errorf("%w: %w", ErrNotLeader, err)
	}
	patience := time.NewTimer(r.cfg.Heartbeat)
	defer patience.Stop()
	for {
		others := r.otherVoters()
		count, changed := r.peers.countLeaderConfirmations(others, term, start)
		if count >= (len(others)+1)/2 { // with our own vote, these are more than half
			break
		}
		select {
		case <-changed:
		case <-r.stopping:
			return ErrStopped
		case <-patience.C:
			return fmt.Errorf("%w: no majority of the voters answered within %v", ErrNotLeader, r.cfg.Heartbeat)
		}
	}
	if r.raft.State() != raft.Leader || r.raft.CurrentTerm() != term {
		return ErrNotLeader
	}
	return nil
}

// otherVoters returns the ids of all voters except this server.
func (r *Replica) otherVoters() []string {
	var ids []string
	for _, s := range r.raft.GetConfiguration().Configuration().Servers {
		if s.Suffrage == raft.Voter && string(s.ID) != r.cfg.ID {
			ids = append(ids, string(s.ID))
		}
	}
	return ids
}

// Covered returns the last index up to which a state at the given index has all committed entries.
// It is higher than the given index if only raft's own entries follow, which machines do not get.
// Without that, an idle follower would always seem to be behind ReadIndex.
func (r *Replica) Covered(index uint64) uint64 {
	committed := r.raft.AppliedIndex()
	for next := index + 1; next <= committed; next++ {
		var entry raft.Log
		if err := r.disk.GetLog(next, &entry); err != nil {
			break
		}
		if entry.Type != raft.LogNoop && entry.Type != raft.LogBarrier {
			break
		}
		index = next
	}
	return index
}

// Applied returns the last index up to which this server's machine has all entries.
func (r *Replica) Applied() uint64 { return r.Covered(r.fsm.applied.Load()) }
