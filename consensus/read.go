package consensus

import (
	"context"
	"fmt"

	"github.com/hashicorp/raft"
)

// ReadIndex returns the last index that was committed when it was called. To be certain of that, a
// majority of the voters must confirm this leader after the call. A state that covers this index
// (see Covered) was up to date at the time of the call.
//
// Only a leader that is Ready can do this. Others return ErrNotLeader. Callers share the
// confirmations: a call may wait up to 100 ms for the next round of heartbeats to the voters.
func (r *Replica) ReadIndex(ctx context.Context) (uint64, error) {
	term, err := r.awaitReady(ctx)
	if err != nil {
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
		if r.termIfLeader() != term {
			return 0, ErrNotLeader // the index is from a term that has ended
		}
		return index, nil
	case <-ctx.Done():
		return 0, fmt.Errorf("read index: %w", context.Cause(ctx))
	}
}

// otherVoters returns the ids of all voters except this server.
func (r *Replica) otherVoters() []string {
	var ids []string
	for _, s := range r.voters() {
		if s.ID != r.cfg.ID {
			ids = append(ids, s.ID)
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
