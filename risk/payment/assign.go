package payment

import (
	"cmp"
	"slices"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/outcome"
)

// clockSkewMillis is how far the clock of a payment system may be behind the node's.
const clockSkewMillis = 2 * secondMillis

// Assignment says where a reported outcome belongs.
type Assignment[S any] struct {
	Payment *Payment[S]
	// Checks lists the checks that store the outcome. A decline is not stored with a later retry.
	Checks []*Check[S]
	// IsStale means that the report repeats an outcome that was superseded, so it must change nothing.
	IsStale bool
}

// Assign chooses the payment of a reported outcome. candidates holds at least one payment, and all of
// them match the report. reported.AtMs is zero if the report has no time.
//
// An authorization result goes to the newest attempt before it. A finding goes to the approved attempt,
// or else to the newest.
func Assign[S any](candidates []*Payment[S], reported Outcome) Assignment[S] {
	candidates = slices.Clone(candidates)
	slices.SortStableFunc(candidates, func(a, b *Payment[S]) int { return cmp.Compare(a.Last().eventMs(), b.Last().eventMs()) })
	if p := notifiedAgain(candidates, reported); p != nil {
		return Assignment[S]{Payment: p, Checks: p.AllChecks(), IsStale: true}
	}
	var p *Payment[S]
	var checks []*Check[S]
	if reported.isAuthorization() && slices.ContainsFunc(candidates, (*Payment[S]).IsCounted) {
		answered := answeredCheck(plausible(candidates, reported), reported)
		p = candidates[slices.IndexFunc(candidates, func(p *Payment[S]) bool { return slices.Contains(p.Checks, answered) })]
		if reported.Result == outcome.Declined {
			p = cmp.Or(loweredAttempt(candidates, p, answered), p)
		}
		checks = slices.DeleteFunc(slices.Clone(p.Checks), func(c *Check[S]) bool {
			return reported.Result == outcome.Declined && c.eventMs() > answered.eventMs()
		})
	} else {
		p = best(candidates, func(p *Payment[S]) int { return p.fitOfFinding(reported) })
		checks = p.Checks
	}
	if isStale(candidates, p, reported) {
		original := candidates[lastIndex(candidates, func(p *Payment[S]) bool { return p.hasResult(reported.Result) })]
		return Assignment[S]{Payment: original, Checks: original.AllChecks(), IsStale: true}
	}
	return Assignment[S]{Payment: p, Checks: slices.Concat(checks, p.Others)}
}

// notifiedAgain returns the approved payment whose repeated notification an authorization result is about, or nil. A
// decline of that duplicate must not undo the payment.
func notifiedAgain[S any](candidates []*Payment[S], reported Outcome) (notified *Payment[S]) {
	if !reported.isAuthorization() || reported.Result == outcome.Reversed || candidates[len(candidates)-1].isOpen() {
		return nil
	}
	newestMs := candidates[len(candidates)-1].Last().eventMs()
	for _, p := range candidates {
		for _, c := range p.Others {
			isBefore := reported.AtMs == 0 || !c.Follows(reported)
			if c.IsPayment() && !c.IsPast && isBefore && c.AtMs > newestMs {
				notified, newestMs = p, c.AtMs
			}
		}
	}
	return notified
}

// isOpen reports whether the payment may have been paid, and has no result yet.
func (p *Payment[S]) isOpen() bool {
	return p.IsCounted() && p.IsPaid() && p.Authorization() == outcome.None
}

// loweredAttempt returns the attempt that a check in the phase in has tried in vain to raise back to the amount of p,
// or nil. That check is grouped with p, but its decline must release the lower amount.
func loweredAttempt[S any](candidates []*Payment[S], p *Payment[S], in *Check[S]) (lowered *Payment[S]) {
	if in.Phase != risk.PhaseIn || slices.ContainsFunc(p.Checks, func(c *Check[S]) bool { return !c.IsRefused() }) {
		return nil
	}
	for _, other := range candidates {
		isBetween := p.First().eventMs() <= other.First().eventMs() && other.Last().eventMs() <= in.eventMs()
		isOpen := other.IsCounted() && !other.IsRefused() && !other.hasIn && !other.hasResult(outcome.Approved)
		if isBetween && isOpen && other.Amount < in.Amount && !other.Parties.Differ(p.Parties) {
			lowered = other
		}
	}
	return lowered
}

// plausible keeps an approval away from a refused attempt, as long as another one may have been paid and has no
// result yet.
func plausible[S any](candidates []*Payment[S], reported Outcome) []*Payment[S] {
	if reported.Result != outcome.Approved || !slices.ContainsFunc(candidates, (*Payment[S]).isOpen) {
		return candidates
	}
	return slices.DeleteFunc(slices.Clone(candidates), func(p *Payment[S]) bool { return p.IsRefused() && !p.IsPaid() })
}

// answeredCheck returns the last check before an authorization.
func answeredCheck[S any](candidates []*Payment[S], reported Outcome) *Check[S] {
	var checks []*Check[S]
	for _, p := range candidates {
		checks = append(checks, p.Checks...)
	}
	slices.SortStableFunc(checks, func(a, b *Check[S]) int { return cmp.Compare(a.eventMs(), b.eventMs()) })
	newest := checks[len(checks)-1]
	if reported.AtMs == 0 {
		return newest
	}
	if holder := lastIndex(checks, func(c *Check[S]) bool { return c.has(reported) }); holder >= 0 {
		return checks[holder]
	}
	i := lastIndex(checks, func(c *Check[S]) bool { return c.eventMs() <= reported.latestMs() })
	if i < 0 || checks[i] == newest { // a time before all checks is probably only a date
		return newest
	}
	next := checks[i+1]
	if checks[i].hasAuthorization() && !next.hasAuthorization() && next.eventMs()-reported.AtMs <= clockSkewMillis {
		return next
	}
	return checks[i]
}

func lastIndex[T any](list []T, matches func(T) bool) int {
	for i, item := range slices.Backward(list) {
		if matches(item) {
			return i
		}
	}
	return -1
}

// fitOfFinding keeps the findings of one dispute together, even if the transaction id was used again since.
func (p *Payment[S]) fitOfFinding(reported Outcome) int {
	hasTime := reported.AtMs != 0
	isRepeat := slices.Contains(p.Outcomes, reported)
	existed := !hasTime || p.First().eventMs() <= reported.AtMs+RepeatWindowMillis // the time may be a date
	isNewDispute := hasTime && p.hasResult(reported.Result)
	continuesDispute := p.HasFindings() && !isNewDispute
	clearsFraud := reported.Result == outcome.ConfirmedGood && p.IsFraud() || reported.Result == outcome.DisputeWon && p.Dispute() == outcome.ChargedBack
	isPossible := reported.Result != outcome.ChargedBack || p.IsPaid()
	return rank(isRepeat, existed, clearsFraud, p.Authorization() == outcome.Approved, isPossible, continuesDispute, p.IsCounted())
}

// RestoresFinding reports whether result would replace the finding of p, although one of the candidates has had
// that result before. Without a time, such a report is either a redelivery or a second correction. A chargeback
// is never ambiguous, because [Assign] treats its repeat as stale.
func RestoresFinding[S any](candidates []*Payment[S], p *Payment[S], result outcome.Result) bool {
	if result != outcome.ConfirmedFraud && result != outcome.ConfirmedGood {
		return false
	}
	if current := p.Finding().Result; current == outcome.None || current == result {
		return false
	}
	return slices.ContainsFunc(candidates, func(other *Payment[S]) bool { return other.hasResult(result) })
}

// RepeatsDisputeStep reports whether the dispute of p has had this step, and has moved on since.
func (p *Payment[S]) RepeatsDisputeStep(result outcome.Result) bool {
	if !result.IsDisputeStep() || result == p.Dispute() {
		return false
	}
	return p.hasResult(outcome.DisputeWon) // a win implies its chargeback
}

// isStale detects a redelivery. Without a time, it would look like the newest outcome.
func isStale[S any](candidates []*Payment[S], p *Payment[S], reported Outcome) bool {
	if reported.AtMs != 0 {
		return false
	}
	switch reported.Result {
	case outcome.Declined:
		wasDeclined := func(other *Payment[S]) bool { return other.hasResult(outcome.Declined) }
		return p.Authorization() == outcome.Approved && slices.ContainsFunc(candidates, wasDeclined)
	case outcome.Approved:
		// In shadow mode a refused attempt can be approved too, so the other approval must have followed it.
		isOriginal := func(other *Payment[S]) bool {
			isLater := func(o Outcome) bool { return o.Result == outcome.Approved && o.AtMs > p.Last().AtMs }
			return other.Authorization() == outcome.Approved &&
				(p.Authorization() == outcome.Declined || slices.ContainsFunc(other.Outcomes, isLater))
		}
		return !p.IsPaid() && slices.ContainsFunc(candidates, isOriginal)
	case outcome.Reversed: // it may be resent while a second try is under way, which it must not free
		return slices.ContainsFunc(candidates, func(other *Payment[S]) bool { return other.hasResult(outcome.Reversed) })
	case outcome.ChargedBack:
		return p.Dispute() == outcome.ChargedBack && p.Finding().Result == outcome.ConfirmedGood
	default:
		return false
	}
}
