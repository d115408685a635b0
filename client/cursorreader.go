package client

import (
	"context"

	"google.golang.org/grpc"
)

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
		for err == nil {
			var item *T
			if item, err = stream.Recv(); err != nil {
				break
			}
			if visitErr = visit(item); visitErr != nil {
				return visitErr
			}
			after = r.cursor(item)
		}
		if isEOF(err) {
			return nil
		}
		return err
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
		if !pause(ctx, wait) {
			return ctx.Err()
		}
	}
}
