package client

import (
	"context"
	"fmt"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/token"
)

// Listings are stored under tokens, which are keyed hashes of identifiers. A subject's token
// changes when the key is rotated or the identifier's normal form changes. Reporting the subject
// again then creates a second listing, and only the reporter knows that the two are related. So an
// import "moves" the listing: it lifts (ends) the old one once the new one exists. Listings still
// under an old key are lost when that key is retired.

// listingMoves maps an older listing to the new token of its subject.
type listingMoves map[listingKey]risk.Token

func (m listingMoves) add(newest risk.TokenLookup, oldTokens []risk.TokenLookup, item *risk.Item) {
	for _, old := range oldTokens {
		m[listingKey{newest.Kind, old.Token, item.List, item.Code, item.Origin}] = newest.Token
	}
}

// newest returns the listingKey with its token replaced by the subject's newest token.
func (m listingMoves) newest(key listingKey) listingKey {
	if token, isMoved := m[key]; isMoved {
		key.token = token
	}
	return key
}

// recordMove maps a subject's older tokens to its newest token.
func (run *importRun) recordMove(s token.Subject, newest risk.TokenLookup, item *risk.Item) {
	if run.moves != nil {
		run.moves.add(newest, run.Keys.ring.ReplacedTokens(s), item)
	}
}

// liftMoved lifts old listings that have a replacement under the newest token. If the import stops
// before this step, both listings remain. A later import that contains the subject and adds any
// listing lifts the old one.
func (run *importRun) liftMoved(ctx context.Context) error {
	if len(run.moves) == 0 || run.result.Accepted == 0 && len(run.Keys.ring.Epochs()) == 1 {
		return nil
	}
	current, olderListings := map[listingKey]bool{}, map[listingKey]risk.ListingID{}
	cases, reportProgress := rehashCandidates{}, run.beginStage("compare", 0)
	// run.Past supplies the existing listings.
	err := run.exportOwn(ctx, run.Past, false, func(l *apiv1.Listing) error {
		reportProgress(1)
		_, key, err := run.claimAndKey(l) // only the key is needed
		if err != nil {
			return err
		}
		if _, isMoved := run.moves[key]; l.CaseId != "" {
			err = cases.add(l, key, isMoved)
		} else if isMoved {
			olderListings[key], err = risk.ParseItemID(l.Id)
		} else {
			current[key] = true
		}
		return err
	})
	if err != nil {
		return fmt.Errorf("failed to find older listings of the same subjects: %w", err)
	}
	toLift := cases.findSupersededCases(run.moves, current)
	for key, id := range olderListings {
		if current[run.moves.newest(key)] {
			toLift = append(toLift, id)
		}
	}
	liftedBefore := run.result.Lifted
	err = run.liftWithdrawn(ctx, toLift, "It was replaced by a listing under the newer token key or normal form.")
	run.result.Moved, run.result.Lifted = run.result.Lifted-liftedBefore, liftedBefore
	return err
}
