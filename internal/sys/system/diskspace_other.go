//go:build !unix

package system

import (
	"fmt"
	"runtime"
)

// FreeBytes always fails, because nodes are not supported on this operating system. A node calls it
// at startup and exits with this error.
func FreeBytes(string) (uint64, error) {
	return 0, fmt.Errorf("nodes do not run on %s; run the node on Linux and use a client profile to connect from this machine", runtime.GOOS)
}

// DiskSpace fails like [FreeBytes].
func DiskSpace(dir string) (free, size uint64, err error) {
	free, err = FreeBytes(dir)
	return free, 0, err
}
