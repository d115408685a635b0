package usecase

import (
	"cmp"
	"context"
)

// hasChosenDates is false for a job that renews its listings by a fixed period. Saving its dates every night
// would push out the versions that an undo needs.
func (p *ImportPlan) hasChosenDates() bool {
	r := &p.request
	return !r.NamesOwnPayees && (r.IsAttended || p.hasColumn("expires") || r.Input.Open == nil && r.HasChosenExpiry)
}

// Recount is a dry run that only compares the input with the listings, and not with payments.
func (r Import) Recount(ctx context.Context, node ImportNode) (ImportResult, error) {
	r.DryRun = true
	plan, err := r.Plan(ctx, struct{ ImportNode }{node}) // only a whole client compares with payments
	if err != nil {
		return ImportResult{}, err
	}
	result, err := plan.Apply(ctx, nil, ImportWatcher{})
	return result, cmp.Or(err, result.HeldBack)
}
