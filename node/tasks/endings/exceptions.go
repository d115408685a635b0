package endings

import (
	"context"
	"slices"
	"time"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/duty"
	"github.com/risknet/risknet/store"
)

// ListingsOf reads the listings from the shared state.
func ListingsOf(state *store.Store) Listings {
	return func(version uint64, kind risk.Kind, token risk.Token, now int64) ([]risk.ListingDetail, uint16, error) {
		return state.Reader().StandingAt(version, kind, token, now)
	}
}

// exceptionParts returns the strict exceptions that end after since, and at most a week after now.
func (k *Keeper) exceptionParts(ctx context.Context, view *check.View, since, now int64) ([]Part, error) {
	parts := map[*check.Exception]*Part{}
	for token, e := range view.Exceptions().All() {
		if e.Advice <= risk.Allow || e.Expires <= since || e.Expires > now+weekMillis {
			continue
		}
		hasEffect, err := k.hasEffect(ctx, view, e, token, now)
		if err != nil {
			return nil, err
		}
		if !hasEffect {
			continue
		}
		if parts[e] == nil {
			parts[e] = newExceptionPart(e, token)
		}
		parts[e].Count++
	}
	return partsOfNewestEpoch(parts), nil
}

// hasEffect returns false for an exception whose listing was lifted, withdrawn or undone.
func (k *Keeper) hasEffect(ctx context.Context, view *check.View, e *check.Exception, token risk.Token, now int64) (bool, error) {
	if !e.HasListing() {
		return true, nil
	}
	if err := ctx.Err(); err != nil {
		return false, err
	}
	if e.IsSecond {
		token = duty.SecondToken(token)
	}
	listings, _, err := k.listings(view.Version, e.Kind, token, now)
	return slices.ContainsFunc(listings, func(detail risk.ListingDetail) bool {
		l := &detail.Listing
		wasEnded := l.EndedAt != 0 && l.StateAt(now) != risk.Expired
		return !wasEnded && l.Reporter == e.Reporter && e.MayBelongToListing(l.ID.Leaf, l.ReportedAt) &&
			!risk.IsUnrelatedOnboarding(&detail, e.Leaf, e.Expires)
	}), err
}

// newExceptionPart groups exceptions by the day on which they were made. An import has no id here, and a
// program may make thousands of single exceptions.
func newExceptionPart(e *check.Exception, token risk.Token) *Part {
	control, prefix := exceptions, "exceptions-"
	if e.HasListing() {
		control, prefix = here, "imports-"
	}
	day := time.UnixMilli(e.Changed).UTC().Format(time.DateOnly)
	return &Part{
		ControlID: prefix + day, Control: control, Name: e.Comment,
		MadeAt: e.Changed, EndsAt: e.Expires, Example: check.Key{Kind: e.Kind, Token: token},
	}
}

// partsOfNewestEpoch counts an exception once, although it has a token for each open epoch.
func partsOfNewestEpoch(parts map[*check.Exception]*Part) (newest []Part) {
	withoutEpoch := func(e check.Exception) check.Exception {
		e.Epoch, e.Keep = 0, 0
		return e
	}
	newestEpochs := map[check.Exception]risk.Epoch{}
	for e := range parts {
		content := withoutEpoch(*e)
		newestEpochs[content] = max(newestEpochs[content], e.Epoch)
	}
	for e, part := range parts {
		if e.Epoch == newestEpochs[withoutEpoch(*e)] {
			newest = append(newest, *part)
		}
	}
	return newest
}
