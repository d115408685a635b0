package client

import (
	"context"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// fetch is a request for a new keyring. Done is closed when it ends.
type fetch struct {
	old  *Keyring
	done chan struct{}
}

// renewEvery is the shortest time between two requests for the keyring. Without it, a node that is ahead of the
// client's own node would cause useless requests until the own node has caught up.
const renewEvery = 50 * time.Millisecond

// renewKeys fetches a new keyring in the background, unless that has happened or is going on. Many checks may call it
// at a time.
func (a *Asker) renewKeys(old *Keyring) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.closed || a.keyringFetch.Load() != nil || a.keys.Load() != old || time.Since(a.keysFetchedAt) < renewEvery {
		return
	}
	f := &fetch{old: old, done: make(chan struct{})}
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

// notifyChange wakes the checks that wait for a node.
func (a *Asker) notifyChange() {
	next := make(chan struct{})
	close(*a.changed.Swap(&next))
}

func (a *Asker) sinceBegun() time.Duration { return time.Since(a.began) }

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

// timeToFirstLane returns the time until the first lane can be used again.
func (a *Asker) timeToFirstLane() time.Duration {
	now, first := a.sinceBegun(), maxRetry
	for _, node := range a.nodes {
		for _, l := range node.lanes {
			first = min(first, max(0, time.Duration(max(l.pausedUntil.Load(), l.shedUntil.Load()))-now))
		}
	}
	return first
}

// isShedding reports whether a node has asked for a pause because of its load.
func (a *Asker) isShedding() bool {
	now := a.sinceBegun()
	for _, node := range a.nodes {
		for _, l := range node.lanes {
			if time.Duration(l.shedUntil.Load()) > now {
				return true
			}
		}
	}
	return false
}

var errShedding = status.Error(codes.ResourceExhausted, "asker: the nodes are overloaded and accept no more checks before this check's deadline; try again later, or use more nodes")

func (a *Asker) errFull() error {
	return status.Errorf(codes.ResourceExhausted, "asker: queue: is full, with %d checks waiting for each stream; send fewer checks at a time, or use more nodes or a longer queue", a.cfg.Queue)
}
