// Package duty turns the reasons of a decision into duties for the payment system: deny, verify the payer, limit the
// amount, and delay or hold the funds.
//
// Advice is not a single scale. For example, hold_funds authorizes a payment that step_up stops. So reasons are
// combined as a union of duties, in which no reason can remove another's. See docs/integrate/answer.md.
package duty

import "github.com/risknet/risknet/risk"

// Set is a set of duties.
type Set uint8

// The duties.
const (
	Verify Set = 1 << iota
	Limit
	// Reduce means that the payment is not known to be within its limit. Only [Fold.Duties] sets it.
	Reduce
	Delay
	Hold
	Deny
)

// Of returns the duties that an advice imposes or makes unnecessary.
func Of(advice risk.Advice) Set {
	switch advice {
	case risk.StepUp:
		return Verify
	case risk.Limit:
		return Limit
	case risk.DelaySettlement:
		return Delay
	case risk.HoldFunds:
		return Delay | Hold
	case risk.Deny:
		return Verify | Limit | Reduce | Delay | Hold | Deny
	default:
		return 0
	}
}

// Covers reports whether advice imposes, or makes unnecessary, every duty of other.
func Covers(advice, other risk.Advice) bool { return Of(other)&^Of(advice) == 0 }

// OfReason returns the duties that one reason imposes on a payment of this amount.
func OfReason(advice risk.Advice, limit risk.AmountLimit, amount int64) Set {
	var f Fold
	f.Add(advice, limit)
	return f.Duties(amount)
}

// Advice returns the advice for the duty that takes precedence, or allow for the empty set.
func (s Set) Advice() risk.Advice {
	switch {
	case s&Deny != 0:
		return risk.Deny
	case s&(Limit|Reduce) != 0:
		return risk.Limit
	case s&Verify != 0:
		return risk.StepUp
	case s&Hold != 0:
		return risk.HoldFunds
	case s&Delay != 0:
		return risk.DelaySettlement
	}
	return risk.Allow
}

// KeepsVerification reports whether advice that rests on a listing must come with step_up. With less evidence, the
// listing would be capped at step_up, and more evidence must not remove that duty. Advice about funds may replace it
// only if the caller can withhold the listed party's funds.
func KeepsVerification(advice risk.Advice, canWithhold bool) bool {
	return advice == risk.Limit || advice.IsAboutMoney() && !canWithhold
}

// Fold combines reasons, in any order. The zero value has no duties.
type Fold struct {
	duties   Set
	observes bool
	limits   risk.Limits
	funds    risk.Measures
}

// Add adds the advice and the amount of one reason.
func (f *Fold) Add(advice risk.Advice, limit risk.AmountLimit) {
	f.duties |= Of(advice)
	f.observes = f.observes || advice == risk.Observe
	f.funds.AddReason(advice, false)
	if advice == risk.Limit {
		f.limits.Add(advice, limit)
	}
}

// AddReasons adds the reasons that an identity check has not satisfied.
func (f *Fold) AddReasons(reasons []risk.Reason) {
	for i := range reasons {
		if r := &reasons[i]; !r.IsSatisfied {
			f.Add(r.Advice, r.Limit)
		}
	}
}

// AddPrepayments adds the protection of one payee's prepayments. It affects the settlement, but not the advice.
func (f *Fold) AddPrepayments(p risk.Prepayments) { f.funds.AddPrepayments(p) }

// AddWeights is [Fold.AddPrepayments] for all subjects of a verdict.
func (f *Fold) AddWeights(weights []risk.SubjectWeight) {
	for i := range weights {
		f.AddPrepayments(weights[i].Prepayments)
	}
}

// NeedsVerification reports whether an identity check would change the result.
func (f *Fold) NeedsVerification() bool { return f.duties&(Verify|Deny) == Verify }

// SatisfyVerification removes the duty to verify the payer, unless the payment is denied.
func (f *Fold) SatisfyVerification() {
	if f.NeedsVerification() {
		f.duties &^= Verify
	}
}

// Duties returns the duties for a payment of this amount.
func (f *Fold) Duties(amount int64) Set {
	settlement, _ := f.funds.Settlement()
	duties := f.duties | Of(settlement)
	if limit := f.limits.Smallest(); duties&Limit != 0 && (!limit.IsSet || limit.IsExceededBy(amount)) {
		duties |= Reduce
	}
	return duties
}

// Advice returns the decision's advice.
func (f *Fold) Advice() risk.Advice {
	if f.duties == 0 && f.observes {
		return risk.Observe
	}
	return f.duties.Advice()
}

// Fill sets the fields of a verdict that follow from its duties.
func (f *Fold) Fill(v *risk.Verdict) {
	v.Advice, v.WarnsPayer = f.Advice(), f.funds.WarnsPayer()
	v.Settlement, v.SettlementUntil = f.funds.Settlement()
	v.Limit = risk.AmountLimit{}
	if f.duties&Verify == 0 { // callers take an amount to mean that a smaller payment passes
		v.Limit = f.limits.Smallest()
	}
}
