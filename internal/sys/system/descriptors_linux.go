package system

import (
	"errors"
	"math"
	"os"
	"syscall"
)

const descriptorsDir = "/proc/self/fd"

// CountDescriptors returns the number of open file descriptors and their limit, or zeros if they are not known.
func CountDescriptors() (open, limit int) {
	var rlimit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &rlimit); err != nil {
		return 0, 0
	}
	limit = int(min(rlimit.Cur, math.MaxInt32))
	if info, err := os.Stat(descriptorsDir); err == nil && info.Size() > 0 {
		return int(info.Size()), limit // from Linux 6.2 on, the size is the count
	}
	entries, err := os.ReadDir(descriptorsDir)
	if errors.Is(err, syscall.EMFILE) {
		return limit, limit
	}
	if err != nil {
		return 0, 0
	}
	return len(entries), limit
}
