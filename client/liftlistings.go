package client

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"golang.org/x/sync/errgroup"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// liftWithdrawn lifts (ends) listings with the reason "withdrawn", or just counts them in a dry
// run. Listings that have already ended are ignored.
func (run *importRun) liftWithdrawn(ctx context.Context, ids []risk.ListingID, note string) error {
	return run.liftWithReason(ctx, risk.LiftWithdrawn, ids, note)
}

// liftWithReason lifts listings, normally with concurrent commands.
//
// A case is a group of listings that were reported together. LiftKeepingCase removes a listing from
// its case. Two such commands may change the same case, so they are sent one at a time.
func (run *importRun) liftWithReason(ctx context.Context, reason risk.LiftReason, ids []risk.ListingID, note string) error {
	if run.To == nil || len(ids) == 0 { // a dry run has no sender
		run.result.Lifted += len(ids)
		return nil
	}
	// Nodes store listings in ID order, and lift them five times faster if the IDs are sorted.
	slices.SortFunc(ids, func(a, b risk.ListingID) int {
		return cmp.Or(cmp.Compare(a.Leaf, b.Leaf), cmp.Compare(a.Item, b.Item))
	})
	group, groupCtx := errgroup.WithContext(ctx)
	group.SetLimit(cmp.Or(run.InFlight, defaultInFlight))
	if reason == risk.LiftKeepingCase {
		group.SetLimit(1)
	}
	reportProgress := run.beginStage("lift", len(ids))
	for batch := range slices.Chunk(ids, risk.MaxItems) {
		if groupCtx.Err() != nil {
			break
		}
		group.Go(func() error {
			items, bodies := liftItems(reason, note, batch)
			receipt, err := sendItems(groupCtx, run.To, items, bodies)
			if err != nil {
				return fmt.Errorf("lift: %w", err)
			}
			return run.countLifted(batch, receipt, reportProgress)
		})
	}
	if err := group.Wait(); err != nil {
		return err
	}
	return ctx.Err()
}

// countLifted counts the outcomes of one command.
func (run *importRun) countLifted(ids []risk.ListingID, receipt *apiv1.Receipt, reportProgress func(int)) error {
	run.mu.Lock()
	defer run.mu.Unlock()
	for i, outcome := range receipt.Outcomes {
		switch {
		case outcome.Status == risk.Lifted.String():
			run.result.Lifted++
		case outcome.Refusal == risk.Ended.String() || outcome.Refusal == risk.NotFound.String():
		default:
			return problem.Errorf("lift: listing %s: %w", ids[min(i, len(ids)-1)], refusal(outcome.Refusal))
		}
	}
	run.result.includeLedgerIndex(receipt.Leaf)
	reportProgress(len(ids))
	return nil
}

// beginStage announces a new import stage for progress reporting. Call the returned function with
// the number of newly finished items. That function is not safe for concurrent use.
func (run *importRun) beginStage(name string, total int) func(finished int) {
	if run.Stage == nil {
		return func(int) {}
	}
	report, done := run.Stage(name, total), 0
	return func(finished int) {
		doneBefore := done
		if done += finished; done/risk.MaxItems > doneBefore/risk.MaxItems || done == total {
			report(done)
		}
	}
}
