package copies

import (
	"cmp"
	"context"
	"math"
	"slices"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem/alarmkind"
)

const (
	// maxOutcomeWait is how long an outcome waits for the newest records. A search waits up to maxSilence.
	maxOutcomeWait = 200 * time.Millisecond
	// alarmLag outlasts a sibling's restart.
	alarmLag = time.Minute
)

// errTooLarge has no figure, because other institutions can read it.
var errTooLarge = alarmkind.HistoryTooLarge.Errorf("the older history of your other nodes does not fit into this node, so searches and " +
	"trials here lack it; add the space that risknet status names, and raise decisions.bytes if you have set it")

// IsAlone reports whether the node is known to have no siblings.
func (k *Keeper) IsAlone() bool {
	followers, areKnown := k.current()
	return areKnown && len(followers) == 0
}

// IsStarting reports whether a sibling has yet to answer or fail for the first time.
func (k *Keeper) IsStarting() bool {
	followers, areKnown := k.current()
	return !areKnown || slices.ContainsFunc(followers, func(f *follower) bool {
		p := f.progress()
		return p.untilMs == 0 && p.Bytes == 0 && !p.isSilent()
	})
}

// FetchNewest is like [Keeper.CatchUp], for an outcome. It reports whether the logs then have all records.
func (k *Keeper) FetchNewest(ctx context.Context) bool {
	return k.catchUpWithin(ctx, maxOutcomeWait) && k.CompleteUntil() > 0
}

// CatchUp waits briefly for the records that the siblings have now, so that a search finds a check that has just been
// answered. It does not wait for a sibling that is silent or far ahead.
func (k *Keeper) CatchUp(ctx context.Context) { k.catchUpWithin(ctx, maxSilence) }

func (k *Keeper) catchUpWithin(ctx context.Context, limit time.Duration) bool {
	if deadline, ok := ctx.Deadline(); ok { // leave time for the caller's own work
		limit = min(limit, time.Until(deadline)/2)
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	return k.await(ctx, math.MaxInt64, (*progress).isBehind)
}

// Await waits until the logs have all records since a time of the siblings that answer, however long that takes.
func (k *Keeper) Await(ctx context.Context, from int64) error {
	k.await(ctx, from, func(*progress) bool { return false })
	return ctx.Err()
}

// await reports whether the logs have all records between from and the call.
func (k *Keeper) await(ctx context.Context, from int64, givesUp func(*progress) bool) bool {
	calledAt := time.Now()
	followers, isComplete := k.current()
	for _, f := range followers {
		if p := f.progress(); !p.isSilent() && !givesUp(&p) {
			signal(f.wake)
		}
	}
	for _, f := range followers {
		for p := f.progress(); p.currentAt.Before(calledAt) || p.OldUntil > 0 && p.OldUntil >= from; p = f.progress() {
			if p.isSilent() || givesUp(&p) || ctx.Err() != nil {
				isComplete = false
				break
			}
			select {
			case <-p.changed:
			case <-time.After(busyPause): // a call may have begun to hang
			case <-ctx.Done():
			}
		}
	}
	return isComplete
}

// CompleteUntil returns the time before which the logs have all records of all siblings, or zero.
func (k *Keeper) CompleteUntil() int64 {
	followers, areKnown := k.current()
	until := int64(math.MaxInt64)
	for _, f := range followers {
		p := f.progress()
		until, areKnown = min(until, p.untilMs), areKnown && p.OldBytes == 0
	}
	if !areKnown {
		return 0
	}
	return until
}

// IsAnswering reports whether a node is a sibling, and is not silent.
func (k *Keeper) IsAnswering(name string) bool {
	f := k.find(name)
	if f == nil {
		return false
	}
	p := f.progress()
	return !p.isSilent()
}

func (k *Keeper) newestRecordOf(name string) (newest int64) {
	for _, log := range k.logs {
		newest = max(newest, log.NewestOf(name))
	}
	return newest
}

// Coverage says what the logs lack of a period, apart from the records that retention or quotas have removed.
type Coverage struct {
	// Uncopied names the siblings of which records are known to be missing, or nothing is known since the node's start.
	Uncopied []string
	Missing  []*apiv1.MissingHistory
}

// Lost returns the periods in Missing whose records will not come.
func (c Coverage) Lost() []*apiv1.MissingHistory {
	return slices.DeleteFunc(slices.Clone(c.Missing), func(m *apiv1.MissingHistory) bool { return m.SilentNode != "" })
}

// Coverage describes the period from <= time < to, in Unix milliseconds.
func (k *Keeper) Coverage(from, to int64) (c Coverage) {
	var lost []*apiv1.LostPeriod
	for _, log := range k.logs {
		lost = append(lost, log.LostPeriods()...)
	}
	followers, _ := k.current()
	for _, f := range followers {
		p := f.progress()
		lost = append(lost, p.lost...)
		switch isLater := to > p.untilMs; {
		case p.untilMs == 0, isLater && p.isBehind(), p.OldBytes > 0 && from <= p.OldUntil:
			c.Uncopied = append(c.Uncopied, f.name)
		case isLater && p.isSilent():
			c.Missing = append(c.Missing, &apiv1.MissingHistory{FromMs: p.untilMs, ToMs: k.env.Now().UnixMilli(), SilentNode: f.name})
		}
	}
	c.Missing = append(joinLosses(lost, from, to), c.Missing...)
	return c
}

// joinLosses makes one period of a loss that has hit several logs.
func joinLosses(lost []*apiv1.LostPeriod, from, to int64) (joined []*apiv1.MissingHistory) {
	slices.SortFunc(lost, func(a, b *apiv1.LostPeriod) int { return cmp.Compare(a.FromMs, b.FromMs) })
	for _, period := range lost {
		switch last := len(joined) - 1; {
		case period.FromMs >= to || period.ToMs < from:
		case last >= 0 && period.FromMs <= joined[last].ToMs:
			joined[last].ToMs = max(joined[last].ToMs, period.ToMs)
		default:
			joined = append(joined, &apiv1.MissingHistory{FromMs: period.FromMs, ToMs: period.ToMs})
		}
	}
	return joined
}

// Status describes the copy of each sibling. It is only for the node's own institution.
func (k *Keeper) Status() (copies []*apiv1.HistoryCopy) {
	followers, _ := k.current()
	for _, f := range followers {
		p := f.progress()
		copies = append(copies, &apiv1.HistoryCopy{
			Node: f.name, LagMs: time.Since(p.completeAt).Milliseconds(),
			MissingBytes: p.Bytes + p.OldBytes, NeededBytes: p.NeededBytes, Silent: p.isSilent(),
		})
	}
	return copies
}

// Lag returns the time since the copies of all siblings were last complete.
func (k *Keeper) Lag() (lag time.Duration) {
	for _, c := range k.Status() {
		lag = max(lag, time.Duration(c.LagMs)*time.Millisecond)
	}
	return lag
}

// Alarms returns the problems with the copies.
func (k *Keeper) Alarms() (alarms []error) {
	status := k.Status()
	for _, c := range status {
		if c.LagMs > alarmLag.Milliseconds() {
			alarms = append(alarms, alarmkind.HistoryBehind.Errorf("the copy of the history of %s is over a minute behind, so the loss of one disk "+
				"may lose decisions; start or upgrade that node, or wait until the copy is complete", c.Node))
		}
	}
	if slices.ContainsFunc(status, func(c *apiv1.HistoryCopy) bool { return c.NeededBytes > 0 }) {
		alarms = append(alarms, errTooLarge)
	}
	return alarms
}
