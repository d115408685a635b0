package node

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/problem/alarmkind"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/node/base/env"
)

// disk monitors the node's free disk space. Badger, the storage engine, writes to memory-mapped
// files, so a full disk would kill the process with SIGBUS. To avoid that, the node becomes read-only
// when free space falls below a reserve.
type disk struct {
	dir          string
	reserve      uint64
	free         func(dir string) (uint64, error)
	lowFreeBytes atomic.Uint64 // bytes free, if that is below the reserve; else 0
	freeBytes    atomic.Uint64 // bytes free at the last measurement
	hasRecords   bool          // the node records checks
	capsRecords  atomic.Bool   // see recordspace.go

	anchor          anchorDisk
	descriptors     descriptorReserve
	missingDirError atomic.Pointer[error] // set if the data directory has disappeared
}

// A node starts only if reserve/startReserveDivisor bytes are free, because opening the store writes
// to disk.
const startReserveDivisor = 8

func openDisk(cfg *config.Config, free func(string) (uint64, error)) (*disk, error) {
	d := &disk{dir: cfg.Data, reserve: uint64(cfg.Disk.Reserve), free: free, hasRecords: recordsChecks(cfg)}
	d.anchor = anchorDisk{dir: cfg.Anchor, minFree: min(d.reserve, minAnchorBytes)}
	if err := d.anchor.measure(free); err != nil {
		return nil, fmt.Errorf("anchor: %w", err)
	}
	freeBytes, err := d.measure()
	if err != nil {
		return nil, fmt.Errorf("data: %w", err)
	}
	if freeBytes < d.reserve/startReserveDivisor {
		return nil, problem.Errorf("data: %d bytes are free on the disk of %s; this node needs at least %d (an eighth of disk.reserve) to start; free some space", freeBytes, d.dir, d.reserve/startReserveDivisor)
	}
	return d, nil
}

func (d *disk) measure() (uint64, error) {
	freeBytes, err := d.free(d.dir)
	if err != nil {
		return 0, err
	}
	d.freeBytes.Store(freeBytes)
	d.updateRecordSpace(freeBytes)
	if freeBytes < d.reserve {
		d.lowFreeBytes.Store(max(1, freeBytes))
	} else {
		d.lowFreeBytes.Store(0)
	}
	return freeBytes, nil
}

// readOnlyReason returns why this node is read-only, or nil if it is writable.
func (d *disk) readOnlyReason() error {
	if problem := d.missingDirError.Load(); problem != nil {
		return *problem
	}
	if err := d.anchor.fullError(); err != nil {
		return err
	}
	if freeBytes := d.lowFreeBytes.Load(); freeBytes > 0 {
		return alarmkind.DiskFull.Errorf("the disk of this node is nearly full: %d bytes are free, and disk.reserve is %d. Free some space; the node then resumes automatically", freeBytes, d.reserve)
	}
	return loadError(&d.descriptors.shortage)
}

// requireSpace returns an error if writing the given number of bytes would cut into the reserve. It
// measures the disk on every call, because a snapshot can fill the disk within a second.
func (d *disk) requireSpace(bytes uint64) error {
	freeBytes, err := d.measure()
	if err != nil {
		return err
	}
	if freeBytes < d.reserve+bytes {
		return fmt.Errorf("the disk of this node is too full: %d bytes are free, but %d are needed in addition to disk.reserve (%d bytes)", freeBytes, bytes, d.reserve)
	}
	return nil
}

// requireSpaceForState returns an error unless there is room for both a snapshot and the state built
// from it. The old state is not deleted until the new one is complete.
func (d *disk) requireSpaceForState(snapshotBytes uint64) error {
	return d.requireSpace(2 * snapshotBytes)
}

const diskInterval = time.Second

// measureAll measures the free descriptors, and the free space for the data and anchor directories.
// If missingErr is not nil, the data directory is gone, and measureAll records that error instead.
func (d *disk) measureAll(missingErr error) error {
	d.descriptors.measure()
	if missingErr != nil {
		d.missingDirError.Store(&missingErr)
		return nil
	}
	d.missingDirError.Store(nil)
	_, err := d.measure()
	return errors.Join(err, d.anchor.measure(d.free))
}

// watchDisk checks the disk once a second, and logs any change in its status.
func (n *Node) watchDisk(ctx context.Context) error {
	lastReason, secondsMissing := "", 0
	areRecordsCapped := false
	for {
		if err := n.disk.measureAll(n.data.missingError()); err != nil && ctx.Err() == nil {
			n.log.Error("alarm", "error", err)
		}
		err := n.disk.readOnlyReason()
		if kind := errorSummary(err); kind != lastReason {
			if lastReason = kind; err != nil {
				n.log.Error("alarm", "error", err)
			} else {
				n.log.Info("this node stores new data again")
			}
		}
		areRecordsCapped = n.disk.logRecordSpace(n.log, areRecordsCapped)
		secondsMissing++
		if n.disk.missingDirError.Load() == nil || !n.replication.isOtherNodeLeader() {
			secondsMissing = 0
		}
		if secondsMissing >= missingDataGraceSeconds {
			return fmt.Errorf("this node stops: %w", *n.disk.missingDirError.Load())
		}
		if !env.Pause(ctx, diskInterval) {
			return nil
		}
	}
}

// errorSummary returns the text of err up to the first colon. The rest may contain byte counts, which
// change constantly.
func errorSummary(err error) string {
	if err == nil {
		return ""
	}
	kind, _, _ := strings.Cut(err.Error(), ":")
	return kind
}
