package countersync

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/risknet/risknet/internal/problem/alarmkind"
	"github.com/risknet/risknet/node/base/env"
)

// A node that starts without counters cannot tell how much of a limit is used. It awaits even a sibling that is down,
// until it has a complete copy, or one from every sibling. A file keeps that over a restart. A person ends the wait by
// removing the sibling, or the file.

func (k *Keeper) owedPath() string { return filepath.Join(k.env.Config.Data, "awaiting-counters") }

func (k *Keeper) loadOwed() {
	if k.counters.IsRestoring() {
		k.isOwed = !k.isFileRemoved()
		return
	}
	k.isOwed = true
	if err := env.WriteFile(k.owedPath(), nil); err != nil {
		k.isFileMissing = true
		k.env.Log.Warn("failed to note that this node has no velocity counters yet", "error", err)
	}
}

func (k *Keeper) isFileRemoved() bool {
	_, err := os.Stat(k.owedPath())
	return errors.Is(err, fs.ErrNotExist) && !k.isFileMissing
}

// OwesCopy reports whether the node has started without counters, and still lacks those of a sibling.
func (k *Keeper) OwesCopy() bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.isOwed
}

// updateOwed ends the wait if nobody is left to wait for, or if a person has removed the file.
func (k *Keeper) updateOwed() {
	k.mu.Lock()
	isOwed, isAnyAwaited := k.isOwed, len(k.awaited) > 0
	k.mu.Unlock()
	if isOwed && (!isAnyAwaited || k.isFileRemoved()) {
		k.settle()
	}
}

func (k *Keeper) settle() {
	k.mu.Lock()
	wasOwed := k.isOwed
	k.isOwed = false
	k.mu.Unlock()
	if wasOwed {
		_ = os.Remove(k.owedPath()) // if it stays, the next start waits for a copy again
	}
}

// Alarm returns an error while the node waits for a sibling that has not answered.
func (k *Keeper) Alarm() error {
	k.mu.Lock()
	defer k.mu.Unlock()
	if !k.isOwed || len(k.starting) > 0 || len(k.awaited) == 0 || !k.checker.HasLimits() {
		return nil
	}
	return alarmkind.CountersMissing.Errorf("this node started without velocity counters and cannot copy them from your other nodes, so checks that read a limit are stale; start those nodes or have them removed, or delete the file awaiting-counters in the data directory to go on without their counts")
}
