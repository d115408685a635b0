package testnet

import (
	"context"
	"strings"
	"time"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/jedib0t/go-pretty/v6/text"

	"github.com/risknet/risknet/explain"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/replay"
)

// comparedPolicies are the rows of the demo's table. They have the same rules, so their difference
// is the effect of sharing.
var comparedPolicies = []struct {
	name        string
	description explain.Text
}{
	{replay.DefaultUnshared, i18n.Textf("each institution knows only its own reports")},
	{replay.Default, i18n.Textf("risknet: the institutions share their reports")},
}

// showBenefit replays generated payments to show the benefit of sharing fraud reports.
func (d *Demo) showBenefit(ctx context.Context) error {
	world := replay.DefaultWorld()
	world.Days, world.Customers, world.Terminals = 60, 200, 300
	payments := world.Generate()
	d.printStep("the benefit of sharing: %s simulated payments at ten institutions, on a simulated clock", explain.FormatNumber(len(payments)))
	if !d.Stay { // unless the demo keeps running, stop the nodes to free CPU time
		if err := d.awaitLocal(ctx, i18n.Textf("the nodes to stop"), func(context.Context) error { return d.net.Stop() }); err != nil {
			return err
		}
	}
	var result *replay.Result
	err := d.awaitLocal(ctx, i18n.Textf("the payments to be replayed"), func(ctx context.Context) (err error) {
		result, err = replay.Run(ctx, payments, replay.Options{Institutions: 10, Delay: 7 * 24 * time.Hour, Life: 28 * 24 * time.Hour})
		return err
	})
	if err != nil {
		return err
	}
	d.printComparison(result)
	return nil
}

// printComparison prints the results with and without sharing, and explains the figures.
func (d *Demo) printComparison(result *replay.Result) {
	frauds, good := explain.FormatNumber(result.Total()), explain.FormatNumber(result.Payments-result.Total())
	d.printLine("Both rows have the same payments and the same rules. An institution learns of a fraud a week later.")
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
		d.localize(i18n.Textf("good payments stopped, of %s", good)),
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
	d.printLine("`risknet replay` runs this comparison on your own payments.")
}
