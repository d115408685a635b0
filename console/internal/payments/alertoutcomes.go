package payments

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/risknet/risknet/api/activity"
	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/risk/payment"
)

// recordResults records an outcome for the payments that are selected on an alert's page.
func (h *Handlers) recordResults(pc *web.Page, group *AlertGroup) (string, error) {
	selected := slices.DeleteFunc(slices.Clone(group.Payments), func(a *apiv1.Alert) bool {
		return a.TransactionId == "" || !slices.Contains(pc.PostForm["transaction"], a.TransactionId)
	})
	reported := &apiv1.PaymentOutcome{}
	if err := client.SetOutcome(reported, "result", pc.PostForm.Get("result")); err != nil {
		return "", err
	}
	if reported.Result == "" || len(selected) == 0 {
		return "", web.Errorf("result: select at least one payment and an outcome")
	}
	var outcomes []*apiv1.PaymentOutcome
	var transactions []string // one for each outcome
	for _, alert := range selected {
		ofAlert, err := h.outcomesForAlert(pc.Context(), alert, reported.Result)
		if err != nil {
			return "", fmt.Errorf("%s:\n%w", alert.TransactionId, err)
		}
		outcomes = append(outcomes, ofAlert...)
		transactions = append(transactions, slices.Repeat([]string{alert.TransactionId}, len(ofAlert))...)
	}
	results, err := h.Node.ReportOutcomes(pc.Context(), outcomes)
	if err != nil {
		return "", err
	}
	for i, r := range results {
		if r.Error != "" {
			return "", fmt.Errorf("%s:\n%w", transactions[i], errors.New(r.Error))
		}
	}
	return pc.Translate("Outcomes recorded: %d.", len(selected)), nil
}

// outcomesForAlert addresses the alert's own payment. The transaction id alone could select another card of
// the same order.
func (h *Handlers) outcomesForAlert(ctx context.Context, alert *apiv1.Alert, result string) ([]*apiv1.PaymentOutcome, error) {
	decisions, err := h.DecisionsWithTransactionID(ctx, alert.TransactionId)
	if err != nil {
		return nil, err
	}
	candidates := stored.GroupAll(decisions)
	if len(candidates) <= 1 {
		return []*apiv1.PaymentOutcome{{TransactionId: alert.TransactionId, Result: result}}, nil
	}
	candidates = paymentsOfAlert(alert, candidates)
	if !haveOneCustomer(candidates) {
		return nil, web.Errorf("transaction: several payments have this number; open the right one and record the outcome there")
	}
	reported := &apiv1.PaymentOutcome{Result: result}
	p := payment.Assign(candidates, stored.OutcomeOf(reported)).Payment
	return client.OutcomesForPayment(p.Last().Source, decisions, reported), nil
}

// alertSkewMillis is how far an alert's time of check may differ from that of the decision.
const alertSkewMillis = 1000

// paymentsOfAlert narrows the payments of a transaction id by everything that the alert says about its own.
func paymentsOfAlert(alert *apiv1.Alert, candidates []*stored.Payment) []*stored.Payment {
	candidates = Prefer(candidates, func(d *apiv1.Decision) bool { return d.Id == alert.DecisionId })
	if alert.Token != nil {
		candidates = Prefer(candidates, HasSubject(alert.Kind, alert.Token))
	}
	candidates = Prefer(candidates, func(d *apiv1.Decision) bool { return d.Payment.GetAmount() == alert.Amount })
	isCheckedWithin := func(millis int64) func(*apiv1.Decision) bool {
		return func(d *apiv1.Decision) bool {
			return d.AtMs > alert.CheckedAtMs-millis && d.AtMs < alert.CheckedAtMs+alertSkewMillis
		}
	}
	// One alert covers all attempts of a day, and has the time of the last.
	candidates = Prefer(candidates, isCheckedWithin(payment.RepeatWindowMillis))
	if haveOneCustomer(candidates) {
		return candidates
	}
	return Prefer(candidates, isCheckedWithin(alertSkewMillis))
}

func haveOneCustomer(payments []*stored.Payment) bool {
	var decisions []*apiv1.Decision
	for _, p := range payments {
		decisions = append(decisions, stored.Decisions(p.AllChecks())...)
	}
	return apiv1.AreOnePayment(decisions)
}

// Prefer returns the payments that have a matching check, or all if none does.
func Prefer(payments []*stored.Payment, matches func(*apiv1.Decision) bool) []*stored.Payment {
	matching := slices.DeleteFunc(slices.Clone(payments), func(p *stored.Payment) bool {
		return !slices.ContainsFunc(stored.Decisions(p.AllChecks()), matches)
	})
	if len(matching) == 0 {
		return payments
	}
	return matching
}

// HasSubject returns a condition for [Prefer] that matches the checks of one subject.
func HasSubject(kind string, tokens ...*apiv1.AskedToken) func(*apiv1.Decision) bool {
	wanted := &apiv1.Subject{Kind: kind, Tokens: tokens}
	return func(d *apiv1.Decision) bool {
		return slices.ContainsFunc(d.Subjects, func(s *apiv1.Subject) bool { return activity.AreSame(wanted, s) })
	}
}
