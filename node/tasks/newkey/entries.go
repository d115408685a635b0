package newkey

import (
	"errors"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/tasks/inbox"
	"github.com/risknet/risknet/risk"
)

// Each kind has one entry, which the next change of the key opens again.
const (
	openedID = "token-key-new"
	closedID = "token-key-closed"
)

func (k *Keeper) updateEntries(oldest, newest opening) error {
	ending := k.findLeftBehind(oldest.epoch, newest.epoch)
	ended := k.findLeftBehind(1, oldest.epoch)
	isRecent := k.Now().UnixMilli()-newest.at < inbox.DoneRetention.Milliseconds() // or a done entry may be deleted

	openedErr := k.Inbox.Put(openedID, func(e *apiv1.InboxEntry) (needsAction bool) {
		if oldest.epoch == newest.epoch {
			e.State, e.TokenKey = inbox.StateDone, ending
			return false
		}
		isNews := isRecent && e.TokenKey.GetEpoch() != ending.Epoch
		e.What, e.SinceMs = "token_key_new", newest.at
		return setLeftBehind(e, ending) || isNews
	})
	closedErr := k.Inbox.Put(closedID, func(e *apiv1.InboxEntry) (needsAction bool) {
		e.What = "token_key_closed"
		return setLeftBehind(e, ended)
	})
	return errors.Join(openedErr, closedErr)
}

// findLeftBehind returns the own lists and exceptions that were made in an epoch with from <= epoch < to.
func (k *Keeper) findLeftBehind(from, to risk.Epoch) *apiv1.TokenKeyChange {
	left := &apiv1.TokenKeyChange{Epoch: uint32(to)}
	for _, list := range k.OwnLists() {
		if epoch := risk.Epoch(list.Epoch); from <= epoch && epoch < to {
			left.OwnLists = append(left.OwnLists, list)
		}
	}
	for epoch := from; epoch < to; epoch++ {
		left.Exceptions += k.CountExceptions(epoch, to)
	}
	return left
}

// setLeftBehind closes the entry when the last own list or exception is gone. It reports whether left has any of
// which the entry did not know.
func setLeftBehind(e *apiv1.InboxEntry, left *apiv1.TokenKeyChange) (hasMore bool) {
	before := e.TokenKey
	e.TokenKey = left
	if isEmpty(left) && !isEmpty(before) {
		e.State = inbox.StateDone
	}
	isUntold := func(list *apiv1.OwnList) bool {
		return !slices.ContainsFunc(before.GetOwnLists(), func(told *apiv1.OwnList) bool { return told.Id == list.Id })
	}
	return left.Exceptions > before.GetExceptions() || slices.ContainsFunc(left.OwnLists, isUntold)
}

func isEmpty(left *apiv1.TokenKeyChange) bool {
	return len(left.GetOwnLists()) == 0 && left.GetExceptions() == 0
}
