package inbox

import (
	"context"
	"fmt"
	"maps"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/sys/pace"
	"github.com/risknet/risknet/risk"
)

// A suspended listing stops no payment, and stays suspended until somebody acts. So the hub has an open
// entry for each suspension, until none of its listings is suspended any more.

const suspensionOpen = "suspension_open"

// suspension describes the listings that are still suspended with one import, or by one command.
type suspension struct {
	first *risk.Listing
	count uint32 // a case counts once
}

func suspensionEntryID(l *risk.Listing) string {
	if leaves := l.SuspendedImport; leaves != (risk.LeafRange{}) {
		return fmt.Sprintf("suspension-%d-%d", leaves.From, leaves.To)
	}
	return fmt.Sprintf("suspension-%d", l.Cause.Leaf)
}

func (k *Keeper) updateSuspensionEntries(ctx context.Context) error {
	watch := &k.hubWatch
	if watch.suspensionsChanged.Swap(false) {
		ctx = pace.FullSpeed(ctx) // the hub is waiting for the entry
	} else if k.Now().Sub(watch.scannedAt).Abs() < hubScanInterval {
		return nil
	}
	view := k.checker.Load()
	suspensions, err := k.findSuspensions(pace.HurryWhile(ctx, watch.suspensionsChanged.Load), view)
	if err == nil {
		err = k.putEvents(k.suspensionEvents(suspensions, ledgerRange{view.Head.Size, view.Head.Size})...)
	}
	if err != nil {
		watch.suspensionsChanged.Store(true)
		return err
	}
	watch.scannedAt = k.Now()
	return nil
}

// findSuspensions returns the suspensions by the ids of their entries.
func (k *Keeper) findSuspensions(ctx context.Context, view *check.View) (map[string]*suspension, error) {
	now := max(k.Now().UnixMilli(), view.Time)
	suspensions := map[string]*suspension{}
	err := k.state.Reader().SuspendedListings(ctx, view.Version, func(l *risk.Listing) {
		followsSource := l.IsMerchantLink() && l.Cause == risk.ItemID{}
		followsCase := l.Case != nil && len(l.Case.Members) > 0 && l.Case.ID() != l.ID
		if l.StateAt(now) != risk.Suspended || followsSource || followsCase {
			return
		}
		id := suspensionEntryID(l)
		if suspensions[id] == nil {
			suspensions[id] = &suspension{first: l}
		}
		suspensions[id].count++
	})
	return suspensions, err
}

// suspensionEvents opens, updates and closes the entries. An entry that a person has closed is opened
// again only if more listings are suspended.
func (k *Keeper) suspensionEvents(suspensions map[string]*suspension, cause ledgerRange) (events []event) {
	for _, id := range slices.Sorted(maps.Keys(suspensions)) {
		first, count := suspensions[id].first, suspensions[id].count
		isExpired := k.Get(id) == nil
		events = append(events, cause.newEvent(id, func(e *apiv1.InboxEntry) bool {
			mustOpen := isExpired || e.State == StateDone && count > e.Count
			e.What, e.Count = suspensionOpen, count
			e.Listing, e.Reporter = first.ID.String(), first.Reporter.String()
			e.UndoFrom, e.UndoTo = first.SuspendedImport.From, first.SuspendedImport.To
			return mustOpen
		}))
	}
	entries, _ := k.After(0, MaxEntries, nil)
	for _, entry := range entries {
		if entry.What != suspensionOpen || suspensions[entry.Id] != nil {
			continue
		}
		events = append(events, cause.newEvent(entry.Id, func(e *apiv1.InboxEntry) bool {
			e.State, e.Count = StateDone, 0
			return false
		}))
	}
	return events
}
