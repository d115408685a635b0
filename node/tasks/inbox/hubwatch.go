package inbox

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/risknet/risknet/internal/sys/loop"
	"github.com/risknet/risknet/internal/sys/pace"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// The hub's entries about suspensions and about the weight of members follow from the state, and not from
// single commands. So they are also right after a snapshot, and after listings have expired.

const (
	// hubScanInterval is the longest time between two scans for suspended listings. No command announces
	// an expiry or a snapshot.
	hubScanInterval = time.Hour
	// hubPauseFactor makes an update wait this many times as long as the last one took. That bounds the
	// load of the scans while a large import is suspended or undone.
	hubPauseFactor = 4
)

// hubWatch is the state of [Keeper.watchAsHub].
type hubWatch struct {
	changed            chan struct{} // has capacity 1
	suspensionsChanged atomic.Bool
	reputationsChanged atomic.Bool
	scannedAt          time.Time          // the last scan for suspended listings
	errors             map[risk.ID]uint64 // of each member, as of the last update
}

func (w *hubWatch) handleTransaction(transaction *store.TransactionChanges) {
	if transaction.ReputationsChanged {
		w.reputationsChanged.Store(true)
	}
	if transaction.SuspensionsChanged {
		w.suspensionsChanged.Store(true)
	} else if !transaction.ReputationsChanged {
		return
	}
	select {
	case w.changed <- struct{}{}:
	default: // a signal is pending
	}
}

func (k *Keeper) watchAsHub(ctx context.Context) {
	schedule := loop.Schedule{Pause: updateInterval, Wake: k.hubWatch.changed}
	for range schedule.Rounds(ctx) {
		start := time.Now()
		scanCtx := k.Pacer.ScanWith(ctx, func() { k.updateChangedMembers(ctx) })
		if err := k.updateHubEntries(scanCtx); err != nil && ctx.Err() == nil {
			k.Log.Warn("failed to update the hub's entries about suspensions and members; will retry", "error", err)
		}
		loop.Pause(ctx, hubPauseFactor*(time.Since(start)-pace.Paused(scanCtx)))
	}
}

// updateChangedMembers keeps the entries about members current during a paced scan, which can take minutes.
func (k *Keeper) updateChangedMembers(ctx context.Context) {
	if !k.hubWatch.suspensionsChanged.Load() && k.hubWatch.reputationsChanged.Swap(false) {
		_ = k.updateMemberEntries(ctx) // the update after the scan retries, and reports the error
	}
}

// updateHubEntries does nothing at the nodes of other institutions.
func (k *Keeper) updateHubEntries(ctx context.Context) error {
	network, err := k.state.Network()
	if err != nil || network == nil || network.Hub != k.reporterID() {
		return err
	}
	return errors.Join(k.updateSuspensionEntries(ctx), k.updateMemberEntries(pace.FullSpeed(ctx)))
}
