package consensus

import (
	"errors"
	"fmt"
	"sync/atomic"
)

// maxImagesWithoutProgress is the number of images (snapshots of the state) that a server may
// receive without applying an entry. When it is reached, the server must restart.
const maxImagesWithoutProgress = 3

// imageCounts counts images, and detects a server that is stuck. If a server's log conflicts with
// its state, raft may keep sending images and never get to new entries. A restart fixes this by
// deleting the conflicting log.
type imageCounts struct {
	sent, installed, refused atomic.Uint64
	sinceLastEntry           atomic.Uint64 // images received since an entry was last applied
}

// recordInstall records the result of installing a fully received image. It returns an error after
// too many consecutive images.
func (c *imageCounts) recordInstall(err error) error {
	if err == nil {
		c.installed.Add(1)
	} else {
		c.refused.Add(1)
	}
	if errors.Is(err, errOlderImage) {
		return nil
	}
	if n := c.sinceLastEntry.Add(1); n >= maxImagesWithoutProgress {
		return fmt.Errorf("%w: received %d images in a row without applying an entry", ErrRestart, n)
	}
	return nil
}

// recordProgress resets the count of consecutive images. It is called when entries are applied.
func (c *imageCounts) recordProgress() { c.sinceLastEntry.Store(0) }
