package console

import (
	"context"
	"net/http"
	"sync"
	"time"
)

// task is a long-running background job, such as an import. It keeps running when the user leaves
// the page, and is canceled when the console shuts down.
type task struct {
	done chan struct{}
	// result and err are valid once done is closed.
	result any
	err    error

	mu              sync.Mutex
	currentProgress progress
}

// progress is the state of a running task, rendered by the "progress" template in parts.html.
type progress struct {
	Text        string // the current step, already translated
	Done, Total uint64 // Total is 0 if unknown
}

func (t *task) setProgress(current progress) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.currentProgress = current
}

func (t *task) progress() *progress {
	t.mu.Lock()
	defer t.mu.Unlock()
	snapshot := t.currentProgress
	return &snapshot
}

// hasEnded reports whether the task has finished and its result is available.
func (t *task) hasEnded() bool {
	select {
	case <-t.done:
		return true
	default:
		return false
	}
}

// taskSet holds a console's tasks. Finished tasks are kept so that their pages can be reloaded.
type taskSet struct {
	context context.Context //nolint:containedctx // tasks outlive the request that starts them
	stop    context.CancelFunc
	running *sync.WaitGroup

	mu       *sync.Mutex
	byNumber []*task
}

func newTaskSet() taskSet {
	ctx, stop := context.WithCancel(context.Background())
	return taskSet{context: ctx, stop: stop, running: &sync.WaitGroup{}, mu: &sync.Mutex{}}
}

// start runs work in the background and returns the task's number for [taskSet.get].
func (s *taskSet) start(work func(ctx context.Context, t *task) (any, error)) (number int) {
	t := &task{done: make(chan struct{})}
	s.running.Go(func() {
		defer close(t.done)
		t.result, t.err = work(s.context, t)
	})
	s.mu.Lock()
	defer s.mu.Unlock()
	s.byNumber = append(s.byNumber, t)
	return len(s.byNumber) - 1
}

// get returns the task with the given number, or nil.
func (s *taskSet) get(number int) *task {
	s.mu.Lock()
	defer s.mu.Unlock()
	if number < 0 || number >= len(s.byNumber) {
		return nil
	}
	return s.byNumber[number]
}

// How long shutdown waits for running requests and for running tasks.
const (
	requestShutdownTimeout = 300 * time.Millisecond
	taskShutdownTimeout    = 300 * time.Millisecond
)

// shutdown cancels all tasks and waits up to taskShutdownTimeout for them to return. A task that is
// parsing a large workbook may take longer, but nothing is lost if the process exits first.
func (s *taskSet) shutdown() {
	s.stop()
	done := make(chan struct{})
	go func() { s.running.Wait(); close(done) }()
	select {
	case <-done:
	case <-time.After(taskShutdownTimeout):
	}
}

// showProgress renders a task's progress page, which reloads until the task finishes.
func (pc *pageContext) showProgress(title string, t *task) error {
	return pc.render(http.StatusOK, "progress.html", title, "", t.progress())
}
