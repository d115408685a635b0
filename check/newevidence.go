package check

import (
	"cmp"
	"slices"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/duty"
)

// An exception other than a manual allow is a judgment on the evidence at its time, so it must not hide later evidence.
// A manual allow yields only to a later block of the institution's own.

func (e *Exception) asManual() duty.Exception {
	return duty.Exception{Advice: e.Advice, Since: cmp.Or(e.Since, e.Changed), Leaf: e.Leaf}
}

func (w *workspace) findIn(set *Exceptions, key Key) (e *Exception, isInForce bool) {
	return w.findException(set, w.checker.hasher.fingerprint(key), key)
}

// isStillOverridden reports whether any of a subject's manual exceptions replaces its listings and own-list entries.
func (w *workspace) isStillOverridden(s *Subject, firstInForce int) bool {
	for i := range s.Asked {
		key := Key{s.Asked[i].Kind, s.Asked[i].Token}
		e, isInForce := w.findIn(w.exceptions, key)
		if !isInForce || e.HasListing() {
			continue
		}
		if w.view.predatesDuties() || !w.hasNewListing(e.asManual(), key, firstInForce) && !w.hasNewEntry(e.asManual(), s) {
			return true
		}
	}
	return false
}

// HiddenKey is a listed key that an allow exception hides under another key, such as an address in an allowed range.
// Tokens are hashes, so only a check shows that the two are related.
type HiddenKey struct{ Allowed, Listed Key }

// OnHiddenKey sets the function that a check calls for each hidden key. The function must not wait.
func (c *Checker) OnHiddenKey(report func(HiddenKey)) { c.onHidden.Store(&report) }

func (w *workspace) reportHiddenKeys(s *Subject, firstInForce int) {
	report := w.checker.onHidden.Load()
	if report == nil {
		return
	}
	for _, found := range w.inForce[firstInForce:] {
		listed := Key{found.Listing.Item.Kind, found.Body.Token}
		if e, isInForce := w.findIn(w.exceptions, listed); isInForce && e.Advice != risk.Observe {
			continue // the listed key has its own exception or block
		}
		for i := range s.Asked {
			allowed := Key{s.Asked[i].Kind, s.Asked[i].Token}
			if e, isInForce := w.findIn(w.exceptions, allowed); isInForce && e.asManual().IsAllowlist() {
				(*report)(HiddenKey{allowed, listed})
			}
		}
	}
}

// hasNewListing reports whether a listing was created, made stricter or given an import's advice after the exception
// under key started.
func (w *workspace) hasNewListing(e duty.Exception, key Key, firstInForce int) bool {
	var baseline duty.Baseline
	if note, _ := w.findIn(w.exceptions, Key{key.Kind, duty.BaselineToken(key.Token)}); note != nil && note.Leaf == e.Leaf {
		baseline = duty.Baseline(note.Comment)
	}
	second, isInForce := w.findIn(w.exceptions, Key{key.Kind, duty.SecondToken(key.Token)})
	hasNewAdvice := isInForce && second.IsSecond && e.YieldsToAdvice(second.Advice, second.Leaf, second.Changed)
	for _, found := range w.inForce[firstInForce:] {
		l := &found.Listing
		if hasNewAdvice && l.Reporter == second.Reporter && second.MayBelongToListing(l.ID.Leaf, l.ReportedAt) {
			return true
		}
		isNew := e.YieldsToListing(found.FirstLeaf(), l.ReportedAt) || e.YieldsToRevision(found.ListingDetail, baseline)
		if isNew && appliesIn(found.ListingDetail, w.phase) {
			return true
		}
	}
	return false
}

func (w *workspace) hasNewEntry(e duty.Exception, s *Subject) bool {
	if w.view.ownLists == nil {
		return false
	}
	for i := range s.Asked {
		key := Key{s.Asked[i].Kind, s.Asked[i].Token}
		isNewIn := func(set *Exceptions) bool {
			entry, isInForce := w.findIn(set, key)
			return isInForce && e.YieldsToEntry(entry.Advice, entry.Since)
		}
		if slices.ContainsFunc(w.view.ownLists.byAdvice, isNewIn) || slices.ContainsFunc(w.view.ownLists.newer, isNewIn) {
			return true
		}
		if entry, isInForce := w.findIn(w.view.ownLists.singles, key); isInForce && e.IsAllowlist() && e.YieldsToEntry(entry.Advice, entry.Changed) {
			return true
		}
	}
	return false
}

// addSecondException adds the advice that an import has stored beside a manual exception. list holds the key's listings.
func (w *workspace) addSecondException(key Key, list []risk.ListingDetail, subject int) {
	if w.exceptions.filter == nil {
		return
	}
	second, isInForce := w.findIn(w.exceptions, Key{key.Kind, duty.SecondToken(key.Token)})
	if !isInForce || !second.IsSecond || !second.hasCurrentListing(list, w.timeFor(second)) {
		return
	}
	first, isInForce := w.findIn(w.exceptions, key)
	if !isInForce || first.HasListing() || first.asManual().YieldsToAdvice(second.Advice, second.Leaf, second.Changed) {
		w.addReason(overrideReason(second, subject))
	}
}

// isAllowedUnderOlderKey reports whether an allow exception from before a key rotation hides an import's advice. The
// import names only the new token, so the node could not see the conflict when it stored the advice.
func (w *workspace) isAllowedUnderOlderKey(lookups []risk.TokenLookup, index int) bool {
	if w.view.predatesDuties() {
		return false
	}
	for i := range lookups {
		if !duty.IsOlderToken(lookups, i, index) {
			continue
		}
		if e, isInForce := w.findIn(w.exceptions, Key{lookups[i].Kind, lookups[i].Token}); isInForce && e.asManual().IsAllowlist() {
			second, _ := w.findIn(w.exceptions, Key{lookups[i].Kind, duty.SecondToken(lookups[i].Token)})
			hadYielded := second != nil && second.IsSecond && second.Changed > e.Changed
			return !hadYielded
		}
	}
	return false
}
