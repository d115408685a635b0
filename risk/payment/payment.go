package payment

import (
	"cmp"
	"slices"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/outcome"
)

// Payment is one attempt to pay, with all its checks and outcomes. Each card that is tried on an order
// is a payment. A retry or a second phase is not.
type Payment[S any] struct {
	// Checks lists the checks before or during authorization, oldest first.
	Checks []*Check[S]
	// Others lists the checks in phase post, screenings with the payment's id, repeated notifications, and file rows that
	// repeat a live check. Their outcomes count, but their advice came too late to stop the payment.
	Others []*Check[S]
	// Refunds lists the refunds with the payment's id, without repeats and without those that failed.
	Refunds []*Check[S]

	Parties  Parties   // of Checks and Others
	Outcomes []Outcome // oldest first

	// Amount is the amount to be charged: the last one that was not refused, or else the first.
	Amount int64
	// CountedAmount is the amount in counters and habits: the largest one that was not refused.
	CountedAmount int64

	last          *Check[S]
	secondAmount  int64 // of an in that followed a pre; the first amount until then
	hasPre, hasIn bool
	isLive        bool // a check was not a row of a file
	isReleased    bool // CountedAmount was refused or declined
}

// IsCounted reports whether there was a check before or during authorization. Only [GroupAll] returns
// payments without one.
func (p *Payment[S]) IsCounted() bool { return len(p.Checks) > 0 }

// AllChecks returns Checks and Others. The caller must not change the slice.
func (p *Payment[S]) AllChecks() []*Check[S] { return append(slices.Clip(p.Checks), p.Others...) }

// First returns the first check, which has the payment's transaction id, currency and time.
func (p *Payment[S]) First() *Check[S] {
	if p.IsCounted() {
		return p.Checks[0]
	}
	return p.Others[0]
}

// Last returns the check with the last advice. A row of a file does not replace the advice for a payment
// that already had an authorization result.
func (p *Payment[S]) Last() *Check[S] {
	if p.IsCounted() {
		return p.last
	}
	return p.Others[len(p.Others)-1]
}

// HasAmount reports whether a check with this amount can repeat the payment. A refused change of the amount
// does not count.
func (p *Payment[S]) HasAmount(amount int64) bool {
	return amount == p.First().Amount || amount == p.secondAmount
}

// Payer returns the identifier that represents the payer. Use a [PayerSet] to count payers.
func (p *Payment[S]) Payer() Identifier { return p.Parties.Payer() }

// StrictestAdvice returns the strictest advice of all Checks.
func (p *Payment[S]) StrictestAdvice() (advice risk.Advice) {
	for _, c := range p.Checks {
		advice = max(advice, c.Advice)
	}
	return advice
}

// IsStopped reports whether any check advised more than observe.
func (p *Payment[S]) IsStopped() bool { return Stops(p.StrictestAdvice()) }

// IsRefused reports whether the last check was denied, or was above a limit.
func (p *Payment[S]) IsRefused() bool { return p.IsCounted() && p.last.IsRefused() }

// PassedAfterStop reports whether a stopped payment went through after a later check allowed it, usually
// because the payer passed verification. The stop prevented no loss. An approval alone does not show this,
// because in shadow mode the old system approves payments whatever the advice is.
func (p *Payment[S]) PassedAfterStop() bool {
	return p.IsStopped() && !Stops(p.last.Advice) && p.IsPaid()
}

// IsPaid reports whether money has presumably moved. Without an authorization result, that is assumed
// unless binding advice refused the payment.
func (p *Payment[S]) IsPaid() bool {
	switch authorization := p.Authorization(); {
	case authorization == outcome.Approved || p.WasChargedBack():
		return true
	case authorization != outcome.None:
		return false
	}
	return !p.IsRefused() || p.last.IsUnenforced
}

// Authorization returns Approved, Declined, Reversed or None. A retry after a decline has no result until its own
// is reported, and once it is approved, no decline of an earlier check changes that.
func (p *Payment[S]) Authorization() outcome.Result {
	if p.hasResult(outcome.Reversed) {
		return outcome.Reversed
	}
	own := lastIndex(p.Outcomes, func(o Outcome) bool { return o.isAuthorization() && p.Last().has(o) })
	if own >= 0 && p.Outcomes[own].Result == outcome.Approved {
		return outcome.Approved
	}
	for _, o := range slices.Backward(p.Outcomes) {
		if !o.isAuthorization() {
			continue
		}
		if o.Result == outcome.Declined && p.wasRetriedAfter(o) {
			return outcome.None
		}
		return o.Result
	}
	return outcome.None
}

func (p *Payment[S]) wasRetriedAfter(decline Outcome) bool {
	return p.IsCounted() && p.last.eventMs() >= decline.AtMs && !p.last.hasAuthorization()
}

// HasUnansweredRetry reports whether one node has checked the payment more often than it was declined. A decline without
// a time that arrives after the retry is stored with both attempts, but the retry's own result is still to come.
func (p *Payment[S]) HasUnansweredRetry(nodeOf func(S) string) bool {
	if len(p.Checks) < 2 {
		return false
	}
	last, attempts, declinedAt := p.Checks[len(p.Checks)-1], 0, map[int64]bool{}
	for _, c := range p.Checks {
		if nodeOf(c.Source) == nodeOf(last.Source) && c.Phase == last.Phase {
			attempts++
		}
		for _, o := range c.Outcomes {
			if o.Result == outcome.Declined {
				declinedAt[o.AtMs] = true
			}
		}
	}
	return attempts > len(declinedAt)
}

// Finding returns the current finding. Its Result is None if there is none.
func (p *Payment[S]) Finding() Outcome { return p.standing().Finding }

// HasFindings reports whether the payment has had a finding, even if it was only a dispute that was won.
func (p *Payment[S]) HasFindings() bool {
	return slices.ContainsFunc(p.Outcomes, func(o Outcome) bool { return o.Result.IsFinding() })
}

// Dispute returns ChargedBack, DisputeWon or None.
func (p *Payment[S]) Dispute() outcome.Result { return p.standing().Dispute }

func (p *Payment[S]) standing() (s outcome.Standing[Outcome]) {
	for _, o := range p.Outcomes {
		s.Add(o, o.Result)
	}
	return s
}

// IsFraud reports whether the finding is a confirmed fraud or a chargeback.
func (p *Payment[S]) IsFraud() bool { return p.Finding().Result.IsFraud() }

// HasLostOutcomes reports whether the payment has no outcome, perhaps because its outcomes were deleted.
func (p *Payment[S]) HasLostOutcomes() bool {
	return len(p.Outcomes) == 0 && slices.ContainsFunc(p.Checks, func(c *Check[S]) bool { return c.HasLostOutcomes })
}

// FraudSinceMs returns the time of the finding since which the payment has been a fraud, or zero.
func (p *Payment[S]) FraudSinceMs() (since int64) {
	var s outcome.Standing[Outcome]
	for _, o := range p.Outcomes {
		if s.Add(o, o.Result); s.Finding.Result.IsFraud() {
			since = cmp.Or(since, o.AtMs)
		} else {
			since = 0
		}
	}
	return since
}

// WasChargedBack reports whether the payment had a chargeback, whatever followed it.
func (p *Payment[S]) WasChargedBack() bool { return p.Dispute() != outcome.None }

// ChargedBackAtMs returns the time of the first chargeback, or zero.
func (p *Payment[S]) ChargedBackAtMs() int64 {
	if i := slices.IndexFunc(p.Outcomes, func(o Outcome) bool { return o.Result == outcome.ChargedBack }); i >= 0 {
		return p.Outcomes[i].AtMs
	}
	return 0
}

func (p *Payment[S]) hasResult(result outcome.Result) bool {
	return slices.ContainsFunc(p.Outcomes, func(o Outcome) bool { return o.Result == result })
}

// AddOutcome adds an outcome to one of the payment's checks.
func (p *Payment[S]) AddOutcome(c *Check[S], o Outcome) {
	c.Outcomes = append(c.Outcomes, o)
	slices.SortStableFunc(c.Outcomes, byTime)
	p.Outcomes = append(p.Outcomes, o)
	slices.SortStableFunc(p.Outcomes, byTime)
}

func byTime(a, b Outcome) int { return cmp.Compare(a.AtMs, b.AtMs) }
