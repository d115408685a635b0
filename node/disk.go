package node

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"github.com/risknet/risknet/node/env"
)

// disk watches the free space where the node writes. Badger writes through mapped files, so a full disk
// would end the process with SIGBUS in the middle of a write. So the node stops accepting anything new
// well before.
type disk struct {
	dir          string
	reserve      uint64
	free         func(dir string) (uint64, error)
	belowReserve atomic.Uint64 // bytes free, if that is below the reserve; else 0
	freeBytes    atomic.Uint64 // bytes free when last looked

	anchor      anchorDisk
	missingData atomic.Pointer[error] // why there is no data directory any more
}

// startShare is a divisor: this part of the reserve must be free when a node starts, because opening the
// state writes.
const startShare = 8

func openDisk(cfg *Config, free func(string) (uint64, error)) (*disk, error) {
	d := &disk{dir: cfg.Data, reserve: uint64(cfg.Disk.Reserve), free: free}
	d.anchor = anchorDisk{dir: cfg.Anchor, minFree: min(d.reserve, minAnchorBytes)}
	if err := d.anchor.measure(free); err != nil {
		return nil, fmt.Errorf("anchor: %w", err)
	}
	freeBytes, err := d.measure()
	if err != nil {
		return nil, fmt.Errorf("data: %w", err)
	}
	if freeBytes < d.reserve/startShare {
		return nil, fmt.Errorf("data: %d bytes are free on the disk of %s; free at least %d (an eighth of disk.reserve) before this node starts", freeBytes, d.dir, d.reserve/startShare)
	}
	return d, nil
}

func (d *disk) measure() (uint64, error) {
	freeBytes, err := d.free(d.dir)
	if err != nil {
		return 0, err
	}
	d.freeBytes.Store(freeBytes)
	if freeBytes < d.reserve {
		d.belowReserve.Store(max(1, freeBytes))
	} else {
		d.belowReserve.Store(0)
	}
	return freeBytes, nil
}

// readOnlyReason returns why this node accepts nothing new, or nil.
func (d *disk) readOnlyReason() error {
	if problem := d.missingData.Load(); problem != nil {
		return *problem
	}
	if err := d.anchor.fullError(); err != nil {
		return err
	}
	if freeBytes := d.belowReserve.Load(); freeBytes > 0 {
		return fmt.Errorf("the disk of this node is nearly full: %d bytes are free, and disk.reserve is %d. Free some space, and the node continues by itself", freeBytes, d.reserve)
	}
	return nil
}

// requireSpace returns an error if so many more bytes would use the reserve. It looks at the disk each
// time, because a snapshot can fill it within a second.
func (d *disk) requireSpace(bytes uint64) error {
	freeBytes, err := d.measure()
	if err != nil {
		return err
	}
	if freeBytes < d.reserve+bytes {
		return fmt.Errorf("the disk of this node is too full: %d bytes are free, but %d are needed in addition to disk.reserve of %d", freeBytes, bytes, d.reserve)
	}
	return nil
}

// requireSpaceForState returns an error if there is no space for a snapshot and for the state that is
// made from it. The old state exists until then.
func (d *disk) requireSpaceForState(image uint64) error { return d.requireSpace(2 * image) }

const diskInterval = time.Second

// measureAll records the free space for data and anchor, or why there is no data directory.
func (d *disk) measureAll(missingErr error) error {
	if missingErr != nil {
		d.missingData.Store(&missingErr)
		return nil
	}
	d.missingData.Store(nil)
	_, err := d.measure()
	return errors.Join(err, d.anchor.measure(d.free))
}

// watchDisk looks once a second, and logs changes.
func (n *Node) watchDisk(ctx context.Context) error {
	lastReason, missing := "", 0
	for {
		if err := n.disk.measureAll(n.data.missingError()); err != nil && ctx.Err() == nil {
			n.log.Error("alarm", "error", err)
		}
		err := n.disk.readOnlyReason()
		if kind := withoutNumbers(err); kind != lastReason {
			if lastReason = kind; err != nil {
				n.log.Error("alarm", "error", err)
			} else {
				n.log.Info("the disk has enough free space again")
			}
		}
		if missing++; n.disk.missingData.Load() == nil {
			missing = 0
		}
		if missing >= missingDataGraceSeconds && n.replication.isOtherNodeLeader() {
			return fmt.Errorf("this node stops: %w", *n.disk.missingData.Load())
		}
		if !env.Pause(ctx, diskInterval) {
			return nil
		}
	}
}

// withoutNumbers returns the reason without its numbers, which change every second.
func withoutNumbers(err error) string {
	if err == nil {
		return ""
	}
	kind, _, _ := strings.Cut(err.Error(), ":")
	return kind
}
