package main

import (
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/risk"
)

// maxUnconfirmedLifts is how many listings may be lifted (ended early) without confirmation.
const maxUnconfirmedLifts = 20

// confirmLift asks for confirmation if the command might end more listings than the user expects.
// It asks only at a terminal. The listings argument is set only if the user specified an
// identifier, such as a phone number, instead of listing ids.
func (o *liftOptions) confirmLift(cmd *cobra.Command, listings []*apiv1.Listing, ids []risk.ListingID, reason risk.LiftReason) error {
	if o.yes || !cli.IsTerminal(os.Stdin) || !cli.IsTerminal(os.Stderr) || len(ids) <= maxUnconfirmedLifts && !areFromSeveralImports(listings) {
		return nil
	}
	if w := cmd.ErrOrStderr(); len(listings) > 0 {
		printListingsToLift(w, listings)
	} else {
		fmt.Fprintln(w, abbreviateIDList(listingIDTexts(ids)))
	}
	question := cli.Tr("End all %s?", cli.FormatCount(len(ids)))
	if reason == risk.LiftWrongReport {
		question = cli.Tr("End all %s as false reports? This cannot be undone.", cli.FormatCount(len(ids)))
	}
	return cli.Confirm(cmd, false, "%s", question)
}

func listingIDTexts(ids []risk.ListingID) (texts []string) {
	for _, id := range ids {
		texts = append(texts, id.String())
	}
	return texts
}

// areFromSeveralImports reports whether the listings come from different lists, or were reported
// more than risk.ImportPause apart. A long import that contains an identifier twice can cause a
// false positive, which merely costs a prompt.
func areFromSeveralImports(listings []*apiv1.Listing) bool {
	for i, l := range listings {
		for _, other := range listings[:i] {
			timeBetween := time.Duration(l.ReportedAtMs-other.ReportedAtMs) * time.Millisecond
			if listingSource(l) != listingSource(other) || timeBetween.Abs() > risk.ImportPause {
				return true
			}
		}
	}
	return false
}

func listingSource(l *apiv1.Listing) string { return l.Origin + ":" + l.OriginRef }

// printListingsToLift prints each listing with its date and source list, oldest first. The ledger does not
// store the names of an institution's lists, so printListingsToLift numbers the lists instead.
func printListingsToLift(w io.Writer, listings []*apiv1.Listing) {
	listings = slices.SortedFunc(slices.Values(listings), func(a, b *apiv1.Listing) int { return int(a.ReportedAtMs - b.ReportedAtMs) })
	var sources []string
	for _, l := range listings {
		source := listingSource(l)
		index := slices.Index(sources, source)
		if index < 0 {
			index, sources = len(sources), append(sources, source)
		}
		name := cli.Tr("list %d", index+1)
		if l.Origin != risk.OriginOwn.String() {
			name = source
		}
		cli.Printf(w, "%s, reported %s, from %s%s\n", l.Id, time.UnixMilli(l.ReportedAtMs).Format("2006-01-02 15:04"), name, listingCodeText(l))
	}
	if newest := listings[len(listings)-1]; len(listings) > 1 {
		cli.Printf(w, "to end only the newest: %s\n", "risknet list lift "+newest.Id)
	}
}

// listingCodeText formats a listing's code and its name, such as " (code 12 Merchant fraud)".
func listingCodeText(l *apiv1.Listing) string {
	return strings.TrimRight(codesText(map[uint16]int{uint16(l.Code): 1}), " ")
}
