package main

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// undoRefusals explains why the network refuses to undo the change to a listing.
var undoRefusals = map[risk.Refusal]i18n.Text{
	risk.Ended:         i18n.Textf("they were ended by a complaint, the hub or an erasure"),
	risk.NotFound:      i18n.Textf("their records expired and were deleted"),
	risk.TooOld:        i18n.Textf("their earlier versions are not stored or have expired; versions are kept for 7 days, and only of changes made since protocol 8"),
	risk.AlreadyExists: i18n.Textf("the reporter later reported or changed these listings again; undo the later change first"),
	risk.NotPermitted:  i18n.Textf("a complaint about them is open, or their reporter is quarantined"),
	risk.TooMany:       i18n.Textf("their cases have too many identifiers for one command; run the same command again"),
}

// maxPrintedListings limits the listings to report again that are printed for a person.
const maxPrintedListings = 200

// printRefusals prints one line for each reason.
func printRefusals(w io.Writer, format string, refusals []client.UndoRefusal) {
	counts := map[risk.Refusal]int{}
	for _, refusal := range refusals {
		counts[refusal.Reason]++
	}
	for _, reason := range slices.Sorted(maps.Keys(counts)) {
		text, ok := undoRefusals[reason]
		if !ok {
			text = i18n.Textf("%s", reason.String())
		}
		fmt.Fprintf(w, format, cli.FormatCount(counts[reason]), cli.Tr("%s", text))
	}
}

// listingsToReportAgain returns the ids of the listings whose earlier versions are gone.
func listingsToReportAgain(refusals []client.UndoRefusal) (ids []string) {
	for _, refusal := range refusals {
		if refusal.Reason == risk.TooOld {
			ids = append(ids, refusal.Listing.String())
		}
	}
	return ids
}

func printListingsToReportAgain(w io.Writer, refusals []client.UndoRefusal) {
	ids := listingsToReportAgain(refusals)
	if len(ids) == 0 {
		return
	}
	fmt.Fprintln(w, cli.Tr("report these listings again, for example by importing the previous file:"))
	for line := range slices.Chunk(ids[:min(len(ids), maxPrintedListings)], 10) {
		fmt.Fprintln(w, " ", strings.Join(line, " "))
	}
	if more := len(ids) - maxPrintedListings; more > 0 {
		cli.Printf(w, "  and %s more; -o json lists all\n", cli.FormatCount(more))
	}
}

// incompleteUndoError returns an error if the command has left changes in place. A listing that had
// ended for good before the preview does not count, because no command can bring it back.
func incompleteUndoError(predicted, all []client.UndoRefusal) error {
	n := len(all)
	for _, refusal := range predicted {
		if refusal.Reason == risk.Ended {
			n--
		}
	}
	if n <= 0 {
		return nil
	}
	return problem.Errorf("range: %s of its listings stay as they are; the output says why, and what to do", cli.FormatCount(n))
}
