package decisions

import (
	"cmp"
	"slices"

	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk/outcome"
	"github.com/risknet/risknet/risk/payment"
)

// This file finds the payment that a reported outcome is about. The outcome's subjects and payment time
// narrow the candidates, and package payment chooses among the rest.

type assignment = payment.Assignment[*apiv1.Decision]

// assign returns one assignment, unless o clears a fraud that was stored with several attempts, as nodes
// up to v0.5.0 do.
func assign(o *apiv1.PaymentOutcome, answers []*apiv1.Decision) ([]assignment, error) {
	candidates, err := findCandidates(o, answers)
	if err != nil {
		return nil, err
	}
	reported := stored.OutcomeOf(o)
	if o.DayEndMs != 0 {
		reported.AtMs = cmp.Or(storedTimeOfDay(o, candidates...), o.DayEndMs)
	}
	assignments := []assignment{payment.Assign(candidates, reported)}
	chosen := assignments[0].Payment
	if err := refuseAmbiguousRepeat(o, chosen, candidates...); err != nil {
		return nil, err
	}
	if reported.Result != outcome.ConfirmedGood || !chosen.IsFraud() {
		return assignments, nil
	}
	for _, p := range candidates {
		if p != chosen && p.Finding().IsCopyOf(chosen.Finding()) {
			assignments = append(assignments, payment.Assign([]*stored.Payment{p}, reported))
		}
	}
	return assignments, nil
}

// refuseAmbiguousRepeat keeps a resent file from reversing a later finding. Ignoring the outcome could
// lose a real correction, so the sender must decide.
func refuseAmbiguousRepeat(o *apiv1.PaymentOutcome, chosen *stored.Payment, candidates ...*stored.Payment) error {
	if !o.MayBeRepeat || o.AtMs != 0 || !payment.RestoresFinding(candidates, chosen, outcome.Parse(o.Result)) {
		return nil
	}
	return problem.Errorf("time: %s was recorded before, and %s has replaced it; remove this outcome, or add the time of the finding",
		o.Result, chosen.Finding().Result.String())
}

// assignToDecision handles an outcome that names decision d. It is stored only with d, but counts for
// the whole payment.
func assignToDecision(o *apiv1.PaymentOutcome, d *apiv1.Decision, withSameID []*apiv1.Decision) assignment {
	p := stored.PaymentOf(d, withSameID)
	to := payment.Assign([]*stored.Payment{p}, stored.OutcomeOf(o))
	to.Checks = checksOf(p, d)
	return to
}

// checksOf returns the payment's checks that have one of the decisions.
func checksOf(p *stored.Payment, decisions ...*apiv1.Decision) []*stored.Check {
	return filter(p.AllChecks(), func(c *stored.Check) bool { return slices.Contains(decisions, c.Source) })
}

// findCandidates returns at least one payment that matches the outcome's subjects and payment time.
func findCandidates(o *apiv1.PaymentOutcome, answers []*apiv1.Decision) ([]*stored.Payment, error) {
	selected, isAmbiguous, err := selectAnswers(o, answers)
	if err != nil {
		return nil, err
	}
	payments := stored.GroupAll(answers)
	if len(payments) == 1 && len(selected) == len(answers) && !isAmbiguous {
		return payments, nil
	}
	hasAnswer := func(matches func(*apiv1.Decision) bool) func(*stored.Payment) bool {
		return func(p *stored.Payment) bool {
			return slices.ContainsFunc(stored.Decisions(p.Checks, p.Others), matches)
		}
	}
	isSelected := hasAnswer(func(d *apiv1.Decision) bool { return slices.Contains(selected, d) })
	isContradicted := hasAnswer(func(d *apiv1.Decision) bool { return contradicts(o, d) })

	candidates := filter(payments, isSelected)
	candidates = prefer(candidates, func(p *stored.Payment) bool { return !isContradicted(p) })
	if isAmbiguous {
		candidates = onlyApproved(o, candidates)
	}
	if len(candidates) == 0 {
		return nil, problem.Errorf("transaction_id: several payments have the number %q, but their payers or payees differ; also specify the payer or payee (such as payee.merchant) or the payment time", o.TransactionId)
	}
	for _, s := range o.Subjects {
		candidates = prefer(candidates, hasAnswer(func(d *apiv1.Decision) bool { return hasSubject(d, s) }))
	}
	return prefer(candidates, hasAnswer(newTimeFilter(o))), nil
}

// onlyApproved resolves an ambiguous finding: if several payers tried to pay one payee and one of them
// succeeded, the finding is about that attempt. Otherwise it returns nil.
func onlyApproved(o *apiv1.PaymentOutcome, candidates []*stored.Payment) []*stored.Payment {
	approved := filter(candidates, func(p *stored.Payment) bool { return p.Authorization() == outcome.Approved })
	if apiv1.IsAuthorizationResult(o.Result) || len(approved) != 1 {
		return nil
	}
	if slices.ContainsFunc(candidates, func(p *stored.Payment) bool { return p.Parties.PayeesDiffer(approved[0].Parties) }) {
		return nil
	}
	return approved
}

// selectAnswers returns the answers that match an outcome. isAmbiguous is true unless they are all of one
// customer at one payee. A customer who is known by their phone may have tried several cards.
func selectAnswers(o *apiv1.PaymentOutcome, answers []*apiv1.Decision) (selected []*apiv1.Decision, isAmbiguous bool, err error) {
	possible := filter(answers, func(d *apiv1.Decision) bool { return !contradicts(o, d) })
	switch {
	case len(possible) == 0:
		return nil, false, mismatchError{problem.Errorf("subjects: the payment %q has a different payer or payee; correct the subjects or the transaction id", o.TransactionId)}
	case !slices.ContainsFunc(possible, func(d *apiv1.Decision) bool { return !isOfAnotherDay(o, d) }):
		return nil, false, wrongTimeError(o)
	case len(possible) == len(answers) && apiv1.AreOnePayment(answers):
		return answers, false, nil
	}
	selected = filter(possible, func(d *apiv1.Decision) bool {
		return slices.ContainsFunc(o.Subjects, func(s *apiv1.Subject) bool { return hasSubject(d, s) })
	})
	switch {
	case len(selected) == 0:
		selected = possible
	case apiv1.AreOnePayment(selected):
		return selected, false, nil
	}
	if !hasPaymentTime(o) {
		return selected, true, nil
	}
	if selected = filter(selected, newTimeFilter(o)); len(selected) == 0 {
		return nil, false, wrongTimeError(o)
	}
	return selected, !apiv1.AreOnePayment(selected), nil
}

// mismatchError says that the known payments with a transaction id are all other ones.
type mismatchError struct{ error }

func (e mismatchError) Unwrap() error { return e.error }

func wrongTimeError(o *apiv1.PaymentOutcome) error {
	return mismatchError{problem.Errorf("paid_from_ms: no decision for transaction %q matches the specified payment time; correct the time, or specify the payer or payee", o.TransactionId)}
}

// A finding's date may be in another time zone, or be the settlement day after a long weekend.
const (
	maxDateLeadMillis = dayMillis
	maxDateLagMillis  = 4 * dayMillis
)

// isOfAnotherDay reports whether a finding shares only its transaction id with an answer: no party matches, and its
// date is far off. Terminals reuse their ids, and the finding's own decision may be deleted or on another node.
func isOfAnotherDay(o *apiv1.PaymentOutcome, d *apiv1.Decision) bool {
	if apiv1.IsAuthorizationResult(o.Result) || slices.ContainsFunc(o.Subjects, func(s *apiv1.Subject) bool { return hasSubject(d, s) }) {
		return false
	}
	widened := &apiv1.PaymentOutcome{PaidFromMs: o.PaidFromMs - maxDateLagMillis}
	if o.PaidToMs != 0 {
		widened.PaidToMs = o.PaidToMs + maxDateLeadMillis
	}
	return !newTimeFilter(widened)(d)
}

func hasSubject(d *apiv1.Decision, s *apiv1.Subject) bool {
	isPresent, _ := d.MatchSubject(s)
	return isPresent
}

// contradicts reports whether the outcome names another payer or payee than the answer.
func contradicts(o *apiv1.PaymentOutcome, d *apiv1.Decision) bool {
	return slices.ContainsFunc(o.Subjects, func(s *apiv1.Subject) bool {
		_, hasOtherParty := d.MatchSubject(s)
		return hasOtherParty
	})
}

func hasPaymentTime(o *apiv1.PaymentOutcome) bool { return o.PaidFromMs != 0 || o.PaidToMs != 0 }

// newTimeFilter returns a predicate that reports whether a payment was made or checked between
// o.PaidFromMs and o.PaidToMs.
func newTimeFilter(o *apiv1.PaymentOutcome) func(*apiv1.Decision) bool {
	isWithin := func(millis int64) bool { return millis >= o.PaidFromMs && (o.PaidToMs == 0 || millis < o.PaidToMs) }
	return func(d *apiv1.Decision) bool {
		paidAt := d.Payment.GetTimeMs()
		return paidAt != 0 && isWithin(paidAt) || isWithin(d.AtMs)
	}
}

// identifiesPayment reports whether an outcome is specific enough to be recorded while another node
// is unreachable. For a fraud report, a transaction id alone is not enough: the unreachable node
// may have checked a different payment with the same id, and the wrong payee could be blamed.
func identifiesPayment(o *apiv1.PaymentOutcome) bool {
	return o.DecisionId != "" || apiv1.IsAuthorizationResult(o.Result) || len(o.Subjects) > 0 || hasPaymentTime(o)
}

// suggestsOtherAttempt reports whether an outcome conflicts with the authorization of p. If a node is
// unreachable, such an outcome is probably about an attempt that only that node has checked.
func suggestsOtherAttempt(o *apiv1.PaymentOutcome, p *stored.Payment) bool {
	if o.DecisionId != "" {
		return false
	}
	if outcome.Parse(o.Result) == outcome.Declined {
		return p.Authorization() == outcome.Approved
	}
	return p.Authorization() == outcome.Declined && !p.HasUnansweredRetry(func(d *apiv1.Decision) string { return d.Node })
}

// filter returns the items that match. If all do, it returns list itself.
func filter[T any](list []T, matches func(T) bool) []T {
	differs := func(item T) bool { return !matches(item) }
	if !slices.ContainsFunc(list, differs) {
		return slices.Clip(list)
	}
	return slices.DeleteFunc(slices.Clone(list), differs)
}

// prefer is like filter, but returns the whole list if nothing matches.
func prefer[T any](list []T, matches func(T) bool) []T {
	if preferred := filter(list, matches); len(preferred) > 0 {
		return preferred
	}
	return list
}
