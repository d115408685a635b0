package inbox

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/importrun"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// readLeaf reads the command with an index in the ledger, and returns the changes that it makes to the inbox.
func (k *Keeper) readLeaf(index uint64) ([]event, error) {
	raw, err := k.state.Leaf(index)
	if err != nil || raw == nil {
		return nil, fmt.Errorf("leaf %d: %w", index, cmp.Or(err, store.ErrNotHeld))
	}
	leaf, err := risk.DecodeLeaf(raw)
	if err != nil || leaf.Refusal != risk.Accepted {
		return nil, err
	}
	command, err := risk.DecodeCommand(leaf.Header)
	if err != nil {
		return nil, err
	}
	sizes, isAccepted := ledgerSizes{index, index + 1}, func(i int) bool { return i < len(leaf.Outcomes) && leaf.Outcomes[i].Status != risk.Refused }
	var complaints []risk.ID
	switch params := command.Params.(type) {
	case *risk.Listings:
		if ownID := k.reporterID(); command.Author != ownID && !ownID.IsZero() {
			return k.ownReportEvents(leaf.Outcomes, ownID, leaf.At, sizes)
		}
	case *risk.Complain:
		for i, f := range params.Filings {
			if isAccepted(i) {
				complaints = append(complaints, f.Complaint)
			}
		}
	case *risk.AnswerComplaints:
		for i, a := range params.Answers {
			if a.Act != risk.Share && isAccepted(i) {
				complaints = append(complaints, a.Complaint)
			}
		}
	case *risk.Undo:
		return k.undoEvents(command.Author, params, leaf.Outcomes, sizes)
	case *risk.SetPurposes:
		return k.purposesEvents(params, sizes), nil
	case *risk.Permits:
		return k.productEvents(params.Changes, sizes), nil
	case *risk.StageRules:
		if params.Stage != risk.RulesEverywhere && !slices.Contains(params.Institutions, k.Institution()) {
			return nil, nil // the institution's answers do not change
		}
		return []event{sizes.newRulesEvent(params.Version)}, nil
	case *risk.ActivateRules, *risk.RollbackRules, *risk.RestoreRules, *risk.SwitchRule:
		head, err := k.state.RulesHead()
		return []event{sizes.newRulesEvent(head.Active)}, err
	}
	return k.eventsOfComplaints(complaints, sizes)
}

func (s ledgerSizes) newRulesEvent(version uint32) event {
	return s.newEvent("rules", func(e *apiv1.InboxEntry) bool {
		e.What, e.RulesVersion = "rules_changed", version
		return true
	})
}

// ledgerSizes has the size of the ledger before and after an event. Both sizes are the same if no command has caused
// the event, for example because a deadline has passed, or if this node does not have the command.
type ledgerSizes struct{ sizeBefore, sizeAfter uint64 }

// newEvent returns an event that each node of the institution finds by itself.
func (s ledgerSizes) newEvent(id string, change func(*apiv1.InboxEntry) bool) event {
	return event{id: id, change: change, isDerived: true, ledgerSizes: s}
}

// If one command or import changes at most maxSeparateEntries listings, each listing gets a separate entry. Otherwise
// the listings share one entry.
const maxSeparateEntries = 20

// ownReportEvents returns the events of a command with which another institution has lifted, suspended or resumed
// listings of this institution. ownID is the reporter id of this institution.
func (k *Keeper) ownReportEvents(outcomes []risk.Outcome, ownID risk.ID, commandTime int64, sizes ledgerSizes) (events []event, err error) {
	entryKindByStatus := map[risk.Status]string{risk.Lifted: "report_lifted", risk.Erased: "report_lifted", risk.WasSuspended: "report_suspended", risk.WasResumed: "report_resumed"}
	changedIDs := map[string][]risk.ListingID{}
	for _, out := range outcomes {
		entryKind := entryKindByStatus[out.Status]
		if entryKind == "" {
			continue
		}
		reporter, err := k.state.ReporterOf(out.Target)
		if err != nil {
			return nil, err
		}
		if reporter == ownID.String() {
			changedIDs[entryKind] = append(changedIDs[entryKind], out.Target)
		}
	}
	for _, entryKind := range slices.Sorted(maps.Keys(changedIDs)) {
		idsByImport, err := k.groupByImport(changedIDs[entryKind])
		if err != nil {
			return nil, err
		}
		var separateIDs []risk.ListingID
		for _, imported := range slices.SortedFunc(maps.Keys(idsByImport), func(a, b *knownImport) int { return cmp.Compare(a.From, b.From) }) {
			ids, entry := idsByImport[imported], k.Get(importReportsEntryID(imported))
			isContinued := entry.GetWhat() == entryKind && commandTime-entry.GetSinceMs() <= importrun.MaxLiftPause
			if len(ids) <= maxSeparateEntries && !isContinued {
				separateIDs = append(separateIDs, ids...)
				continue
			}
			importEvent, err := k.importReportsEvent(entryKind, ids, imported, commandTime, sizes)
			if err != nil {
				return nil, err
			}
			events = append(events, importEvent)
		}
		events = append(events, separateListingEvents(entryKind, separateIDs, commandTime, sizes)...)
	}
	return events, nil
}

// groupByImport groups listings by the import that has made or last revised them.
func (k *Keeper) groupByImport(ids []risk.ListingID) (map[*knownImport][]risk.ListingID, error) {
	idsByImport, view, reader := map[*knownImport][]risk.ListingID{}, k.checker.Load(), k.state.Reader()
	for _, id := range ids {
		leaf := id.Leaf
		standing, err := reader.ByID(view.Version, id)
		if err != nil {
			return nil, err
		}
		if standing != nil {
			leaf = standing.Listing.Rev.Leaf
		}
		imported, err := k.findImport(leaf)
		if err != nil {
			return nil, err
		}
		idsByImport[imported] = append(idsByImport[imported], id)
	}
	return idsByImport, nil
}

// If other institutions suspend or lift many listings of an import that this institution has made, these listings share
// one entry. importReportsEntryID returns the id of this entry.
func importReportsEntryID(imported *knownImport) string { return fmt.Sprint("reports-", imported.From) }

// importReportsEvent returns the change to the entry that the changed listings of an import share. ids has the listings
// that the last command has changed. The entry offers a command that undoes the whole import, but only if none of the
// import's listings is in force any more.
func (k *Keeper) importReportsEvent(entryKind string, ids []risk.ListingID, imported *knownImport, commandTime int64, sizes ledgerSizes) (event, error) {
	canUndo := false
	if entryKind == "report_suspended" {
		var err error
		if canUndo, err = k.hasImportEnded(k.checker.Load(), imported); err != nil {
			return event{}, err
		}
	}
	from, to := imported.From, imported.To
	return sizes.newEvent(importReportsEntryID(imported), func(e *apiv1.InboxEntry) bool {
		if e.What != entryKind || commandTime-e.SinceMs > importrun.MaxLiftPause {
			e.What, e.Count, e.Listing = entryKind, 0, ids[0].String()
		}
		clearUndone(e)
		e.Count, e.SinceMs, e.UndoFrom, e.UndoTo = e.Count+uint32(len(ids)), commandTime, 0, 0
		if canUndo {
			e.UndoFrom, e.UndoTo = from, to
		}
		return true
	}), nil
}

// separateListingEvents returns events with a separate entry for each listing. If there are more listings than
// maxSeparateEntries, they share one entry, and so do all such listings of one day.
func separateListingEvents(entryKind string, ids []risk.ListingID, commandTime int64, sizes ledgerSizes) (events []event) {
	if len(ids) > maxSeparateEntries {
		day := time.UnixMilli(commandTime).UTC().Format(time.DateOnly)
		return []event{sizes.newEvent("reports-"+day, func(e *apiv1.InboxEntry) bool {
			if e.What != entryKind {
				e.What, e.Count, e.Listing = entryKind, 0, ids[0].String()
			}
			clearUndone(e)
			e.Count += uint32(len(ids))
			return true
		})}
	}
	for _, id := range ids {
		events = append(events, sizes.newEvent("report-"+id.String(), func(e *apiv1.InboxEntry) bool {
			clearUndone(e)
			e.What, e.Listing = entryKind, id.String()
			return true
		}))
	}
	return events
}

// openComplaintEvents returns the events of all open complaints. It is called if this node lacks
// some commands, and so cannot know which complaints they have changed.
func (k *Keeper) openComplaintEvents(ctx context.Context, sizes ledgerSizes) ([]event, error) {
	var open []risk.ID
	if err := k.state.Complaints(ctx, func(c *risk.Complaint) {
		if !c.State.Closed() {
			open = append(open, c.ID)
		}
	}); err != nil {
		return nil, err
	}
	return k.eventsOfComplaints(open, sizes)
}

func (k *Keeper) eventsOfComplaints(ids []risk.ID, sizes ledgerSizes) (events []event, err error) {
	for _, id := range ids {
		found, err := k.complaintEvents(id, sizes)
		if err != nil {
			return nil, err
		}
		events = append(events, found...)
	}
	return events, nil
}

// Put changes an entry like [Box.Put], but is for changes that the institution's other nodes do not make by themselves.
func (k *Keeper) Put(id string, change func(*apiv1.InboxEntry) (mustAct bool)) error {
	return k.putEvents(event{id: id, change: change})
}

// RecordPassedComplaints records complaints that the institution has sent (passed) to the hub. The hub files these
// complaints. The ledger does not show which institution has passed a complaint to the hub.
func (k *Keeper) RecordPassedComplaints(complaints, listings []string) error {
	for i, id := range complaints {
		if err := k.Put("complaint-"+id, func(e *apiv1.InboxEntry) bool {
			e.What, e.Complaint, e.Listing, e.Passed = "complaint_passed", id, listings[i], true
			return true
		}); err != nil {
			return err
		}
	}
	return nil
}

func productEntryID(product, acquirer string) string { return "product-" + product + "-" + acquirer }

// RecordProductRequest records that the institution has asked the hub for permission to use a product, such as App
// payment. The ledger does not show such requests.
func (k *Keeper) RecordProductRequest(product, acquirer string) error {
	return k.Put(productEntryID(product, acquirer), func(e *apiv1.InboxEntry) bool {
		e.What, e.Product, e.Acquirer, e.Outcome = "product_asked", product, acquirer, ""
		return true
	})
}

// productEvents returns the events of the hub's decisions about products. It ignores products for which
// RecordProductRequest has made no entry, because the institution has not asked for them.
func (k *Keeper) productEvents(changes []risk.PermitChange, sizes ledgerSizes) (events []event) {
	outcomes := map[risk.PermitAct]risk.PermitState{risk.GrantPermit: risk.PermitGranted, risk.RefusePermit: risk.PermitRefused, risk.RevokePermit: risk.PermitRevoked}
	for _, c := range changes {
		if id := productEntryID(c.Product, c.Acquirer); k.Get(id) != nil {
			events = append(events, sizes.newEvent(id, func(e *apiv1.InboxEntry) bool {
				e.What, e.Outcome = "product_decided", outcomes[c.Act].String()
				return true
			}))
		}
	}
	return events
}

// maxTimeToFile is the time in which the hub files a complaint that an institution has passed to it. After this time,
// the institution can send another complaint about the same listing.
const maxTimeToFile = 7 * 24 * time.Hour

// PassedComplaints returns the complaints that RecordPassedComplaints has recorded, and the ids of the listings whose
// complaints the hub has not filed yet.
func (k *Keeper) PassedComplaints() (complaints map[risk.ID]bool, waitingListings map[string]bool) {
	complaints, waitingListings = map[risk.ID]bool{}, map[string]bool{}
	list, _ := k.After(0, Most, nil)
	for _, e := range list {
		if id, err := risk.ParseID(e.Complaint); err == nil && e.Passed {
			complaints[id] = true
			if e.What == "complaint_passed" && k.Now().Sub(time.UnixMilli(e.AtMs)) < maxTimeToFile {
				waitingListings[e.Listing] = true
			}
		}
	}
	return complaints, waitingListings
}

// complaintEvents returns the change to the entry of a complaint. There is an entry if the complaint is about one of
// the institution's listings, if the institution has filed the complaint, or if the institution has to answer or decide
// it.
func (k *Keeper) complaintEvents(id risk.ID, sizes ledgerSizes) ([]event, error) {
	ownID := k.reporterID()
	c, _, err := k.state.Complaint(id)
	if err != nil || c == nil || ownID.IsZero() {
		return nil, err
	}
	network, err := k.state.Network()
	if err != nil {
		return nil, err
	}
	now := k.Now().UnixMilli()
	state := c.StateAt(now)
	responsible := map[string]risk.ID{"reporter": c.Reporter, "filer": c.Filer, "hub": network.Hub}[state.WaitsFor()]
	hasEntry := k.Get("complaint-"+id.String()) != nil
	if responsible != ownID && c.Reporter != ownID && c.Filer != ownID && !hasEntry {
		return nil, nil
	}
	return []event{sizes.newEvent("complaint-"+id.String(), func(e *apiv1.InboxEntry) bool {
		before := [...]any{e.What, e.Outcome, e.DueMs}
		responsible := responsible
		if e.Passed && state == risk.MorePapers { // the hub has filed the complaint for this institution
			responsible = ownID
		}
		e.Complaint, e.Listing, e.DueMs, e.Outcome = id.String(), c.Listing.String(), c.Due(now), ""
		isLate := e.DueMs != 0 && now >= e.DueMs
		if isLate {
			e.DueMs = c.Ends // zero if the hub is late
		}
		switch {
		case responsible == ownID && isLate:
			e.What = "complaint_late"
		case responsible == ownID:
			e.What = "complaint_waits"
		case state.Closed():
			e.What, e.Outcome = "complaint_ended", state.String()
		default:
			e.What = "complaint_moved"
		}
		changed := before != [...]any{e.What, e.Outcome, e.DueMs}
		if changed {
			e.HoursLeft = 0
		}
		if sizes.sizeBefore == sizes.sizeAfter { // only time has passed
			return changed && (e.What != "complaint_late" || e.State != Taken)
		}
		return true
	})}, nil
}
