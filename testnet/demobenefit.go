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

// policyDescriptions describes each way of sharing reports that package replay simulates.
var policyDescriptions = map[string]explain.Text{
	replay.Alone:           i18n.Textf("each institution knows only its own reports"),
	replay.SharedOne:       i18n.Textf("reports are shared, and one report is enough"),
	replay.SharedTwo:       i18n.Textf("reports are shared, and two institutions must agree"),
	replay.Default:         i18n.Textf("risknet: reports are shared and weighted by credibility, with the starter rules"),
	replay.DefaultUnshared: i18n.Textf("the same rules as risknet, but nothing is shared"),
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

// printComparison prints the result of each policy, and explains the figures.
func (d *Demo) printComparison(result *replay.Result) {
	frauds, good := explain.FormatNumber(result.Total()), explain.FormatNumber(result.Payments-result.Total())
	d.printLine("Each row applies a different policy to the same payments. An institution learns of a fraud a week later.")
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
	for _, name := range replay.Policies() {
		tally := result.Policies[name]
		// Caught is the number of frauds stopped. The field Stopped counts good payments only.
		tableWriter.AppendRow(table.Row{explain.FormatNumber(tally.Caught()), explain.FormatNumber(tally.Stopped), d.localize(policyDescriptions[name])})
	}
	for _, line := range strings.Split(tableWriter.Render(), "\n") {
		d.printLine("%s", line)
	}
	d.printLine("")
	shared, unshared, alone := result.Policies[replay.Default], result.Policies[replay.DefaultUnshared], result.Policies[replay.Alone]
	d.printLine("risknet stops %s frauds. Institutions on their own stop %s, but they also stop %s good payments, where risknet stops %s.",
		explain.FormatNumber(shared.Caught()), explain.FormatNumber(alone.Caught()), explain.FormatNumber(alone.Stopped), explain.FormatNumber(shared.Stopped))
	d.printLine("With the same rules, sharing stops %s frauds instead of %s, and %s good payments instead of %s.",
		explain.FormatNumber(shared.Caught()), explain.FormatNumber(unshared.Caught()), explain.FormatNumber(shared.Stopped), explain.FormatNumber(unshared.Stopped))
	d.printLine("`risknet replay` runs this comparison on your own payments.")
}
