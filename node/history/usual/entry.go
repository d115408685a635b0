package usual

import (
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/base/shared"
)

// IDs of inbox entries.
const (
	stoppedEntryID = "payments-stopped"
	// suspectEntryID identifies the entry about a suspect import of listings. The hub has one such
	// entry per importing institution, so it appends the institution's ID.
	suspectEntryID = "listings-doubted"
)

// causeSearchInterval is the minimum number of seconds between two searches for the cause of an
// unusual share of stopped payments.
const causeSearchInterval = 15

// updatePeriod extends the current unusual period if the share of stopped payments is still high. It
// also checks whether the cause has changed. This can happen within one period, for example when one
// faulty import is undone and another follows.
func (k *Keeper) updatePeriod(institution string, now int64, hist *history) error {
	period := hist.newestPeriod()
	if institution == k.Institution() {
		k.hasUnusualStops.Store(true)
	}
	recent := hist.recent.sumSince(now - minuteSeconds + 1)
	if recent.Stopped == 0 || recent.share() < period.Limit || period.To >= now {
		return nil
	}
	if now-period.To > causeSearchInterval {
		period.Share = 0
	}
	period.To = now
	if err := k.records.Put(encodeRecord(periodsPrefix+institution, hist.periods, now, weekSeconds)); err != nil {
		return err
	}
	// Keep the recorded cause if its import is now too old for findCause to see. period.Import is
	// the ledger index at which the import starts.
	if now-k.causeSearchedAt[institution] < causeSearchInterval || period.Import > 0 && period.Import+maxSearchedCommands < k.ledgerSize() {
		return nil
	}
	k.causeSearchedAt[institution] = now
	stops, err := k.stopsSince(institution, now-minuteSeconds+1, now, hist)
	if err != nil || len(stops) < minPayees {
		return err
	}
	mainCause, err := findCause(k.state, k.ledgerSize(), 1000*hist.lastUsualTime(period.From), stops)
	if err != nil {
		return err
	}
	spike := rise{startedAt: mainCause.firstStopAt, usualShare: period.UsualShare}
	if mainCause.shouldReplace(period, recent.share()) {
		period.Reason, period.Import, period.Share = mainCause.reason, firstLeaf(mainCause.importRun), recent.share()
		if err := k.records.Put(encodeRecord(periodsPrefix+institution, hist.periods, now, weekSeconds)); err != nil {
			return err
		}
	} else if spike.startedAt = k.entryStartIfOutdated(institution, period, &mainCause, hist.recent); spike.startedAt == 0 {
		return nil
	}
	spike.counts = hist.recent.sumSince(spike.startedAt)
	return k.reportRise(institution, spike, &mainCause)
}

// entryStartIfOutdated returns the inbox entry's start time in Unix seconds if the entry is out of
// date, and zero otherwise. An entry is out of date if its import has grown, or if the share of
// stopped payments is now at least 1.5 times the share in the entry.
func (k *Keeper) entryStartIfOutdated(institution string, period *unusualPeriod, mainCause *cause, recent recentBuckets) int64 {
	e := k.inbox.Get(stoppedEntryID)
	if institution != k.Institution() || e == nil || e.State == "done" || mainCause.reason != period.Reason || firstLeaf(mainCause.importRun) != period.Import {
		return 0
	}
	start := e.SinceMs / 1000
	// The entry's import occupies the ledger indexes [e.UndoFrom, e.UndoTo).
	if mainCause.importRun != nil && e.UndoTo < mainCause.importRun.To || 2*hundredthsOfPercent(recent.sumSince(start).share()) >= 3*e.Share {
		return start
	}
	return 0
}

// startPeriod records a new unusual period and creates its inbox entry. It does nothing if another
// node of the institution has already recorded the period.
func (k *Keeper) startPeriod(institution string, spike rise, now int64, lastUsual int64, stops []stoppedPayment) error {
	mainCause, err := findCause(k.state, k.ledgerSize(), 1000*lastUsual, stops)
	if err != nil {
		return err
	}
	isNewPeriod := false
	if err := k.records.Change(func() ([]shared.Record, error) {
		var periods []unusualPeriod
		if err := k.readRecord(periodsPrefix+institution, &periods); err != nil {
			return nil, err
		}
		if n := len(periods); n > 0 && !periods[n-1].isOver(now) {
			return nil, nil
		}
		isNewPeriod = true
		for len(periods) > 0 && now-periods[0].To > weekSeconds {
			periods = periods[1:]
		}
		periods = append(periods, unusualPeriod{From: spike.startedAt, To: now, Limit: spike.limit, CountsBefore: spike.baseline, UsualShare: spike.usualShare, Reason: mainCause.reason, Import: firstLeaf(mainCause.importRun), Share: spike.share()})
		return []shared.Record{encodeRecord(periodsPrefix+institution, periods, now, weekSeconds)}, nil
	}); err != nil || !isNewPeriod {
		return err
	}
	k.causeSearchedAt[institution] = now
	return k.reportRise(institution, spike, &mainCause)
}

// reportRise creates or updates the inbox entry. If the cause is another institution's import, it
// also queues a hint for the hub (see hints.go).
func (k *Keeper) reportRise(institution string, spike rise, mainCause *cause) error {
	if mainCause.importRun != nil && mainCause.importRun.Reporter != k.reporterID() {
		if err := k.recordHint(mainCause.importRun); err != nil {
			return err
		}
	}
	if institution != k.Institution() {
		return nil
	}
	k.hasUnusualStops.Store(true)
	head, err := k.state.RulesHead()
	if err != nil {
		return err
	}
	return k.inbox.Put(stoppedEntryID, func(e *apiv1.InboxEntry) bool { return k.fillEntry(e, spike, mainCause, head.Active) })
}

// fillEntry fills in the inbox entry and reports whether it should be marked as new. An open entry
// keeps its state and assignee as long as the cause is unchanged.
func (k *Keeper) fillEntry(e *apiv1.InboxEntry, spike rise, mainCause *cause, rulesVersion uint32) (needsAction bool) {
	causeFields := func() any { return [...]any{e.Reason, e.Reporter, e.UndoFrom, e.RulesVersion} }
	oldFields := causeFields()
	e.What, e.SinceMs, e.Share, e.UsualShare = "payments_stopped", 1000*spike.startedAt, hundredthsOfPercent(spike.share()), hundredthsOfPercent(spike.usualShare)
	e.Reason, e.Tenths = mainCause.reason, mainCause.shareInTenths // the cause's share of the stopped payments, in tenths
	e.Reporter, e.Count, e.UndoFrom, e.UndoTo, e.RulesVersion = "", 0, 0, 0, 0
	switch mainCause.reason {
	case causeListings:
		e.Count, e.UndoFrom, e.UndoTo = uint32(mainCause.importRun.Listings), mainCause.importRun.From, mainCause.importRun.To
		if mainCause.importRun.Reporter != k.reporterID() {
			e.Reporter = mainCause.importRun.Reporter.String()
		}
	case causeRules:
		e.RulesVersion = rulesVersion
	}
	return e.State == "done" || oldFields != causeFields()
}

func hundredthsOfPercent(share float64) uint32 { return uint32(share*10_000 + 0.5) }
