package node

import (
	"errors"
	"fmt"
	"os"
	"sync/atomic"
	"syscall"

	"github.com/risknet/risknet/node/env"
)

// The anchor is a set of small files outside the data directory. It records the node's last log
// position, so that the node can detect that its data directory was replaced with an older copy.

// minAnchorBytes is the minimum free space on the anchor's disk.
const minAnchorBytes = 1 << 20

// anchorDisk monitors the free space on the anchor's disk.
type anchorDisk struct {
	dir       string
	minFree   uint64 // in bytes
	free      atomic.Uint64
	hasFailed atomic.Bool // the last write failed because the disk was full
}

func (a *anchorDisk) measure(readFreeBytes func(string) (uint64, error)) error {
	freeBytes, err := readFreeBytes(a.dir)
	if errors.Is(err, os.ErrNotExist) { // the directory is created later, at first start
		freeBytes, err = a.minFree, nil
	}
	if err == nil {
		a.free.Store(freeBytes)
	}
	return err
}

// fullError returns an error if the disk has too little free space for the anchor.
func (a *anchorDisk) fullError() error {
	if freeBytes := a.free.Load(); freeBytes < a.minFree || a.hasFailed.Load() {
		return fmt.Errorf("the disk of this node's anchor is full: %d bytes are free on the disk of %s, and %d are needed. Free some space; the node then resumes automatically", freeBytes, a.dir, a.minFree)
	}
	return nil
}

// isDiskFull reports whether err indicates a full disk or an exceeded quota.
func isDiskFull(err error) bool {
	return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT)
}

// replaceOrOverwrite replaces a file atomically. If the disk has no room for a temporary file, it
// overwrites the file in place. A crash during the overwrite damages the anchor, and the node must
// then be rebuilt from its peers.
func replaceOrOverwrite(path string, data []byte) error {
	err := env.WriteFile(path, data)
	if err == nil || !isDiskFull(err) {
		return err
	}
	_ = os.Remove(path + ".new")
	f, overwriteErr := os.OpenFile(path, os.O_WRONLY, 0)
	if overwriteErr != nil {
		return err
	}
	if _, overwriteErr = f.WriteAt(data, 0); overwriteErr == nil {
		overwriteErr = f.Truncate(int64(len(data)))
	}
	if overwriteErr = errors.Join(overwriteErr, f.Sync(), f.Close()); overwriteErr != nil {
		return fmt.Errorf("%w; overwriting the old file failed too: %w", err, overwriteErr)
	}
	return nil
}
