package copies

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/sys/cores"
	"github.com/risknet/risknet/node/base/recordlog"
	"github.com/risknet/risknet/node/base/siblings"
	"github.com/risknet/risknet/risk"
)

const (
	// The pause between two rounds doubles from busyPause to idlePause while the sibling writes nothing.
	busyPause, idlePause = 100 * time.Millisecond, 500 * time.Millisecond
	// A sibling is silent once a call has taken maxSilence. The call goes on, because its link may only be slow.
	maxSilence, callTimeout = 2 * time.Second, 10 * time.Second
)

// follower copies the logs of one sibling, in rounds of one call each.
type follower struct {
	*Keeper
	id   risk.ID
	name string
	wake chan struct{}
	stop context.CancelFunc // nil until Run has started the follower

	progressMu sync.Mutex
	last       progress
}

// progress is the state after a round.
type progress struct {
	recordlog.Backlog // of all logs
	// currentAt is the start of the last round after which only old history was left, and untilMs is the same by the
	// node's clock. Both are zero before the first.
	currentAt  time.Time
	untilMs    int64
	completeAt time.Time // likewise with nothing left; at first, the follower's start
	followedMs int64     // the first untilMs
	lost       []*apiv1.LostPeriod

	calledAt time.Time // zero between calls
	err      error
	changed  chan struct{} // closed after the next round
}

func (p *progress) isSilent() bool {
	return p.err != nil || !p.calledAt.IsZero() && time.Since(p.calledAt) >= maxSilence
}

// isBehind reports whether the sibling is known to have recent records that the logs have lacked for a while.
func (p *progress) isBehind() bool { return p.Bytes > 0 && time.Since(p.currentAt) > maxSilence }

func (f *follower) progress() progress {
	f.progressMu.Lock()
	defer f.progressMu.Unlock()
	return f.last
}

func (f *follower) update(change func(*progress)) {
	f.progressMu.Lock()
	defer f.progressMu.Unlock()
	change(&f.last)
}

func (f *follower) run(ctx context.Context) {
	sources := make([]*recordlog.Source, len(f.logs))
	for i, log := range f.logs {
		sources[i] = log.NewSource()
		defer sources[i].Close()
	}
	defer f.endRound(progress{err: errStopped})
	isGivenBack, pause := false, busyPause
	for ctx.Err() == nil {
		next, started, startedMs := f.progress(), time.Now(), f.env.Now().UnixMilli()
		resp, err := f.call(ctx, sources)
		answered := time.Now()
		if pause = min(2*pause, idlePause); hasData(resp) {
			pause = busyPause
		}
		if err == nil {
			err = f.apply(sources, resp, &next)
		}
		f.logChanges(&next, err)
		next.err = err
		wait := pause
		if err == nil && next.Bytes == 0 {
			next.currentAt, next.untilMs, next.followedMs = started, startedMs, cmp.Or(next.followedMs, startedMs)
		}
		switch {
		case err != nil:
		case next.Bytes+next.OldBytes > 0:
			wait = f.pauseForChecks(time.Since(answered))
		case !isGivenBack:
			for _, log := range f.logs {
				log.NoteGivenBack(resp.FollowedSinceMs, f.newestRecordOf(f.env.Config.Name))
			}
			isGivenBack = true
			fallthrough
		default:
			next.completeAt = started
		}
		f.endRound(next)
		select {
		case <-f.wake:
		case <-time.After(wait):
		case <-ctx.Done():
		}
	}
}

// pauseForChecks returns the pause after some work on a backlog. A node that answers checks leaves them half of a core.
func (f *follower) pauseForChecks(work time.Duration) time.Duration {
	cores.NoteWork()
	recently := f.env.Now().Add(-time.Second).UnixMilli()
	if slices.ContainsFunc(f.logs, func(log Log) bool { return log.HasWrittenSince(recently) }) {
		return work
	}
	return 0
}

func hasData(resp *apiv1.CopyLogsResponse) bool {
	for _, log := range resp.GetLogs() {
		if slices.ContainsFunc(log.Parts, func(part *apiv1.SegmentPart) bool { return len(part.Data) > 0 }) {
			return true
		}
	}
	return false
}

var errStopped = status.Error(codes.Unavailable, "the node is no longer followed")

func (f *follower) call(ctx context.Context, sources []*recordlog.Source) (*apiv1.CopyLogsResponse, error) {
	records, _ := f.env.Siblings() // read for each call, because the address may change
	i := slices.IndexFunc(records, func(n *risk.NodeRecord) bool { return n.Node == f.id })
	if i < 0 {
		return nil, errStopped
	}
	conn, err := f.env.Dial(records[i])
	if err != nil {
		return nil, err
	}
	req := &apiv1.CopyLogsRequest{Node: f.env.Config.Name, Logs: map[string]*apiv1.LogRequest{}}
	for i, log := range f.logs {
		req.Logs[log.Name] = sources[i].Request()
	}
	if f.Counts != nil {
		req.Counts = f.Counts.Request()
	}
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	f.update(func(p *progress) { p.calledAt = time.Now() })
	defer f.update(func(p *progress) { p.calledAt = time.Time{} })
	return apiv1.NewSiblingsClient(conn).CopyLogs(ctx, req)
}

// apply stores a response, and sets the backlog and the losses in p.
func (f *follower) apply(sources []*recordlog.Source, resp *apiv1.CopyLogsResponse, p *progress) (err error) {
	p.Backlog, p.lost = recordlog.Backlog{}, nil
	for _, part := range resp.Counts {
		err = errors.Join(err, f.Counts.Receive(part))
	}
	for i, log := range f.logs {
		part := resp.Logs[log.Name]
		if part == nil {
			continue
		}
		b, applyErr := sources[i].Apply(part)
		err = errors.Join(err, applyErr)
		p.Bytes, p.OldBytes, p.NeededBytes = p.Bytes+b.Bytes, p.OldBytes+b.OldBytes, p.NeededBytes+b.NeededBytes
		p.OldUntil = max(p.OldUntil, b.OldUntil)
		p.lost = append(p.lost, part.Lost...)
	}
	return err
}

// logChanges must precede the end of the round. A sibling of an earlier release counts as down.
func (f *follower) logChanges(next *progress, err error) {
	last := f.progress()
	isDown := siblings.IsNoAnswer(err) || status.Code(err) == codes.Unimplemented
	if err != nil && !isDown && (last.err == nil || last.err.Error() != err.Error()) {
		f.env.Log.Warn("failed to copy from another node of this institution", "kind", "history", "node", f.name, "error", err)
	}
	if next.NeededBytes > 0 && last.NeededBytes == 0 {
		f.env.Log.Error("alarm", "error", errTooLarge, "node", f.name, "needed_bytes", next.NeededBytes)
	}
}

func (f *follower) endRound(next progress) {
	f.update(func(p *progress) {
		close(p.changed)
		next.changed = make(chan struct{})
		*p = next
	})
	signal(f.Copied)
}

func signal(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
