package testnet

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/jobs/demostory"
	"github.com/risknet/risknet/risk"
)

// The story's payments go through the real nodes, which count and store them as any others.
// The acquirer checks every payment, and so does the payer's institution. Only that institution hears
// of a victim's complaint, and may then report the merchant.

const (
	// checkedDays is more than a week, because the start page compares a day with the seven before.
	checkedDays = 9
	// paymentsAtOnce is the number of past payments that are checked at one time of the nodes' clocks.
	paymentsAtOnce = 8
	checkTimeout   = 5 * time.Second
	// cheatingCode is the risk type "merchant that takes part in fraud".
	cheatingCode = 13
)

// playUntil checks the payments before end, and moves the nodes' clocks along. After an error, a
// further call goes on where this one has stopped.
func (sim *simulation) playUntil(ctx context.Context, end time.Time) error {
	for hourEnd := sim.story.start; hourEnd.Before(end); {
		hourEnd = sim.story.nextTime().Truncate(time.Hour).Add(time.Hour)
		if hourEnd.After(end) {
			hourEnd = end
		}
		if err := sim.playWithinHour(ctx, hourEnd); err != nil {
			return err
		}
	}
	sim.advanceClocks(end)
	return nil
}

func (sim *simulation) playWithinHour(ctx context.Context, end time.Time) error {
	for payments := sim.story.next(end); len(payments) > 0; payments = sim.story.next(end) {
		sim.advanceClocks(payments[len(payments)-1].At)
		if err := sim.pay(ctx, payments); err != nil {
			return err
		}
	}
	if sim.clockDelay.Load() > 0 {
		for _, planned := range sim.net.Plan.Nodes {
			save, _ := sim.saveCounts.Load(planned.Name)
			if err := save.(func() error)(); err != nil {
				return err
			}
		}
	}
	return sim.learnOutcomes(ctx)
}

// pay checks the first upcoming payments, all at once.
func (sim *simulation) pay(ctx context.Context, payments []demostory.Payment) error {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	var checks errgroup.Group
	advice := make([]risk.Advice, len(payments))
	for i, p := range payments {
		checks.Go(func() (err error) {
			advice[i], err = sim.check(ctx, p)
			return err
		})
	}
	if err := checks.Wait(); err != nil {
		return err
	}
	for _, strictest := range advice {
		sim.story.addAnswer(strictest)
	}
	return nil
}

// check returns the stricter advice of the acquirer and the payer's institution.
func (sim *simulation) check(ctx context.Context, p demostory.Payment) (strictest risk.Advice, err error) {
	q := &client.Question{Payment: &apiv1.Payment{
		TransactionId: p.Order, Amount: p.Amount, Currency: "CNY", Country: "CN", Channel: p.Channel, Mcc: p.Merchant.MCC(),
	}}
	account, device := fmt.Sprintf("0900/%08d", 10_000_000+p.Payer), fmt.Sprintf("device-%04d", p.Payer)
	if err := errors.Join(q.Set("payee.merchant", p.Merchant.Number()), q.Set("payer.account", account), q.Set("payer.device", device)); err != nil {
		return strictest, err
	}
	for _, institution := range []string{institutionOfPayer(p.Payer), acquirer} {
		if sim.isDown(institution) {
			continue
		}
		answer, err := sim.clients[institution].Check(ctx, q)
		if err != nil {
			return strictest, err
		}
		advice, _ := risk.ParseAdvice(answer.Advice) // our own nodes give no unknown advice
		strictest = max(strictest, advice)
	}
	return strictest, nil
}

// learnOutcomes records the outcomes that have become known, and reports the merchants that they blame.
func (sim *simulation) learnOutcomes(ctx context.Context) error {
	if sim.failedNode != "" {
		return nil
	}
	now := sim.now()
	isKnown := func(p checkedPayment) bool { return !p.KnownAt.After(now) }
	var known []checkedPayment
	for _, p := range sim.story.withoutOutcome {
		if isKnown(p) {
			known = append(known, p)
		}
	}
	if err := sim.recordOutcomes(ctx, known); err != nil {
		return err
	}
	frauds := slices.DeleteFunc(known, func(p checkedPayment) bool { return !p.IsFraud })
	for _, p := range frauds {
		sim.story.addFraud(p.Payment)
	}
	for _, p := range frauds {
		if err := sim.examineMerchant(ctx, p); err != nil {
			return err
		}
	}
	for _, p := range frauds {
		if !p.isStopped && sim.story.customersOf(p.Payment).report.Tier > 0 && institutionOfPayer(p.Payer) == wallet {
			sim.story.cheatedAtWallet = append(sim.story.cheatedAtWallet, p.Payment)
		}
	}
	sim.story.withoutOutcome = slices.DeleteFunc(sim.story.withoutOutcome, isKnown)
	return nil
}

func (sim *simulation) recordOutcomes(ctx context.Context, payments []checkedPayment) error {
	outcomes := map[string][]*apiv1.PaymentOutcome{}
	for _, p := range payments {
		result := "confirmed_good"
		if p.IsFraud {
			result = "confirmed_fraud"
		}
		for _, institution := range []string{institutionOfPayer(p.Payer), acquirer} {
			outcome := &apiv1.PaymentOutcome{TransactionId: p.Order, Result: result, AtMs: p.KnownAt.UnixMilli()}
			outcomes[institution] = append(outcomes[institution], outcome)
		}
	}
	var calls errgroup.Group
	for institution, own := range outcomes {
		calls.Go(func() error {
			_, err := sim.clients[institution].ReportOutcomes(ctx, own)
			return err
		})
	}
	return calls.Wait()
}

// examineMerchant has the payer's institution report the merchant of a fraud by the thresholds of `risknet decision report`.
// To keep the demo's ledger short, it extends a report only from a higher row.
func (sim *simulation) examineMerchant(ctx context.Context, p checkedPayment) error {
	c, now := sim.story.customersOf(p.Payment), sim.now()
	template := client.NewReport(risk.KindMerchant, now)
	reason := sim.story.histories[institutionOfPayer(p.Payer)].Count(c.sales, now.UnixMilli()).Judge()
	report := reason.Report(now.UnixMilli(), template.Item.Expiry-now.UnixMilli())
	if !reason.IsReportable() || c.report.Until > report.MadeAt && !report.Outranks(c.report) {
		return nil
	}
	if report.Tier > 1 { // this code also delays the settlement
		template.Item.Code = cheatingCode
	}
	template.Item.Expiry, template.Item.SourceDate = report.Until, report.MadeAt
	template.Body.Tier, template.Body.Action = report.Tier, reason.Advice(risk.Deny)
	result, err := sim.importValues(ctx, institutionOfPayer(p.Payer), template, []string{p.Merchant.Number()})
	if err != nil {
		return err
	}
	c.report = report
	return sim.net.awaitSize(ctx, result.Size)
}
