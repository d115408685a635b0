package console

import (
	"sync"
	"time"
)

// backgroundValue caches the result of a slow function, so that a page can show the previous result
// while a new one is being computed.
type backgroundValue[T any] struct {
	mu         sync.Mutex
	cached     T             // the latest result
	readAtMs   int64         // time of the latest result, in Unix ms; zero if none
	refreshing chan struct{} // closed when the refresh ends; nil if none is running
}

// value returns the cached result without refreshing it.
func (b *backgroundValue[T]) value() T {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.cached
}

func (b *backgroundValue[T]) isRefreshing() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.refreshing != nil
}

// refresh calls compute in the background, unless a call is already running or the cached result is
// younger than maxAge. If compute fails, the cached result is kept. spawn must run its argument in
// a goroutine. The returned function waits until compute finishes or the timeout expires, then
// returns the cached result and its timestamp.
func (b *backgroundValue[T]) refresh(maxAge time.Duration, spawn func(func()), compute func() (T, error)) func(time.Duration) (T, int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.refreshing == nil && time.Now().UnixMilli()-b.readAtMs >= maxAge.Milliseconds() {
		done := make(chan struct{})
		b.refreshing = done
		spawn(func() {
			result, err := compute()
			b.mu.Lock()
			defer b.mu.Unlock()
			if err == nil {
				b.cached, b.readAtMs = result, time.Now().UnixMilli()
			}
			b.refreshing = nil
			close(done)
		})
	}
	refreshing := b.refreshing
	return func(timeout time.Duration) (T, int64) {
		if refreshing != nil {
			select {
			case <-refreshing:
			case <-time.After(timeout):
			}
		}
		b.mu.Lock()
		defer b.mu.Unlock()
		return b.cached, b.readAtMs
	}
}
