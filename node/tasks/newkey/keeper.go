// Package newkey follows the changes of the token key, and tells an institution what they mean for it. Its answers
// say that counts were cut short, and its inbox names the own lists and exceptions that must be entered again.
package newkey

import (
	"context"
	"errors"
	"sync"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/sys/loop"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/tasks/inbox"
	"github.com/risknet/risknet/risk"
)

// State is the replicated state. [store.Store] implements it.
type State interface {
	Leaf(index uint64) ([]byte, error)
	Head() risk.Head
	Clock() (risk.Clock, error)
	Epochs() (risk.Epochs, error)
	Scopes() (risk.Scopes, error)
}

// Keeper follows the token keys in use. Set its exported fields before the first call.
type Keeper struct {
	*env.Env
	State   State
	Checker *check.Checker
	Inbox   *inbox.Box
	// OwnLists returns the imports in force.
	OwnLists func() []*apiv1.OwnList
	// CountExceptions counts the exceptions that have a token of one epoch, and none of a newer one.
	CountExceptions func(older, newer risk.Epoch) uint64
	// Ready returns an error while the node's state may be old.
	Ready func() error

	mu             sync.Mutex
	oldest, newest opening // of the epochs in use

	reported situation // only Run uses it
}

// Follow reads the epochs in use. Call it before a check can see that they have changed. k may be nil.
func (k *Keeper) Follow() error {
	if k == nil {
		return nil
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	epochs, err := k.State.Epochs()
	if err != nil || len(epochs.Live) == 0 {
		return err
	}
	oldest, newest := epochs.Live[0].Epoch, epochs.Live[len(epochs.Live)-1].Epoch
	if oldest == k.oldest.epoch && newest == k.newest.epoch {
		return nil
	}
	clock, err := k.State.Clock()
	if err != nil {
		return err
	}
	k.setOpenings(k.openingOf(oldest, clock.Time), k.openingOf(newest, clock.Time))
	return nil
}

// openingOf returns what is known of an epoch without reading the ledger. k.mu must be held.
func (k *Keeper) openingOf(epoch risk.Epoch, ledgerTime int64) opening {
	switch epoch {
	case 1:
		return opening{epoch: epoch, isFinal: true}
	case k.oldest.epoch:
		return k.oldest
	case k.newest.epoch:
		return k.newest
	}
	return opening{epoch: epoch, at: ledgerTime}
}

// setOpenings needs k.mu.
func (k *Keeper) setOpenings(oldest, newest opening) {
	k.oldest, k.newest = oldest, newest
	if counters := k.Checker.VelocityCounters(); counters != nil {
		counters.SetKeyChanges(oldest.at, newest.at)
	}
}

func (k *Keeper) openings() (oldest, newest opening) {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.oldest, k.newest
}

// Run keeps the times of the openings and the inbox up to date until ctx ends.
func (k *Keeper) Run(ctx context.Context) error {
	schedule := loop.Schedule{Every: time.Second}
	for range schedule.Rounds(ctx) {
		if err := k.update(ctx); err != nil && ctx.Err() == nil {
			k.Log.Warn("failed to follow the change of the token key; will retry", "error", err)
		}
	}
	return nil
}

// situation is what the entries depend on. Its minute makes up for expiry, for errors, and for a sibling that has
// changed an entry before it had all own lists.
type situation struct {
	oldest, newest risk.Epoch
	lists          string
	exceptions     *check.Exceptions
	isReady        bool
	minute         int64
}

func (k *Keeper) update(ctx context.Context) error {
	oldest, newest := k.openings()
	if newest.epoch <= 1 {
		return nil
	}
	now := situation{
		oldest: oldest.epoch, newest: newest.epoch, exceptions: k.Checker.Load().Exceptions(),
		isReady: k.Ready() == nil, minute: k.Now().Unix() / 60,
	}
	for _, list := range k.OwnLists() {
		now.lists += list.Id
	}
	if now == k.reported {
		return nil
	}
	k.reported = now
	err := k.findOpenings(ctx)
	if !now.isReady { // a node that catches up passes through earlier changes
		return err
	}
	return errors.Join(err, k.updateEntries(k.openings()))
}
