package payments

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/risknet/risknet/api/activity"
	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk/payment"
)

func selectedPayments(pc *web.Page, group *AlertGroup) []*apiv1.Alert {
	return slices.DeleteFunc(slices.Clone(group.Payments), func(a *apiv1.Alert) bool {
		return a.TransactionId == "" || !slices.Contains(pc.PostForm["transaction"], a.TransactionId)
	})
}

// lastDecisions returns the last decision of each alert's payment, or nil where none is found.
func (h *Handlers) lastDecisions(ctx context.Context, alerts []*apiv1.Alert) ([]*apiv1.Decision, error) {
	last := make([]*apiv1.Decision, len(alerts))
	var lookups errgroup.Group
	lookups.SetLimit(8)
	for i, alert := range alerts {
		lookups.Go(func() error {
			decisions, err := h.DecisionsWithTransactionID(ctx, alert.TransactionId)
			if candidates := paymentsOfAlert(alert, stored.GroupAll(decisions)); len(candidates) > 0 {
				last[i] = candidates[len(candidates)-1].Last().Source
			}
			return err
		})
	}
	return last, lookups.Wait()
}

// addOutcomes leaves an outcome empty if it cannot be read in time.
func (h *Handlers) addOutcomes(pc *web.Page, group *AlertGroup, rows []alertPayment) {
	ctx, cancel := context.WithTimeout(pc.Context(), web.SlowDataTimeout)
	defer cancel()
	decisions, _ := h.lastDecisions(ctx, group.Payments[:len(rows)])
	for i, d := range decisions {
		rows[i].Outcome = latestResult(d)
	}
}

func latestResult(d *apiv1.Decision) string {
	if d == nil {
		return ""
	}
	return cmp.Or(d.LastFinding(), d.Authorization()).GetResult()
}

func (h *Handlers) alertPaymentsCSV(pc *web.Page) error {
	group, err := h.findAlertGroup(pc)
	if err != nil {
		return err
	}
	table := web.NewTable(pc, "alerts", group.Payments[:min(len(group.Payments), web.MaxCSVRows)])
	decisions, err := h.lastDecisions(pc.Context(), table.Rows)
	if err != nil {
		return err
	}
	results := map[*apiv1.Alert]string{}
	for i, d := range decisions {
		results[table.Rows[i]] = latestResult(d)
	}
	addAlertPaymentColumns(&table, func(*apiv1.Alert) bool { return true })
	table.AddColumn("Outcome", func(a *apiv1.Alert) string { return results[a] })
	return table.SendCSV(web.CSVName("alert", len(group.Payments) > web.MaxCSVRows))
}

func (h *Handlers) confirmAlertResults(pc *web.Page) (*web.Confirmation, error) {
	group, err := h.findAlertGroup(pc)
	if err != nil {
		return nil, err
	}
	decisions, err := h.lastDecisions(pc.Context(), selectedPayments(pc, group))
	if err != nil {
		return nil, err
	}
	return confirmReplacedFrauds(pc, decisions...)
}

func (h *Handlers) confirmOutcome(pc *web.Page) (*web.Confirmation, error) {
	decision, err := h.Node.Decision(pc.Context(), pc.PathValue("id"))
	if err != nil {
		return nil, err
	}
	return confirmReplacedFrauds(pc, decision)
}

// confirmReplacedFrauds asks before the form's result replaces a recorded fraud.
func confirmReplacedFrauds(pc *web.Page, decisions ...*apiv1.Decision) (*web.Confirmation, error) {
	plan, result := &web.Plan{}, pc.PostForm.Get("result")
	var replaced []string
	for _, d := range decisions {
		if d != nil && usecase.ReplacesFraud(d, result) {
			replaced = append(replaced, d.Id)
			plan.Add(cmp.Or(d.Payment.GetTransactionId(), d.Id), pc.TermLabel(d.LastFinding().Result)+" → "+pc.TermLabel(result))
		}
	}
	if err := pc.VerifyUnchanged(replaced); err != nil || len(replaced) == 0 {
		return nil, err
	}
	plan.Lines = []string{pc.Translate("Payments that will no longer count as frauds: %d.", len(replaced))}
	page := &web.Confirmation{Plan: plan, Title: "Record an outcome", BackURL: strings.TrimPrefix(pc.URL.Path, "/")}
	page.ButtonText = pc.Translate("Replace the recorded outcomes")
	return page, nil
}

// recordResults records an outcome for the payments that are selected on an alert's page.
func (h *Handlers) recordResults(pc *web.Page, group *AlertGroup) (string, error) {
	selected := selectedPayments(pc, group)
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
