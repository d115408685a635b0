package frauds

import (
	"context"
	"fmt"
	"slices"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/sys/loop"
	"github.com/risknet/risknet/risk"
)

// An undo restores the earlier version of a raised listing, which then looks as if the newer frauds had never
// been reported. Only the ledger shows that they were, and that a person took the report back.

// revisionsAfterUndo is the least number of revisions of such a listing: the raise and its undo.
const revisionsAfterUndo = 2

// findUndoneRaises marks the cases whose frauds were all known to a revision that was undone since. It reads
// the ledger at most once, and only for cases that would otherwise be raised.
func (j *fraudJudge) findUndoneRaises(ctx context.Context, cases []*fraudCase) error {
	if !j.evidence.hasAllNodes() { // the payers cannot be weighed
		cases = slices.DeleteFunc(slices.Clone(cases), func(c *fraudCase) bool { return c.payee != nil })
	}
	caseByListing := map[string]*fraudCase{}
	sinceMs := j.now
	for _, c := range cases {
		if c.current == nil || !slices.ContainsFunc(c.listings, mayHaveBeenRestored) || !j.hasNews(c, j.weigh(c)) {
			continue
		}
		for _, l := range c.listings {
			if mayHaveBeenRestored(l) && l.ChangedAtMs >= c.confirmedAt && (l == c.current || j.isAutomaticReport(l)) {
				caseByListing[l.Id] = c
				sinceMs = min(sinceMs, max(c.confirmedAt, l.ReportedAtMs))
			}
		}
	}
	if len(caseByListing) == 0 {
		return nil
	}
	request := &apiv1.ListChangesRequest{Reporter: j.Reporter.String(), SinceMs: sinceMs}
	err := j.Client.Ask(ctx, func(ctx context.Context, conn grpc.ClientConnInterface) error {
		stream, err := apiv1.NewRegistryClient(conn).ListChanges(ctx, request)
		if err != nil {
			return err
		}
		return loop.Receive(stream, func(command *apiv1.ListChangesResponse) error {
			for _, change := range command.Changes {
				wasUndone := change.Change == risk.Revised.String() && change.WordsLeaf < command.Leaf
				if c := caseByListing[change.Listing]; c != nil && wasUndone && command.AtMs >= c.confirmedAt {
					c.hasUndoneRaise = true
				}
			}
			return nil
		})
	})
	if err != nil && status.Code(err) != codes.PermissionDenied { // not every caller may export listings
		return fmt.Errorf("read the undone reports: %w", err)
	}
	return nil
}

func mayHaveBeenRestored(l *apiv1.Listing) bool { return l.Revisions >= revisionsAfterUndo }
