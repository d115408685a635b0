// Package importrun detects bulk imports in the ledger. An import is a series of commands with
// which one institution, the reporter, creates or revises listings. Older programs
// do not mark the end of an import, so the end is inferred from the gaps between commands.
package importrun

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

const (
	// MaxPause is the longest gap between two commands of an import, in milliseconds.
	MaxPause = int64(risk.ImportPause / time.Millisecond)
	// MaxPauseBeforeRemovals is the longest gap before a command that only lifts (removes) listings, in
	// milliseconds. An import ends with such commands if the new list drops entries of the old
	// list.
	MaxPauseBeforeRemovals = int64(60_000)
)

// Leaves provides the ledger's entries, called leaves. The store implements it.
type Leaves interface {
	Leaf(index uint64) ([]byte, error)
}

// Read returns the leaf at index and its command. Both are nil if this node does not have the leaf.
func Read(ledger Leaves, index uint64) (*risk.Leaf, *risk.Command, error) {
	raw, err := ledger.Leaf(index)
	if errors.Is(err, store.ErrNotHeld) || err == nil && raw == nil {
		return nil, nil, nil
	}
	var leaf *risk.Leaf
	if err == nil {
		leaf, err = risk.DecodeLeaf(raw)
	}
	var command *risk.Command
	if err == nil {
		command, err = risk.DecodeCommand(leaf.Header)
	}
	if err != nil {
		return nil, nil, fmt.Errorf("leaf %d: %w", index, err)
	}
	return leaf, command, nil
}

// CommandSummary summarizes the listing changes made by one command.
type CommandSummary struct {
	Author           risk.ID
	At               int64            // time of the command, in Unix ms
	ReportedListings []risk.ListingID // created, revised, renewed or resumed

	liftedListings   []risk.ListingID
	citesWrongReport bool    // a listing was removed because it was wrong
	importID         risk.ID // see [risk.Listings.Import]
	endsImport       bool    // the command is the end mark of that import
}

// SummarizeCommand summarizes the command at a leaf. The result is empty if the command was refused or
// does not change listings.
func SummarizeCommand(index uint64, leaf *risk.Leaf, command *risk.Command) *CommandSummary {
	summary := &CommandSummary{At: leaf.At}
	if end, isEnd := command.Params.(*risk.EndImport); isEnd && leaf.Refusal == risk.Accepted {
		summary.Author, summary.importID, summary.endsImport = command.Author, end.Import, true
	}
	listings, isListings := command.Params.(*risk.Listings)
	if !isListings || leaf.Refusal != risk.Accepted {
		return summary
	}
	summary.Author, summary.importID = command.Author, listings.Import
	for i, outcome := range leaf.Outcomes {
		switch outcome.Status {
		case risk.Created, risk.CreatedAdditional: // CreatedAdditional: the reporter already had a listing
			summary.ReportedListings = append(summary.ReportedListings, risk.ListingID{Leaf: index, Item: uint16(i)})
		case risk.Revised, risk.WasRenewed, risk.WasResumed:
			summary.ReportedListings = append(summary.ReportedListings, outcome.Target)
		case risk.Lifted:
			summary.liftedListings = append(summary.liftedListings, outcome.Target)
			summary.citesWrongReport = summary.citesWrongReport || command.Items[i].Reason == risk.LiftWrongReport
		}
	}
	return summary
}

// Import describes a series of commands with which one reporter created or revised listings.
type Import struct {
	Reporter risk.ID
	From, To uint64 // the leaves [From, To)
	At, End  int64  // start and end time in Unix ms, taken from the first and last command
	Listings int    // number of listings reported

	openID risk.ID // the mark of the last command, until the import's end is marked
}

// NewImport returns an import that starts with the command at index.
func NewImport(index uint64, summary *CommandSummary) Import {
	return Import{Reporter: summary.Author, From: index, To: index + 1, At: summary.At, End: summary.At, Listings: len(summary.ReportedListings),
		openID: summary.importID}
}

// Add extends the import with the reporter's next command if the command belongs to it, and reports
// whether it did.
//
// A command that only lifts listings can also belong to the import, unless it looks like a manual
// correction. A correction either cites a wrong report as its reason, or lifts a listing created
// since the import began. A command with the import's mark always belongs to it, so the range is the one
// that the import has printed.
func (imp *Import) Add(index uint64, summary *CommandSummary) bool {
	switch {
	case !imp.openID.IsZero() && summary.importID == imp.openID:
	case len(summary.ReportedListings) > 0:
		if summary.At-imp.End > MaxPause {
			return false
		}
	case len(summary.liftedListings) == 0 || summary.citesWrongReport || summary.At-imp.End > MaxPauseBeforeRemovals ||
		slices.ContainsFunc(summary.liftedListings, func(id risk.ListingID) bool { return id.Leaf >= imp.From }):
		return false
	}
	imp.To, imp.End, imp.Listings = index+1, summary.At, imp.Listings+len(summary.ReportedListings)
	if imp.openID = summary.importID; summary.endsImport {
		imp.openID = risk.ID{}
	}
	return true
}
