package lookback

import (
	"slices"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// noteExaminer re-runs the check recorded in a note and compares the answers. It is not safe for
// concurrent use.
type noteExaminer struct {
	keeper   *Keeper
	query    check.Query
	verdict  risk.Verdict
	extended store.PaymentNote
	current  []store.NotifiedListing // the listings in the new answer
	told     []store.NotifiedListing // the note's listings, or their replacements

	block, toldBlock store.NotifiedListing // the own block now, and in the note

	expiredBefore int64 // notes leave the journal in the order of their alerts, so some stay longer
}

func (k *Keeper) newExaminer() *noteExaminer {
	return &noteExaminer{keeper: k, expiredBefore: k.expiredBefore()}
}

// hasChanged reports whether the listings of a payment differ from those that the institution was told. It returns
// false if the note has expired, if this node's data is older than the note, or if a listing cannot be read.
// e.extended gets the note with its newer tokens.
func (e *noteExaminer) hasChanged(note *store.PaymentNote) bool {
	if note.At < e.expiredBefore {
		return false
	}
	e.extended = *note
	if err := e.keeper.addNewerTokens(&e.extended); err != nil {
		e.keeper.Log.Warn("failed to find a subject's newer tokens; the next full search will retry", "error", err)
		return false
	}
	fillQuery(&e.query, &e.extended)
	if err := e.keeper.checker.Review(&e.query, &e.verdict); err != nil || e.verdict.Head.Size < note.Size || isDamaged(&e.verdict) {
		return false
	}
	e.current = appendListings(e.current[:0], &e.verdict)
	var listings []store.NotifiedListing
	listings, e.toldBlock = cutOwnBlock(note.Told)
	e.block = e.findOwnBlock(note)
	var err error
	if e.told, err = e.followReplacements(listings, note.At); err != nil {
		e.keeper.Log.Warn("failed to find the replacement of a listing; the next full search will retry", "error", err)
		return false
	}
	return !slices.Equal(e.current, listings) || e.block != e.toldBlock
}

// examine implements store.Examine. It returns alerts about the listings that have changed.
func (e *noteExaminer) examine(note *store.PaymentNote) ([]store.Alert, bool) {
	if !e.hasChanged(note) {
		return nil, false
	}
	now := e.keeper.stateTime()
	// The note stores its newer tokens, so its listings stay reachable after they have lost their former ones.
	note.Subjects, note.Asked, note.Told = e.extended.Subjects, e.extended.Asked, e.told
	alerts := e.compare(note, now)
	if note.Purpose == risk.PurposeOnboarding {
		alerts = slices.DeleteFunc(alerts, e.keeper.concernsOnlyOnboarding)
	}
	var raised []store.Alert
	for _, alert := range alerts {
		if alert.ChangedAt = e.keeper.completeAlert(&alert, now); !e.keeper.wasRaisedElsewhere(note, alert.ChangedAt) {
			raised = append(raised, alert)
		}
	}
	note.Told, note.Size = slices.Clone(e.current), e.verdict.Head.Size
	if e.block.Advice != 0 {
		note.Told = append(note.Told, e.block)
	}
	return append(raised, e.compareOwnBlocks(note, now)...), true
}

// fillQuery makes q repeat the check of a note. It shares the note's tokens.
func fillQuery(q *check.Query, note *store.PaymentNote) {
	q.Payment = risk.Payment{TransactionID: note.Transaction, Amount: note.Amount, Phase: note.Phase, Purpose: note.Purpose}
	q.Subjects = q.Subjects[:0]
	// note.Asked holds the tokens of all subjects, one subject after another. s.Asked is the number
	// of tokens that belong to s.
	tokens := note.Asked
	for _, s := range note.Subjects {
		q.Subjects = append(q.Subjects, check.Subject{Kind: s.Kind, Role: s.Role, Asked: tokens[:s.Asked]})
		tokens = tokens[s.Asked:]
	}
}

// compare returns an alert for each listing that was added, became stricter, or was lifted since
// the note was written.
//
// A listing that became milder produces no alert. Neither does an expired listing, because the
// original answer included the expiry date. A listing counts as stricter if its risk level is more
// severe, or if its advice exceeds both its previous advice and the original answer.
func (e *noteExaminer) compare(note *store.PaymentNote, now int64) []store.Alert {
	var alerts []store.Alert
	for i := range e.current {
		current := &e.current[i]
		old := e.mergeListingsOfCase(note.Told, current.Listing)
		switch {
		case current.Advice == risk.Allow:
		case old == nil:
			alerts = append(alerts, e.newAlert(note, store.Listed, current, now))
		case current.Advice > old.Advice && current.Advice > note.Advice || current.Level != 0 && current.Level < old.Level:
			alerts = append(alerts, e.newAlert(note, store.Escalated, current, now))
		}
	}
	for i := range note.Told {
		old := note.Told[i]
		if old.Advice > risk.Allow && now < old.Expires && e.mergeListingsOfCase(e.current, old.Listing) == nil {
			old.Advice = risk.Allow
			alerts = append(alerts, e.newAlert(note, store.Lifted, &old, now))
		}
	}
	return alerts
}

func (e *noteExaminer) newAlert(note *store.PaymentNote, change store.Change, listing *store.NotifiedListing, now int64) store.Alert {
	return store.Alert{At: now, What: change, Kind: note.Subjects[listing.Subject].Kind, Listing: listing.Listing, Code: listing.Code, Level: listing.Level, List: listing.List,
		Transaction: note.Transaction, CheckedAt: note.At, Amount: note.Amount, Currency: note.Currency,
		Then: note.Advice, Now: listing.Advice, Size: e.verdict.Head.Size,
		WasDenied: note.Advice == risk.Deny && !note.Unenforced && note.Phase != risk.PhasePost}
}

// concernsOnlyOnboarding reports whether an alert's listing can stop no payment. The alert would be counted as a
// payment that has passed. Acquirers learn of such listings by watching their merchants.
func (k *Keeper) concernsOnlyOnboarding(a store.Alert) bool {
	listing, err := k.state.Reader().ByID(k.checker.Load().Version, a.Listing)
	return err == nil && listing != nil && listing.Body.Purposes == risk.PurposeOnboarding
}

// completeAlert adds the listing's token and, for a lifted listing, the cause. The alert is useful
// without them, so errors are only logged. It returns when the listing has last changed or taken effect.
func (k *Keeper) completeAlert(a *store.Alert, now int64) (changedAt int64) {
	listing, err := k.state.Reader().ByID(k.checker.Load().Version, a.Listing)
	if err != nil {
		k.Log.Warn("failed to read a listing; its alert will omit the token and cause", "listing", a.Listing.String(), "error", err)
	}
	if err != nil || listing == nil {
		return now
	}
	a.Epoch, a.Token = listing.Body.Epoch, listing.Body.Token
	if a.What == store.Lifted {
		a.Cause = store.CauseOf(&listing.Listing, now)
	}
	return max(listing.Listing.ChangedAt, listing.Body.Effective)
}

// mergeListingsOfCase merges the elements of listings that are in the same case as the given id.
// A case is a group of listings created by one report. The result has their strictest advice and
// most severe level. It is nil if no element matches.
func (e *noteExaminer) mergeListingsOfCase(listings []store.NotifiedListing, id risk.ListingID) *store.NotifiedListing {
	var merged *store.NotifiedListing
	for i := range listings {
		entry := listings[i]
		if entry.Listing != id && !e.inSameCase(entry.Listing, id) {
			continue
		}
		if merged == nil {
			merged = &entry
		}
		merged.Advice = max(merged.Advice, entry.Advice)
		if entry.Level != 0 && (merged.Level == 0 || entry.Level < merged.Level) {
			merged.Level = entry.Level // 1 is the most severe level
		}
	}
	return merged
}

// inSameCase reports whether both listings belong to one case in the current verdict.
func (e *noteExaminer) inSameCase(a, b risk.ListingID) bool {
	return slices.ContainsFunc(e.verdict.Reasons, func(r risk.Reason) bool { return r.Case != nil && r.SameCase(a) && r.SameCase(b) })
}

func isDamaged(v *risk.Verdict) bool {
	return slices.ContainsFunc(v.Reasons, func(r risk.Reason) bool { return r.Rule == risk.ReasonDamage })
}

// appendListings appends the listings in v to dst. Listings of the same case are merged into one
// entry with their strictest advice.
func appendListings(dst []store.NotifiedListing, v *risk.Verdict) []store.NotifiedListing {
	for i := range v.Reasons {
		r := &v.Reasons[i]
		if r.Rule != "" {
			continue
		}
		if index := slices.IndexFunc(dst, func(t store.NotifiedListing) bool { return r.SameCase(t.Listing) }); index >= 0 {
			dst[index].Advice = max(dst[index].Advice, r.Advice)
			continue
		}
		dst = append(dst, store.NotifiedListing{Listing: r.Listing, Subject: uint8(r.Subject), Advice: r.Advice,
			Level: r.Level, List: r.List, Code: r.Code, Expires: r.Expires})
	}
	return dst
}
