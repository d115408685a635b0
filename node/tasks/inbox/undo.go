package inbox

import (
	"cmp"
	"fmt"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/node/base/importrun"
	"github.com/risknet/risknet/risk"
)

// When a report is undone, its inbox entries are normally closed. But staff may already have taken
// a measure because of the report, such as holding money. In that case the entries are reopened, so
// that the measure gets reversed.
//
// An undo can affect thousands of reports, so the events of each command are written in one batch.

// ReasonUndone is the Reason of an entry whose report was undone.
const ReasonUndone = "undone"

type undoneReport struct {
	reporter string      // empty for this institution's reports
	undoneBy string      // "hub" or "reporter"; empty if unknown
	measure  risk.Advice // what this institution reported doing because of the listing
	undoLeaf uint64      // index of the undo in the ledger
}

// newUndoneReport describes a report made by reporter and undone by author.
func (k *Keeper) newUndoneReport(reporter, author risk.ID) undoneReport {
	report := undoneReport{undoneBy: "hub"}
	if author == reporter {
		report.undoneBy = "reporter"
	}
	if reporter != k.reporterID() {
		report.reporter = reporter.String()
	}
	return report
}

// needsReversal reports whether the institution's reported measure must be reversed.
// Merely observing a subject needs no reversal.
func (undone undoneReport) needsReversal() bool { return undone.measure > risk.Observe }

// writeTo records in e the reporter, the author of the undo, and the measure to reverse.
func (undone undoneReport) writeTo(e *apiv1.InboxEntry) {
	e.Reason, e.Reporter, e.UndoneBy = ReasonUndone, undone.reporter, undone.undoneBy
	if undone.needsReversal() {
		e.Action = undone.measure.String()
	}
}

// clearUndone resets the fields set by writeTo.
func clearUndone(e *apiv1.InboxEntry) {
	if e.Reason == ReasonUndone {
		e.Reason, e.Reporter, e.UndoneBy = "", "", ""
	}
	e.Action = ""
}

// undoEvents returns the inbox events for an undo. It does not handle the entries of watched
// subjects: it records the reports in k.undoneReports, and updateWatched processes them later.
// cause is the position of the undo command in the ledger.
func (k *Keeper) undoEvents(author risk.ID, params *risk.Undo, outcomes []risk.Outcome, cause ledgerRange) (events []event, err error) {
	view, reader, ownID := k.checker.Load(), k.state.Reader(), k.reporterID()
	var complaints []risk.ID
	paymentEntries := k.paymentEntriesByListing()
	changedCount, undoneImports, undone := uint32(0), map[*knownImport]bool{}, k.newUndoneReport(params.Reporter, author)
	undone.undoLeaf = cause.sizeBefore
	for i, id := range params.Listings {
		isCreatedInRange := params.From <= id.Leaf && id.Leaf < params.To
		if i >= len(outcomes) || outcomes[i].Status == risk.Refused || !isCreatedInRange && outcomes[i].Status != risk.StatusRestored {
			continue
		}
		k.undoneReports[id] = undone
		if outcomes[i].Status != risk.Unchanged {
			changedCount++
		}
		detail, err := reader.ByID(view.Version, id)
		if err != nil {
			return nil, err
		}
		if detail != nil && !detail.Listing.Dispute.Complaint.IsZero() {
			complaints = append(complaints, detail.Listing.Dispute.Complaint)
		}
		if !isCreatedInRange {
			continue
		}
		imp, err := k.findImport(id.Leaf)
		if err != nil {
			return nil, err
		}
		undoneImports[imp] = true
		if sharedEntryID := importSubjectsEntryID(imp); k.Get(sharedEntryID) != nil {
			measure, err := reader.LatestAction(view.Version, id, ownID)
			if err != nil {
				return nil, err
			}
			if measure > risk.Observe { // only record the measure; clearImportEntries reopens the entry later
				events = append(events, cause.newEvent(sharedEntryID, func(e *apiv1.InboxEntry) bool {
					e.Acted, e.Action = true, stricterAction(e.Action, measure)
					return false
				}))
			}
		}
		listingEvents, err := k.closeListingEntries(view, id, paymentEntries[id.String()], undone, cause)
		if err != nil {
			return nil, err
		}
		events = append(events, listingEvents...)
	}
	if params.Reporter == ownID && author != ownID && changedCount > 0 {
		events = append(events, cause.newEvent(fmt.Sprintf("reports-undone-%d-%d", params.From, params.To), func(e *apiv1.InboxEntry) bool {
			e.What, e.UndoFrom, e.UndoTo, e.Count = "reports_undone", params.From, params.To, e.Count+changedCount
			return true
		}))
	}
	closeEvents, err := k.closeUndoSuggestions(params, undone, cause)
	if err != nil {
		return nil, err
	}
	for imp := range undoneImports {
		listingEvents, err := k.closeImportEntry(view, imp, undone, cause)
		if err != nil {
			return nil, err
		}
		closeEvents = append(closeEvents, listingEvents...)
	}
	complaintEvents, err := k.complaintBatchEvents(complaints, cause)
	return slices.Concat(events, closeEvents, complaintEvents), err
}

// stricterAction returns the stricter of action and measure. The action comes from an entry and may
// be empty.
func stricterAction(action string, measure risk.Advice) string {
	previous, _ := risk.ParseAdvice(action) // zero if there is no action
	return max(previous, measure).String()
}

// closeListingEntries returns events for an undone listing's inbox entries. There may be two: one
// about payments to the subject, and one about the listing itself. paymentsID identifies the
// payments entry. If paymentsID is empty, it is derived from the listing id.
func (k *Keeper) closeListingEntries(view *check.View, id risk.ListingID, paymentsID string, undone undoneReport, cause ledgerRange) (events []event, err error) {
	if entry := k.Get(cmp.Or(paymentsID, "payments-"+id.String())); entry != nil {
		if undone.measure, err = k.state.Reader().LatestAction(view.Version, id, k.reporterID()); err != nil {
			return nil, err
		}
		paymentsEvent, err := k.undonePaymentsEvent(view, entry, id, undone, cause)
		if err != nil {
			return nil, err
		}
		events = append(events, paymentsEvent)
	}
	if entryID := "report-" + id.String(); k.Get(entryID) != nil {
		events = append(events, cause.newEvent(entryID, func(e *apiv1.InboxEntry) bool {
			e.State = StateDone
			undone.writeTo(e)
			return false
		}))
	}
	return events, nil
}

// closeImportEntry returns an event that closes the summary entry for one of this institution's
// imports. That entry exists if another institution suspended or lifted many of the imported
// listings. The result is nil while any imported listing is still in force.
func (k *Keeper) closeImportEntry(view *check.View, imp *knownImport, undone undoneReport, cause ledgerRange) ([]event, error) {
	e := k.Get(ownImportEntryID(imp))
	if e == nil || e.State == StateDone {
		return nil, nil
	}
	hasEnded, err := k.hasImportEnded(view, imp)
	if err != nil || !hasEnded {
		return nil, err
	}
	return []event{cause.newEvent(e.Id, func(e *apiv1.InboxEntry) bool {
		e.State = StateDone
		undone.writeTo(e)
		return false
	})}, nil
}

// closeOrRequestReopen closes an entry if nobody has acted on it. It reports whether the entry must be
// reopened instead. needsReversal is true if the institution has reported taking a measure.
func closeOrRequestReopen(e *apiv1.InboxEntry, needsReversal bool) bool {
	if e.Acted || e.State == StateClaimed || e.State == StateDone || needsReversal {
		return true
	}
	e.State = StateDone
	return false
}

// findUndoneReport reports whether the most severe or the newest listing in a subject's entry was
// undone. If so, it also returns the undone report.
func (k *Keeper) findUndoneReport(view *check.View, e *apiv1.InboxEntry, listings []risk.ListingDetail) (report undoneReport, isUndone bool, err error) {
	for _, listingID := range []string{e.GetListing(), e.GetNewestListing()} {
		id, err := risk.ParseItemID(listingID)
		if err != nil {
			continue
		}
		undone, ok := k.undoneReports[id]
		if !ok {
			i := slices.IndexFunc(listings, func(detail risk.ListingDetail) bool {
				return detail.Listing.ID == id && detail.Listing.State == risk.Undone
			})
			if i < 0 {
				continue
			}
			undone = k.newUndoneReport(listings[i].Listing.Reporter, risk.ID{})
			undone.undoneBy = "" // unknown, because the report is not in k.undoneReports
		}
		measure, err := k.state.Reader().LatestAction(view.Version, id, k.reporterID())
		if err != nil {
			return undoneReport{}, false, err
		}
		undone.measure = max(report.measure, measure)
		report, isUndone = undone, true
	}
	return report, isUndone, nil
}

// updateAfterUndo updates the entry of a subject or payee after a report was undone, and reports
// whether the entry must be reopened. hasOtherChange is true if another change already requires
// reopening it.
func updateAfterUndo(e *apiv1.InboxEntry, undone undoneReport, hasOtherChange bool) bool {
	hasActed := e.Acted || e.State != StateNew || undone.needsReversal()
	if !hasActed && e.What != "subject_cleared" {
		return hasOtherChange // other institutions have listed the subject, too
	}
	undone.writeTo(e)
	return closeOrRequestReopen(e, undone.needsReversal())
}

// closeUndoSuggestions returns events that close the entries that recommended this undo, such as a
// warning about a faulty import. If the undo spans several commands, only the last one closes them.
func (k *Keeper) closeUndoSuggestions(params *risk.Undo, undone undoneReport, cause ledgerRange) (events []event, err error) {
	entries, _ := k.After(0, MaxEntries, nil)
	for _, entry := range entries {
		hasPayments := entry.What == "payments_passed"
		suggestsUndo := (entry.State != StateDone || hasPayments) && entry.UndoFrom < entry.UndoTo && params.From <= entry.UndoFrom && entry.UndoTo <= params.To && entry.What != "reports_undone" && entry.What != suspensionOpen && !isImportSubjectsEntry(entry)
		if reporter := entry.Reporter; !suggestsUndo || reporter != params.Reporter.String() && (reporter != "" || params.Reporter != k.reporterID()) {
			continue
		}
		if hasEnded, err := k.haveListingsEnded(entry.UndoFrom, entry.UndoTo-1); err != nil {
			return nil, err
		} else if !hasEnded {
			continue
		}
		events = append(events, cause.newEvent(entry.Id, func(e *apiv1.InboxEntry) bool {
			if undone.writeTo(e); hasPayments {
				e.What, e.Advice = "payments_cleared", ""
				return closeOrRequestReopen(e, false)
			}
			e.State = StateDone
			return false
		}))
	}
	return events, nil
}

// haveListingsEnded reports whether the listings created by the commands at the given ledger
// indexes have ended. It checks only each command's last listing, and skips commands that are
// missing from this node's ledger.
func (k *Keeper) haveListingsEnded(commandIndexes ...uint64) (bool, error) {
	view := k.checker.Load()
	for _, index := range commandIndexes {
		leaf, _, err := importrun.Read(k.state, index)
		if err != nil {
			return false, err
		}
		if leaf == nil {
			continue
		}
		for i := len(leaf.Outcomes) - 1; i >= 0; i-- {
			if s := leaf.Outcomes[i].Status; s != risk.Created && s != risk.CreatedAdditional {
				continue
			}
			detail, err := k.state.Reader().ByID(view.Version, risk.ListingID{Leaf: index, Item: uint16(i)})
			if err != nil || detail != nil && !detail.Listing.State.Terminal() {
				return false, err
			}
			break
		}
	}
	return true, nil
}
