package inbox

import (
	"context"
	"math"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/node/internal/silenced"
	"github.com/risknet/risknet/risk"
)

// The hub decides whether a member's errors are abuse, or should be struck out. So its inbox says when a
// member often takes back imports, and when a member's listings stop no payment any more.

const (
	// minTakenBackImports is how many imports taken back in [risk.TakenBackImportDays] make an entry.
	minTakenBackImports = 3
	// silenceNoticePeriod is how old a loss of weight may be when a node first sees it. Each loss costs a
	// scan of all listings, so a node that starts does not repeat those of weeks.
	silenceNoticePeriod = 3 * 24 * time.Hour
)

func (k *Keeper) updateMemberEntries(ctx context.Context) error {
	institutions, err := k.state.Institutions()
	if err != nil {
		return err
	}
	if k.hubWatch.reputations == nil {
		k.hubWatch.reputations = map[risk.ID]risk.Reputation{}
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
		if err := k.putEvents(append(events, k.takeBackEvents(view, reputation, now)...)...); err != nil {
			return err
		}
		k.hubWatch.reputations[institution.Reporter] = reputation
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

// silenceEvents returns an event if a member's new errors have silenced some of its listings.
func (k *Keeper) silenceEvents(ctx context.Context, view *check.View, reputation risk.Reputation, now int64) ([]event, error) {
	last := reputation.WeightLoss
	previous, isKnown := k.hubWatch.reputations[reputation.Reporter]
	previous = previous.At(now)
	hasNewErrors := !isKnown || reputation.Errors > previous.Errors
	if last.Reason == 0 || !hasNewErrors || now-last.At > silenceNoticePeriod.Milliseconds() {
		return nil, nil
	}
	loss := silenced.Loss{After: reputation}
	loss.Before = risk.Reputation{Reporter: reputation.Reporter, Reported: last.GoodReports + last.Errors, Errors: last.Errors}
	if isKnown && previous.Errors < last.Errors { // there were several losses since the last update
		loss.Before = previous
	}
	count, err := loss.Count(ctx, k.state.Reader(), view, now)
	if err != nil || count == 0 {
		return nil, err
	}
	id, policy := "silenced-"+reputation.Reporter.String(), view.Policy()
	return []event{ledgerRange{view.Head.Size, view.Head.Size}.newEvent(id, func(e *apiv1.InboxEntry) bool {
		isNews := e.SinceMs != last.At || e.State == StateDone && count > uint64(e.Count)
		e.What, e.Reporter = "member_silenced", reputation.Reporter.String()
		e.Count, e.SinceMs, e.Reason = uint32(min(count, math.MaxUint32)), last.At, last.Reason.String()
		e.Share = toHundredthsOfPercent(policy.Precision(loss.After))
		e.UsualShare = toHundredthsOfPercent(policy.Precision(loss.Before))
		return isNews
	})}, nil
}
