package loop

import (
	"context"
	"errors"
	"io"
)

// ErrClosing ends a [Watch] because the node is shutting down. Callers replace it by a text that tells
// their client how to resume.
var ErrClosing = errors.New("the node is shutting down")

// Watch calls look at once, and again after each change. It returns the error of look, that of ctx, or
// [ErrClosing] once closing is closed.
//
// look returns a channel that is closed at the next change, or nil to end the watch. It has to get that
// channel before it reads the data, or it would miss a change between the two.
func Watch(ctx context.Context, closing <-chan struct{}, look func() (changed <-chan struct{}, err error)) error {
	for {
		changed, err := look()
		if err != nil || changed == nil {
			return err
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return ctx.Err()
		case <-closing:
			return ErrClosing
		}
	}
}

// Receive calls visit for each message of a stream. It returns nil at the end of the stream, and else
// the first error of the stream or of visit.
func Receive[Message any](stream interface{ Recv() (Message, error) }, visit func(Message) error) error {
	for {
		message, err := stream.Recv()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		if err := visit(message); err != nil {
			return err
		}
	}
}
