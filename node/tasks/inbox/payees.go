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

// If several institutions blacklist a payee, every earlier payment to the payee raises one alert
// per listing. The inbox still keeps a single entry for the payee, keyed by the first listing, and
// counts each payment once.

// payeeEntry is the entry for the payments to one payee.
type payeeEntry struct {
	id       string
	listings []string // listings whose alerts the entry includes
}

// findPayeeEntries returns the existing inbox entry of each payment's payee. It omits entries whose
// listings have all ended, because a new listing should then start a new entry.
func (k *Keeper) findPayeeEntries(payments []passedPayment) (map[store.Key]*payeeEntry, error) {
	isPayee, entriesByPayee := map[store.Key]bool{}, map[store.Key]*payeeEntry{}
	if len(payments) == 0 {
		return entriesByPayee, nil
	}
	for _, p := range payments {
		isPayee[p.payee()] = true
	}
	entries, _ := k.After(0, MaxEntries, nil)
	for _, e := range entries {
		kind, err := risk.ParseKind(e.Kind)
		if err != nil || e.What != "payments_passed" || len(e.Token.GetToken()) != len(risk.Token{}) {
			continue
		}
		payee := store.Key{Kind: kind, Token: risk.Token(e.Token.Token)}
		if !isPayee[payee] {
			continue
		}
		listings, err := k.currentListings(k.checker.Load(), e.Listings)
		if err != nil {
			return nil, err
		}
		if len(listings) > 0 {
			entriesByPayee[payee] = &payeeEntry{e.Id, slices.Clone(e.Listings)}
		}
	}
	return entriesByPayee, nil
}

// currentListings returns the listings with the given ids, omitting those that have ended without a move.
func (k *Keeper) currentListings(view *check.View, ids []string) (listings []*risk.ListingDetail, err error) {
	now := max(k.Now().UnixMilli(), view.Time)
	for _, text := range ids {
		id, err := risk.ParseItemID(text)
		if err != nil {
			return nil, err
		}
		detail, err := k.state.Reader().ByID(view.Version, id)
		if err != nil {
			return nil, err
		}
		isCurrent, err := k.moves.IsOpenOrMoved(view, detail, now)
		if err != nil {
			return nil, err
		}
		if isCurrent {
			listings = append(listings, detail)
		}
	}
	return listings, nil
}

// paymentEntriesByListing maps each listing id to the id of the payee entry that includes it.
func (k *Keeper) paymentEntriesByListing() map[string]string {
	ids := map[string]string{}
	entries, _ := k.After(0, MaxEntries, nil)
	for _, e := range entries {
		for _, listing := range e.Listings {
			ids[listing] = e.Id
		}
	}
	return ids
}

// undonePaymentsEvent returns an event that updates a payee's entry after one of its listings was
// undone or proved wrong. The entry is cleared only if all others were too. cause is the position of
// the undo command in the ledger.
func (k *Keeper) undonePaymentsEvent(view *check.View, entry *apiv1.InboxEntry, listing risk.ListingID, undone undoneReport, cause ledgerRange) (event, error) {
	ids := listingsOf(entry)
	if i := slices.IndexFunc(ids, func(id risk.ListingID) bool { return k.follow(view, id) == listing }); i >= 0 {
		listing = ids[i] // as the entry knows it
	}
	otherListings, _, err := k.splitListings(view, slices.DeleteFunc(ids, func(id risk.ListingID) bool { return id == listing }))
	if err != nil || len(otherListings) == 0 {
		return cause.newEvent(entry.Id, func(e *apiv1.InboxEntry) bool {
			if e.What == "payments_cleared" {
				return false
			}
			e.What, e.Advice = "payments_cleared", ""
			undone.writeTo(e)
			return closeOrRequestReopen(e, undone.needsReversal())
		}), err
	}
	main, advice, err := k.payeeAdvice(view, entry, otherListings)
	return cause.newEvent(entry.Id, func(e *apiv1.InboxEntry) bool {
		if !slices.Contains(e.Listings, listing.String()) { // the undo was repeated
			return false
		}
		e.Listings = slices.DeleteFunc(e.Listings, func(id string) bool { return id == listing.String() })
		e.Listing, e.Code, e.Advice = main.ID.String(), uint32(main.Item.Code), advice.String()
		return updateAfterUndo(e, undone, false)
	}), err
}

// payeeAdvice returns the listing that an entry should name, and the current advice for its payee. listings must not
// be empty.
func (k *Keeper) payeeAdvice(view *check.View, entry *apiv1.InboxEntry, listings []*risk.ListingDetail) (*risk.Listing, risk.Advice, error) {
	now, main := max(k.Now().UnixMilli(), view.Time), listings[0]
	for _, detail := range listings {
		if detail.Listing.ActiveAt(now) && (!main.Listing.ActiveAt(now) || detail.Listing.Item.Level < main.Listing.Item.Level) {
			main = detail
		}
	}
	kind, token := main.Listing.Item.Kind, main.Body.Token
	standing, _, err := k.state.Reader().StandingAt(view.Version, kind, token, now) // the payee may have further listings
	if err != nil {
		return nil, 0, err
	}
	all := make([]*risk.ListingDetail, len(standing))
	for i := range standing {
		all[i] = &standing[i]
	}
	advice := view.StrictestAdvice(kind, token, all, now)
	hasMoved, err := k.hasAnyMoved(view, standing, now)
	if hasMoved { // the advice of a moved listing is unknown
		previous, _ := risk.ParseAdvice(entry.Advice)
		advice = max(advice, previous)
	}
	return &main.Listing, advice, err
}

// maxIndexedAlerts is the size at which alertIndex is rebuilt to drop deleted alerts. It is twice
// the number of alerts that a node retains.
const maxIndexedAlerts = 200_000

// alertIndex detects repeated alerts for the same payment.
type alertIndex struct {
	seed  maphash.Seed
	first map[uint64]firstAlert // keyed by hash of payment and listing; nil until loaded
}

type firstAlert struct{ cursor, ledgerSize uint64 }

func (index *alertIndex) hash(a *store.Alert, listing string) uint64 {
	return maphash.Comparable(index.seed, struct {
		listing, transaction string
		checkedAt, amount    int64
	}{listing, a.Transaction, a.CheckedAt, a.Amount})
}

func (index *alertIndex) add(alerts []store.Alert) {
	for i := range alerts {
		if a := &alerts[i]; isAboutPassedPayment(a) {
			hash := index.hash(a, a.Listing.String())
			index.first[hash] = cmp.Or(index.first[hash], firstAlert{a.Cursor, a.Size})
		}
	}
}

// hasEarlierAlert reports whether any of the listings raised an earlier alert for the same payment.
func (index *alertIndex) hasEarlierAlert(a *store.Alert, listings []string) bool {
	return slices.ContainsFunc(listings, func(listing string) bool {
		// One listing can raise a second alert for a payment. That happens when the listing becomes
		// stricter (Escalated), or comes back into force with a later command.
		first := index.first[index.hash(a, listing)]
		if listing == a.Listing.String() && a.What != store.Escalated && a.Transaction == "" && a.Size == first.ledgerSize {
			return false // without an id, this could be a different payment
		}
		return first.cursor != 0 && first.cursor < a.Cursor
	})
}

// indexAlerts adds alerts to k.seenAlerts. On the first call, or if the index is too large, it
// first rebuilds the index from this node's stored alerts.
func (k *Keeper) indexAlerts(alerts []store.Alert) error {
	if first := k.seenAlerts.first; first == nil || len(first) > maxIndexedAlerts {
		index := alertIndex{maphash.MakeSeed(), map[uint64]firstAlert{}}
		for after := uint64(0); after < alerts[0].Cursor; {
			earlierAlerts, _, err := k.alerts.Alerts(after, alertsPerRead)
			if err != nil {
				return err
			}
			if len(earlierAlerts) == 0 {
				break
			}
			index.add(earlierAlerts)
			after = earlierAlerts[len(earlierAlerts)-1].Cursor
		}
		k.seenAlerts = index
	}
	k.seenAlerts.add(alerts)
	return nil
}
