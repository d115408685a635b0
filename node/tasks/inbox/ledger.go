package inbox

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/base/importrun"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// readLeaf reads the ledger command at index and returns the resulting inbox events.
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
	cause, isAccepted := ledgerRange{index, index + 1}, func(i int) bool { return i < len(leaf.Outcomes) && leaf.Outcomes[i].Status != risk.Refused }
	if command.Params.Kind() == risk.KindAnswerComplaints || slices.ContainsFunc(leaf.Outcomes, mayEndListing) {
		k.mustUpdatePayments = true
	}
	var complaints []risk.ID
	switch params := command.Params.(type) {
	case *risk.Listings:
		if ownID := k.reporterID(); command.Author != ownID && !ownID.IsZero() {
			return k.ownListingEvents(leaf.Outcomes, ownID, leaf.At, cause)
		}
	case *risk.Complain:
		for i, filing := range params.Filings {
			if isAccepted(i) {
				complaints = append(complaints, filing.Complaint)
			}
		}
	case *risk.AnswerComplaints:
		for i, answer := range params.Answers {
			if answer.Act != risk.ShareKeys && isAccepted(i) {
				complaints = append(complaints, answer.Complaint)
			}
		}
	case *risk.Undo:
		return k.undoEvents(command.Author, params, leaf.Outcomes, cause)
	case *risk.SetPurposes:
		return k.permittedUseEvents(params, cause), nil
	case *risk.Permits:
		return k.productEvents(params.Changes, cause), nil
	case *risk.SetRulesStage:
		if params.Stage != risk.RulesEverywhere && !slices.Contains(params.Institutions, k.Institution()) {
			return nil, nil // the staged rules do not apply to this institution
		}
		return []event{cause.newRulesEvent(params.Version)}, nil
	case *risk.ActivateRules, *risk.RollbackRules, *risk.RestoreRules, *risk.SwitchRule:
		head, err := k.state.RulesHead()
		return []event{cause.newRulesEvent(head.Active)}, err
	}
	return k.complaintBatchEvents(complaints, cause)
}

func (r ledgerRange) newRulesEvent(version uint32) event {
	return r.newEvent("rules", func(e *apiv1.InboxEntry) bool {
		e.What, e.RulesVersion = "rules_changed", version
		return true
	})
}

// ledgerRange is the part of the ledger that caused an event. It is given as the size of the ledger
// before and after the command. The range is empty if this node does not have the command, or if no
// command caused the event (for example, a missed deadline).
type ledgerRange struct{ sizeBefore, sizeAfter uint64 }

// newEvent returns an event that every node of the institution derives independently.
func (r ledgerRange) newEvent(id string, change func(*apiv1.InboxEntry) bool) event {
	return event{id: id, change: change, isDerived: true, ledgerRange: r}
}

// maxSeparateEntries is the maximum number of separate entries for one command or import. If it
// changes more listings than that, they share one entry.
const maxSeparateEntries = 20

// ownListingEvents returns the events for a command in which another institution lifted, suspended
// or resumed this institution's listings. ownID is this institution's reporter id. In entry kinds such as
// "report_lifted", "report" means a listing.
func (k *Keeper) ownListingEvents(outcomes []risk.Outcome, ownID risk.ID, commandTime int64, cause ledgerRange) (events []event, err error) {
	entryKindByStatus := map[risk.Status]string{risk.Lifted: "report_lifted", risk.Erased: "report_lifted", risk.WasSuspended: "report_suspended", risk.WasResumed: "report_resumed"}
	changedIDs := map[string][]risk.ListingID{}
	for _, outcome := range outcomes {
		entryKind := entryKindByStatus[outcome.Status]
		if entryKind == "" {
			continue
		}
		reporter, err := k.state.ReporterOf(outcome.Target)
		if err != nil {
			return nil, err
		}
		if reporter == ownID.String() {
			changedIDs[entryKind] = append(changedIDs[entryKind], outcome.Target)
		}
	}
	for _, entryKind := range slices.Sorted(maps.Keys(changedIDs)) {
		idsByImport, err := k.groupByImport(changedIDs[entryKind])
		if err != nil {
			return nil, err
		}
		var separateIDs []risk.ListingID
		for _, imp := range slices.SortedFunc(maps.Keys(idsByImport), func(a, b *knownImport) int { return cmp.Compare(a.From, b.From) }) {
			ids, entry := idsByImport[imp], k.Get(ownImportEntryID(imp))
			isContinued := entry.GetWhat() == entryKind && commandTime-entry.GetSinceMs() <= importrun.MaxPauseBeforeRemovals
			if len(ids) <= maxSeparateEntries && !isContinued {
				separateIDs = append(separateIDs, ids...)
				continue
			}
			importEvent, err := k.ownImportEvent(entryKind, ids, imp, commandTime, cause)
			if err != nil {
				return nil, err
			}
			events = append(events, importEvent)
		}
		events = append(events, separateListingEvents(entryKind, separateIDs, commandTime, cause)...)
	}
	return events, nil
}

// groupByImport groups listings by the import that created or last revised them.
func (k *Keeper) groupByImport(ids []risk.ListingID) (map[*knownImport][]risk.ListingID, error) {
	idsByImport, view, reader := map[*knownImport][]risk.ListingID{}, k.checker.Load(), k.state.Reader()
	for _, id := range ids {
		leaf := id.Leaf
		detail, err := reader.ByID(view.Version, id)
		if err != nil {
			return nil, err
		}
		if detail != nil {
			leaf = detail.Listing.Rev.Leaf
		}
		imp, err := k.findImport(leaf)
		if err != nil {
			return nil, err
		}
		idsByImport[imp] = append(idsByImport[imp], id)
	}
	return idsByImport, nil
}

// ownImportEntryID returns the id of the entry shared by an import's listings. The entry is
// used when another institution suspends or lifts many of them.
func ownImportEntryID(imp *knownImport) string { return fmt.Sprint("reports-", imp.From) }

// ownImportEvent returns an event that adds the listings in ids to the import's shared entry.
// The entry suggests undoing the import only after the hub has suspended all remaining listings.
// Before that, an undo would also end listings that are still in force.
func (k *Keeper) ownImportEvent(entryKind string, ids []risk.ListingID, imp *knownImport, commandTime int64, cause ledgerRange) (event, error) {
	canUndo := false
	if entryKind == "report_suspended" {
		var err error
		if canUndo, err = k.hasImportEnded(k.checker.Load(), imp); err != nil {
			return event{}, err
		}
	}
	from, to := imp.From, imp.To
	return cause.newEvent(ownImportEntryID(imp), func(e *apiv1.InboxEntry) bool {
		if e.What != entryKind || commandTime-e.SinceMs > importrun.MaxPauseBeforeRemovals {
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

// separateListingEvents returns one event per listing. If there are more than maxSeparateEntries
// listings, it adds them all to a single daily entry instead.
func separateListingEvents(entryKind string, ids []risk.ListingID, commandTime int64, cause ledgerRange) (events []event) {
	if len(ids) > maxSeparateEntries {
		day := time.UnixMilli(commandTime).UTC().Format(time.DateOnly)
		return []event{cause.newEvent("reports-"+day, func(e *apiv1.InboxEntry) bool {
			if e.What != entryKind {
				e.What, e.Count, e.Listing = entryKind, 0, ids[0].String()
			}
			clearUndone(e)
			e.Count += uint32(len(ids))
			return true
		})}
	}
	for _, id := range ids {
		events = append(events, cause.newEvent("report-"+id.String(), func(e *apiv1.InboxEntry) bool {
			clearUndone(e)
			e.What, e.Listing = entryKind, id.String()
			return true
		}))
	}
	return events
}

// openComplaintEvents returns the events of all open complaints. It is called if this node is
// missing some commands and cannot determine which complaints have changed.
func (k *Keeper) openComplaintEvents(ctx context.Context, cause ledgerRange) ([]event, error) {
	var openIDs []risk.ID
	if err := k.state.Complaints(ctx, func(c *risk.Complaint) {
		if !c.State.Closed() {
			openIDs = append(openIDs, c.ID)
		}
	}); err != nil {
		return nil, err
	}
	return k.complaintBatchEvents(openIDs, cause)
}

func (k *Keeper) complaintBatchEvents(ids []risk.ID, cause ledgerRange) (events []event, err error) {
	for _, id := range ids {
		batch, err := k.complaintEvents(id, cause)
		if err != nil {
			return nil, err
		}
		events = append(events, batch...)
	}
	return events, nil
}

// Put is like [Box.Put], but for changes that only this node makes.
func (k *Keeper) Put(id string, change func(*apiv1.InboxEntry) (mustAct bool)) error {
	return k.putEvents(event{id: id, change: change})
}

// RecordForwardedComplaints records complaints that the institution has forwarded to the hub for
// filing. They must be recorded locally, because the ledger does not show which institution
// forwarded a complaint.
func (k *Keeper) RecordForwardedComplaints(complaints, listings []string) error {
	for i, id := range complaints {
		if err := k.Put("complaint-"+id, func(e *apiv1.InboxEntry) bool {
			// Here, "passed" means forwarded to the hub.
			e.What, e.Complaint, e.Listing, e.Passed = "complaint_passed", id, listings[i], true
			return true
		}); err != nil {
			return err
		}
	}
	return nil
}

func productEntryID(product, acquirer string) string { return "product-" + product + "-" + acquirer }

// RecordProductRequest records that the institution has asked the hub for permission to use a
// payment product, such as in-app payment. The ledger does not show such requests.
func (k *Keeper) RecordProductRequest(product, acquirer string) error {
	return k.Put(productEntryID(product, acquirer), func(e *apiv1.InboxEntry) bool {
		e.What, e.Product, e.Acquirer, e.Outcome = "product_asked", product, acquirer, ""
		return true
	})
}

// productEvents returns the events for the hub's decisions about products. It considers only
// products recorded by RecordProductRequest.
func (k *Keeper) productEvents(changes []risk.PermitChange, cause ledgerRange) (events []event) {
	outcomes := map[risk.PermitAct]risk.PermitState{risk.GrantPermit: risk.PermitGranted, risk.RefusePermit: risk.PermitRefused, risk.RevokePermit: risk.PermitRevoked}
	for _, c := range changes {
		if id := productEntryID(c.Product, c.Acquirer); k.Get(id) != nil {
			events = append(events, cause.newEvent(id, func(e *apiv1.InboxEntry) bool {
				e.What, e.Outcome = "product_decided", outcomes[c.Act].String()
				return true
			}))
		}
	}
	return events
}

// filingTimeout is how long the hub has to file a forwarded complaint. After that, the institution
// may send another complaint about the same listing.
const filingTimeout = 7 * 24 * time.Hour

// ForwardedComplaints returns the complaints recorded by RecordForwardedComplaints. It also returns the
// ids of the listings whose complaints are still waiting for the hub to file them.
func (k *Keeper) ForwardedComplaints() (complaints map[risk.ID]bool, waitingListings map[string]bool) {
	complaints, waitingListings = map[risk.ID]bool{}, map[string]bool{}
	entries, _ := k.After(0, MaxEntries, nil)
	for _, e := range entries {
		if id, err := risk.ParseID(e.Complaint); err == nil && e.Passed {
			complaints[id] = true
			if e.What == "complaint_passed" && k.Now().Sub(time.UnixMilli(e.AtMs)) < filingTimeout {
				waitingListings[e.Listing] = true
			}
		}
	}
	return complaints, waitingListings
}

// complaintEvents returns an event that updates a complaint's entry. A complaint gets an entry if
// this institution reported the listing, filed the complaint, or must act next.
func (k *Keeper) complaintEvents(id risk.ID, cause ledgerRange) ([]event, error) {
	ownID := k.reporterID()
	complaint, _, err := k.state.Complaint(id)
	if err != nil || complaint == nil || ownID.IsZero() {
		return nil, err
	}
	network, err := k.state.Network()
	if err != nil {
		return nil, err
	}
	now := k.Now().UnixMilli()
	state := complaint.StateAt(now)
	responsible := map[string]risk.ID{"reporter": complaint.Reporter, "filer": complaint.Filer, "hub": network.Hub}[state.WaitsFor()]
	hasEntry := k.Get("complaint-"+id.String()) != nil
	if responsible != ownID && complaint.Reporter != ownID && complaint.Filer != ownID && !hasEntry {
		return nil, nil
	}
	return []event{cause.newEvent("complaint-"+id.String(), func(e *apiv1.InboxEntry) bool {
		before := [...]any{e.What, e.Outcome, e.DueMs}
		responsible := responsible
		if e.Passed && state == risk.AwaitingDocuments { // this institution forwarded the complaint, and must send more documents
			responsible = ownID
		}
		e.Complaint, e.Listing, e.DueMs, e.Outcome = id.String(), complaint.Listing.String(), complaint.Due(now), ""
		isLate := e.DueMs != 0 && now >= e.DueMs
		if isLate {
			// If the complaint stays unanswered, the listing will end. That is the next deadline.
			// There is no such deadline while the complaint is waiting for the hub.
			e.DueMs = complaint.Ends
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
		if cause.sizeBefore == cause.sizeAfter { // no command caused this event
			// Do not flag a late complaint again if a person is already working on it.
			return changed && (e.What != "complaint_late" || e.State != StateClaimed)
		}
		return true
	})}, nil
}
