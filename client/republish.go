package client

import (
	"context"
	"errors"
	"slices"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// LostCommand is a listing command that was accepted, but was lost when the network was restored
// from a backup.
type LostCommand struct {
	Leaf   uint64 // its ledger index before the loss
	Signed *risk.Signed
}

// RepublishResult counts the items of lost commands by outcome. Each item concerns one listing.
type RepublishResult struct {
	Accepted int `json:"accepted"`
	Refused  int `json:"refused"`
	// Ended counts listings that were skipped because a later lost command lifted them.
	Ended int `json:"ended"`
	// NotSendable counts items that cannot be resent, because either the body was erased or the
	// target listing was also lost.
	NotSendable int `json:"left"`
}

// Republish re-signs and resends lost reports, extensions and lifts, in order. It needs no raw
// identifiers, because the commands already contain the tokens.
//
// The slice must contain all of the institution's lost commands. If a lift is omitted, Republish
// may restore a listing that should have ended.
func Republish(ctx context.Context, author *Author, lost []LostCommand) (RepublishResult, error) {
	var result RepublishResult
	run := republishRun{commands: map[uint64]*risk.Command{}, lifted: map[risk.ListingID]bool{}}
	for i, lostCommand := range lost {
		if err := run.add(author, lostCommand); err != nil {
			return result, problem.Errorf("command %d: %w", i+1, err)
		}
	}
	for _, lostCommand := range lost {
		command := run.commands[lostCommand.Leaf]
		var items []risk.Item
		var bodies []risk.Body
		count := 0
		switch params := command.Params.(type) {
		case *risk.Listings:
			items, bodies = run.itemsToSend(lostCommand, &result)
			count = len(items)
		case *risk.Extend:
			run.removeLostListings(params, &result)
			count = len(params.Listings)
		}
		if count == 0 {
			continue
		}
		receipt, err := author.Do(ctx, command.Params, items, bodies)
		if _, isRefused := errors.AsType[*RefusedError](err); isRefused {
			result.Refused += count
			continue
		}
		if err != nil {
			return result, err
		}
		for _, outcome := range receipt.Outcomes {
			if outcome.Status == risk.Refused.String() {
				result.Refused++
			} else {
				result.Accepted++
			}
		}
	}
	return result, nil
}

// republishRun is an index of all lost commands.
type republishRun struct {
	firstLeaf uint64                   // ledger index of the earliest lost command
	commands  map[uint64]*risk.Command // by ledger index
	lifted    map[risk.ListingID]bool  // reports that a later lost command has ended, keyed by their first item
}

func (r *republishRun) add(author *Author, lostCommand LostCommand) error {
	command, err := risk.DecodeCommand(lostCommand.Signed.Header)
	if err != nil {
		return err
	}
	if command.Author != author.Reporter {
		return problem.Errorf("belongs to reporting id %s, but the profile signs for %s; use the profile of the command's author", command.Author, author.Reporter)
	}
	if len(lostCommand.Signed.Bodies) != len(command.Items) {
		return problem.Errorf("has %d bodies for %d items", len(lostCommand.Signed.Bodies), len(command.Items))
	}
	r.recordCommand(lostCommand.Leaf, command)
	return nil
}

// recordCommand indexes a command and marks the lost reports that it lifts.
func (r *republishRun) recordCommand(leaf uint64, command *risk.Command) {
	if len(r.commands) == 0 || leaf < r.firstLeaf {
		r.firstLeaf = leaf
	}
	r.commands[leaf] = command
	for _, item := range command.Items {
		if report := r.commands[item.Target.Leaf]; item.Op == risk.ItemLift && report != nil {
			r.lifted[risk.ListingID{Leaf: item.Target.Leaf, Item: reportStartIndex(report.Items, item.Target.Item)}] = true
		}
	}
}

// itemsToSend returns the items of a command that should be resent, and counts the rest in result.
func (r *republishRun) itemsToSend(lostCommand LostCommand, result *RepublishResult) (items []risk.Item, bodies []risk.Body) {
	command := r.commands[lostCommand.Leaf]
	for i, item := range command.Items {
		isReport := item.Op == risk.ItemPublish || item.Op == risk.ItemAddIdentifier
		hasEnded := isReport && r.lifted[risk.ListingID{Leaf: lostCommand.Leaf, Item: reportStartIndex(command.Items, uint16(i))}]
		switch {
		case item.Op == risk.ItemLift && r.commands[item.Target.Leaf] != nil: // skip: the lifted report is not resent either
		case hasEnded:
			result.Ended++
		case lostCommand.Signed.Bodies[i].Erased() || !isReport && item.Target.Leaf >= r.firstLeaf:
			result.NotSendable++
		default:
			items, bodies = append(items, item), append(bodies, lostCommand.Signed.Bodies[i])
		}
	}
	return items, bodies
}

// removeLostListings removes lost listings from an Extend command, because their IDs may since have
// been reused. It also limits params.Size to the size of the ledger before the first lost command.
func (r *republishRun) removeLostListings(params *risk.Extend, result *RepublishResult) {
	countBefore := len(params.Listings)
	params.Listings = slices.DeleteFunc(params.Listings, func(id risk.ListingID) bool { return id.Leaf >= r.firstLeaf })
	result.NotSendable += countBefore - len(params.Listings)
	params.Size = min(params.Size, r.firstLeaf)
}

// reportStartIndex returns the index of the first item of the report that contains item.
func reportStartIndex(items []risk.Item, item uint16) uint16 {
	for item > 0 && int(item) < len(items) && items[item].Op == risk.ItemAddIdentifier {
		item--
	}
	return item
}
