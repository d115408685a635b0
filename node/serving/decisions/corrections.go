package decisions

import (
	"cmp"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk/outcome"
	"github.com/risknet/risknet/rules"
)

// An outcome is stored with each check of its payment, at any of the institution's nodes, and may reach them
// on different days. It must change the counters once, so this file compares the whole payment before and
// after the outcome.

// updateCounters calls the archive's callbacks. If only other nodes store the outcome, they do that.
func (a *Archive) updateCounters(r *outcomeReport) {
	a.countersLock.Lock()
	defer a.countersLock.Unlock()
	switch {
	case !slices.ContainsFunc(r.Checks, r.isLocal):
	case r.result.IsAuthorization():
		a.reportAuthorization(r)
		a.reportDecline(r)
	case r.isCurrent() || r.Payment.Finding().Result != r.oldFinding.Result:
		a.reportFinding(r)
		a.reportFraud(r)
	}
}

// isCounted reports whether the counters have counted the check as a payment.
func isCounted(c *stored.Check) bool {
	return c.IsPayment() && c.Source.Answer.GetOtherInstitution() == nil
}

// isForLaterCheck reports whether another node has forwarded the outcome, and has named a later check than c.
func (r *outcomeReport) isForLaterCheck(c *stored.Check) bool {
	return r.reported.DecisionId != "" && c.AtMs < r.reported.PaidFromMs
}

// reportDecline counts a decline if this node has the last check before it.
func (a *Archive) reportDecline(r *outcomeReport) {
	last := r.lastCheck()
	if a.OnReport == nil || r.result != outcome.Declined || last == nil {
		return
	}
	if !r.isLocal(last) || r.isForLaterCheck(last) || last.IsRefused() || !slices.Contains(r.added, last) {
		return
	}
	// Several late declines can reach the same check. There cannot be more of them than checks.
	earlier := countDeclines(last.Source)
	if earlier < len(r.Payment.Checks) {
		a.OnReport(last.Source, check.Report{Setback: rules.Decline, ID: fmt.Sprint(last.Source.Id, "/", earlier)})
	}
}

func countDeclines(d *apiv1.Decision) int {
	return len(filter(d.Outcomes, func(o *apiv1.PaymentOutcome) bool { return outcome.Parse(o.Result) == outcome.Declined }))
}

func (a *Archive) reportFinding(r *outcomeReport) {
	finding := r.Payment.Finding().Result.String()
	if a.OnFinding != nil {
		local := prefer(filter(r.Checks, r.isLocal), func(c *stored.Check) bool { return slices.Contains(r.Payment.Checks, c) })
		a.OnFinding(local[len(local)-1].Source, finding)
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
	changedAtMs := r.oldFinding.AtMs // tells this report from the payment's earlier ones
	for _, o := range p.Outcomes {
		if o.Result == outcome.DisputeWon && !wasFraud {
			changedAtMs = max(changedAtMs, o.AtMs)
		}
	}
	report := check.Report{
		Setback:     rules.Fraud,
		ID:          fmt.Sprint(p.First().Source.Id, "/", changedAtMs),
		At:          cmp.Or(r.oldFraudSinceMs, p.FraudSinceMs()),
		IsWithdrawn: wasFraud,
	}
	for _, c := range filter(p.AllChecks(), isCounted) { // each may name other subjects
		a.OnReport(c.Source, report)
	}
}
