package list

import (
	"errors"
	"strings"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// changedListings is the result of a bulkListingChange. It separates the listings that were changed
// from the listings that had already ended.
type changedListings struct {
	*client.ListingOutcomes
	changed, ended []string
}

// bulkListingChange applies a change, such as a lift or a suspension, to any number of listings.
// It calls send once per batch.
type bulkListingChange struct {
	cmd  *cobra.Command
	c    *client.Client
	verb string
	send func(batch ...risk.ListingID) (*apiv1.Receipt, error)
}

// run applies the change to all ids. If there are several, it first verifies that they all exist.
// With ownOnly, they must also belong to the caller, unless the caller is the hub (the network's
// administrator). A listing that has already ended is an error only if it is the sole id.
func (l *bulkListingChange) run(ids []risk.ListingID, ownOnly bool) (result changedListings, err error) {
	if len(ids) > 1 {
		if err := l.verifyListings(ids, ownOnly); err != nil {
			return result, err
		}
	}
	showProgress, stop := cli.StartProgress(l.cmd, l.verb, len(ids))
	defer stop()
	result.ListingOutcomes, err = client.SendInCommands(ids,
		risk.MaxItems, func(batch []risk.ListingID) (*apiv1.Receipt, error) { return l.send(batch...) }, showProgress)
	if err != nil {
		if n := len(result.Outcomes); len(ids) > risk.MaxItems && n > 0 {
			cli.Note(l.cmd, "%s of %s were sent before the interruption; run the command again to continue",
				cli.FormatCount(n), i18n.Count(len(ids), "listing"))
		}
		return result, err
	}
	result.changed = []string{}
	for i, outcome := range result.Outcomes {
		if client.IsRefusedAsEnded(outcome) {
			result.ended = append(result.ended, ids[i].String())
		} else {
			result.changed = append(result.changed, ids[i].String())
		}
	}
	if len(result.ended) > 0 {
		cli.Note(l.cmd, "already ended (%s): %s", cli.FormatCount(len(result.ended)), abbreviateIDList(result.ended))
	}
	return result, nil
}

func (l *bulkListingChange) verifyListings(ids []risk.ListingID, ownOnly bool) error {
	reporters, err := l.c.LookupReporters(l.cmd.Context(), ids...)
	if errors.Is(err, errors.ErrUnsupported) {
		return nil // older node; sending will reveal unknown listings
	}
	if err != nil {
		return err
	}
	ownReporter := l.c.Profile().Reporter
	for i, reporter := range reporters {
		if ownOnly && reporter != ownReporter && l.c.Profile().Role() != "hub" {
			return problem.Errorf("listing %s: %s: the listing belongs to another institution, so only the hub may do this; nothing was sent",
				ids[i], risk.NotPermitted)
		}
	}
	return nil
}

const maxShownIDs = 20

// abbreviateIDList joins the first maxShownIDs ids and counts the rest.
func abbreviateIDList(ids []string) string {
	if omitted := len(ids) - maxShownIDs; omitted > 0 {
		return cli.Tr("{ids}%s and %s more", strings.Join(ids[:maxShownIDs], ", "), cli.FormatCount(omitted))
	}
	return strings.Join(ids, ", ")
}
