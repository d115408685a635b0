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

// Usually each watched subject (a merchant or other customer of the institution) has its own entry. But if one import
// lists very many watched subjects, thousands of entries would hide all others. So these subjects share one entry. A
// subject keeps its separate entry if another import has listed the subject too, or if somebody has acted on this
// entry.

// importSubjectsEntryID returns the id of the entry that the watched subjects of an import share.
func importSubjectsEntryID(imported *knownImport) string {
	return fmt.Sprint("subjects-", imported.From)
}

// isSharedByImport reports whether an entry is shared by the watched subjects of an import.
func isSharedByImport(e *apiv1.InboxEntry) bool {
	return e.UndoTo > 0 && (e.What == "subject_listed" || e.What == "subject_suspended" || e.What == "subject_cleared")
}

// importedSubjects are watched subjects that the same import has listed, and no other import.
type importedSubjects struct {
	keys       []store.Key
	newest     *risk.Standing // their newest listing
	advice     risk.Advice    // the strictest advice about any of them
	settlement settlement     // the same for their money
}

// mergeSubjects updates the shared entries of imports that have listed many watched subjects. It returns the subjects
// of these entries. They need no separate entries.
func (k *Keeper) mergeSubjects(view *check.View, changedSubjects map[store.Key]risk.Epoch, now int64) (map[store.Key]bool, error) {
	byImport, reader := map[*knownImport]*importedSubjects{}, k.state.Reader()
	for key := range changedSubjects {
		list, _, err := reader.StandingAt(view.Version, key.Kind, key.Token, now)
		if err != nil {
			return nil, err
		}
		imported, newest, err := k.findOnlyImport(list, now)
		if err != nil {
			return nil, err
		}
		if e := k.Get(subjectID(key)); imported == nil || e != nil && isHandled(e) && (e.Acted || e.What != "subject_cleared") {
			continue
		}
		if byImport[imported] == nil {
			byImport[imported] = &importedSubjects{newest: newest}
		}
		standings := make([]*risk.Standing, len(list))
		for n := range list {
			standings[n] = &list[n]
		}
		byImport[imported].keys, byImport[imported].advice = append(byImport[imported].keys, key), max(byImport[imported].advice, view.Advises(key.Kind, key.Token, standings, now))
		byImport[imported].settlement = byImport[imported].settlement.or(settlementOf(view, key, list, now))
	}
	merged, events, obsoleteEntryIDs := map[store.Key]bool{}, []event(nil), []string(nil)
	for imported, subjects := range byImport {
		if err := k.addSubjects(view, imported, subjects.keys); err != nil {
			return nil, err
		}
		if len(imported.subjects) <= maxSeparateEntries && k.Get(importSubjectsEntryID(imported)) == nil {
			continue
		}
		hasEnded, err := k.hasImportEnded(view, imported)
		if err != nil {
			return nil, err
		}
		for _, key := range subjects.keys {
			merged[key] = true
		}
		entrySubjects := subjects.keys
		if k.Get(importSubjectsEntryID(imported)) == nil { // other subjects can have separate entries
			entrySubjects = slices.Collect(maps.Keys(imported.subjects))
		}
		for _, key := range entrySubjects {
			if e := k.Get(subjectID(key)); e != nil && (merged[key] || !isHandled(e)) {
				obsoleteEntryIDs = append(obsoleteEntryIDs, e.Id)
			}
		}
		events = append(events, k.importedSubjectsEvent(view, imported, subjects, hasEnded))
	}
	if err := k.putEvents(events...); err != nil || len(obsoleteEntryIDs) == 0 {
		return merged, err
	}
	return merged, k.shared.Remove(obsoleteEntryIDs...)
}

// findOnlyImport returns the import that has made all listings of a subject that are in force or
// suspended, and the newest of these listings. It returns nil if there is no such listing, or if
// several imports have made them.
func (k *Keeper) findOnlyImport(list []risk.Standing, now int64) (imported *knownImport, newest *risk.Standing, err error) {
	for n := range list {
		standing := &list[n]
		if !isCounted(standing, now) {
			continue
		}
		nextImport, err := k.findImport(standing.Listing.ID.Leaf)
		if err != nil || imported != nil && nextImport != imported {
			return nil, nil, err
		}
		if imported = nextImport; newest == nil || laterListing(newest.Listing.ID, standing.Listing.ID) == standing.Listing.ID {
			newest = standing
		}
	}
	return imported, newest, nil
}

// isCounted reports whether the inbox must show a listing. It must show suspended listings, and listings in force
// unless their subject is a victim.
func isCounted(standing *risk.Standing, now int64) bool {
	return standing.ActiveAt(now) && standing.Body.Part != risk.PartVictim || standing.Listing.StateAt(now) == risk.Suspended
}

// addSubjects adds watched subjects to imported.subjects. After a restart, this field is empty although the
// import has an entry. addSubjects then first reads the earlier subjects from the import's listings.
func (k *Keeper) addSubjects(view *check.View, imported *knownImport, keys []store.Key) error {
	if imported.subjects == nil {
		imported.subjects = map[store.Key]bool{}
		if k.Get(importSubjectsEntryID(imported)) != nil {
			if err := k.readSubjects(view, imported); err != nil {
				imported.subjects = nil
				return err
			}
		}
	}
	for _, key := range keys {
		imported.subjects[key] = true
	}
	return nil
}

// readSubjects adds the watched subjects of an import to imported.subjects, if their listings have not ended.
func (k *Keeper) readSubjects(view *check.View, imported *knownImport) error {
	reader := k.state.Reader()
	for index := imported.From; index < imported.To; index++ {
		reports, err := k.readReports(index)
		if err != nil {
			return err
		}
		if reports == nil || reports.Author != imported.Reporter {
			continue
		}
		for _, id := range reports.ReportedListings {
			standing, err := reader.ByID(view.Version, id)
			if err != nil {
				return err
			}
			if standing == nil || standing.Listing.State.Terminal() {
				continue
			}
			key := store.Key{Kind: standing.Listing.Item.Kind, Token: standing.Body.Token}
			k.mu.Lock()
			if _, isWatched := k.watched[key]; isWatched {
				imported.subjects[key] = true
			}
			k.mu.Unlock()
		}
	}
	return nil
}

// importedSubjectsEvent returns the change to the entry that the watched subjects of an import share. hasEnded is true
// if none of the import's listings is in force.
func (k *Keeper) importedSubjectsEvent(view *check.View, imported *knownImport, subjects *importedSubjects, hasEnded bool) event {
	entryKind, reporter, kind := "subject_listed", subjects.newest.Listing.Reporter, subjects.keys[0].Kind.String()
	if hasEnded {
		entryKind, subjects.advice = "subject_suspended", 0
	}
	if slices.ContainsFunc(subjects.keys, func(key store.Key) bool { return key.Kind != subjects.keys[0].Kind }) {
		kind = "" // the subjects are of several kinds
	}
	from, to, count := imported.From, imported.To, uint32(len(imported.subjects))
	return ledgerSizes{view.Head.Size, view.Head.Size}.newEvent(importSubjectsEntryID(imported), func(e *apiv1.InboxEntry) bool {
		advised, _ := risk.ParseAdvice(e.Advice)
		hasMoreSubjects := count > e.Count && e.State != Taken
		mustAct := e.What != entryKind || hasMoreSubjects || subjects.advice > advised
		if e.What != "" && e.Kind != kind {
			kind = ""
		}
		clearUndone(e)
		e.What, e.Kind, e.Code, e.Reason, e.Advice = entryKind, kind, uint32(subjects.newest.Listing.Item.Code), "", ""
		money := settlement{}
		if subjects.advice != 0 {
			e.Advice, money = max(advised, subjects.advice).String(), settlementIn(e).or(subjects.settlement)
		}
		mustAct = money.writeTo(e) || mustAct
		if e.Reporter = reporter.String(); reporter == k.reporterID() {
			e.Reporter = ""
		}
		e.Count, e.SinceMs, e.UndoFrom, e.UndoTo = max(e.Count, count), subjects.newest.Listing.ReportedAt, from, to
		return mustAct
	})
}

// clearImportEntries changes the shared entries of imports if no watched subject is listed by the import any more.
func (k *Keeper) clearImportEntries(view *check.View, now int64) error {
	entries, _ := k.After(0, Most, nil)
	var events []event
	for _, entry := range entries {
		if !isSharedByImport(entry) || entry.What == "subject_cleared" {
			continue
		}
		imported, err := k.findImport(entry.UndoFrom)
		if err == nil {
			err = k.addSubjects(view, imported, nil)
		}
		if err != nil {
			return err
		}
		if isListed, err := k.isStillListed(view, imported, now); err != nil || isListed {
			if err != nil {
				return err
			}
			continue
		}
		var undone *undoneReport
		for id, report := range k.undoneReports {
			if k.imports[id.Leaf] == imported {
				undone = &report
			}
		}
		events = append(events, ledgerSizes{view.Head.Size, view.Head.Size}.newEvent(entry.Id, func(e *apiv1.InboxEntry) bool {
			settlement{}.writeTo(e)
			if e.What, e.Advice = "subject_cleared", ""; undone == nil {
				return true
			}
			undone.writeTo(e) // undoEvents has already set e.Action
			return closeUnlessActed(e, false)
		}))
	}
	return k.putEvents(events...)
}

// isStillListed reports whether any watched subject has a listing from this import that is in force
// or suspended.
func (k *Keeper) isStillListed(view *check.View, imported *knownImport, now int64) (bool, error) {
	reader := k.state.Reader()
	// The subjects may not be watched any more, or their listings may have ended while this node was down.
	if len(imported.subjects) == 0 {
		return k.hasOpenListings(view, imported)
	}
	for key := range imported.subjects {
		list, _, err := reader.StandingAt(view.Version, key.Kind, key.Token, now)
		if err != nil {
			return false, err
		}
		for n := range list {
			if isCounted(&list[n], now) && k.imports[list[n].Listing.ID.Leaf] == imported {
				return true, nil
			}
		}
	}
	return false, nil
}

// hasOpenListings reports whether an import has listings in force or suspended listings. It also returns
// true if this node does not have the import's commands.
func (k *Keeper) hasOpenListings(view *check.View, imported *knownImport) (bool, error) {
	if hasEnded, err := k.hasImportEnded(view, imported); err != nil || !hasEnded {
		return true, err
	}
	reports, err := k.readReports(imported.From)
	if err != nil || reports == nil || len(reports.ReportedListings) == 0 {
		return true, err
	}
	standing, err := k.state.Reader().ByID(view.Version, reports.ReportedListings[0])
	return standing != nil && standing.Listing.State == risk.Suspended, err
}
