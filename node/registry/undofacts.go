package registry

import (
	"encoding/hex"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// undoFacts is the part of a [changeReader] that collects the facts that a person needs before an
// undo.
type undoFacts struct {
	from, to      uint64
	otherReporter risk.ID                 // another reporter that has changed listings in the range
	olderListings map[risk.ListingID]bool // older listings that commands in the range have changed

	reputation, reputationAfterUndo risk.Reputation // of the reporter, before and after an undo
}

// repeatedListings returns the listings that a command has reported again without a change, if they were
// made or changed in the range.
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

// readExtension returns the listings of the range that an extension has reported again, or nil if there are none.
// The command does not name its source, so the source is read from a listing.
func (reader *changeReader) readExtension(index uint64, leaf *risk.Leaf, p *risk.Extend) (*apiv1.ListChangesResponse, error) {
	part := &apiv1.ListChangesResponse{Leaf: index, AtMs: leaf.At, Changes: reader.repeatedListings(risk.AllOutcomes(p, leaf.Outcomes))}
	if len(part.Changes) == 0 {
		return nil, nil
	}
	listings, err := reader.store.ListingRecords(p.Listings[:1])
	if err != nil {
		return nil, err
	}
	if l := listings[0]; l != nil {
		part.Source = markOf(l.Item.Origin)
	}
	return part, nil
}

// recordForUndo records a listing as older if it was made before the range. Otherwise it adds the effect that an undo
// of the listing would have on the reporter's reputation.
func (reader *changeReader) recordForUndo(change *apiv1.ListingChange, l *risk.Listing) {
	switch isFirstOfCase := l.Case == nil || len(l.Case.Members) == 0 || l.Case.ID() == l.ID; {
	case l.ID.Leaf < reader.from:
		reader.olderListings[l.ID] = true
	case isFirstOfCase && change.EndedBy == "" && change.WordsLeaf < reader.to:
		reader.reputationAfterUndo = reader.reputationAfterUndo.AfterUndo(l, reader.Now().UnixMilli())
	}
}

// summary returns the last message of the stream.
func (reader *changeReader) summary() (*apiv1.ListChangesResponse, error) {
	policy, err := reader.store.Policy()
	if err != nil {
		return nil, err
	}
	resp := &apiv1.ListChangesResponse{LeftOut: reader.leftOut}
	if !reader.otherReporter.IsZero() {
		resp.OtherReporter = reader.otherReporter.String()
	}
	if precision, precisionAfterUndo := policy.Precision(reader.reputation), policy.Precision(reader.reputationAfterUndo); precision != precisionAfterUndo {
		resp.Precision, resp.PrecisionAfter = uint32(precision), uint32(precisionAfterUndo)
	}
	return resp, nil
}

// sourceMark returns a text that differs between the lists of a reporter. The names of the lists are not in the ledger.
func sourceMark(command *risk.Command) string {
	for _, item := range command.Items {
		if item.Op == risk.ItemPublish {
			return markOf(item.Origin)
		}
	}
	return ""
}

func markOf(origin risk.Origin) string {
	return origin.Kind.String() + " " + hex.EncodeToString(origin.Ref[:])
}
