package decisions

import (
	"cmp"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk/outcome"
	"github.com/risknet/risknet/rules"
)

// An outcome is stored with each check of its payment, and may reach them
// on different days. It must change the counters once, so this file compares the whole payment before and
// after the outcome.

// updateCounters calls the archive's callbacks.
func (a *Archive) updateCounters(r *outcomeReport) {
	a.countersLock.Lock()
	defer a.countersLock.Unlock()
	switch {
	case r.result.IsAuthorization():
		a.reportAuthorization(r)
		a.reportDecline(r)
	case r.isCurrent() || r.Payment.Finding().Result != r.oldFinding.Result:
		a.reportFinding(r)
		a.reportFraud(r)
	}
	if a.OnReport != nil && r.result == outcome.ChargedBack && !r.wasChargedBack {
		a.reportSetback(r.Payment, check.Report{Setback: rules.Chargeback, At: r.Payment.ChargedBackAtMs()})
	}
}

// countStored updates the counters for an outcome that is already stored with the checks of r. Their payment must
// still lack it.
func (a *Archive) countStored(r *outcomeReport) {
	r.result, r.added = outcome.Parse(r.reported.Result), r.Checks
	r.noteBefore()
	for _, c := range r.Checks {
		r.Payment.AddOutcome(c, stored.OutcomeOf(r.reported))
	}
	a.updateCounters(r)
}

// isCounted reports whether the counters have counted the check as a payment.
func isCounted(c *stored.Check) bool { return c.IsPayment() && isOwnAnswer(c) }

func isOwnAnswer(c *stored.Check) bool { return c.Source.Answer.GetOtherInstitution() == nil }

// reportDecline counts a decline with the last check before it.
func (a *Archive) reportDecline(r *outcomeReport) {
	last := r.lastCheck()
	if a.OnReport == nil || r.result != outcome.Declined || last == nil {
		return
	}
	if r.isCopy || last.IsRefused() || !slices.Contains(r.added, last) {
		return
	}
	// Several late declines can reach the same check. There cannot be more of them than checks.
	earlier := countDeclines(last.Source.Outcomes)
	if earlier < len(r.Payment.Checks) {
		a.OnReport(last.Source, check.Report{Setback: rules.Decline, ID: check.DeclineID(last.Source.Id, earlier)})
	}
}

func countDeclines(outcomes []*apiv1.PaymentOutcome) int {
	return len(filter(outcomes, func(o *apiv1.PaymentOutcome) bool { return outcome.Parse(o.Result) == outcome.Declined }))
}

func (a *Archive) reportFinding(r *outcomeReport) {
	finding := r.Payment.Finding().Result.String()
	if a.OnFinding != nil {
		checks := prefer(r.Checks, func(c *stored.Check) bool { return slices.Contains(r.Payment.Checks, c) })
		a.OnFinding(checks[len(checks)-1].Source, finding)
	}
	if a.OnPaymentFinding != nil && slices.ContainsFunc(r.Payment.Checks, isCounted) {
		a.OnPaymentFinding(asCounted(r.Payment), r.oldFinding.Result.String(), finding)
	}
}

// asCounted returns the last answer about a payment, with the amount that the counters have. An answer that
// has only refused another amount is left out, but its amount counts if it is higher and was approved.
func asCounted(p *stored.Payment) *apiv1.Decision {
	checks := p.Checks[:slices.Index(p.Checks, p.Last())+1]
	checks = prefer(checks, func(c *stored.Check) bool { return c.Amount == p.CountedAmount || !c.IsRefused() })
	last := proto.CloneOf(checks[len(checks)-1].Source)
	last.Payment.Amount = p.CountedAmount
	if p.Authorization() == outcome.Approved {
		last.Payment.Amount = max(p.CountedAmount, p.Last().Amount)
	}
	return last
}

// reportFraud calls OnReport if the finding makes the payment a fraud, or takes that back.
func (a *Archive) reportFraud(r *outcomeReport) {
	p, wasFraud := r.Payment, r.oldFinding.Result.IsFraud()
	if a.OnReport == nil || p.IsFraud() == wasFraud {
		return
	}
	a.reportSetback(p, check.Report{Setback: rules.Fraud, At: cmp.Or(r.oldFraudSinceMs, p.FraudSinceMs()), IsWithdrawn: wasFraud})
}

// reportSetback calls OnReport for each check of a payment, because each may name other subjects.
func (a *Archive) reportSetback(p *stored.Payment, report check.Report) {
	report.ID, report.Amount = p.First().Source.Id, p.Amount
	for _, c := range filter(p.AllChecks(), isCounted) {
		a.OnReport(c.Source, report)
	}
}
