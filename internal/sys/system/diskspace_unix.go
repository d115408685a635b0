//go:build unix

package system

import (
	"fmt"
	"syscall"
)

// FreeBytes returns the disk space available to unprivileged processes in dir.
func FreeBytes(dir string) (uint64, error) {
	free, _, err := DiskSpace(dir)
	return free, err
}

// DiskSpace is like [FreeBytes], but also returns the size of the disk.
func DiskSpace(dir string) (free, size uint64, err error) {
	var s syscall.Statfs_t
	if err := syscall.Statfs(dir, &s); err != nil {
		return 0, 0, fmt.Errorf("cannot determine the free space in %s: %w", dir, err)
	}
	return s.Bavail * uint64(s.Bsize), s.Blocks * uint64(s.Bsize), nil
}
