//go:build linux || darwin || freebsd || netbsd || openbsd || dragonfly

package durable

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"time"
)

// ErrLocked is returned if another process holds the lock.
var ErrLocked error = syscall.EWOULDBLOCK

const retryInterval = 20 * time.Millisecond

// Lock takes an exclusive lock on the file "lock" in dir. The system releases the lock when the
// returned file is closed or the process exits. If another process holds the lock, Lock waits up to
// timeout and then returns [ErrLocked].
func Lock(dir string, timeout time.Duration) (*os.File, error) {
	f, err := os.OpenFile(filepath.Join(dir, "lock"), os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, err
	}
	for deadline := time.Now().Add(timeout); ; time.Sleep(retryInterval) {
		err = syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
		if !errors.Is(err, ErrLocked) || !time.Now().Before(deadline) {
			break
		}
	}
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}
