package exceptions

import (
	"cmp"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/node/tasks/endings"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/duty"
)

// findManual returns the oldest manual exception in force for any of the tokens. It includes an exception that has
// expired recently if added, the new exception, renews it with the same advice.
func findManual(set *check.Exceptions, added *check.Exception, tokens []*apiv1.AskedListing, now int64) (oldest duty.Exception, isFound bool) {
	for _, t := range tokens {
		e := set.Lookup(tokenKey(added.Kind, t))
		if e == nil || e.HasListing() {
			continue
		}
		isRenewedLate := !added.HasListing() && added.Advice == e.Advice && now < keepUntil(e)
		if !e.InForce(now) && !isRenewedLate {
			continue
		}
		if since := cmp.Or(e.Since, e.Changed); !isFound || since < oldest.Since {
			oldest, isFound = duty.Exception{Advice: e.Advice, Since: since, Leaf: e.Leaf}, true
		}
	}
	return oldest, isFound
}

// keepUntil returns when an exception's record may be deleted. If a renewal could hide later evidence, the record
// stays for as long as the inbox asks for that renewal.
func keepUntil(e *check.Exception) int64 {
	if e.HasListing() || e.Advice == risk.Allow && e.Leaf == 0 || e.Advice == risk.Deny {
		return e.Expires
	}
	return e.Expires + endings.Linger.Milliseconds()
}

// setStart records which evidence a manual exception replaces. A renewal keeps the earlier exception's start, so that
// it hides nothing that has arrived since. A release names its own leaf, and starts afresh with a new one.
// An allowlist always starts afresh.
func (k *Keeper) setStart(e *check.Exception, tokens []*apiv1.AskedListing, set *check.Exceptions, now int64) {
	e.Since = now
	if e.Advice == risk.Allow && e.Leaf == 0 {
		return
	}
	old, ok := findManual(set, e, tokens, now)
	isRenewal := old.Advice == risk.Allow && old.Leaf == e.Leaf
	if e.Advice != risk.Allow {
		isRenewal = old.Advice != risk.Allow
		e.Leaf = k.lastLeaf()
	}
	if ok && isRenewal && old.Since != 0 {
		e.Since, e.Leaf = old.Since, old.Leaf
	}
}

func (k *Keeper) lastLeaf() uint64 { return max(1, k.checker.Load().Head.Size) - 1 }

// isSecond reports whether an imported exception is stored beside a manual exception. Both are kept, because either
// may end first.
func (k *Keeper) isSecond(e *check.Exception, tokens []*apiv1.AskedListing, set *check.Exceptions, now int64) bool {
	if k.checker.Load().Protocol() < risk.FirstProtocolWithDuties {
		return false
	}
	if manual, ok := findManual(set, e, tokens, now); ok {
		isNewAdvice := manual.YieldsToEntry(e.Advice, e.Changed) && !repeatsReplacedAdvice(e, tokens, set, now)
		if manual.IsAllowlist() && !hasNotes(e.Kind, tokens, set) { // the advice may be what the exception has replaced
			isLater := func(l risk.Listing) bool { return l.ReportedAt > manual.Since }
			return isNewAdvice && slices.ContainsFunc(k.readOwnListings(e, tokens).all, isLater)
		}
		return isNewAdvice || manual.YieldsToListing(e.Leaf, e.Changed)
	}
	for _, t := range tokens { // a renewal stays there after the manual exception has ended
		if old := set.Lookup(check.Key{Kind: e.Kind, Token: duty.SecondToken(risk.Token(t.Token))}); old != nil && old.IsSecond && old.InForce(now) {
			return true
		}
	}
	return false
}

// keepNewerAdvice stores an import's advice beside the renewed manual exception e, which would otherwise overwrite it.
// After a key rotation, an import can reach the new token before the exception does.
func (k *Keeper) keepNewerAdvice(e *check.Exception, t *apiv1.AskedListing, set *check.Exceptions, now int64, changes *changeList) {
	if isRenewal := e.Since != now; !isRenewal || k.checker.Load().Protocol() < risk.FirstProtocolWithDuties {
		return
	}
	if old := set.Lookup(tokenKey(e.Kind, t)); old != nil && old.HasListing() && old.InForce(now) && yieldsTo(e, old) {
		second := *old
		second.IsSecond, second.Changed, second.By = true, e.Changed, e.By
		changes.addToken(second, t)
	}
}

// convertToken converts an identifier's token to the token under which e is stored, and back.
func convertToken(e *check.Exception, token risk.Token) risk.Token {
	if e.IsSecond {
		return duty.SecondToken(token)
	}
	return token
}

func storedKey(e *check.Exception, t *apiv1.AskedListing) check.Key {
	return check.Key{Kind: e.Kind, Token: convertToken(e, risk.Token(t.Token))}
}
