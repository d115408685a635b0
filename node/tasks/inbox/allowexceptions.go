package inbox

import (
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/node/base/importrun"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/duty"
	"github.com/risknet/risknet/store"
)

// An allow exception lets a subject pass despite its listings, even later ones. So each later report gets an entry.
// One more entry counts the exceptions whose listings were undone, and which are no longer needed.

const exceptionsEntryID = "exceptions-unneeded"

// hasAllowedSubject reports whether an allow exception has one of the tokens.
func hasAllowedSubject(view *check.View, changes []store.TokenChange) bool {
	return slices.ContainsFunc(changes, func(change store.TokenChange) bool {
		e := view.Exceptions().Lookup(check.Key(change.Key))
		return e != nil && e.Advice == risk.Allow
	})
}

// allowExceptionEvents returns the events about allow exceptions. It reads them at most once a minute, unless
// isReported says that a listing of an allowed subject has changed.
func (k *Keeper) allowExceptionEvents(view *check.View, isReported bool) ([]event, error) {
	now := max(k.Now().UnixMilli(), view.Time)
	if elapsed := now - k.exceptionsCountedAt; !isReported && 0 <= elapsed && elapsed < updateInterval.Milliseconds() {
		return nil, nil
	}
	events, count, err := k.readAllowExceptions(view, now)
	if err != nil {
		return nil, err
	}
	k.exceptionsCountedAt = now
	if k.Get(exceptionsEntryID).GetCount() == count {
		return events, nil
	}
	// The ledger range is empty, because the event is not tied to a command.
	return append(events, ledgerRange{view.Head.Size, view.Head.Size}.newEvent(exceptionsEntryID, func(e *apiv1.InboxEntry) bool {
		hasMoreExceptions := count > e.Count
		if e.What, e.Count = "exceptions_unneeded", count; count == 0 {
			e.State = StateDone
		}
		return hasMoreExceptions
	})), nil
}

// readAllowExceptions returns the events of later reports, and the number of unneeded exceptions.
func (k *Keeper) readAllowExceptions(view *check.View, now int64) (events []event, maxCount uint32, err error) {
	// An exception is stored once per epoch (generation of the token key). To avoid counting an
	// exception twice, count each epoch separately and return the maximum.
	reader, counts := k.state.Reader(), map[risk.Epoch]uint32{}
	for token, exception := range view.Exceptions().All() {
		if exception.Advice != risk.Allow || exception.HasListing() || !exception.InForce(now) {
			continue
		}
		listings, _, err := reader.StandingAt(view.Version, exception.Kind, token, now)
		if err != nil {
			return nil, 0, err
		}
		events = append(events, k.laterReportEvents(view, exception, token, listings, now)...)
		if latestEarlyRemovalTime(listings, now) > exception.Changed {
			counts[exception.Epoch]++
			maxCount = max(maxCount, counts[exception.Epoch])
		}
	}
	return events, maxCount, nil
}

// laterReportEvents returns an event for each listing that was reported or made stricter after an allow exception.
func (k *Keeper) laterReportEvents(view *check.View, exception *check.Exception, token risk.Token, listings []risk.ListingDetail, now int64) (events []event) {
	if exception.Leaf != 0 { // a release yields to such listings
		return nil
	}
	// The listings that would count as new for any other exception are the ones that this one hides.
	start, baseline := duty.Exception{Advice: risk.Observe, Since: exception.Changed}, duty.Baseline("")
	if note := view.Exceptions().Lookup(check.Key{Kind: exception.Kind, Token: duty.BaselineToken(token)}); note != nil && note.Changed == exception.Changed {
		start.Leaf, baseline = note.Leaf, duty.Baseline(note.Comment)
	}
	second := view.Exceptions().Lookup(check.Key{Kind: exception.Kind, Token: duty.SecondToken(token)})
	for i := range listings {
		detail, l := &listings[i], &listings[i].Listing
		reportedAt := l.ReportedAt
		if detail.Body.SinceLeaf != 0 {
			if leaf, _, _ := importrun.Read(k.state, detail.FirstLeaf()); leaf != nil { // otherwise it counts as new
				reportedAt = leaf.At
			}
		}
		isLater := start.YieldsToListing(detail.FirstLeaf(), reportedAt) || start.YieldsToRevision(detail, baseline)
		isRecent := now-l.ChangedAt < DoneRetention.Milliseconds() // or its closed entry may have been deleted
		isOwnBlock := second != nil && second.InForce(now) && second.Reporter == l.Reporter && second.Changed > exception.Changed
		// The advice follows the report. A hidden key cannot wait for it, because no scan finds the key again.
		mayBecomeBlock := l.Reporter == k.reporterID() && detail.Body.Token == token && now-l.ChangedAt < updateInterval.Milliseconds()
		if !isLater || !isRecent || isOwnBlock || mayBecomeBlock || !detail.ActiveAt(now) {
			continue
		}
		advice := view.StrictestAdvice(l.Item.Kind, detail.Body.Token, []*risk.ListingDetail{detail}, now)
		events = append(events, ledgerRange{}.newEvent("allowed-"+l.ID.String(), func(e *apiv1.InboxEntry) bool {
			if told, _ := risk.ParseAdvice(e.Advice); e.What != "" && told >= advice {
				return false
			}
			e.What, e.Listing, e.Code, e.Advice = "allowed_reported", l.ID.String(), uint32(l.Item.Code), advice.String()
			e.Kind, e.Token = exception.Kind.String(), &apiv1.AskedToken{Epoch: uint32(exception.Epoch), Token: token[:]}
			e.IsLink = l.IsMerchantLink()
			return true
		}))
	}
	return events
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
