package web

import (
	"context"
	"net/http"
	"strconv"
	"sync"
	"time"
)

// Task is a long-running background job, such as an import. It keeps running when the user leaves
// the page, and is canceled when the console shuts down.
type Task struct {
	Done chan struct{}
	// Result and err are valid once done is closed.
	Result any
	Err    error

	mu              sync.Mutex
	currentProgress Progress
}

// Progress is the state of a running task, rendered by the "progress" template in parts.html.
type Progress struct {
	Text        string // the current step, already translated
	Done, Total uint64 // Total is 0 if unknown
}

func (t *Task) SetProgress(current Progress) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.currentProgress = current
}

func (t *Task) progress() *Progress {
	t.mu.Lock()
	defer t.mu.Unlock()
	snapshot := t.currentProgress
	return &snapshot
}

// HasEnded reports whether the task has finished and its result is available.
func (t *Task) HasEnded() bool {
	select {
	case <-t.Done:
		return true
	default:
		return false
	}
}

// TaskSet holds a console's tasks. Finished tasks are kept so that their pages can be reloaded.
type TaskSet struct {
	Context context.Context //nolint:containedctx // tasks outlive the request that starts them
	Stop    context.CancelFunc
	Running *sync.WaitGroup

	mu       *sync.Mutex
	byNumber []*Task
}

func NewTaskSet() TaskSet {
	ctx, stop := context.WithCancel(context.Background())
	return TaskSet{Context: ctx, Stop: stop, Running: &sync.WaitGroup{}, mu: &sync.Mutex{}}
}

// Start runs work in the background and returns the task's number for [TaskSet.Get].
func (s *TaskSet) Start(work func(ctx context.Context, t *Task) (any, error)) (number int) {
	t := &Task{Done: make(chan struct{})}
	s.Running.Go(func() {
		defer close(t.Done)
		t.Result, t.Err = work(s.Context, t)
	})
	s.mu.Lock()
	defer s.mu.Unlock()
	s.byNumber = append(s.byNumber, t)
	return len(s.byNumber) - 1
}

// Get returns the task with the given number, or nil.
func (s *TaskSet) Get(number int) *Task {
	s.mu.Lock()
	defer s.mu.Unlock()
	if number < 0 || number >= len(s.byNumber) {
		return nil
	}
	return s.byNumber[number]
}

// How long shutdown waits for running requests and for running tasks.
const (
	RequestShutdownTimeout = 300 * time.Millisecond
	taskShutdownTimeout    = 300 * time.Millisecond
)

// Shutdown cancels all tasks and waits up to taskShutdownTimeout for them to return. A task that is
// parsing a large workbook may take longer, but nothing is lost if the process exits first.
func (s *TaskSet) Shutdown() {
	s.Stop()
	done := make(chan struct{})
	go func() {
		s.Running.Wait()
		close(done)
	}()
	select {
	case <-done:
	case <-time.After(taskShutdownTimeout):
	}
}

// ShowProgress renders a task's progress page, which reloads until the task finishes.
func (pc *Page) ShowProgress(title string, t *Task) error {
	return pc.Render(http.StatusOK, "progress.html", title, "", t.progress())
}

// Wait blocks until the task ends or maxWait has passed. Callers use it to skip the progress page
// for short tasks.
func (t *Task) Wait(maxWait time.Duration) {
	select {
	case <-t.Done:
	case <-time.After(maxWait):
	}
}

// progressDelay is how long a page waits for a task before showing its progress instead.
const progressDelay = 400 * time.Millisecond

// TaskResult returns the result of the task whose number is in the path variable pathVar. If the
// task is still running, it renders a progress page and returns the zero value and a nil error.
func TaskResult[T any](pc *Page, pathVar, title string) (result T, err error) {
	number, err := strconv.Atoi(pc.PathValue(pathVar))
	if err != nil {
		return result, ErrPageNotFound
	}
	t := pc.Session.Tasks.Get(number)
	if t == nil {
		return result, Errorf("path: this result is no longer available in the console; start again")
	}
	select {
	case <-t.Done:
	case <-time.After(progressDelay):
		return result, pc.ShowProgress(title, t)
	}
	if t.Err != nil {
		return result, t.Err
	}
	result, isExpected := t.Result.(T)
	if !isExpected {
		return result, ErrPageNotFound
	}
	return result, nil
}
