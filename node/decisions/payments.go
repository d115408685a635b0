package decisions

import (
	"context"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
)

// A node stores its answer to each payment check as an apiv1.Decision. Later, the institution
// reports an outcome, which says how the payment ended.

// identifiesPayment reports whether an outcome is specific enough to be recorded while another node
// is unreachable. For a fraud report, a transaction id alone is not enough: the unreachable node
// may have checked a different payment with the same id, and the wrong payee could be blamed.
func identifiesPayment(o *apiv1.PaymentOutcome) bool {
	return o.DecisionId != "" || apiv1.IsAuthorizationResult(o.Result) || len(o.Subjects) > 0 || hasPaymentTime(o)
}

func hasPaymentTime(o *apiv1.PaymentOutcome) bool { return o.PaidFromMs != 0 || o.PaidToMs != 0 }

// FindAnswersOf returns the answers of the payment that outcome o refers to. It chooses among the
// given answers, which must all have the outcome's transaction id. If several payments share that
// id, the outcome must specify the payment's time or subjects.
func FindAnswersOf(o *apiv1.PaymentOutcome, answers []*apiv1.Decision) ([]*apiv1.Decision, error) {
	isContradicted := func(d *apiv1.Decision) bool {
		return slices.ContainsFunc(o.Subjects, func(s *apiv1.Subject) bool { _, hasOtherSubject := d.MatchSubject(s); return hasOtherSubject })
	}
	hasSubject := func(d *apiv1.Decision) bool {
		return slices.ContainsFunc(o.Subjects, func(s *apiv1.Subject) bool { isMatch, _ := d.MatchSubject(s); return isMatch })
	}
	candidates := filterAnswers(answers, func(d *apiv1.Decision) bool { return !isContradicted(d) })
	switch {
	case len(candidates) == 0:
		return nil, problem.Errorf("subjects: the payment %q has a different payer or payee; correct the subjects or the transaction id", o.TransactionId)
	case len(candidates) == len(answers) && apiv1.AreOnePayment(answers):
		return answers, nil
	}
	selected := filterAnswers(candidates, hasSubject)
	if hasPaymentTime(o) && (len(selected) == 0 || !apiv1.AreOnePayment(selected)) {
		if len(selected) == 0 {
			selected = candidates
		}
		if selected = filterAnswers(selected, newTimeFilter(o)); len(selected) == 0 {
			return nil, problem.Errorf("paid_from_ms: no answer for transaction %q matches the specified payment time; correct the time, or specify the payer or payee", o.TransactionId)
		}
	}
	if len(selected) == 0 || !apiv1.AreOnePayment(selected) {
		return nil, problem.Errorf("transaction_id: several payments have the number %q, but their payers or payees differ; also specify the payer or payee (such as payee.merchant) or the payment time", o.TransactionId)
	}
	return selected, nil
}

func filterAnswers(answers []*apiv1.Decision, matches func(*apiv1.Decision) bool) []*apiv1.Decision {
	return slices.DeleteFunc(slices.Clone(answers), func(d *apiv1.Decision) bool { return !matches(d) })
}

// newTimeFilter returns a predicate that reports whether a payment was made or checked between
// o.PaidFromMs and o.PaidToMs.
func newTimeFilter(o *apiv1.PaymentOutcome) func(*apiv1.Decision) bool {
	isWithin := func(millis int64) bool { return millis >= o.PaidFromMs && (o.PaidToMs == 0 || millis < o.PaidToMs) }
	return func(d *apiv1.Decision) bool {
		paidAt := d.Payment.GetTimeMs()
		return paidAt != 0 && isWithin(paidAt) || isWithin(d.AtMs)
	}
}

// maxFoundAnswers is the maximum number of answers that FindPayments returns, so that they fit into
// one gRPC message. Most payments have one or two answers.
const maxFoundAnswers = 20_000

// FindPayments returns this node's answers for the given transaction ids. Other nodes use them to
// detect payments that share an id, and to find a payment's last advice and finding.
func (a *Archive) FindPayments(ctx context.Context, transactionIDs []string, institution string) ([]*apiv1.FoundPayments, error) {
	results, answerCount := make([]*apiv1.FoundPayments, len(transactionIDs)), 0
	for i, transactionID := range transactionIDs {
		results[i] = &apiv1.FoundPayments{}
		answers, err := a.findWithOutcomes(ctx, transactionID, institution)
		switch answerCount += len(answers); {
		case ctx.Err() != nil:
			return nil, ctx.Err()
		case err == nil && answerCount > maxFoundAnswers:
			err = problem.Errorf("transaction_id: too many answers match these transaction ids; report fewer outcomes at once")
		}
		if err != nil {
			results[i].Error = err.Error()
			continue
		}
		for _, d := range answers {
			results[i].Answers = append(results[i].Answers, summaryForPeer(d))
		}
	}
	return results, nil
}
