package inbox

import (
	"cmp"
	"fmt"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/node/importrun"
	"github.com/risknet/risknet/risk"
)

// When a report is undone, the entries that were made because of the report are closed if nobody has
// acted on them. Otherwise they become new again, so that somebody reverses the measure (what the
// institution did because of the report, such as holding money). An undo can end thousands of reports,
// so the changes of each command are written to the inbox together.

// ReasonUndone is the field Reason of an entry whose report was undone.
const ReasonUndone = "undone"

// undoneReport is a report that was undone.
type undoneReport struct {
	reporter string      // empty if the institution itself has made the report
	undoneBy string      // "hub" or "reporter"; empty if unknown
	measure  risk.Advice // from the institution's feedback on the listing
	undoLeaf uint64      // index of the undo in the ledger
}

// newUndoneReport describes a report that reporter has made and author has undone.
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

// hasMeasure reports whether the institution has published a measure that has to be reversed. Observing a subject
// needs no reversal.
func (undone undoneReport) hasMeasure() bool { return undone.measure > risk.Observe }

// writeTo writes into an entry who made the undone report, who undid it, and which measure has to
// be reversed.
func (undone undoneReport) writeTo(e *apiv1.InboxEntry) {
	e.Reason, e.Reporter, e.UndoneBy = ReasonUndone, undone.reporter, undone.undoneBy
	if undone.hasMeasure() {
		e.Action = undone.measure.String()
	}
}

// clearUndone removes the fields that writeTo has set, because the entry is not about the undone report any more.
func clearUndone(e *apiv1.InboxEntry) {
	if e.Reason == ReasonUndone {
		e.Reason, e.Reporter, e.UndoneBy = "", "", ""
	}
	e.Action = ""
}

// undoEvents returns the changes that an undo makes to the inbox, except for the entries of watched subjects.
// updateWatched changes these entries later. It finds the undone reports in k.undoneReports.
func (k *Keeper) undoEvents(author risk.ID, p *risk.Undo, outcomes []risk.Outcome, sizes ledgerSizes) (events []event, err error) {
	view, reader, ownID := k.checker.Load(), k.state.Reader(), k.reporterID()
	var complaints []risk.ID
	paymentEntries := k.paymentEntriesByListing()
	changedListings, undoneImports, undone := uint32(0), map[*knownImport]bool{}, k.newUndoneReport(p.Reporter, author)
	undone.undoLeaf = sizes.sizeBefore
	for i, id := range p.Listings {
		isMadeInRange := p.From <= id.Leaf && id.Leaf < p.To
		if i >= len(outcomes) || outcomes[i].Status == risk.Refused || !isMadeInRange && outcomes[i].Status != risk.StatusRestored {
			continue
		}
		k.undoneReports[id] = undone
		if outcomes[i].Status != risk.Unchanged {
			changedListings++
		}
		standing, err := reader.ByID(view.Version, id)
		if err != nil {
			return nil, err
		}
		if standing != nil && !standing.Listing.Dispute.Complaint.IsZero() {
			complaints = append(complaints, standing.Listing.Dispute.Complaint)
		}
		if !isMadeInRange {
			continue
		}
		imported, err := k.findImport(id.Leaf)
		if err != nil {
			return nil, err
		}
		undoneImports[imported] = true
		if sharedEntryID := importSubjectsEntryID(imported); k.Get(sharedEntryID) != nil {
			measure, err := reader.LatestMeasure(view.Version, id, ownID)
			if err != nil {
				return nil, err
			}
			if measure > risk.Observe { // clearImportEntries then makes the entry new
				events = append(events, sizes.newEvent(sharedEntryID, func(e *apiv1.InboxEntry) bool {
					e.Acted, e.Action = true, stricterAction(e.Action, measure)
					return false
				}))
			}
		}
		listingEvents, err := k.closeListingEntries(view, id, paymentEntries[id.String()], undone, sizes)
		if err != nil {
			return nil, err
		}
		events = append(events, listingEvents...)
	}
	if p.Reporter == ownID && author != ownID && changedListings > 0 {
		events = append(events, sizes.newEvent(fmt.Sprintf("reports-undone-%d-%d", p.From, p.To), func(e *apiv1.InboxEntry) bool {
			e.What, e.UndoFrom, e.UndoTo, e.Count = "reports_undone", p.From, p.To, e.Count+changedListings
			return true
		}))
	}
	closedEntries, err := k.closeProposals(p, undone, sizes)
	if err != nil {
		return nil, err
	}
	for imported := range undoneImports {
		listingEvents, err := k.closeImportEntry(view, imported, undone, sizes)
		if err != nil {
			return nil, err
		}
		closedEntries = append(closedEntries, listingEvents...)
	}
	complaintEvents, err := k.eventsOfComplaints(complaints, sizes)
	return slices.Concat(events, closedEntries, complaintEvents), err
}

// stricterAction returns the stricter of two measures. action is the measure in an entry, and can be empty.
func stricterAction(action string, measure risk.Advice) string {
	previous, _ := risk.ParseAdvice(action) // zero if there is no action
	return max(previous, measure).String()
}

// closeListingEntries returns the changes to the entries of an undone listing. One entry is about payments to the
// listed subject. If the listing is the institution's own, another entry is about the listing itself.
// paymentsID is the id of the first entry; it is empty if no entry names the listing in its field Listings.
func (k *Keeper) closeListingEntries(view *check.View, id risk.ListingID, paymentsID string, undone undoneReport, sizes ledgerSizes) (events []event, err error) {
	if entry := k.Get(cmp.Or(paymentsID, "payments-"+id.String())); entry != nil {
		if undone.measure, err = k.state.Reader().LatestMeasure(view.Version, id, k.reporterID()); err != nil {
			return nil, err
		}
		paymentsEvent, err := k.undonePaymentsEvent(view, entry, id, undone, sizes)
		if err != nil {
			return nil, err
		}
		events = append(events, paymentsEvent)
	}
	if entryID := "report-" + id.String(); k.Get(entryID) != nil {
		events = append(events, sizes.newEvent(entryID, func(e *apiv1.InboxEntry) bool {
			e.State = Done
			undone.writeTo(e)
			return false
		}))
	}
	return events, nil
}

// closeImportEntry returns the change that closes the shared entry for the changed listings of one of the
// institution's imports. It returns nil if any listing of the import is still in force.
func (k *Keeper) closeImportEntry(view *check.View, imported *knownImport, undone undoneReport, sizes ledgerSizes) ([]event, error) {
	e := k.Get(importReportsEntryID(imported))
	if e == nil || e.State == Done {
		return nil, nil
	}
	hasEnded, err := k.hasImportEnded(view, imported)
	if err != nil || !hasEnded {
		return nil, err
	}
	return []event{sizes.newEvent(e.Id, func(e *apiv1.InboxEntry) bool {
		e.State = Done
		undone.writeTo(e)
		return false
	})}, nil
}

// closeUnlessActed closes an entry if nobody has acted on it. Otherwise it returns true, and the entry must become new
// again. hasMeasure is true if the institution has published a measure.
func closeUnlessActed(e *apiv1.InboxEntry, hasMeasure bool) bool {
	if e.Acted || e.State == Taken || e.State == Done || hasMeasure {
		return true
	}
	e.State = Done
	return false
}

// The entry of a subject names its gravest listing and its newest listing. findUndoneReport reports whether any of
// these two listings was undone, and returns the undone report.
func (k *Keeper) findUndoneReport(view *check.View, e *apiv1.InboxEntry, list []risk.Standing) (found undoneReport, isUndone bool, err error) {
	for _, name := range []string{e.GetListing(), e.GetNewestListing()} {
		id, err := risk.ParseItemID(name)
		if err != nil {
			continue
		}
		undone, ok := k.undoneReports[id]
		if !ok {
			n := slices.IndexFunc(list, func(standing risk.Standing) bool {
				return standing.Listing.ID == id && standing.Listing.State == risk.Undone
			})
			if n < 0 {
				continue
			}
			undone = k.newUndoneReport(list[n].Listing.Reporter, risk.ID{})
			undone.undoneBy = "" // unknown, because k.undoneReports lacks the report
		}
		measure, err := k.state.Reader().LatestMeasure(view.Version, id, k.reporterID())
		if err != nil {
			return undoneReport{}, false, err
		}
		undone.measure = max(found.measure, measure)
		found, isUndone = undone, true
	}
	return found, isUndone, nil
}

// changeAfterUndo changes the entry of a subject or payee after a report on the subject was undone, and
// reports whether the entry becomes new. mustAct is true if the entry would become new even
// without the undo.
func changeAfterUndo(e *apiv1.InboxEntry, undone undoneReport, mustAct bool) bool {
	hasActed := e.Acted || e.State != New || undone.hasMeasure()
	if !hasActed && e.What != "subject_cleared" {
		return mustAct // other institutions have listed the subject, too
	}
	undone.writeTo(e)
	return closeUnlessActed(e, undone.hasMeasure())
}

// closeProposals returns the changes that close entries which have proposed this undo, such as the warning about a
// wrong import. If an undo needs several commands, the last command closes these entries.
func (k *Keeper) closeProposals(p *risk.Undo, undone undoneReport, sizes ledgerSizes) (events []event, err error) {
	list, _ := k.After(0, Most, nil)
	for _, entry := range list {
		hasPayments := entry.What == "payments_passed"
		isProposal := (entry.State != Done || hasPayments) && entry.UndoFrom < entry.UndoTo && p.From <= entry.UndoFrom && entry.UndoTo <= p.To && entry.What != "reports_undone" && !isSharedByImport(entry)
		if reporter := entry.Reporter; !isProposal || reporter != p.Reporter.String() && (reporter != "" || p.Reporter != k.reporterID()) {
			continue
		}
		if hasEnded, err := k.haveListingsEnded(entry.UndoFrom, entry.UndoTo-1); err != nil {
			return nil, err
		} else if !hasEnded {
			continue
		}
		events = append(events, sizes.newEvent(entry.Id, func(e *apiv1.InboxEntry) bool {
			if undone.writeTo(e); hasPayments {
				e.What, e.Advice = "payments_cleared", ""
				return closeUnlessActed(e, false)
			}
			e.State = Done
			return false
		}))
	}
	return events, nil
}

// haveListingsEnded reports whether the last listing of each command has ended. indexes has the positions of the
// commands in the ledger. A command that this node does not have counts as ended.
func (k *Keeper) haveListingsEnded(indexes ...uint64) (bool, error) {
	view := k.checker.Load()
	for _, index := range indexes {
		leaf, _, err := importrun.Read(k.state, index)
		if err != nil {
			return false, err
		}
		if leaf == nil {
			continue
		}
		for i := len(leaf.Outcomes) - 1; i >= 0; i-- {
			if s := leaf.Outcomes[i].Status; s != risk.Created && s != risk.CreatedBeside {
				continue
			}
			standing, err := k.state.Reader().ByID(view.Version, risk.ListingID{Leaf: index, Item: uint16(i)})
			if err != nil || standing != nil && !standing.Listing.State.Terminal() {
				return false, err
			}
			break
		}
	}
	return true, nil
}
