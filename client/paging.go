package client

import (
	"context"

	"google.golang.org/grpc"

	"github.com/risknet/risknet/internal/sys/loop"
)

// reduceLimit subtracts the items of a page from the limit of a request, and reports whether the
// request wants more. A request whose limit was zero wants all items.
func reduceLimit(limit *uint32, count int) (wantsMore bool) {
	if *limit == 0 {
		return true
	}
	*limit -= min(*limit, uint32(count))
	return *limit > 0
}

// collectItems returns the items of all pages, or nil and the first error.
func collectItems[Item, Cursor any](
	cursorOf func(Item) Cursor, fetch func(after Cursor) ([]Item, bool, error),
) ([]Item, error) {
	var start Cursor
	var list []Item
	err := loop.Items(start, cursorOf, fetch, func(item Item) error {
		list = append(list, item)
		return nil
	})
	if err != nil {
		return nil, err
	}
	return list, nil
}

// oncePerID returns a visitor that passes on only the first item with each id. After a failover, the
// next node does not know the cursor, and starts its list again.
func oncePerID[Item interface{ GetId() string }](visit func(Item) error) func(Item) error {
	isSeen := map[string]bool{}
	return func(item Item) error {
		if isSeen[item.GetId()] {
			return nil
		}
		isSeen[item.GetId()] = true
		return visit(item)
	}
}

// changingItem gets a new cursor with each change.
type changingItem interface {
	GetId() string
	GetCursor() uint64
}

// visitChanges visits the newest version of each item that changed after a cursor, oldest change first.
// It reads all pages first, because a later page repeats an item after a change or a failover. If
// that version were dropped instead, a caller that saves the last cursor would never see the change.
func visitChanges[Item changingItem](after uint64, fetch func(after uint64) ([]Item, bool, error), visit func(Item) error) error {
	var items []Item
	lastIndex := map[string]int{}
	fetchErr := loop.Items(after, Item.GetCursor, fetch, func(item Item) error {
		lastIndex[item.GetId()] = len(items)
		items = append(items, item)
		return nil
	})
	for i, item := range items {
		if lastIndex[item.GetId()] != i {
			continue
		}
		if err := visit(item); err != nil {
			return err
		}
	}
	return fetchErr
}

// cursorReader reads a resumable stream of items, such as alerts. Cursors are specific to a node,
// so it never fails over.
type cursorReader[T any] struct {
	open   func(ctx context.Context, conn grpc.ClientConnInterface, after uint64) (grpc.ServerStreamingClient[T], error)
	cursor func(*T) uint64
}

// read calls visit for each item after the cursor, in order. If follow is set, it then waits for
// new items until ctx is done, and resumes from the last item after a lost connection.
func (r cursorReader[T]) read(ctx context.Context, c *Client, after uint64, follow bool, visit func(*T) error) error {
	var visitErr error
	readStream := func(ctx context.Context, conn grpc.ClientConnInterface) error {
		stream, err := r.open(ctx, conn, after)
		if err != nil {
			return err
		}
		return loop.Receive(stream, func(item *T) error {
			visitErr = visit(item)
			after = r.cursor(item)
			return visitErr
		})
	}
	for wait := minRetryPause; ; wait = nextWait(wait) {
		previousCursor := after
		streamCtx, cancel := context.WithCancel(ctx) // ends the stream if readStream returns early
		address, err := c.attempt(streamCtx, false, readStream)
		cancel()
		if visitErr != nil {
			return visitErr
		}
		if !follow || !retryable(err) && err != nil {
			return wrapCallError(address, err)
		}
		if after != previousCursor {
			wait = minRetryPause
		}
		if !loop.Pause(ctx, wait) {
			return ctx.Err()
		}
	}
}
