package decisions

import (
	"crypto/sha256"
	"fmt"
	"slices"

	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/outcome"
	"github.com/risknet/risknet/risk/payment"
)

// A finding may arrive after its decision was deleted. If it describes its payment, the node makes a record that
// takes the decision's place; see apiv1.Decision.OnlyFinding. The record is in phase post, so no release counts it
// as a checked payment.

// describesPayment reports whether o is a finding that names a payer, a payee and a possible payment date.
func describesPayment(o *apiv1.PaymentOutcome, now int64) bool {
	if !outcome.Parse(o.Result).IsFinding() {
		return false
	}
	hasDate := o.PaidToMs-o.PaidFromMs <= maxDayMillis && o.PaidFromMs < now+dayMillis && paidAt(o, now) >= now-maxPaymentAgeMillis
	parties := stored.PartiesOf(o.Subjects)
	return hasDate && parties.Payer().Kind != 0 && parties.Payee().Kind != 0
}

// paidAt returns the middle of the period that a finding names, or now if that is earlier.
func paidAt(o *apiv1.PaymentOutcome, now int64) int64 {
	return min(now, o.PaidFromMs+max(0, o.PaidToMs-o.PaidFromMs)/2)
}

// lacksDecision reports whether a finding describes a payment that none of the answers with its transaction id is about.
func (a *Archive) lacksDecision(o *apiv1.PaymentOutcome, answers []*apiv1.Decision) bool {
	now := a.now()
	if !describesPayment(o, now) {
		return false
	}
	at := paidAt(o, now)
	isNear := newTimeFilter(&apiv1.PaymentOutcome{PaidFromMs: at - dayMillis, PaidToMs: at + dayMillis})
	isDayStored := o.PaidFromMs >= a.CompleteSince()
	return !slices.ContainsFunc(answers, func(d *apiv1.Decision) bool {
		if contradicts(o, d) {
			// If that day's decisions are stored, a mistake in the finding is more likely than a second payment.
			return isDayStored && isNear(d) && !d.OnlyFinding
		}
		lacksSubject := slices.ContainsFunc(o.Subjects, func(s *apiv1.Subject) bool { return !hasSubject(d, s) })
		return isDayStored && !isOfAnotherDay(o, d) || isNear(d) || !lacksSubject
	})
}

// decisionFromFinding returns the record for a finding that describes its payment.
func (a *Archive) decisionFromFinding(o *apiv1.PaymentOutcome, institution string) *apiv1.Decision {
	at := paidAt(o, a.now())
	d := &apiv1.Decision{
		Institution: institution, Node: a.node, OnlyFinding: true,
		Payment: &apiv1.Payment{TransactionId: truncate(o.TransactionId), TimeMs: at, Phase: risk.PhasePost.String()},
	}
	for _, s := range o.Subjects {
		kind, _ := risk.ParseKind(s.Kind) // validateOutcome has parsed both
		role, _ := risk.ParseRole(s.Role)
		subject := &apiv1.Subject{Kind: kind.String(), Role: payment.RoleOf(role, kind).String(), NameOnly: s.NameOnly, Placeholder: s.Placeholder}
		for _, t := range s.Tokens {
			if t.Kind == "" {
				subject.Tokens = append(subject.Tokens, &apiv1.AskedToken{Epoch: t.Epoch, Token: t.Token})
			}
		}
		d.Subjects = append(d.Subjects, subject)
	}
	// A hash takes the place of the node and the counter, so a retry gets the same id at every node.
	hash := sha256.Sum256(fmt.Appendln(nil, institution, o.TransactionId, stored.PartiesOf(d.Subjects)))
	d.Answer = &apiv1.CheckResponse{DecisionId: fmt.Sprintf("%012x%x", at, hash[:10])}
	return a.restoreFields(d)
}

// assignWithoutDecision is findPayment for a finding whose payment is not stored.
func (b *outcomeBatch) assignWithoutDecision(o *apiv1.PaymentOutcome) ([]assignment, error) {
	if b.history != complete {
		return nil, errInDoubt // a sibling may have the decision, or an earlier finding
	}
	if !outcome.Parse(o.Result).IsFraud() && !b.archive.logs.hasSpaceForRoutineFindings() {
		return nil, newNotFoundError(noDecisionText(o))
	}
	return []assignment{assignToDecision(o, b.archive.decisionFromFinding(o, b.institution), nil)}, nil
}
