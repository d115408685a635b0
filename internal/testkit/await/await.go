// Package await lets tests wait for a network, a process or a disk.
//
// Its deadlines are very generous, because the machine may be busy. Long deadlines do not slow down
// a passing test.
package await

import (
	"context"
	"errors"
	"testing"
	"time"
)

// Patience is the longest time that a test waits. Use it directly where neither Context nor
// Condition fits, for example as the deadline of a connection.
const Patience = 5 * time.Minute

const pollInterval = 10 * time.Millisecond

var errTimeLimit = errors.New("timed out waiting")

// Context returns a context for a call that may hang. The context expires after [Patience]. If the
// "go test" timeout comes first, the context expires shortly before that timeout, so that the test
// can still report a useful error.
func Context(t testing.TB) context.Context {
	ctx, cancel := withTimeLimit(t)
	t.Cleanup(cancel)
	return ctx
}

// Condition waits until the condition is true, and fails the test if that takes too long.
func Condition(t testing.TB, description string, isTrue func() bool) {
	t.Helper()
	ctx, cancel := withTimeLimit(t)
	defer cancel()
	ticker := time.NewTicker(pollInterval)
	defer ticker.Stop()
	for !isTrue() {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			t.Fatalf("%v: %s", context.Cause(ctx), description)
		}
	}
}

func withTimeLimit(t testing.TB) (context.Context, context.CancelFunc) {
	deadline := time.Now().Add(Patience)
	if test, ok := t.(interface{ Deadline() (time.Time, bool) }); ok {
		if testDeadline, hasDeadline := test.Deadline(); hasDeadline {
			testDeadline = testDeadline.Add(-time.Until(testDeadline) / 10)
			if testDeadline.Before(deadline) {
				deadline = testDeadline
			}
		}
	}
	return context.WithDeadlineCause(t.Context(), deadline, errTimeLimit)
}
