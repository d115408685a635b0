package exceptions

import (
	"errors"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/duty"
	"github.com/risknet/risknet/store"
)

// A token has one exception, but an institution may have it on several lists. An import names its listing
// by the leaf of that listing's first report. Importers up to v0.5.0 name a later leaf, so if a subject has
// several listings, they cannot lower its advice.

func readListings(state State, key check.Key) ([]risk.ListingDetail, error) {
	details, _, err := state.Reader().Standing(state.Version(), key.Kind, key.Token)
	if errors.Is(err, store.ErrVersionGone) {
		details, _, err = state.Reader().Standing(state.Version(), key.Kind, key.Token)
	}
	return details, err
}

// ownListings are the reporter's listings for the tokens of an imported exception.
type ownListings struct {
	all []risk.Listing // including ended ones
	// ledgerSize is at most the size of the state that was read. It is zero if the listings are unknown.
	ledgerSize uint64
}

func (k *Keeper) readOwnListings(e *check.Exception, tokens []*apiv1.AskedListing) ownListings {
	own := ownListings{ledgerSize: k.state.Head().Size}
	for _, t := range tokens {
		details, err := readListings(k.state, tokenKey(e.Kind, t))
		if err != nil {
			return ownListings{}
		}
		for i := range details {
			if l := &details[i].Listing; l.Reporter == e.Reporter && !risk.IsUnrelatedOnboarding(&details[i], e.Leaf, e.Expires) {
				own.all = append(own.all, *l)
			}
		}
	}
	return own
}

// isHeldByAnother reports whether old may belong to a current listing other than that of e.
func (own ownListings) isHeldByAnother(old, e *check.Exception, now int64) bool {
	if own.ledgerSize == 0 {
		return true
	}
	current := slices.DeleteFunc(slices.Clone(own.all), func(l risk.Listing) bool { return l.StateAt(now).Terminal() })
	if isOnlyListing := len(current) == 1 && e.Leaf < own.ledgerSize; isOnlyListing {
		return false
	}
	return slices.ContainsFunc(current, func(l risk.Listing) bool {
		return l.ID.Leaf != e.Leaf && old.MayBelongToListing(l.ID.Leaf, l.ReportedAt)
	})
}

// fitToExisting adapts an imported exception to those that its tokens already have. It reports false if one
// of them must stay, because it is manual, or belongs to another listing and has a duty that e lacks.
//
// batchLeaf is the highest leaf in the request. It replaces the leaf of a subject's only listing, so that the
// exceptions of a long list remain equal and share their memory.
func (k *Keeper) fitToExisting(
	e *check.Exception, tokens []*apiv1.AskedListing, set *check.Exceptions, batchLeaf uint64, now int64,
) bool {
	own, imported := k.readOwnListings(e, tokens), *e
	if len(own.all) == 1 && e.Leaf != 0 && batchLeaf < own.ledgerSize {
		e.Leaf = batchLeaf
	}
	for _, t := range tokens {
		old := set.Lookup(storedKey(e, t))
		if old == nil || !old.InForce(now) {
			continue
		}
		if !old.HasListing() {
			return false
		}
		isSameListing := old.Leaf != 0 && old.Leaf == imported.Leaf
		isShared := own.isHeldByAnother(old, &imported, now)
		switch {
		case old.Advice == e.Advice:
			e.Expires = max(e.Expires, old.Expires) // an import never shortens an exception
			if isShared && e.Leaf != 0 {
				e.Leaf = max(e.Leaf, old.Leaf) // it goes on covering the other listing
			}
		case isSameListing || !isShared:
			e.Expires = max(e.Expires, old.Expires)
		case !duty.Covers(e.Advice, old.Advice):
			return false
		}
	}
	return true
}

// countStillListed counts the imported exceptions of closed epochs whose listing is current or cannot be read.
// The keys are those of contentKey.
func (k *Keeper) countStillListed(oldestOpen risk.Epoch, now int64) map[check.Exception]int {
	counts := map[check.Exception]int{}
	for token, e := range k.currentSet().All() {
		if e.Epoch >= oldestOpen || !e.HasListing() || !e.InForce(now) {
			continue
		}
		listed := convertToken(e, token)
		own := k.readOwnListings(e, []*apiv1.AskedListing{{Token: listed[:]}})
		isListed := own.ledgerSize == 0 || slices.ContainsFunc(own.all, func(l risk.Listing) bool {
			return !l.StateAt(now).Terminal() && e.MayBelongToListing(l.ID.Leaf, l.ReportedAt)
		})
		content := contentKey(e, e.Epoch)
		count := counts[content]
		if isListed {
			count++
		}
		counts[content] = count // zero is stored too
	}
	return counts
}
