//go:build !(linux || darwin || freebsd || netbsd || openbsd || dragonfly)

package durable

import (
	"errors"
	"os"
	"path/filepath"
	"time"
)

// ErrLocked exists so that callers compile on every system. Lock never returns it on this system.
var ErrLocked = errors.New("another process holds the lock")

// Lock opens the file "lock" in dir but does not lock it, because locking is not implemented for
// this system. The operator must make sure that only one process uses the directory.
func Lock(dir string, _ time.Duration) (*os.File, error) {
	return os.OpenFile(filepath.Join(dir, "lock"), os.O_CREATE|os.O_RDWR, 0o600)
}
