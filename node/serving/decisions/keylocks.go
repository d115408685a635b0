package decisions

import "sync"

// keyLocks is a mutex for each key. The zero value is ready for use.
type keyLocks struct {
	mu   sync.Mutex
	held map[string]chan struct{} // closed on release; nil until somebody waits
}

func (l *keyLocks) lock(key string) (unlock func()) {
	for released := l.tryLock(key); released != nil; released = l.tryLock(key) {
		<-released
	}
	return func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		if released := l.held[key]; released != nil {
			close(released)
		}
		delete(l.held, key)
	}
}

// tryLock returns nil if it has taken the lock, and otherwise a channel to wait for.
func (l *keyLocks) tryLock(key string) (released chan struct{}) {
	l.mu.Lock()
	defer l.mu.Unlock()
	released, isHeld := l.held[key]
	if l.held == nil {
		l.held = map[string]chan struct{}{}
	}
	if isHeld && released == nil {
		released = make(chan struct{})
	}
	l.held[key] = released
	return released
}
