package inbox

import (
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk"
)

// An exception is an institution's local override of the advice for a subject. Institutions often
// add one to allow payments despite a wrong listing. Once the listing is undone, the exception is
// harmful, because it would also override a later, correct listing. A single inbox entry counts
// such exceptions.

const exceptionsEntryID = "exceptions-unneeded"

// unneededExceptionEvents returns an event that updates the count of unneeded exceptions. It
// recounts at most once a minute.
func (k *Keeper) unneededExceptionEvents(view *check.View) ([]event, error) {
	now := max(k.Now().UnixMilli(), view.Time)
	if elapsed := now - k.exceptionsCountedAt; 0 <= elapsed && elapsed < updateInterval.Milliseconds() {
		return nil, nil
	}
	count, err := k.countUnneededExceptions(view, now)
	if err != nil {
		return nil, err
	}
	k.exceptionsCountedAt = now
	if k.Get(exceptionsEntryID).GetCount() == count {
		return nil, nil
	}
	// The ledger range is empty, because the event is not tied to a command.
	return []event{ledgerRange{view.Head.Size, view.Head.Size}.newEvent(exceptionsEntryID, func(e *apiv1.InboxEntry) bool {
		hasMoreExceptions := count > e.Count
		if e.What, e.Count = "exceptions_unneeded", count; count == 0 {
			e.State = StateDone
		}
		return hasMoreExceptions
	})}, nil
}

func (k *Keeper) countUnneededExceptions(view *check.View, now int64) (maxCount uint32, err error) {
	// An exception is stored once per epoch (generation of the token key). To avoid counting an
	// exception twice, count each epoch separately and return the maximum.
	reader, counts := k.state.Reader(), map[risk.Epoch]uint32{}
	for token, exception := range view.Exceptions().All() {
		if exception.Advice != risk.Allow || exception.HasListing() || !exception.InForce(now) {
			continue
		}
		listings, _, err := reader.StandingAt(view.Version, exception.Kind, token, now)
		if err != nil {
			return 0, err
		}
		if latestEarlyRemovalTime(listings, now) > exception.Changed {
			counts[exception.Epoch]++
			maxCount = max(maxCount, counts[exception.Epoch])
		}
	}
	return maxCount, nil
}

// latestEarlyRemovalTime returns the latest time at which one of a subject's listings ended before its
// expiry. It returns zero if none ended early, or if the subject is still listed.
func latestEarlyRemovalTime(listings []risk.ListingDetail, now int64) (endedAt int64) {
	for i := range listings {
		switch l := &listings[i].Listing; l.StateAt(now) {
		case risk.Withdrawn, risk.LiftedError, risk.Undone:
			endedAt = max(endedAt, l.EndedAt)
		case risk.Expired:
		default:
			return 0
		}
	}
	return endedAt
}
