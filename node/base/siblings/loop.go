// Package siblings copies own data between the nodes of one institution, which are called siblings.
// Each kind brings its own calls and formats, as an [owndata.CopyStep]. This package decides when the
// steps run, and what happens if a sibling does not answer.
//
// Own data, such as exceptions, the inbox, holds and escrows, is not part of the replicated state. Siblings
// copy it from each other every second, and acknowledge changes without coordinating. Package conflicts
// reports an acknowledged change that a merge has discarded.
package siblings

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/risknet/risknet/internal/sys/loop"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/owndata"
	"github.com/risknet/risknet/risk"
)

const (
	// Interval is how often each step runs for each sibling.
	Interval = time.Second
	// pauseFactor is the pause after a copy, as a multiple of the copy's duration. It keeps a node
	// from recopying a large, changing set every second. The shorter of the last two copies counts,
	// because a single one may only have waited for a link to come back.
	pauseFactor = 10
	// copyTimeout bounds one background copy.
	copyTimeout = 30 * time.Second
)

// Run runs each step for each sibling every second, until ctx is done. The copies are independent, so
// a hanging sibling or a large set delays no other copy.
func Run(ctx context.Context, e *env.Env, steps ...*owndata.CopyStep) {
	var busy sync.Map      // has a pair of step and sibling during its copy and its pause
	var warnings sync.Map  // the last error that was logged for a pair
	var durations sync.Map // how long the last answered copy of a pair has taken
	var copies sync.WaitGroup
	defer copies.Wait()
	schedule := loop.Schedule{Pause: Interval}
	for range schedule.Rounds(ctx) {
		siblings, _ := e.Siblings() // an unreadable state raises an alarm elsewhere
		for _, sibling := range siblings {
			for _, step := range steps {
				pair, start := [2]any{step, sibling.Node}, time.Now()
				if _, isBusy := busy.LoadOrStore(pair, nil); isBusy {
					continue
				}
				copies.Go(func() {
					defer busy.Delete(pair)
					err := runStep(ctx, e, copyTimeout, step, sibling)
					if IsNoAnswer(err) {
						return
					}
					if last, _ := warnings.Swap(pair, fmt.Sprint(err)); err != nil && last != err.Error() {
						e.Log.Warn("failed to copy from another node of this institution",
							"kind", step.Name, "node", sibling.Name, "error", err)
					}
					took := time.Since(start)
					if previous, isKnown := durations.Swap(pair, took); isKnown {
						env.Pause(ctx, pauseFactor*min(took, previous.(time.Duration))-Interval)
					}
				})
			}
		}
	}
}

// Refresh runs a step now, so that a user sees the same data at every node. It waits up to timeout,
// and skips the siblings that are down. It ignores errors, because [Run] logs the same ones.
func Refresh(ctx context.Context, e *env.Env, timeout time.Duration, step *owndata.CopyStep) {
	siblings, _ := e.Siblings()
	var copies sync.WaitGroup
	for _, sibling := range slices.DeleteFunc(siblings, e.DownSiblings.Has) {
		copies.Go(func() { _ = runStep(ctx, e, timeout, step, sibling) })
	}
	copies.Wait()
}

// runStep runs a step once, and records whether the sibling has answered.
func runStep(ctx context.Context, e *env.Env, limit time.Duration, step *owndata.CopyStep, from *risk.NodeRecord) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	err := Copy(ctx, e, step, from)
	if status.Code(err) != codes.Canceled { // a caller that has left says nothing about the sibling
		e.DownSiblings.Set(from, IsNoAnswer(err))
	}
	return err
}

// Copy runs a step once, and records it if the node now has all that the sibling had.
func Copy(ctx context.Context, e *env.Env, step *owndata.CopyStep, from *risk.NodeRecord) error {
	startedAt := e.Now()
	err := step.Run(ctx, from)
	if err == nil {
		e.OwnData.RecordCopy(step, from.Node, startedAt)
	}
	return err
}

// MergeAll merges each part of the stream that a call has returned with err.
func MergeAll[Part any](stream grpc.ServerStreamingClient[Part], err error, merge func(*Part) error) error {
	for err == nil {
		var part *Part
		if part, err = stream.Recv(); err == nil {
			err = merge(part)
		}
	}
	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}

// IsNoAnswer reports whether err means that a node has not answered.
func IsNoAnswer(err error) bool {
	return slices.Contains([]codes.Code{codes.Unavailable, codes.DeadlineExceeded, codes.Canceled}, status.Code(err))
}
