package inbox

import (
	"context"
	"math"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/node/base/silenced"
	"github.com/risknet/risknet/risk"
)

// The hub decides whether a member's errors are abuse, or should be struck out. So its inbox says when a
// member often takes back imports, when it has many errors, and when its listings stop no payment any more.

const (
	// minTakenBackImports is how many imports taken back in [risk.TakenBackImportDays] make an entry.
	minTakenBackImports = 3
	// minUnflaggedPrecision is the precision below which a member's errors make an entry. It is measured by
	// the built-in policy, under which a member without good reports falls below it with three errors.
	minUnflaggedPrecision = 700
	// silenceNoticePeriod is how old a loss of weight may be when a node first sees it. Each loss costs a
	// scan of all listings, so a node that starts does not repeat those of weeks.
	silenceNoticePeriod = 3 * 24 * time.Hour
)

func (k *Keeper) updateMemberEntries(ctx context.Context) error {
	institutions, err := k.state.Institutions()
	if err != nil {
		return err
	}
	if k.hubWatch.errors == nil {
		k.hubWatch.errors = map[risk.ID]uint64{}
	}
	for _, institution := range institutions {
		if institution.Role != risk.RoleMember {
			continue
		}
		reputation, err := k.state.Reputation(institution.Reporter)
		if err != nil {
			return err
		}
		view := k.checker.Load()
		now := max(k.Now().UnixMilli(), view.Time)
		reputation = reputation.At(now)
		events, err := k.silenceEvents(ctx, view, reputation, now)
		if err != nil {
			return err
		}
		events = append(events, k.errorEvents(view, reputation, now)...)
		if err := k.putEvents(append(events, k.takeBackEvents(view, reputation, now)...)...); err != nil {
			return err
		}
		k.hubWatch.errors[institution.Reporter] = reputation.Errors
	}
	return nil
}

// takeBackEvents returns an event for the third and each further import that a member has taken back.
func (k *Keeper) takeBackEvents(view *check.View, reputation risk.Reputation, now int64) []event {
	id := "taken-back-" + reputation.Reporter.String()
	imports, lastAt := reputation.TakenBackImports(now)
	isKnown := k.Get(id).GetSinceMs() >= lastAt
	if imports < minTakenBackImports || isKnown || now-lastAt >= DoneRetention.Milliseconds() {
		return nil
	}
	return []event{ledgerRange{view.Head.Size, view.Head.Size}.newEvent(id, func(e *apiv1.InboxEntry) bool {
		e.What, e.Reporter = "member_takes_back", reputation.Reporter.String()
		e.Count, e.SinceMs = uint32(imports), lastAt
		return true
	})}
}

// errorEvents returns an event if a member has many errors. A policy with a high [risk.Policy.Trust] keeps
// such a member's listings effective for long, so the hub must act first. If a person has closed the entry,
// it is opened again when the errors double.
func (k *Keeper) errorEvents(view *check.View, reputation risk.Reputation, now int64) []event {
	id := "errors-" + reputation.Reporter.String()
	count, builtIn := uint32(0), risk.DefaultPolicy()
	if view.Policy().Trust > builtIn.Trust && builtIn.Precision(reputation) < minUnflaggedPrecision {
		count = uint32(min(reputation.Errors, math.MaxInt32))
	}
	known := k.Get(id)
	mustOpen := count > 0 && count >= 2*known.GetCount()
	staysClosed := known.GetState() == StateDone && count > 0 && !mustOpen
	mayBePurged := known == nil && now-reputation.WeightLoss.At >= DoneRetention.Milliseconds()
	if count == known.GetCount() || staysClosed || mayBePurged {
		return nil
	}
	return []event{ledgerRange{view.Head.Size, view.Head.Size}.newEvent(id, func(e *apiv1.InboxEntry) bool {
		e.What, e.Reporter, e.Count = "member_errors", reputation.Reporter.String(), count
		e.Share = toHundredthsOfPercent(view.Policy().Precision(reputation))
		if count == 0 {
			e.State = StateDone
		}
		return mustOpen
	})}
}

// silenceEvents returns an event if a member's errors have changed. The entry counts the listings that would
// stop payments without these errors. If a person has closed it, it is opened again when that number doubles.
func (k *Keeper) silenceEvents(ctx context.Context, view *check.View, reputation risk.Reputation, now int64) ([]event, error) {
	id := "silenced-" + reputation.Reporter.String()
	previous, isKnown := k.hubWatch.errors[reputation.Reporter]
	isNews := reputation.Errors != previous
	if !isKnown {
		isNews = now-reputation.WeightLoss.At < silenceNoticePeriod.Milliseconds() || k.Get(id).GetCount() > 0
	}
	if !isNews {
		return nil, nil
	}
	loss := silenced.Loss{Before: risk.Reputation{Reporter: reputation.Reporter}, After: reputation}
	n, err := loss.Count(ctx, k.state.Reader(), view, now)
	if err != nil {
		return nil, err
	}
	count := uint32(min(n, math.MaxInt32))
	return []event{ledgerRange{view.Head.Size, view.Head.Size}.newEvent(id, func(e *apiv1.InboxEntry) bool {
		mustOpen := count > 0 && count >= 2*e.Count
		if e.State == StateDone && count > 0 && !mustOpen {
			return false
		}
		e.What, e.Reporter, e.Count = "member_silenced", reputation.Reporter.String(), count
		e.Share = toHundredthsOfPercent(view.Policy().Precision(reputation))
		if count == 0 {
			e.State = StateDone
		}
		return mustOpen
	})}, nil
}
