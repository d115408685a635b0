package registry

import (
	"encoding/hex"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// undoHints is the part of a [changeReader] that collects what a user should know before undoing
// a range of the ledger. The reporter is the institution whose blacklist changes would be undone.
type undoHints struct {
	from, to      uint64
	otherReporter risk.ID                 // another reporter with changes in the range, if any
	olderListings map[risk.ListingID]bool // created before the range but changed within it
	extended      uint64                  // older listings whose extension cannot be undone

	reputation, reputationAfterUndo risk.Reputation // the reporter's track record
}

// repeatedListings returns the listings that a command re-reported unchanged. It includes only
// listings that were created or changed in the range.
func (reader *changeReader) repeatedListings(outcomes []risk.Outcome) (changes []*apiv1.ListingChange) {
	for _, outcome := range outcomes {
		if outcome.Status != risk.Unchanged && outcome.Status != risk.Extended {
			continue
		}
		if outcome.Target.Leaf >= reader.from && outcome.Target.Leaf < reader.to || reader.olderListings[outcome.Target] {
			changes = append(changes, &apiv1.ListingChange{Listing: outcome.Target.String(), Change: risk.Unchanged.String()})
		}
	}
	return changes
}

// readExtension is like repeatedListings for a command that extends listings. It returns nil if
// none of those listings were created or changed in the range. The command does not record its
// source list, so the first listing's source is used.
func (reader *changeReader) readExtension(index uint64, leaf *risk.Leaf, extend *risk.Extend) (*apiv1.ListChangesResponse, error) {
	msg := &apiv1.ListChangesResponse{Leaf: index, AtMs: leaf.At, Changes: reader.repeatedListings(risk.AllOutcomes(extend, leaf.Outcomes))}
	if len(msg.Changes) == 0 {
		return nil, nil
	}
	listings, err := reader.store.ListingRecords(extend.Listings[:1])
	if err != nil {
		return nil, err
	}
	if listing := listings[0]; listing != nil {
		msg.Source = originLabel(listing.Item.Origin)
	}
	return msg, nil
}

// countLastingExtensions counts the extensions of a command that has not saved the earlier dates.
func (reader *changeReader) countLastingExtensions(leaf *risk.Leaf, command *risk.Command) {
	if p, isListings := command.Params.(*risk.Listings); isListings && p.SavesDates {
		return
	}
	for _, outcome := range risk.AllOutcomes(command.Params, leaf.Outcomes) {
		if outcome.Status == risk.Extended && outcome.Target.Leaf < reader.from && !reader.olderListings[outcome.Target] {
			reader.extended++
		}
	}
}

// addToUndoHints accounts for one changed listing. A listing that predates the range goes into
// olderListings. Undoing a newer listing may affect the reporter's reputation.
func (reader *changeReader) addToUndoHints(change *apiv1.ListingChange, listing *risk.Listing) {
	switch isFirstOfCase := listing.Case == nil || len(listing.Case.Members) == 0 || listing.Case.ID() == listing.ID; {
	case listing.ID.Leaf < reader.from:
		reader.olderListings[listing.ID] = true
	// WordsLeaf is the ledger index of the command that last set the listing's content.
	case isFirstOfCase && change.EndedBy == "" && change.WordsLeaf < reader.to:
		afterUndo := risk.Reputation.AfterUndo
		if reader.protocol >= risk.KindStrikeErrors.Protocol() {
			afterUndo = risk.Reputation.AfterTakingBack
		}
		reader.reputationAfterUndo = afterUndo(reader.reputationAfterUndo, listing, reader.networkTime())
	}
}

// summary returns the last message of the stream.
func (reader *changeReader) summary() (*apiv1.ListChangesResponse, error) {
	policy, err := reader.store.Policy()
	if err != nil {
		return nil, err
	}
	resp := &apiv1.ListChangesResponse{LeftOut: reader.skippedCount, Extended: reader.extended}
	if !reader.otherReporter.IsZero() {
		resp.OtherReporter = reader.otherReporter.String()
	}
	// A reporter's precision is the number of correct reports per thousand.
	if precision, precisionAfterUndo := policy.Precision(reader.reputation), policy.Precision(reader.reputationAfterUndo); precision != precisionAfterUndo {
		resp.Precision, resp.PrecisionAfter = uint32(precision), uint32(precisionAfterUndo)
	}
	return resp, nil
}

// sourceLabel returns an opaque label for the source list that a command was imported from. The
// list's real name is not in the ledger.
func sourceLabel(command *risk.Command) string {
	for _, item := range command.Items {
		if item.Op == risk.ItemPublish {
			return originLabel(item.Origin)
		}
	}
	return ""
}

func originLabel(origin risk.Origin) string {
	return origin.Kind.String() + " " + hex.EncodeToString(origin.Ref[:])
}
