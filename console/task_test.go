package console

import (
	"context"
	"testing"
	"time"
)

// A task that reads a large workbook does not notice that the console is told to end.
func TestConsoleEndsInMiddleOfFile(t *testing.T) {
	tasks, never := newTaskSet(), make(chan struct{})
	defer close(never)
	tasks.start(func(context.Context, *task) (any, error) { <-never; return 0, nil })
	ended := make(chan struct{})
	go func() { tasks.shutdown(); close(ended) }()
	select {
	case <-ended:
	case <-time.After(time.Minute):
		t.Error("the console has not ended within a minute")
	}
}
