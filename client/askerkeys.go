package client

import (
	"context"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// keyringRequest is a request for a new keyring. The done channel is closed when the request finishes.
type keyringRequest struct {
	old  *Keyring
	done chan struct{}
}

// minRenewInterval is the minimum time between two keyring requests. Without it, a node that is ahead of the
// client's own node would trigger useless requests until the client's node caught up.
const minRenewInterval = 50 * time.Millisecond

// renewKeys fetches a new keyring in the background, unless old has already been replaced or a fetch is in
// progress. It is safe for concurrent use.
func (a *Asker) renewKeys(old *Keyring) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.closed || a.keyringFetch.Load() != nil || a.keys.Load() != old || time.Since(a.keysFetchedAt) < minRenewInterval {
		return
	}
	f := &keyringRequest{old: old, done: make(chan struct{})}
	a.keyringFetch.Store(f)
	a.group.Go(func() {
		ctx, cancel := context.WithTimeout(a.ctx, askTimeout)
		defer cancel()
		var keys *Keyring
		err := a.callOwnNodes(ctx, func(ctx context.Context, conn grpc.ClientConnInterface) (err error) {
			keys, err = fetchKeyring(ctx, conn)
			return err
		})
		if err == nil {
			a.keys.Store(keys)
		}
		a.mu.Lock()
		a.keysFetchedAt = time.Now()
		a.mu.Unlock()
		a.keyringFetch.Store(nil)
		close(f.done)
	})
}

// notifyChange wakes the checks that are waiting for a node.
func (a *Asker) notifyChange() {
	next := make(chan struct{})
	close(*a.changed.Swap(&next))
}

func (a *Asker) timeSinceStart() time.Duration { return time.Since(a.createdAt) }

// hedgeAfter returns how long a check waits for its first node before it asks a second one. Zero means that no second
// node is asked.
func (a *Asker) hedgeAfter() time.Duration {
	switch {
	case !a.cfg.Hedge.On || len(a.nodes) < 2:
		return 0
	case a.cfg.Hedge.After > 0:
		return a.cfg.Hedge.After
	default:
		return a.recentLatencies.p95()
	}
}

// timeUntilLaneReady returns how long it will be until any lane (a stream to a node) is usable again.
func (a *Asker) timeUntilLaneReady() time.Duration {
	now, shortest := a.timeSinceStart(), maxOverloadPause
	for _, node := range a.nodes {
		for _, l := range node.lanes {
			shortest = min(shortest, max(0, time.Duration(max(l.pausedUntil.Load(), l.shedUntil.Load()))-now))
		}
	}
	return shortest
}

// isShedding reports whether an overloaded node has requested a pause.
func (a *Asker) isShedding() bool {
	now := a.timeSinceStart()
	for _, node := range a.nodes {
		for _, l := range node.lanes {
			if time.Duration(l.shedUntil.Load()) > now {
				return true
			}
		}
	}
	return false
}

var errShedding = status.Error(codes.ResourceExhausted, "asker: the nodes are overloaded and will not accept this check before its deadline; try again later, or use more nodes")

func (a *Asker) queueFullError() error {
	return status.Errorf(codes.ResourceExhausted, "asker: queue: all queues are full, with %d checks waiting for each stream; send fewer checks at a time, or use more nodes or a longer queue", a.cfg.Queue)
}
