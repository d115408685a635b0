package client

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/risknet/risknet/risk"
)

// LostCommand is a command about listings that a network has accepted and then lost, because the network was restored
// from an older backup.
type LostCommand struct {
	Leaf   uint64 // leaf in the ledger before the loss
	Signed *risk.Signed
}

// RepublishResult has the number of items of lost commands, by their outcome. An item is the part of a command about
// one listing.
type RepublishResult struct {
	Accepted int `json:"accepted"`
	Refused  int `json:"refused"`
	// Ended is the number of listings that a later lost command has lifted. They are not published
	// again.
	Ended int `json:"ended"`
	// NotSendable is the number of items that cannot be sent again, because its body, which has the details, was
	// erased, or because the item changes a lost listing of another institution.
	NotSendable int `json:"left"`
}

// Republish signs the reports, extensions and lifts of lost commands again, and sends them in their order. The
// items contain tokens, so the identifiers are not needed. The parameter lost must have all lost
// commands of the author's institution. Otherwise Republish may publish a listing that a missing
// command has lifted.
func Republish(ctx context.Context, a *Author, lost []LostCommand) (RepublishResult, error) {
	var result RepublishResult
	r := republishRun{commands: map[uint64]*risk.Command{}, lifted: map[risk.ListingID]bool{}}
	for i, l := range lost {
		if err := r.add(a, l); err != nil {
			return result, fmt.Errorf("command %d: %w", i+1, err)
		}
	}
	for _, l := range lost {
		command := r.commands[l.Leaf]
		var items []risk.Item
		var bodies []risk.Body
		count := 0
		switch p := command.Params.(type) {
		case *risk.Listings:
			items, bodies = r.itemsToSend(l, &result)
			count = len(items)
		case *risk.Extend:
			r.removeLostListings(p, &result)
			count = len(p.Listings)
		}
		if count == 0 {
			continue
		}
		receipt, err := a.Do(ctx, command.Params, items, bodies)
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

// republishRun has the data about all lost commands that Republish needs for each of them.
type republishRun struct {
	firstLeaf uint64                   // lowest leaf of a lost command
	commands  map[uint64]*risk.Command // by leaf
	lifted    map[risk.ListingID]bool  // first item of each lost report that was lifted
}

func (r *republishRun) add(a *Author, l LostCommand) error {
	command, err := risk.DecodeCommand(l.Signed.Header)
	if err != nil {
		return err
	}
	if command.Author != a.Reporter {
		return fmt.Errorf("is of reporting id %s, and the profile signs for %s; use the profile of that institution", command.Author, a.Reporter)
	}
	if len(l.Signed.Bodies) != len(command.Items) {
		return fmt.Errorf("has %d bodies for %d items", len(l.Signed.Bodies), len(command.Items))
	}
	r.recordCommand(l.Leaf, command)
	return nil
}

// recordCommand records a command, and the earlier reports that it has lifted.
func (r *republishRun) recordCommand(leaf uint64, command *risk.Command) {
	if len(r.commands) == 0 || leaf < r.firstLeaf {
		r.firstLeaf = leaf
	}
	r.commands[leaf] = command
	for _, item := range command.Items {
		if report := r.commands[item.Target.Leaf]; item.Op == risk.ItemLift && report != nil {
			r.lifted[risk.ListingID{Leaf: item.Target.Leaf, Item: firstOfReport(report.Items, item.Target.Item)}] = true
		}
	}
}

// itemsToSend returns the items of a command that are sent again.
func (r *republishRun) itemsToSend(l LostCommand, result *RepublishResult) (items []risk.Item, bodies []risk.Body) {
	command := r.commands[l.Leaf]
	for n, item := range command.Items {
		isReport := item.Op == risk.ItemPublish || item.Op == risk.ItemAlso
		hasEnded := isReport && r.lifted[risk.ListingID{Leaf: l.Leaf, Item: firstOfReport(command.Items, uint16(n))}]
		switch {
		case item.Op == risk.ItemLift && r.commands[item.Target.Leaf] != nil: // the listing that it lifts is not published again
		case hasEnded:
			result.Ended++
		case l.Signed.Bodies[n].Erased() || !isReport && item.Target.Leaf >= r.firstLeaf:
			result.NotSendable++
		default:
			items, bodies = append(items, item), append(bodies, l.Signed.Bodies[n])
		}
	}
	return items, bodies
}

// removeLostListings removes the listings of lost commands from an extension, because their ids now belong to other
// listings or to none. The comparison then counts as made before the loss.
func (r *republishRun) removeLostListings(p *risk.Extend, result *RepublishResult) {
	before := len(p.Listings)
	p.Listings = slices.DeleteFunc(p.Listings, func(id risk.ListingID) bool { return id.Leaf >= r.firstLeaf })
	result.NotSendable += before - len(p.Listings)
	p.Size = min(p.Size, r.firstLeaf)
}

// firstOfReport returns the index of the first item in the report to which an item belongs.
func firstOfReport(items []risk.Item, item uint16) uint16 {
	for item > 0 && int(item) < len(items) && items[item].Op == risk.ItemAlso {
		item--
	}
	return item
}
