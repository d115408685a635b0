package testnet

import (
	"context"
	"strings"
	"time"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/jedib0t/go-pretty/v6/text"

	"github.com/risknet/risknet/explain"
	"github.com/risknet/risknet/replay"
)

// policyDescriptions describes each way of sharing reports that package replay simulates.
var policyDescriptions = map[string]explain.Text{
	replay.Alone:     explain.Textf("each institution knows only its own reports", "各机构只凭自己报送的名单"),
	replay.SharedOne: explain.Textf("reports are shared, and one report is enough", "名单共享，一家报送即拦截"),
	replay.SharedTwo: explain.Textf("reports are shared, and two institutions must agree", "名单共享，两家都报送才拦截"),
	replay.Default: explain.Textf("risknet: reports are shared and weighted by credibility, with the starter rules",
		"risknet：名单共享、按可信度加权，并配合初始规则"),
	replay.DefaultUnshared: explain.Textf("the same rules as risknet, but nothing is shared", "规则与 risknet 相同，但名单不共享"),
}

// showBenefit replays generated payments to show the benefit of sharing fraud reports.
func (d *Demo) showBenefit(ctx context.Context) error {
	world := replay.DefaultWorld()
	world.Days, world.Customers, world.Terminals = 60, 200, 300
	payments := world.Generate()
	d.printStep("the benefit of sharing: %s simulated payments at ten institutions, on a simulated clock", "共享的价值：十家机构的 %s 笔模拟交易，用模拟时钟计算", explain.FormatNumber(len(payments)))
	if !d.Stay { // unless the demo keeps running, stop the nodes to free CPU time
		if err := d.awaitLocal(ctx, explain.Textf("the nodes to stop", "各节点停止"), func(context.Context) error { return d.net.Stop() }); err != nil {
			return err
		}
	}
	var result *replay.Result
	err := d.awaitLocal(ctx, explain.Textf("the payments to be replayed", "模拟交易计算完成"), func(ctx context.Context) (err error) {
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
	d.printLine("Each row applies a different policy to the same payments. An institution learns of a fraud a week later.",
		"每一行用一种办法判断同一批交易。机构在欺诈发生一周后才得知。")
	d.printLine("A payment counts as stopped if the advice was to verify the payer, or anything stricter.", "“拦截”指至少要求核验付款人身份。")
	d.printLine("", "")
	tableWriter := table.NewWriter()
	tableWriter.SetStyle(table.StyleLight)
	tableWriter.Style().Options = table.OptionsNoBordersAndSeparators
	tableWriter.Style().Format.Header = text.FormatDefault
	tableWriter.Style().Box.PaddingLeft, tableWriter.Style().Box.PaddingRight = "", "  "
	tableWriter.SetColumnConfigs([]table.ColumnConfig{{Number: 1, Align: text.AlignRight}, {Number: 2, Align: text.AlignRight}})
	tableWriter.AppendHeader(table.Row{
		d.localize(explain.Textf("frauds stopped, of %s", "拦截欺诈（共 %s 笔）", frauds)),
		d.localize(explain.Textf("good payments stopped, of %s", "误拦正常交易（共 %s 笔）", good)),
	})
	for _, name := range replay.Policies() {
		tally := result.Policies[name]
		// Caught is the number of frauds stopped. The field Stopped counts good payments only.
		tableWriter.AppendRow(table.Row{explain.FormatNumber(tally.Caught()), explain.FormatNumber(tally.Stopped), d.localize(policyDescriptions[name])})
	}
	for _, line := range strings.Split(tableWriter.Render(), "\n") {
		d.printLine("%s", "%s", line)
	}
	d.printLine("", "")
	shared, unshared, alone := result.Policies[replay.Default], result.Policies[replay.DefaultUnshared], result.Policies[replay.Alone]
	d.printLine("risknet stops %s frauds. Institutions on their own stop %s, but they also stop %s good payments, where risknet stops %s.",
		"共享后拦截欺诈 %s 笔；各机构只凭自己报送的名单时为 %s 笔，误拦的正常交易则是 %s 笔，而不是 %s 笔。",
		explain.FormatNumber(shared.Caught()), explain.FormatNumber(alone.Caught()), explain.FormatNumber(alone.Stopped), explain.FormatNumber(shared.Stopped))
	d.printLine("With the same rules, sharing stops %s frauds instead of %s, and %s good payments instead of %s.",
		"规则相同时，共享使拦截的欺诈从 %[2]s 笔增加到 %[1]s 笔，误拦的正常交易从 %[4]s 笔增加到 %[3]s 笔。",
		explain.FormatNumber(shared.Caught()), explain.FormatNumber(unshared.Caught()), explain.FormatNumber(shared.Stopped), explain.FormatNumber(unshared.Stopped))
	d.printLine("`risknet replay` runs this comparison on your own payments.", "用 risknet replay 可以测算自己的交易。")
}
