package node

import (
	"context"
	"errors"
	"time"
)

// Payment checks read an in-memory view of the state. To learn how old that view is, a node
// periodically asks the leader for the commit index. Once the view reaches that index, it contains
// everything that was committed before the node asked. The age of the view is therefore measured
// from the time at which the node asked.

// commitMark records that, at the given time, nothing beyond index was committed.
type commitMark struct {
	at    time.Time
	index uint64
}

// pendingMarks holds the marks that the view has not reached yet, oldest first. During a large
// import, a node may never reach the newest mark. It still reaches the older marks, so its data
// does not become stale.
type pendingMarks []commitMark

// maxPendingMarks bounds the queue on a node that has stopped applying entries.
const maxPendingMarks = 1024

func (marks *pendingMarks) add(m commitMark) {
	if len(*marks) == maxPendingMarks {
		*marks = (*marks)[:maxPendingMarks-1]
	}
	*marks = append(*marks, m)
}

// lag returns the age of the oldest mark, or zero if there is none.
func (marks pendingMarks) lag(now time.Time) time.Duration {
	if len(marks) == 0 {
		return 0
	}
	return max(0, now.Sub(marks[0].at))
}

// removeUpTo removes the marks up to index, and returns the time of the last mark removed. It returns
// false if it removed none.
func (marks *pendingMarks) removeUpTo(index uint64) (at time.Time, ok bool) {
	for len(*marks) > 0 && (*marks)[0].index <= index {
		at, ok, *marks = (*marks)[0].at, true, (*marks)[1:]
	}
	return at, ok
}

// trackFreshness keeps the view's age up to date until ctx is done.
func (n *Node) trackFreshness(ctx context.Context) error {
	n.replication.followLeader(ctx, func(at time.Time, hasCaughtUp bool) {
		if err := n.keys.Err(); err != nil {
			if hasCaughtUp {
				n.stop(err) // a required token key is missing
			}
			return
		}
		n.checker.MarkViewComplete(at)
		if !hasCaughtUp {
			return
		}
		if err := n.recovery.initialSyncState.finish(); err != nil {
			n.log.Warn("cannot record that this node has caught up", "error", err)
		}
	})
	return nil
}

// freshnessCallback is called when the view contains everything committed before the given time.
// hasCaughtUp is true if no marks are pending.
type freshnessCallback func(at time.Time, hasCaughtUp bool)

// followLeader polls the leader for marks until ctx is done, and calls onFresh whenever the view
// reaches a mark.
func (r *replication) followLeader(ctx context.Context, onFresh freshnessCallback) {
	poller := &leaderPoller{requestInterval: r.cfg.Stale.AskEvery, now: r.now, fetch: r.fetchCommitMark,
		viewIndex: r.viewIndex, raftIndex: r.raft.Applied, onFresh: onFresh}
	poller.run(ctx)
}

// viewIndex returns the last log index in the view. The view can lag behind the store: after a
// snapshot, checks use the old view until the new lookup filter is built.
func (r *replication) viewIndex() uint64 { return r.checker.Load().Version }

// fetchCommitMark asks the leader for the commit index. isValid is false if the request fails or
// the response cannot be trusted. For example, a leader whose commit index is below our applied
// index must have a different history.
func (r *replication) fetchCommitMark(ctx context.Context, lag time.Duration) (mark commitMark, isValid bool) {
	requestedAt, applied := r.now(), r.store.Position().Index
	index, leaderTime, err := r.readIndex(ctx, lag)
	isValid = err == nil && index >= applied && loadError(&r.recovery.aheadOfNetworkAlarm) == nil && !errors.Is(loadError(&r.recovery.otherLeader), errTwoNetworks) &&
		(leaderTime.at.IsZero() || r.clocks.compareWithLeader(leaderTime, requestedAt, r.now()))
	return commitMark{requestedAt, index}, isValid && r.checkpoints.diverged.Load() == nil
}
