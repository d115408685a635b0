package usecase

import (
	"context"
	"slices"

	"github.com/risknet/risknet/api/listing"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/risk"
)

// predictRefusal returns the reason why the network would refuse the report, judging by the node's copy of
// the state. A failed lookup does not hold the block back.
func (b *interimBlock) predictRefusal(ctx context.Context) error {
	if err := risk.CheckPublish(&b.item, wallclock.Now().UnixMilli()); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, blockLookupTimeout)
	defer cancel()
	var refusal risk.Refusal
	switch {
	case b.item.Scope.Broad() && b.node.Profile().HubKeys() < risk.BroadSigners:
		refusal = risk.NeedsCosigner
	case b.isReporterBarred(ctx):
		refusal = risk.NotPermitted
	case b.repeatsClearedReport(ctx):
		refusal = risk.Cleared
	default:
		return nil
	}
	return predictedRefusal(refusal)
}

func predictedRefusal(refusal risk.Refusal) error {
	reason := &client.RefusedError{Receipt: &apiv1.Receipt{Result: refusal.String()}}
	return RejectError{Reason: reason.Error(), InChinese: client.RefusalInChinese(refusal.String())}
}

func (b *interimBlock) isReporterBarred(ctx context.Context) bool {
	institutions, _ := b.node.Institutions(ctx)
	return slices.ContainsFunc(institutions, func(i *apiv1.Institution) bool {
		isLiveMember := i.Role == risk.RoleMember.String() && i.Stage == risk.StageLive.String()
		return i.Reporter == b.node.Profile().Reporter && i.Role != risk.RoleHub.String() && !isLiveMember
	})
}

// repeatsClearedReport reports whether the same report was lifted as an error, and has no new evidence.
func (b *interimBlock) repeatsClearedReport(ctx context.Context) (isRepeat bool) {
	listings, _ := b.node.Listings(ctx, b.item.Kind, b.value, 0)
	for _, l := range listings {
		if l.Reporter != b.node.Profile().Reporter || l.Code != uint32(b.item.Code) || l.List != b.item.List.String() {
			continue
		}
		if !listing.HasEnded(l, wallclock.Now()) {
			return false
		}
		hasNewReference := b.content.Reference != "" && b.content.Reference != l.Reference
		hasNewDate := max(b.content.OccurredFrom, b.content.OccurredTo) > max(l.OccurredFromMs, l.OccurredToMs)
		if l.State == risk.LiftedError.String() && !hasNewReference && !hasNewDate {
			isRepeat = true
		}
	}
	return isRepeat
}
