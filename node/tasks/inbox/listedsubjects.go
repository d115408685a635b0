package inbox

import (
	"fmt"
	"maps"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// Watched subjects are the institution's merchants and other customers. Normally each blacklisted
// subject has a separate inbox entry. If one import (a bulk upload of listings) blacklists many
// subjects, they share an entry instead, so that they do not flood the inbox. A subject keeps its
// separate entry if another import also lists it, or if someone has already acted on the entry.

// importSubjectsEntryID returns the id of an import's shared entry.
func importSubjectsEntryID(imp *knownImport) string {
	return fmt.Sprint("subjects-", imp.From)
}

// isImportSubjectsEntry reports whether e is an import's shared entry. Such an entry lets the user undo
// the import, so UndoFrom and UndoTo hold the import's range in the ledger.
func isImportSubjectsEntry(e *apiv1.InboxEntry) bool {
	return e.UndoTo > 0 && (e.What == "subject_listed" || e.What == "subject_suspended" || e.What == "subject_cleared")
}

// importedSubjects holds the watched subjects whose listings all come from a single import.
type importedSubjects struct {
	keys       []store.Key
	newest     *risk.ListingDetail // the newest listing of any of these subjects
	advice     risk.Advice         // the strictest advice about any of them
	settlement settlementAdvice    // the strictest settlement advice for any of them

	hasOtherPurposes bool // than onboarding
}

// mergeIntoImportEntries updates the shared entries of imports that list many watched subjects. It returns
// the subjects that those entries cover. These subjects need no separate entry.
func (k *Keeper) mergeIntoImportEntries(view *check.View, changedSubjects map[store.Key]risk.Epoch, now int64) (map[store.Key]bool, error) {
	byImport, reader := map[*knownImport]*importedSubjects{}, k.state.Reader()
	for key, epoch := range changedSubjects {
		listings, err := k.watchedListings(reader, view, key, now)
		if err != nil {
			return nil, err
		}
		imp, newest, err := k.findSoleImport(listings, now)
		if err != nil {
			return nil, err
		}
		if e := k.Get(k.findEntry(key, listings)); imp == nil || e != nil && isHandled(e) && (e.Acted || e.What != "subject_cleared") {
			continue
		}
		if byImport[imp] == nil {
			byImport[imp] = &importedSubjects{newest: newest}
		}
		listingPtrs := make([]*risk.ListingDetail, len(listings))
		for i := range listings {
			listingPtrs[i] = &listings[i]
		}
		present := presentKey(key, epoch, listings)
		byImport[imp].keys, byImport[imp].advice = append(byImport[imp].keys, key), max(byImport[imp].advice, view.StrictestAdvice(key.Kind, present.Token, listingPtrs, now))
		byImport[imp].hasOtherPurposes = byImport[imp].hasOtherPurposes || !concernOnlyOnboarding(listings, now)
		byImport[imp].settlement = byImport[imp].settlement.stricter(subjectSettlement(view, present, listings, now))
	}
	mergedSubjects, events, obsoleteEntryIDs := map[store.Key]bool{}, []event(nil), []string(nil)
	for imp, subjects := range byImport {
		if err := k.addSubjects(view, imp, subjects.keys, now); err != nil {
			return nil, err
		}
		if len(imp.subjects) <= maxSeparateEntries && k.Get(importSubjectsEntryID(imp)) == nil {
			continue
		}
		hasEnded, err := k.hasImportEnded(view, imp)
		if err == nil && hasEnded {
			var hasMoved bool
			hasMoved, err = k.hasImportMoved(view, imp, now)
			hasEnded = !hasMoved
		}
		if err != nil {
			return nil, err
		}
		for _, key := range subjects.keys {
			mergedSubjects[key] = true
		}
		entrySubjects := subjects.keys
		if k.Get(importSubjectsEntryID(imp)) == nil { // earlier subjects may still have separate entries
			entrySubjects = slices.Collect(maps.Keys(imp.subjects))
		}
		for _, key := range entrySubjects {
			if e := k.Get(subjectEntryID(key)); e != nil && (mergedSubjects[key] || !isHandled(e)) {
				obsoleteEntryIDs = append(obsoleteEntryIDs, e.Id)
			}
		}
		events = append(events, k.importedSubjectsEvent(view, imp, subjects, hasEnded))
	}
	if err := k.putEvents(events...); err != nil || len(obsoleteEntryIDs) == 0 {
		return mergedSubjects, err
	}
	return mergedSubjects, k.shared.Remove(obsoleteEntryIDs...)
}

// watchedListings returns the listings that count for a watched subject, including those of its related tokens.
func (k *Keeper) watchedListings(reader *store.Reader, view *check.View, subject store.Key, now int64) (listings []risk.ListingDetail, err error) {
	for _, key := range k.keysOf(subject) {
		if k.checker.IsUnlistedIn(view, check.Key(key)) { // true of nearly all, and much cheaper than a seek
			continue
		}
		found, _, err := reader.StandingAt(view.Version, key.Kind, key.Token, now)
		if err != nil {
			return nil, err
		}
		listings = append(listings, slices.DeleteFunc(found, func(detail risk.ListingDetail) bool {
			foundBy, covering, isWatched := k.findWatchedToken(&detail)
			isCountedElsewhere := isWatched && (foundBy != key || covering != subject)
			isAccountsCard := key.Kind == risk.KindCard && subject.Kind != risk.KindCard
			return isCountedElsewhere || isAccountsCard && k.isAddedToWatchedAccount(reader, view, &detail.Listing)
		})...)
	}
	return listings, nil
}

// findSoleImport returns the import that created all of a subject's current listings, along with
// the newest listing. It returns nil if there are no current listings or if they come from several
// imports.
func (k *Keeper) findSoleImport(listings []risk.ListingDetail, now int64) (imp *knownImport, newest *risk.ListingDetail, err error) {
	for i := range listings {
		detail := &listings[i]
		if !isShownInInbox(detail, now) {
			continue
		}
		listingImport, err := k.findImport(detail.FirstLeaf())
		if err != nil || imp != nil && listingImport != imp {
			return nil, nil, err
		}
		if imp = listingImport; newest == nil || laterListing(newest.Listing.ID, detail.Listing.ID) == detail.Listing.ID {
			newest = detail
		}
	}
	return imp, newest, nil
}

// isShownInInbox reports whether a listing is suspended, or is in force and not about a fraud
// victim.
func isShownInInbox(detail *risk.ListingDetail, now int64) bool {
	return detail.ActiveAt(now) && detail.Body.Part != risk.CaseRoleVictim || detail.Listing.StateAt(now) == risk.Suspended
}

// addSubjects adds keys to imp.subjects. If the import has an entry but the set was lost in a
// restart, addSubjects first rebuilds the set from the import's listings.
func (k *Keeper) addSubjects(view *check.View, imp *knownImport, keys []store.Key, now int64) error {
	if imp.subjects == nil {
		imp.subjects = map[store.Key]bool{}
		if k.Get(importSubjectsEntryID(imp)) != nil {
			if err := k.rebuildImportSubjects(view, imp, now); err != nil {
				imp.subjects = nil
				return err
			}
		}
	}
	for _, key := range keys {
		imp.subjects[key] = true
	}
	return nil
}

// rebuildImportSubjects adds to imp.subjects every watched subject that the import still lists, or
// whose listing has moved.
func (k *Keeper) rebuildImportSubjects(view *check.View, imp *knownImport, now int64) error {
	reader := k.state.Reader()
	for index := imp.From; index < imp.To; index++ {
		summary, err := k.readSummary(index)
		if err != nil {
			return err
		}
		if summary == nil || summary.Author != imp.Reporter {
			continue
		}
		for _, id := range summary.ReportedListings {
			detail, err := reader.ByID(view.Version, id)
			if err != nil {
				return err
			}
			if detail == nil {
				continue
			}
			hasMoved, err := k.moves.HasMoved(view, detail, now)
			if err != nil {
				return err
			}
			if detail.Listing.State.Terminal() && !hasMoved {
				continue
			}
			if _, subject, isWatched := k.findWatchedToken(detail); isWatched {
				imp.subjects[subject] = true
			}
		}
	}
	return nil
}

// importedSubjectsEvent returns an event that updates an import's shared entry. hasEnded is true if
// none of the import's listings is in force.
func (k *Keeper) importedSubjectsEvent(view *check.View, imp *knownImport, subjects *importedSubjects, hasEnded bool) event {
	entryKind, reporter, kind := "subject_listed", subjects.newest.Listing.Reporter, subjects.keys[0].Kind.String()
	if hasEnded {
		entryKind, subjects.advice = "subject_suspended", 0
	}
	if slices.ContainsFunc(subjects.keys, func(key store.Key) bool { return key.Kind != subjects.keys[0].Kind }) {
		kind = "" // the subjects are of several kinds
	}
	from, to, count := imp.From, imp.To, uint32(len(imp.subjects))
	// The ledger range is empty, because the event is not tied to a command.
	return ledgerRange{view.Head.Size, view.Head.Size}.newEvent(importSubjectsEntryID(imp), func(e *apiv1.InboxEntry) bool {
		previousAdvice, _ := risk.ParseAdvice(e.Advice)
		hasMoreSubjects := count > e.Count && e.State != StateClaimed
		mustAct := e.What != entryKind || hasMoreSubjects || subjects.advice > previousAdvice
		if e.What != "" && e.Kind != kind {
			kind = ""
		}
		hadOtherPurposes := e.What == "subject_listed" && len(e.Purposes) == 0
		mustAct = markOnboardingOnly(e, !hasEnded && !hadOtherPurposes && !subjects.hasOtherPurposes) || mustAct
		clearUndone(e)
		e.What, e.Kind, e.Code, e.Reason, e.Advice = entryKind, kind, uint32(subjects.newest.Listing.Item.Code), "", ""
		newSettlement := settlementAdvice{}
		if subjects.advice != 0 {
			e.Advice, newSettlement = max(previousAdvice, subjects.advice).String(), entrySettlement(e).stricter(subjects.settlement)
		}
		mustAct = newSettlement.writeTo(e) || mustAct
		if e.Reporter = reporter.String(); reporter == k.reporterID() {
			e.Reporter = ""
		}
		e.Count, e.SinceMs, e.UndoFrom, e.UndoTo = max(e.Count, count), subjects.newest.Listing.ReportedAt, from, to
		return mustAct
	})
}

// clearImportEntries marks a shared entry as cleared once its import no longer lists any watched
// subject.
func (k *Keeper) clearImportEntries(view *check.View, now int64) error {
	entries, _ := k.After(0, MaxEntries, nil)
	var events []event
	for _, entry := range entries {
		if !isImportSubjectsEntry(entry) || entry.What == "subject_cleared" {
			continue
		}
		imp, err := k.findImport(entry.UndoFrom)
		if err == nil {
			err = k.addSubjects(view, imp, nil, now)
		}
		if err != nil {
			return err
		}
		if isListed, err := k.isStillListed(view, imp, now); err != nil || isListed {
			if err != nil {
				return err
			}
			continue
		}
		var undone *undoneReport
		for id, report := range k.undoneReports {
			if k.imports[id.Leaf] == imp {
				undone = &report
			}
		}
		events = append(events, ledgerRange{view.Head.Size, view.Head.Size}.newEvent(entry.Id, func(e *apiv1.InboxEntry) bool {
			settlementAdvice{}.writeTo(e)
			if e.What, e.Advice = "subject_cleared", ""; undone == nil {
				return true
			}
			undone.writeTo(e) // undoEvents has already set e.Action
			return closeOrRequestReopen(e, false)
		}))
	}
	return k.putEvents(events...)
}

// isStillListed reports whether any watched subject has a listing from this import that is in force,
// is suspended or has moved.
func (k *Keeper) isStillListed(view *check.View, imp *knownImport, now int64) (bool, error) {
	reader := k.state.Reader()
	// The set is empty if the subjects are no longer watched, or if their listings ended while this
	// node was down.
	if len(imp.subjects) == 0 {
		if isOpen, err := k.hasOpenListings(view, imp); err != nil || isOpen {
			return isOpen, err
		}
		return k.hasImportMoved(view, imp, now)
	}
	for key := range imp.subjects {
		listings, err := k.watchedListings(reader, view, key, now)
		if err != nil {
			return false, err
		}
		listings = slices.DeleteFunc(listings, func(detail risk.ListingDetail) bool { return k.imports[detail.FirstLeaf()] != imp })
		for i := range listings {
			if isShownInInbox(&listings[i], now) {
				return true, nil
			}
		}
		if hasMoved, err := k.hasAnyMoved(view, listings, now); err != nil || hasMoved {
			return hasMoved, err
		}
	}
	return false, nil
}

// hasOpenListings reports whether any listing of an import is in force or suspended. It also
// returns true if the import's commands are missing from this node's ledger.
func (k *Keeper) hasOpenListings(view *check.View, imp *knownImport) (bool, error) {
	if hasEnded, err := k.hasImportEnded(view, imp); err != nil || !hasEnded {
		return true, err
	}
	summary, err := k.readSummary(imp.From)
	if err != nil || summary == nil || len(summary.ReportedListings) == 0 {
		return true, err
	}
	detail, err := k.state.Reader().ByID(view.Version, summary.ReportedListings[0])
	return detail != nil && detail.Listing.State == risk.Suspended, err
}
