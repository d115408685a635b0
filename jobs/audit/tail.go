package audit

import (
	"context"
	"slices"
	"time"

	"github.com/risknet/risknet/risk"
)

// Line is a human-readable description of one ledger entry (leaf).
type Line struct {
	Leaf     uint64
	At       time.Time
	Command  risk.Hash
	Kind     string
	Params   risk.Params
	Author   risk.ID
	Proposer risk.ID // the node that was the leader
	Signers  []risk.Signer
	Refusal  string // empty if the command was accepted
	Items    int
	Outcomes map[string]int // number of items by their result
	Results  []risk.Outcome // the result of each item

	// About describes the command's target, such as an institution or a node. It does not cover the
	// command's items.
	About string
	Said  Phrase // About as a format string and arguments, for translation
	// Why is the command's comment. Some commands store their text separately: those that lift,
	// suspend or resume listings, end protections, or open, answer or decide complaints. [Tail]
	// fetches that text if the node still has it and the caller may read it.
	Why string
	// Sealed reports whether the command has complaint text that the profile's keys cannot decrypt.
	Sealed bool
}

// Filter selects leaves. A zero field matches every leaf.
type Filter struct {
	Author  risk.ID
	Kind    string
	Group   string // see [KindsInGroup]
	Refused bool   // only commands that were refused, or have a refused item
	// Accepted selects only commands that were accepted with all their items.
	Accepted bool
	// Listing selects only commands that created, changed or confirmed the listing.
	Listing risk.ListingID
}

func (f *Filter) matches(l *Line) bool {
	return (f.Author.IsZero() || l.Author == f.Author) && (f.Kind == "" || l.Kind == f.Kind) &&
		(f.Group == "" || isInGroup(l.Kind, f.Group)) &&
		(!f.Refused || l.isRefused()) && (!f.Accepted || !l.isRefused()) && (f.Listing == risk.ListingID{} || l.concerns(f.Listing))
}

func (l *Line) isRefused() bool { return l.Refusal != "" || l.Outcomes[risk.Refused.String()] > 0 }

func (l *Line) concerns(id risk.ListingID) bool {
	return slices.ContainsFunc(l.Listings(), func(listing risk.ListingID) bool { return listing == id })
}

// Count is the number of items with the same result.
type Count struct {
	Status string
	Items  int
}

// statuses are the possible results of an item, in display order.
var statuses = []risk.Status{risk.Created, risk.CreatedAdditional, risk.TooManyListings, risk.Revised, risk.WasRenewed, risk.Extended, risk.Unchanged,
	risk.WasSuspended, risk.WasResumed, risk.Lifted, risk.StatusUndone, risk.StatusRestored, risk.Erased, risk.Kept, risk.Noted, risk.Refused}

// Counts returns the number of items for each result.
func (l *Line) Counts() (counts []Count) {
	for _, status := range statuses {
		if n := l.Outcomes[status.String()]; n > 0 {
			counts = append(counts, Count{status.String(), n})
		}
	}
	return counts
}

// Listings returns one listing id per result. The id is zero if the result concerns no listing.
func (l *Line) Listings() []risk.ListingID {
	list := make([]risk.ListingID, len(l.Results))
	for i, o := range l.Results {
		if list[i] = o.Target; o.Status == risk.Created || o.Status == risk.CreatedAdditional {
			list[i] = risk.ListingID{Leaf: l.Leaf, Item: uint16(i)}
		}
	}
	return list
}

func readLeaf(index uint64, data []byte) (*risk.Leaf, *risk.Command, error) {
	leaf, err := risk.DecodeLeaf(data)
	if err != nil {
		return nil, nil, newBadLeaf(index, textOf(err))
	}
	command, err := risk.DecodeCommand(leaf.Header)
	if err != nil {
		return nil, nil, newBadLeaf(index, textOf(err))
	}
	return leaf, command, nil
}

// DescribeLeaf is like [Describe], but for a leaf that is already decoded.
func DescribeLeaf(index uint64, leaf *risk.Leaf, command *risk.Command) *Line {
	l := &Line{Leaf: index, At: time.UnixMilli(leaf.At), Command: risk.CommandID(leaf.Header), Kind: command.Params.Kind().String(),
		Params: command.Params, Author: command.Author, Proposer: leaf.Proposer, Signers: command.Signers, Items: len(command.Items), Outcomes: map[string]int{}, Results: risk.AllOutcomes(command.Params, leaf.Outcomes)}
	l.Said, l.Why = describeTarget(command.Params)
	l.About = l.Said.String()
	if leaf.Refusal != risk.Accepted {
		l.Refusal = leaf.Refusal.String()
	}
	for _, o := range l.Results {
		status := o.Status
		if status == risk.Erased && l.Kind != risk.KindErase.String() {
			status = risk.Lifted // the command asked to lift the listing
		}
		l.Outcomes[status.String()]++
	}
	return l
}

// Tail calls show for each leaf that matches the filter, starting at index from. If follow is set,
// it keeps polling for new leaves. Leaves are verified against the checkpoint first.
func Tail(ctx context.Context, log *Log, from uint64, follow bool, filter Filter, show func(*Line) error) error {
	for {
		signed, err := log.Checkpoint(ctx)
		if err != nil {
			return err
		}
		if signed.Size > from {
			if err := log.ReadForwards(ctx, signed, Span{from, signed.Size}, filter, show); err != nil {
				return err
			}
			from = signed.Size
		}
		if !follow {
			return nil
		}
		if err := wait(ctx, time.Second); err != nil {
			return nil // the caller wants no more leaves
		}
	}
}

// ReadForwards calls show for each leaf in a span that matches the filter, oldest first. Leaves are
// verified against signed.
func (l *Log) ReadForwards(ctx context.Context, signed *SignedCheckpoint, span Span, filter Filter, show func(*Line) error) error {
	until := min(span.Until, signed.Size)
	if span.From >= until {
		return nil
	}
	return l.Leaves(ctx, span.From, until, func(first uint64, leaves [][]byte) error {
		if err := l.verifyLeaves(ctx, signed.Checkpoint, first, leaves); err != nil {
			return err
		}
		for i, data := range leaves {
			index := first + uint64(i)
			leaf, command, err := readLeaf(index, data)
			if err != nil {
				return err
			}
			line := DescribeLeaf(index, leaf, command)
			if !filter.matches(line) {
				continue
			}
			if err := l.addNote(ctx, line, leaf, command); err != nil {
				return err
			}
			if err := show(line); err != nil {
				return err
			}
		}
		return nil
	})
}
