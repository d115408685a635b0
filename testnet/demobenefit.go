package testnet

import (
	"context"
	"strconv"
	"strings"
	"time"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/jedib0t/go-pretty/v6/text"

	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/jobs/backtest/history"
	replaying "github.com/risknet/risknet/jobs/backtest/simulation"
	"github.com/risknet/risknet/jobs/demostory"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/jobs/scorecard"
	"github.com/risknet/risknet/risk"
)

// comparedPolicies are the rows of the demo's table. They have the same rules, so their difference
// is the effect of sharing.
var comparedPolicies = []struct {
	name        string
	description explain.Text
}{
	{replaying.DefaultUnshared, i18n.Textf("each institution knows only its own reports")},
	{replaying.Default, i18n.Textf("risknet: the institutions share their reports")},
}

const (
	comparedDays         = 21
	comparedInstitutions = 10
)

// storyHistory returns the story's payments as a replay reads them. They begin on a fixed day, so the
// figures are the same in every run.
func storyHistory() *history.History {
	start := time.Date(2026, 1, 1, 0, 0, 0, 0, time.FixedZone("", 8*60*60))
	never := start.AddDate(1, 0, 0)
	b := history.NewBuilder()
	for number := range comparedDays {
		for _, p := range demostory.Day(start, number) {
			past := history.Payment{
				At: p.At.UnixMilli(), Amount: p.Amount, Label: scorecard.Good, ReportedAt: p.KnownAt.UnixMilli(),
				Payer: b.Identify(risk.KindAccount, strconv.Itoa(p.Payer)), Payee: b.Identify(risk.KindMerchant, p.Merchant.Number()),
			}
			if p.IsFraud {
				past.Label = scorecard.Fraud
			}
			if p.IsSilent {
				past.ReportedAt = never.UnixMilli()
			}
			b.Add(past, risk.Payment{
				TransactionID: p.Order, Currency: "CNY", Country: "CN", Channel: p.Channel, MCC: p.Merchant.MCC(),
				Phase: risk.PhaseIn, Purpose: risk.PurposeScreening,
			})
		}
	}
	return b.Build()
}

// showBenefit replays the story's payments with and without sharing.
func (d *Demo) showBenefit(ctx context.Context) error {
	payments := storyHistory()
	d.printStep("the effect of sharing: a backtest on three weeks of made-up payments at ten institutions")
	if !d.Stay { // unless the demo keeps running, stop the nodes to free CPU time
		if err := d.awaitLocal(ctx, i18n.Textf("the nodes to stop"), func(context.Context) error { return d.net.Stop() }); err != nil {
			return err
		}
	}
	var result *replaying.Result
	err := d.awaitLocal(ctx, i18n.Textf("the payments to be replayed"), func(ctx context.Context) (err error) {
		result, err = replaying.Run(ctx, payments, replaying.Options{Institutions: comparedInstitutions, Delay: 24 * time.Hour, Life: 28 * 24 * time.Hour})
		return err
	})
	if err != nil {
		return err
	}
	d.printComparison(result, len(payments.Payments))
	return nil
}

// printComparison prints the results with and without sharing, and explains the figures.
func (d *Demo) printComparison(result *replaying.Result, payments int) {
	allFrauds := replaying.Tally{Frauds: result.Frauds}
	frauds, good := explain.FormatNumber(allFrauds.Caught()), explain.FormatNumber(payments-allFrauds.Caught())
	d.printLine("Each day a fake shop opens, and delivers only one order in ten. Half of its victims complain, about a day later.")
	d.printLine("Three accounts a day are also stolen and used at legitimate merchants. Both rows use the same payments and the same rules.")
	d.printLine("A payment counts as stopped if the advice was to verify the payer, or anything stricter.")
	d.printLine("")
	tableWriter := table.NewWriter()
	tableWriter.SetStyle(table.StyleLight)
	tableWriter.Style().Options = table.OptionsNoBordersAndSeparators
	tableWriter.Style().Format.Header = text.FormatDefault
	tableWriter.Style().Box.PaddingLeft, tableWriter.Style().Box.PaddingRight = "", "  "
	tableWriter.SetColumnConfigs([]table.ColumnConfig{{Number: 1, Align: text.AlignRight}, {Number: 2, Align: text.AlignRight}})
	tableWriter.AppendHeader(table.Row{
		d.localize(i18n.Textf("frauds stopped, of %s", frauds)),
		d.localize(i18n.Textf("false positives, of %s", good)),
	})
	for _, policy := range comparedPolicies {
		tally := result.Policies[policy.name]
		// Caught is the number of frauds stopped. The field Stopped counts good payments only.
		tableWriter.AppendRow(table.Row{explain.FormatNumber(tally.Caught()), explain.FormatNumber(tally.Stopped), d.localize(policy.description)})
	}
	for _, line := range strings.Split(tableWriter.Render(), "\n") {
		d.printLine("%s", line)
	}
	d.printLine("")
	d.printLine("Sharing is designed to catch such shops. It helps little against stolen accounts, which can even get a legitimate merchant reported.")
	d.printLine("`risknet replay` runs this comparison on your own payments.")
}
