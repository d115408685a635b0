package usecase

import (
	"context"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/risk/listname"
)

// addSingleEntry stores the one identifier that list has read as an import of its own, so that an undo
// removes nothing else. A retry keeps the earlier import, whose undo command thus stays valid.
func (p *ImportPlan) addSingleEntry(ctx context.Context, list *ownList, read *ImportResult) (ImportResult, error) {
	if len(list.parts) == 0 {
		return ImportResult{}, problem.Errorf("only-here: nothing was added, because the identifier belongs to a victim; %s", victimRemedy)
	}
	group := list.parts[0].Groups[0]
	source := listname.Source{Name: listname.SingleName(p.request.NamedList, group.Tokens), Kinds: list.source.Kinds}
	head := &apiv1.OwnList{Source: source.String(), Advice: p.request.ownAdvice(), Epoch: list.epoch, Entries: 1}
	result := ImportResult{Warnings: read.Warnings}
	result.Read, result.Accepted = 1, 1
	isRetry := func(old *apiv1.OwnList) bool {
		return old.Source == head.Source && isEquivalentEntry(old, head.Advice, group.ExpiresAtMs) &&
			!list.isAllowedAfter(ctx, old.AtMs)
	}
	if i := slices.IndexFunc(list.before, isRetry); i >= 0 {
		result.Accepted, result.Unchanged = 0, 1
		result.OwnList = &OwnListResult{OwnList: list.before[i]}
		return result, nil
	}
	if p.request.DryRun {
		return result, nil
	}
	response, err := list.node.ImportOwnList(ctx, head, list.parts)
	if err != nil {
		return ImportResult{}, err
	}
	result.OwnList = &OwnListResult{response.Changed, response.LaggingNodes}
	return result, nil
}

// isEquivalentEntry tolerates a tenth of the lifetime, because an expiry such as "30d" moves with each retry.
func isEquivalentEntry(old *apiv1.OwnList, advice string, expiresAtMs int64) bool {
	tolerance := (expiresAtMs - wallclock.Now().UnixMilli()) / 10
	difference := max(expiresAtMs-old.ExpiresAtMs, old.ExpiresAtMs-expiresAtMs)
	return old.Advice == advice && difference <= tolerance
}
