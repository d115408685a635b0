// Package endings tells an institution of its own controls that end by time: own lists, strict exceptions, and
// the advice of imports with --here. A control gets one inbox entry a week before its end, and one when it has
// ended. A renewal or a removal closes them.
//
// An end is not announced if the whole life is at most a week, because a person has just chosen it. It is still
// reported afterwards.
//
// All nodes of the institution derive the same entries, with the same ids, from their copies of the controls.
package endings

import (
	"context"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/sys/loop"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/tasks/inbox"
	"github.com/risknet/risknet/risk"
)

const (
	// Linger is how long the record of an ended control is still loaded at a start, so that the node can report
	// an end that it has missed. After a longer stop it is loaded too; see package trustedtime.
	Linger = inbox.DoneRetention

	weekMillis = int64(7 * 24 * time.Hour / time.Millisecond)

	// Without a change, the controls are read again after scanInterval.
	pollInterval, scanInterval = time.Second, 10 * time.Second
	// pauseFactor bounds the load of scans: the next one waits this many times as long as the last one took.
	pauseFactor = 20
)

// The kinds of control; see apiv1.OwnEnding.
const (
	OwnList    = "own_list"
	NamedList  = "named_list"
	exceptions = "exceptions"
	here       = "here"
)

// A Part is some identifiers of one control that end at the same time. Times are Unix milliseconds.
type Part struct {
	ControlID string // the same at all nodes
	Name      string // the source of an own list, or the comment of an exception
	Control   string // OwnList, NamedList, exceptions or here
	Count     int
	MadeAt    int64
	EndsAt    int64
	Example   check.Key // one of the identifiers
}

// Lists are the institution's own lists.
type Lists interface {
	// Parts returns the entries that no other import outlasts with at least the same advice.
	Parts() []Part
	// IsImportedAgain reports whether an import after a time has synced this source, or has this identifier.
	IsImportedAgain(after int64, source string, example check.Key) bool
}

// Listings returns the listings of an identifier, including those that have ended.
type Listings func(version uint64, kind risk.Kind, token risk.Token, now int64) ([]risk.ListingDetail, uint16, error)

// Keeper keeps the entries up to date.
type Keeper struct {
	*env.Env
	box      *inbox.Box
	checker  *check.Checker
	lists    Lists
	listings Listings

	updatedAt int64 // all ends up to this time have their entries; owned by Run
}

// New must be called before another node confirms the clock, so that it learns when this node last ran.
func New(e *env.Env, box *inbox.Box, checker *check.Checker, lists Lists, listings Listings) *Keeper {
	return &Keeper{Env: e, box: box, checker: checker, lists: lists, listings: listings, updatedAt: e.DeletionTime()}
}

// Run updates the entries until the context ends.
func (k *Keeper) Run(ctx context.Context) error {
	var lastView *check.View
	schedule := loop.Schedule{Pause: pollInterval}
	for range schedule.Rounds(ctx) {
		view := k.checker.Load()
		elapsed := time.Duration(k.Now().UnixMilli()-k.updatedAt) * time.Millisecond
		if view == lastView && elapsed.Abs() < scanInterval {
			continue
		}
		lastView = view
		scanTime, err := k.update(ctx)
		schedule.Pause = max(pollInterval, pauseFactor*scanTime)
		if err != nil && ctx.Err() == nil {
			k.Log.Warn("failed to update the inbox entries about own controls that end; will retry", "error", err)
			schedule.Pause = max(schedule.Pause, time.Minute)
		}
	}
	return nil
}

// update returns how long it took to read the controls.
func (k *Keeper) update(ctx context.Context) (scanTime time.Duration, err error) {
	began := time.Now()
	// Entries are read first. Otherwise one could arrive with a control that the scan has not seen.
	entries, _ := k.box.After(0, 2*inbox.MaxEntries, nil)
	view, now := k.checker.Load(), k.Now().UnixMilli()
	// An older end may have had an entry that the inbox has deleted.
	since := min(k.updatedAt, now-inbox.DoneRetention.Milliseconds())
	parts, err := k.exceptionParts(ctx, view, since, now)
	if err != nil {
		return time.Since(began), err
	}
	r := newRound(k, view, since, now, append(parts, k.lists.Parts()...))
	r.addEntries(entries)
	scanTime = time.Since(began)
	if err := r.save(); err != nil {
		return scanTime, err
	}
	k.updatedAt = now
	return scanTime, nil
}

// isRenewed reports whether the control of an entry was changed after the entry had described it.
func (k *Keeper) isRenewed(view *check.View, ending *apiv1.OwnEnding) bool {
	kind, err := risk.ParseKind(ending.ExampleKind)
	if err != nil || len(ending.ExampleToken) != len(risk.Token{}) {
		return false
	}
	example := check.Key{Kind: kind, Token: risk.Token(ending.ExampleToken)}
	if ending.Control == OwnList || ending.Control == NamedList {
		return k.lists.IsImportedAgain(ending.MadeAtMs, ending.Name, example)
	}
	exception := view.Exceptions().Lookup(example)
	return exception != nil && exception.Changed > ending.MadeAtMs
}
