package client

import (
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/duty"
)

// After a failover, an exception yields to later listings as it does at our own node.

func (e *ownException) asManual() duty.Exception {
	return duty.Exception{Advice: e.advice, Since: e.sinceMs, Leaf: e.leaf}
}

// hasNewListing reports whether the subject has a listing to which the manual exception yields.
func (a *exceptionApplier) hasNewListing(answer *apiv1.CheckResponse, subject int32, e *ownException) bool {
	return a.keys.hasDuties && slices.ContainsFunc(answer.Reasons, func(r *apiv1.Reason) bool {
		if r.Subject != subject || r.Advice == risk.Allow.String() { // as for a listing of another phase
			return false
		}
		id, err := risk.ParseItemID(r.Listing)
		return err == nil && e.asManual().YieldsToListing(id.Leaf, r.ReportedAtMs)
	})
}

// findSecond returns the advice that an import has stored beside first, unless first hides it. Both may be nil.
func (x *ownExceptions) findSecond(lookup *risk.TokenLookup, first *ownException, now int64) *ownException {
	second := x.find(&risk.TokenLookup{Kind: lookup.Kind, Token: duty.SecondToken(lookup.Token)}, now)
	if second == nil || !second.isSecond {
		return nil
	}
	if first != nil && first.reporter == "" && !first.asManual().YieldsToAdvice(second.advice, second.leaf, second.changedMs) {
		return nil
	}
	return second
}

// isAllowedUnderOlderKey reports whether an allow exception from before a key rotation hides the import's advice for
// a.buffer[index].
func (a *exceptionApplier) isAllowedUnderOlderKey(index int, now int64) bool {
	for i := range a.buffer {
		if e := a.exceptions.find(&a.buffer[i], now); e != nil && e.asManual().IsAllowlist() && duty.IsOlderToken(a.buffer, i, index) {
			return a.keys.hasDuties
		}
	}
	return false
}
