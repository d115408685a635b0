package decisions

import "sync"

// keyLocks is a mutex for each key. The zero value is ready for use.
type keyLocks struct {
	held sync.Map // a channel that is closed on release, by key
}

func (l *keyLocks) lock(key string) (unlock func()) {
	released := make(chan struct{})
	for {
		other, isHeld := l.held.LoadOrStore(key, released)
		if !isHeld {
			break
		}
		<-other.(chan struct{})
	}
	return func() {
		l.held.Delete(key)
		close(released)
	}
}
