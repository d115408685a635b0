package inbox

import (
	"cmp"
	"hash/maphash"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// If several institutions list a payee, each listing has an alert for each earlier payment to the payee. The inbox has
// only one entry for the payee, under the id of the first listing, and counts each payment once.

// payeeEntry is the entry for the payments to one payee.
type payeeEntry struct {
	id       string
	listings []string // the listings whose alerts the entry has
}

// findPayeeEntries returns the entries of the payees of these payments. It leaves out an entry if all of its listings
// have ended, because a new listing is then another matter.
func (k *Keeper) findPayeeEntries(payments []passedPayment) (map[store.Key]*payeeEntry, error) {
	isPayee, found := map[store.Key]bool{}, map[store.Key]*payeeEntry{}
	if len(payments) == 0 {
		return found, nil
	}
	for _, p := range payments {
		isPayee[p.payee()] = true
	}
	entries, _ := k.After(0, Most, nil)
	for _, e := range entries {
		kind, err := risk.ParseKind(e.Kind)
		if err != nil || e.What != "payments_passed" || len(e.Token.GetToken()) != len(risk.Token{}) {
			continue
		}
		payee := store.Key{Kind: kind, Token: risk.Token(e.Token.Token)}
		if !isPayee[payee] {
			continue
		}
		current, err := k.currentListings(k.checker.Load(), e.Listings)
		if err != nil {
			return nil, err
		}
		if len(current) > 0 {
			found[payee] = &payeeEntry{e.Id, slices.Clone(e.Listings)}
		}
	}
	return found, nil
}

// currentListings returns the listings with these ids that have not ended.
func (k *Keeper) currentListings(view *check.View, ids []string) (current []*risk.Standing, err error) {
	now := max(k.Now().UnixMilli(), view.Time)
	for _, text := range ids {
		id, err := risk.ParseItemID(text)
		if err != nil {
			return nil, err
		}
		standing, err := k.state.Reader().ByID(view.Version, id)
		if err != nil {
			return nil, err
		}
		if standing != nil && !standing.Listing.StateAt(now).Terminal() {
			current = append(current, standing)
		}
	}
	return current, nil
}

// paymentEntriesByListing returns the ids of the entries of payees, by each listing of an entry.
func (k *Keeper) paymentEntriesByListing() map[string]string {
	ids := map[string]string{}
	entries, _ := k.After(0, Most, nil)
	for _, e := range entries {
		for _, listing := range e.Listings {
			ids[listing] = e.Id
		}
	}
	return ids
}

// undonePaymentsEvent returns the change to the entry of a payee after one of its listings was undone. The entry goes
// on if the payee has other listings.
func (k *Keeper) undonePaymentsEvent(view *check.View, entry *apiv1.InboxEntry, listing risk.ListingID, undone undoneReport, sizes ledgerSizes) (event, error) {
	others, err := k.currentListings(view, slices.DeleteFunc(slices.Clone(entry.Listings), func(id string) bool { return id == listing.String() }))
	if err != nil || len(others) == 0 {
		return sizes.newEvent(entry.Id, func(e *apiv1.InboxEntry) bool {
			if e.What == "payments_cleared" {
				return false
			}
			e.What, e.Advice = "payments_cleared", ""
			undone.writeTo(e)
			return closeUnlessActed(e, undone.hasMeasure())
		}), err
	}
	gravest := slices.MinFunc(others, func(a, b *risk.Standing) int { return cmp.Compare(a.Listing.Item.Level, b.Listing.Item.Level) })
	advice := view.Advises(gravest.Listing.Item.Kind, gravest.Body.Token, others, max(k.Now().UnixMilli(), view.Time))
	return sizes.newEvent(entry.Id, func(e *apiv1.InboxEntry) bool {
		if !slices.Contains(e.Listings, listing.String()) { // the undo was repeated
			return false
		}
		e.Listings = slices.DeleteFunc(e.Listings, func(id string) bool { return id == listing.String() })
		e.Listing, e.Code, e.Advice = gravest.Listing.ID.String(), uint32(gravest.Listing.Item.Code), advice.String()
		return changeAfterUndo(e, undone, false)
	}), nil
}

// maxKnownAlerts is the size at which alertIndex is read again, so that it forgets deleted alerts. It is twice the
// number of alerts that a node keeps.
const maxKnownAlerts = 200_000

// alertIndex finds out whether a payment had an earlier alert.
type alertIndex struct {
	seed        maphash.Seed
	firstCursor map[uint64]uint64 // by the hash of a payment and a listing; nil until the alerts are read
}

func (index *alertIndex) hash(a *store.Alert, listing string) uint64 {
	return maphash.Comparable(index.seed, struct {
		listing, transaction string
		checkedAt, amount    int64
	}{listing, a.Transaction, a.CheckedAt, a.Amount})
}

func (index *alertIndex) add(list []store.Alert) {
	for i := range list {
		if a := &list[i]; isAboutPassedPayment(a) {
			hash := index.hash(a, a.Listing.String())
			index.firstCursor[hash] = cmp.Or(index.firstCursor[hash], a.Cursor)
		}
	}
}

// hasEarlierAlert reports whether the payment of an alert had an earlier alert because of one of the listings.
func (index *alertIndex) hasEarlierAlert(a *store.Alert, listings []string) bool {
	return slices.ContainsFunc(listings, func(listing string) bool {
		if listing == a.Listing.String() && a.What != store.Risen && a.Transaction == "" {
			return false // without a number, it may be another payment of the same time and amount
		}
		first := index.firstCursor[index.hash(a, listing)]
		return first != 0 && first < a.Cursor
	})
}

// indexAlerts adds new alerts to k.knownAlerts. At the first call, it also adds all earlier alerts of this node.
func (k *Keeper) indexAlerts(list []store.Alert) error {
	if known := k.knownAlerts.firstCursor; known == nil || len(known) > maxKnownAlerts {
		index := alertIndex{maphash.MakeSeed(), map[uint64]uint64{}}
		for after := uint64(0); after < list[0].Cursor; {
			earlier, _, err := k.alerts.Alerts(after, alertsPerRead)
			if err != nil {
				return err
			}
			if len(earlier) == 0 {
				break
			}
			index.add(earlier)
			after = earlier[len(earlier)-1].Cursor
		}
		k.knownAlerts = index
	}
	k.knownAlerts.add(list)
	return nil
}
