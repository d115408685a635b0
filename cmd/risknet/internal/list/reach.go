package list

import (
	"context"
	"io"
	"slices"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/jobs/audit"
	"github.com/risknet/risknet/jobs/ledgertext"
	"github.com/risknet/risknet/risk"
)

// reachJSON says how far back a search for an identifier reaches.
type reachJSON struct {
	EndedDays   int    `json:"ended_days"`   // days for which an ended listing is found
	ErrorDays   int    `json:"error_days"`   // the same for a listing that was an error
	OldestEpoch uint32 `json:"oldest_epoch"` // listings of earlier epochs are not found
}

func readReach(ctx context.Context, c *client.Client) (*reachJSON, error) {
	network, err := c.Network(ctx)
	if err != nil {
		return nil, err
	}
	reach := &reachJSON{EndedDays: ledgertext.RetentionDays, ErrorDays: risk.ClearedTokenRetentionDays}
	if len(network.Epochs) > 0 {
		reach.OldestEpoch = slices.Min(network.Epochs)
	}
	return reach, nil
}

// print states the limits of a search. Retention is mentioned only if nothing was found, because only
// then could the result be mistaken for "never listed".
func (r *reachJSON) print(ctx context.Context, w io.Writer, profile *client.Profile, hasListings bool) {
	hasClosedEpoch := r.OldestEpoch > 1
	if hasListings && !hasClosedEpoch {
		return
	}
	cli.Printf(w, "%s\n", ledgertext.RetentionLimit())
	if hasClosedEpoch {
		closedAt := findEpochClosing(ctx, profile)
		cli.Printf(w, "%s\n", ledgertext.EpochLimit(r.OldestEpoch, closedAt))
		if closedAt.IsZero() {
			cli.Printf(w, "to see when that was, run: risknet audit tail --kind close_epoch\n")
		}
	}
	cli.Printf(w, "for earlier times, see: risknet audit replay --help\n")
}

// findEpochClosing returns when the last epoch was closed. To stay quick, it reads only the newest
// ledger entries. It returns zero if the closing is older, or if the ledger cannot be read.
func findEpochClosing(ctx context.Context, profile *client.Profile) time.Time {
	const maxEntries = 1024
	session, err := audit.Open(profile)
	if err != nil {
		return time.Time{}
	}
	defer session.Log.Close()
	signed, err := session.Log.Checkpoint(ctx)
	if err != nil {
		return time.Time{}
	}
	filter := audit.Filter{Kind: risk.KindCloseEpoch.String(), Accepted: true}
	lines, _, err := session.Log.ReadBackwards(ctx, signed, audit.Span{Until: signed.Size}, filter, 1, maxEntries)
	if err != nil || len(lines) == 0 {
		return time.Time{}
	}
	return lines[0].At
}
