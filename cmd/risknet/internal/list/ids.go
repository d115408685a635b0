package list

import (
	"strings"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/risk"
)

// changedListings is the result of a bulkListingChange. It separates the listings that were changed
// from the listings that had already ended.
type changedListings struct {
	*client.ListingOutcomes
	changed, ended []string
}

// bulkListingChange applies a change, such as a suspension, to any number of listings.
// It calls send once per batch.
type bulkListingChange struct {
	cmd  *cobra.Command
	c    *client.Client
	verb string
	send func(batch ...risk.ListingID) (*apiv1.Receipt, error)
}

// run applies the change to all ids. If there are several, it first verifies that they all exist.
// A listing that has already ended is an error only if it is the sole id.
func (l *bulkListingChange) run(ids []risk.ListingID) (changedListings, error) {
	if len(ids) > 1 {
		if _, err := l.c.LookupReporters(l.cmd.Context(), ids...); err != nil {
			return changedListings{}, err
		}
	}
	send := func(batch []risk.ListingID) (*apiv1.Receipt, error) { return l.send(batch...) }
	return trackListingChange(l.cmd, l.verb, ids, func(progress func(int)) (*client.ListingOutcomes, error) {
		return client.SendInCommands(ids, risk.MaxItems, send, progress)
	})
}

// trackListingChange shows the progress of a change to ids, and notes the listings that it has left out.
func trackListingChange(
	cmd *cobra.Command, verb string, ids []risk.ListingID, apply func(progress func(int)) (*client.ListingOutcomes, error),
) (result changedListings, err error) {
	showProgress, stop := cli.StartProgress(cmd, verb, len(ids))
	defer stop()
	result.ListingOutcomes, err = apply(showProgress)
	if err != nil {
		if n := len(result.Outcomes); len(ids) > risk.MaxItems && n > 0 {
			cli.Note(cmd, "%s of %s were sent before the interruption; run the command again to continue",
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
		cli.Note(cmd, "already ended (%s): %s", cli.FormatCount(len(result.ended)), abbreviateIDList(result.ended))
	}
	return result, nil
}

const maxShownIDs = 20

// abbreviateIDList joins the first maxShownIDs ids and counts the rest.
func abbreviateIDList(ids []string) string {
	if omitted := len(ids) - maxShownIDs; omitted > 0 {
		return cli.Tr("{ids}%s and %s more", strings.Join(ids[:maxShownIDs], ", "), cli.FormatCount(omitted))
	}
	return strings.Join(ids, ", ")
}
