package node

import (
	"context"
	"errors"
	"time"

	"github.com/risknet/risknet/node/env"
)

// A node regularly asks the leader for the index that a majority has committed. Once the view has this index, it has
// everything that was committed at the time of the question. The age of the node's data counts from that time.

// commitMark says that no entry after an index was committed at a time.
type commitMark struct {
	at    time.Time
	index uint64
}

// pendingMarks has the marks whose index is not in the view yet, the oldest first. During an import, a node may always
// be a little behind the newest mark. It still reaches the older ones, so its data does not become stale.
type pendingMarks []commitMark

// maxPendingMarks limits the marks of a node that applies nothing.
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

// reach removes the marks up to an index, and returns the time of the newest of them. It returns false if there is none.
func (marks *pendingMarks) reach(index uint64) (at time.Time, ok bool) {
	for len(*marks) > 0 && (*marks)[0].index <= index {
		at, ok, *marks = (*marks)[0].at, true, (*marks)[1:]
	}
	return at, ok
}

// freshen keeps the age of the view up to date, until the context ends.
func (n *Node) freshen(ctx context.Context) error {
	n.replication.followLeader(ctx, func(at time.Time, hasCaughtUp bool) {
		if err := n.keys.Missing(); err != nil {
			if hasCaughtUp {
				n.stop(err) // the epoch of the missing key is still open
			}
			return
		}
		n.checker.SetFresh(at)
		if !hasCaughtUp {
			return
		}
		if err := n.recovery.initial.finish(); err != nil {
			n.log.Warn("it could not be saved that this node has caught up", "error", err)
		}
	})
	return nil
}

// onReached is called when the view has everything that was committed at a time. HasCaughtUp is true if this is the time
// of the newest question.
type onReached func(at time.Time, hasCaughtUp bool)

// followLeader asks the leader for marks, and calls reached when the view gets to one, until the context ends.
func (r *replication) followLeader(ctx context.Context, reached onReached) {
	var pending pendingMarks
	for {
		pause := r.cfg.Stale.AskEvery
		if mark, isValid := r.askCommitMark(ctx, pending.lag(r.now())); !isValid {
			pending = nil
		} else if pending.add(mark); r.awaitMarks(ctx, &pending, reached) {
			pause = 0 // awaitMarks has waited
		}
		if !env.Pause(ctx, pause) {
			return
		}
	}
}

// markPoll is how often awaitMarks compares the view with the marks.
const markPoll = 10 * time.Millisecond

// awaitMarks waits until the view has reached all marks. It returns true if marks are left when the next question is due.
func (r *replication) awaitMarks(ctx context.Context, pending *pendingMarks, reached onReached) (isBehind bool) {
	for i := range max(1, int(r.cfg.Stale.AskEvery/markPoll)) {
		index := r.viewIndex()
		// Applied also counts raft's own entries, which no view gets. But it reads the next entry of the log, which
		// is a whole report under load. So it is called only every tenth time.
		if i%10 == 0 && index < (*pending)[len(*pending)-1].index {
			index = max(index, r.raft.Applied())
		}
		if at, ok := pending.reach(index); ok {
			reached(at, len(*pending) == 0)
		}
		if len(*pending) == 0 || !env.Pause(ctx, markPoll) {
			return false
		}
	}
	return true
}

// viewIndex returns the last index in the view that checks use. The state has an index earlier: after a snapshot, checks
// use the old view until the new filter is built.
func (r *replication) viewIndex() uint64 { return r.checker.Load().Version }

// askCommitMark asks the leader for the index that a majority has committed. IsValid is false if there is no answer, or
// if this node must not rely on it. For example, entries that are applied here were committed. So a leader that has
// committed less has another history.
func (r *replication) askCommitMark(ctx context.Context, lag time.Duration) (mark commitMark, isValid bool) {
	asked, applied := r.now(), r.store.Position().Index
	index, common, err := r.readIndex(ctx, lag)
	isValid = err == nil && index >= applied && loadError(&r.recovery.ahead) == nil && !errors.Is(loadError(&r.recovery.otherLeader), errTwoNetworks) &&
		(common.at.IsZero() || r.clocks.compareWithLeader(common, asked, r.now()))
	return commitMark{asked, index}, isValid && r.checkpoints.diverged.Load() == nil
}
