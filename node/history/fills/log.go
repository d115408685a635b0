package fills

import (
	"context"
	"math"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/check/countlog"
	"github.com/risknet/risknet/internal/sys/fault"
	"github.com/risknet/risknet/node/base/env"
)

const (
	// flushDelay lets records gather. A killed process loses them, unless it has stored their decisions.
	flushDelay = 20 * time.Millisecond
	// batchPause lies between two batches for a sibling.
	batchPause = 100 * time.Millisecond
	// heartbeat is the longest pause of an idle sender, so that the follower notices a dead link.
	heartbeat = time.Second
	// maxCallAge ends a call, so that the follower's permission is verified again.
	maxCallAge = time.Minute
)

var (
	errStopping   = status.Error(codes.Unavailable, "the node is stopping")
	errNoCounters = status.Error(codes.FailedPrecondition, "this node counts no payments")
)

func (k *Keeper) flushLog(ctx context.Context) {
	for k.dir != "" && ctx.Err() == nil {
		changed := k.log.Changed()
		k.Flush()
		select {
		case <-changed:
			env.Pause(ctx, flushDelay)
		case <-ctx.Done():
		}
	}
}

// Flush writes the log, so that a killed process keeps the outcomes that it has confirmed.
func (k *Keeper) Flush() {
	if k.isRunning.Load() && k.dir != "" && k.WriteError() == nil {
		k.logSaveError(k.log.Flush())
	}
}

// trimLog syncs the log, and deletes the records that no checkpoint needs.
func (k *Keeper) trimLog(context.Context) {
	k.Flush() // the disk may have space again
	fault.Point("node: velocity log written, not synced")
	k.logSaveError(k.log.Sync())
	needed := k.log.Ends()
	keep := func(s *saved) {
		for run := range needed {
			needed[run] = min(needed[run], s.positions[run])
		}
	}
	k.mu.Lock()
	if keep(&k.payments); k.isStarting.Load() {
		clear(needed)
	}
	for _, c := range k.counters {
		if c.Store() != nil || c.hasFile {
			keep(&c.saved)
		}
	}
	k.mu.Unlock()
	k.logSaveError(k.log.Trim(k.trustedNow(), k.logBytes, needed))
}

// Close writes the rest of the log, unless the node simulates a crash. The next start replays it.
func (k *Keeper) Close(isAbandoned bool) error {
	if k == nil || k.velocity == nil {
		return nil
	}
	if !isAbandoned && k.isRunning.Load() {
		k.Flush()
		k.logSaveError(k.log.Sync())
		k.saveManifest()
	}
	k.isRunning.Store(false)
	return k.log.Close()
}

// Request returns the ends of the log, for a sibling.
func (k *Keeper) Request() *apiv1.FollowCountsRequest {
	if k.velocity == nil {
		return nil
	}
	return &apiv1.FollowCountsRequest{Ends: k.log.Ends().Advance(countlog.Positions{k.log.Own: math.MaxInt64})}
}

// NextParts returns up to two megabytes that a sibling lacks, and advances its request.
func (k *Keeper) NextParts(req *apiv1.FollowCountsRequest) (parts []*apiv1.FollowCountsResponse) {
	const maxBytes = 1 << 20
	if k.velocity == nil || req.GetEnds() == nil {
		return nil
	}
	ends := k.log.Ends()
	for bytes := 0; bytes < maxBytes && ends.BytesAfter(req.Ends) > 0; {
		at, frames := k.log.Next(req.Ends)
		req.Ends[at.Run], bytes = at.Offset+int64(len(frames)), bytes+len(frames)
		parts = append(parts, &apiv1.FollowCountsResponse{Run: at.Run, Offset: at.Offset, Frames: frames})
	}
	return parts
}

// Receive counts the part of a sibling's log.
func (k *Keeper) Receive(part *apiv1.FollowCountsResponse) error {
	return k.checker.Receive(countlog.Position{Run: part.Run, Offset: part.Offset}, part.Frames, k.OnAllowed)
}

// FollowCounts sends the log to a sibling, with the records of all nodes.
func (k *Keeper) FollowCounts(req *apiv1.FollowCountsRequest, stream grpc.ServerStreamingServer[apiv1.FollowCountsResponse]) error {
	if k.velocity == nil {
		return errNoCounters
	}
	for start := time.Now(); time.Since(start) < maxCallAge; {
		changed := k.log.Changed()
		if err := k.sendNews(req, stream); err != nil {
			return err
		}
		env.Pause(stream.Context(), batchPause)
		select {
		case <-changed:
		case <-time.After(k.statusPause()):
		case <-stream.Context().Done():
		case <-k.env.Closing:
			_ = k.sendNews(req, stream) // the follower may be gone
			return errStopping
		}
	}
	return nil
}

// statusPause is short while a sibling may be waiting for a counter.
func (k *Keeper) statusPause() time.Duration {
	if k.IsCatchingUp() {
		return 0
	}
	return heartbeat
}

// sendNews sends at least the records that the log has now, and then says which counters can be copied.
func (k *Keeper) sendNews(req *apiv1.FollowCountsRequest, stream grpc.ServerStreamingServer[apiv1.FollowCountsResponse]) error {
	for ends := k.log.Ends(); ends.BytesAfter(req.Ends) > 0; {
		parts := k.NextParts(req)
		if len(parts) == 0 {
			return status.Error(codes.InvalidArgument, "ends: the request names no run")
		}
		for _, part := range parts {
			if err := stream.Send(part); err != nil {
				return err
			}
		}
	}
	k.mu.Lock()
	resp := &apiv1.FollowCountsResponse{Current: true, Counters: map[uint64]int64{}, UnloggedUntilMs: k.manifest.UnloggedUntil}
	resp.Loading = k.isStarting.Load() && k.manifest.Filled != nil || k.oldFiles != nil
	if k.oldFiles != nil && k.env.Config.Decisions.AreStored() {
		resp.LogSinceMs = k.manifest.LogSince
	}
	for _, c := range k.counters {
		if c.Stage() == check.CounterReady && !c.HasGap.Load() {
			resp.Counters[c.ID] = c.unloggedUntil
		}
		resp.Loading = resp.Loading || c.Stage() == check.CounterBehind && (c.hasFile || c.isBusy || c.Store() != nil)
	}
	k.mu.Unlock()
	return stream.Send(resp)
}
