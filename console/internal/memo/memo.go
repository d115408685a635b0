// Package memo keeps results in memory for the pages of a session.
package memo

import (
	"sync"
	"time"
)

// BackgroundValue caches the result of a slow function, so that a page can show the previous result
// while a new one is being computed.
type BackgroundValue[T any] struct {
	mu         sync.Mutex
	cached     T             // the latest result
	readAtMs   int64         // time of the latest result, in Unix ms; zero if none
	refreshing chan struct{} // closed when the refresh ends; nil if none is running
}

// Value returns the cached result without refreshing it.
func (b *BackgroundValue[T]) Value() T {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.cached
}

// IsOlderThan reports whether there is a result, and it is older than age.
func (b *BackgroundValue[T]) IsOlderThan(age time.Duration) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.readAtMs != 0 && time.Since(time.UnixMilli(b.readAtMs)) > age
}

func (b *BackgroundValue[T]) IsRefreshing() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.refreshing != nil
}

// Refresh calls compute in the background, unless a call is already running or the cached result is
// younger than maxAge. If compute fails, the cached result is kept. spawn must run its argument in
// a goroutine. The returned function waits until compute finishes or the timeout expires, then
// returns the cached result and its timestamp.
func (b *BackgroundValue[T]) Refresh(
	maxAge time.Duration, spawn func(func()), compute func() (T, error),
) func(time.Duration) (T, int64) {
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
				b.cached = result
				b.readAtMs = time.Now().UnixMilli()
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

// MaxRecentValues is the capacity of a [RecentValues] buffer. The values contain raw identifiers, so
// they are stored in memory only.
const MaxRecentValues = 20

// RecentValues is a ring buffer of the last MaxRecentValues values. Values are numbered from 0 in
// order of insertion.
type RecentValues[T any] struct {
	mu   sync.Mutex
	next int
	ring [MaxRecentValues]*T
}

func (r *RecentValues[T]) Add(value *T) (number int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.ring[r.next%MaxRecentValues] = value
	r.next++
	return r.next - 1
}

// Get returns the value with the given number, or nil if it has been evicted.
func (r *RecentValues[T]) Get(number int) *T {
	r.mu.Lock()
	defer r.mu.Unlock()
	if number < 0 || number >= r.next || number < r.next-MaxRecentValues {
		return nil
	}
	return r.ring[number%MaxRecentValues]
}

// Find returns the newest matching value, or nil.
func (r *RecentValues[T]) Find(matches func(*T) bool) *T {
	r.mu.Lock()
	defer r.mu.Unlock()
	for number := r.next - 1; number >= max(0, r.next-MaxRecentValues); number-- {
		if value := r.ring[number%MaxRecentValues]; matches(value) {
			return value
		}
	}
	return nil
}
