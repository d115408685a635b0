package inbox

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// A full inbox drops entries from its floods first, then closed entries, and then the open entries of which it has most.
// So a flood displaces only itself. One more entry counts the open entries that were dropped.

const (
	fullEntryID = "inbox-full"
	// floodSize is the number of entries of one kind, partner and day beyond which they count as a flood.
	floodSize = MaxEntries / 10
	// slowFloodSize is the same for one kind over any number of days. It is larger, because an ordinary backlog of
	// open entries is worth more than closed ones.
	slowFloodSize = MaxEntries / 2
)

// trim deletes the entries that have expired or exceed MaxEntries.
func (b *Box) trim() error {
	var ids []string
	var openCount uint32
	var floodKind string
	for _, e := range b.removeExpired() {
		ids = append(ids, e.Id)
		if e.State != StateDone {
			openCount++
			floodKind = e.What
		}
	}
	if err := b.shared.Remove(ids...); err != nil || openCount == 0 {
		return err
	}
	return b.Put(fullEntryID, func(e *apiv1.InboxEntry) bool {
		if e.State == StateDone {
			e.Count = 0
		}
		e.What, e.Reason, e.Count = "inbox_full", floodKind, e.Count+openCount
		return true
	})
}

// removeExpired deletes expired entries from memory. If more than MaxEntries remain, it returns the
// excess, which the caller must remove. That leaves space for the entry about them.
func (b *Box) removeExpired() (excess []*apiv1.InboxEntry) {
	b.mu.Lock()
	defer b.mu.Unlock()
	deletionTime := b.deletionTime()
	maps.DeleteFunc(b.entries, func(_ string, stored *storedEntry) bool { return stored.expiresAt <= deletionTime })
	if len(b.entries) <= MaxEntries {
		return nil
	}
	var open, closed []*apiv1.InboxEntry
	for _, stored := range b.entries {
		if stored.entry.State == StateDone {
			closed = append(closed, stored.entry)
		} else {
			open = append(open, stored.entry)
		}
	}
	open, openFloods := splitOffFloods(open)
	closed, closedFloods := splitOffFloods(closed)
	return slices.Concat(open, closed, openFloods, closedFloods)[MaxEntries-1:]
}

// splitOffFloods returns both groups in the order of sortFloodsLast.
func splitOffFloods(entries []*apiv1.InboxEntry) (others, floods []*apiv1.InboxEntry) {
	counts, keptByKind := map[burst]int{}, map[string]int{}
	for _, e := range sortFloodsLast(entries) {
		day := burst{what: e.What, partner: e.Partner, period: e.AtMs / (24 * time.Hour).Milliseconds()}
		if counts[day]++; counts[day] > floodSize || keptByKind[e.What] == slowFloodSize {
			floods = append(floods, e)
		} else {
			others = append(others, e)
			keptByKind[e.What]++
		}
	}
	return others, floods
}

// burst identifies entries with a common cause.
type burst struct {
	what, partner string
	period        int64  // an hour or a day
	leaf          string // of the listing
}

// sortFloodsLast lets the kinds of entry take turns, within each kind its hours and partners, and within those the
// commands in the ledger. Otherwise newer entries come first. Cursors are not used, because they differ between nodes.
func sortFloodsLast(entries []*apiv1.InboxEntry) []*apiv1.InboxEntry {
	slices.SortFunc(entries, func(a, b *apiv1.InboxEntry) int {
		return cmp.Or(cmp.Compare(b.AtMs, a.AtMs), cmp.Compare(a.Id, b.Id))
	})
	entries = takeTurns(entries, func(e *apiv1.InboxEntry) burst {
		leaf, _, _ := strings.Cut(e.Listing, ".")
		return burst{what: e.What, leaf: leaf}
	})
	entries = takeTurns(entries, func(e *apiv1.InboxEntry) burst {
		return burst{what: e.What, partner: e.Partner, period: e.AtMs / time.Hour.Milliseconds()}
	})
	return takeTurns(entries, func(e *apiv1.InboxEntry) burst { return burst{what: e.What} })
}

// takeTurns returns the first entry of each burst, then the second of each, and so on.
func takeTurns(entries []*apiv1.InboxEntry, burstOf func(*apiv1.InboxEntry) burst) []*apiv1.InboxEntry {
	var turns [][]*apiv1.InboxEntry
	counts := map[burst]int{}
	for _, e := range entries {
		turn := counts[burstOf(e)]
		counts[burstOf(e)]++
		if turn == len(turns) {
			turns = append(turns, nil)
		}
		turns[turn] = append(turns[turn], e)
	}
	return slices.Concat(turns...)
}
