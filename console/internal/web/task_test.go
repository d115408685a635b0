package web

import (
	"context"
	"testing"
	"time"
)

// Shutdown must not hang on a task that ignores cancellation, such as one parsing a large workbook.
func TestShutdownDoesNotWaitForStuckTask(t *testing.T) {
	tasks, blocked := NewTaskSet(), make(chan struct{})
	defer close(blocked)
	tasks.Start(func(context.Context, *Task) (any, error) { <-blocked; return 0, nil })
	done := make(chan struct{})
	go func() { tasks.Shutdown(); close(done) }()
	select {
	case <-done:
	case <-time.After(time.Minute):
		t.Error("shutdown did not return within a minute")
	}
}
