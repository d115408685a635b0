package inbox

import (
	"slices"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/importrun"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// The inbox also has entries for payments that passed a check before their payee was listed.
// Usually each payee has one entry for such payments. But if one import lists very many payees,
// thousands of entries would hide all others. So the payments to these payees share one entry.

// passedPayment is a payment that passed before its payee was listed.
type passedPayment struct {
	*store.Alert
	reporter   string
	reportedAt int64 // the time when the payee was listed; zero if its command lists few subjects
	epoch      risk.Epoch
	token      risk.Token // of the payee; zero if the listing is not known any more
}

func (p passedPayment) payee() store.Key { return store.Key{Kind: p.Kind, Token: p.token} }

func isAboutPassedPayment(a *store.Alert) bool {
	return a.What != store.Lifted && a.What != store.PaymentCanGoOn
}

// importPaymentsEntryID returns the id of the entry that the payments to the payees of an import share. The import has
// no id, so all payees that a reporter has listed in the same hour count as one import.
func importPaymentsEntryID(reporter string, reported int64) string {
	return "payments-" + reporter + "-" + time.UnixMilli(reported).UTC().Format("2006-01-02T15")
}

// readAlerts reads the alerts after a cursor, and changes the inbox because of them. It returns the cursor of the last
// alert that it has read.
func (k *Keeper) readAlerts(after uint64) (uint64, error) {
	for {
		list, _, err := k.alerts.Alerts(after, alertsPerRead)
		if err != nil || len(list) == 0 {
			return after, err
		}
		payments, err := k.passedPayments(list)
		if err != nil {
			return after, err
		}
		if err := k.indexAlerts(list); err != nil {
			return after, err
		}
		payees, err := k.findPayeeEntries(payments)
		if err != nil {
			return after, err
		}
		events, mergedIDs := k.passedPaymentEvents(payments, payees)
		events = append(events, releasedEvents(list)...)
		if err := k.putEvents(events...); err != nil {
			return after, err
		}
		if len(mergedIDs) > 0 {
			if err := k.shared.Remove(mergedIDs...); err != nil {
				return after, err
			}
		}
		after = list[len(list)-1].Cursor
		if err := k.See(0, after); err != nil { // so that no payment is counted twice
			return after, err
		}
	}
}

// passedPayments returns the payments of the alerts, except for payments that can go on, and payments to subjects whose
// listing was undone.
func (k *Keeper) passedPayments(list []store.Alert) (payments []passedPayment, err error) {
	view, reader, hasListedMany := k.checker.Load(), k.state.Reader(), map[uint64]bool{}
	for i := range list {
		a := &list[i]
		if !isAboutPassedPayment(a) {
			continue
		}
		standing, err := reader.ByID(view.Version, a.Listing)
		if err != nil {
			return nil, err
		}
		if standing == nil {
			payments = append(payments, passedPayment{Alert: a})
			continue
		}
		if standing.Listing.State == risk.Undone {
			continue
		}
		p := passedPayment{Alert: a, reporter: standing.Listing.Reporter.String(), epoch: standing.Body.Epoch, token: standing.Body.Token}
		if _, isKnown := hasListedMany[a.Listing.Leaf]; !isKnown {
			if hasListedMany[a.Listing.Leaf], err = k.hasListedMany(a.Listing.Leaf); err != nil {
				return nil, err
			}
		}
		if hasListedMany[a.Listing.Leaf] {
			p.reportedAt = standing.Listing.ReportedAt
		}
		payments = append(payments, p)
	}
	return payments, nil
}

// hasListedMany reports whether a command has more than maxSeparateEntries items, so that it probably belongs to an
// import.
func (k *Keeper) hasListedMany(index uint64) (bool, error) {
	leaf, _, err := importrun.Read(k.state, index)
	return leaf != nil && len(leaf.Outcomes) > maxSeparateEntries, err
}

// passedPaymentEvents returns the changes that the payments make to the inbox. mergedIDs has the ids of entries that
// the caller must remove, because their payments are now in the shared entry of an import. payees has the entries
// that the payees have already; passedPaymentEvents adds the new ones.
func (k *Keeper) passedPaymentEvents(payments []passedPayment, payees map[store.Key]*payeeEntry) (events []event, mergedIDs []string) {
	listings, separateEntries := map[string]map[string]bool{}, map[string][]*apiv1.InboxEntry{} // both by the id of the import's entry
	for _, p := range payments {
		if p.reportedAt != 0 {
			id := importPaymentsEntryID(p.reporter, p.reportedAt)
			if listings[id] == nil {
				listings[id] = map[string]bool{}
			}
			listings[id][p.Listing.String()] = true
		}
	}
	if len(listings) > 0 {
		entries, _ := k.After(0, Most, nil)
		for _, e := range entries {
			if id := importPaymentsEntryID(e.Reporter, e.SinceMs); e.What == "payments_passed" && e.UndoTo == 0 && len(e.Listings) <= 1 && listings[id] != nil {
				listings[id][e.Listing], separateEntries[id] = true, append(separateEntries[id], e)
			}
		}
	}
	for _, p := range payments {
		listingEntryID, importEntryID := "payments-"+p.Listing.String(), importPaymentsEntryID(p.reporter, p.reportedAt)
		inImportEntry := p.reportedAt != 0 && (k.Get(importEntryID) != nil || len(listings[importEntryID]) > maxSeparateEntries)
		payee := payees[p.payee()]
		hasOtherListing := payee != nil && slices.ContainsFunc(payee.listings, func(id string) bool { return id != p.Listing.String() })
		if e := k.Get(listingEntryID); !inImportEntry || hasOtherListing || e != nil && isHandled(e) {
			events = append(events, k.payeeEvent(p, listingEntryID, payees))
			continue
		}
		events = append(events, p.newEvent(importEntryID, 1, true))
		for _, e := range separateEntries[importEntryID] {
			if !isHandled(e) && removePayeeEntry(payees, e.Id) {
				events, mergedIDs = append(events, p.newEvent(importEntryID, e.Payments, true)), append(mergedIDs, e.Id)
			}
		}
		delete(separateEntries, importEntryID)
	}
	return events, mergedIDs
}

// payeeEvent returns the change that a payment makes to the entry of its payee. If the payee has no entry yet, the new
// entry gets the id newID.
func (k *Keeper) payeeEvent(p passedPayment, newID string, payees map[store.Key]*payeeEntry) event {
	if p.token == (risk.Token{}) {
		return p.newEvent(newID, 1, false)
	}
	entry := payees[p.payee()]
	if entry == nil {
		entry = &payeeEntry{id: newID}
		payees[p.payee()] = entry
	}
	payments := uint32(1)
	if k.knownAlerts.hasEarlierAlert(p.Alert, entry.listings) {
		payments = 0
	}
	if !slices.Contains(entry.listings, p.Listing.String()) {
		entry.listings = append(entry.listings, p.Listing.String())
	}
	return p.newEvent(entry.id, payments, false)
}

// removePayeeEntry removes an entry from payees, because it is merged into the entry of an import. If the entry has
// several listings, it must not be merged; removePayeeEntry then keeps it and returns false.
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

// isHandled reports whether somebody has taken or closed an entry, or has acted because of it.
func isHandled(e *apiv1.InboxEntry) bool { return e.Acted || e.State != New }

// newEvent returns an event that adds payments to an entry. inImportEntry is true for the shared entry of an import,
// and false for the entry of a payee. payments is zero if the entry has counted the payment already.
func (p passedPayment) newEvent(id string, payments uint32, inImportEntry bool) event {
	return event{id: id, payments: payments, change: func(e *apiv1.InboxEntry) bool {
		if e.State == Done && payments > 0 {
			e.Payments = 0
		}
		if e.What == "payments_cleared" { // payees whose listing was undone are listed again
			e.Payments, e.UndoFrom, e.UndoTo, e.Listings, e.Acted = 0, 0, 0, nil, e.Acted && e.State == New
		}
		clearUndone(e)
		if strictest, _ := risk.ParseAdvice(e.Advice); inImportEntry || p.Now >= strictest || e.Listing == p.Listing.String() {
			e.Listing, e.Code, e.Advice = p.Listing.String(), uint32(p.Code), p.Now.String()
		}
		e.What, e.Kind, e.TransactionId, e.Payments = "payments_passed", p.Kind.String(), p.Transaction, e.Payments+payments
		if !inImportEntry && p.token != (risk.Token{}) {
			e.Token = &apiv1.AskedToken{Epoch: uint32(p.epoch), Token: p.token[:]}
			if !slices.Contains(e.Listings, p.Listing.String()) {
				e.Listings = append(e.Listings, p.Listing.String())
			}
		}
		if p.reportedAt != 0 {
			e.Reporter, e.SinceMs = p.reporter, p.reportedAt
		}
		if leaf := p.Listing.Leaf; inImportEntry && e.UndoTo == 0 {
			e.UndoFrom, e.UndoTo = leaf, leaf+1
		} else if inImportEntry {
			e.UndoFrom, e.UndoTo = min(e.UndoFrom, leaf), max(e.UndoTo, leaf+1)
		}
		return true
	}}
}
