package inbox

import (
	"context"
	"slices"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/base/importrun"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// A passed payment is a payment that passed a check before its payee was listed.
// Normally each payee has one inbox entry for these payments. If one import lists many payees,
// their payments share an entry instead, so that they do not flood the inbox.
//
// A shared entry lets the user undo the import. Its fields UndoFrom and UndoTo hold the import's range
// in the ledger. In a payee's entry, both are zero.

type passedPayment struct {
	*store.Alert
	reporter     string
	bulkListedAt int64 // when the payee was listed; zero unless listed in bulk
	epoch        risk.Epoch
	token        risk.Token // the payee's token; zero if the listing is gone
}

func (p passedPayment) payee() store.Key { return store.Key{Kind: p.Kind, Token: p.token} }

// isAboutPassedPayment considers only shared listings. For private ones, see blockedPaymentEvents.
func isAboutPassedPayment(alert *store.Alert) bool {
	return alert.What != store.Lifted && alert.What != store.PaymentCanGoOn && !alert.WasDenied && alert.Listing != store.OwnBlock
}

// importPaymentsEntryID returns the id of an import's shared entry. Imports have no id, so all
// payees listed by one reporter in the same hour count as one import.
func importPaymentsEntryID(reporter string, reportedAt int64) string {
	return "payments-" + reporter + "-" + time.UnixMilli(reportedAt).UTC().Format("2006-01-02T15")
}

// readAlerts processes the alerts after a cursor and returns the cursor of the last alert
// processed.
func (k *Keeper) readAlerts(ctx context.Context, after uint64) (uint64, error) {
	for {
		alerts, _, err := k.alerts.Alerts(after, alertsPerRead)
		if err != nil || len(alerts) == 0 {
			return after, err
		}
		k.shared.Refresh(ctx) // a sibling may have been first
		payments, err := k.passedPayments(alerts)
		if err != nil {
			return after, err
		}
		k.mustUpdatePayments = true // an alert may be late, or about a payee that has an older entry
		if err := k.indexAlerts(alerts); err != nil {
			return after, err
		}
		payees, err := k.findPayeeEntries(payments)
		if err != nil {
			return after, err
		}
		events, mergedIDs := k.passedPaymentEvents(payments, payees)
		events = slices.Concat(events, releasedPaymentEvents(alerts), blockedPaymentEvents(k.checker.Load(), alerts))
		if err := k.putEvents(events...); err != nil {
			return after, err
		}
		if len(mergedIDs) > 0 {
			if err := k.shared.Remove(mergedIDs...); err != nil {
				return after, err
			}
		}
		after = alerts[len(alerts)-1].Cursor
		if err := k.SaveReadPosition(0, after); err != nil { // so that no payment is counted twice
			return after, err
		}
	}
}

// passedPayments extracts the passed payments from alerts. It skips payments whose listing was
// undone or lifted as an error.
func (k *Keeper) passedPayments(alerts []store.Alert) (payments []passedPayment, err error) {
	view, reader, isBulk := k.checker.Load(), k.state.Reader(), map[uint64]bool{}
	for i := range alerts {
		alert := &alerts[i]
		if !isAboutPassedPayment(alert) {
			continue
		}
		detail, err := reader.ByID(view.Version, alert.Listing)
		if err != nil {
			return nil, err
		}
		if detail == nil {
			payments = append(payments, passedPayment{Alert: alert})
			continue
		}
		if detail.Listing.State == risk.Undone || detail.Listing.State == risk.LiftedError {
			continue
		}
		p := passedPayment{Alert: alert, reporter: detail.Listing.Reporter.String(), epoch: detail.Body.Epoch, token: detail.Body.Token}
		if _, ok := isBulk[alert.Listing.Leaf]; !ok {
			if isBulk[alert.Listing.Leaf], err = k.isBulkCommand(alert.Listing.Leaf); err != nil {
				return nil, err
			}
		}
		if isBulk[alert.Listing.Leaf] {
			p.bulkListedAt = detail.Listing.ReportedAt
		}
		payments = append(payments, p)
	}
	return payments, nil
}

// isBulkCommand reports whether a command has more than maxSeparateEntries items and so probably
// belongs to an import.
func (k *Keeper) isBulkCommand(index uint64) (bool, error) {
	leaf, _, err := importrun.Read(k.state, index)
	return leaf != nil && len(leaf.Outcomes) > maxSeparateEntries, err
}

// passedPaymentEvents returns the inbox events for payments, and adds any new payee entries to the
// payees map. The caller must remove the entries in mergedIDs, because their payments have moved to
// an import's shared entry.
func (k *Keeper) passedPaymentEvents(payments []passedPayment, payees map[store.Key]*payeeEntry) (events []event, mergedIDs []string) {
	listingsByImport, payeeEntriesByImport := map[string]map[string]bool{}, map[string][]*apiv1.InboxEntry{} // keyed by importPaymentsEntryID
	for _, p := range payments {
		if p.bulkListedAt != 0 {
			id := importPaymentsEntryID(p.reporter, p.bulkListedAt)
			if listingsByImport[id] == nil {
				listingsByImport[id] = map[string]bool{}
			}
			listingsByImport[id][p.Listing.String()] = true
		}
	}
	if len(listingsByImport) > 0 {
		entries, _ := k.After(0, MaxEntries, nil)
		for _, e := range entries {
			if id := importPaymentsEntryID(e.Reporter, e.SinceMs); e.What == "payments_passed" && e.UndoTo == 0 && len(e.Listings) <= 1 && listingsByImport[id] != nil {
				listingsByImport[id][e.Listing], payeeEntriesByImport[id] = true, append(payeeEntriesByImport[id], e)
			}
		}
	}
	for _, p := range payments {
		listingEntryID, importEntryID := "payments-"+p.Listing.String(), importPaymentsEntryID(p.reporter, p.bulkListedAt)
		inImportEntry := p.bulkListedAt != 0 && (k.Get(importEntryID) != nil || len(listingsByImport[importEntryID]) > maxSeparateEntries)
		payee := payees[p.payee()]
		hasOtherListing := payee != nil && slices.ContainsFunc(payee.listings, func(id string) bool { return id != p.Listing.String() })
		if e := k.Get(listingEntryID); !inImportEntry || hasOtherListing || e != nil && isHandled(e) {
			events = append(events, k.payeeEvent(p, listingEntryID, payees))
			continue
		}
		events = append(events, p.newEvent(importEntryID, k.countIfNew(p, []string{p.Listing.String()}), true))
		for _, e := range payeeEntriesByImport[importEntryID] {
			if !isHandled(e) && removePayeeEntry(payees, e.Id) {
				events, mergedIDs = append(events, p.newEvent(importEntryID, k.countedHere(e), true)), append(mergedIDs, e.Id)
			}
		}
		delete(payeeEntriesByImport, importEntryID)
	}
	return events, mergedIDs
}

// payeeEvent returns an event that adds a payment to its payee's entry. If the payee has no entry
// yet, one is created with newID.
func (k *Keeper) payeeEvent(p passedPayment, newID string, payees map[store.Key]*payeeEntry) event {
	if p.token == (risk.Token{}) {
		return p.newEvent(newID, 1, false)
	}
	entry := payees[p.payee()]
	if entry == nil {
		entry = &payeeEntry{id: newID}
		payees[p.payee()] = entry
	}
	payments := k.countIfNew(p, entry.listings)
	if !slices.Contains(entry.listings, p.Listing.String()) {
		entry.listings = append(entry.listings, p.Listing.String())
	}
	return p.newEvent(entry.id, payments, false)
}

// countIfNew returns 0 if one of the listings has raised an alert for the payment before, and otherwise 1.
func (k *Keeper) countIfNew(p passedPayment, listings []string) uint32 {
	if k.seenAlerts.hasEarlierAlert(p.Alert, listings) {
		return 0
	}
	return 1
}

// removePayeeEntry removes an entry from payees so that it can be merged into a shared entry. If
// the entry covers several listings, it cannot be merged, and removePayeeEntry keeps it and returns
// false.
func removePayeeEntry(payees map[store.Key]*payeeEntry, id string) bool {
	for payee, entry := range payees {
		if entry.id == id {
			if len(entry.listings) > 1 {
				return false
			}
			delete(payees, payee)
		}
	}
	return true
}

// isHandled reports whether someone has claimed, closed or otherwise acted on an entry.
func isHandled(e *apiv1.InboxEntry) bool { return e.Acted || e.State != StateNew }

// newEvent returns an event that increases an entry's payment total by paymentCount, which is zero
// if p was already counted. inImportEntry is true for an import's shared entry, and false for a
// payee's entry.
func (p passedPayment) newEvent(id string, paymentCount uint32, inImportEntry bool) event {
	return event{id: id, payments: paymentCount, mayRepeat: p.MayRepeat, change: func(e *apiv1.InboxEntry) bool {
		if paymentCount == 0 && p.What == store.Listed && e.What == "payments_passed" && slices.Contains(e.Listings, p.Listing.String()) {
			return false
		}
		if e.State == StateDone && paymentCount > 0 {
			e.Payments = 0
		}
		if e.What == "payments_cleared" { // the payee was listed again after an undo
			e.Payments, e.UndoFrom, e.UndoTo, e.Listings, e.Acted = 0, 0, 0, nil, e.Acted && e.State == StateNew
		}
		clearUndone(e)
		// p.Now is the listing's current advice.
		if strictest, _ := risk.ParseAdvice(e.Advice); inImportEntry || p.Now >= strictest || e.Listing == p.Listing.String() {
			e.Listing, e.Code, e.Advice = p.Listing.String(), uint32(p.Code), p.Now.String()
		}
		e.What, e.Kind, e.TransactionId, e.Payments = "payments_passed", p.Kind.String(), p.Transaction, e.Payments+paymentCount
		if !inImportEntry && p.token != (risk.Token{}) {
			e.Token = &apiv1.AskedToken{Epoch: uint32(p.epoch), Token: p.token[:]}
			if !slices.Contains(e.Listings, p.Listing.String()) {
				e.Listings = append(e.Listings, p.Listing.String())
			}
		}
		if p.bulkListedAt != 0 {
			e.Reporter, e.SinceMs = p.reporter, p.bulkListedAt
		}
		if leaf := p.Listing.Leaf; inImportEntry && e.UndoTo == 0 {
			e.UndoFrom, e.UndoTo = leaf, leaf+1
		} else if inImportEntry {
			e.UndoFrom, e.UndoTo = min(e.UndoFrom, leaf), max(e.UndoTo, leaf+1)
		}
		return true
	}}
}
