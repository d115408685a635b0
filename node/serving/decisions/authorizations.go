package decisions

import (
	"math"
	"slices"

	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk/outcome"
	"github.com/risknet/risknet/risk/payment"
)

// For a payment's stored result, the newest authorization wins. For the counters, only a reversal undoes an approval. A
// decline that follows it may be about a duplicate request, an earlier try or a refund, so it must not free a spending limit.

// reportAuthorization calls OnAuthorization for the checks of the payment. Each may name other subjects.
func (a *Archive) reportAuthorization(r *outcomeReport) {
	// Without a transaction id, a retry cannot be found, so a repeat may be out of date.
	isUncertainRepeat := len(r.added) == 0 && r.Payment.First().TransactionID == ""
	isDecline := r.result == outcome.Declined
	isLate := r.result != outcome.Reversed && r.Payment.Authorization() == outcome.Reversed
	if a.OnAuthorization == nil || isLate || isDecline && (!r.isCurrent() || isUncertainRepeat) {
		return
	}
	wasApproved := r.lastApprovalUntil(math.MaxInt64) != 0
	for _, c := range filter(r.Payment.AllChecks(), isCounted) {
		isNewAttempt := r.isAboutRetryAfterApproval(c)
		if !r.coversAmountOf(c) || isDecline && wasApproved && !isNewAttempt {
			continue
		}
		if !isDecline && isCountedAgain(c, r.Payment.AllChecks()) || !wasApproved && r.isSuperseded(c) {
			continue
		}
		d, before := shallowCopy(c.Source), payment.Counted{}
		if !isNewAttempt {
			d.AtMs, before = r.Payment.First().AtMs, r.oldCounted
		}
		a.OnAuthorization(d, r.reported.Result, before)
	}
}

func shallowCopy(d *apiv1.Decision) *apiv1.Decision {
	return &apiv1.Decision{
		Id: d.Id, AtMs: d.AtMs, Institution: d.Institution, Program: d.Program, Node: d.Node, TraceId: d.TraceId,
		Payment: d.Payment, Subjects: d.Subjects, Answer: d.Answer, Facts: d.Facts, OwnFacts: d.OwnFacts, Evidence: d.Evidence,
		Products: d.Products, ProductsInUse: d.ProductsInUse, LookUp: d.LookUp, Past: d.Past,
		Outcomes: d.Outcomes, OutcomesDeleted: d.OutcomesDeleted, OnlyFinding: d.OnlyFinding, Counters: d.Counters,
		History: d.History, ClampedFacts: d.ClampedFacts,
	}
}

// isCountedAgain reports whether one of the checks has counted c's payment under a newer token key. The counters take
// them for two payments, so only the newer one may be approved.
func isCountedAgain(c *stored.Check, checks []*stored.Check) bool {
	return slices.ContainsFunc(checks, func(other *stored.Check) bool {
		return newestEpochOf(other) > newestEpochOf(c) && isCounted(other) && !other.IsPast
	})
}

func newestEpochOf(c *stored.Check) (epoch uint32) {
	for _, s := range c.Source.Subjects {
		for _, t := range s.Tokens {
			epoch = max(epoch, t.Epoch)
		}
	}
	return epoch
}

// coversAmountOf leaves out a check whose change of the amount was refused, unless that check was approved anyway.
func (r *outcomeReport) coversAmountOf(c *stored.Check) bool {
	return r.Payment.HasAmount(c.Amount) || r.result == outcome.Approved && c == r.Payment.Last() && slices.Contains(r.Checks, c)
}

// isAboutRetryAfterApproval reports whether both c and the report follow an earlier approval. After an approval and a
// decline, a retry belongs to the same stored payment, but the counters have counted it as another attempt.
func (r *outcomeReport) isAboutRetryAfterApproval(c *stored.Check) bool {
	approvedAt := r.lastApprovalUntil(c.AtMs)
	isNewerReport := r.reported.AtMs == 0 || r.reported.AtMs > approvedAt
	return approvedAt != 0 && r.result != outcome.Reversed && isNewerReport && !c.IsPast && c != r.Payment.First() && slices.Contains(r.Checks, c)
}

// lastApprovalUntil returns the time of the payment's last approval up to a time, or 0. It ignores the report itself.
func (r *outcomeReport) lastApprovalUntil(untilMs int64) (atMs int64) {
	for _, c := range r.Payment.AllChecks() {
		for _, o := range c.Source.Outcomes {
			if o.AtMs <= untilMs && outcome.Parse(o.Result) == outcome.Approved {
				atMs = max(atMs, o.AtMs)
			}
		}
	}
	return atMs
}
