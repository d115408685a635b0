package lookback

import (
	"maps"
	"slices"
	"sync"

	"github.com/risknet/risknet/node/base/moves"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// After a key rotation or a merger, a reporter moves a listing: it reports the subject under a new token, and lifts
// the old listing. An earlier check has only the old token, so its subject would look cleared. The old listing
// therefore stays in the payment's note, and gets its alert when the replacement ends. This file handles the moves
// that package moves has to infer. For those with a known replacement, see replacements.go.

// movedListings has the moved listings whose alerts are deferred. The end of a replacement does not change the old
// token, so no search would find these payments otherwise.
type movedListings struct {
	mu sync.Mutex
	// detector is nil if the state has no ledger.
	detector  *moves.Detector
	lastCheck map[risk.ListingID]int64 // the time of each listing's newest check
}

// deferAlert adds a listing that a check at the given time has found.
func (m *movedListings) deferAlert(id risk.ListingID, checkedAt int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.lastCheck == nil {
		m.lastCheck = map[risk.ListingID]int64{}
	}
	m.lastCheck[id] = max(m.lastCheck[id], checkedAt)
}

func (m *movedListings) remove(id risk.ListingID) {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.lastCheck, id)
}

// deferred drops the listings whose checks have all expired, and returns the others.
func (m *movedListings) deferred(expiredBefore int64) []risk.ListingID {
	m.mu.Lock()
	defer m.mu.Unlock()
	maps.DeleteFunc(m.lastCheck, func(_ risk.ListingID, at int64) bool { return at < expiredBefore })
	return slices.Collect(maps.Keys(m.lastCheck))
}

// findMove reports whether a listing has moved. key is its token, or zero if it is no longer stored.
// A listing that cannot be read counts as moved, because a false alert could release a fraudulent payment.
// If onlyWithinToken is set, the caller has ruled out a replacement under another token.
func (k *Keeper) findMove(id risk.ListingID, onlyWithinToken bool) (key store.Key, hasMoved bool) {
	k.moved.mu.Lock()
	defer k.moved.mu.Unlock()
	view := k.checker.Load()
	detail, err := k.state.Reader().ByID(view.Version, id)
	if err == nil && detail != nil {
		key = store.Key{Kind: detail.Listing.Item.Kind, Token: detail.Body.Token}
		now := k.stateTime()
		if !onlyWithinToken {
			hasMoved, err = k.moved.detector.HasMoved(view, detail, now)
		}
		if err == nil && !hasMoved {
			hasMoved, err = k.moved.detector.HasMovedWithinToken(view, detail, now)
		}
	}
	if err != nil {
		k.Log.Warn("failed to determine whether a listing was lifted or moved; will retry", "listing", id.String(), "error", err)
	}
	return key, hasMoved || err != nil
}

// followInferredMove is like followMissing, for a listing without a known replacement.
func (e *noteExaminer) followInferredMove(old store.NotifiedListing, checkedAt int64, onlyWithinToken bool) (store.NotifiedListing, error) {
	if _, hasMoved := e.keeper.findMove(old.Listing, onlyWithinToken); !hasMoved || containsListing(e.current, old.Listing) {
		return old, nil
	}
	member, err := e.findReplacedCaseMember(old)
	if err != nil {
		return old, err
	}
	if member != nil {
		return e.followMissing(*member, checkedAt)
	}
	e.current = append(e.current, old)
	e.keeper.moved.deferAlert(old.Listing, checkedAt)
	return old, nil
}

// searchEndedMoves examines the payments of moved listings whose replacements have ended.
func (p *pass) searchEndedMoves() error {
	var keys []store.Key
	for ids := range slices.Chunk(p.moved.deferred(p.expiredBefore()), tokensPerStep) {
		for _, id := range ids {
			if key, hasMoved := p.findMove(id, false); !hasMoved {
				p.moved.remove(id)
				keys = append(keys, key)
			}
		}
		if err := p.endStep(); err != nil {
			return err
		}
	}
	return p.searchTokens(keys)
}
