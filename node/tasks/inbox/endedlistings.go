package inbox

import (
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk"
)

// An entry about passed payments outlives its listings. If they were wrong, the entry is treated as after an undo.
// Otherwise the payments are still suspect, so the entry stays open, with the current advice.

// mayEndListing reports whether an outcome can mean that a listing is no longer in force.
func mayEndListing(outcome risk.Outcome) bool {
	return outcome.Status == risk.Lifted || outcome.Status == risk.Erased || outcome.Status == risk.WasSuspended
}

// updatePaymentEntries updates the entries whose listings are no longer in force.
func (k *Keeper) updatePaymentEntries(view *check.View) error {
	if !k.mustUpdatePayments {
		return nil
	}
	entries, _ := k.After(0, MaxEntries, nil)
	var events []event
	for _, entry := range entries {
		if entry.What != "payments_passed" {
			continue
		}
		eventsOf := k.endedPayeeEvents
		if entry.UndoTo > 0 {
			eventsOf = k.endedImportEvents
		}
		entryEvents, err := eventsOf(view, entry, ledgerRange{view.Head.Size, view.Head.Size})
		if err != nil {
			return err
		}
		events = append(events, entryEvents...)
	}
	err := k.putEvents(events...)
	k.mustUpdatePayments = err != nil
	return err
}

func (k *Keeper) endedPayeeEvents(view *check.View, entry *apiv1.InboxEntry, cause ledgerRange) (events []event, err error) {
	valid, wrong, err := k.splitListings(view, listingsOf(entry))
	if err != nil {
		return nil, err
	}
	for _, detail := range wrong {
		undone := k.newUndoneReport(detail.Listing.Reporter, risk.ID{})
		undone.undoneBy = "" // a listing does not record who ended it
		if undone.measure, err = k.state.Reader().LatestAction(view.Version, detail.Listing.ID, k.reporterID()); err != nil {
			return nil, err
		}
		undoneEvent, err := k.undonePaymentsEvent(view, entry, detail.Listing.ID, undone, cause)
		if err != nil {
			return nil, err
		}
		events = append(events, undoneEvent)
	}
	now := max(k.Now().UnixMilli(), view.Time)
	isInactive := func(detail *risk.ListingDetail) bool { return !detail.Listing.ActiveAt(now) }
	isOutdated := slices.ContainsFunc(valid, isInactive) || entry.Advice == risk.Allow.String() // a listing may be back in force
	if len(wrong) > 0 || len(valid) == 0 || !isOutdated {
		return events, nil
	}
	return k.adviceEvents(view, entry, valid, cause)
}

// endedImportEvents makes an import's shared entry name another of its listings, preferably one in force. It clears the
// entry only if all of them were wrong.
func (k *Keeper) endedImportEvents(view *check.View, entry *apiv1.InboxEntry, cause ledgerRange) ([]event, error) {
	now := max(k.Now().UnixMilli(), view.Time)
	isInForce := func(detail *risk.ListingDetail) bool { return detail.Listing.ActiveAt(now) }
	valid, _, err := k.splitListings(view, listingsOf(entry))
	if err != nil {
		return nil, err
	}
	if len(valid) > 0 && (isInForce(valid[0]) || k.endedImports[entry.Id] == entry.Listing) { // an import can be large
		return k.endedPayeeEvents(view, entry, cause)
	}
	for index := entry.UndoFrom; index < entry.UndoTo && !slices.ContainsFunc(valid, isInForce); index++ {
		summary, err := k.readSummary(index)
		if err != nil || summary == nil {
			return nil, err
		}
		if summary.Author.String() != entry.Reporter {
			continue
		}
		more, _, err := k.splitListings(view, summary.ReportedListings)
		if err != nil {
			return nil, err
		}
		if i := slices.IndexFunc(more, isInForce); i >= 0 {
			valid = more[i : i+1]
		} else if len(valid) == 0 && len(more) > 0 {
			valid = more[:1]
		}
	}
	if len(valid) == 0 {
		return k.endedPayeeEvents(view, entry, cause)
	}
	if !isInForce(valid[0]) {
		k.endedImports[entry.Id] = valid[0].Listing.ID.String()
	}
	return k.adviceEvents(view, entry, valid, cause)
}

// adviceEvents returns an event that corrects an entry without reopening it.
func (k *Keeper) adviceEvents(view *check.View, entry *apiv1.InboxEntry, listings []*risk.ListingDetail, cause ledgerRange) ([]event, error) {
	main, advice, err := k.payeeAdvice(view, entry, listings)
	return []event{cause.newEvent(entry.Id, func(e *apiv1.InboxEntry) bool {
		e.Listing, e.Code, e.Advice = main.ID.String(), uint32(main.Item.Code), advice.String()
		return false
	})}, err
}

// listingsOf returns the listings that an entry about passed payments names.
func listingsOf(entry *apiv1.InboxEntry) (ids []risk.ListingID) {
	for _, text := range append([]string{entry.Listing}, entry.Listings...) {
		if id, err := risk.ParseItemID(text); err == nil && !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	return ids
}

// splitListings separates the listings that have ended as wrong from the others. It follows moves, and omits deleted ones.
func (k *Keeper) splitListings(view *check.View, ids []risk.ListingID) (valid, wrong []*risk.ListingDetail, err error) {
	for _, id := range ids {
		detail, err := k.state.Reader().ByID(view.Version, k.follow(view, id))
		if err != nil {
			return nil, nil, err
		}
		if detail == nil {
			continue
		}
		switch isWrong, err := k.hasEndedAsWrong(&detail.Listing); {
		case err != nil:
			return nil, nil, err
		case isWrong:
			wrong = append(wrong, detail)
		default:
			valid = append(valid, detail)
		}
	}
	return valid, wrong, nil
}

// hasEndedAsWrong reports whether a listing was undone, lifted as an error, conceded or overturned. A complaint on the
// ground that the reason no longer exists does not claim that the report was wrong.
func (k *Keeper) hasEndedAsWrong(l *risk.Listing) (bool, error) {
	if l.State != risk.Withdrawn || l.Dispute.Complaint.IsZero() {
		return l.State == risk.Undone || l.State == risk.LiftedError, nil
	}
	c, _, err := k.state.Complaint(l.Dispute.Complaint) // withdrawing a disputed listing concedes the complaint
	return c != nil && c.State == risk.Conceded && c.StateSince() == l.EndedAt && c.Ground != risk.NoLongerApplies, err
}
